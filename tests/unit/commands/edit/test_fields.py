"""The options that set and unset fields."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.fields import FieldEdits, is_same
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code

FIELDS = {"helm": {"version": "1.9"}, "values": {"tag": "1.4", "debug": False, "args": ["-v"]}}


@pytest.mark.parametrize(
    ("assignment", "expected"),
    [
        ("allowAdoptChanges=true", True),
        ("prune=no", False),
        ("wait=600", 600),
        ("helm.version=1.10", "1.10"),
        ("title=[draft] a, b", "[draft] a, b"),
        ("dependsOn=a,b", ["a", "b"]),
        ("dependsOn=[a, b]", ["a", "b"]),
        ("values.new=3", 3),
        ("values.new=0.5", 0.5),
        ("values.new=true", True),
        ("values.new=1.10", "1.10"),
        ("values.new=0123", "0123"),
        ("values.new=off", "off"),
        ("values.new='3'", "3"),
        ("values.new=a=b #c", "a=b #c"),
        ("values.new=", ""),
        ("values.tag=1.5", "1.5"),
        ("values.tag=null", None),
        ("values.debug=yes", True),
        ("values.new=False", False),
        ("values.new=TRUE", True),
        ("values.args=a,b", ["a", "b"]),
        ("values.args=--a=1,--b=2", ["--a=1", "--b=2"]),
        ("values.args=[--a=1,b=2]", ["--a=1", "b=2"]),
        ("values.new='a=1,b=2'", "a=1,b=2"),
        ("values={}", {}),
        ("values.podLabels.new=true", "true"),
    ],
)
def test_infers_type_of_assignment(assignment: str, expected: Any) -> None:
    value: Any = FieldEdits.parse(assignments=assignment).apply(FIELDS)
    for key in assignment.partition("=")[0].split("."):
        value = value[key]
    assert is_same(value, expected)


@pytest.mark.parametrize(
    ("before", "options", "after"),
    [
        ({}, {"assignments": "values.a=[1,\n2]\r\n\nvalues.b=2,\nvalues.c=3\n"}, {"a": [1, 2], "b": 2, "c": 3}),
        ({}, {"assignments": "values.podAnnotations.a.io/b=c"}, {"podAnnotations": {"a.io/b": "c"}}),
        ({"labels": {"a": "b"}}, {"assignments": "values.labels.a.io/b=c"}, {"labels": {"a": "b", "a.io/b": "c"}}),
        ({"labels": {"pod": {}}}, {"assignments": "values.labels.pod.a=b"}, {"labels": {"pod": {"a": "b"}}}),
        ({"a.ini": {"b": 1}}, {"assignments": "values.a.ini.b=2"}, {"a.ini": {"b": 2}}),
        ({"a.io/b": 1, "a": {}}, {"unset": ["values.a.io/b"]}, {"a": {}}),
    ],
)
def test_finds_assignments_and_keys(before: dict[str, Any], options: dict[str, Any], after: dict[str, Any]) -> None:
    assert FieldEdits.parse(**options).apply({"values": before}) == {"values": after}


@pytest.mark.parametrize("text", ["$ANSIBLE_VAULT;1.1;AES256\n3132\n", "a: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n"])
def test_rejects_encrypted_values_file(tmp_path: Path, text: str) -> None:
    file = tmp_path / "values.yaml"
    file.write_text(text)
    with pytest.raises(AddonError) as caught:
        FieldEdits.parse(values_file=str(file))
    assert caught.value.code is Code.SECRET_IN_DEFINITION


def test_unsets_and_then_merges_file_values_and_assignments(tmp_path: Path) -> None:
    file = tmp_path / "values.yaml"
    file.write_text("a: {b: '{{ .Release.Name }}', c: file, d: file}\nargs: []\n")
    edits = FieldEdits.parse(
        values_file=str(file),
        values="a: {c: values, d: values}",
        assignments=r"values.a.d=set, values.example\.com/e=1",
        unset=["values.args", "values.debug", "values.absent", "suspend"],
    )

    assert edits.apply(FIELDS)["values"] == {
        "tag": "1.4",
        "a": {"b": "{{ .Release.Name }}", "c": "values", "d": "set"},
        "args": [],
        "example.com/e": 1,
    }


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"unset": ["helm.verison"]}, "helm.verison: unknown field. Did you mean version?"),
        ({"assignments": "hunter2"}, "addon_set"),
        ({"assignments": "values.args.0=hunter2"}, "values.args.0"),
        ({"assignments": "values.args[0]=hunter2"}, "values.args[0]"),
        ({"assignments": "values..a=hunter2"}, "values..a"),
        ({"assignments": "values.a=[hunter2"}, "values.a"),
        ({"values": "hunter2"}, "addon_chart_values"),
        ({"values_file": "/missing.yaml"}, "/missing.yaml"),
    ],
)
def test_error_names_option_or_field_but_not_value(options: dict[str, Any], expected: str) -> None:
    with pytest.raises(AddonError) as caught:
        FieldEdits.parse(**options).apply(FIELDS)
    assert expected in str(caught.value)
    assert "hunter2" not in str(caught.value)
