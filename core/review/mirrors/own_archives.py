"""Compare a mirror's packages with the archives that the team's own pipeline has built."""

from collections.abc import Mapping
from enum import Enum, auto
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.review.mirrors.comparison import MirrorPackage
from lockwarden.core.review.mirrors.groups import GroupKind, PackageDiffs, find_difference
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version


class BuildName(NamedTuple):
    address: ProviderAddress
    version: Version
    platform: Platform


type OwnBuilds = Mapping[BuildName, Hash]
"""The `h1` of each archive's unpacked files. Unlike the `zh`, it survives repackaging."""


class BuildMatch(Enum):
    DIFFERENT = auto()
    NOT_COMPARED = auto()
    SAME = auto()


def name_build(package: MirrorPackage) -> BuildName:
    """A package that can be approved has one platform."""
    entry = package.provider.entry
    return BuildName(entry.address, entry.version, package.platforms[0])


def compare_build(package: MirrorPackage, builds: OwnBuilds) -> BuildMatch:
    own = builds.get(name_build(package))
    served = None if package.on_mirror is None else package.on_mirror.h1_directory
    if own is None or served is None:
        return BuildMatch.NOT_COMPARED
    return BuildMatch.SAME if own == served else BuildMatch.DIFFERENT


def stays_selected(package: MirrorPackage, builds: OwnBuilds, diffs: PackageDiffs) -> bool:
    """A user who names their builds approves no executable but those and the publisher's."""
    if compare_build(package, builds) is BuildMatch.SAME:
        return True
    # An earlier approval says nothing about the executable. Nor does a comparison of the files that has not finished.
    undecided, diff = replace(package, approved=False, due=None), diffs.get(package.identity)
    difference = find_difference(undecided, {} if diff is None else {undecided.identity: diff})
    return difference.kind in {GroupKind.REPACKAGED, GroupKind.OTHER_FILES}
