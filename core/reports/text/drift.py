"""Describe drift: differences between the lock files of one run."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.review.checks.drift import BothRegistries, Drift, DriftKind
from lockwarden.core.values import Hash
from lockwarden.core.values.text.amounts import format_count, summarize_names

_MAX_PATHS: Final = 3
"""Paths listed per variant. The JSON report lists all."""
DRIFT_LABELS: Final = {
    DriftKind.CHECKSUMS: "different zh hashes for the same version",
    DriftKind.VERSION: "different versions",
    DriftKind.NO_CHECKSUMS: "zh hashes missing from some lock files",
    DriftKind.PLATFORMS: "different h1 hashes (the lock files may cover different platforms)",
}


_MARKS: Final = {DriftKind.CHECKSUMS: ", different zh hashes", DriftKind.NO_CHECKSUMS: ", no zh hashes"}


def summarize_drift(drifts: Sequence[Drift], in_both_registries: int, names: ProviderNames) -> str:
    """Return one line about all drift, or an empty string. Conflicting checksums are named, the rest counted."""
    counts = Counter(kind for drift in drifts for kind in drift.kinds)
    parts = []
    if conflicting := [names[drift.address] for drift in drifts if DriftKind.CHECKSUMS in drift.kinds]:
        parts.append(f"{DRIFT_LABELS[DriftKind.CHECKSUMS]} of {summarize_names(conflicting, _MAX_PATHS)}")
    if counts[DriftKind.VERSION]:
        parts.append(f"{format_count(counts[DriftKind.VERSION], 'provider')} locked at different versions")
    if counts[DriftKind.NO_CHECKSUMS]:
        parts.append(f"{format_count(counts[DriftKind.NO_CHECKSUMS], 'provider')} without zh hashes in some files")
    if in_both_registries:
        parts.append(f"{format_count(in_both_registries, 'provider')} locked from both registries")
    return f"Drift: {'; '.join(parts)} (`-v` lists the lock files)" if parts else ""


def format_drift_title(drift: Drift, name: str) -> str:
    """Return a title such as "acme/time: different versions"."""
    labels = [DRIFT_LABELS[kind] for kind in drift.kinds if kind is not DriftKind.PLATFORMS]
    return f"{name}: {' and '.join(labels)}"


def list_variants(drift: Drift) -> tuple[str, ...]:
    """List each version with its lock files. Variants that differ only in `h1` hashes share a line."""
    paths: defaultdict[tuple[str, frozenset[Hash]], list[str]] = defaultdict(list)
    for variant in drift.variants:
        marks = "".join(_MARKS.get(kind, "") for kind in variant.kinds)
        paths[f"{variant.version}{marks}", variant.checksums] += variant.paths
    return tuple(f"{label}: {', '.join(files)}" for (label, _), files in paths.items())


def summarize_paths(paths: Sequence[str]) -> str:
    rest = len(paths) - _MAX_PATHS
    more = f" and {rest} more {'files' if rest > 1 else 'file'}" if rest > 0 else ""
    return f"{', '.join(paths[:_MAX_PATHS])}{more}"


def format_both_registries_title(both: BothRegistries) -> str:
    first, *_ = (address for address, _ in both.locations)
    return (
        f"{first.namespace}/{first.type}: locked under both the Terraform and OpenTofu registries, whose "
        "packages and keys can differ"
    )


def format_both_registries_paths(both: BothRegistries) -> Iterator[str]:
    """Yield each address with the files that lock it."""
    yield from (f"{address}: {summarize_paths(paths)}" for address, paths in both.locations)
