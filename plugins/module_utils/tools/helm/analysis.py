"""Static analysis of the inputs that a chart uses besides its values: capabilities, `lookup` and random data.

The API versions of a cluster change with every new CRD. To keep cached renders valid, the render key includes only the
capabilities that the chart uses. Most charts call `.Capabilities.APIVersions.Has` with a literal, and depend only on
that API version. Any other use, such as a variable or a loop, makes the chart depend on the whole list.

All text between double braces is scanned, because `tpl` can turn values and files into templates. A chart that prints
its whole context (`toYaml $`) is not detected.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

_API_VERSIONS = re.compile(
    r"""\bAPIVersions\b|(?:\.|["'`])Capabilities\b(?!\.(?:APIVersions|KubeVersion|HelmVersion)\b)"""
)
_STRING = r"""(?:"([^"\\{}]+)"|`([^`{}]+)`)"""
_LITERAL_CHECK = re.compile(rf"\bAPIVersions\.Has\s+(?:{_STRING}|\(\s*{_STRING}\s*\))")
_UPGRADE = re.compile(r"""\bIs(?:Install|Upgrade)\b|(?:\.|["'`])Release\b(?!\.(?:Name|Namespace|Service|Revision)\b)""")
_RANDOM = re.compile(r"\b(?:rand\w+|gen\w*(?:Key|CA|Cert)\w*|uuidv4|htpasswd|bcrypt|encryptAES|shuffle|now|ago)\b")
_CLOCK = re.compile(r"\b(?:now|ago|gen\w*(?:CA|Cert)\w*)\b")
# Matches a call, but not a name such as `include "common.lookup"` or `.Values.lookup`.
_LOOKUP = re.compile(r"""(?<![\w.$"'/-])lookup\b(?![\w.:=/-])""")


@dataclass(frozen=True, slots=True)
class Capabilities:
    """The cluster properties that an add-on is rendered for.

    Attributes:
        kube_version: The version that the API server reports, such as `v1.37.2`.
        api_versions: Entries such as `apps/v1` and `apps/v1/Deployment` that the cluster serves or that a dependency of
            the add-on provides.
        is_upgrade: The value of `.Release.IsUpgrade`.
    """

    kube_version: str
    api_versions: frozenset[str] = frozenset()
    is_upgrade: bool = False

    def with_api_versions(self, api_versions: Iterable[str]) -> Capabilities:
        """Return a copy with additional API versions."""
        return Capabilities(self.kube_version, self.api_versions | frozenset(api_versions), self.is_upgrade)


@dataclass(frozen=True, slots=True)
class CapabilityUsage:
    """The capabilities that a render depends on.

    Attributes:
        api_versions: The API versions that the chart checks, or None if the chart may check any API version.
        uses_is_upgrade: True if the chart reads `.Release.IsInstall` or `.Release.IsUpgrade`.
        provided_api_versions: The API versions that the chart's own CRDs add.
    """

    api_versions: tuple[str, ...] | None = ()
    uses_is_upgrade: bool = False
    provided_api_versions: tuple[str, ...] = ()

    def evaluate(self, capabilities: Capabilities) -> dict[str, Any]:
        """Return the used capabilities as JSON data that does not change when the chart's CRDs are installed."""
        served = capabilities.with_api_versions(self.provided_api_versions).api_versions
        used = served if self.api_versions is None else served.intersection(self.api_versions)
        return {"apiVersions": sorted(used), "upgrade": capabilities.is_upgrade if self.uses_is_upgrade else None}


def detect_capability_usage(templates: Iterable[str]) -> CapabilityUsage:
    """Return the capabilities used by the files and values of a chart and its subcharts."""
    literals: set[str] = set()
    uses_any_version = uses_is_upgrade = False
    for text in map(_extract_actions, templates):
        matches = _LITERAL_CHECK.findall(text)
        literals.update(next(filter(None, groups)) for groups in matches)
        uses_any_version = uses_any_version or len(_API_VERSIONS.findall(text)) > len(matches)
        uses_is_upgrade = uses_is_upgrade or bool(_UPGRADE.search(text))
    return CapabilityUsage(None if uses_any_version else tuple(sorted(literals)), uses_is_upgrade)


def uses_nondeterministic_functions(templates: Iterable[str]) -> bool:
    """Return True if two renders of the same input can differ."""
    return any(_RANDOM.search(_extract_actions(text)) for text in templates)


def uses_current_time(templates: Iterable[str]) -> bool:
    """Return True if the output can depend on the current time."""
    return any(_CLOCK.search(_extract_actions(text)) for text in templates)


def uses_lookup(templates: Iterable[str]) -> bool:
    """Return True if a template calls `lookup` to read objects from the cluster."""
    return any(_LOOKUP.search(_extract_actions(text)) for text in templates)


def _extract_actions(text: str) -> str:
    """Return the text between double braces, without comments, in linear time."""
    actions = []
    position = text.find("{{")
    while position >= 0:
        is_comment = text[position + 2 : position + 10].lstrip("- \t\r\n").startswith("/*")
        end = text.find("*/" if is_comment else "}}", position)
        if end < 0:
            actions.append(text[position:])
            break
        if not is_comment:
            actions.append(text[position:end])
        position = text.find("{{", end)
    return "\n".join(actions)
