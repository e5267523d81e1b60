"""Validate the URLs of chart and git repositories."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.urls import (
    find_chart_url_problem,
    find_git_url_problem,
    is_scp_like,
)

CREDENTIALS = "the URL must not contain credentials"
INVALID_CHART_URL = "expected an https:// or oci:// URL"
INVALID_GIT_URL = "invalid git repository URL"
QUERY = "the URL must not contain a query (?) or fragment (#)"


@pytest.mark.parametrize(
    ("url", "message"),
    [
        ("https://charts.example.com", ""),
        ("https://charts.example.com:8443/stable/", ""),
        ("oci://ghcr.io/x/charts", ""),
        ("http://localhost:8080/charts", ""),
        ("http://127.0.0.1:8080/charts", ""),
        ("http://[::1]:8080/charts", ""),
        ("https://charts.example.com/x?token=abc", QUERY),
        ("https://charts.example.com/x#abc", QUERY),
        ("http://charts.example.com", INVALID_CHART_URL),
        ("http://127.0.0.1.example.com", INVALID_CHART_URL),
        ("file:///srv/charts", INVALID_CHART_URL),
        ("charts", INVALID_CHART_URL),
        ("https://", INVALID_CHART_URL),
        ("https://$(touch x)/r", INVALID_CHART_URL),
        ("https://$(touch${IFS}x)/r", INVALID_CHART_URL),
        ("https://x%2ftest/r", INVALID_CHART_URL),
        ("https://x.test\\r", INVALID_CHART_URL),
        ("oci://x;y/r", INVALID_CHART_URL),
        ("oci://x_y-z.test:5000/r", ""),
        ("https://[x", INVALID_CHART_URL),
        ("https://x.test/a b", INVALID_CHART_URL),
        ("https://x.test/a\n", INVALID_CHART_URL),
        ("https://user:hunter2@x.test", CREDENTIALS),
        ("https://hunter2@x.test", CREDENTIALS),
        ("https://:hunter2@x.test", CREDENTIALS),
        ("https://@x.test", CREDENTIALS),
        ("https://user:hun/ter2@x.test", CREDENTIALS),
        ("http://user:hunter2@x.test", CREDENTIALS),
    ],
)
def test_validates_chart_repository_url(url: str, message: str) -> None:
    problem = find_chart_url_problem(url)
    assert (problem.message if problem else "") == message


@pytest.mark.parametrize(
    ("repo", "message"),
    [
        ("https://git.example.com/x/y.git", ""),
        ("https://git.example.com/@scope/y", ""),
        ("http://localhost/x", ""),
        ("git://127.0.0.1:9418/x", ""),
        ("http://[::1]:80/x", ""),
        ("ssh://git@git.example.com:22/x.git", ""),
        ("ssh://git.example.com/~me/x.git", ""),
        ("git@git.example.com:x/y.git", ""),
        ("my.alias:x/y", ""),
        ("file:///srv/git/x", ""),
        ("/srv/git/x", ""),
        ("./x:y", ""),
        ("http://git.example.com/x", INVALID_GIT_URL),
        ("git://git.example.com/x", INVALID_GIT_URL),
        ("git+ssh://git.example.com/x", INVALID_GIT_URL),
        ("HTTPS://git.example.com/x", INVALID_GIT_URL),
        ("ftp://git.example.com/x", INVALID_GIT_URL),
        ("file://srv/git/x", INVALID_GIT_URL),
        ("file://localhost/srv/git/x", INVALID_GIT_URL),
        ("ssh://-oProxyCommand=touch+x/y", INVALID_GIT_URL),
        ("-oProxyCommand=x:y", INVALID_GIT_URL),
        ("ssh://$(touch x)/r", INVALID_GIT_URL),
        ("ssh://$(touch${IFS}x)/r", INVALID_GIT_URL),
        ("ssh://%24%28touch%20x%29/r", INVALID_GIT_URL),
        ("ssh://`x`/r", INVALID_GIT_URL),
        ("ssh://git@x;y/r", INVALID_GIT_URL),
        ("ssh://git@x%00y/r", INVALID_GIT_URL),
        ("ssh://[::1%25$(x)]/r", INVALID_GIT_URL),
        ("ssh://$(x)@y.test/r", INVALID_GIT_URL),
        ("ssh://%24%28x%29@y.test/r", INVALID_GIT_URL),
        ("ssh://-oProxyCommand=x@y.test/r", INVALID_GIT_URL),
        ("ssh://%2DoProxyCommand=x@y.test/r", INVALID_GIT_URL),
        ("https://x\u0430.test/r", INVALID_GIT_URL),
        ("git@x\u0430.test:r", INVALID_GIT_URL),
        ("$(x)@y.test:r", INVALID_GIT_URL),
        ("ssh://me%40corp.test@[fe80::1]:22/r", ""),
        ("ssh://under_score.test/r", ""),
        ("git@-oProxyCommand=x:y", INVALID_GIT_URL),
        ("--upload-pack=x", INVALID_GIT_URL),
        ("ext::sh -c x", INVALID_GIT_URL),
        ("ext::sh", INVALID_GIT_URL),
        ("fd::17/foo", INVALID_GIT_URL),
        ("https://x.test\\@y.test/z", INVALID_GIT_URL),
        ("https://x.test/y\n", INVALID_GIT_URL),
        ("git@x.test:", INVALID_GIT_URL),
        ("https://x.test/y?ref=v1", QUERY),
        ("https://x.test/y?token=hunter2", QUERY),
        ("https://x.test/y#main", QUERY),
        ("https://user:hunter2@x.test/y", CREDENTIALS),
        ("https://hunter2@x.test/y", CREDENTIALS),
        ("https://user:hun/ter2@x.test/y", CREDENTIALS),
        ("ssh://git:hunter2@x.test/y", CREDENTIALS),
        ("git:hunter2@x.test:y", CREDENTIALS),
        ("git:hunter2@x.test/y", CREDENTIALS),
    ],
)
def test_validates_git_repository_url(repo: str, message: str) -> None:
    problem = find_git_url_problem(repo)
    assert (problem.message if problem else "") == message
    assert problem is None or "hunter2" not in problem.hint


@pytest.mark.parametrize(
    ("repo", "expected"),
    [
        ("git@x.test:y", True),
        ("alias:y", True),
        ("/srv/x:y", False),
        ("./x:y", False),
        ("x", False),
        ("https://x.test/y", False),
        ("ssh://git@x.test/y", False),
    ],
)
def test_recognizes_scp_style_git_url(repo: str, expected: bool) -> None:
    assert is_scp_like(repo) is expected
