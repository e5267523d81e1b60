"""Errors and warnings from the stderr of helm.

Messages keep the text that helm printed, redacted and on one line. Redaction has two layers. The first layer removes
the add-on's values wherever they occur. The second layer removes any text at a position where helm prints data, which
also covers Secrets that a chart read with `lookup`.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass

from ...common.errors import RenderError
from ...common.executable import is_out_of_memory
from ...common.text import format_list, sanitize_line, truncate
from ...k8s.redact.values import REDACTED, ValuesRedactor
from .repository import ChartDownloadError

QUOTED_STRING = r'"(?:[^"\\]|\\[\s\S]?)*(?:"|\Z)|`[^`]*(?:`|\Z)'
"""Pattern of a Go string literal. An unclosed literal extends to the end, because the output may be truncated."""

_MAX_MESSAGE_LENGTH = 600

_HINTS = {
    r"nil pointer evaluating|wrong type for value|^values don't meet": "correct the values",
    r"^YAML parse error": "run helm template --debug to see the rendered YAML",
    r"^chart requires kubeVersion": "use a chart version that supports this cluster",
    r"missing in charts/ directory": "run helm dependency update, and commit Chart.lock or charts/",
    r"invalid release name": "set releaseName to a valid name",
    r" : 40[13] ": "add credentials on this host with helm repo add --username --password",
    r"index\.yaml : 4(?:04|10) |^error converting YAML|repo\.IndexFile|^empty index": "check the repository URL",
    r" : 4(?:04|10) ": "use another version of the chart",
    r"x509: ": "add the CA certificate with helm repo add --ca-file, or set SSL_CERT_FILE",
    r"dial tcp|deadline exceeded": "check the URL, the network and the proxy settings",
}

_LOCATED_ERROR = re.compile(r"(parse|execution) error at \((.+?:\d+)(?::\d+)?\): (.*)", re.DOTALL)
_TRACE_FRAME = re.compile(r"(?:^|template: )([^\n:]+):(\d+)(?::\d+)?(?:: |\n)", re.MULTILINE)
# Errors from template functions include the arguments. Only the template code in group 1 is safe to show.
_TRACE_DATA = re.compile(
    rf"""(executing "[^"\n]{{0,300}}" at <.{{0,100}}?>:)|{QUOTED_STRING}|(?<=can't iterate over )[\s\S]*"""
)
_YAML_DATA = re.compile(r"(?<=unknown anchor )'.*'|(?:(?<=invalid map key: )|(?<=upported map key )|`).*", re.DOTALL)
# Only these two schema violations print the value. The explanation of a format violation can span lines.
_SCHEMA_DATA = re.compile(
    r"^( *- (?:at '[^'\n]*': )?).*( does not match pattern '.*| is not valid [\w-]+(?=: )).*(?:\n(?! *- |\S+:$).*)*",
    re.MULTILINE,
)
_SCHEMA_VIOLATIONS = re.compile(r"^- .*(?:\n *- .*)*", re.MULTILINE)

_CLUSTER_ERROR = re.compile(
    r"(?:error calling lookup|cluster reachability check failed|Kubernetes cluster unreachable"
    r"|unable to build kubernetes objects from release manifest|unable to continue with install"
    r"|could not get (?:Kubernetes discovery client|server version from Kubernetes|apiVersions from Kubernetes))"
    r": (.+)",
    re.DOTALL,
)
_NOT_FOUND = "the server could not find the requested resource"
_UNSERVED_KIND = re.compile(
    r'no matches for kind "\w+" in version "([\w./-]+)"'
    rf"|unable to get apiresource from unstructured: ([\w./-]+), Kind=\w+: {_NOT_FOUND}"
)
_PERMANENT_CAUSE = re.compile(
    r"\bis forbidden: |\bforbidden: User "
    # client-go reports the rest without sending a request.
    r"|unable to decode |error parsing |\bname may not be empty|invalid (?:resource name|namespace) "
    r"|groupVersion shouldn't be empty|unexpected GroupVersion string"
)
# client-go prints the request if it got no response, or a response that is not from a Kubernetes API.
_FAILED_REQUEST = re.compile(r'\b(?:Get|Post) \\?"https?://')
_DISCOVERY_FAILURES = (
    # Helm 4.3
    re.compile(
        r'"Couldn\'t get resource list" err="(?P<cause>(?:[^"\\]|\\.)*)"'
        r'[^\n]*? (?:groupVersion|gv)="(?P<version>[^"\n]+)"'
    ),
    # Helm 4.2 and older
    re.compile(r'err="couldn\'t get resource list for (?P<version>[\w./-]+): (?P<cause>(?:[^"\\]|\\.)*)"'),
)
_CLUSTER_NOTICE = re.compile(
    r'[^\n]*\bmsg="(?:This chart or one of its subcharts contains CRDs\. Rendering may fail|'
    r"the kubernetes server has an orphaned API service|to fix this, kubectl delete apiservice)[^\n]*\n?"
)


