"""Find the platforms on which an edit to a lock file entry would make `init` fail."""

from collections.abc import Iterator, Mapping
from typing import Final

from lockwarden.core.authentication.evidence.source_answers import format_source
from lockwarden.core.review.coverage.matrix import CoverageMatrix
from lockwarden.core.review.coverage.outcomes import Coverage, CoverageOutcome, Installability
from lockwarden.core.values import Platform
from lockwarden.core.values.platforms import by_popularity

_WORKS: Final = frozenset({Installability.WORKS, Installability.NEEDS_WRITING, Installability.ANYTHING})
_EXPECTED_TO_WORK: Final = frozenset({CoverageOutcome.ACCEPTED, CoverageOutcome.ACCEPTS_ANYTHING})
"""The outcomes that published hashes can predict for a package that was not downloaded."""


def describe_install_regressions(before: CoverageMatrix, after: CoverageMatrix) -> Iterator[str]:
    """Yield one message for the certain failures and one for the likely ones, if there are any."""
    certain: dict[Platform, list[str]] = {}
    likely: dict[Platform, list[str]] = {}

    # 1. If the sources are the client's installation methods, their combined result decides.
    combined = {verdict.platform: verdict.installability for verdict in after.chain}
    for old in before.chain:
        if old.installability in _WORKS and combined[old.platform] is Installability.FAILS:
            certain[old.platform] = []

    # 2. Otherwise `init` could use any source, so each one that worked before is judged separately.
    for key, cell in after.cells.items():
        has_combined_result = combined.get(cell.platform, Installability.OPEN) is not Installability.OPEN
        if has_combined_result or not _is_expected_to_work(before.cells[key]):
            continue
        if cell.installability is Installability.FAILS:
            certain.setdefault(cell.platform, []).append(cell.source)
        elif cell.installability is Installability.OPEN and cell.expected not in _EXPECTED_TO_WORK:
            likely.setdefault(cell.platform, []).append(cell.source)

    if certain:
        yield f"`init` would start to fail on {_format_targets(certain)}"
    if likely:
        yield (
            f"`init` may fail on {_format_targets(likely)}: the lock file would have none of the hashes "
            "published for the package"
        )


def _is_expected_to_work(cell: Coverage) -> bool:
    if cell.installability is Installability.OPEN:
        return cell.expected in _EXPECTED_TO_WORK
    return cell.installability in _WORKS


def _format_targets(sources_by_platform: Mapping[Platform, list[str]]) -> str:
    """Format platforms grouped by their sources. An empty source list means all installation methods together."""
    platforms_by_sources: dict[tuple[str, ...], list[str]] = {}
    for platform in sorted(sources_by_platform, key=by_popularity):
        platforms_by_sources.setdefault(tuple(sources_by_platform[platform]), []).append(str(platform))
    groups = []
    for sources, platforms in platforms_by_sources.items():
        group = ", ".join(platforms)
        if sources:
            group += f" from {' and '.join(map(format_source, sources))}"
        groups.append(group)
    return "; ".join(groups)
