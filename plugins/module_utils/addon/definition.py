"""Parse and validate add-on definition files.

Validation uses `DEFINITION_SCHEMA` and then the rules that a schema cannot express. One error lists all violations.
Messages never include `values`, `valuesFrom` or URLs, which may contain secrets.
"""

from __future__ import annotations

import copy
import functools
import graphlib
import heapq
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common.errors import DefinitionError, DocumentError
from ..common.text import describe_type, format_field_path, suggest_name
from ..common.urls import find_chart_url_problem, find_git_url_problem
from ..k8s.manifest.fieldpath import get_ignore_path_error, parse_json_pointer
from ..k8s.manifest.jsonpath import SUPPORTED_SYNTAX_HINT, JsonPath
from ..k8s.manifest.yaml import is_plain_string, parse_single_document
from .definition_schema import DEFINITION_SCHEMA, DNS_LABEL

try:
    import jsonschema
except ImportError:  # pragma: no cover  (the entry point reports the missing library)
    jsonschema = None  # type: ignore[assignment]

DEFAULT_HOOK_TIMEOUT: int = DEFINITION_SCHEMA["properties"]["hookTimeout"]["default"]
DEFAULT_WAIT: int = DEFINITION_SCHEMA["properties"]["wait"]["default"]
MAX_RELEASE_NAME_LENGTH: int = DEFINITION_SCHEMA["properties"]["releaseName"]["maxLength"]

_SOURCES = ("helm", "git")
_DURATION_FIELDS = frozenset({"wait", "hookTimeout"})
_TYPE_NAMES = {
    "string": "a string",
    "integer": "an integer",
    "number": "a number",
    "boolean": "true or false",
    "object": "a map",
    "array": "a list",
}
# Only the values of these fields are safe to include in a message.
_INVALID_NAME_MESSAGES = {
    "name": "is not a valid DNS label (lowercase letters, digits and -)",
    "id": "is not a valid DNS label (lowercase letters, digits and -)",
    "namespace": "is not a valid DNS label (lowercase letters, digits and -)",
    "dependsOn": "is not a valid add-on name (lowercase letters, digits and -)",
    "releaseName": "is not a valid release name (lowercase letters, digits, - and .)",
    "helm.chart": "is not a valid chart name",
    "helm.version": "is not an exact version",
}
_PATTERN_MESSAGES = {
    "fields.path": "expected a dotted path such as volume.size",
    "git.revision": "expected a branch, tag or commit",
    "ignore.pointers": "expected a JSON pointer such as /spec/replicas",
    "mask.pointers": "expected a JSON pointer such as /data/token",
}
_NAME_LINE = re.compile(
    r"""^(?:name|[ {]*"name")[ ]*:[ ]*(["']?)([a-z0-9][-a-z0-9]*)\1\s*(?:[,#}].*)?$""", re.MULTILINE
)


