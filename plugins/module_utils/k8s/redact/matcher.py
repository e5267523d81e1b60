"""Find known secret values in strings, either literally or base64-encoded, URL-encoded or JSON-escaped.

Values of 12 or more characters match anywhere. Shorter values match only as whole words: `admin` matches in
`user=admin;` but not in `administrator`. Long lines, long JSON strings and inline credentials within a value are also
matched separately.

These values are too ambiguous to match:

- Values shorter than 4 characters, and short or repetitive punctuation.
- Keywords such as `true` and `none`, and numbers of up to 5 digits, which are usually ports.
- The names and namespaces of the add-on's objects.
- Values that are stored only under keys such as `username` or `host`.
"""

from __future__ import annotations

import base64
import contextlib
import json
import re
from bisect import bisect_left
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from itertools import islice
from typing import Any
from urllib.parse import quote, quote_plus

from .index import MIN_SUBSTRING_LENGTH, Span, SubstringIndex, WholeWordIndex

MIN_SECRET_LENGTH = 4
"""The minimum length of a redacted value. Replacing every `a` would garble the output and reveal the value."""

SECRET_NAME_PATTERN = re.compile(
    r"pass|pwd|secret|token|key|credential|auth|cookie|private|cert|salt|dsn|webhook", re.IGNORECASE
)
"""Words that mark a key, variable or header as possibly secret. The stricter patterns below match subsets."""

_CREDENTIAL_WORDS = (
    r"password|passwd|passphrase|pwd|token|secret|credentials?|(?:api|secret|access|private|encryption)[_-]?key"
)
_CREDENTIAL_NAME = re.compile(
    rf"({_CREDENTIAL_WORDS}|pass|passwords|tokens|salt|dsn|webhook[_-]?url"
    r"|(app|auth|licen[sc]e|master|signing)[_-]?key)([_.-]?value)?$",
    re.IGNORECASE,
)
# Do not add `auth`: in `authorization:\n  credentials: x`, the inner key would be taken for the value.
INLINE_CREDENTIAL_PATTERN = re.compile(
    rf"""://[^\s/:@]*:([^\s/@]+)@|(?:{_CREDENTIAL_WORDS})["']?\s*[:=]\s*["']?([^\s"',;]+)""", re.IGNORECASE
)
"""The password in a URL (group 1), or the value of a setting such as `token=...` (group 2)."""

_MIN_LINE_LENGTH = 20
_MIN_NUMBER_LENGTH = 6
_MIN_PUNCTUATION_LENGTH = 8
_MIN_DISTINCT_PUNCTUATION = 4
_MAX_ESCAPED_LENGTH = 16_384
_MAX_PARTS = 2000  # More than any key file or service account file contains.
_MAX_FRAGMENT_LENGTH = 700
# Short strings repeat across manifests and on both sides of a diff, so their results are cached.
_MAX_CACHED_LENGTH = 200
_MAX_CACHE_SIZE = 50_000

_KEYWORDS = frozenset(
    {"true", "false", "null", "none", "nil", "yes", "no", "on", "off", "enabled", "disabled", "default"}
)
_PUBLIC_KEY_SUFFIXES = frozenset(
    {"user", "username", "login", "host", "hostname", "port", "database", "dbname", "namespace", "region", "project"}
    | {"type", "engine", "sslmode"}
)
_WORD_IN_KEY = re.compile(r"[A-Z]?[a-z0-9]+|[A-Z0-9]+")
_PERCENT_ESCAPE = re.compile(r"%[0-9A-F]{2}")
# The lookahead tries every quote as an opening one, because an apostrophe or a joined message breaks the pairing.
_QUOTED = re.compile(r"(?<!\\)(?=\"((?:[^\"\\]|\\.)*)\"|'([^']*)')")
_ELLIPSIS = re.compile(r"([|\"]*)(?:…|\.\.\.)([|\"]*)")
# Matches `Invalid value: 48213` (validation) and `got &value.valueUnstructured{Value:48213}` (server-side apply).
_INVALID_NUMBER = re.compile(
    r"((?:Invalid value: |\bgot )(?:&?[\w.]*\{(?:Value:)?)?)"
    r"(-?[0-9]++(?:\.[0-9]++)?+(?:[eE][-+]?[0-9]++)?+)(?![\w.]*\w)"
)


def is_secret_name(name: str, *, strict: bool = False) -> bool:
    """Return True if a key, variable or header with this name might hold a secret.

    By default, the match is broad, which is safer for redaction. Use `strict` where a false positive changes the
    result: the name must then end in a credential word, so `rootPassword` matches but `secretName` and `key` do not.
    """
    return bool((_CREDENTIAL_NAME if strict else SECRET_NAME_PATTERN).search(name))


@dataclass(frozen=True, slots=True)
class SecretValue:
    """A value to redact.

    Binary content is matched only as base64. A value with `is_public` set is redacted only in API server messages.
    """

    content: bytes
    is_public: bool = False

    @classmethod
    def from_entry(cls, content: bytes, key: str) -> SecretValue:
        """Create a value that is public if its key ends in a word such as `user` or `host`."""
        words = _WORD_IN_KEY.findall(key)
        return cls(content, bool(words) and words[-1].lower() in _PUBLIC_KEY_SUFFIXES)


