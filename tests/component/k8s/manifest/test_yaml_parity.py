"""Compare the YAML parser with the kubectl, helm and kustomize binaries.

kubectl and helm parse with sigs.k8s.io/yaml. kubectl prints the object it would send, and helm prints the values it
parsed. Helm stores all numbers as 64-bit floats; kubectl also has integers.

Kustomize uses YAML 1.2, where `y`, `no` and `on` are strings, dates are timestamps and numeric keys are rejected.
So these tests compare how the parser and kubectl read the output of kustomize.
"""

from __future__ import annotations

import base64
import json
import re
import subprocess
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import DocumentError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.yaml import (
    dump_yaml,
    parse_documents,
    parse_single_document,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.output import parse_helm_output
from tests.support import sampling
from tests.support.chart_repository import write_chart

FIXED = """
y Y n N yes Yes YES no No NO on On ON off Off OFF true True TRUE false False FALSE yEs tRue nULL
~ null Null NULL nil none = + - . .. <<x @x 'null' "null" 'y' "on" '' "" '0644' "1e3"
0 00 0644 0o644 0O644 0800 017 0o17 01234 0x1F 0X1f 0b11 0B11 0b102 0b-11 0b+11 -0b11 -0b-1 +0b1 -0o7 -017 +017 0o 0x 0b
0o8 0x1G 0x1p4 1_000 1__0 1_ _1 0_8 0x_1F 0b1_1 +1 -1 +-1 -0 +0 -0.0 0e1 0.0 1. .5 5. +.5 -.5 .5_ .5_0 ._5 1_0.5_0
1e3 1E3 1e+3 1e+06 1e-3 1.5e3 1e 1e+ e3 .e3 .5e1 .1e1_0 1.e1 1e1.5 706798e8 12e4567 1e400 -1e400 1e-400 1e15 1e16 1e17
1e18 9e18 1e19 1e20 1e21 1e22 123456789012345678.5 4611686018427387904.0 9007199254740993.0 -9223372036854775808.0
9223372036854775000 9223372036854775807 9223372036854775808 -9223372036854775808 -9223372036854775809
18446744073709551615 18446744073709551616 12345678901234567890 12345678901234567890123 0x7fffffffffffffff
0xffffffffffffffff 0x10000000000000000 01777777777777777777777 02000000000000000000000
22:22 1:30 1:30:00 190:20:30.15 12:30:45 2024-01-01 2024-1-1 2024-02-31 2024-01-01T00:00:00Z
2001-12-14t21:59:43.10-05:00 << '<<'
1.2.3 1.2.3.4 10.0.0.0/8 1,000 1,5 ٣ １ 1m 100m 0.5Gi 1Gi 50% $x a=b a:b a::b http://a/b:c a#b é 日本 😀
.inf .Inf .INF +.inf -.inf .nan .NaN .NAN inf Infinity NaN nan +nan .iNF .infx
!!str !!int !!null !vault
"""

TAGGED = [
    *("!!str 5", "!!str yes", "!!str null", "!!str", "! 5", "! yes", "!!int 5", "!!int '5'", "!!int 0x1F", "!!int 1.0"),
    *("!!int x", "!!int yes", "!!float 5", "!!float 1.5", "!!float '2'", "!!float 1e6", "!!float x", "!!bool yes"),
    *("!!bool 'n'", "!!bool 1", "!!null ''", "!!null null", "!!null x", "!!timestamp 2024-01-01", "!!timestamp x"),
    *("!!binary aGVsbG8=", "!!binary aGVsbG8", "!!binary a b", "2024-01-01 00:00:00", "a b", "yes no", "1 2", "a: b"),
    *("'it''s'", '"\\x41\\u00e9\\n"', '"a\\tb"', "- 1", "[1", "{a", "*a", "&a", "&a 1", "%a", "`a", "'a", '"a', ""),
]

FLOAT_KEYS = [
    *("1.10", "1.5", "100000.0", "1000000.0", "1e5", "1e6", "1234567.0", "16777217.0", "0.0001", "0.00001", "1e-45"),
    *("3.4028234e38", "3.4028235e38", "-969.793961465", "123456.5", "1e21", "2147483648.0"),
]

_CHARACTERS = "0123456789" * 3 + "..__--++eE::" + "abxXoOyYnNfFtTlLuUiI~=<>,/%é"
_PIECES = ("0x", "0b", "0o", "0", ".", "e", "E", "_", "-", "+", "1", "9", "17", "1e3", ".inf", ".nan", "null", "true")


def generate_scalars(count: int) -> list[str]:
    """Return the fixed scalars plus similar random ones, `count` in total."""
    rng = sampling.create_rng("YAML scalars")
    scalars = dict.fromkeys([*FIXED.split(), *TAGGED, *FLOAT_KEYS])
    while len(scalars) < count:
        match rng.randint(0, 5):
            case 0 | 1:
                text = "".join(rng.choice(_CHARACTERS) for _ in range(rng.randint(1, 8)))
            case 2 | 3:
                text = "".join(rng.choice(_PIECES) for _ in range(rng.randint(1, 5)))
            case 4:
                text = str(rng.choice([rng.getrandbits(rng.randint(1, 70)), rng.uniform(-1e6, 1e6)]))
            case _:
                form = f".{rng.randint(0, 17)}{rng.choice('eg')}"
                text = format(rng.uniform(-10, 10) * 10 ** rng.randint(-30, 30), form)
        if rng.random() < 0.1:
            text = rng.choice(["'{}'", '"{}"', "!!str {}", "!!int {}", "!!float {}", "!!bool {}"]).format(text)
        scalars[text] = None
    return list(scalars)


STRUCTURES = [
    "a: &x {k: 1, l: 2}\nb: {<<: *x, k: 3}",
    "a: &x {k: 1}\nb: {k: 3, <<: *x}",
    "a: &x {k: 1}\nb: &y {k: 2, l: 3}\nc: {<<: [*x, *y], m: 4}\nd: {<<: *x, <<: *y}",
    "a: &x {k: 1}\nb: &y {<<: *x, l: 2}\nc: {<<: *y, l: 3, m: 4}",
    "a: {!!merge <<: {k: 1}, l: 2}",
    "a: &x [{k: 1}]\nb: {<<: *x}",
    "a: {<<: [[{k: 1}]]}",
    "a: {<<: null}",
    "a: {'<<': 1}",
    "a: &k key\n*k : 1\nb: *k",
    "a: &k 1000000.0\n*k : 1\nb: *k",
    "&k 1e6: 1\nb: *k",
    "a: &x\n  k: 1\nb: *x\nc: [*x, *x]",
    "a: &x [*x]",
    "a: 1\na: 2",
    "a: {k: 1, l: 2}\na: {k: 3}",
    "a: {k: {m: 1}, k: {n: 2}}",
    "y: 1\nyes: 2",
    "a: |\n  x\n\n  y\n\nb: 1",
    "a: |+\n  x\n\nb: 1",
    "a: |-\n  x\n\nb: 1",
    "a: |2\n   x\n  y\nb: 1",
    "a: >\n  x\n  y\n\n  z\n   w\nb: >-\n  x",
    "a: |\n  ---\n  -----BEGIN X-----\n  # ---\n  ...\nb: 1",
    "a: |\n\tx",
    "a: x\n  y\n\n  z",
    "a: 'x\n  y\n\n  z'",
    'a: "x\\\n  y\\n\\x41\\u00e9\\U0001F600\\e\\0\\_\\N\\L"',
    'a: "\\ud83d"',
    'a: "\\q"',
    "a: x # y\nb: x# y\nc: '#'",
    "a:\tx\nb: x\ty\t",
    "a:\n\tb: 1",
    "a:\r\n  b: |\r\n    x\r\n    y\r\n",
    "a: [1, {b: 2}, c: 3, ]",
    "a: {b, c: , d: 1}",
    "? a\n: 1\n? b",
    "? [a]\n: 1",
    "a: \x07",
    "a: \x7f",
    "a: \u2028b",
    "a: [\nb",
    "a: @x",
    "a: - b",
    "a:\n- b\n-\n- - c\n  - d",
]
"""The parser and kubectl agree on each of these, or both reject it. For duplicate keys, kubectl uses the last value."""

STRICTER = {
    "values": {"!vault", "!!python/name:os.system x"},
    # The colon after a key becomes part of the tag, which makes the tag unknown.
    "keys": {"!vault", "!!python/name:os.system x", "!!str", "!!int", "!!null", "1e39", "1e400"},
}
"""Scalars that kubectl accepts and the parser rejects on purpose. The parser's module docstring explains why."""

OBJECT = "apiVersion: example.com/v1\nkind: Corpus\nmetadata:\n  name: corpus\n"


def build_document(position: str, scalars: Iterable[str]) -> str:
    forms = {"values": "- v: {}\n", "keys": "- {}: v\n"}
    return "cases:\n" + "".join(map(forms[position].format, scalars))


@dataclass(frozen=True, slots=True)
class Binaries:
    """Parse YAML with the real binaries."""

    paths: Mapping[str, Path]
    directory: Path

    def run(self, binary: str, *arguments: str | Path) -> str | None:
        """Return the output of a command, or `None` if it fails."""
        command = [self.paths[binary], *arguments]
        result = subprocess.run(
            command, capture_output=True, text=True, check=False, env={"HOME": str(self.directory)}, timeout=60
        )
        return None if result.returncode else result.stdout

    def kubectl(self, text: str) -> Any:
        """Return the object that kubectl would send, or `None` if kubectl rejects it."""
        file = self.directory / "object.yaml"
        file.write_text(text)
        output = self.run("kubectl", "label", "--local", "--filename", file, "read=yes", "--output", "json")
        return None if output is None else json.loads(output, parse_int=_integer)

    def helm(self, text: str) -> Any:
        """Return values as a template sees them, with all numbers as floats, or `None` if helm rejects them."""
        template = "apiVersion: v1\nkind: ConfigMap\ndata:\n  read: {{ .Values | toJson | b64enc }}\n"
        chart = write_chart(self.directory, "reader", "1.0.0", {"templates/a.yaml": template})
        file = self.directory / "values.yaml"
        file.write_text(text)
        output = self.run("helm", "template", "release", chart, "--values", file)
        if output is None:
            return None
        return json.loads(base64.b64decode(output.rpartition("read: ")[2]), parse_int=_float)

    def kustomize(self, text: str, **kustomization: Any) -> str:
        """Run kustomize on an object. The kustomization is JSON, like those that the collection writes."""
        (self.directory / "kustomization.yaml").write_text(json.dumps({"resources": ["corpus.yaml"], **kustomization}))
        (self.directory / "corpus.yaml").write_text(text)
        output = self.run("kustomize", "build", self.directory)
        assert output is not None
        return output


@pytest.fixture(scope="module")
def binaries(binary_paths: Mapping[str, Path], tmp_path_factory: pytest.TempPathFactory) -> Binaries:
    return Binaries(binary_paths, tmp_path_factory.mktemp("corpus"))


def _integer(digits: str) -> int | float:
    value = int(digits)
    return value if -(2**63) <= value < 2**63 else float(value)


def _float(digits: str) -> float:
    """Parse a float and turn -0.0 into 0.0."""
    return float(digits) + 0.0


def json_round_trip(value: Any, integer: Callable[[str], float] = _integer) -> Any:
    """Return the value after a JSON round trip."""
    return json.loads(json.dumps(value), parse_int=integer)


def to_exact_json(value: Any) -> str:
    """Return a string that distinguishes 1, 1.0, true and "1"."""
    return json.dumps(value, sort_keys=True)


def parse_case(position: str, scalar: str) -> Any:
    """Parse one case, or return `None` if the parser rejects it."""
    try:
        return parse_single_document(build_document(position, [scalar]), "x")["cases"][0]
    except DocumentError:
        return None


def accepted_cases(position: str, scalars: Sequence[str]) -> dict[str, Any]:
    cases = {scalar: parse_case(position, scalar) for scalar in scalars}
    return {scalar: case for scalar, case in cases.items() if case is not None}


def find_differences(cases: Mapping[str, Any], theirs: list[Any]) -> list[tuple[str, str, str]]:
    pairs = zip(cases.items(), theirs, strict=True)
    return [
        (scalar, to_exact_json(ours), to_exact_json(other))
        for (scalar, ours), other in pairs
        if to_exact_json(ours) != to_exact_json(other)
    ]


POSITIONS = pytest.mark.parametrize("position", ["values", "keys"])
COUNT = sampling.count(sample=500, full=5000)


@POSITIONS
def test_scalars_parse_as_in_kubectl(binaries: Binaries, position: str) -> None:
    cases = accepted_cases(position, generate_scalars(COUNT))
    assert len(cases) > COUNT * 0.8
    theirs = binaries.kubectl(OBJECT + build_document(position, cases))["cases"]
    assert find_differences({scalar: json_round_trip(case) for scalar, case in cases.items()}, theirs) == []


@POSITIONS
def test_scalars_parse_as_in_helm_values(binaries: Binaries, position: str) -> None:
    cases = accepted_cases(position, generate_scalars(COUNT))
    theirs = binaries.helm(build_document(position, cases))["cases"]
    assert find_differences({scalar: json_round_trip(case, _float) for scalar, case in cases.items()}, theirs) == []


@POSITIONS
def test_kustomize_output_parses_as_in_kubectl(binaries: Binaries, position: str) -> None:
    cases = accepted_cases(position, generate_scalars(COUNT))
    if position == "keys":
        # Kustomize rejects keys that are not strings in YAML 1.2.
        others = ("!", "2024-", "2001-")
        strings = [case for case, value in accepted_cases("values", list(cases)).items() if isinstance(value["v"], str)]
        cases = dict.fromkeys(
            [case for case in strings if not case.startswith(others)] + ["y", "N", "yes", "on", "OFF"]
        )
    output = binaries.kustomize(
        OBJECT + build_document(position, [case for case in cases if not case.startswith("!!bool")])
    )
    (document,) = parse_documents(output, "x")
    theirs = binaries.kubectl(output)
    assert len(theirs["cases"]) > COUNT * 0.2
    assert (
        find_differences(
            {str(number): json_round_trip(case) for number, case in enumerate(document.value["cases"])}, theirs["cases"]
        )
        == []
    )


@pytest.mark.long
@POSITIONS
def test_scalars_rejected_by_parser_are_rejected_by_kubectl(binaries: Binaries, position: str) -> None:
    scalars = [*FIXED.split(), *TAGGED, "1e39", "? a", "!!python/name:os.system x", "\tx"]
    rejected = [scalar for scalar in scalars if parse_case(position, scalar) is None]
    assert len(rejected) > 15
    accepted_by_kubectl = {
        scalar for scalar in rejected if binaries.kubectl(OBJECT + build_document(position, [scalar])) is not None
    }
    assert accepted_by_kubectl == STRICTER[position] & set(rejected)


@pytest.mark.long
@pytest.mark.parametrize("text", STRUCTURES)
def test_structures_parse_as_in_kubectl(binaries: Binaries, text: str) -> None:
    theirs = binaries.kubectl(f"{OBJECT}{text}\n")
    if theirs is None:
        with pytest.raises(DocumentError):
            parse_documents(f"{OBJECT}{text}\n", "x", last_key_wins=True)
        return
    del theirs["metadata"]["labels"]
    (document,) = parse_documents(f"{OBJECT}{text}\n", "x", last_key_wins=True)
    assert to_exact_json(json_round_trip(document.value)) == to_exact_json(theirs)


def config_map(name: str, extra: str = "") -> str:
    return f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\n{extra}"


CHART = {
    "crds/bom.yaml": "\ufeff---\n" + config_map("crd-bom"),
    "crds/comment.yaml": "# nothing",
    "crds/crlf.yaml": (config_map("crd-crlf") + "---\n" + config_map("crd-crlf-2") + "...\n").replace("\n", "\r\n"),
    "crds/empty.yaml": "",
    "crds/json.json": json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "crd-json"}}, indent=1),
    "crds/several.yaml": "# Copyright\n---\n"
    + config_map("crd-one")
    + "--- # and\n"
    + config_map("crd-two")
    + "---\n# end\n---",
    "templates/bom.yaml": "\ufeff" + config_map("bom"),
    "templates/comment.yaml": "# nothing\n---\n# and nothing\n---\nnull\n---\n",
    "templates/crlf.yaml": (config_map("crlf", "data:\n  a: |\n    x\n    y\n---\n") + config_map("crlf-2")).replace(
        "\n", "\r\n"
    ),
    "templates/empty.yaml": "",
    "templates/ended.yaml": config_map("ended") + "...\n",
    "templates/ended-early.yaml": config_map("ended-early")
    + "...\n"
    + config_map("lost")
    + "---\n"
    + config_map("ended-early-2"),
    "templates/glued.yaml": f"---{config_map('glued')}---{config_map('glued-2')}",
    "templates/json.json": json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "json"}}),
    "templates/nothing.yaml": "{{/* nothing */}}\n",
    "templates/scalar.yaml": config_map(
        "scalar", "data:\n  a: |\n    ---\n    -----BEGIN X-----\n    ...\n  b: |+\n    c\n\n"
    ),
    "templates/separated.yaml": "--- # one\n"
    + config_map("one")
    + "--- # two\n"
    + config_map("two")
    + "---   \n"
    + config_map("three"),
    "templates/six.yaml": "------\n" + config_map("six"),
    "templates/twice.yaml": config_map("twice", "data: {a: b, a: c}\ndata: {a: d, a: e}\n"),
    "templates/unended.yaml": config_map("unended").rstrip("\n"),
}


