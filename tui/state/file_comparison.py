"""Sort the lock files of a run and detect drift between them."""

from collections import Counter, defaultdict
from types import MappingProxyType

from msgspec.structs import replace

from lockwarden.core.review.checks.drift import (
    BothRegistries,
    Drift,
    find_drift,
    find_dual_registry_providers,
    sort_drift_by_severity,
)
from lockwarden.tui.state.files import Files, iter_reviews


def compare_files(files: Files) -> Files:
    """Sort changed files first and recompute drift.

    With a base revision, unreadable files come before all others, since the change may have broken them.
    """
    order = sorted(files.sessions.items(), key=lambda item: (not item[1].may_be_changed, item[1].changed))
    files = replace(files, sessions=MappingProxyType(dict(order)))
    by_path: defaultdict[str, list[Drift]] = defaultdict(list)
    drift_counts = Counter[str]()
    lock_files = tuple(review.lock_file for review in iter_reviews(files))
    for drift in sort_drift_by_severity(find_drift(lock_files)):
        for variant in drift.variants:
            for path in variant.paths:
                by_path[path].append(drift)
                drift_counts[path] += variant.is_notable
    duplicates: defaultdict[str, dict[BothRegistries, None]] = defaultdict(dict)
    for duplicate in find_dual_registry_providers(lock_files):
        for _, paths in duplicate.locations:
            for path in paths:
                duplicates[path].setdefault(duplicate)
    return replace(
        files,
        drifts=MappingProxyType({path: tuple(entries) for path, entries in by_path.items()}),
        drift_counts=MappingProxyType(+drift_counts),
        registry_duplicates=MappingProxyType({path: tuple(entries) for path, entries in duplicates.items()}),
    )
