"""Detect drift: lock files that lock the same provider differently."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.hashes import H1


class DriftKind(StrEnum):
    """How a file differs from the others, most severe first."""

    CHECKSUMS = "zh"
    """Different non-`h1` hashes for one version. A file may lock something other than the release."""
    VERSION = "version"
    NO_CHECKSUMS = "no zh"
    """Only `h1` hashes, where other files also have checksums. Fewer hashes, but no contradiction."""
    PLATFORMS = "h1"
    """Only the `h1` hashes differ. Normal for files used on different platforms."""


NOTABLE_DRIFT: Final = frozenset({DriftKind.CHECKSUMS, DriftKind.VERSION})


class DriftVariant(Struct, frozen=True, kw_only=True):
    """A version and hash set, and the files that lock it."""

    version: Version
    hashes: frozenset[Hash]
    paths: tuple[str, ...]
    """In input order. Never empty."""
    kinds: tuple[DriftKind, ...] = ()
    """Differences from the most common variant, most severe first."""

    @property
    def is_notable(self) -> bool:
        return not NOTABLE_DRIFT.isdisjoint(self.kinds)

    @property
    def checksums(self) -> frozenset[Hash]:
        """The non-`h1` hashes, which do not depend on the platform that generated the file."""
        return frozenset(hash_ for hash_ in self.hashes if hash_.scheme != H1)


class Drift(Struct, frozen=True, kw_only=True):
    """A provider that is locked differently across files. No variant is necessarily wrong."""

    address: ProviderAddress
    variants: tuple[DriftVariant, ...]
    """At least two, ordered by newest version and then by number of files."""

    @property
    def kinds(self) -> tuple[DriftKind, ...]:
        """All kinds of difference, most severe first."""
        present = {kind for variant in self.variants for kind in variant.kinds}
        return tuple(kind for kind in DriftKind if kind in present)

    def find_missing_hashes(self, variant: DriftVariant) -> frozenset[Hash]:
        """Return the hashes that only other variants of the same version have."""
        others = (other.hashes for other in self.variants if other.version == variant.version)
        return frozenset().union(*others) - variant.hashes

    def find_variant(self, path: str) -> DriftVariant | None:
        return next((variant for variant in self.variants if path in variant.paths), None)


class BothRegistries(Struct, frozen=True, kw_only=True):
    """A provider locked under both default registries, which have separate packages and keys."""

    locations: tuple[tuple[ProviderAddress, tuple[str, ...]], ...]
    """Pairs of address and lock file paths, sorted by address."""


def find_drift(lock_files: Iterable[LockFile]) -> tuple[Drift, ...]:
    """Return the providers locked with different versions or hashes, sorted by address.

    Hash order and duplicates are ignored, as clients ignore them. Constraints are specific to each configuration.
    """
    index: defaultdict[ProviderAddress, defaultdict[tuple[Version, frozenset[Hash]], list[str]]]
    index = defaultdict(lambda: defaultdict(list))
    for lock_file in lock_files:
        for entry in lock_file.providers:
            index[entry.address][entry.version, entry.hash_set].append(lock_file.path)
    return tuple(
        Drift(address=address, variants=tuple(_classify_variants(_build_variants(variants))))
        for address, variants in sorted(index.items(), key=lambda item: item[0].sort_key)
        if len(variants) > 1
    )


def sort_drift_by_severity(drifts: Iterable[Drift]) -> tuple[Drift, ...]:
    order = list(DriftKind)
    return tuple(sorted(drifts, key=lambda drift: order.index(drift.kinds[0])))


def find_dual_registry_providers(lock_files: Iterable[LockFile]) -> tuple[BothRegistries, ...]:
    """Return the providers locked under both default registries, sorted by address."""
    paths: defaultdict[ProviderAddress, list[str]] = defaultdict(list)
    for lock_file in lock_files:
        for entry in lock_file.providers:
            paths[entry.address].append(lock_file.path)
    groups: dict[tuple[ProviderAddress, ...], BothRegistries] = {}
    for address in sorted(paths, key=lambda other: other.sort_key):
        addresses = sorted(
            (address, *(other for other in iter_equivalent_addresses(address) if other in paths)),
            key=lambda other: other.sort_key,
        )
        if len(addresses) > 1:
            locations = tuple((other, tuple(paths[other])) for other in addresses)
            groups.setdefault(tuple(addresses), BothRegistries(locations=locations))
    return tuple(groups.values())


def _build_variants(groups: dict[tuple[Version, frozenset[Hash]], list[str]]) -> tuple[DriftVariant, ...]:
    variants = [
        DriftVariant(version=version, hashes=hashes, paths=tuple(paths)) for (version, hashes), paths in groups.items()
    ]
    variants.sort(key=lambda variant: (-len(variant.paths), variant.paths))
    return tuple(sorted(variants, key=lambda variant: variant.version, reverse=True))


def _classify_variants(variants: Sequence[DriftVariant]) -> Iterator[DriftVariant]:
    """Label each variant with its differences from the majority.

    A tie between versions goes to the newest. A tie between checksum sets flags all of them. A file without checksums
    contradicts none.
    """
    versions = Counter[Version]()
    checksums: defaultdict[Version, Counter[frozenset[Hash]]] = defaultdict(Counter)
    for variant in variants:
        versions[variant.version] += len(variant.paths)
        if variant.checksums:
            checksums[variant.version][variant.checksums] += len(variant.paths)
    usual_version = max(versions, key=lambda version: (versions[version], version))
    seen: set[tuple[Version, frozenset[Hash]]] = set()
    for variant in variants:
        most_common = checksums[variant.version].most_common(2)
        no_majority = len(most_common) > 1 and most_common[0][1] == most_common[1][1]
        key = (variant.version, variant.checksums)
        differs = {
            DriftKind.CHECKSUMS: bool(variant.checksums) and (no_majority or variant.checksums != most_common[0][0]),
            DriftKind.VERSION: variant.version != usual_version,
            DriftKind.NO_CHECKSUMS: bool(most_common) and not variant.checksums,
            DriftKind.PLATFORMS: key in seen,
        }
        seen.add(key)
        yield replace(variant, kinds=tuple(kind for kind, applies in differs.items() if applies))