@dataclass(frozen=True, slots=True)
class ChartSource:
    """A chart in a chart repository (`https://`) or an OCI registry (`oci://`)."""

    repo: str
    chart: str
    version: str
    values_files: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class GitSource:
    """A directory in the GitOps repository, or in `repo` at `revision`."""

    path: str
    repo: str | None = None
    revision: str | None = None
    values_files: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class AddonDefinition:
    """A valid definition with defaults applied. Times are in seconds, and `raw_spec` is the file without `name`."""

    name: str
    title: str
    category: str
    description: str
    namespace: str
    source: ChartSource | GitSource
    create_namespace: bool
    adopt: bool
    allow_adopt_changes: bool
    release_name: str
    values: dict[str, Any] = field(repr=False)
    values_from: tuple[dict[str, Any], ...] = field(repr=False)
    depends_on: tuple[str, ...]
    patches: tuple[dict[str, Any], ...] = field(repr=False)
    ignore: tuple[dict[str, Any], ...]
    mask: tuple[dict[str, Any], ...]
    prune: bool
    manual_sync: bool
    suspend: bool
    skip_hooks: bool
    hook_timeout: int
    wait: int
    max_delete: int | None
    ready: tuple[dict[str, Any], ...]
    raw_spec: dict[str, Any] = field(repr=False)

    def to_spec(self) -> dict[str, Any]:
        """Return the `spec` of the Addon resource, which is a copy of `raw_spec`."""
        return copy.deepcopy(self.raw_spec)

    @classmethod
    def from_spec(cls, name: str, spec: Mapping[str, Any]) -> AddonDefinition:
        """Parse the `spec` of an Addon resource. Fields that only the resource has, such as `syncRequest`, are ignored.

        Raises:
            DefinitionError: The spec is not a valid definition.
        """
        known = {key: value for key, value in spec.items() if key in DEFINITION_SCHEMA["properties"]}
        try:
            return _validate_and_build({**known, "name": name}, "spec of the Addon resource")
        except DefinitionError as error:
            error.with_context(addon=name)
            raise

    def to_json(self) -> dict[str, Any]:
        """Serialize the definition for the run directory."""
        return {"name": self.name, **self.to_spec()}

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> AddonDefinition:
        """Restore a definition from the result of `to_json`, without validating it."""
        return _build(dict(value))


def parse_definition(text: str, source: str) -> AddonDefinition:
    """Parse and validate a definition file. `source` is its path, for messages.

    Raises:
        DefinitionError: The file is not a valid definition.
    """
    try:
        fields = parse_single_document(text, source)
    except DocumentError as error:
        raise DefinitionError(error.message, subject=error.subject, hint=error.hint) from error
    if not isinstance(fields, dict):
        raise DefinitionError(f"expected a map, got {describe_type(fields)}", subject=source)
    return _validate_and_build(fields, source)


def validate_against_schema(fields: dict[str, Any], schema: Mapping[str, Any], source: str) -> None:
    """Validate a document against `DEFINITION_SCHEMA` or a schema that is derived from it.

    Raises:
        DefinitionError: The document is invalid. The message lists all violations.
    """
    if violations := list(_check_schema(fields, schema)):
        raise _build_error(violations, subject=source)


def extract_addon_name(text: str, source: str) -> str | None:
    """Find the add-on's name in a file that may be invalid, so that the add-on's objects can be protected.

    If the YAML cannot be parsed, the first line that looks like a `name` field is used.
    """
    try:
        fields = parse_single_document(text, source)
    except DocumentError:
        fields = None
    name = fields.get("name") if isinstance(fields, dict) else None
    if not isinstance(name, str) and (line := _NAME_LINE.search(text)):
        name = line[2]
    valid = isinstance(name, str) and len(name) <= 63 and re.fullmatch(DNS_LABEL, name)
    return name if valid else None


def sort_by_dependencies(
    definitions: Mapping[str, AddonDefinition], other_addons: Collection[str] | None = None
) -> tuple[list[str], dict[str, DefinitionError]]:
    """Sort add-ons so that dependencies come first, and otherwise alphabetically.

    Args:
        definitions: The definitions by name.
        other_addons: Other existing add-ons that may be dependencies. If None, missing dependencies are not reported.

    Returns:
        The sorted names, and an error for each add-on that is part of a cycle or has a missing dependency. The sorted
        names omit the add-ons that have an error, but include the add-ons that depend on them.
    """
    errors: dict[str, DefinitionError] = {}
    existing = {*definitions, *(other_addons or ())}
    for name in sorted(definitions) if other_addons is not None else ():
        violations = [
            _Violation("dependsOn", f"add-on {dependency} does not exist", suggest_name(dependency, existing - {name}))
            for dependency in definitions[name].depends_on
            if dependency not in existing
        ]
        if violations:
            errors[name] = _build_error(violations, addon=name)
    while True:
        remaining = {
            name: sorted(
                dependency
                for dependency in definitions[name].depends_on
                if dependency in definitions and dependency not in errors
            )
            for name in sorted(definitions)
            if name not in errors
        }
        sorter = graphlib.TopologicalSorter(remaining)
        try:
            sorter.prepare()
        except graphlib.CycleError as error:
            # graphlib lists dependencies first, but in the message "a -> b" means that a depends on b.
            members = list(reversed(error.args[1]))[:-1]
            first = members.index(min(members))
            members = members[first:] + members[:first]
            path = " -> ".join([*members, members[0]])
            errors |= {name: DefinitionError(f"dependsOn: dependency cycle: {path}", addon=name) for name in members}
            continue
        return list(_sort_alphabetically(sorter)), errors