RENDERED = """
crd-bom crd-crlf crd-crlf-2 crd-json crd-one crd-two
bom crlf crlf-2 ended ended-early ended-early-2 glued glued-2 json scalar one two three six twice unended
"""


def test_helm_output_parses_as_helm_would_install_it(binaries: Binaries) -> None:
    chart = write_chart(binaries.directory, "odd", "1.0.0", CHART)
    output = binaries.run("helm", "template", "release", chart, "--include-crds")
    assert output is not None
    documents, warnings = parse_helm_output(output, "odd")
    names = [item.manifest["metadata"]["name"] for item in documents]
    assert sorted(names) == sorted(RENDERED.split())
    expected = [("ended-early", "..."), ("twice", "data"), ("twice", "data.a")]
    for warning, (template, subject) in zip(warnings, expected, strict=True):
        assert warning.startswith(f"odd/templates/{template}.yaml: ")
        assert subject in re.findall(r"[\w.]+", warning)
    # Helm parses manifests with the same library as kubectl.
    file = binaries.directory / "output.yaml"
    file.write_text(output, newline="")
    theirs = binaries.run(
        "kubectl", "label", "--local", "--filename", file, "read=yes", "--output", "jsonpath={@}{'\\n'}"
    )
    assert theirs is not None
    installed = [json.loads(line) for line in theirs.splitlines()]
    for item in installed:
        del item["metadata"]["labels"]
    assert [item.manifest for item in documents] == installed


