"""Group a mirror's packages by how they differ from the origin's, so that an odd one stands out."""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from enum import IntEnum, auto
from typing import Final, NamedTuple

from lockwarden.core.review.contents.package_diff import FileChange, PackageDiff
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus, PackageIdentity
from lockwarden.core.review.mirrors.differences import summarize_differences
from lockwarden.core.review.mirrors.rejections import Rejection
from lockwarden.core.values.errors import LockwardenError

type PackageDiffs = Mapping[PackageIdentity, PackageDiff | LockwardenError]
"""A package has no entry until its files have been compared."""


class GroupKind(IntEnum):
    """The kinds that need a decision come first, starting with the most serious."""

    REPLACEMENT = auto()
    DENIED = auto()
    WITHDRAWN_OR_OWN = auto()
    OTHER_PLATFORM = auto()
    EXECUTABLE = auto()
    UNKNOWN_FILES = auto()
    """The files differ, and the comparison cannot tell whether the executable is one of them."""
    NOT_AT_ORIGIN = auto()
    IN_HOUSE = auto()
    OTHER_FILES = auto()
    PENDING = auto()
    REPACKAGED = auto()
    RENEWAL = auto()
    REJECTED = auto()
    UNCHECKED = auto()
    WAITING = auto()
    APPROVED = auto()
    IDENTICAL = auto()
    MISSING = auto()


_KINDS_BY_STATUS: Final = {
    MirrorStatus.MIRROR_ONLY: GroupKind.NOT_AT_ORIGIN,
    MirrorStatus.REPACKAGED: GroupKind.REPACKAGED,
    MirrorStatus.REJECTED: GroupKind.REJECTED,
    MirrorStatus.UNCHECKED: GroupKind.UNCHECKED,
    MirrorStatus.WAITING: GroupKind.WAITING,
    MirrorStatus.IDENTICAL: GroupKind.IDENTICAL,
    MirrorStatus.MISSING: GroupKind.MISSING,
}


class ChangedFile(NamedTuple):
    change: FileChange
    path: str


class Difference(NamedTuple):
    kind: GroupKind
    files: tuple[ChangedFile, ...] = ()
    """Only for OTHER_FILES."""
    rejection: Rejection | None = None
    """Only for REJECTED."""


class PackageGroup(NamedTuple):
    difference: Difference
    packages: Sequence[MirrorPackage]


def count_packages(packages: Iterable[MirrorPackage]) -> int:
    """One result can stand for several platforms, if the mirror lacks them or did not respond."""
    return sum(len(package.platforms) or 1 for package in packages)


def find_difference(package: MirrorPackage, diffs: PackageDiffs) -> Difference:
    # A new build must stand out from those that the team has reviewed before.
    if package.only_renews:
        return Difference(GroupKind.RENEWAL)
    if package.approved and package.locked:
        return Difference(GroupKind.APPROVED)
    if package.may_be_withdrawn:
        return Difference(GroupKind.WITHDRAWN_OR_OWN)
    if package.status is MirrorStatus.MIRROR_ONLY and package.provider.is_in_house:
        return Difference(GroupKind.IN_HOUSE)
    if package.status is not MirrorStatus.DIFFERENT:
        return Difference(_KINDS_BY_STATUS[package.status], rejection=package.rejection)
    if package.is_for_other_platform:
        return Difference(GroupKind.OTHER_PLATFORM)

    diff = diffs.get(package.identity)
    if diff is None:
        return Difference(GroupKind.PENDING)
    if isinstance(diff, LockwardenError):
        return Difference(GroupKind.UNKNOWN_FILES)
    changes_executable = summarize_differences(diff).changes_executable
    if changes_executable:
        return Difference(GroupKind.EXECUTABLE)
    # The two `h1` differ, so an empty diff has missed something.
    if changes_executable is None or not diff.files:
        return Difference(GroupKind.UNKNOWN_FILES)
    return Difference(GroupKind.OTHER_FILES, tuple(ChangedFile(file.change, file.path) for file in diff.files))


def group_packages(packages: Iterable[MirrorPackage], diffs: PackageDiffs) -> list[PackageGroup]:
    """Return the groups in the order of their kinds. Within a kind, the smallest group comes first.

    A possible replacement or a denied package is also in the group of its difference, so neither fact hides the other.
    """
    members: dict[Difference, list[MirrorPackage]] = {}
    for package in packages:
        members.setdefault(_mask_release(find_difference(package, diffs), package), []).append(package)
        if package.doubt:
            members.setdefault(Difference(GroupKind.REPLACEMENT), []).append(package)
        if package.denial:
            members.setdefault(Difference(GroupKind.DENIED), []).append(package)

    # A long list of files gets cut, so it starts with those that set the group apart.
    frequency = Counter(file for difference in members for file in difference.files)
    groups = []
    for difference, own in members.items():
        rarest_first = tuple(sorted(difference.files, key=lambda file: frequency[file]))
        groups.append(PackageGroup(difference._replace(files=rarest_first), own))
    return sorted(groups, key=lambda group: (group.difference.kind, len(group.packages)))


def remove_repeats(groups: Iterable[PackageGroup]) -> list[PackageGroup]:
    """Keep each package only in its first group, so that the counts add up."""
    seen: set[PackageIdentity] = set()
    distinct = []
    for difference, packages in groups:
        if own := [package for package in packages if package.identity not in seen]:
            distinct.append(PackageGroup(difference, own))
            seen.update(package.identity for package in own)
    return distinct


def _mask_release(difference: Difference, package: MirrorPackage) -> Difference:
    """Turn `widget_1.2.0.sbom` into `*_*.sbom`. Otherwise such files would give each package a group of its own."""
    if not difference.files:
        return difference
    entry = package.provider.entry
    names = "|".join(re.escape(str(name)) for name in (entry.address.type, *package.platforms))
    pattern = re.compile(f"(?<![A-Za-z])(?:{names})(?![A-Za-z])|{re.escape(str(entry.version))}")
    masked = (ChangedFile(file.change, pattern.sub("*", file.path)) for file in difference.files)
    return Difference(difference.kind, tuple(sorted(masked, key=lambda file: file.path)))
