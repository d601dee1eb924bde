"""Model of a republished release: the package that the lock file references, and its replacement."""

from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import PackageFacts
from lockwarden.core.review.contents.package_diff import PackageDiff, PackageTree
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.rereleases.download_records import DownloadRecord
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.text.labels import LabelledEnum

MAX_CANDIDATES: Final = 8
"""Number of current packages inspected to find the closest match."""


class PackageRelation(LabelledEnum):
    """How two packages compare."""

    SAME_BYTES = "the same bytes", "identical"
    SAME_CONTENT = "another archive with the same files", "same files in a different archive"
    OTHER_CONTENT = "other files", "different files"

    @classmethod
    def from_hashes(cls, before: Hash, after: Hash, before_h1: Hash | None, after_h1: Hash | None) -> PackageRelation:
        """Compare by `zh`, then by `h1`. An unknown `h1` never matches."""
        if before == after:
            return cls.SAME_BYTES
        return cls.SAME_CONTENT if before_h1 is not None and before_h1 == after_h1 else cls.OTHER_CONTENT


class SameKey(LabelledEnum):
    """Whether the same keys signed both."""

    SAME = "the same key", "the same key"
    OTHER = "another key", "a different key"
    UNKNOWN = "not known by whom", "an unknown key"


class OriginState(Struct, frozen=True, kw_only=True):
    """A state of the release at the origin registry, dated when a run first saw it."""

    on: datetime
    had_old_package: bool
    signers: frozenset[str]


class Rerelease(Struct, frozen=True, kw_only=True):
    """A cached or journaled package that matches a locked hash which is no longer confirmed."""

    address: ProviderAddress
    version: Version
    locked: tuple[Hash, ...]
    """The locked hashes that match the old package."""
    old: Hash
    """The old package's `zh`."""
    new: Hash | None
    """The `zh` of the most similar current package, or None if none is cached."""
    platform: Platform | None = None
    relation: PackageRelation | None = None
    diff: PackageDiff | None = None
    no_diff_reason: str = ""
    served_by: tuple[tuple[str, datetime], ...] = ()
    """Locations that served the old package, and when each last did."""
    states: tuple[OriginState, ...] = ()
    """Oldest first."""
    signers_now: frozenset[str] = frozenset()
    downloads: tuple[DownloadRecord, ...] = ()
    """Backfill journal records for the old package, oldest first."""

    @property
    def same_key(self) -> SameKey:
        """Whether a current signer also signed the old package's release."""
        old_signers = [state.signers for state in self.states if state.had_old_package and state.signers]
        if not old_signers or not self.signers_now:
            return SameKey.UNKNOWN
        return SameKey.SAME if self.signers_now & old_signers[-1] else SameKey.OTHER

    @property
    def last_listed_at(self) -> datetime | None:
        """The date of the latest origin state that had the old package."""
        return next((state.on for state in reversed(self.states) if state.had_old_package), None)

    @property
    def missing_since(self) -> datetime | None:
        """When the old package was first seen to be removed from the origin."""
        seen = False
        for state in self.states:
            if seen and not state.had_old_package:
                return state.on
            seen = seen or state.had_old_package
        return None


class RereleaseCandidate(Struct, frozen=True, kw_only=True):
    """An entry's disowned and unexplained hashes, to look up in the cache."""

    provider: ProviderReview
    hashes: tuple[Hash, ...] = msgspec.field(default=())


def find_rerelease_candidate(provider: ProviderReview) -> RereleaseCandidate | None:
    """Return the hashes that an earlier package of this version might explain, or None."""
    hashes = tuple(row.hash for row in provider.rows if row.locked and row.verdict.is_finding and row.hash.usable)
    return RereleaseCandidate(provider=provider, hashes=hashes) if hashes and provider.audit is not None else None


def get_current_packages(provider: ProviderReview) -> Mapping[Hash, PackageFacts]:
    """Return the origin packages of this audit by `zh`."""
    origin = None if provider.audit is None else provider.audit.origin
    packages = () if origin is None else origin.packages
    return {package.zh: package for package in packages if package.zh is not None and package.zh.scheme == ZH}


def select_nearest_by_size(size: int, packages: Mapping[Hash, PackageFacts]) -> tuple[Hash, ...]:
    """Shortlist packages by archive size, because inspecting a whole release is slow."""
    by_distance = sorted(packages, key=lambda zh: (abs((packages[zh].size or 0) - size), zh))
    return tuple(by_distance[:MAX_CANDIDATES])


def score_similarity(before: PackageTree, after: PackageTree) -> tuple[int, int, int, int]:
    """Return a sortable score. A matching executable format matters most."""
    formats = [{file.program for file in tree.files.values() if file.program} for tree in (before, after)]
    names = before.files.keys() & after.files.keys()
    identical = sum(before.files[name].digest == after.files[name].digest for name in names)
    return (len(formats[0] & formats[1]), identical, len(names), -abs(_sum_sizes(before) - _sum_sizes(after)))


def _sum_sizes(tree: PackageTree) -> int:
    return sum(file.size or 0 for file in tree.files.values())


def find_most_similar(before: PackageTree, candidates: Iterable[tuple[Hash, PackageTree]]) -> Hash | None:
    """Return the `zh` of the most similar candidate. Ties go to the lowest hash."""
    ordered = sorted(candidates, key=lambda candidate: candidate[0])
    return max(ordered, key=lambda candidate: score_similarity(before, candidate[1]))[0] if ordered else None
