"""Find the platforms on which the roots can install from a filled mirror, and what the other platforms lack."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec import Struct

from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.mirrors.roots import lacks_requirement
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.platforms import by_popularity

MirroredHashes = Mapping[tuple[ProviderAddress, Version, Platform], frozenset[Hash]]
"""The hashes of each package in the mirror that was verified, or that is locked and could not be checked."""


class MissingRelease(Struct, frozen=True, kw_only=True):
    """A release for which the mirror has no package that these lock files accept."""

    provider: ProviderAddress
    version: Version
    paths: tuple[str, ...]


class PlatformStatus(Struct, frozen=True, kw_only=True):
    platform: Platform
    missing: tuple[MissingRelease, ...]


def check_platforms(
    reviews: Sequence[Review], platforms: Iterable[Platform], mirrored: MirroredHashes
) -> Iterator[PlatformStatus]:
    """Compare every entry with the mirror. An entry can accept a package that was copied for another lock file."""
    for platform in sorted(platforms, key=by_popularity):
        paths: defaultdict[tuple[ProviderAddress, Version], list[str]] = defaultdict(list)
        for review in reviews:
            for entry in review.lock_file.entries:
                if not _can_install(entry, platform, mirrored):
                    paths[entry.address, entry.version].append(review.lock_file.path)
        missing = (
            MissingRelease(provider=address, version=version, paths=tuple(names))
            for (address, version), names in paths.items()
        )
        yield PlatformStatus(platform=platform, missing=tuple(missing))


def _can_install(entry: LockedProvider, platform: Platform, mirrored: MirroredHashes) -> bool:
    hashes = mirrored.get((entry.address, entry.version, platform))
    if hashes is None:
        return False
    # `init` accepts any package for an entry without hashes.
    return not entry.hash_set or not entry.hash_set.isdisjoint(hashes)


def list_unlocked_paths(run: RunResult) -> tuple[str, ...]:
    """Return a path for each root that needs providers which no readable lock file has, whatever the platform."""
    incomplete = (file for file in run.files if file.review is None or lacks_requirement(file.review))
    return tuple(file.path for file in (*incomplete, *run.unlocked_roots))