class ChartFailError(RenderError):
    """A chart template called the `fail` or `required` function. The chart author wrote the message."""

    def redact_message(self) -> ChartFailError:
        """Return a copy without the message, for a chart that can read Secrets."""
        return ChartFailError(
            'a chart template called the "fail" or "required" function; '
            "the message is hidden because it can contain Secret data",
            subject=self.subject,
            hint="run helm template --dry-run=server to see the message",
        )


@dataclass(frozen=True, slots=True)
class ClusterFailure:
    """A render failure that the cluster caused. The chart may still render offline.

    Attributes:
        message: The redacted cause, on one line.
        permanent: True if a retry would fail too, because of a missing kind or permission, or an invalid object.
    """

    message: str
    permanent: bool


def parse_template_error(stderr: str, secrets: Collection[str] = ()) -> RenderError:
    """Convert the stderr of a failed `helm template` to an error that contains none of the `secrets`."""
    if is_out_of_memory(stderr):
        return RenderError("helm ran out of memory", hint="check the chart for large loops or recursion")
    redactor = ValuesRedactor(secrets)
    text, subject = redactor.redact(extract_error_message(stderr)), ""
    if located := _LOCATED_ERROR.match(text):
        subject, text = located[2], located[3] if located[1] == "execution" else f"parse error: {located[3]}"
    elif _TRACE_FRAME.match(text):
        text = _TRACE_DATA.sub(lambda match: match[1] or REDACTED, text)
        # The innermost frame has the cause. A template that `tpl` builds from a value is named gotpl and has no file.
        frames = list(_TRACE_FRAME.finditer(text))
        subject = next((f"{frame[1]}:{frame[2]}" for frame in reversed(frames) if frame[1] != "gotpl"), "")
        text = text[frames[-1].end() :] if frames else text
    elif text.startswith("values don't meet"):
        text = _SCHEMA_DATA.sub(rf"\1{REDACTED}\2", text)
        # Helm lists violations in random order, which would change the status message on every run.
        text = _SCHEMA_VIOLATIONS.sub(lambda match: "\n".join(sorted(re.split(r"\n(?=- )", match[0]))), text)
    else:
        text = _YAML_DATA.sub(REDACTED, text)
    # Redact again: a multi-line value that the chart indented is only recognizable once whitespace is collapsed.
    message = to_one_line(redactor.redact(" ".join(text.split())))
    if located and located[1] == "execution":
        message = message.rstrip(" .!") or "the chart rejected the values"
        return ChartFailError(message, subject=subject, hint="correct the values")
    return RenderError(message or "helm failed without a message", subject=subject, hint=find_hint(message, _HINTS))


def parse_download_error(stderr: str, *, is_index: bool) -> ChartDownloadError:
    """Convert the stderr of a failed index or chart download to an error."""
    cause = redact_urls(extract_error_message(stderr))
    is_missing_archive = not is_index and re.search(r" : 4(?:04|10)\b", cause)
    return ChartDownloadError(
        to_one_line(f"cannot download the {'index' if is_index else 'chart'}: {cause}"),
        invalid_field="version" if is_missing_archive else "repo",
        hint=find_hint(cause, _HINTS | {r"\bEOF$": "try again"}),
    )


