"""Errors for keys and signatures that cannot be verified."""

from lockwarden.core.values.errors import InputError


class MalformedError(InputError):
    """A key or signature is not in the expected format."""


class UnsupportedError(InputError):
    """A key or signature uses an unsupported type or algorithm."""
