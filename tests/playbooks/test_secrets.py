"""Ansible prints no secret value with --diff at the highest verbosity, and it templates no manifest."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.support.ansible_driver import Ansible, PlaybookRun
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map, namespace, secret

VALID, INVALID = "verbose-valid", "verbose-invalid"
OLD, NEW, CREATED, REDACTED = "swordfish-old", "swordfish-new", "swordfish-created", "swordfish-redacted"
NOT_BASE64 = "swordfish-in-clear!"
# Ansible would expand the first two and fail on the others.
TEMPLATES = {
    "known": "{{ inventory_hostname }}",
    "lookup": "{{ lookup('pipe', 'echo executed') }}",
    "unknown": "{{ no_such_variable }}",
    "other": "{{- range .Values -}} {% raw %} {# comment #}",
}
TEMPLATED_FIELDS = {"title": "{{ title }}", "description": "{{ lookup('pipe', 'false') }}"}


@dataclass(frozen=True)
class Runs:
    preview: PlaybookRun
    sync: PlaybookRun
    leftovers: list[Path]


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine], kube: Kube) -> Runs:
    engine = new_engine()
    engine.repository.addon(VALID, secret("credentials", data={"password": OLD}))
    engine.sync().assert_synced()

    engine.repository.addon(
        VALID,
        secret("credentials", data={"password": NEW}),
        secret("created", data={"password": CREATED}),
        config_map("settings", data={"credentials": REDACTED, "copy": f"x://{NEW}@y"}),
        config_map("templates", data=TEMPLATES),
        mask=[{"kind": "ConfigMap", "name": "settings", "pointers": ["/data/credentials"]}],
        **TEMPLATED_FIELDS,
    )
    kube.create(namespace(INVALID))
    engine.repository.addon(INVALID, {**secret("credentials"), "data": {"password": NOT_BASE64}})
    ansible = Ansible(engine)
    preview = ansible.run("sync", "--check", "--diff", "-vvvvvv")
    return Runs(preview, ansible.run("sync", "--diff", "-vvvvvv"), ansible.list_leftover_files())


@pytest.mark.case("B21")
def test_verbose_diff_output_contains_no_secret_value(runs: Runs) -> None:
    values = (OLD, NEW, CREATED, REDACTED, NOT_BASE64)
    forms = (*values, *(base64.b64encode(value.encode()).decode() for value in values))
    for run in (runs.preview, runs.sync):
        assert f"+++ after: Secret {VALID}/credentials (update, verified)" in run.output
        assert "credentials" in run.message(INVALID)
        assert not [form for form in forms if form in run.output + json.dumps([run.summary, run.results])]
    assert runs.sync.assert_failed().phases == {VALID: "Synced", INVALID: "Error"}


def test_failed_play_leaves_no_files_with_secrets(runs: Runs) -> None:
    assert not runs.leftovers


@pytest.mark.usefixtures("runs")
def test_manifests_and_definitions_are_not_templated(kube: Kube) -> None:
    assert kube.get("configmap", "templates", VALID)["data"] == TEMPLATES
    assert TEMPLATED_FIELDS.items() <= kube.addon(VALID)["spec"].items()