def _sort_alphabetically(sorter: graphlib.TopologicalSorter[str]) -> Iterator[str]:
    ready: list[str] = []
    while sorter.is_active():
        for name in sorter.get_ready():
            heapq.heappush(ready, name)
        name = heapq.heappop(ready)
        yield name
        sorter.done(name)


@dataclass(frozen=True, slots=True)
class _Violation:
    """A validation error in the field at `path`."""

    path: str
    problem: str
    hint: str = ""

    def __str__(self) -> str:
        return f"{self.path}: {self.problem}"


def _build_error(violations: list[_Violation], *, subject: str = "", addon: str = "") -> DefinitionError:
    match violations:
        case [violation]:
            return DefinitionError(str(violation), subject=subject, addon=addon, hint=violation.hint)
        case _:
            clauses = (
                f"{violation} ({violation.hint})" if violation.hint else str(violation) for violation in violations
            )
            return DefinitionError("; ".join(clauses), subject=subject, addon=addon)


def _validate_and_build(fields: dict[str, Any], source: str) -> AddonDefinition:
    fields = _without_nulls(fields)
    validate_against_schema(fields, DEFINITION_SCHEMA, source)
    if violations := list(_check_rules(fields)):
        raise _build_error(violations, subject=source)
    return _build(fields)


def _without_nulls(fields: dict[str, Any]) -> dict[str, Any]:
    """Treat null fields as absent, as Go does. For example, `values:` is null if its content is commented out."""
    present = {key: value for key, value in fields.items() if value is not None}
    for source in _SOURCES:
        if isinstance(present.get(source), dict):
            present[source] = {key: value for key, value in present[source].items() if value is not None}
    return present


def _build(fields: dict[str, Any]) -> AddonDefinition:
    name = fields["name"]
    source: ChartSource | GitSource
    if helm := fields.get("helm"):
        source = ChartSource(helm["repo"], helm["chart"], helm["version"], tuple(helm.get("valuesFiles", ())))
    else:
        git = fields["git"]
        source = GitSource(git["path"], git.get("repo"), git.get("revision"), tuple(git.get("valuesFiles", ())))
    return AddonDefinition(
        name=name,
        title=fields.get("title", name),
        category=fields.get("category", ""),
        description=fields.get("description", ""),
        namespace=fields["namespace"],
        source=source,
        create_namespace=fields.get("createNamespace", False),
        adopt=fields.get("adopt", False),
        allow_adopt_changes=fields.get("allowAdoptChanges", False),
        release_name=fields.get("releaseName", name),
        values=fields.get("values", {}),
        values_from=tuple(fields.get("valuesFrom", ())),
        depends_on=tuple(fields.get("dependsOn", ())),
        patches=tuple(fields.get("patches", ())),
        ignore=tuple(fields.get("ignore", ())),
        mask=tuple(fields.get("mask", ())),
        prune=fields.get("prune", False),
        manual_sync=fields.get("manualSync", False),
        suspend=fields.get("suspend", False),
        skip_hooks=fields.get("skipHooks", False),
        hook_timeout=fields.get("hookTimeout", DEFAULT_HOOK_TIMEOUT),
        wait=fields.get("wait", DEFAULT_WAIT),
        max_delete=fields.get("maxDelete"),
        ready=tuple(fields.get("ready", ())),
        raw_spec={key: value for key, value in fields.items() if key != "name"},
    )


