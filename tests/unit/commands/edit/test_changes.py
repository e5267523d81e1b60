"""Plan, validate and redact changes to definition files."""

from __future__ import annotations

from contextlib import nullcontext
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.change import Change, Definitions
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.commit import (
    CommitOptions,
    build_commit_message,
)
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
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.commit import Author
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


def test_diff_omits_unchanged_fields_and_comments() -> None:
    change = update("mail", values={"replicas": 2})

    assert change.after == f"{FILES['mail.yaml']}  replicas: 2\n"
    assert redact_change(change) == ("", "---\nvalues:\n  replicas: 2\n")
    assert redact_change(Change(change.entry, change.before, None, "")) is None


@pytest.mark.parametrize(
    "value",
    [
        "routing_key: hunter2",
        "slack_api_url: https://hooks.slack.com/services/hunter2",
        "header: Bearer hunter2",
        "config: 'routing_key = hunter2'",
        "env: [{name: AUTH, value: hunter2}]",
    ],
)
def test_diff_hides_removed_secret(value: str) -> None:
    diff = redact_change(Change(DEFINITIONS.create_entry("a.yaml"), f"values:\n  {value}\n", "values: {}", ""))
    assert diff
    assert value.partition(":")[0] in diff[0]
    assert "hunter2" not in diff[0]


@pytest.mark.parametrize(
    ("value", "is_secret"),
    [
        ("backupTargetCredentialSecret: minio", False),
        ("{registrySecret: a, configSecret: b, basicAuth: {secret: c}}", False),
        ("nginx.ingress.kubernetes.io/auth-secret: basic-auth", False),
        ("{token: '${env:TOKEN}', password: '$__env{PW}', secret: '$__file{/etc/a}'}", False),
        ("args: [--webhook-tls-secret=foo]", False),
        (r'patch: "secret:\n  secretName: foo"', False),
        (r'patch: "secret:\n  name: foo\n  password: a"', True),
        ("token: '${env:TOKEN:-a}'", True),
        ("configSecret: 'A+b='", True),
        ("args: [--client-secret=foo]", True),
        *((f"{key}: foo", True) for key in ("clientSecret", "cookieSecret", "jwtSecret", "authSecret", "secret")),
    ],
)
def test_accepts_only_references_to_secrets(value: str, is_secret: bool) -> None:
    with pytest.raises(AddonError) if is_secret else nullcontext():
        update("web", values=value)


def test_keeps_lines_of_reason() -> None:
    options = CommitOptions("addons", Author(), reason="Why:\n\n- a\n- b\n")
    assert "\n\nWhy:\n\n- a\n- b\n\nChanged" in build_commit_message(update("web", "2"), options)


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