@pytest.mark.parametrize(
    "text",
    [
        "Thank you\nfor installing\n",
        config_map("zero", "data:\n  a: |\n---\n    x\n"),
        config_map("x", "-----BEGIN X-----\n"),
        "- a\n",
    ],
)
def test_helm_rejects_templates_that_are_not_objects(binaries: Binaries, text: str) -> None:
    chart = write_chart(binaries.directory, "broken", "1.0.0", {"templates/a.yaml": text})
    assert binaries.run("helm", "template", "release", chart) is None


def test_dumped_yaml_means_the_same_to_kubectl(binaries: Binaries) -> None:
    strings = [*generate_scalars(400), "a\n", "a\n\n", " a", "a ", "\ta", "---", "# a", "a: ", "\ufeffa", "a\r\nb"]
    object_ = {**parse_single_document(OBJECT, "x"), "texts": strings, "keys": [{text: text} for text in strings]}
    theirs = binaries.kubectl(dump_yaml(object_))
    assert (theirs["texts"], theirs["keys"]) == (object_["texts"], object_["keys"])


AMBIGUOUS = [
    "706798e8",
    "0e1",
    "0123",
    "01234",
    "on",
    "y",
    "1e3",
    "null",
    "1.10",
    "2024-01-01",
    "22:22",
    "0x1F",
    "~",
    "",
]


@pytest.mark.case("B09")
def test_strings_in_json_kustomization_stay_strings(binaries: Binaries) -> None:
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {"template": {"spec": {"containers": [{"name": "web", "image": "web:1"}]}}},
    }
    strings = {f"key-{number}": text for number, text in enumerate(AMBIGUOUS)}
    output = binaries.kustomize(
        json.dumps(deployment),
        namespace="01234",
        images=[{"name": "web", "newTag": "706798e8"}],
        labels=[{"pairs": {"build": "0123"}}],
        commonAnnotations={"on": "on", **strings},
    )
    (document,) = parse_documents(output, "x")
    for manifest in (document.value, binaries.kubectl(output)):
        assert manifest["metadata"]["namespace"] == "01234"
        assert manifest["metadata"]["labels"]["build"] == "0123"
        assert manifest["metadata"]["annotations"] == {"on": "on", **strings}
        assert manifest["spec"]["template"]["spec"]["containers"][0]["image"] == "web:706798e8"


@pytest.mark.case("B09")
def test_strings_in_json_values_stay_strings(binaries: Binaries) -> None:
    values = {"texts": AMBIGUOUS, "keys": [{text: text} for text in AMBIGUOUS]}
    assert binaries.helm(json.dumps(values)) == values
