"""Replace secret values with placeholders that still show whether values are equal."""

from __future__ import annotations

import base64
import gzip
import json
import string
import textwrap
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.fieldpath import FieldRule
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.redactor import (
    PlaceholderGenerator,
    Redactor,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import compute_diff
from tests.support import sampling

PLACEHOLDERS = PlaceholderGenerator(b"key of the cluster")
REDACTOR = Redactor(PLACEHOLDERS)
ONE, TWO = PLACEHOLDERS.generate("one-value"), PLACEHOLDERS.generate("two-value")
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def secret(**fields: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, **fields}


def config_map(**data: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "c", "namespace": "shop"}, "data": data}


def test_secret_placeholders_are_keyed_and_stable() -> None:
    assert (
        PLACEHOLDERS.generate("a") == PlaceholderGenerator(b"key of the cluster").generate(b"a") == "<secret 02eeec78>"
    )
    assert PLACEHOLDERS.generate("a") != PLACEHOLDERS.generate("b")
    assert PLACEHOLDERS.generate("a") != PlaceholderGenerator(b"another").generate("a")


@pytest.mark.parametrize(
    ("manifest", "expected"),
    [
        (secret(data={"a": encoded("one-value"), "b": encoded("two-value")}), secret(data={"a": ONE, "b": TWO})),
        (secret(stringData={"a": "one-value"}), secret(stringData={"a": ONE})),
        (secret(data={"a": "not base64!"}), secret(data={"a": PLACEHOLDERS.generate("not base64!")})),
        (secret(data={"a": 5}, stringData=None), secret(data={"a": PLACEHOLDERS.generate("5")}, stringData=None)),
        (secret(data="one-value"), secret(data=PLACEHOLDERS.generate("one-value"))),
        (
            {"apiVersion": "v1", "kind": "List", "items": [secret(data={"a": encoded("one-value")}), "x"]},
            {"apiVersion": "v1", "kind": "List", "items": [secret(data={"a": ONE}), "x"]},
        ),
        # Items of a list response have no kind.
        (
            {"apiVersion": "v1", "kind": "SecretList", "items": [{"data": {"a": encoded("b")}}, "x"]},
            {"apiVersion": "v1", "kind": "SecretList", "items": [{"data": {"a": PLACEHOLDERS.generate("b")}}, "x"]},
        ),
        # A Secret embedded in another object.
        (
            {"apiVersion": "x.io/v1", "kind": "A", "spec": {"objects": [{"object": secret(stringData={"a": "b"})}]}},
            {
                "apiVersion": "x.io/v1",
                "kind": "A",
                "spec": {"objects": [{"object": secret(stringData={"a": PLACEHOLDERS.generate("b")})}]},
            },
        ),
        # A Secret's own values in other fields of it.
        (
            secret(data={"a": encoded("one-value")}, metadata={"name": "s", "labels": {"x": "is one-value"}}),
            secret(data={"a": ONE}, metadata={"name": "s", "labels": {"x": f"is {ONE}"}}),
        ),
        (config_map(a="one-value"), config_map(a="one-value")),
        (
            {"apiVersion": "x.io/v1", "kind": "Secret", "data": {"a": "one-value"}},
            {"apiVersion": "x.io/v1", "kind": "Secret", "data": {"a": "one-value"}},
        ),
        (
            {"kind": "A", "metadata": {"name": "a", "annotations": {LAST_APPLIED: "{}", "b": "c"}}},
            {"kind": "A", "metadata": {"name": "a", "annotations": {"b": "c"}}},
        ),
        (
            {"kind": "A", "metadata": {"name": "a", "annotations": {LAST_APPLIED: "{}"}}},
            {"kind": "A", "metadata": {"name": "a"}},
        ),
        ({"kind": "A", "metadata": None}, {"kind": "A", "metadata": None}),
        ({}, {}),
    ],
)
def test_redacts_secret_data_without_modifying_input(manifest: dict[str, Any], expected: dict[str, Any]) -> None:
    original = json.dumps(manifest)
    assert REDACTOR.redact_object(manifest) == expected
    assert json.dumps(manifest) == original


@pytest.mark.parametrize(
    ("annotation", "text"),
    [
        (LAST_APPLIED, json.dumps(secret(data={"a": encoded("one-value")}))),
        ("kapp.k14s.io/original", "data:\n  a: x\n"),
        ("objectset.rio.cattle.io/applied", encoded("anything")),
        ("unknown.io/copy", json.dumps({"data": {"old": "value that is not there any more"}})),
        ("unknown.io/packed", base64.b64encode(gzip.compress(b"one-value", mtime=0)).decode()),
    ],
)
@pytest.mark.case("B21")
def test_redacts_copies_of_secret_in_its_annotations(annotation: str, text: str) -> None:
    manifest = secret(metadata={"name": "s", "annotations": {annotation: text, "note": "rotated by hand"}})
    annotations = REDACTOR.redact_object(manifest)["metadata"]["annotations"]
    assert annotations.pop("note") == "rotated by hand"
    assert annotations in ({}, {annotation: PLACEHOLDERS.generate(text)})


