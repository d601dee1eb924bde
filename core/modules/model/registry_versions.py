"""Select a registry module's version as Terraform and OpenTofu do.

Unlike provider versions, these may have a `v` prefix and any number of segments, and `~> 1` has no upper bound. A
pre-release matches only an exact constraint. Follows hashicorp/go-version and OpenTofu's
`internal/initwd/module_install.go`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import zip_longest
from typing import Final

from msgspec import Struct

_VERSION: Final = (
    r"v?(?P<numbers>[0-9]+(?:\.[0-9]+)*)"
    r"(?:-(?P<dashed>[0-9]+[0-9A-Za-z~-]*(?:\.[0-9A-Za-z~-]+)*)"
    r"|-?(?P<lettered>[A-Za-z~-]+[0-9A-Za-z~-]*(?:\.[0-9A-Za-z~-]+)*))?"
    r"(?P<metadata>\+[0-9A-Za-z~-]+(?:\.[0-9A-Za-z~-]+)*)?"
)
_WHOLE: Final = re.compile(_VERSION)
_TERM: Final = re.compile(rf"\s*(?P<operator>=|!=|>=|<=|~>|>|<|)\s*{_VERSION}\s*")
LONGEST: Final = 1_000
_NUMBERS: Final = 3


class ModuleVersion(Struct, frozen=True, kw_only=True):
    """A module version in go-version syntax."""

    numbers: tuple[int, ...]
    """Padded to at least three segments."""
    said: int
    """The number of segments before padding."""
    prerelease: str = ""
    metadata: str = ""
    """Includes the leading `+`."""

    def __str__(self) -> str:
        """Format the version for a registry request."""
        return f"{'.'.join(map(str, self.numbers))}{f'-{self.prerelease}' if self.prerelease else ''}{self.metadata}"


def newest_version(versions: Iterable[str], constraint: str) -> ModuleVersion | None:
    """Return the newest version that satisfies `constraint`, ignoring invalid versions."""
    matches = (_WHOLE.fullmatch(version) for version in versions if len(version) <= LONGEST)
    available = [_version(match) for match in matches if match is not None]
    terms = [_TERM.fullmatch(term) for term in constraint.split(",")] if constraint.strip() else []
    requirements = [(match["operator"], _version(match)) for match in terms if match is not None]
    if len(requirements) != len(terms) or len(constraint) > LONGEST:
        return None
    candidates = [version for version in available if _fits(version, requirements)]
    return max(candidates, key=lambda version: version.numbers, default=None)


def _version(match: re.Match[str]) -> ModuleVersion:
    numbers = tuple(int(segment) for segment in match["numbers"].split("."))
    return ModuleVersion(
        numbers=numbers + (0,) * (_NUMBERS - len(numbers)),
        said=len(numbers),
        prerelease=match["dashed"] or match["lettered"] or "",
        metadata=match["metadata"] or "",
    )


def _fits(version: ModuleVersion, terms: list[tuple[str, ModuleVersion]]) -> bool:
    if version.prerelease:
        return len(terms) == 1 and terms[0][0] in {"", "="} and _same(version, terms[0][1])
    return all(_holds(version, operator, boundary) for operator, boundary in terms)


def _same(one: ModuleVersion, other: ModuleVersion) -> bool:
    return _compared(one, other) == 0 and one.prerelease == other.prerelease


def _compared(one: ModuleVersion, other: ModuleVersion) -> int:
    """Compare numeric segments, padding with zeros. Return -1, 0 or 1."""
    for left_segment, right_segment in zip_longest(one.numbers, other.numbers, fillvalue=0):
        if left_segment != right_segment:
            return 1 if left_segment > right_segment else -1
    return 0


def _holds(version: ModuleVersion, operator: str, boundary: ModuleVersion) -> bool:
    """Check a stable version against one term. It sorts after its own pre-releases."""
    order = _compared(version, boundary)
    after = order > 0 or (order == 0 and bool(boundary.prerelease))
    equal = order == 0 and not boundary.prerelease
    match operator:
        case "" | "=":
            return equal
        case "!=":
            return not equal
        case ">":
            return after
        case ">=":
            return after or equal
        case "<":
            return not (after or equal)
        case "<=":
            return not after
        case _:
            return (after or equal) and _within(version, boundary)


def _within(version: ModuleVersion, boundary: ModuleVersion) -> bool:
    """Check the upper bound of `~>`: only the last written segment may differ."""
    if boundary.prerelease or len(boundary.numbers) > len(version.numbers):
        return False
    prefix_length = boundary.said - 1
    last = len(boundary.numbers) - 1
    return (
        version.numbers[:prefix_length] == boundary.numbers[:prefix_length]
        and boundary.numbers[last] <= version.numbers[last]
    )
