"""Extract, redact and quote the untrusted error messages that servers send."""

import base64
import binascii
import re
from collections.abc import Collection, Iterator, Mapping
from http import HTTPStatus
from typing import Any, Final
from urllib.parse import parse_qsl

import msgspec

from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.urls.go_addresses import percent_decode
from lockwarden.core.values.urls.path_secrets import PLACEHOLDER
from lockwarden.core.values.urls.tokens import hide_quoted_tokens, list_url_tokens

MAX_SERVER_MESSAGE_LENGTH: Final = 300
_GENERIC_NOT_FOUND: Final = frozenset({"not found", "404 not found", "404", "404 page not found"})
_MAX_ERRORS: Final = 5
_MIN_DISTINCTIVE_LENGTH: Final = 16
"""Tokens are longer than this."""
_ERROR_FIELDS: Final = ("code", "title", "detail", "message")
WITHHELD: Final = "(redacted because it contained the request's credentials)"
_USER: Final = LazyPattern(r"(?<=://)[^\s/?#@]*@")
_QUERY: Final = LazyPattern(r"[?#]\S*=\S*")
_SECRET_NAME: Final = LazyPattern(r"(?i)sig|token|secret|pass|key|cred|auth|policy|session|code|jwt")
_RANDOM: Final = LazyPattern(r"[A-Za-z0-9+/=_-]{20,}\Z")
MIN_SECRET_LENGTH: Final = 8
"""Shorter strings would match by accident."""


class _ErrorBody(msgspec.Struct):
    errors: Any = None
    error: Any = None
    message: Any = None


def extract_server_message(body: bytes, *, secrets: Collection[str] = (), status: int = 0, url: str = "") -> str:
    """Return the `errors`, `error` or `message` of a JSON body. Empty if missing or only the status phrase.

    A message containing any of `secrets` is withheld. Userinfo, queries and path secrets are stripped from URLs.
    A message that still contains the signature of the requested `url` is also withheld.
    """
    try:
        parsed = read_json(body, _ErrorBody)
    except BodyError:
        return ""
    errors = parsed.errors if isinstance(parsed.errors, list) else [parsed.errors, parsed.error, parsed.message]
    messages = (" ".join(text.split()) for error in errors[:_MAX_ERRORS] if (text := _format_error(error)))
    message = "; ".join(dict.fromkeys(messages))
    if _is_status_phrase(message, status):
        return ""
    if contains_secret(message, secrets):
        return WITHHELD
    message = hide_quoted_tokens(_QUERY.sub("", _USER.sub("", message)))
    if contains_secret(message, extract_query_secrets(url)):
        return WITHHELD
    # A mirror can also echo the token from its URL's path on its own, as in "token TOKEN expired".
    for token in sorted(list_url_tokens(url.partition("?")[0]), key=len, reverse=True):
        if len(token) >= MIN_SECRET_LENGTH:
            message = message.replace(token, PLACEHOLDER)
    return message if len(message) <= MAX_SERVER_MESSAGE_LENGTH else f"{message[:MAX_SERVER_MESSAGE_LENGTH]}…"


def _is_status_phrase(message: str, status: int) -> bool:
    status_phrase = next((candidate.phrase for candidate in HTTPStatus if candidate == status), "")
    return message.casefold().removeprefix(str(status)).strip(" .:") in {"", status_phrase.casefold()}


def _format_error(error: Any) -> str:
    if isinstance(error, str):
        return error
    if not isinstance(error, dict):
        return ""
    return ": ".join(text for name in _ERROR_FIELDS if isinstance(text := error.get(name), str) and text)


def contains_secret(text: str, secrets: Collection[str]) -> bool:
    """Check whether `text` contains any of `secrets`, literally or percent-encoded."""
    decoded_text = percent_decode(text) if "%" in text else text
    return any(secret in text or secret in decoded_text for secret in secrets)


def quote_server_message(message: str) -> str:
    """Format the server's message, if any, as a suffix for an error."""
    return f" (server message: “{message}”)" if message else ""


def drop_generic_not_found(message: str) -> str:
    """Return the message unless it only says "not found"."""
    return "" if message.casefold().rstrip(".") in _GENERIC_NOT_FOUND else message


def select_distinctive_secrets(secrets: Collection[str]) -> frozenset[str]:
    """Select the secrets that are too long to occur in a text by chance."""
    return frozenset(secret for secret in secrets if len(secret) >= _MIN_DISTINCTIVE_LENGTH)


def select_unusual_secrets(secrets: Collection[str]) -> frozenset[str]:
    """Add to the distinctive secrets the shorter ones that have a digit. A word such as `terraform` is left out."""
    with_digits = (secret for secret in secrets if any(map(str.isdigit, secret)))
    return select_distinctive_secrets(secrets) | {secret for secret in with_digits if len(secret) >= MIN_SECRET_LENGTH}


def extract_secrets(headers: Mapping[str, str]) -> frozenset[str]:
    """Return the credentials in the Authorization header, including a decoded Basic password."""
    authorizations = (value for name, value in headers.items() if name.lower() == "authorization")
    return frozenset(secret for value in authorizations for secret in _iter_secrets(value) if secret)


def _iter_secrets(authorization: str) -> Iterator[str]:
    scheme, _, credentials = authorization.partition(" ")
    yield credentials
    if scheme.lower() == "basic":
        try:
            user, _, password = base64.b64decode(credentials).decode().partition(":")
        except binascii.Error, UnicodeDecodeError:
            return
        yield password or user  # Some servers take a token as the username.


def extract_query_secrets(url: str) -> frozenset[str]:
    """Return the URL's query, and its values that look secret, such as a link's signature.

    Other values are excluded because they also occur in public text such as file names.
    """
    query = url.partition("?")[2].partition("#")[0]
    values = (value for name, value in parse_qsl(query) if _SECRET_NAME.search(name) or _looks_random(value))
    return frozenset(secret for secret in (query, *values) if len(secret) >= MIN_SECRET_LENGTH)


def _looks_random(value: str) -> bool:
    return _RANDOM.match(value) is not None and all(re.search(kind, value) for kind in ("[0-9]", "[a-z]", "[A-Z]"))
