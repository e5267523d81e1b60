"""The catalog playbook passes its variables to the module, which needs the collection's data files."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.ansible_driver import REMOTE_CONNECTION, Ansible

pytestmark = pytest.mark.long

ENTRY = """
id: own
title: Own
category: apps
description: A site.
namespace: own
helm: {repo: "https://charts.example.com", chart: own, version: 1.0.0}
notes: "{{ 6 * 7 }}"
"""


def test_lists_entries_if_survey_answers_are_empty(ansible: Ansible) -> None:
    run = ansible.run("catalog", "--check", entry="", catalog_dirs="").assert_succeeded()

    [(_, result)] = run.results
    assert "longhorn" in [entry["id"] for entry in result["entries"]]
    assert all(f"\n{entry['id']} " in run.output for entry in result["entries"])
    assert run.changed == 0


def test_shows_user_entry_without_templating_it(ansible: Ansible, tmp_path: Path) -> None:
    (tmp_path / "own.yaml").write_text(ENTRY)

    run = ansible.run("catalog", entry="own", catalog_dirs=str(tmp_path)).assert_succeeded()

    assert "{{ 6 * 7 }}" in run.output


def test_shipped_module_reports_that_catalog_is_unavailable(ansible: Ansible) -> None:
    run = ansible.play([{"rendimiento.addons.addon_catalog": {}, "vars": {"ansible_connection": REMOTE_CONNECTION}}])

    assert [result["reason"] for _, result in run.results] == [Code.INVALID_CATALOG]
