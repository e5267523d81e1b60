"""Plan, validate and redact changes to definition files."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.change import Change, Definitions
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.fields import FieldEdits
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.install import (
    InstallRequest,
    build_definition,
    plan_install,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.secrets import (
    redact_change,
    reject_new_secrets,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.update import plan_update
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import TreeEntry

CHART = "helm: {repo: 'https://charts.example.com', chart: web, version: 1.9.0}\n"
FILES = {
    "frontend.yml": f"name: web\nnamespace: web\n{CHART}dependsOn: [db]\n",
    "db.yaml": "name: db\nnamespace: db\ngit: {path: db}\nsuspend: true\n",
    "cache.yaml": "name: redis\nnamespace: redis\ngit: {path: redis}\nprun: true\n",
    "mail.yaml": f'name: mail\nnamespace: mail\n{CHART}values:\n  # token: hunter1\n  password: "hunter\\x32"\n',
}
CONTENTS = {TreeEntry(f"addons/{name}", "100644", "blob", name): text.encode() for name, text in FILES.items()}
DEFINITIONS = Definitions("addons", "addons on branch main", list(CONTENTS), CONTENTS)


def update(name: str, version: str = "", **edits: Any) -> Change:
    change = plan_update(name, version, FieldEdits.parse(**edits), DEFINITIONS)
    assert change
    DEFINITIONS.validate(change)
    reject_new_secrets(change, ["values.tls.secret"])
    return change


def install(**options: Any) -> Change | None:
    return plan_install(build_definition(InstallRequest(**options))[0], DEFINITIONS)


@pytest.mark.parametrize(
    ("options", "subject"),
    [
        ({"name": "web", "version": "1.10.0"}, "Upgrade web from 1.9.0 to 1.10.0"),
        ({"name": "web", "version": "1.8"}, "Downgrade web from 1.9.0 to 1.8"),
        ({"name": "web", "assignments": "suspend=true"}, "Suspend web"),
        ({"name": "db", "unset": ["suspend"]}, "Unsuspend db"),
        ({"name": "web", "values": {"tls": {"secret": "web-tls"}}}, "Edit web: values.tls.secret"),
        ({"name": "redis", "unset": ["prun"], "assignments": "prune=true"}, "Edit redis: prun, prune"),
    ],
)
def test_describes_update(options: dict[str, Any], subject: str) -> None:
    assert update(**options).subject == subject


@pytest.mark.parametrize(
    ("options", "code", "detail"),
    [
        ({"name": "webb", "version": "2"}, Code.UNKNOWN_ADDON, "mean web?"),
        ({"name": "web", "assignments": "manualSinc=true"}, Code.INVALID_DEFINITION, "mean manualSync?"),
        ({"name": "web", "assignments": "wait=soon"}, Code.INVALID_DEFINITION, "wait"),
        ({"name": "web", "assignments": "dependsOn=queue"}, Code.INVALID_DEFINITION, "queue"),
        ({"name": "db", "assignments": "dependsOn=web"}, Code.INVALID_DEFINITION, "db -> web -> db"),
        ({"name": "redis", "assignments": "adopt=true"}, Code.INVALID_DEFINITION, "prun"),
        ({"name": "web", "assignments": "name=site"}, Code.INVALID_OPTION, "web"),
        ({"name": "db", "version": "2"}, Code.INVALID_OPTION, "git.revision"),
        ({"name": "mail", "values": {"password": "hunter3"}}, Code.SECRET_IN_DEFINITION, "values.password"),
    ],
)
def test_rejects_update(options: dict[str, Any], code: Code, detail: str) -> None:
    with pytest.raises(AddonError) as caught:
        update(**options)
    assert caught.value.code is code
    assert detail in str(caught.value)
    assert "hunter" not in str(caught.value)


def test_rejects_removal_of_dependency() -> None:
    entry = DEFINITIONS.find("db")
    assert entry
    with pytest.raises(AddonError) as caught:
        DEFINITIONS.validate(Change(entry, FILES["db.yaml"], None, ""))
    assert caught.value.code is Code.HAS_DEPENDENTS


def test_redacts_existing_secrets_in_diff_but_not_in_commit() -> None:
    change = update("mail", values={"replicas": 2})

    diff = redact_change(change)

    assert change.after == f"{FILES['mail.yaml']}  replicas: 2\n"
    assert diff
    assert diff[1] == f"{diff[0]}  replicas: 2\n"
    assert "hunter" not in diff[0]


def test_hides_diff_of_unparsable_file() -> None:
    assert redact_change(Change(DEFINITIONS.create_entry("a.yaml"), "password: [hunter2", None, "")) is None


def test_installs_git_directory_of_another_repository() -> None:
    edits = FieldEdits.parse(assignments="dependsOn=db")

    change = install(git_repo="https://git.example.com/a.git", git_path="deploy/queue", version="1.10", edits=edits)

    assert change
    assert (change.entry.path, change.subject) == ("addons/queue.yaml", "Install queue 1.10")
    assert change.after == (
        "---\nname: queue\nnamespace: queue\ncreateNamespace: true\n"
        'git:\n  repo: https://git.example.com/a.git\n  path: deploy/queue\n  revision: "1.10"\n'
        "prune: true\ndependsOn:\n  - db\n"
    )


@pytest.mark.parametrize(
    ("options", "code"),
    [
        ({}, Code.INVALID_OPTION),
        ({"entry": "longhorn", "git_path": "a"}, Code.INVALID_OPTION),
        ({"chart": "a", "chart_repo": "https://charts.example.com"}, Code.INVALID_OPTION),
        ({"git_path": "a", "entry_fields": {"b": 1}}, Code.INVALID_OPTION),
        ({"git_path": "a", "name": "../a"}, Code.INVALID_DEFINITION),
        ({"git_path": "web"}, Code.ADDON_EXISTS),
        ({"git_path": "cache"}, Code.ADDON_EXISTS),
    ],
)
def test_rejects_install(options: dict[str, Any], code: Code) -> None:
    with pytest.raises(AddonError) as caught:
        install(**options)
    assert caught.value.code is code
