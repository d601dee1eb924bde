"""Interpret error responses from OCI registries."""

from __future__ import annotations

from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.http.busy_servers import phrase
from lockwarden.core.http.documents import HttpDocument
from lockwarden.core.http.server_messages import quoted
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.urls import redacted

NOT_FOUND_CODES: Final = frozenset({"NAME_UNKNOWN", "NAME_INVALID"})
"""Error codes that mean the repository does not exist."""
_LONGEST: Final = 200


class RegistryError(Struct, frozen=True, kw_only=True):
    """An untrusted entry from a response's `errors` list."""

    code: str
    message: str


class _Error(msgspec.Struct):
    code: str = ""
    message: str = ""


class _Body(msgspec.Struct):
    errors: list[_Error] = []


def errors_in(body: bytes) -> tuple[RegistryError, ...]:
    """Return the body's `errors`, or nothing if it cannot be parsed."""
    try:
        errors = read_json(body, _Body).errors
    except BodyError:
        return ()
    return tuple(RegistryError(code=error.code[:_LONGEST], message=error.message[:_LONGEST]) for error in errors)


def status_in_words(document: HttpDocument) -> str:
    return sentence(redacted(document.url), document.status, document.said)


def sentence(url: str, status: int, said: str) -> str:
    """Describe a response for an error message. The arguments must already be redacted."""
    return f"{url} returned {status} {phrase(status)}".rstrip() + quoted(said)


def is_not_found(document: HttpDocument) -> bool:
    """Check whether a failed tag listing means that the repository does not exist, using OpenTofu's rule.

    A 404 that lists other errors does not qualify, because it may come from a proxy or a broken registry.
    """
    errors = errors_in(document.body)
    if any(error.code in NOT_FOUND_CODES for error in errors):
        return True
    return document.status == 404 and not errors
