"""Invariant checks for fuzz targets."""

from __future__ import annotations


class BrokenPromiseError(AssertionError):
    """A fuzz input violated a parser invariant."""


def promise(kept: object, what: str) -> None:
    """Raise InvariantError unless the condition is true."""
    if not kept:
        raise BrokenPromiseError(what)
