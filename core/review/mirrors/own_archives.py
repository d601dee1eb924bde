"""Compare a mirror's packages with the archives that the team's own pipeline has built."""

from collections.abc import Mapping
from enum import Enum, auto
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.review.mirrors.comparison import MirrorPackage
from lockwarden.core.review.mirrors.groups import GroupKind, PackageDiffs, find_difference
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version


class BuildName(NamedTuple):
    address: ProviderAddress
    version: Version
    platform: Platform | None
    """None asks for the archives of every platform."""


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


def name_builds(provider: ProviderReview, row: HashRow) -> list[BuildName]:
    """No source may know the hash's platform."""
    return [BuildName(provider.address, provider.entry.version, platform) for platform in row.platforms or [None]]


def compare_hash(provider: ProviderReview, row: HashRow, builds: OwnBuilds) -> BuildMatch:
    """A `zh` is compared through the `h1` that was computed from its archive."""
    archives = {row.hash} | _list_archives(row)
    of_package = {row.hash} | {other.hash for other in provider.rows if archives & _list_archives(other)}
    own = {h1 for name, h1 in builds.items() if not row.platforms or name.platform in row.platforms}
    if own & of_package:
        return BuildMatch.SAME
    has_h1 = any(hash_.text.startswith("h1:") for hash_ in of_package)
    return BuildMatch.DIFFERENT if own and has_h1 else BuildMatch.NOT_COMPARED


def _list_archives(row: HashRow) -> set[Hash]:
    return {item.package_zh for item in row.observations if isinstance(item, ComputedLocally) and item.package_zh}


def stays_selected(package: MirrorPackage, builds: OwnBuilds, diffs: PackageDiffs) -> bool:
    """A user who names their builds approves no executable but those and the publisher's."""
    if compare_build(package, builds) is BuildMatch.SAME:
        return True
    # An earlier approval says nothing about the executable. Nor does a comparison of the files that has not finished.
    undecided, diff = replace(package, approved=False, due=None), diffs.get(package.identity)
    difference = find_difference(undecided, {} if diff is None else {undecided.identity: diff})
    return difference.kind in {GroupKind.REPACKAGED, GroupKind.OTHER_FILES}
