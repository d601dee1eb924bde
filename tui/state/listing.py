"""The rows of the review's list. The change comes first, then problems, and what passed is folded."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from enum import Enum, auto
from functools import cached_property
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.reports.model.concerns import Attention, Concern
from lockwarden.core.reports.model.release_groups import Edit, ReleaseGroup, RootEntry, Variant, group_entries
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.tui.state.filters import NO_FILTER, Filter, apply_root_terms, matches_provider
from lockwarden.tui.state.overview import Overview, RootResult
from lockwarden.tui.state.sections import Section

_MAX_UNFOLDED_WARNINGS: Final = 3
"""More unchanged releases than this share one row if they have the same warnings."""


class RowKind(Enum):
    RELEASE = auto()
    """One release, in one or more roots."""
    RELEASES = auto()
    """Unchanged releases with the same result."""
    ROOTS = auto()
    """One or more roots with the same result."""
    OTHER_ROOTS = auto()
    """The roots of a release that have no problem of their own."""
    LOCK_FILE = auto()
    """One lock file with all its providers."""


class ListOptions(Struct, frozen=True, kw_only=True):
    filter: Filter = NO_FILTER
    by_root: bool = False
    """Whether to list lock files instead of releases."""
    show_unchanged: bool = False
    expanded: frozenset[Hashable] = frozenset()
    """The keys of the rows whose members are listed."""


class Row(Struct, frozen=True, kw_only=True, eq=False):
    key: Hashable
    kind: RowKind
    attention: Attention
    """The worst status of anything in the row."""
    paths: Sequence[Path]
    """The lock files. If there are `entries`, there is one path for each."""
    entries: Sequence[RootEntry] = ()
    concerns: tuple[Concern, ...] = ()
    """The problems that this row names."""
    group: ReleaseGroup | None = None
    """The release that the row belongs to, with all its visible roots."""
    depth: int = 0
    is_heading: bool = False
    """A heading cannot be selected. Its roots are in the rows below it."""
    is_foldable: bool = False
    section: Section | None = None
    """None if there is no change."""

    def find(self, path: Path | None, address: ProviderAddress | None) -> int | None:
        """Return the index of the member for this lock file and provider, if the row has it."""
        if not self.entries:
            return self.paths.index(path) if address is None and path in self.paths else None
        if self.group is not None and self.group.key.address != address:
            return None
        members = enumerate(zip(self.paths, self.entries, strict=True))
        return next((i for i, (own, entry) in members if entry.key.address == address and own == path), None)


class Listing(Struct, frozen=True, eq=False, dict=True):
    rows: tuple[Row, ...] = ()

    @cached_property
    def selectable(self) -> tuple[Row, ...]:
        return tuple(row for row in self.rows if not row.is_heading)

    @cached_property
    def by_key(self) -> dict[Hashable, Row]:
        return {row.key: row for row in self.rows}

    @cached_property
    def has_problems(self) -> bool:
        return any(row.attention.is_problem for row in self.rows)

    @cached_property
    def has_headings(self) -> bool:
        """Whether to name the sections. One on its own needs that only if its problems could pass for the change's."""
        sections = {row.section for row in self.rows}
        return Section.OTHER in sections and (Section.CHANGE in sections or self.has_problems)


def build_listing(overview: Overview, options: ListOptions) -> Listing:
    sections: Iterable[Section | None] = [None]
    if overview.has_change:
        sections = Section
    rows: list[Row] = []
    for section in sections:
        builder = _ListingBuilder(overview, options, section)
        blocks = builder.list_lock_files() if options.by_root else builder.list_releases()
        rows += (replace(row, section=section) for block in blocks for row in block)
    return Listing(tuple(rows))


class _OtherKey(Struct, frozen=True):
    """Keeps the keys distinct if a release or a problem has a row in both sections."""

    key: Hashable


_Block = list[Row]
"""A top-level row, followed by the rows below it."""