class SecretMatcher:
    """Matcher that replaces known secrets with placeholders, except secrets that equal one of `public_names`."""

    def __init__(
        self, secrets: Iterable[SecretValue], public_names: Iterable[str], get_placeholder: Callable[[bytes], str]
    ) -> None:
        self.secrets = frozenset(secrets)
        self.public_names = frozenset(public_names)
        self._get_placeholder = get_placeholder
        self._placeholders: dict[str, str] = {}
        self._quoted_placeholders: dict[str, str] = {}
        self._substrings = SubstringIndex()
        self._words = WholeWordIndex()
        self._message_words = WholeWordIndex()
        self._cache: dict[str, str] = {}
        ordered = sorted(self.secrets, key=lambda secret: secret.content)
        for secret in ordered:
            self._add_message_needles(secret.content)
        parts = sorted({part for secret in ordered if not secret.is_public for part in _split_parts(secret.content)})
        parts = [part for part in parts if _is_distinctive(part, self.public_names)]
        # Add literal values first, so that a literal takes precedence over an identical encoding of another value.
        for part in parts:
            if (text := _decode_utf8(part)) is not None:
                self._add_needle(text, get_placeholder(part))
        for part in parts:
            for encoding in _list_encodings(part):
                self._add_needle(encoding, get_placeholder(part))

    def with_secrets(self, secrets: Collection[SecretValue], public_names: Collection[str]) -> SecretMatcher:
        """Return a matcher with these secrets and public names added, or this matcher if nothing is new."""
        if self.secrets.issuperset(secrets) and self.public_names.issuperset(public_names):
            return self
        return SecretMatcher(self.secrets.union(secrets), self.public_names.union(public_names), self._get_placeholder)

    def redact(self, text: str) -> str:
        """Replace the known secrets in a string with their placeholders."""
        if len(text) > _MAX_CACHED_LENGTH:
            return _replace_spans(text, self._find_spans(text))
        if text not in self._cache:
            if len(self._cache) > _MAX_CACHE_SIZE:
                self._cache.clear()
            self._cache[text] = _replace_spans(text, self._find_spans(text))
        return self._cache[text]

    def redact_key(self, key: str) -> str:
        """Redact long secrets in a map key. A short match in a key is usually an ordinary field name."""
        return _replace_spans(key, list(self._substrings.find_spans(key)))

    def redact_number(self, number: float) -> float | str:
        """Return a placeholder if the number equals a secret, or else the number."""
        text = json.dumps(number)
        return self._placeholders.get(text, number) if len(text) >= _MIN_NUMBER_LENGTH else number

    def redact_message(self, text: str) -> str:
        """Redact an API server message, including quoted values of any length, truncated values and short base64."""
        text = _INVALID_NUMBER.sub(lambda match: match[1] + self._quoted_placeholders.get(match[2], match[2]), text)
        finders = (
            self._find_quoted_spans,
            self._find_spans,
            self._message_words.find_spans,
            self._find_truncated_spans,
        )
        return _replace_spans(text, [span for find in finders for span in find(text)])

    def _find_quoted_spans(self, text: str) -> Iterator[Span]:
        for match in _QUOTED.finditer(text):
            group = 1 if match[1] is not None else 2
            if placeholder := self._quoted_placeholders.get(match[group]):
                yield match.start(group), match.end(group), placeholder

    def _add_message_needles(self, content: bytes) -> None:
        text = _decode_utf8(content)
        placeholder = self._get_placeholder(content)
        if text and text not in self.public_names:
            for needle in (text, json.dumps(text)[1:-1], json.dumps(text, ensure_ascii=False)[1:-1]):
                self._quoted_placeholders.setdefault(needle, placeholder)
        encoded = base64.b64encode(content).decode()
        if content:
            self._quoted_placeholders.setdefault(encoded, placeholder)
        if text not in self.public_names:
            for needle in (encoded, encoded.rstrip("=")):
                if MIN_SECRET_LENGTH <= len(needle) < MIN_SUBSTRING_LENGTH:
                    self._message_words.add(needle, placeholder)

    def _add_needle(self, needle: str, placeholder: str) -> None:
        if len(needle) >= MIN_SECRET_LENGTH and needle not in self._placeholders:
            self._placeholders[needle] = placeholder
            (self._substrings if len(needle) >= MIN_SUBSTRING_LENGTH else self._words).add(needle, placeholder)

    def _find_spans(self, text: str) -> list[Span]:
        return [*self._substrings.find_spans(text), *self._words.find_spans(text)]

    @cached_property
    def _prefixes(self) -> list[tuple[str, str]]:
        return sorted({needle[:_MAX_FRAGMENT_LENGTH]: value for needle, value in self._placeholders.items()}.items())

    @cached_property
    def _reversed_suffixes(self) -> list[tuple[str, str]]:
        stop = -_MAX_FRAGMENT_LENGTH - 1
        return sorted({needle[:stop:-1]: value for needle, value in self._placeholders.items()}.items())

    def _find_truncated_spans(self, text: str) -> Iterator[Span]:
        """Yield the fragments of secrets that remain on either side of an ellipsis."""
        for ellipsis in _ELLIPSIS.finditer(text):
            start, end = ellipsis.span()
            if fragment := _match_fragment(text[max(0, start - _MAX_FRAGMENT_LENGTH) : start], self._prefixes):
                yield start - fragment[0], start, fragment[1]
            if fragment := _match_fragment(text[end : end + _MAX_FRAGMENT_LENGTH][::-1], self._reversed_suffixes):
                yield end, end + fragment[0], fragment[1]


