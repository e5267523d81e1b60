"""Tests for converting the stderr of kustomize to one-line errors."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.tools.kustomize.errors import (
    build_error,
    patch_error,
    warnings_of,
)
from tests.support.ending import that_ends

SECRET = "s3cret"


def test_invalid_utf8_error_omits_env_file_line() -> None:
    text = "Error: loading KV pairs: env source files: [e]: line [65 61] has invalid utf8 bytes : A=s3cret"
    assert str(build_error(text, Path("/r"), "over")) == (
        "over: envs: e: a line is not UTF-8 text. Give the file under files."
    )


@pytest.mark.parametrize(
    "text",
    [
        "Error: new: `\npatch: s3cret\n`: failed",
        'Error: new "s3cret \\" s3cret" failed',
        "Error: new 'a\ns3cret' failed",
        # Truncated output.
        "Error: new `\npatch: s3cret",
        'Error: new "s3cret \\" s3cr',
        "Error: new 'a\ns3cret",
    ],
)
def test_unknown_error_omits_quoted_text(text: str) -> None:
    message = str(build_error(text, Path("/r"), "over"))
    assert SECRET not in message
    assert message.startswith("over: new")
    assert "\n" not in message


LONG = 1_000_000
"""Far longer than any real input, so that a quadratic parser would not finish."""


@pytest.mark.long
@pytest.mark.parametrize(
    ("start", "repeated"),
    [
        ("", 'Kind:"'),
        ("", 'Kind:"",Name:"'),
        ("", 'Kind:"K"Name:"N"'),
        ("", "MalformedYAMLError: yaml: "),
        ("", "env source files: ["),
        ("", "lstat "),
        ("already registered id: a.b.", "/"),
        ("already registered id: a.b./", "a./"),
        ("a: unable to run: '", " "),
        ("", "security; file '"),
        ("", "resources from 'a': missing metadata.name in object {{"),
        ("", "no resource matches strategic merge patch"),
        ('"', '\\"'),
        ("'", "\n"),
        ("", "couldn't make target for path '"),
        ("", "error in remove for path: '"),
        ("", 'add operation does not apply: doc is missing path: "'),
        ("", "updating name reference in 'a' field of '"),
        ("", "found 'a"),
        ("testing value ", "a"),
    ],
)
def test_parses_pathological_kustomize_stderr_without_hanging(start: str, repeated: str) -> None:
    text = start + repeated * (LONG // len(repeated))
    with that_ends():
        build_error(f"Error: {text}", Path("/r"), "over")
        patch_error(f"Error: {text}", Path("/r"), "patches[0]")


@pytest.mark.parametrize(
    ("text", "patch", "message"),
    [
        ("Error: new", "patches[1]", "patches[1]: new. Correct the patch."),
        ("Error: new", "", "new. Correct the source."),
        ("panic: /r/x\n\ngoroutine 1 [running]", "patches[1]", "patches[1]: kustomize crashed. Correct the patch."),
        ('Error: map[string]interface {}{"a":"s3cret", "b":5}: yaml: no', "", "kustomize crashed. Correct the source."),
        ("Error: patches: /r/patch-0 is not there", "patches[0]",
         "patches[0]: patch-0 is not there. Correct the patch."),
    ],
)  # fmt: skip
def test_patch_error_names_patch_and_omits_data(text: str, patch: str, message: str) -> None:
    assert str(patch_error(text, Path("/r"), patch)) == message


OUT_OF_MEMORY = [
    "runtime: out of memory: cannot allocate 134217728-byte block (641433600 in use)\nfatal error: out of memory\n\n"
    "goroutine 1 gp=0x32a3dbd2c1e0 m=4 mp=0x32a3dbd77808 [running]:\nruntime.throw({0xad58c6?, 0x3f61?})\n",
    "fatal error: failed to reserve page summary memory\n\nruntime stack:\nruntime.throw({0xae8e80?, 0x20000000?})\n",
    "fatal error: runtime: cannot allocate memory\n\ngoroutine 1 [running]:\n",
]


@pytest.mark.parametrize("text", OUT_OF_MEMORY)
def test_reports_kustomize_out_of_memory_without_stack_dump(text: str) -> None:
    assert str(patch_error(text, Path("/r"), "patches[0]")) == (
        "patches[0]: kustomize needs too much memory. Look for operations that copy what others copied."
    )
    assert str(build_error(text, Path("/r"), "over")) == (
        "over: kustomize needs too much memory. Look for what repeats itself in the source."
    )


def test_truncates_long_build_error() -> None:
    assert len(build_error("Error: " + "word " * 500, Path("/r"), "over").message) == 301


def test_extracts_distinct_warnings_from_kustomize_stderr() -> None:
    text = (
        "# Warning: 'bases' is deprecated. Please use 'resources' instead. Run 'kustomize edit fix' to update.\n"
        "# Warning: 'bases' is deprecated. Please use 'resources' instead. Run 'kustomize edit fix' to update.\n"
        "noise\n"
    )
    assert warnings_of(text, "web") == ["web: 'bases' is deprecated. Please use 'resources' instead"]
