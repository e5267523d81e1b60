"""A gitops repository given by URL is fetched at a branch, tag or commit, and a git error never removes an add-on."""

from __future__ import annotations

from pathlib import Path

import pytest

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
        preview = engine.preview(revision=revision).succeeded()
        assert f"word: {word}" in preview.output
        assert f"{remote.url} at {commits[word][:12]}, cluster" in preview.output

    for revision, word in (("first", "first"), ("", "second")):
        engine.sync(revision=revision).synced()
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
    original = repository.commit()
    repository.git("tag", "v1")
    remote.push("main", "v1")
    engine.sync().synced()
    engine.preview(revision="v1").succeeded()

    repository.git("update-ref", "-d", "HEAD")
    repository.addon(addon, config_map("settings", data={"pushed": "by force"}))
    rewritten = repository.commit()
    repository.git("tag", "--force", "v1")
    remote.push("main", "v1")
    branch, tag = engine.sync().synced(), engine.sync(revision="v1").synced()

    commits = f"it was at {original[:12]}, and is at {rewritten[:12]} now"
    assert f"warning: {remote.url}: the history of HEAD was rewritten: {commits}" in branch.output
    assert f"warning: {remote.url}: the tag v1 was moved: {commits}" in tag.output
    assert tag.changed == 0
    assert kube.get("configmap", "settings", addon)["data"] == {"pushed": "by force"}

    remote.push("main:refs/heads/both", "main:refs/tags/both")
    repository.git("--git-dir", str(remote.path), "update-ref", "-d", "refs/heads/main")
    failures = [engine.sync(revision=revision) for revision in ("", "main", "both")]
    remote.path.rename(remote.path.with_name("moved.git"))
    failures.append(engine.sync())

    assert [run.error.removeprefix(f"{remote.url}: ") for run in failures] == [
        "has no commit at its HEAD. Push one, or name a branch as revision.",
        "has no revision main. Correct the revision, or push it.",
        "both is a branch and a tag. Write refs/heads/both or refs/tags/both as revision.",
        "there is no git repository. Correct the URL, or get the right to read it.",
    ]
    assert not any(run.requests.writes for run in failures)


def test_addon_is_orphaned_only_by_the_repository_that_defined_it(
    engine: Engine, remote: Remote, kube: Kube, tmp_path: Path
) -> None:
    """A missing definition proves nothing in a repository whose history lacks the add-on's commit."""
    addon, repository = "url-orphaned", engine.repository
    repository.addon(addon, config_map("settings"))
    remote.push()
    engine.sync(repo=remote.url).synced()
    repository.undefine(addon)
    repository.addon("url-remaining", config_map("settings"))
    remote.push()
    unrelated = Remote(repository, tmp_path / "unrelated.git")
    unrelated.push(f"{repository.git('commit-tree', '-m', 'unrelated', 'HEAD^{tree}')}:refs/heads/main")

    foreign = engine.sync(repo=unrelated.url).succeeded()

    assert foreign.phases == {"url-remaining": "Synced"}
    assert f"add-on {addon} was recorded at commit" in foreign.output
    assert kube.phase(addon) == "Synced"

    own = engine.sync(repo=remote.url).succeeded()

    assert "its definition left git: 2 objects keep running" in own.why(addon)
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

    run = engine.preview().failed()

    for addon, name in (("url-same-commit", "local"), ("url-tag", "pushed"), ("url-other-repository", "pushed")):
        assert run[addon].actions == {f"Namespace {addon}": "create", f"ConfigMap {addon}/{name}": "create"}
    assert run.why("url-missing-revision") == (
        f"{repository.file_of('url-missing-revision')}: git.revision: {remote.url}: "
        "has no revision v2. Correct the revision, or push it."
    )
    assert run.why("url-missing-repository").startswith(
        f"{repository.file_of('url-missing-repository')}: git.repo: {remote.url}/none: there is no git repository"
    )

    engine.sync(only=["url-other-repository"]).synced("url-other-repository")

    assert kube.find("configmap", "pushed", "url-other-repository")