def _match_fragment(text: str, needles: list[tuple[str, str]]) -> tuple[int, str] | None:
    """Return the length and placeholder of the longest suffix of the text that starts one of the sorted needles."""
    for length in range(len(text), MIN_SECRET_LENGTH - 1, -1):
        suffix = text[-length:]
        index = bisect_left(needles, (suffix, ""))
        if index < len(needles) and needles[index][0].startswith(suffix):
            return length, needles[index][1]
    return None


def _replace_spans(text: str, spans: list[Span]) -> str:
    """Replace each span with its placeholder. Overlapping spans are removed completely."""
    if not spans:
        return text
    parts, position = [], 0
    for start, end, placeholder in sorted(spans, key=lambda span: (span[0], -span[1])):
        if end > position:
            parts += [text[position:start], placeholder]
            position = end
    return "".join((*parts, text[position:]))


def _decode_utf8(content: bytes) -> str | None:
    try:
        return content.decode()
    except UnicodeDecodeError:
        return None


def _is_distinctive(content: bytes, public_names: frozenset[str]) -> bool:
    text = _decode_utf8(content)
    if text is None:
        return len(content) >= MIN_SECRET_LENGTH
    if len(text) < MIN_SECRET_LENGTH or text.lower() in _KEYWORDS or text in public_names:
        return False
    if text.lstrip("+-").isdecimal():
        return len(text.lstrip("+-")) >= _MIN_NUMBER_LENGTH
    if any(map(str.isalnum, text)):
        return True
    return len(text) >= _MIN_PUNCTUATION_LENGTH and len(set(text)) >= _MIN_DISTINCT_PUNCTUATION


def _split_parts(content: bytes) -> Iterator[bytes]:
    """Yield the value, then up to `_MAX_PARTS` each of its long lines, long JSON strings and inline credentials."""
    yield content
    text = _decode_utf8(content)
    if text is None:
        return
    yield text.strip().encode()
    lines = text.splitlines()
    if len(lines) > 1:
        yield from islice(_find_long_lines(lines), _MAX_PARTS)
    if text.lstrip()[:1] in ("{", "["):
        with contextlib.suppress(ValueError, RecursionError):
            yield from islice(_find_long_strings(json.loads(text), ""), _MAX_PARTS)
    for match in islice(INLINE_CREDENTIAL_PATTERN.finditer(text), _MAX_PARTS):
        yield (match[1] or match[2]).encode()


def _find_long_lines(lines: list[str]) -> Iterator[bytes]:
    for line in map(str.strip, lines):
        # PEM headers and footers are not secret.
        if len(line) >= _MIN_LINE_LENGTH and not line.startswith("-----"):
            yield line.encode()


def _find_long_strings(value: Any, key: str) -> Iterator[bytes]:
    if isinstance(value, dict):
        for name, item in value.items():
            yield from _find_long_strings(item, name)
    elif isinstance(value, list):
        for item in value:
            yield from _find_long_strings(item, key)
    elif isinstance(value, str) and len(value) >= MIN_SUBSTRING_LENGTH:
        secret = SecretValue.from_entry(value.encode("utf-8", "replace"), key)
        if not secret.is_public:
            yield secret.content


def _list_encodings(content: bytes) -> Iterator[str]:
    text = _decode_utf8(content)
    if text is not None and len(text) <= _MAX_ESCAPED_LENGTH:
        json_escaped = json.dumps(text, ensure_ascii=False)[1:-1]
        yield json_escaped
        yield json.dumps(text)[1:-1]
        # Go's JSON encoder also escapes HTML characters.
        yield json_escaped.replace("<", "\\u003c").replace(">", "\\u003e").replace("&", "\\u0026")
        for url_encoded in (quote(text, ""), quote(text), quote_plus(text), quote(text, "$&+,;=")):
            yield url_encoded
            yield _PERCENT_ESCAPE.sub(lambda match: match[0].lower(), url_encoded)
    for encode in (base64.b64encode, base64.urlsafe_b64encode):
        encoded = encode(content).decode()
        yield encoded
        yield encoded.rstrip("=")
        # A value has three possible alignments in longer base64 data. Drop characters that depend on adjacent bytes.
        for offset in range(3):
            shifted = encode(bytes(offset) + content + b"\0\0").decode()
            inner = shifted[-(-offset * 8 // 6) : (offset + len(content)) * 8 // 6]
            if len(inner) >= MIN_SUBSTRING_LENGTH:
                yield inner
