"""A gitops repository given by URL is fetched at a branch, tag or commit, and a git error never removes an add-on."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.sources.remotes import Remote
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map


@pytest.fixture
def remote(engine: Engine, tmp_path: Path) -> Remote:
    return Remote(engine.repository, tmp_path / "gitops.git")


def test_url_is_read_at_a_tag_branch_commit_or_default_branch(engine: Engine, remote: Remote, kube: Kube) -> None:
    addon, repository = "url-revisions", engine.repository
    commits = {}
    for word in ("first", "second"):
        repository.addon(addon, config_map("settings", data={"word": word}))
        commits[word] = repository.commit(word)
        repository.git("tag", "--annotate", "--message", word, word)
    remote.push("main", "--tags")
    repository.addon(addon, config_map("settings", data={"word": "not pushed"}))
    engine = engine.using(repo=remote.url)

    for revision, word in (("main", "second"), (commits["first"], "first")):
        preview = engine.preview(revision=revision).assert_succeeded()
        assert f"word: {word}" in preview.output
        assert f"{remote.url} at {commits[word][:12]}, cluster" in preview.output

    for revision, word in (("first", "first"), ("", "second")):
        engine.sync(revision=revision).assert_synced()
        assert kube.get("configmap", "settings", addon)["data"] == {"word": word}
        assert kube.addon(addon)["status"]["revision"] == commits[word][:12]

    assert engine.sync().changed == 0


@pytest.mark.case("B51")
def test_rewritten_history_is_followed_and_a_missing_revision_removes_nothing(
    engine: Engine, remote: Remote, kube: Kube
) -> None:
    addon, repository = "url-rewritten", engine.repository
    engine = engine.using(repo=remote.url)
    repository.addon(addon, config_map("settings"))
    repository.commit()
    repository.git("tag", "v1")
    remote.push("main", "v1")
    engine.sync().assert_synced()
    engine.preview(revision="v1").assert_succeeded()

    repository.git("update-ref", "-d", "HEAD")
    repository.addon(addon, config_map("settings", data={"pushed": "by force"}))
    rewritten = repository.commit()
    repository.git("tag", "--force", "v1")
    remote.push("main", "v1")
    engine.sync().assert_synced()
    tag = engine.sync(revision="v1").assert_synced()

    assert kube.addon(addon)["status"]["revision"] == rewritten[:12]
    assert tag.changed == 0
    assert kube.get("configmap", "settings", addon)["data"] == {"pushed": "by force"}

    remote.push("main:refs/heads/both", "main:refs/tags/both")
    repository.git("--git-dir", str(remote.path), "update-ref", "-d", "refs/heads/main")
    failures = [engine.sync(revision=revision) for revision in ("", "main", "both")]
    remote.path.rename(remote.path.with_name("moved.git"))
    failures.append(engine.sync())

    assert [run.error.removeprefix(f"{remote.url}: ") for run in failures] == [
        "HEAD does not point to a commit. Push a commit, or set the revision to an existing branch.",
        'revision "main" not found. Check the revision, or push it.',
        'revision "both" is both a branch and a tag. Use refs/heads/both or refs/tags/both.',
        "repository not found. Check the URL and your read permissions.",
    ]
    assert {run.result("definitions")["reason"] for run in failures} == {Code.REPOSITORY_ERROR}
    assert not any(run.requests.writes for run in failures)


def test_addon_is_orphaned_only_by_the_repository_that_defined_it(
    engine: Engine, remote: Remote, kube: Kube, tmp_path: Path
) -> None:
    """A missing definition is ignored if the repository does not have the commit that was last synced."""
    addon, repository = "url-orphaned", engine.repository
    repository.addon(addon, config_map("settings"))
    remote.push()
    engine.sync(repo=remote.url).assert_synced()
    repository.undefine(addon)
    repository.addon("url-remaining", config_map("settings"))
    remote.push()
    unrelated = Remote(repository, tmp_path / "unrelated.git")
    unrelated.push(f"{repository.git('commit-tree', '-m', 'unrelated', 'HEAD^{tree}')}:refs/heads/main")

    unrelated_run = engine.sync(repo=unrelated.url).assert_succeeded()

    assert unrelated_run.phases == {"url-remaining": "Synced"}
    assert f"ignoring add-on {addon}: it was synced from commit" in unrelated_run.output
    assert kube.phase(addon) == "Synced"

    original_run = engine.sync(repo=remote.url).assert_succeeded()

    assert original_run.reason(addon) == Code.ORPHANED
    assert "2 objects" in original_run.message(addon)
    assert kube.find("radd", addon) is None
    assert kube.find("configmap", "settings", addon)


@pytest.mark.long
def test_definition_can_use_a_directory_of_another_revision_or_repository(
    engine: Engine, remote: Remote, kube: Kube
) -> None:
    repository = engine.repository
    repository.write("shared/objects.yaml", [config_map("pushed")])
    remote.push()
    repository.git("tag", "v1")
    repository.write("shared/objects.yaml", [config_map("local")])
    sources = {
        "url-same-commit": {},
        "url-tag": {"revision": "v1"},
        "url-other-repository": {"repo": remote.url},
        "url-missing-revision": {"repo": remote.url, "revision": "v2"},
        "url-missing-repository": {"repo": f"{remote.url}/none"},
    }
    for addon, fields in sources.items():
        repository.define(addon, git={"path": "shared", **fields})

    run = engine.preview().assert_failed()

    for addon, name in (("url-same-commit", "local"), ("url-tag", "pushed"), ("url-other-repository", "pushed")):
        assert run[addon].actions == {f"Namespace {addon}": "create", f"ConfigMap {addon}/{name}": "create"}
    assert run.reason("url-missing-revision") == run.reason("url-missing-repository") == Code.REPOSITORY_ERROR
    assert run.message("url-missing-revision").startswith(
        f'{repository.definition_path("url-missing-revision")}: git.revision: {remote.url}: revision "v2" not found'
    )
    assert run.message("url-missing-repository").startswith(
        f"{repository.definition_path('url-missing-repository')}: git.repo: {remote.url}/none: repository not found"
    )

    engine.sync(only=["url-other-repository"]).assert_synced("url-other-repository")

    assert kube.find("configmap", "pushed", "url-other-repository")
