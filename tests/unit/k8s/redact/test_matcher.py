"""Redact known secret values from strings, in every encoding."""

from __future__ import annotations

import base64
import json
import random
import string
import time
from urllib.parse import quote

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact import matcher as matcher_module
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.matcher import (
    SecretMatcher,
    SecretValue,
    is_secret_name,
)
from tests.support import sampling
from tests.support.counted_calls import count_calls

PEM = """-----BEGIN PRIVATE KEY-----
MIIEvQIBADANBgkqhkiG9w0BAQEFAASC
KcwggSjAgEAAoIBAQC7VJTUt9Us8cKj
-----END PRIVATE KEY-----
"""


def build_matcher(*values: str | bytes | SecretValue, names: tuple[str, ...] = ()) -> SecretMatcher:
    entries = []
    for value in values:
        content = value.encode() if isinstance(value, str) else value
        entries.append(content if isinstance(content, SecretValue) else SecretValue(content))
    return SecretMatcher(entries, names, lambda content: f"<{content[:3].decode('ascii', 'replace')}>")


def encoded(value: str) -> str:
    return base64.b64encode(value.encode()).decode()


@pytest.mark.parametrize(
    "name",
    ["rootPassword", "DB_PASS", "passphrase", "pwd", "tokens", "clientSecret", "credentials", "salt", "SENTRY_DSN",
     "webhook_url", "api-key", "licenseKey", "token.value"],
)  # fmt: skip
def test_credential_name_is_secret_in_both_modes(name: str) -> None:
    assert is_secret_name(name)
    assert is_secret_name(name, strict=True)


@pytest.mark.parametrize("name", ["secretName", "key", "Authorization", "Set-Cookie", "private", "tlsCert", "webhook"])
def test_ambiguous_name_is_secret_unless_strict(name: str) -> None:
    assert is_secret_name(name)
    assert not is_secret_name(name, strict=True)


@pytest.mark.parametrize("name", ["", "image", "replicas", "username"])
def test_ordinary_name_is_not_secret(name: str) -> None:
    assert not is_secret_name(name)
    assert not is_secret_name(name, strict=True)


@pytest.mark.parametrize(
    ("value", "is_redacted"),
    [
        ("abcd", True),
        ("abc", False),
        ("", False),
        ("    ", False),
        ("True", False),
        ("none", False),
        ("5432", False),
        ("65535", False),
        ("-12345", False),
        ("123456", True),
        ("----", False),
        ("------------", False),
        ("!?$%&/()", True),
        ("public-name", False),
        ("geheimnisträger", True),
        ("hunter2\n", True),
    ],
)
def test_redacts_only_values_distinctive_enough_to_be_secret(value: str, is_redacted: bool) -> None:
    matcher = build_matcher(value, names=("public-name",))
    text = f"x {value.strip()} y"
    assert (matcher.redact(text) != text) is is_redacted


@pytest.mark.parametrize(
    ("key", "is_redacted"),
    [
        ("password", True),
        ("username", False),
        ("POSTGRES_USER", False),
        ("adminUser", False),
        ("db.host", False),
        ("user-token", True),
        ("", True),
    ],
)
def test_values_of_user_and_host_keys_are_not_redacted(key: str, is_redacted: bool) -> None:
    matcher = SecretMatcher([SecretValue.from_entry(b"postgres", key)], (), lambda _: "***")
    assert (matcher.redact("image postgres:16") == "image ***:16") is is_redacted


def test_value_is_redacted_if_any_of_its_keys_is_secret() -> None:
    both = [SecretValue.from_entry(b"admin", "username"), SecretValue.from_entry(b"admin", "password")]
    assert SecretMatcher(both, (), lambda _: "***").redact("admin") == "***"


