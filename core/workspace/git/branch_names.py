"""Tell from its name whether a branch is long-lived."""

from typing import Final

from lockwarden.core.values.text.late_patterns import LazyPattern

USUAL_DEFAULT_NAMES: Final = ("main", "master")
RARE_DEFAULT_NAMES: Final = ("trunk",)
"""Guessed only if there is no branch with a usual name, either locally or on the remote."""
MAINLINE_NAMES: Final = frozenset({*USUAL_DEFAULT_NAMES, *RARE_DEFAULT_NAMES, "develop"})
_ENVIRONMENT_NAME: Final = LazyPattern(r"dev(elopment)?|stag(e|ing)|prod(uction)?|sandbox|releases?([/-]v?\d.*)?")


def has_long_lived_name(name: str) -> bool:
    """Return whether a branch is named like a mainline, an environment or a release."""
    return name in MAINLINE_NAMES or _ENVIRONMENT_NAME.fullmatch(name) is not None
