"""The rows of the list of a mirror's packages."""

from typing import Final, NamedTuple

from lockwarden.core.review.mirrors.comparison import MirrorPackage
from lockwarden.core.review.mirrors.groups import GroupKind, find_difference
from lockwarden.tui.mirrors.state import MirrorReview

_MAX_UNFOLDED: Final = 4
"""More identical packages than this would bury the ones that need a decision."""


class FoldedPackages(NamedTuple):
    """One row for the packages that are identical to the origin registry's."""

    packages: tuple[MirrorPackage, ...]


type PackageRow = MirrorPackage | FoldedPackages


def list_rows(review: MirrorReview) -> list[PackageRow]:
    """The folded row takes the place of its first package."""
    folded = tuple(package for package in review.packages if _can_fold(review, package))
    if review.lists_identical or len(folded) <= _MAX_UNFOLDED:
        return list(review.packages)
    rows: list[PackageRow] = []
    for package in review.packages:
        if package is folded[0]:
            rows.append(FoldedPackages(folded))
        elif not _can_fold(review, package):
            rows.append(package)
    return rows


def _can_fold(review: MirrorReview, package: MirrorPackage) -> bool:
    is_identical = find_difference(package, review.diffs).kind is GroupKind.IDENTICAL
    is_marked = bool(package.denial or package.doubt) or package.needs_decision
    return is_identical and not is_marked and not review.is_subject(package)


def find_row(rows: list[PackageRow], wanted: PackageRow) -> int | None:
    """Return the index of the row that has the package, or the first package of a folded row."""
    identity = _list_packages(wanted)[0].identity
    for index, row in enumerate(rows):
        if any(package.identity == identity for package in _list_packages(row)):
            return index
    return None


def _list_packages(row: PackageRow) -> tuple[MirrorPackage, ...]:
    return row.packages if isinstance(row, FoldedPackages) else (row,)