def parse_helm_warnings(stderr: str) -> list[str]:
    """Return the distinct warnings in the stderr of a successful render."""
    warnings = []
    for line in stderr.splitlines():
        if helm3_line := re.fullmatch(r"(?:\w+\.go:\d+: |(?=WARNING: ))(.*)", line):
            fields = {"msg": helm3_line[1]}
        else:
            fields = {name: _unquote(value) for name, value in re.findall(r'\b(\w+)=("(?:[^"\\]|\\.)*"|\S+)', line)}
        message = fields.pop("msg", "").removeprefix("info: ")
        if message.lower().startswith("warning: "):
            # Helm appends the offending value in parentheses.
            warnings.append(message[len("warning: ") :].partition(" (")[0])
        elif fields.get("level") == "WARN" or message.startswith(("skipping unknown hook", "returned non-bool value")):
            details = (f"{name}={value}" for name, value in fields.items() if name not in ("time", "level"))
            warnings.append(" ".join([message, *details]))
    return list(dict.fromkeys(map(to_one_line, warnings)))


def parse_cluster_failure(stderr: str, secrets: Collection[str] = ()) -> ClusterFailure | None:
    """Return the cluster failure that caused a render to fail, or None if the chart or its values are wrong."""
    text = extract_error_message(stderr)
    match = _CLUSTER_ERROR.search(text)
    # A `fail` message can imitate a cluster error, and can contain a Secret that the chart read.
    if not match or "execution error at (" in text:
        return None
    cause = match[1]
    message = to_one_line(sanitize_line(ValuesRedactor(secrets).redact(cause.strip().partition("\n")[0])))
    if _FAILED_REQUEST.search(cause):
        return ClusterFailure(message, permanent=False)
    unserved = {kind[0]: kind[1] or kind[2] for kind in _UNSERVED_KIND.finditer(text)}
    # Helm also reports a kind as not served if discovery of its API group failed.
    if undiscovered := set(unserved.values()) & parse_discovery_failures(stderr):
        return ClusterFailure(format_discovery_failures(undiscovered), permanent=False)
    if unserved:
        return ClusterFailure(format_list(list(unserved), 3), permanent=True)
    return ClusterFailure(message, permanent=bool(_PERMANENT_CAUSE.search(cause)))


def parse_discovery_failures(stderr: str) -> set[str]:
    """Return the group versions, such as `apps/v1`, whose discovery failed temporarily.

    Helm continues as if the cluster did not serve these group versions.
    """
    return {
        match["version"]
        for pattern in _DISCOVERY_FAILURES
        for match in pattern.finditer(stderr)
        if not (_PERMANENT_CAUSE.search(match["cause"]) or _NOT_FOUND in match["cause"])
    }


def format_discovery_failures(group_versions: Collection[str]) -> str:
    """Return a message that names the group versions whose discovery failed."""
    return f"API discovery failed for {format_list(sorted(group_versions), 3)}"


def strip_cluster_notices(stderr: str) -> str:
    """Remove the routine warnings about CRDs and orphaned APIServices that helm prints with cluster access."""
    return _CLUSTER_NOTICE.sub("", stderr)


def extract_error_message(stderr: str) -> str:
    """Return the text after `Error:`, without the advice to use `--debug`."""
    match = re.search(r"^Error: (.*)", stderr, re.MULTILINE | re.DOTALL)
    return (match[1] if match else stderr).replace("\n\nUse --debug flag to render out invalid YAML", "").strip()


def redact_urls(text: str) -> str:
    """Remove credentials from URLs and redact their query strings, which can contain a token or signature."""

    def redact(match: re.Match[str]) -> str:
        address, separator, _ = match[2].partition("?")
        return f"{match[1]}{address.rpartition('@')[2]}{separator and f'?{REDACTED}'}"

    # kustomize also tries a URL as a path, which collapses the two slashes.
    return re.sub(r"""(://?)([^\s"']*)""", redact, text)


def find_hint(message: str, hints: Mapping[str, str]) -> str:
    """Return the hint of the first pattern that matches the upstream message, or an empty string."""
    return next((hint for pattern, hint in hints.items() if re.search(pattern, message)), "")


def to_one_line(text: str) -> str:
    """Collapse whitespace, drop a final period and limit the length."""
    return truncate(" ".join(text.split()).removesuffix("."), _MAX_MESSAGE_LENGTH)


def _unquote(value: str) -> str:
    try:
        return str(json.loads(value)) if value.startswith('"') else value
    except ValueError:
        return value[1:-1]
