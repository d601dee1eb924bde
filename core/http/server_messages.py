"""Extract, redact and quote the untrusted error messages that servers send."""

from __future__ import annotations

import base64
import binascii
from collections.abc import Collection, Iterator, Mapping
from http import HTTPStatus
from typing import Any, Final

import msgspec

from lockwarden.core.values.go_addresses import percent_decoded
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.late_patterns import LatePattern

LONGEST: Final = 300
_NOTHING_MORE: Final = frozenset({"not found", "404 not found", "404", "404 page not found"})
_MOST: Final = 5
_UNMISTAKABLE: Final = 16
"""Tokens are longer than this."""
_PARTS: Final = ("code", "title", "detail", "message")
WITHHELD: Final = "(redacted because it contained the request's credentials)"
_USER: Final = LatePattern(r"(?<=://)[^\s/?#@]*@")
_QUERY: Final = LatePattern(r"[?#]\S*=\S*")


class _Refusal(msgspec.Struct):
    errors: Any = None
    error: Any = None
    message: Any = None


def words_in(body: bytes, *, secrets: Collection[str] = (), status: int = 0) -> str:
    """Return the `errors`, `error` or `message` of a JSON body. Empty if missing or only the status phrase.

    A message containing any of `secrets` is withheld. Userinfo and queries are stripped from URLs.
    """
    try:
        parsed = read_json(body, _Refusal)
    except BodyError:
        return ""
    errors = parsed.errors if isinstance(parsed.errors, list) else [parsed.errors, parsed.error, parsed.message]
    messages = (" ".join(text.split()) for error in errors[:_MOST] if (text := _text(error)))
    message = "; ".join(dict.fromkeys(messages))
    if _repeats(message, status):
        return ""
    if holds(message, secrets):
        return WITHHELD
    message = _QUERY.sub("", _USER.sub("", message))
    return message if len(message) <= LONGEST else f"{message[:LONGEST]}…"


def _repeats(words: str, status: int) -> bool:
    status_phrase = next((candidate.phrase for candidate in HTTPStatus if candidate == status), "")
    return words.casefold().removeprefix(str(status)).strip(" .:") in {"", status_phrase.casefold()}


def _text(error: Any) -> str:
    if isinstance(error, str):
        return error
    if not isinstance(error, dict):
        return ""
    return ": ".join(text for name in _PARTS if isinstance(text := error.get(name), str) and text)


def holds(text: str, secrets: Collection[str]) -> bool:
    """Check whether `text` contains any of `secrets`, literally or percent-encoded."""
    decoded_text = percent_decoded(text) if "%" in text else text
    return any(secret in text or secret in decoded_text for secret in secrets)


def quoted(words: str) -> str:
    """Format the server's message, if any, as a suffix for an error."""
    return f" (server message: “{words}”)" if words else ""


def beyond_not_found(words: str) -> str:
    """Return the message unless it only says "not found"."""
    return "" if words.casefold().rstrip(".") in _NOTHING_MORE else words


def unmistakable(secrets: Collection[str]) -> frozenset[str]:
    """Select the secrets that are too long to occur in a text by chance."""
    return frozenset(secret for secret in secrets if len(secret) >= _UNMISTAKABLE)


def secrets_of(headers: Mapping[str, str]) -> frozenset[str]:
    """Return the credentials in the Authorization header, including a decoded Basic password."""
    authorizations = (value for name, value in headers.items() if name.lower() == "authorization")
    return frozenset(secret for value in authorizations for secret in _secrets(value) if secret)


def _secrets(authorization: str) -> Iterator[str]:
    scheme, _, credentials = authorization.partition(" ")
    yield credentials
    if scheme.lower() == "basic":
        try:
            yield base64.b64decode(credentials).decode().partition(":")[2]
        except (binascii.Error, UnicodeDecodeError):
            return
