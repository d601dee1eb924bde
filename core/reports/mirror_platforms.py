"""Find the platforms on which the roots can install from a filled mirror, and what the other platforms lack."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import PackageFacts
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.mirrors.installation import is_accepted_by_init
from lockwarden.core.review.mirrors.roots import lacks_requirement
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.core.values.platforms import by_popularity

PackageKey = tuple[ProviderAddress, Version, Platform]


class MirrorContents(Struct, frozen=True, kw_only=True):
    """The packages of the locked releases in a filled mirror."""

    usable: Mapping[PackageKey, Sequence[PackageFacts]]
    """Every copy of each package that was verified, or that is locked and could not be checked."""
    failed: Mapping[PackageKey, Collection[str]]
    """The lock files for which a package did not pass, although `init` installs it."""


class LockedUse(Struct, frozen=True, kw_only=True):
    """A release, and some of the lock files that have it."""

    provider: ProviderAddress
    version: Version
    paths: tuple[str, ...]


class PlatformStatus(Struct, frozen=True, kw_only=True):
    platform: Platform
    missing: tuple[LockedUse, ...]
    """The mirror has no package that these lock files accept."""
    failed: tuple[LockedUse, ...]
    """The mirror has a package that these lock files accept, but it did not pass."""


def check_platforms(
    reviews: Sequence[Review], platforms: Iterable[Platform], contents: MirrorContents
) -> Iterator[PlatformStatus]:
    """Compare every entry with the mirror. An entry can accept a package that was copied for another lock file."""
    for platform in sorted(platforms, key=by_popularity):
        missing, failed = [], []
        for review in reviews:
            path = review.lock_file.path
            for entry in review.lock_file.entries:
                key = entry.address, entry.version, platform
                if path in contents.failed.get(key, ()):
                    failed.append((entry, path))
                elif not _can_install(entry, contents.usable.get(key, ())):
                    missing.append((entry, path))
        yield PlatformStatus(platform=platform, missing=_group_by_release(missing), failed=_group_by_release(failed))


def _can_install(entry: LockedProvider, copies: Sequence[PackageFacts]) -> bool:
    # A server offers the archive, but `init` prefers an unpacked copy in a directory. The mirror must work as both.
    return bool(copies) and all(is_accepted_by_init(entry, copy) for copy in copies)


def _group_by_release(entries: Iterable[tuple[LockedProvider, str]]) -> tuple[LockedUse, ...]:
    paths: defaultdict[tuple[ProviderAddress, Version], list[str]] = defaultdict(list)
    for entry, path in entries:
        paths[entry.address, entry.version].append(path)
    return tuple(
        LockedUse(provider=address, version=version, paths=tuple(names)) for (address, version), names in paths.items()
    )


def list_unlocked_paths(run: RunResult) -> tuple[str, ...]:
    """Return a path for each root that needs providers which no readable lock file has, whatever the platform."""
    incomplete = (file for file in run.files if file.review is None or lacks_requirement(file.review))
    unlocked = (root for root in run.unlocked_roots if not root.needs_no_lock_file)
    return tuple(file.path for file in (*incomplete, *unlocked))
