"""Invariant checks for fuzz targets."""


class InvariantError(AssertionError):
    """A fuzz input violated a parser invariant."""


def ensure(condition: object, invariant: str) -> None:
    """Raise InvariantError unless the condition is true."""
    if not condition:
        raise InvariantError(invariant)
