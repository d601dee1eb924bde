"""The coverage table: one row per platform, one column per source, and a summary."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from itertools import groupby
from typing import Final, Self

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Audit, SourceRef, format_source
from lockwarden.core.review.coverage.cells import compute_coverage
from lockwarden.core.review.coverage.chain import ChainVerdict, evaluate_install_chain
from lockwarden.core.review.coverage.outcomes import Coverage, Installability
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ClientSettings, Platform

_MAX_LISTED: Final = 3
_SUMMARIES: Final[Mapping[Installability, tuple[str, str]]] = {
    Installability.FAILS: ("`init` would fail for all checked platforms and sources", "`init` would fail on"),
    Installability.ANYTHING: (
        "no usable hash is locked, so `init` would accept any package from every checked source",
        "no usable hash is locked, so `init` would accept any package on",
    ),
    Installability.NEEDS_WRITING: (
        "the lock file is missing an h1 hash for every checked platform and source, so `init` would modify it",
        "`init` would add a missing h1 hash to the lock file for",
    ),
    Installability.OPEN: (
        "cannot tell whether `init` would succeed, because no package could be fully checked",
        "cannot tell whether `init` would succeed on",
    ),
}
"""Pairs of (text if all cells agree, prefix for a list of cells), most severe first."""


class CoverageMatrix(Struct, frozen=True, kw_only=True, dict=True):
    """Coverage of one lock file entry across all audited sources."""

    sources: tuple[SourceRef, ...]
    """The columns, in the order of the audit."""
    rows: tuple[tuple[Coverage, ...], ...]
    """Rows in platform popularity order, each with one cell per source."""
    chain: tuple[ChainVerdict, ...] = ()
    """Combined verdicts if the sources are configured installation methods, otherwise empty."""

    @classmethod
    def from_audit(
        cls, entry: LockedProvider, audit: Audit, *, settings: ClientSettings, platforms: Iterable[Platform]
    ) -> Self:
        """Build the table. See `compute_coverage`."""
        platforms = frozenset(platforms)
        cells = compute_coverage(entry, audit, settings=settings, platforms=platforms)
        sources = tuple(result.source for result in audit.source_answers)
        rows = (tuple(row) for _, row in groupby(cells, key=lambda cell: cell.platform))
        chain = evaluate_install_chain(entry, audit, settings=settings, platforms=platforms)
        return cls(sources=sources, rows=tuple(rows), chain=chain)

    @property
    def platforms(self) -> tuple[Platform, ...]:
        return tuple(row[0].platform for row in self.rows)

    @cached_property
    def cells(self) -> Mapping[tuple[Platform, str], Coverage]:
        """Cells by platform and source ID."""
        return {(cell.platform, cell.source): cell for row in self.rows for cell in row}

    @property
    def worst(self) -> Installability:
        """The worst result of the chain, or else of any cell. UNUSED if no source would be used."""
        order = list(Installability)
        if self.chain:
            return min((verdict.installability for verdict in self.chain), key=order.index)
        return min(
            (cell.installability for row in self.rows for cell in row), key=order.index, default=Installability.UNUSED
        )

    @property
    def summary(self) -> str:
        """A one-line summary, worst result first. Describes the chain if there is one, otherwise the cells."""
        if self.chain:
            return "; ".join(
                f"{verdict.platform} with the configured installation methods: {verdict.label} ({verdict.reason})"
                for verdict in self.chain
            )
        groups: defaultdict[Installability, list[Coverage]] = defaultdict(list)
        for row in self.rows:
            for cell in row:
                groups[cell.installability].append(cell)
        parts = [
            self._summarize(installability, groups[installability])
            for installability in _SUMMARIES
            if groups[installability]
        ]
        if parts:
            return "; ".join(parts)
        if groups[Installability.WORKS]:
            return "`init` would succeed for all checked platforms and sources"
        return "none of the sources that `init` would install from was checked"

    def _summarize(self, installability: Installability, cells: list[Coverage]) -> str:
        everywhere, prefix = _SUMMARIES[installability]
        if len(cells) == sum(cell.installability is not Installability.UNUSED for row in self.rows for cell in row):
            return everywhere
        labels = list(self._label_cells(cells))
        more = f", and {len(labels) - _MAX_LISTED} more" if len(labels) > _MAX_LISTED else ""
        return f"{prefix} {', '.join(labels[:_MAX_LISTED])}{more}"

    def _label_cells(self, cells: list[Coverage]) -> Iterator[str]:
        for platform in self.platforms:
            sources = [format_source(cell.source) for cell in cells if cell.platform == platform]
            if sources:
                yield f"{platform} from {' and '.join(sources)}"


def collect_release_platforms(audit: Audit, requested: Iterable[Platform]) -> frozenset[Platform]:
    """Return the platforms that were requested, inspected, or listed by any source."""
    platforms = set(requested)
    for result in audit.source_answers:
        platforms |= result.platforms or frozenset()
        platforms.update(package.platform for package in result.packages)
    return frozenset(platforms)
