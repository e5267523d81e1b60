"""Tests for converting the stderr of kustomize to one-line errors."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.tools.kustomize.errors import (
    parse_build_error,
    parse_kustomize_warnings,
    parse_patch_error,
)
from tests.support.ending import assert_terminates

SECRET = "s3cret"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("loading KV pairs: env source files: [e]: line [65 61] has invalid utf8 bytes : A=s3cret",
         "loading KV pairs: env source files: [e]: line … has invalid utf8 bytes : …"),
        ("with config: `\npatch: a `s3cret` b\n`: failed", "with config: …: failed"),
        ("unable to parse SM or JSON patch from [a: s3cret\nb: s3cret]", "unable to parse SM or JSON patch from …"),
        ("must specify a target for patch [{value: s3cret}]", "must specify a target for patch …"),
        ("found multiple possible referrals: a, b\n--- possible referral 0:\ndata:\n  a: s3cret",
         "found multiple possible referrals: a, b"),
        ("yaml: unknown anchor 's3cret' referenced", "yaml: unknown anchor …"),
        ("failed to run 'git fetch https://u:s3cret@x.io/a?t=s3cret': lstat /r/https:/u:s3cret@x.io",
         "failed to run 'git fetch https://x.io/a?…': lstat https:/x.io"),
        (r'accumulateDirectory: "with config: `\npatch: s3cret\n`: from [patch: \"s3cret\"]"',
         "with config: …: from [patch: …]"),
    ],
)  # fmt: skip
def test_redacts_data_in_upstream_message(text: str, expected: str) -> None:
    assert parse_build_error(f"Error: {text}", Path("/r"), "over").message == expected


@pytest.mark.parametrize(
    "text",
    [
        "Error: new: `\npatch: s3cret\n`: failed",
        'Error: new "s3cret \\" s3cret" failed',
        "Error: new 'a\ns3cret' failed",
        # Truncated output.
        "Error: new `\npatch: s3cret",
        'Error: new "s3cret \\" s3cr',
        "Error: new 'a\ns3cret",
    ],
)
def test_unknown_error_omits_quoted_text(text: str) -> None:
    message = str(parse_build_error(text, Path("/r"), "over"))
    assert SECRET not in message
    assert message.startswith("over: new")
    assert "\n" not in message


LONG = 1_000_000
"""Far longer than any real input, so that a quadratic parser would not finish."""


@pytest.mark.long
@pytest.mark.parametrize(
    ("start", "repeated"),
    [
        ("", 'Kind:"'),
        ("", 'Kind:"",Name:"'),
        ("", 'Kind:"K"Name:"N"'),
        ("", "MalformedYAMLError: yaml: "),
        ("", "env source files: ["),
        ("", "lstat "),
        ("already registered id: a.b.", "/"),
        ("already registered id: a.b./", "a./"),
        ("a: unable to run: '", " "),
        ("", "security; file '"),
        ("", "resources from 'a': missing metadata.name in object {{"),
        ("", "no resource matches strategic merge patch"),
        ('"', '\\"'),
        ("'", "\n"),
        ("", "couldn't make target for path '"),
        ("", "error in remove for path: '"),
        ("", 'add operation does not apply: doc is missing path: "'),
        ("", "updating name reference in 'a' field of '"),
        ("", "found 'a"),
        ("testing value ", "a"),
        ("", "with config: `"),
        ("", 'accumulateDirectory: "'),
        ("", "line ["),
        ("", "map["),
        ("", ":/"),
    ],
)
def test_parses_pathological_kustomize_stderr_without_hanging(start: str, repeated: str) -> None:
    text = start + repeated * (LONG // len(repeated))
    with assert_terminates():
        parse_build_error(f"Error: {text}", Path("/r"), "over")
        parse_patch_error(f"Error: {text}", Path("/r"))


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("Error: new", "new"),
        ("panic: /r/x\n\ngoroutine 1 [running]", "panic: …"),
        ('Error: map[string]interface {}{"a":"s3cret", "b":5}: yaml: no', "…: yaml: no"),
        ("Error: /r/patches[0] is not there", "patches[0] is not there"),
    ],
)
def test_patch_error_names_patches_field_and_omits_data(text: str, message: str) -> None:
    error = parse_patch_error(text, Path("/r"))
    assert (error.field, error.message) == ("patches", message)


OUT_OF_MEMORY = [
    "runtime: out of memory: cannot allocate 134217728-byte block (641433600 in use)\nfatal error: out of memory\n\n"
    "goroutine 1 gp=0x32a3dbd2c1e0 m=4 mp=0x32a3dbd77808 [running]:\nruntime.throw({0xad58c6?, 0x3f61?})\n",
    "fatal error: failed to reserve page summary memory\n\nruntime stack:\nruntime.throw({0xae8e80?, 0x20000000?})\n",
    "fatal error: runtime: cannot allocate memory\n\ngoroutine 1 [running]:\n",
]


@pytest.mark.parametrize("text", OUT_OF_MEMORY)
def test_reports_kustomize_out_of_memory_without_stack_dump(text: str) -> None:
    assert str(parse_patch_error(text, Path("/r"))) == (
        "patches: kustomize ran out of memory. Check for repeated copy operations and nested YAML aliases."
    )
    assert str(parse_build_error(text, Path("/r"), "over")) == (
        "over: kustomize ran out of memory. Check for nested YAML aliases."
    )


def test_truncates_long_build_error() -> None:
    assert len(parse_build_error("Error: " + "word " * 500, Path("/r"), "over").message) == 600


def test_extracts_distinct_warnings_from_kustomize_stderr() -> None:
    text = (
        "# Warning: 'bases' is deprecated. Please use 'resources' instead. Run 'kustomize edit fix' to update.\n"
        "# Warning: 'bases' is deprecated. Please use 'resources' instead. Run 'kustomize edit fix' to update.\n"
        "noise\n"
    )
    assert parse_kustomize_warnings(text, "web") == ["web: 'bases' is deprecated. Please use 'resources' instead"]
