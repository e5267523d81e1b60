"""Secret values appear in no diff, result, report, error or Addon resource, but changes to them are visible."""

from __future__ import annotations

import base64
import json

import pytest

from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, namespace, secret

OLD, NEW, SAME, ADDED = "swordfish-old", "swordfish-new", "swordfish-same", "swordfish-added"
OTHER_OLD, OTHER_NEW = "swordfish-other-old", "swordfish-other-new"
NOT_BASE64, NUMBER = "swordfish-in-clear!", 7391846205


def run_without_leaks(engine: Engine, kube: Kube, *, check: bool = False) -> Run:
    """Run with all outputs enabled, and assert that none of them contains a secret value."""
    report, plan = engine.directory / "preview.md", engine.directory / "plan.json"
    run = engine.sync(check=check, diff=True, preview_file=report, plan_file=plan)
    outputs = {
        "output": run.output,
        "results": json.dumps(run.results),
        "summary": json.dumps(run.summary),
        "report": report.read_text(),
        "plan": plan.read_text(),
        "Addon resources": json.dumps(kube.list("radd")),
    }
    values = (OLD, NEW, SAME, ADDED, OTHER_OLD, OTHER_NEW, NOT_BASE64, str(NUMBER))
    forms = (*values, *(base64.b64encode(value.encode()).decode() for value in values))
    assert not [(name, form) for name, text in outputs.items() for form in forms if form in text]
    return run


def changed_fields(run: Run, header: str) -> dict[str, str]:
    """Return the removed and added lines of an object's printed diff, such as `{"-password": "<secret 3f9a1c07>"}`."""
    fields = {}
    for line in run.output.split(f"+++ after: {header}\n")[1].splitlines():
        if line.startswith("--- ") or not line.startswith(("@", " ", "-", "+")):
            break
        if line.startswith(("-", "+")):
            name, _, value = line[1:].strip().partition(": ")
            fields[line[0] + name] = value
    return fields


def decoded(live: Object) -> dict[str, str]:
    return {key: base64.b64decode(value).decode() for key, value in live["data"].items()}


def test_diff_shows_changed_keys_of_secrets_and_masked_fields_without_values(engine: Engine, kube: Kube) -> None:
    addon = "redaction-rotated"

    def define(password: str, masked: str) -> None:
        engine.repository.addon(
            addon,
            secret("login", data={"password": password, "same": SAME}),
            config_map("settings", data={"login": masked, "url": f"x://{masked}@y"}),
            mask=[{"kind": "ConfigMap", "name": "settings", "pointers": ["/data/login"]}],
        )

    define(OLD, OTHER_OLD)
    assert f"Secret {addon}/login (create, simulated)" in run_without_leaks(engine, kube, check=True).output
    run_without_leaks(engine, kube).assert_synced()

    define(NEW, OTHER_NEW)
    preview = run_without_leaks(engine, kube, check=True)
    run_without_leaks(engine, kube).assert_synced()

    secret_fields = changed_fields(preview, f"Secret {addon}/login (update, verified)")
    assert list(secret_fields) == ["-password", "+password"]
    assert secret_fields["-password"] != secret_fields["+password"]
    settings = changed_fields(preview, f"ConfigMap {addon}/settings (update, verified)")
    assert list(settings) == ["-login", "-url", "+login", "+url"]
    assert all("<secret " in value for value in settings.values())
    assert decoded(kube.get("secret", "login", addon)) == {"password": NEW, "same": SAME}
    assert kube.get("configmap", "settings", addon)["data"]["login"] == OTHER_NEW


def test_hides_copies_of_values_from_blocked_and_stale_secrets(engine: Engine, kube: Kube) -> None:
    addon = "redaction-copies"

    def immutable(password: str) -> Object:
        return {**secret("immutable", data={"password": password}), "immutable": True}

    copies = config_map("copies", data={"blocked": "none", "stale": "none"})
    engine.repository.addon(addon, immutable(OLD), secret("stale", data={"password": SAME}), copies, prune=False)
    run_without_leaks(engine, kube).assert_synced()

    copies = config_map("copies", data={"blocked": f"a:{OLD}@b", "stale": SAME})
    engine.repository.addon(addon, immutable(NEW), copies, prune=False)
    preview = run_without_leaks(engine, kube, check=True)
    run_without_leaks(engine, kube)

    assert f"Secret {addon}/immutable (blocked, verified)" in preview.output
    fields = changed_fields(preview, f"ConfigMap {addon}/copies (update, verified)")
    for name in ("blocked", "stale"):
        assert fields[f"-{name}"] == "none"
        assert "<secret " in fields[f"+{name}"]


@pytest.mark.parametrize(
    ("problem", "value"), [("not-base64", NOT_BASE64), ("number", NUMBER)], ids=["string", "number"]
)
def test_error_names_invalid_secret_without_its_value(engine: Engine, kube: Kube, problem: str, value: object) -> None:
    addon = f"redaction-{problem}"
    # The namespace must exist, so that the API server gets to validate the Secret.
    kube.create(namespace(addon))
    engine.repository.addon(addon, config_map("valid"), {**secret("login"), "data": {"password": value}})

    run_without_leaks(engine, kube, check=True)
    run = run_without_leaks(engine, kube).assert_failed()

    assert run.phases == {addon: "Error"}
    assert "login" in run.message(addon)


@pytest.mark.case("B21")
def test_adoption_hides_string_data_list_items_and_last_applied_annotation(engine: Engine, kube: Kube) -> None:
    addon = "redaction-adopted"

    def with_string_data(name: str, **values: str) -> Object:
        return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": values}

    def as_list(*items: Object) -> Object:
        return {"apiVersion": "v1", "kind": "List", "items": list(items)}

    kube.create(namespace(addon))
    # Client-side apply copies all values into an annotation.
    existing = as_list(secret("plain", addon, {"a": SAME, "b": OLD}), secret("listed", addon, {"d": OTHER_OLD}))
    kube.kubectl("apply", "-f", "-", text=json.dumps(existing))
    objects = with_string_data("plain", a=SAME, b=NEW, c=ADDED), as_list(with_string_data("listed", d=OTHER_NEW))
    engine.repository.addon(addon, *objects, adopt=True, allowAdoptChanges=True)

    preview = run_without_leaks(engine, kube, check=True)
    run_without_leaks(engine, kube).assert_synced()

    fields = changed_fields(preview, f"Secret {addon}/plain (update, verified)")
    assert fields.keys() & {"-a", "+a", "-b", "+b", "-c", "+c"} == {"-b", "+b", "+c"}
    assert fields["-b"] != fields["+b"]
    assert "+d" in changed_fields(preview, f"Secret {addon}/listed (update, verified)")
    live = kube.get("secret", "plain", addon)
    assert decoded(live) == {"a": SAME, "b": NEW, "c": ADDED}
    assert "kubectl.kubernetes.io/last-applied-configuration" not in live["metadata"].get("annotations", {})
