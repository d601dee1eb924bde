"""Describe drift: differences between the lock files of one run."""

from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.review.checks.drift import BothRegistries, Drift, DriftKind, DriftVariant

_MAX_PATHS: Final = 3
"""Paths listed per variant. The JSON report lists all."""
DRIFT_LABELS: Final = {
    DriftKind.CHECKSUMS: "different zh hashes for the same version",
    DriftKind.VERSION: "different versions",
    DriftKind.NO_CHECKSUMS: "zh hashes missing from some lock files",
    DriftKind.PLATFORMS: "different h1 hashes (the lock files may cover different platforms)",
}


_MARKS: Final = {DriftKind.CHECKSUMS: ", different zh hashes", DriftKind.NO_CHECKSUMS: ", no zh hashes"}


def format_drift_title(drift: Drift, name: str) -> str:
    """Return a title such as "acme/time: different versions". Mention h1 hashes only if nothing else differs."""
    labels = [DRIFT_LABELS[kind] for kind in drift.kinds if kind is not DriftKind.PLATFORMS]
    return f"{name}: {' and '.join(labels) or DRIFT_LABELS[DriftKind.PLATFORMS]}"


def format_drift_variant(drift: Drift, variant: DriftVariant) -> str:
    """Describe one variant of a provider's entry and the files that have it."""
    count = len(variant.hashes)
    lacking = len(drift.find_missing_hashes(variant))
    lacks = f", missing {lacking} of the hashes in other lock files" if lacking else ""
    marks = "".join(_MARKS.get(kind, "") for kind in variant.kinds)
    return (
        f"{variant.version} with {count} "
        f"{'hash' if count == 1 else 'hashes'}{marks}{lacks}: "
        f"{summarize_paths(variant.paths)}"
    )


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