def _check_schema(fields: dict[str, Any], schema: Mapping[str, Any]) -> Iterator[_Violation]:
    def order(error: jsonschema.ValidationError) -> tuple[bool, list[str]]:
        """Put unknown fields first, because a missing field is often a misspelled one."""
        return error.validator != "additionalProperties", [str(part) for part in error.absolute_path]

    for error in sorted(_validator_class()(schema).iter_errors(fields), key=order):
        yield from _convert_schema_error(error)


@functools.cache
def _validator_class() -> Any:
    def pattern(validator: Any, rule: str, value: Any, schema: Any) -> Iterator[jsonschema.ValidationError]:
        # jsonschema uses re.search, in which $ also matches before a trailing newline.
        if isinstance(value, str) and not re.fullmatch(rule, value):
            yield jsonschema.ValidationError("does not match")

    validators: Any = jsonschema.validators
    return validators.extend(jsonschema.Draft202012Validator, {"pattern": pattern})


def _convert_schema_error(error: jsonschema.ValidationError) -> Iterator[_Violation]:
    """Convert a jsonschema error. The original message is not used, because it may contain a secret value."""
    path = format_field_path(error.absolute_path)
    rule: Any = error.validator_value
    value: Any = error.instance
    schema: Any = error.schema
    match error.validator:
        case "additionalProperties":
            known = schema["properties"]
            for unknown in sorted(set(value) - set(known)):
                yield _Violation(
                    format_field_path([*error.absolute_path, unknown]), "unknown field", suggest_name(unknown, known)
                )
        case "required":
            # jsonschema raises one error per missing field and names the field only in the message.
            missing = next(name for name in rule if error.message.startswith(repr(name)))
            yield _Violation(format_field_path([*error.absolute_path, missing]), "required field is missing")
        case "oneOf":
            sources = [source for source in _SOURCES if source in value]
            yield _Violation(", ".join(sources or _SOURCES), "specify exactly one source")
        case "type":
            unit = " (seconds)" if path in _DURATION_FIELDS else ""
            hint = "quote the value" if rule == "string" and isinstance(value, (bool, int, float)) else ""
            yield _Violation(path, f"expected {_TYPE_NAMES[rule]}{unit}, got {describe_type(value)}", hint)
        case "pattern":
            yield _Violation(path, _describe_pattern_mismatch(path, value))
        case "enum":
            yield _Violation(path, f"expected one of: {', '.join(rule)}")
        case "minimum":
            yield _Violation(path, "must not be negative")
        case "maximum":
            yield _Violation(path, f"must be at most {rule}")
        case "maxLength":
            yield _Violation(path, f"must be at most {rule} characters")
        case "maxItems":
            yield _Violation(path, f"must have at most {rule} entries")
        case "minLength" | "minItems":
            yield _Violation(path, "must not be empty")
        case _:  # pragma: no cover  (the schema uses no other keyword)
            yield _Violation(path, "invalid value")


def _describe_pattern_mismatch(path: str, value: str) -> str:
    name = re.sub(r"\[[0-9]+\]", "", path)
    if name in _INVALID_NAME_MESSAGES:
        return f"{_echo(value)} {_INVALID_NAME_MESSAGES[name]}"
    return _PATTERN_MESSAGES.get(name, "invalid value")


def _echo(value: str) -> str:
    return value if 0 < len(value) <= 63 and value.isprintable() else "the value"


