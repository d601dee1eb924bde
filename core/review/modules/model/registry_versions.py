"""Select a registry module's version as Terraform and OpenTofu do.

Unlike provider versions, these may have a `v` prefix and any number of segments, and `~> 1` has no upper bound. A
pre-release matches only an exact constraint. Follows hashicorp/go-version and OpenTofu's
`internal/initwd/module_install.go`.
"""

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
_VERSION_PATTERN: Final = re.compile(_VERSION)
_TERM: Final = re.compile(rf"\s*(?P<operator>=|!=|>=|<=|~>|>|<|)\s*{_VERSION}\s*")
_PLAIN_RELEASE: Final = re.compile(r"[0-9]{1,18}(?:\.[0-9]{1,18}){2}")
MAX_VERSION_LENGTH: Final = 1_000
_MIN_SEGMENTS: Final = 3


class ModuleVersion(Struct, frozen=True, kw_only=True):
    """A module version in go-version syntax."""

    numbers: tuple[int, ...]
    """Padded to at least three segments."""
    precision: int
    """The number of segments before padding."""
    prerelease: str = ""
    metadata: str = ""
    """Includes the leading `+`."""

    def __str__(self) -> str:
        return f"{'.'.join(map(str, self.numbers))}{f'-{self.prerelease}' if self.prerelease else ''}{self.metadata}"


def select_newest_version(versions: Iterable[str], constraint: str) -> ModuleVersion | None:
    """Return the newest version that satisfies `constraint`, ignoring invalid versions."""
    matches = (_VERSION_PATTERN.fullmatch(version) for version in versions if len(version) <= MAX_VERSION_LENGTH)
    available = [_parse_version(match) for match in matches if match is not None]
    requirements = _parse_constraint(constraint)
    if requirements is None:
        return None
    candidates = [version for version in available if _satisfies(version, requirements)]
    return max(candidates, key=lambda version: version.numbers, default=None)


def is_replaced_by_init(installed: str, constraint: str) -> bool:
    """Return whether `init` is sure to replace this version. It keeps some pre-releases that it would not select."""
    if not _PLAIN_RELEASE.fullmatch(installed) or _parse_constraint(constraint) is None:
        return False
    return select_newest_version([installed], constraint) is None


def _parse_constraint(constraint: str) -> list[tuple[str, ModuleVersion]] | None:
    """Return each term's operator and version, or None if the constraint is invalid."""
    if len(constraint) > MAX_VERSION_LENGTH:
        return None
    if not constraint.strip():
        return []
    requirements = []
    for term in constraint.split(","):
        match = _TERM.fullmatch(term)
        if match is None:
            return None
        requirements.append((match["operator"], _parse_version(match)))
    return requirements


def _parse_version(match: re.Match[str]) -> ModuleVersion:
    numbers = tuple(int(segment) for segment in match["numbers"].split("."))
    return ModuleVersion(
        numbers=numbers + (0,) * (_MIN_SEGMENTS - len(numbers)),
        precision=len(numbers),
        prerelease=match["dashed"] or match["lettered"] or "",
        metadata=match["metadata"] or "",
    )


def _satisfies(version: ModuleVersion, terms: list[tuple[str, ModuleVersion]]) -> bool:
    if version.prerelease:
        return len(terms) == 1 and terms[0][0] in {"", "="} and _is_equal(version, terms[0][1])
    return all(_satisfies_term(version, operator, boundary) for operator, boundary in terms)


def _is_equal(left: ModuleVersion, right: ModuleVersion) -> bool:
    return _compare(left, right) == 0 and left.prerelease == right.prerelease


def _compare(left: ModuleVersion, right: ModuleVersion) -> int:
    """Compare numeric segments, padding with zeros. Return -1, 0 or 1."""
    for left_segment, right_segment in zip_longest(left.numbers, right.numbers, fillvalue=0):
        if left_segment != right_segment:
            return 1 if left_segment > right_segment else -1
    return 0


def _satisfies_term(version: ModuleVersion, operator: str, boundary: ModuleVersion) -> bool:
    """Check a stable version against one term. It sorts after its own pre-releases."""
    order = _compare(version, boundary)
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
            return (after or equal) and _is_within_pessimistic_bound(version, boundary)


def _is_within_pessimistic_bound(version: ModuleVersion, boundary: ModuleVersion) -> bool:
    """Check the upper bound of `~>`: only the last written segment may differ."""
    if boundary.prerelease or len(boundary.numbers) > len(version.numbers):
        return False
    prefix_length = boundary.precision - 1
    last = len(boundary.numbers) - 1
    return (
        version.numbers[:prefix_length] == boundary.numbers[:prefix_length]
        and boundary.numbers[last] <= version.numbers[last]
    )