@pytest.mark.case("B21")
def test_secret_diff_shows_changes_but_no_values() -> None:
    """The live Secret was created by client-side apply from `stringData`."""
    live = secret(data={"a": encoded("one"), "b": encoded("two")})
    live["metadata"]["annotations"] = {LAST_APPLIED: json.dumps(secret(stringData={"a": "one", "b": "two"}))}
    source = secret(data={"a": encoded("one"), "b": encoded("three"), "c": encoded("four")})
    diff = compute_diff(live, source, REDACTOR)
    assert sorted((operation["op"], operation["path"]) for operation in diff.patch) == [
        ("add", "/data/c"),
        ("replace", "/data/b"),
    ]
    output = f"{diff}{diff.format_unified('s')}"
    assert not [value for text in ("one", "two", "three", "four") for value in (text, encoded(text)) if value in output]
    assert f"   a: {PLACEHOLDERS.generate('one')}\n" in diff.format_unified("s")
    assert f"-  b: {PLACEHOLDERS.generate('two')}\n+  b: {PLACEHOLDERS.generate('three')}\n" in diff.format_unified("s")


RULES = [
    FieldRule.from_entry(
        {"kind": "ConfigMap", "namespace": "shop", "pointers": ["/data/token", "/data/map", "/nothing/here"]}
    ),
    FieldRule.from_entry({"kind": "Other", "pointers": ["/data/plain"]}),
    FieldRule.from_entry({"pointers": ["/spec/list/1", "/spec/a~1b"]}),
]


@pytest.mark.parametrize(
    ("manifest", "expected"),
    [
        (
            config_map(token="one-value", plain="x", map={"k": "two-value", "l": [None, "one-value"]}),
            config_map(token=ONE, plain="x", map={"k": TWO, "l": [None, ONE]}),
        ),
        ({**config_map(token="x"), "kind": "Third"}, {**config_map(token="x"), "kind": "Third"}),
        (
            {"kind": "A", "spec": {"list": ["one-value", "two-value"], "a/b": 7}},
            {"kind": "A", "spec": {"list": ["one-value", TWO], "a/b": PLACEHOLDERS.generate("7")}},
        ),
        ({"kind": "A", "spec": "text"}, {"kind": "A", "spec": "text"}),
        (
            {"kind": "List", "items": [config_map(token="one-value"), "x", config_map(token="two-value")]},
            {"kind": "List", "items": [config_map(token=ONE), "x", config_map(token=TWO)]},
        ),
        # Secret data is not redacted twice.
        (secret(data={"token": encoded("one-value")}), secret(data={"token": ONE})),
    ],
)
def test_redacts_fields_named_in_definition(manifest: dict[str, Any], expected: dict[str, Any]) -> None:
    secret_rule = FieldRule.from_entry({"kind": "Secret", "pointers": ["/data/token"]})
    assert Redactor(PLACEHOLDERS, [*RULES, secret_rule]).redact_object(manifest) == expected


def test_redacts_known_secret_values_in_other_objects_and_text() -> None:
    redactor = Redactor(PLACEHOLDERS, RULES).with_secrets_from(
        [secret(data={"a": encoded("one-value"), "pin": encoded("7391846205")}), config_map(token="two-value")]
    )
    other = {
        "apiVersion": "x.io/v1",
        "kind": "Thing",
        "metadata": {"name": "one", "annotations": {"a": f"x{encoded('one-value')}"}},
        "spec": {
            "env": [{"name": "A", "value": "user:one-value@host"}],
            "pin": 7391846205,
            "url": "http://x/two%2Dvalue",
        },
    }
    assert redactor.redact_object(other) == {
        **other,
        "metadata": {"name": "one", "annotations": {"a": f"x{ONE}"}},
        "spec": {
            "env": [{"name": "A", "value": f"user:{ONE}@host"}],
            "pin": PLACEHOLDERS.generate("7391846205"),
            "url": "http://x/two%2Dvalue",
        },
    }
    assert redactor.redact_text(f"quotes one-value and {encoded('two-value')}") == f"quotes {ONE} and {TWO}"
    assert REDACTOR.redact_text("quotes one-value") == "quotes one-value"


