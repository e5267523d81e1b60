"""Tests for detecting capabilities, `lookup` and random data in templates."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import (
    detect_capability_usage,
    uses_current_time,
    uses_lookup,
    uses_nondeterministic_functions,
)


@pytest.mark.parametrize(
    ("text", "api_versions", "upgrade"),
    [
        ("", (), False),
        ("kind: ConfigMap # apiVersions: v1", (), False),
        ('{{ if .Capabilities.APIVersions.Has "policy/v1" }}', ("policy/v1",), False),
        ('{{ if (.Capabilities.APIVersions.Has   "a.b/v1/Kind") }}{{ if $.Capabilities.APIVersions.Has `b/v1` }}',
         ("a.b/v1/Kind", "b/v1"), False),
        ('{{ if and (.Capabilities.APIVersions.Has ("x/v1")) true }}', ("x/v1",), False),
        ("{{ .Capabilities.KubeVersion.Version }}", (), False),
        # Anything but a literal may be any entry of the list.
        ('{{ if .Capabilities.APIVersions.Has (printf "%s/v1" .Values.group) }}', None, False),
        ("{{ .Capabilities.APIVersions.Has .version }}", None, False),
        ("{{ range .Capabilities.APIVersions }}{{ . }}{{ end }}", None, False),
        ('{{ $apis := .Capabilities.APIVersions }}{{ $apis.Has "x/v1" }}', None, False),
        ('{{ tpl "{{ .Capabilities.APIVersions.Has \\"{{ .Values.a }}\\" }}" . }}', None, False),
        ('{{ .Capabilities.APIVersions.Has "a/v1" }}{{ .Capabilities.APIVersions.Has .b }}', None, False),
        ("{{ .Capabilities | toJson }}", None, False),
        ("{{ $capabilities := $.Capabilities }}", None, False),
        ('{{ (index . "Capabilities").KubeVersion }}', None, False),
        ('{{ .Capabilities.APIVersions.Has ("x.io" | printf "%s/v1") }}', None, False),
        ('{{ .Capabilities.APIVersions.Has ("x/v1") }}{{ .Capabilities.HelmVersion.Version }}', ("x/v1",), False),
        ("{{ .Capabilities.APIVersions.Has .x", None, False),
        ('{{/* a }} {{ comment */}}{{ .Capabilities.APIVersions.Has "x/v1" }}', ("x/v1",), False),
        # Text outside of template actions is ignored.
        ("# .Capabilities.APIVersions are looked at by some charts, and .Release.IsInstall", (), False),
        ("{{/* .Capabilities.APIVersions.Has .x and .Release */}}{{- /* all of .Capabilities */ -}}", (), False),
        ("{{ if .Release.IsInstall }}", (), True),
        ("{{ if $.Release.IsUpgrade -}}", (), True),
        ("{{ toYaml .Release | sha256sum }}", (), True),
        ('{{ (index $ "Release") }}', (), True),
        ("{{ .Release.Name }}-{{ .Release.Namespace }}{{ .Release.Service }}", (), False),
        ("{{ .Values.IsUpgradeable }}{{ .Values.ReleaseName }}", (), False),
    ],
)  # fmt: skip
def test_detects_capabilities_and_upgrade_checks_in_template(
    text: str, api_versions: tuple[str, ...] | None, upgrade: bool
) -> None:
    usage = detect_capability_usage([text])
    assert (usage.api_versions, usage.uses_is_upgrade) == (api_versions, upgrade)


def test_merges_capability_checks_of_all_templates() -> None:
    usage = detect_capability_usage(
        ['{{ .Capabilities.APIVersions.Has "b/v1" }}', '{{ .Capabilities.APIVersions.Has "a/v1" }}', ""]
    )
    assert usage.api_versions == ("a/v1", "b/v1")
    assert detect_capability_usage(
        ["{{ .Release.IsInstall }}", '{{ .Capabilities.APIVersions.Has "b/v1" }}']
    ).uses_is_upgrade


@pytest.mark.parametrize(
    ("text", "random"),
    [
        ("{{ randAlphaNum 16 }}", True),
        ("{{ randBytes 16 | b64enc }}", True),
        ('{{ genSelfSignedCert "a" nil nil 365 }}{{ genCA "a" 1 }}{{ genPrivateKey "rsa" }}', True),
        ("{{ uuidv4 }}", True),
        ('{{ htpasswd "a" "b" }}', True),
        ("{{ now | unixEpoch }}", True),
        ("{{ sha256sum .Values.password }}", False),
        ("# nothing uses randAlphaNum now", False),
        ("", False),
    ],
)
def test_detects_non_deterministic_template_functions(text: str, random: bool) -> None:
    assert uses_nondeterministic_functions(["a: 1", text]) is random


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ('{{ now | date "15:04" }}', True),
        ('{{ $x := genCA "a" 1 }}', True),
        ("{{ randAlphaNum 5 }}", False),
        ("# now", False),
    ],
)
def test_detects_time_dependent_template_functions(text: str, expected: bool) -> None:
    assert uses_current_time(["a: 1", text]) is expected


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ('{{ lookup "v1" "Secret" "ns" "name" }}', True),
        ('{{- $x := (lookup "v1" "Secret" .Release.Namespace "name").data }}', True),
        ('{{ if not (lookup "v1" "Node" "" "") }}', True),
        ("{{ with\nlookup `v1` `Secret` `a` `b` }}", True),
        ('{{ tpl "{{ lookup \\"v1\\" }}" . }}', True),
        ('{{ include "common.secrets.lookup" . }}', False),
        ('{{ include "lookup.it" (dict "lookup" 1) }}', False),
        ("{{ .Values.lookup }}{{ $lookup := 1 }}{{ .Values.lookups }}", False),
        ("{{/* lookup finds nothing here */}}", False),
        ("# lookup finds nothing {{ here }}", False),
    ],
)
def test_detects_lookup_calls(text: str, expected: bool) -> None:
    assert uses_lookup(["a: 1", text]) is expected


@pytest.mark.parametrize(
    "text", ["{{", "{{/*", "}}", "{{ }}", "{{/**/", "{{ APIVersions.Has (", '{{ APIVersions.Has "']
)
def test_scans_unbalanced_braces_in_linear_time(text: str) -> None:
    """A scanner that looks ahead from every brace would not finish on input of this size."""
    assert detect_capability_usage([text * (300_000 // len(text))]).uses_is_upgrade is False