def _check_rules(fields: dict[str, Any]) -> Iterator[_Violation]:
    name = fields["name"]
    for field_name in ("name", "releaseName"):
        # Charts use the name in unquoted label values, where it would become a number or a boolean.
        if not is_plain_string(fields.get(field_name, "text")):
            yield _Violation(
                field_name, f"YAML does not parse unquoted {fields[field_name]} as a string", "use another name"
            )
    if "helm" in fields:
        yield from _check_helm(fields["helm"])
        if "releaseName" not in fields and len(name) > MAX_RELEASE_NAME_LENGTH:
            yield _Violation(
                "releaseName", f'required because "name" is longer than {MAX_RELEASE_NAME_LENGTH} characters'
            )
    if "git" in fields:
        yield from _check_git(fields["git"])
    for index, dependency in enumerate(fields.get("dependsOn", ())):
        if dependency == name:
            yield _Violation(f"dependsOn[{index}]", "an add-on cannot depend on itself")
        elif dependency in fields["dependsOn"][:index]:
            yield _Violation(f"dependsOn[{index}]", f"duplicate dependency {dependency}")
    for index, entry in enumerate(fields.get("valuesFrom", ())):
        yield from _check_exactly_one(entry, ("secret", "configMap"), f"valuesFrom[{index}]")
    for index, entry in enumerate(fields.get("patches", ())):
        yield from _check_exactly_one(entry, ("patch", "path"), f"patches[{index}]")
        if "path" in entry:
            yield from _check_path(entry["path"], f"patches[{index}].path")
    for index, entry in enumerate(fields.get("ignore", ())):
        for position, pointer in enumerate(entry["pointers"]):
            if problem := get_ignore_path_error(parse_json_pointer(pointer)):
                yield _Violation(f"ignore[{index}].pointers[{position}]", f"{_echo(pointer)} {problem}")
    for index, entry in enumerate(fields.get("ready", ())):
        yield from _check_ready_rule(entry, f"ready[{index}]")


def _check_helm(helm: dict[str, Any]) -> Iterator[_Violation]:
    if problem := find_chart_url_problem(helm["repo"]):
        yield _Violation("helm.repo", problem.message, problem.hint)
    yield from _check_values_files(helm, "helm")


def _check_git(git: dict[str, Any]) -> Iterator[_Violation]:
    yield from _check_path(git["path"], "git.path")
    yield from _check_values_files(git, "git")
    if "repo" in git and (problem := find_git_url_problem(git["repo"])):
        yield _Violation("git.repo", problem.message, problem.hint)


def _check_values_files(source: dict[str, Any], path: str) -> Iterator[_Violation]:
    for index, file in enumerate(source.get("valuesFiles", ())):
        yield from _check_path(file, f"{path}.valuesFiles[{index}]")


def _check_path(value: str, path: str) -> Iterator[_Violation]:
    if value.startswith("/"):
        yield _Violation(path, "must be a path relative to the repository")
    elif "\\" in value or not value.isprintable():
        yield _Violation(path, "must not contain a backslash or control characters", "separate directories with /")
    elif ".." in value.split("/"):
        yield _Violation(path, "must not contain a .. segment")


def _check_exactly_one(entry: dict[str, Any], names: tuple[str, ...], path: str) -> Iterator[_Violation]:
    if sum(name in entry for name in names) != 1:
        yield _Violation(path, f"specify exactly one of the fields {', '.join(names[:-1])} and {names[-1]}")


def _check_ready_rule(entry: dict[str, Any], path: str) -> Iterator[_Violation]:
    yield from _check_exactly_one(entry, ("condition", "jsonPath", "wait"), path)
    if entry["kind"] == "Secret" and not entry.get("group") and "wait" not in entry:
        yield _Violation(f"{path}.kind", "readiness rules cannot read Secrets")
    if "jsonPath" in entry:
        try:
            JsonPath.parse(entry["jsonPath"])
        except ValueError as error:
            yield _Violation(
                f"{path}.jsonPath",
                f"{_echo(entry['jsonPath'])} is not a valid JSONPath: {error}",
                SUPPORTED_SYNTAX_HINT,
            )
    if entry.get("wait"):
        yield _Violation(f"{path}.wait", "must be false")
    if "value" in entry and "jsonPath" not in entry:
        yield _Violation(f"{path}.value", "requires jsonPath")