@pytest.mark.parametrize("line_break", ["\n", "\r\n"])
def test_redacts_multiline_base64_by_its_decoded_value(line_break: str) -> None:
    value = "a certificate authority that needs several lines of base64"
    lines = textwrap.wrap(encoded(value), 30)
    wrapped = line_break.join(lines) + line_break
    manifest = secret(data={"a": wrapped})
    assert REDACTOR.redact_object(manifest) == secret(data={"a": PLACEHOLDERS.generate(value)})
    redactor = REDACTOR.with_secrets_from([manifest])
    assert (
        redactor.redact_text(f"x {value} y {encoded(value)}")
        == f"x {PLACEHOLDERS.generate(value)} y {PLACEHOLDERS.generate(value)}"
    )
    # Another object may contain the same wrapped lines.
    output = str(redactor.redact_object(config_map(a=f"  {lines[0]}\n  {lines[1]}\n")))
    assert not [line for line in lines[:2] if line in output]
    assert REDACTOR.redact_object(secret(data={"a": "YWJj ZGVm"})) == secret(
        data={"a": PLACEHOLDERS.generate("YWJj ZGVm")}
    )


def test_redacts_short_values_in_error_messages() -> None:
    rules = [FieldRule.from_entry({"kind": "ConfigMap", "pointers": ["/data/port"]})]
    redactor = Redactor(PLACEHOLDERS, rules).with_secrets_from(
        [config_map(port=48213), secret(stringData={"pin": "4821"})]
    )
    port, pin = PLACEHOLDERS.generate("48213"), PLACEHOLDERS.generate("4821")
    assert (
        redactor.redact_text("spec.port: Invalid value: 48213: must be less")
        == f"spec.port: Invalid value: {port}: must be less"
    )
    assert redactor.redact_text(f"can't decode {encoded('4821')}, line 48213") == f"can't decode {pin}, line 48213"


def test_object_names_are_not_redacted() -> None:
    manifests = [
        secret(stringData={"a": "database", "b": "shop", "c": "Secret"}),
        {"kind": "A", "metadata": {"name": "database"}},
    ]
    redactor = REDACTOR.with_secrets_from([*manifests, config_map()])
    output = config_map(a="database shop Secret")
    assert redactor.redact_object(output) == config_map(a=f"database shop {PLACEHOLDERS.generate('Secret')}")
    assert redactor.redact_object(manifests[0])["kind"] == "Secret"


def test_redactor_accumulates_secrets() -> None:
    redactor = REDACTOR.with_secrets_from([secret(stringData={"a": "one-value"})])
    assert (
        redactor.with_secrets_from([secret(stringData={"a": "two-value"})]).redact_text("one-value two-value")
        == f"{ONE} {TWO}"
    )


def test_redacts_secrets_in_keys_and_patch_paths() -> None:
    redactor = REDACTOR.with_secrets_from([secret(stringData={"a": "one-long-secret-value"})])
    before = config_map(**{"x.one-long-secret-value": "a"})
    diff = compute_diff(before, config_map(**{"x.one-long-secret-value": "b"}), redactor)
    placeholder = PLACEHOLDERS.generate("one-long-secret-value")
    assert diff.patch == [{"op": "replace", "path": f"/data/x.{placeholder}", "value": "b"}]
    assert f"-  x.{placeholder}: a\n" in diff.format_unified("x")


def test_diffs_of_random_objects_contain_no_secret() -> None:
    """The objects contain Secret values in several encodings and positions."""
    rng = sampling.create_rng("masked diffs")
    alphabet = string.ascii_letters + string.digits + "+/-_!?&<%\"'\\ "

    def password() -> str:
        return "Q" + "".join(rng.choices(alphabet, k=rng.randint(4, 30))).strip() + "7x"

    def embed(value: str) -> Any:
        variant = rng.choice(
            [value, encoded(value), json.dumps({"k": value}), f"a\nuser={value}\n", f"http://u:{value}@h/"]
        )
        return rng.choice([variant, [variant], {"value": variant}, {"deep": [{"er": variant}]}])

    for _ in range(sampling.count(sample=25, full=150)):
        values = [password() for _ in range(6)]
        source_secret = secret(data={f"k{index}": encoded(value) for index, value in enumerate(values)})
        redactor = REDACTOR.with_secrets_from([source_secret])
        before, after = (
            {"kind": "A", "spec": {str(index): embed(value) for index, value in enumerate(values)}} for _ in "ab"
        )
        for old, new in (
            (before, after),
            (None, after),
            (source_secret, secret(stringData={"k": "x"})),
            (source_secret, None),
        ):
            diff = compute_diff(old, new, redactor)
            output = diff.before + diff.after + diff.format_unified("h") + json.dumps(diff.patch)
            output += json.dumps(diff.patch, ensure_ascii=False)
            assert not [variant for value in values for variant in (value, encoded(value)) if variant in output]
