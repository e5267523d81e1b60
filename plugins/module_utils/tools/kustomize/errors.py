"""Errors and warnings from the stderr of kustomize.

Messages keep the text that kustomize printed, redacted and on one line. kustomize prints whole patches, objects and
lines of data, and this module cannot identify the secret values in that text. Each quoted string is therefore redacted
unless its context shows that the string is a name or a path.
"""

from __future__ import annotations

import re
from pathlib import Path

from ...common.errors import RenderError
from ...common.executable import is_out_of_memory
from ...k8s.redact.values import REDACTED
from ..helm.errors import QUOTED_STRING, extract_error_message, find_hint, redact_urls, to_one_line

_HINTS = {
    r"already registered id": "remove or rename one of the duplicate objects",
    r"no matches for Id": "check the kind, name and namespace in the patch",
    r"doc is missing|error in \w+ for path": "check the path in the JSON patch",
    r"unable to parse SM or JSON patch": "write a strategic merge patch or a JSON patch",
    r"is not in or below": "move the file below the kustomization, or use its directory as a base",
    r"no such file or directory": "correct the path, or commit the file",
    r"no repo specified for pull": 'commit the chart under charts/, or set its "repo" field',
    r"must specify --enable-helm": 'add "helm" to addon_kustomize_allow',
    r"external plugins disabled": 'add "plugins" to addon_kustomize_allow',
    r"no 'git' program on path|dial tcp 127\.0\.0\.1:0\b": 'add "remote" to addon_kustomize_allow',
}

_QUOTED_CAUSE = re.compile(r'(?:accumulateDirectory:|loader\.New) "(.*)', re.DOTALL)
_MAX_COMPONENT_DEPTH = 10
# Data that is unquoted, or quoted without escaping. Each group captures the text before the data.
_RAW_DATA = re.compile(
    r"(with config: )`.*?(?:\n`|\Z)"
    r"|(literal sources ).*?(?=, expected key=value\Z|\Z)"
    r"|(line )\[[\d ]*\](?= has invalid utf8)"
    r"|(in object (?:\{\{\S* \w*\} )?|utf8 bytes : |patch strategy |unknown anchor "
    r"|^panic: (?!runtime error|may not add)"
    # kustomize 5.0 prints patches without quotes.
    r'|(?:JSON patch from|JSON patch:|a target for patch) (?!\[pat(?:h|ch): ")).*',
    re.DOTALL,
)
_QUOTED_DATA = re.compile(
    r"((?:(?:unknown field|find field|mapping key|the key|merge patch|\[path:|missing path:|from path:|exec:) "
    rf"|\b(?:Group|Version|Kind|Name|Namespace):)(?:{QUOTED_STRING}))"
    rf"|{QUOTED_STRING}|(?<!\w)'[^'\n]*\n[^']*(?:'|\Z)"
)
_GO_MAP = re.compile(r"map\[.*?(?=: yaml: |\Z)", re.DOTALL)
_NESTED_KUSTOMIZATION = re.compile(r"(?:recursed accumulation of|couldn't make target for) path '([^']*)': ")
# kustomize tries each path as a file and as a directory, and reports both failures. Drop the irrelevant one.
_FAILED_AS_DIRECTORY = "': must build at directory: "
_NOISE = re.compile(
    r"accumulating resources: |accumulation err='|evalsymlink failure on '[^']*' : | &\{0x\w+ <nil>\}"
    r"|'[^']*' must resolve to a file': |lstat [^' ]*: no such file or directory': "
)


def parse_build_error(stderr: str, root: Path, path: str) -> RenderError:
    """Convert the stderr of a failed build of `root/path` to an error about the innermost kustomization."""
    if is_out_of_memory(stderr):
        return RenderError("kustomize ran out of memory", subject=path, hint="check for nested YAML aliases")
    *outer, cause = _NESTED_KUSTOMIZATION.split(_extract_redacted_error(stderr, root))
    message = _format_message(cause)
    hint = find_hint(message, _HINTS) or "run kustomize build in a checkout to see the full error"
    return RenderError(message, subject=outer[-1] if outer else path, hint=hint)


def parse_patch_error(stderr: str, root: Path) -> RenderError:
    """Convert the stderr of the generated kustomization in `root` to an error about the `patches` field."""
    if is_out_of_memory(stderr):
        hint = "check for repeated copy operations and nested YAML aliases"
        return RenderError("kustomize ran out of memory", hint=hint, field="patches")
    message = _format_message(_extract_redacted_error(stderr, root))
    hint = find_hint(message, _HINTS) or "check the patches and the rendered objects"
    return RenderError(message, hint=hint, field="patches")


def parse_kustomize_warnings(stderr: str, path: str) -> list[str]:
    """Return the distinct warnings of a successful build, without the advice to run `kustomize edit fix`."""
    lines = re.findall(r"Warning: (.*)", stderr)
    return [f"{path}: {line.partition(' Run ')[0].removesuffix('.')}" for line in dict.fromkeys(lines)]


def _extract_redacted_error(stderr: str, root: Path) -> str:
    """Return the last error, redacted and with paths relative to `root`."""
    text = re.split(r"^(?:Error: |(?=panic: ))", stderr, flags=re.MULTILINE)[-1]
    # A failed helm call ends with its command line and environment.
    text, helm_call, _ = text.partition(": unable to run: '")
    text = extract_error_message(text)
    # Each level of components wraps the cause in another Go string literal.
    for _ in range(_MAX_COMPONENT_DEPTH):
        text = _QUOTED_CAUSE.sub(lambda match: _unescape(match[1].removesuffix('"')), text)
    text = _RAW_DATA.sub(rf"\1\2\3\4{REDACTED}", text)
    text = _QUOTED_DATA.sub(lambda match: match[1] or REDACTED, text)
    if not helm_call:
        # Further lines are a stack trace or a dump of objects, unless they list YAML errors.
        text = re.split(r"\n(?!  line \d+: )", text, maxsplit=1)[0]
    text = redact_urls(_GO_MAP.sub(REDACTED, text))
    return text.replace(f"{root}/", "").replace(str(root), ".")


def _unescape(text: str) -> str:
    return re.sub(r"\\(.)", lambda match: "\n" if match[1] == "n" else match[1], text)


def _format_message(text: str) -> str:
    return to_one_line(_NOISE.sub("", text.partition(_FAILED_AS_DIRECTORY)[0])) or "kustomize build failed"
