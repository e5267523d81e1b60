"""Misspelled and misplaced variables are rejected, and the user's own variables are not."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import OptionError
from ansible_collections.rendimiento.addons.plugins.plugin_utils._variables import (
    check_variables,
    find_unknown_variables,
    load_known_variables,
)

ROOT = Path(__file__).parents[3]
PLAYBOOKS = {path.stem: path for path in sorted((ROOT / "playbooks").glob("*.yml"))}
ROLE = ROOT / "roles/addon/tasks/start.yml"
KNOWN = load_known_variables()


@pytest.mark.parametrize("is_extra", [False, True])
@pytest.mark.parametrize(
    ("name", "suggestion"),
    [
        ("addon_contex", "addon_context"),
        ("addon_expect_digets", "addon_expect_digest"),
        ("addon_expected_digest", "addon_expect_digest"),
        ("addon_kube_config", "addon_kubeconfig"),
        ("addon_olny", "addon_only"),
        ("addon_onli", "addon_only"),
        ("addons_context", "addon_context"),
        ("addons_contex", "addon_context"),
        ("adon_repo", "addon_repo"),
        ("addonContext", "addon_context"),
        ("ADDON_ONLY", "addon_only"),
    ],
)
def test_rejects_near_miss_from_any_source(name: str, suggestion: str, is_extra: bool) -> None:
    assert find_unknown_variables([name], [name] if is_extra else [], KNOWN) == {name: suggestion}


@pytest.mark.parametrize(
    ("name", "suggestion"),
    [("addon_zzz", ""), ("addon_digest", "addon_expect_digest"), ("addon_kube_context", "addon_context")],
)
def test_rejects_any_unknown_extra_variable_with_the_prefix(name: str, suggestion: str) -> None:
    assert find_unknown_variables([name], [name], KNOWN) == {name: suggestion}


@pytest.mark.parametrize("name", ["addon_result", "addon_item", "addon_report", "addon_status", "addon_list"])
def test_accepts_own_variable_of_a_play(name: str) -> None:
    assert find_unknown_variables([name], [], KNOWN) == {}


def test_accepts_known_and_unrelated_extra_variables() -> None:
    names = [*KNOWN, "addon_plan", "addon_summary", "_addon_name", "addon", "addons", "admin_context", "context"]
    assert find_unknown_variables(names, names, KNOWN) == {}


@pytest.mark.parametrize(
    ("task_file", "variables", "suggestion"),
    [
        (ROLE, {"addon_name": "db", "addon_only": []}, "addon_only"),
        (ROLE, {"addon_name": "db", "addon_only": ""}, "addon_only"),
        (PLAYBOOKS["mark_uninstall"], {"addon_only": ["db"]}, "addon_name"),
        (PLAYBOOKS["request_sync"], {"addon_only": "db", "addon_expect_plan": "plan.json"}, "addon_name"),
    ],
)
def test_rejects_selection_that_the_task_ignores(
    task_file: Path, variables: dict[str, object], suggestion: str
) -> None:
    with pytest.raises(OptionError, match=f"did you mean {suggestion}"):
        check_variables(task_file, variables, variables.keys())


@pytest.mark.parametrize(
    ("task_file", "variables"),
    [
        (ROLE, {"addon_name": "", "addon_only": []}),
        (ROLE, {"addon_name": "db", "addon_only": "{{ _addon_request.marked }}"}),
        (PLAYBOOKS["mark_uninstall"], {"addon_name": "db", "addon_only": ["db", "web"]}),
        (PLAYBOOKS["request_sync"], {"addon_only": "db", "addon_expect_digest": "db:0f2d"}),
        (PLAYBOOKS["edit"], {"addon_name": "db", "addon_catalog_dirs": "catalog", "addon_fields": ""}),
        (PLAYBOOKS["install"], {"addon_entry": "db", "addon_fields": "a=1"}),
        (PLAYBOOKS["adopt"], {"addon_only": "db"}),
        (PLAYBOOKS["bootstrap"], {"addon_name": "db", "addon_only": "db"}),
        (Path("/home/user/playbooks/sync.yml"), {"addon_contex": "staging"}),
    ],
)
def test_accepts_harmless_variables(task_file: Path, variables: dict[str, object]) -> None:
    check_variables(task_file, variables, variables.keys())


@pytest.mark.parametrize("name", ["addon_fields", "addon_namespace", "addon_entry", "addon_chart"])
def test_rejects_install_variable_in_edit(name: str) -> None:
    with pytest.raises(OptionError, match=f"{name}.*addon_set"):
        check_variables(PLAYBOOKS["edit"], {name: "a"}, [name])


@pytest.mark.parametrize("playbook", PLAYBOOKS)
def test_first_task_of_playbook_checks_the_variables(playbook: str) -> None:
    play = yaml.safe_load(PLAYBOOKS[playbook].read_text())[0]
    task_file, task = PLAYBOOKS[playbook], play.get("tasks", [{}])[0]
    if "roles" in play or "ansible.builtin.import_role" in task:
        task_file, task = ROLE, yaml.safe_load(ROLE.read_text())[0]
    [action] = [key for key in task if key.startswith("rendimiento.addons.")]

    assert "run" not in task[action]
    assert not task.keys() & {"when", "loop", "ignore_errors", "failed_when", "no_log"}
    # Ansible fails on an undefined variable before the check can suggest its name.
    assert task_file == ROLE or not re.findall(r"{{ addon_\w+\b(?! \| default)", str(task))
    with pytest.raises(OptionError, match="did you mean addon_context"):
        check_variables(task_file, {"addon_contex": "staging"}, [])


def test_documentation_and_examples_set_only_known_variables() -> None:
    paths = [
        ROOT / "README.md",
        ROOT / "examples/demo.py",
        *ROOT.glob("docs/**/*.md"),
        *ROOT.glob("extensions/**/*.yml"),
    ]
    text = "".join(path.read_text() for path in paths if path.name != "playbooks.md")
    assert set(re.findall(r'(?<![\w.])(addon_\w+)(?:=|"?: )', text)) - KNOWN == set()
