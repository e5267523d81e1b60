"""Check catalog entries against their real charts. Run it with `make check-catalog`.

An entry passes if its chart renders with the defaults and with all fields changed, if each field has the type of the
chart's default, and if each field and each starting value affects the rendered manifests. The last check also covers
free-form maps and optional values, which `values.yaml` does not list.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.catalog.entry import (
    CatalogEntry,
    Field,
    FieldType,
    FieldValue,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.catalog.loader import load_catalog
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError

Values = dict[str, Any]

_PLACEHOLDERS = {FieldType.STRING: "placeholder", FieldType.NUMBER: 1, FieldType.BOOLEAN: False}
_PYTHON_TYPES = {FieldType.STRING: (str,), FieldType.NUMBER: (int, float), FieldType.BOOLEAN: (bool,)}


class HelmError(Exception):
    """A helm command failed."""


def check_entry(entry: CatalogEntry, chart: Path) -> Iterator[str]:
    """Yield the problems of an entry.

    Raises:
        HelmError: The chart does not render.
    """
    metadata = yaml.safe_load((chart / "Chart.yaml").read_text())
    if (metadata["name"], metadata["version"]) != (entry.chart.chart, entry.chart.version):
        yield f"the chart is {metadata['name']} {metadata['version']}"
    chart_values = yaml.safe_load((chart / "values.yaml").read_text())
    defaults = {field.path: _get_value(chart_values, field.path.split(".")) for field in entry.fields}
    changed = {field.path: _choose_other_value(field, defaults[field.path]) for field in entry.fields}
    required = {field.path: _PLACEHOLDERS[field.type] for field in entry.fields if field.required}

    def build_values(fields: Values) -> Values:
        return dict(entry.build_definition(entry.id, required | fields).get("values", {}))

    baseline = _render(entry, chart, build_values({}))
    # Generated passwords and their checksums differ in every render.
    generated_keys = {_get_key(line) for line in set(baseline) ^ set(_render(entry, chart, build_values({})))}

    def affects_render(values: Values) -> bool:
        before, after = (
            [line for line in lines if _get_key(line) not in generated_keys]
            for lines in (baseline, _render(entry, chart, values))
        )
        return before != after

    _render(entry, chart, build_values(changed))
    for field in entry.fields:
        if defaults[field.path] is not None and type(defaults[field.path]) not in _PYTHON_TYPES[field.type]:
            yield f"field {field.path}: the chart's default is not a {field.type}"
        if not affects_render(build_values({field.path: changed[field.path]})):
            yield f"field {field.path} has no effect"
    for keys in _list_leaves(entry.values):
        values = build_values({})
        del _get_value(values, keys[:-1])[keys[-1]]
        try:
            if not affects_render(values):
                yield f"starting value {'.'.join(keys)} has no effect"
        except HelmError:
            pass  # The chart requires this value.


def _choose_other_value(field: Field, chart_default: Any) -> FieldValue:
    if field.example is not None:
        return field.example
    default = chart_default if field.default is None else field.default
    match field.type:
        case FieldType.BOOLEAN:
            return not default
        case FieldType.NUMBER:
            return default + 1 if isinstance(default, int) else 2
        case FieldType.STRING:
            return "other"


def _get_value(values: Any, keys: list[str]) -> Any:
    for key in keys:
        values = values.get(key) if isinstance(values, dict) else None
    return values


def _list_leaves(values: Values) -> Iterator[list[str]]:
    for key, value in values.items():
        if isinstance(value, dict) and value:
            yield from ([key, *keys] for keys in _list_leaves(value))
        else:
            yield [key]


def _get_key(line: str) -> str:
    return line.partition(":")[0]


def _render(entry: CatalogEntry, chart: Path, values: Values) -> list[str]:
    arguments = ["template", entry.id, str(chart), "--namespace", entry.namespace, "--values", "-"]
    return _run_helm(*arguments, stdin=json.dumps(values)).splitlines()


def _pull_chart(entry: CatalogEntry, directory: Path) -> Path:
    source = entry.chart
    options = ["--repo", source.repo, "--version", source.version, "--untar", "--untardir", str(directory)]
    _run_helm("pull", source.chart, *options)
    return directory / source.chart


def _run_helm(*arguments: str, stdin: str = "") -> str:
    result = subprocess.run(["helm", *arguments], input=stdin, capture_output=True, text=True, check=False)
    if result.returncode:
        raise HelmError(result.stderr.strip())
    return result.stdout


def main() -> int:
    """Check the selected entries, and return 1 if any has a problem."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("entries", nargs="*", help="the IDs of the entries to check (default: all)")
    parser.add_argument("--catalog-dir", action="append", default=[], help="a directory with additional entries")
    parser.add_argument("--charts", type=Path, help="use the unpacked charts in CHARTS/ID instead of pulling them")
    options = parser.parse_args()
    catalog = load_catalog(options.catalog_dir)
    failed = False
    for entry in [catalog.get(entry_id) for entry_id in options.entries or catalog.entries]:
        with tempfile.TemporaryDirectory() as directory:
            try:
                chart = options.charts / entry.id if options.charts else _pull_chart(entry, Path(directory))
                problems = list(check_entry(entry, chart))
            except (AddonError, HelmError, OSError) as error:
                problems = [str(error)]
        print(f"{entry.id} {entry.chart.version}: {'; '.join(problems) or 'ok'}", flush=True)
        failed = failed or bool(problems)
    return int(failed)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except AddonError as error:
        sys.exit(f"error: {error}")