@pytest.mark.parametrize(
    ("value", "text", "expected"),
    [
        # Short values match only as whole words.
        ("admin", "user=admin;", "user=<adm>;"),
        ("admin", "administrator sysadmin admin1", "administrator sysadmin admin1"),
        ("admin", "DB_admin_x", "DB_<adm>_x"),
        ("p@ss", "a p@ss, p@ssword, xp@ss", "a <p@s>, p@ssword, xp@ss"),
        ("@bcd", "x@bcd", "x<@bc>"),
        ("admin", r"first\nadmin\tx \u003dadmin", r"first\n<adm>\tx \u003d<adm>"),
        ("admin", "pw%3Dadmin%26", "pw%3D<adm>%26"),
        # Long values match at any offset.
        *[("twelve-chars", "x" * count + "twelve-charsyy", "x" * count + "<twe>yy") for count in range(7)],
        # Encodings.
        ("hunter2", f"data {encoded('hunter2')}", "data <hun>"),
        ("hunter2", f"data {encoded('hunter2').rstrip('=')}", "data <hun>"),
        ("secret value", f"{encoded('secret value')}", "<sec>"),
        ("/pass?word+", quote("/pass?word+", ""), "</pa>"),
        ("/pass?word+", quote("/pass?word+", "").lower(), "</pa>"),
        ("a&b<c>d", json.dumps("a&b<c>d"), '"<a&b>"'),
        ("a&b<c>d", r'"a\u0026b\u003cc\u003ed"', '"<a&b>"'),
        ('line\none "é"', json.dumps('line\none "é"'), '"<lin>"'),
        ('line\none "é"', json.dumps('line\none "é"', ensure_ascii=False), '"<lin>"'),
        ('x "é" & more', json.dumps('x "é" & more', ensure_ascii=False), '"<x ">"'),
        # Parts of a value.
        ("hunter2\n", "is hunter2.", "is <hun>."),
        (PEM, "  MIIEvQIBADANBgkqhkiG9w0BAQEFAASC", "  <MII>"),
        (PEM, "-----BEGIN PRIVATE KEY-----", "-----BEGIN PRIVATE KEY-----"),
        ('{"auths": {"r.io": {"username": "robot", "password": "pull-it"}}}', "robot pull-it", "robot <pul>"),
        ('{"auths": {"r.io": {"auth": "cm9ib3Q6cHVsbC1pdA"}}}', "cm9ib3Q6cHVsbC1pdA==", "<cm9>=="),
        ('{"level": "debug", "host": "db.example.com"}', "debug db.example.com", "debug db.example.com"),
        ("[smtp]\nuser = bot\npassword = hunter2\nlevel = debug\n", "bot hunter2 debug", "bot <hun> debug"),
        ("API_KEY='abc-def'\nMODE=debug\n", "abc-def debug", "<abc> debug"),
        ("postgres://app:hunter2@db/x", "hunter2", "<hun>"),
        ("authorization:\n  credentials: abcde\n", "abcde", "<abc>"),
        # A short value does not match inside a longer word.
        ("hunter2", "hunter22", "hunter22"),
    ],
)  # fmt: skip
def test_redacts_encodings_and_parts_of_secret(value: str, text: str, expected: str) -> None:
    assert build_matcher(value).redact(text) == expected


@pytest.mark.parametrize("prefix", ["", "u", "us", "use"])
def test_redacts_secret_inside_longer_base64_string(prefix: str) -> None:
    text = build_matcher("correct-horse-battery").redact(encoded(f"{prefix}:correct-horse-battery:after"))
    remaining = text.replace("<cor>", "")
    assert "<cor>" in text
    assert len(remaining) <= len(encoded(f"{prefix}::after")) + 4


def test_redacts_binary_secret_as_base64() -> None:
    value = bytes(range(128, 200))
    assert build_matcher(value).redact(f"x {base64.b64encode(value).decode()} y") == "x <\ufffd\ufffd\ufffd> y"


def test_redacts_overlapping_secrets_completely() -> None:
    matcher = build_matcher("abcdefghijklmnop", "lmnopqrstuvwxyz", "abcdefghijkl")
    assert matcher.redact("abcdefghijklmnopqrstuvwxyz") == "<abc><lmn>"
    assert matcher.redact("abcdefghijklmnop abcdefghijklx") == "<abc> <abc>x"


def test_short_secrets_are_not_redacted_in_map_keys() -> None:
    matcher = build_matcher("password", "long-enough-to-be-one")
    assert matcher.redact_key("password") == "password"
    assert matcher.redact_key("x-long-enough-to-be-one") == "x-<lon>"


@pytest.mark.parametrize(
    ("number", "expected"), [(7391846205, "<739>"), (7391846206, 7391846206), (5432, 5432), (1.5, 1.5)]
)
def test_redacts_number_that_equals_a_secret(number: float, expected: float | str) -> None:
    assert build_matcher("7391846205", "5432").redact_number(number) == expected


