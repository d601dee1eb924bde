"""Interpret error responses from OCI registries."""

from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.sources.http.busy_servers import get_status_phrase
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.server_messages import quote_server_message
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.urls.parsing import redact_url

NOT_FOUND_CODES: Final = frozenset({"NAME_UNKNOWN", "NAME_INVALID"})
"""Error codes that mean the repository does not exist."""
_MAX_FIELD_LENGTH: Final = 200


class RegistryError(Struct, frozen=True, kw_only=True):
    """An untrusted entry from a response's `errors` list."""

    code: str
    message: str


class _Error(msgspec.Struct):
    code: str = ""
    message: str = ""


class _Body(msgspec.Struct):
    errors: list[_Error] = []


def parse_registry_errors(body: bytes) -> tuple[RegistryError, ...]:
    """Return the body's `errors`, or nothing if it cannot be parsed."""
    try:
        errors = read_json(body, _Body).errors
    except BodyError:
        return ()
    return tuple(
        RegistryError(code=error.code[:_MAX_FIELD_LENGTH], message=error.message[:_MAX_FIELD_LENGTH])
        for error in errors
    )


def describe_response(document: HttpDocument) -> str:
    return describe_status(redact_url(document.url), document.status, document.server_message)


def describe_status(url: str, status: int, server_message: str) -> str:
    """Describe a response for an error message. The arguments must already be redacted."""
    return f"{url} returned {status} {get_status_phrase(status)}".rstrip() + quote_server_message(server_message)


def is_not_found(document: HttpDocument) -> bool:
    """Check whether a failed tag listing means that the repository does not exist, using OpenTofu's rule.

    A 404 that lists other errors does not qualify, because it may come from a proxy or a broken registry.
    """
    errors = parse_registry_errors(document.body)
    if any(error.code in NOT_FOUND_CODES for error in errors):
        return True
    return document.status == 404 and not errors
