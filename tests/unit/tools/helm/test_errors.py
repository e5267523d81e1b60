"""Tests for converting the stderr of helm, recorded from version 4.3.1, to one-line errors."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.errors import (
    ChartFailError,
    parse_download_error,
    parse_helm_warnings,
    parse_template_error,
)
from tests.support.ending import assert_terminates

DEBUG = "\n\nUse --debug flag to render out invalid YAML\n"
SCHEMA = "Error: values don't meet the specifications of the schema(s) in the following chart(s):\n"
RELEASE_NAME = (
    r"invalid release name, must match regex ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$ and the length must not be longer than 53"
)

# The stderr, and the expected subject, part of the message and part of the hint.
TEMPLATE_ERRORS = {
    "syntax": (
        f"Error: parse error at (web/templates/a.yaml:5): missing value for if{DEBUG}",
        "web/templates/a.yaml:5",
        "parse error: missing value for if",
        "",
    ),
    "unknown function": (
        f'Error: parse error at (web/templates/a.yaml:5): function "nofun" not defined{DEBUG}',
        "web/templates/a.yaml:5",
        'function "nofun" not defined',
        "",
    ),
    "nil pointer": (
        'Error: web/templates/a.yaml:5:15\n  executing "web/templates/a.yaml" at <.Values.a.b.c>:\n'
        f"    nil pointer evaluating interface {{}}.b{DEBUG}",
        "web/templates/a.yaml:5",
        "at <.Values.a.b.c>: nil pointer evaluating interface {}.b",
        "values",
    ),
    "nested include": (
        'Error: web/templates/a.yaml:5:8\n  executing "web/templates/a.yaml" at <include "x" .>:\n'
        '    error calling include:\nweb/templates/_h.tpl:1:19\n  executing "x" at <include "y" .>:\n'
        '    error calling include:\nweb/templates/_h.tpl:3:10\n  executing "y" at <.Values.a.b.c>:\n'
        f"    nil pointer evaluating interface {{}}.b{DEBUG}",
        "web/templates/_h.tpl:3",
        'executing "y" at <.Values.a.b.c>: nil pointer',
        "values",
    ),
    "unknown include": (
        'Error: web/templates/a.yaml:5:8\n  executing "web/templates/a.yaml" at <include "nix" .>:\n'
        f'    error calling include:\ntemplate: no template "nix" associated with template "gotpl"{DEBUG}',
        "web/templates/a.yaml:5",
        'at <include "nix" .>: error calling include: template: no template …',
        "",
    ),
    "unknown include with a computed name": (
        'Error: web/templates/a.yaml:5:8\n  executing "web/templates/a.yaml" at <include $x .>:\n'
        f'    error calling include:\ntemplate: no template "s3cret" associated with template "gotpl"{DEBUG}',
        "web/templates/a.yaml:5",
        "no template … associated",
        "",
    ),
    "recursive include": (
        'Error: template: web/templates/a.yaml:1:3: executing "web/templates/a.yaml" at <include "x" .>: error calling '
        'include: template: web/templates/_h.tpl:1:19: executing "x" at <include "x" .>: error calling include: '
        'template: web/templates/_h.tpl:1:19: executing "x" at <include "x" .>: error calling include: rendering '
        f"template has a nested reference name: x: unable to execute template{DEBUG}",
        "web/templates/_h.tpl:1",
        "rendering template has a nested reference name: x",
        "",
    ),
    "in a subchart": (
        'Error: web/charts/db/templates/deep/a.yaml:3:10\n  executing "web/charts/db/templates/deep/a.yaml" at '
        f"<.Values.x.y.z>:\n    nil pointer evaluating interface {{}}.y{DEBUG}",
        "web/charts/db/templates/deep/a.yaml:3",
        "nil pointer evaluating",
        "values",
    ),
    "wrong type": (
        'Error: web/templates/a.yaml:4:31\n  executing "web/templates/a.yaml" at <5>:\n'
        f"    wrong type for value; expected string; got map[string]interface {{}}{DEBUG}",
        "web/templates/a.yaml:4",
        "wrong type for value; expected string",
        "values",
    ),
    "value in range error": (
        'Error: web/templates/a.yaml:4:26\n  executing "web/templates/a.yaml" at <.Values.a>:\n'
        f"    range can't iterate over sesame{DEBUG}",
        "web/templates/a.yaml:4",
        "range can't iterate over …",
        "",
    ),
    "value in tpl error": (
        'Error: template: web/templates/a.yaml:4:13: executing "web/templates/a.yaml" at <tpl .Values.a .>: error '
        'calling tpl: error during tpl function execution for "sesame {{ .x.y.z }}": template: gotpl:1:12: executing '
        f'"gotpl" at <.x.y.z>: nil pointer evaluating interface {{}}.y{DEBUG}',
        "web/templates/a.yaml:4",
        'executing "gotpl" at <.x.y.z>: nil pointer',
        "values",
    ),
    "value in tpl parse error": (
        'Error: template: web/templates/a.yaml:4:13: executing "web/templates/a.yaml" at <tpl .Values.a .>: error '
        f'calling tpl: cannot parse template "sesame {{{{ ": template: gotpl:1: unclosed action{DEBUG}',
        "web/templates/a.yaml:4",
        "unclosed action",
        "",
    ),
    "function error": (
        'Error: template: web/templates/a.yaml:4:13: executing "web/templates/a.yaml" at <div 1 0>: error calling div: '
        f"runtime error: integer divide by zero{DEBUG}",
        "web/templates/a.yaml:4",
        "error calling div: runtime error: integer divide by zero",
        "",
    ),
    "value in function error": (
        'Error: template: web/templates/a.yaml:5:8: executing "web/templates/a.yaml" at <mustToDate "2006" .Values.a>: '
        'error calling mustToDate: parsing time "sesame \\"x" as "2006": cannot parse "sesame" as "2006"' + DEBUG,
        "web/templates/a.yaml:5",
        "parsing time … as …: cannot parse … as …",
        "",
    ),
    "backquoted value in function error": (
        'Error: template: web/templates/a.yaml:5:8: executing "web/templates/a.yaml" at <mustRegexMatch .Values.a "x">'
        f": error calling mustRegexMatch: error parsing regexp: missing closing ): `(sesame`{DEBUG}",
        "web/templates/a.yaml:5",
        "missing closing ): …",
        "",
    ),
    "required": (
        f"Error: execution error at (web/templates/a.yaml:4:13): a is required!{DEBUG}",
        "web/templates/a.yaml:4",
        "a is required",
        "values",
    ),
    "multi-line fail": (
        f"Error: execution error at (web/templates/a.yaml:4:3): \nline one:\n  line two{DEBUG}",
        "web/templates/a.yaml:4",
        "line one: line two",
        "values",
    ),
    "invalid YAML": (
        "Error: YAML parse error on web/templates/a.yaml: error converting YAML to JSON: yaml: line 5: mapping values "
        f"are not allowed in this context{DEBUG}",
        "",
        "yaml: line 5: mapping values are not allowed",
        "--debug",
    ),
    "value as anchor": (
        "Error: YAML parse error on web/templates/a.yaml: error converting YAML to JSON: yaml: unknown anchor 'sesame' "
        f"referenced{DEBUG}",
        "",
        "unknown anchor … referenced",
        "--debug",
    ),
    "value as key": (
        "Error: YAML parse error on web/templates/a.yaml: error converting YAML to JSON: yaml: invalid map key: "
        f'map[interface {{}}]interface {{}}{{"sesame":"b"}}{DEBUG}',
        "",
        "invalid map key: …",
        "--debug",
    ),
    "value with wrong tag": (
        "Error: YAML parse error on web/templates/a.yaml: error converting YAML to JSON: yaml: cannot decode !!str "
        f"`sesame` as a !!int{DEBUG}",
        "",
        "cannot decode !!str …",
        "--debug",
    ),
    "list": (
        "Error: YAML parse error on web/templates/a.yaml: error unmarshaling JSON: while decoding JSON: json: cannot "
        f"unmarshal array into Go value of type util.SimpleHead{DEBUG}",
        "",
        "cannot unmarshal array into Go value",
        "--debug",
    ),
    "wrong field type": (
        "Error: YAML parse error on web/templates/a.yaml: error unmarshaling JSON: while decoding JSON: json: cannot "
        f"unmarshal array into Go struct field SimpleHead.metadata.annotations of type map[string]string{DEBUG}",
        "",
        "SimpleHead.metadata.annotations",
        "--debug",
    ),
    "schema": (
        f"{SCHEMA}web:\n- at '/n': minimum: got 1, want 3\n- at '/port': got string, want integer\n"
        "- at '/pw': 'SESAME1' does not match pattern '^[a-z]+$'\n"
        "- at '/mail': 'SESAME2' is not valid email: missing @\n"
        "- at '/mode': value must be one of 'a', 'b'\n- at '': additional properties 'q' not allowed\n\n",
        "",
        "- at '/mail': … is not valid email - at '/mode': value must be one of 'a', 'b' - at '/n': minimum",
        "values",
    ),
    "multi-line value in schema error": (
        f"{SCHEMA}web:\n- at '/re': 'a\\nsesame(' is not valid regex: missing closing ): `a\nsesame(`\n"
        "- at '/z': got string, want integer\n",
        "",
        "- at '/re': … is not valid regex - at '/z'",
        "values",
    ),
    "schema with alternatives": (
        f"{SCHEMA}web:\n- at '/a/0': 'oneOf' failed, none matched\n  - at '/a/0': got array, want string\n"
        "  - at '/a/0': got array, want integer\n\n",
        "",
        "none matched - at '/a/0': got array, want string",
        "values",
    ),
    "schema of a subchart": (
        f"{SCHEMA}web:\n- at '/port': got string, want integer\ndb:\n- at '': missing property 'pw'\n"
        "redis:\ninvalid type for values: expected object (map), got string\n\n",
        "",
        "db: - at '': missing property 'pw' redis: invalid type for values",
        "values",
    ),
    "invalid schema": (f"{SCHEMA}web:\nunexpected EOF\n", "", "web: unexpected EOF", "values"),
    "schema that refers to an unreachable URL": (
        f'{SCHEMA}web:\nfailing loading "http://127.0.0.1:1/x.json": HTTP request failed for '
        'http://127.0.0.1:1/x.json: Get "http://127.0.0.1:1/x.json": dial tcp 127.0.0.1:1: connect: connection '
        "refused\n",
        "",
        'failing loading "http://127.0.0.1:1/x.json"',
        "values",
    ),
    "kubeVersion": (
        "Error: chart requires kubeVersion: >=1.40.0-0 which is incompatible with Kubernetes v1.37.2" + DEBUG,
        "",
        "chart requires kubeVersion: >=1.40.0-0",
        "chart version",
    ),
    "missing dependencies": (
        "Error: an error occurred while checking for chart dependencies. You may need to run 'helm dependency build' "
        "to fetch missing dependencies: found in Chart.yaml, but missing in charts/ directory: db, db2\n",
        "",
        "missing in charts/ directory: db, db2",
        "helm dependency update",
    ),
    "library chart": ("Error: library charts are not installable\n", "", "library charts are not installable", ""),
    "release name": (
        f'level=ERROR msg="release name check failed" error="release name \\"Rel_x\\": {RELEASE_NAME}"\n'
        f'Error: release name check failed: release name "Rel_x": {RELEASE_NAME}\n',
        "",
        'release name "Rel_x"',
        "releaseName",
    ),
    "values are not a map": (
        "Error: failed to parse /run/values/0-prod.yaml: cannot unmarshal yaml document: error unmarshaling JSON: "
        "while decoding JSON: json: cannot unmarshal array into Go value of type map[string]interface {}\n",
        "",
        "0-prod.yaml: cannot unmarshal yaml document",
        "",
    ),
    "values.yaml of the chart": (
        "Error: cannot load values.yaml: cannot unmarshal yaml document: error converting YAML to JSON: yaml: mapping "
        "values are not allowed in this context\n",
        "",
        "cannot load values.yaml",
        "",
    ),
    "Chart.yaml": ('Error: validation: chart.metadata.version "abc" is invalid\n', "", 'version "abc" is invalid', ""),
    "invalid archive": (
        "Error: file 'web-1.2.3.tgz' does not appear to be a gzipped archive; got 'application/octet-stream'\n",
        "",
        "does not appear to be a gzipped archive",
        "",
    ),
    "symbolic link": (
        'level=INFO msg="found symbolic link in path. Contents of linked file included and used" path=a resolved=b\n'
        "Error: error evaluating symlink web/templates/z.yaml: lstat web/templates/zz.yaml: no such file or "
        "directory\n",
        "",
        "error evaluating symlink web/templates/z.yaml",
        "",
    ),
    "unknown error": ("Error: something\nnew\n", "", "something new", ""),
}


@pytest.mark.parametrize(("stderr", "subject", "message", "hint"), TEMPLATE_ERRORS.values(), ids=TEMPLATE_ERRORS)
def test_reports_redacted_upstream_template_error(stderr: str, subject: str, message: str, hint: str) -> None:
    """No secrets are passed, so the values must be recognized by their position alone."""
    error = parse_template_error(stderr)
    assert error.subject == subject
    assert message in error.message
    assert hint in error.hint if hint else not error.hint
    assert isinstance(error, ChartFailError) is ("execution error" in stderr)
    assert not [text for text in ("sesame", "s3cret", "\n", "use --debug flag") if text in error.message.lower()]


def test_redacts_go_quoted_secrets() -> None:
    stderr = 'Error: execution error at (a/templates/b.yaml:1:1): key "one\\ntwo" or one\ntwo or sesame-open is weak\n'
    error = parse_template_error(stderr, {"sesame", "one\ntwo", "sesame-open", ""})
    assert error.message == 'key "…" or … or … is weak'


KEY_FILE = "first line\n  second line\nthird"


@pytest.mark.parametrize(
    ("quoted", "shown"),
    [
        ("    first line\n      second line\n    third", "…"),
        (KEY_FILE.replace("\n", "\n\t\t"), "…"),
        ("Zmlyc3QgbGluZQogIHNlY29uZCBsaW5lCnRoaXJk", "…"),
        ("8.472938412e+09", "…"),
        ("pin 4829 of 48291", "pin … of 48291"),
        ("true", "true"),
    ],
)
def test_redacts_indented_encoded_and_numeric_secrets(quoted: str, shown: str) -> None:
    secrets = {KEY_FILE, "8.472938412e+09", "4829", "true", "abc"}
    error = parse_template_error(f"Error: execution error at (a/templates/b.yaml:1:1): it is {quoted} abc\n", secrets)
    assert (error.subject, error.message) == ("a/templates/b.yaml:1", f"it is {shown} abc")


def test_withholds_message_when_there_are_too_many_secrets_to_redact() -> None:
    secrets = {f"value-{number}" for number in range(100_000)}
    error = parse_template_error("Error: execution error at (a/templates/b.yaml:1:1): no value-7\n", secrets)
    assert "value-7" not in str(error)
    assert "too many" in str(error)


def test_reports_helm_out_of_memory_without_stack_dump() -> None:
    text = "fatal error: runtime: cannot allocate memory\n\ngoroutine 1 [running]:\n"
    assert str(parse_template_error(text)) == "helm ran out of memory. Check the chart for large loops or recursion."


def test_truncates_long_template_error() -> None:
    assert len(str(parse_template_error(f"Error: execution error at (a/templates/b.yaml:1:1): {'long ' * 1000}"))) < 800


GET = 'Get "http://127.0.0.1:4/index.yaml": '
DOWNLOAD_ERRORS = {
    "no index": ("failed to fetch http://127.0.0.1:4/index.yaml : 404 Not Found", "repository URL"),
    "unauthorized": ("failed to fetch http://127.0.0.1:4/index.yaml : 401 Unauthorized", "helm repo add"),
    "server error": ("failed to fetch http://127.0.0.1:4/index.yaml : 503 Service Unavailable", ""),
    "truncated": ("unexpected EOF", "try again"),
    "closed": (f"{GET}EOF", "try again"),
    "refused": (f"{GET}dial tcp 127.0.0.1:4: connect: connection refused", "network"),
    "no such host": (
        'Get "http://no.invalid/index.yaml": dial tcp: lookup no.invalid on 10.0.0.53:53: no such host',
        "network",
    ),
    "slow": (f"{GET}context deadline exceeded (Client.Timeout exceeded while awaiting headers)", "network"),
    "certificate": (
        'Get "https://127.0.0.1:4/index.yaml": tls: failed to verify certificate: x509: certificate signed by unknown '
        "authority",
        "--ca-file",
    ),
    "HTML": ("error converting YAML to JSON: yaml: mapping values are not allowed in this context", "repository URL"),
    "list": (
        "error unmarshaling JSON: while decoding JSON: json: cannot unmarshal array into Go value of type "
        "repo.IndexFile",
        "repository URL",
    ),
    "empty": ("empty index.yaml file", "repository URL"),
}


@pytest.mark.parametrize(("text", "hint"), DOWNLOAD_ERRORS.values(), ids=DOWNLOAD_ERRORS)
def test_reports_upstream_index_download_error(text: str, hint: str) -> None:
    error = parse_download_error(text, is_index=True)
    assert (error.message, error.invalid_field) == (f"cannot download the index: {text}", "repo")
    assert hint in error.hint if hint else not error.hint


def test_missing_archive_is_not_reported_as_wrong_repository() -> None:
    stderr = "Error: failed to fetch http://127.0.0.1:4/web-1.2.3.tgz : 404 Not Found\n"
    error = parse_download_error(stderr, is_index=False)
    assert error.invalid_field == "version"
    assert "another version" in error.hint


@pytest.mark.parametrize("text", ["failed to fetch URL : 403 Forbidden", 'Get "URL": EOF'])
def test_redacts_credentials_and_signatures_in_urls(text: str) -> None:
    url = "https://user:sesame@example.com/web.tgz?signature=sesame@sesame"
    error = parse_download_error(text.replace("URL", url), is_index=False)
    assert error.message.endswith(text.replace("URL", "https://example.com/web.tgz?…"))


def test_extracts_warnings_from_helm_stderr() -> None:
    stderr = (
        'level=WARN msg="this chart is deprecated"\n'
        'level=INFO msg="found symbolic link in path. Contents of linked file included and used" path=/a resolved=/b\n'
        'level=INFO msg="skipping unknown hooks" hookTypes=crd-install\n'
        'level=INFO msg="skipping unknown hooks" hookTypes=crd-install\n'
        'level=WARN msg="returned non-bool value" path=db.on chart=db\n'
        'level=INFO msg="warning: skipped value for web.c: Not a table."\n'
        'level=INFO msg="warning: cannot overwrite table with non table for web.a (map[password:sesame \\"x\\"])"\n'
        'level=WARN msg="ImportValues missing table" error="\\"exports.x\\" is not a table"\n'
    )
    assert parse_helm_warnings(stderr) == [
        "this chart is deprecated",
        "skipping unknown hooks hookTypes=crd-install",
        "returned non-bool value path=db.on chart=db",
        "skipped value for web.c: Not a table",
        "cannot overwrite table with non table for web.a",
        'ImportValues missing table error="exports.x" is not a table',
    ]


def test_extracts_warnings_from_helm_3_stderr_without_values() -> None:
    stderr = (
        "WARNING: This chart is deprecated\n"
        "walk.go:75: found symbolic link in path: /a resolves to /b. Contents of linked file included and used\n"
        'manifest_sorter.go:199: info: skipping unknown hook: "crd-install"\n'
        "dependencies.go:64: Warning: Condition path 'db.on' for chart db returned non-bool value\n"
        "dependencies.go:95: Warning: Tag 'x' for chart db returned non-bool value\n"
        "coalesce.go:298: warning: cannot overwrite table with non table for web.a (map[password:sesame])\n"
        'dependencies.go:266: Warning: ImportValues missing table: "exports.x" is not a table\n'
    )
    assert parse_helm_warnings(stderr) == [
        "This chart is deprecated",
        'skipping unknown hook: "crd-install"',
        "Condition path 'db.on' for chart db returned non-bool value",
        "Tag 'x' for chart db returned non-bool value",
        "cannot overwrite table with non table for web.a",
        'ImportValues missing table: "exports.x" is not a table',
    ]


LONG = 1_000_000
"""Far longer than any real input, so that a quadratic parser would not finish."""


@pytest.mark.long
@pytest.mark.parametrize(
    ("parse", "start", "repeated"),
    [
        (parse_template_error, 'Error: template: a:1: executing "', '" at <'),
        (parse_template_error, "Error: ", 'template: a:1: executing "'),
        (parse_template_error, 'Error: a:1:1\n  executing "', '" at <'),
        (parse_template_error, 'Error: template: a:1: x"', '\\"'),
        (parse_template_error, "Error: template: a:1: x ", "`"),
        (parse_template_error, "Error: template: a:1: ", 'cannot parse template "\\'),
        (parse_template_error, "Error: YAML parse error on a: ", "cannot unmarshal a into Go struct field a."),
        (parse_template_error, "Error: values don't meet the specifications of the schema\na:\n", "- at '"),
        (parse_template_error, f"{SCHEMA}a:\n- ", " is not valid a"),
        (parse_template_error, "Error: YAML parse error on a: ", "unknown anchor '"),
        (parse_helm_warnings, "", "a"),
        (parse_helm_warnings, "level=WARN msg=", '"\\" a='),
        (parse_helm_warnings, 'msg="warning: ', " ("),
    ],
)
def test_parses_pathological_helm_stderr_without_hanging(
    parse: Callable[[str], object], start: str, repeated: str
) -> None:
    with assert_terminates():
        parse(start + repeated * (LONG // len(repeated)))


def test_redacts_unterminated_quoted_value() -> None:
    error = parse_template_error(
        'Error: template: a.yaml:1:1: executing "a.yaml" at <x>: wrong type for "sesame \\" sesa'
    )
    assert str(error) == 'a.yaml:1: executing "a.yaml" at <x>: wrong type for …'