LONG_SECRET = "correct-horse-battery-staple"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ('Invalid value: "abc"', 'Invalid value: "<abc>"'),
        ("parsing 'abc' abc", "parsing '<abc>' abc"),
        ('Invalid value: "true", true', 'Invalid value: "<tru>", true'),
        (f'Invalid value: "{encoded("abc")}"', 'Invalid value: "<abc>"'),
        (f'"{LONG_SECRET}" is wrong', '"<cor>" is wrong'),
        ('"correct-horse-b…', '"<cor>…'),
        ('"correct-horse-b..." is too long', '"<cor>..." is too long'),
        ("error in #10 byte of ...|attery-staple\",|..., more", "error in #10 byte of ...|<cor>\",|..., more"),
        (f"starts {encoded(LONG_SECRET)[:20]}…", "starts <cor>…"),
        ("cor…", "cor…"),
        # Numbers of any length, where a message names the value.
        ("a: Invalid value: 48213: must be less than 10", "a: Invalid value: <482>: must be less than 10"),
        ("a: Invalid value: -7.5, 48213 bytes", "a: Invalid value: <-7.>, 48213 bytes"),
        ("Invalid value: 48214: x, 48213.5, 148213", "Invalid value: 48214: x, 48213.5, 148213"),
        ("Invalid value: 48213.5: x", "Invalid value: 48213.5: x"),
        (".a: expected string, got &value.valueUnstructured{Value:48213}",
         ".a: expected string, got &value.valueUnstructured{Value:<482>}"),
        ("expected map, got &{48213}", "expected map, got &{<482>}"),
        ("expected map, got 48213", "expected map, got <482>"),
        # Base64 of values that are too short to match directly.
        ("data: NDgyMTM=, NDgyMTM", "data: <482>, <482>"),
        ("data: YWJj. xYWJj", "data: <abc>. xYWJj"),
        ("data: b2s=", "data: b2s="),
        ('secrets "login" not found', 'secrets "login" not found'),
    ],
)  # fmt: skip
def test_redacts_quoted_and_truncated_secrets_in_messages(text: str, expected: str) -> None:
    matcher = build_matcher(
        "abc", "true", LONG_SECRET, "48213", "-7.5", SecretValue(b"login"), SecretValue(b"ok"), names=("login", "ok")
    )
    assert matcher.redact_message(text) == expected


def test_redacts_random_secrets_in_random_text() -> None:
    """The secrets and the surrounding text use the same alphabet."""
    rng = sampling.create_rng("secrets in text")
    alphabet = string.ascii_letters + string.digits + "-_.:/+=&%\\\"'\n é<"
    for _ in range(sampling.count(sample=30, full=300)):
        values = ["".join(rng.choices(alphabet, k=rng.randint(12, 60))) for _ in range(10)]
        matcher = build_matcher(*values)
        text = "".join("".join(rng.choices(alphabet, k=rng.randint(0, 9))) + rng.choice(values) for _ in range(20))
        redacted = matcher.redact(text)
        assert not [value for value in values if value in redacted]


@pytest.mark.parametrize(
    ("values", "text"),
    [
        ([f"abcd-{number:04}" for number in range(500)], "abcd " * 500),
        ([f"!?$%&/={chr(0x3000 + number)}" for number in range(500)], "!?$%&/=( " * 300),
        ([f"abcd-xyz-{number:06}" for number in range(500)], "abcd-xyz-abcd " * 500),
        ([f"aaaaaaaaaaaaaaaaaaaa{number:04}" for number in range(500)], "a" * 3000),
    ],
)
def test_redaction_work_does_not_grow_with_shared_prefixes(values: list[str], text: str) -> None:
    few, many = build_matcher(*values[:5]), build_matcher(*values)
    # The first search builds the index.
    assert few.redact(text) == many.redact(text) == text
    assert count_calls(lambda: many.redact(text)) < 1.5 * count_calls(lambda: few.redact(text)) + 50


def test_secret_with_many_parts_is_redacted_whole_and_by_first_parts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(matcher_module, "_MAX_PARTS", 200)
    lines = [f"line {number} of a long table" for number in range(1000)]
    texts = [f"text {number} of a long list" for number in range(1000)]
    requested: set[bytes] = set()

    def placeholder(content: bytes) -> str:
        requested.add(content)
        return "***"

    matcher = SecretMatcher(
        [SecretValue("\n".join(lines).encode()), SecretValue(json.dumps(texts).encode())], (), placeholder
    )
    assert len(requested) < 500
    assert matcher.redact("\n".join(lines)) == "***"
    assert matcher.redact(lines[0]) == matcher.redact(lines[199]) == matcher.redact(texts[199]) == "***"


@pytest.mark.long
def test_redacts_many_secrets_in_long_text_quickly() -> None:
    rng = random.Random(5)
    values = [f"{rng.getrandbits(64):016x}" for _ in range(2000)]
    text = " ".join(f"{rng.getrandbits(40):x}" for _ in range(100_000))
    start = time.process_time()
    assert build_matcher(*values).redact(f"{text} {values[7]}") == f"{text} <{values[7][:3]}>"
    # This takes about 0.3 s of CPU time. A single regular expression for all encodings would take minutes.
    assert time.process_time() - start < 10
