"""Delete hooks do not reveal the values of Secrets, even if those are no longer in git or in the cluster."""

from __future__ import annotations

from tests.integration.uninstall.addons import install, request_uninstall, skip_hooks
from tests.support.engine import Engine, stop_after_apply
from tests.support.hook_objects import failing_hook
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, secret

PASSWORD = "swordfish-of-a-deleted-secret"
CREDENTIALS = secret("login", data={"password": PASSWORD})


def hook_with_password() -> Object:
    manifest = failing_hook("cleanup", "post-delete")
    manifest["spec"]["template"]["spec"]["containers"][0]["args"] = [f"--login={PASSWORD}"]
    return manifest


def assert_preview_redacts_hook(engine: Engine, name: str) -> None:
    [pending] = engine.preview()[name].plan.hooks.pending
    assert "--login=" in pending.diff.after
    assert PASSWORD not in pending.diff.after


def test_failed_post_delete_hook_keeps_addon_resource_and_redacts_deleted_secret(engine: Engine, kube: Kube) -> None:
    name = "uninstall-deleted-secret"
    install(engine, name, CREDENTIALS, hook_with_password())
    request_uninstall(engine, kube, name)

    assert f"post-delete hook Job {name}/cleanup" in engine.sync()[name].error
    assert kube.inventory(name) == {f"Namespace {name}": "retained"}
    assert_preview_redacts_hook(engine, name)

    skip_hooks(kube, name)

    assert engine.sync()[name].result.resource_deleted


def test_hook_content_and_log_are_hidden_if_secret_was_too_large_to_save(engine: Engine, kube: Kube) -> None:
    name = "uninstall-large-secret"
    large = secret("login", data={"password": PASSWORD, "bulk": "secret-bulk " * 42_500})
    install(engine, name, large, hook_with_password())
    request_uninstall(engine, kube, name)

    run = engine.sync()[name]

    assert run.final_plan is not None
    assert PASSWORD not in repr(run.final_plan.hooks)
    [line] = run.result.hooks[0].log
    assert f"log withheld: Secret {name}/login" in line


def test_hook_of_previous_revision_redacts_secret_of_that_revision(engine: Engine, kube: Kube) -> None:
    name = "uninstall-previous-secret"
    install(engine, name, CREDENTIALS, hook_with_password())
    engine.repository.addon(name, config_map("app"))
    engine.sync(on_step=stop_after_apply)
    request_uninstall(engine, kube, name)

    assert_preview_redacts_hook(engine, name)
