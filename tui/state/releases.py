"""The rows of the release list, and the user's position in it."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.model.concerns import Attention, name_problem
from lockwarden.core.reports.model.entry_summaries import EntrySummary
from lockwarden.core.reports.model.release_groups import (
    Edit,
    ReleaseGroup,
    ReleaseKey,
    RootEntry,
    group_entries,
    list_root_entries,
)
from lockwarden.core.review.decisions import HashKey
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import INCOMPLETE_CODES, Review
from lockwarden.core.values import Action, Severity
from lockwarden.core.values.hints import suggests
from lockwarden.tui.state.filters import Filter, matches_provider
from lockwarden.tui.state.placeholders import PlaceholderKind
from lockwarden.tui.state.session import Session


class Roots(Struct, frozen=True, kw_only=True):
    """The roots of a row that have the same hashes, policy and result."""

    summary: EntrySummary
    paths: tuple[Path, ...]
    provider: ProviderReview | None = None
    """The first root's entry. None if the row is not about a locked provider."""


class Row(Struct, frozen=True, kw_only=True):
    """A change or release, or a problem that belongs to no locked provider, such as an unreadable file."""

    key: Hashable
    variants: tuple[Roots, ...]
    """Those that need attention come first."""
    group: ReleaseGroup | None = None
    title: str = ""
    """The name of the problem, if there is no `group`."""

    @property
    def attention(self) -> Attention:
        return self.variants[0].summary.attention

    @property
    def needs_attention(self) -> bool:
        return self.attention < Attention.PENDING

    @property
    def root_count(self) -> int:
        return sum(len(variant.paths) for variant in self.variants)

    @property
    def is_changed(self) -> bool:
        return self.group is not None and self.group.key.edit is not Edit.NONE

    @property
    def is_fixable(self) -> bool:
        return any(variant.summary.is_fixable for variant in self.variants)

    def find_variant(self, path: Path | None) -> Roots | None:
        return next((variant for variant in self.variants if path in variant.paths), None)


class Position(NamedTuple):
    row: Hashable
    path: Path
    hash: HashKey | None = None


class _FileProblem(NamedTuple):
    title: str
    summary: EntrySummary


class RowBuilder:
    """Groups the sessions into rows. Only the files whose results changed are summarised again."""

    def __init__(self) -> None:
        self._sessions: Mapping[Path, Session] | None = None
        self._rows: tuple[Row, ...] = ()
        self._entries: dict[Path, tuple[Review, list[RootEntry]]] = {}
        self._keys: dict[ReleaseKey, ReleaseKey] = {}
        self._summaries: dict[EntrySummary, EntrySummary] = {}

    def build(self, sessions: Mapping[Path, Session]) -> tuple[Row, ...]:
        """Return the rows, those that need attention first."""
        if sessions is not self._sessions:
            self._sessions = sessions
            problems = sorted(_group_file_problems(sessions), key=lambda row: row.attention)
            releases = list(self._group_releases(sessions))
            errors = sum(row.attention is Attention.FAILED for row in problems)
            flagged = sum(row.needs_attention for row in releases)
            self._rows = (*problems[:errors], *releases[:flagged], *problems[errors:], *releases[flagged:])
        return self._rows

    def _group_releases(self, sessions: Mapping[Path, Session]) -> Iterator[Row]:
        paths: dict[str, Path] = {}
        entries: list[RootEntry] = []
        for path, session in sessions.items():
            if session.review is not None and not session.failed:
                paths[session.review.lock_file.path] = path
                entries += self._list_entries(path, session.review)
        for group in group_entries(entries):
            variants = tuple(
                Roots(
                    summary=variant.summary,
                    paths=tuple(paths[path] for path in variant.paths),
                    provider=variant.entries[0].provider,
                )
                for variant in group.variants
            )
            yield Row(key=group.key, variants=variants, group=group)

    def _list_entries(self, path: Path, review: Review) -> list[RootEntry]:
        cached_review, entries = self._entries.get(path, (None, []))
        if cached_review is None or cached_review.providers is not review.providers:
            # A provider's review is replaced whenever its context changes in a way that affects it.
            entries = list(map(self._intern, list_root_entries(review, reusable=entries)))
            self._entries[path] = (review, entries)
        return entries

    def _intern(self, entry: RootEntry) -> RootEntry:
        """Share equal keys and summaries, so that grouping compares them by identity."""
        key = self._keys.setdefault(entry.key, entry.key)
        summary = self._summaries.setdefault(entry.summary, entry.summary)
        return replace(entry, key=key, summary=summary)