class _ListingBuilder:
    def __init__(self, overview: Overview, options: ListOptions, section: Section | None) -> None:
        self._overview, self._options, self._section = overview, options, section
        self._has_several_roots = overview.has_several_roots
        self._root_filters: dict[str, Filter | None] = {}
        self._matches: dict[Hashable, bool] = {}

    def list_releases(self) -> list[_Block]:
        groups = self._overview.list_groups(self._section)
        if self._options.filter.active:
            groups = group_entries(self._filter_entries(_iter_entries(groups)))
        groups = [group for group in groups if not _is_reported_as_unlocked(group)]
        blocks = [*self._list_root_problems(), *self._list_edits(), *self._fold_unchanged(groups)]
        blocks += self._list_idle_roots(groups)
        blocks += self._list_unread_modules()
        return sorted(blocks, key=self._rank_block)

    def list_lock_files(self) -> list[_Block]:
        roots = self._overview.roots.items()
        blocks = (self._list_lock_file(path, root) for path, root in roots if self._has_root(root))
        return sorted(filter(None, blocks), key=self._rank_block)

    def _has_root(self, root: RootResult) -> bool:
        """A row for a whole root is part of the change if any of its results is."""
        return self._section is None or any(root.changed_part) == (self._section is Section.CHANGE)

    def _make_key(self, key: Hashable) -> Hashable:
        if self._section is Section.OTHER:
            return _OtherKey(key)
        return key

    def _rank_block(self, block: _Block) -> tuple[Attention, bool, bool]:
        """Problems come first, then edits, then the rest."""
        row = block[0]
        # A pending row keeps its place, so that rows do not jump when it passes.
        attention = min(row.attention, Attention.PENDING)
        needs_review = row.attention.is_problem or self._is_change(row)
        # Hidden policies recur in every review, and can have enough rows to push the change out of view.
        follows_edits = _has_only_hidden_policies(row)
        if follows_edits:
            attention = Attention.PENDING
        return attention, not needs_review, follows_edits

    def _is_change(self, row: Row) -> bool:
        if row.group is not None:
            return row.group.key.edit is not Edit.NONE
        root = self._overview.roots[row.paths[0]]
        if row.kind is RowKind.LOCK_FILE:
            return root.is_changed
        return root.edit_note in row.concerns

    # Filtering

    def _filter_entries(self, entries: Iterable[RootEntry]) -> Iterator[RootEntry]:
        for entry in entries:
            if entry.path not in self._root_filters:
                self._root_filters[entry.path] = self._get_filter(self._overview.paths[entry.path])
            root_filter = self._root_filters[entry.path]
            if root_filter is None:
                continue
            if not root_filter.active or self._matches_entry(root_filter, entry):
                yield entry

    def _matches_entry(self, root_filter: Filter, entry: RootEntry) -> bool:
        provider = entry.provider
        if provider is None:
            return False
        # `BatchEvaluator` gives identical entries the same `counts`. A pending entry can gain errors of its own.
        evaluation = id(provider.rows if provider.is_pending else provider.counts)
        # The filters of two roots differ only in their terms.
        key = (root_filter.terms, entry.key, evaluation, provider.problems)
        if key not in self._matches:
            self._matches[key] = matches_provider(root_filter, provider)
        return self._matches[key]

    def _get_filter(self, path: Path) -> Filter | None:
        """Return what is left to match in a lock file, or None if the filter excludes the file."""
        row_filter = self._options.filter
        return apply_root_terms(row_filter, path) if self._has_several_roots else row_filter

    def _matches_path(self, path: Path) -> bool:
        root_filter = self._get_filter(path)
        return root_filter is not None and not root_filter.active

    # Releases

    def _fold_unchanged(self, groups: Sequence[ReleaseGroup]) -> Iterator[_Block]:
        """Yield a block per release. Unchanged releases that have the same result and no error may share a row."""
        alike: defaultdict[Hashable, list[_Block]] = defaultdict(list)
        may_fold = not self._options.show_unchanged and not self._options.filter.active
        key: Hashable
        for group in groups:
            block = self._list_release(group)
            row = block[0]
            is_quiet = group.key.edit is Edit.NONE and not row.is_heading and row.attention is not Attention.FAILED
            key = tuple(concern.kind for concern in row.concerns) if may_fold and is_quiet else group.key
            alike[key].append(block)

        has_changes = any(group.key.edit is not Edit.NONE for group in self._overview.groups)
        for key, blocks in alike.items():
            has_problem = bool(blocks[0][0].concerns)
            # Without a change to review, the releases that passed are all there is to look at.
            is_folded = len(blocks) > _MAX_UNFOLDED_WARNINGS if has_problem else has_changes and len(blocks) > 1
            if is_folded:
                yield self._fold_releases(self._make_key((RowKind.RELEASES, key)), blocks)
            else:
                yield from blocks

    def _fold_releases(self, key: Hashable, blocks: Sequence[_Block]) -> _Block:
        releases = [block[0] for block in blocks]
        fold = Row(
            key=key,
            kind=RowKind.RELEASES,
            attention=min(row.attention for row in releases),
            paths=[path for row in releases for path in row.paths],
            entries=[entry for row in releases for entry in row.entries],
            concerns=releases[0].concerns,
            is_foldable=True,
        )
        if key not in self._options.expanded:
            return [fold]
        return [fold, *(replace(row, depth=row.depth + 1) for block in blocks for row in block)]

    def _list_release(self, group: ReleaseGroup) -> _Block:
        """Name the problems that all roots share on the release's row, and the others on rows for their roots."""
        shared = self._find_shared_concerns(group)
        shared_identities = {concern.identity for concern in shared}
        by_problems: defaultdict[tuple[Hashable, ...], list[Variant]] = defaultdict(list)
        for variant in group.variants:
            identities = (concern.identity for concern in variant.summary.concerns)
            by_problems[tuple(identity for identity in identities if identity not in shared_identities)].append(variant)

        release = self._build_row(self._make_key(group.key), RowKind.RELEASE, group, group.variants, shared)
        if not any(by_problems):
            return self._expand(release)
        block = [replace(release, is_heading=True, is_foldable=False)]
        for problems, variants in sorted(by_problems.items(), key=lambda item: not item[0]):
            own = tuple(item for item in variants[0].summary.concerns if item.identity not in shared_identities)
            kind = RowKind.ROOTS if problems else RowKind.OTHER_ROOTS
            block += self._expand(
                replace(self._build_row((release.key, problems), kind, group, variants, own), depth=1)
            )
        return block

    def _find_shared_concerns(self, group: ReleaseGroup) -> tuple[Concern, ...]:
        first, *others = group.variants
        # An older problem of a single root gets only one row.
        if not self._has_several_roots or (self._section is Section.OTHER and group.root_count == 1):
            return first.summary.concerns
        shared = [concern for concern in first.summary.concerns if concern.is_about_release]
        for variant in others:
            identities = {concern.identity for concern in variant.summary.concerns}
            shared = [concern for concern in shared if concern.identity in identities]
        return tuple(shared)

    def _build_row(
        self,
        key: Hashable,
        kind: RowKind,
        group: ReleaseGroup,
        variants: Sequence[Variant],
        concerns: tuple[Concern, ...],
    ) -> Row:
        entries = [entry for variant in variants for entry in variant.entries]
        return Row(
            key=key,
            kind=kind,
            attention=min(variant.summary.attention for variant in variants),
            paths=[self._overview.paths[entry.path] for entry in entries],
            entries=entries,
            concerns=concerns,
            group=group,
            is_foldable=len(entries) > 1,
        )

    def _expand(self, row: Row) -> _Block:
        """Return the row, followed by one row per root if the user has expanded it."""
        if not row.is_foldable or row.key not in self._options.expanded:
            return [row]
        block = [row]
        for index, path in enumerate(row.paths):
            entries = row.entries[index : index + 1]
            block.append(
                Row(
                    key=(row.key, path),
                    kind=RowKind.ROOTS,
                    attention=entries[0].summary.attention if entries else row.attention,
                    paths=(path,),
                    entries=entries,
                    concerns=() if entries else row.concerns,
                    group=row.group,
                    depth=row.depth + 1,
                )
            )
        return block

    # Lock files

    def _list_root_problems(self) -> Iterator[_Block]:
        """Yield a row for each problem that belongs to no locked provider, such as an unreadable file."""
        roots = self._overview.roots.items()
        return self._share_rows((path, concern) for path, root in roots for concern in root.concerns)

    def _list_edits(self) -> Iterator[_Block]:
        """Yield a note for the deleted lock files and the edited policies that cause no problem."""
        notes = ((path, root.edit_note) for path, root in self._overview.roots.items())
        return self._share_rows((path, note) for path, note in notes if note is not None)

    def _list_unread_modules(self) -> Iterator[_Block]:
        """Yield a note for the roots whose provider requirements were only partly read."""
        notes = ((path, root.unread_modules) for path, root in self._overview.roots.items())
        return self._share_rows((path, note) for path, note in notes if note is not None)

    def _share_rows(self, concerns: Iterable[tuple[Path, Concern]]) -> Iterator[_Block]:
        """Yield a row for each distinct concern, with the lock files that have it and match the filter."""
        by_identity: defaultdict[Hashable, dict[Path, Concern]] = defaultdict(dict)
        for path, concern in concerns:
            if self._overview.get_section(path) is self._section and self._matches_path(path):
                by_identity[self._make_key(concern.identity)].setdefault(path, concern)
        for key, by_path in by_identity.items():
            concern = next(iter(by_path.values()))
            row = Row(
                key=key,
                kind=RowKind.ROOTS,
                attention=concern.attention,
                paths=tuple(by_path),
                concerns=(concern,),
                is_foldable=len(by_path) > 1 and not self._overview.roots[next(iter(by_path))].is_stopped,
            )
            yield self._expand(row)

    def _list_idle_roots(self, groups: Sequence[ReleaseGroup]) -> Iterator[_Block]:
        """Yield the files that are still being read. Files without providers get a row if no release has one."""
        roots = {
            path: root
            for path, root in self._overview.roots.items()
            if not (root.entries or root.concerns or root.edit_note) and self._has_root(root)
        }
        reading = [path for path, root in roots.items() if root.is_reading]
        empty = [path for path, root in roots.items() if not root.is_reading and self._matches_path(path)]
        if reading:
            yield [
                Row(
                    key=self._make_key(Attention.PENDING),
                    kind=RowKind.ROOTS,
                    attention=Attention.PENDING,
                    paths=reading,
                )
            ]
        is_beside_change = self._section is Section.OTHER and bool(self._overview.groups)
        if empty and not groups and not is_beside_change:
            yield [
                Row(key=self._make_key(Attention.PASSED), kind=RowKind.ROOTS, attention=Attention.PASSED, paths=empty)
            ]

    def _list_lock_file(self, path: Path, root: RootResult) -> _Block:
        entries = list(self._filter_entries(root.entries)) if self._options.filter.active else list(root.entries)
        if not entries and not self._matches_path(path):
            return []
        entries.sort(key=lambda entry: (entry.summary.attention, entry.key.edit is Edit.NONE))
        lock_file = Row(
            key=path,
            kind=RowKind.LOCK_FILE,
            attention=root.attention,
            paths=[path] * max(1, len(entries)),
            entries=entries,
            concerns=root.concerns or tuple(filter(None, [root.edit_note])),
            is_foldable=len(entries) > 1,
        )
        if path not in self._options.expanded:
            return [lock_file]
        block = [lock_file]
        for entry in entries:
            (group,) = group_entries([entry])
            row = self._build_row((path, entry.key), RowKind.RELEASE, group, group.variants, entry.summary.concerns)
            block.append(replace(row, depth=1))
        return block


def _has_only_hidden_policies(row: Row) -> bool:
    if {concern.code for concern in row.concerns} != {ProblemCode.POLICY_HIDDEN}:
        return False
    # The row of a lock file also stands for its entries.
    return not any(entry.summary.attention.is_problem for entry in row.entries)


def _is_reported_as_unlocked(group: ReleaseGroup) -> bool:
    """A removed entry that its roots still require already has a row for that problem."""
    if group.key.edit is not Edit.REMOVED:
        return False
    for entry in group.entries:
        errors = (problem for problem in entry.review.context.problems if problem.severity is Severity.ERROR)
        if not any(group.key.address in problem.unlocked_providers for problem in errors):
            return False
    return True


def _iter_entries(groups: Iterable[ReleaseGroup]) -> Iterator[RootEntry]:
    return (entry for group in groups for variant in group.variants for entry in variant.entries)