def _group_file_problems(sessions: Mapping[Path, Session]) -> Iterator[Row]:
    by_title: defaultdict[str, defaultdict[EntrySummary, list[Path]]] = defaultdict(lambda: defaultdict(list))
    for path, session in sessions.items():
        for title, summary in dict.fromkeys(_list_file_problems(session)):
            by_title[title][summary].append(path)
    for title, by_summary in by_title.items():
        variants = [Roots(summary=summary, paths=tuple(paths)) for summary, paths in by_summary.items()]
        variants.sort(key=lambda variant: variant.summary.attention)
        yield Row(key=title, variants=tuple(variants), title=title)


def _list_file_problems(session: Session) -> Iterator[_FileProblem]:
    review, placeholder = session.review, session.placeholder
    if placeholder is not None and placeholder.kind is PlaceholderKind.FAILED:
        title = "merge conflict" if placeholder.in_conflict else "unreadable lock file"
        is_fixable = any(suggests(hint, Action.FIX) for _, hint in placeholder.rows)
        yield _FileProblem(title, EntrySummary(attention=Attention.FAILED, is_fixable=is_fixable))
    elif review is not None and not session.failed:
        for problem in list_unattached_problems(review):
            is_fixable = suggests(problem.hint, Action.FIX)
            summary = EntrySummary(attention=_rate(problem), is_fixable=is_fixable)
            yield _FileProblem(name_problem(problem.code), summary)


def list_unattached_problems(review: Review) -> list[Problem]:
    """Return the file's errors and warnings that no locked provider's row shows."""
    problems = [
        problem
        for problem in review.context.problems
        if problem.severity is not Severity.NOTE or problem.code in INCOMPLETE_CODES
    ]
    locked = {str(provider.address) for provider in review.providers} if problems else set()
    return [problem for problem in problems if problem.subject not in locked]


def _rate(problem: Problem) -> Attention:
    if problem.severity is Severity.ERROR:
        return Attention.FAILED
    return Attention.INCOMPLETE if problem.code in INCOMPLETE_CODES else Attention.WARNING


def select_visible(rows: Sequence[Row], row_filter: Filter, *, show_unchanged: bool) -> tuple[Row, ...]:
    """Apply the filter. Without one, a change hides the unchanged releases that need no attention."""
    if row_filter.active:
        return tuple(row for row in rows if any(_matches(variant, row_filter) for variant in row.variants))
    if show_unchanged or not any(row.is_changed for row in rows):
        return tuple(rows)
    return tuple(row for row in rows if row.is_changed or row.needs_attention)


def choose_variant(row: Row, row_filter: Filter) -> Roots:
    """Return the variant to show when a row is selected."""
    matching = (variant for variant in row.variants if not row_filter.active or _matches(variant, row_filter))
    return next(matching, row.variants[0])


def _matches(variant: Roots, row_filter: Filter) -> bool:
    return variant.provider is not None and matches_provider(row_filter, variant.provider)


def find_next_finding(rows: Iterable[Row], current: Position | None, step: int) -> Position | None:
    """Return the next (`step` 1) or previous (-1) finding in display order, wrapping around."""
    positions: list[tuple[Position, bool]] = []
    for row in rows:
        for variant in row.variants:
            hashes = _list_hashes(variant)
            has_blocking = any(is_blocking for _, is_blocking in hashes)
            is_flagged = variant.summary.attention < Attention.PENDING
            positions.append((Position(row.key, variant.paths[0]), is_flagged and not has_blocking))
            positions += ((Position(row.key, variant.paths[0], key), is_blocking) for key, is_blocking in hashes)
    start = next((index for index, (position, _) in enumerate(positions) if position == current), 0)
    ordered = (positions[(start + step * offset) % len(positions)] for offset in range(1, len(positions) + 1))
    return next((position for position, is_finding in ordered if is_finding), None)


def _list_hashes(variant: Roots) -> list[tuple[HashKey, bool]]:
    """Return each hash, and whether it is a finding of its own."""
    provider = variant.provider
    if provider is None:
        return []
    return [
        (HashKey.from_hash(provider.address, row.hash), row.is_blocking and not row.awaits_pin) for row in provider.rows
    ]
