"""Find the row that a reload or new sources have brought to the user's attention."""

from collections.abc import Hashable, Iterator
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.release_groups import Edit, RootEntry
from lockwarden.core.review.editing.stale_rows import build_hash_keys
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.finish import is_git_step, rank_concern
from lockwarden.tui.state.listing import Row, RowKind
from lockwarden.tui.state.review_state import Pane, ReviewState, Tab, without_marks
from lockwarden.tui.state.sections import Section
from lockwarden.tui.state.view import View


class Known(NamedTuple):
    items: frozenset[Hashable]
    """Identifies the problems and the changes that the list showed before a reload."""
    is_own_write: bool
    """Whether the user has caused the reload from the TUI."""
    moves_on: bool
    """Whether the cursor goes to the most urgent open problem, even if that is not new."""


def list_known(before: View, after: Files) -> Known:
    items: set[Hashable] = set()
    for path, root in before.overview.roots.items():
        for entry in (None, *root.entries):
            items.update(_iter_problems(before, path, entry), _iter_changes(before, path, entry))
    is_own_write = after.history != before.files.history and after.heads == before.files.heads
    # Someone who pins the keys of passing releases is working through the Key tab, and not through the problems.
    is_managing_keys = _is_inspecting_key(before.state) and not before.concerns
    return Known(frozenset(items), is_own_write, moves_on=is_own_write and not is_managing_keys)


def _is_inspecting_key(state: ReviewState) -> bool:
    return state.pane is Pane.DETAIL and state.tab is Tab.KEY


def _is_deciding(view: View) -> bool:
    """Return whether moving the cursor could make the user's next key act on something else than they intend."""
    state = view.state
    is_inspecting_problem = state.pane is Pane.DETAIL and view.row is not None and view.row.attention.is_problem
    return bool(view.overview.unsaved) or state.anchor is not None or is_inspecting_problem or _is_inspecting_key(state)


def select_news(view: View, known: Known) -> ReviewState | None:
    """Select what needs attention after a reload. Return None if the cursor should stay."""
    # While the written entry is being checked, it may still turn out to be the most urgent one.
    is_checking = view.provider is not None and view.provider.is_pending
    if known.moves_on and is_checking:
        return None
    if known.moves_on and not view.overview.unsaved:
        urgent = min(_iter_open_problems(view), key=lambda problem: problem.rank, default=None)
        if urgent is not None:
            return _select(replace(view.state, tab=Tab.HASHES), urgent.row, urgent.path, urgent.entry)
    if _is_deciding(view):
        return None
    return _select_new_item(view, known)


class _OpenProblem(NamedTuple):
    rank: tuple[int, ...]
    row: Row
    path: Path
    entry: RootEntry | None


def _iter_open_problems(view: View) -> Iterator[_OpenProblem]:
    """Yield the problems that need more than a commit. Among equally urgent ones, the selected row ranks first."""
    for row in view.listing.selectable:
        if not row.attention.is_problem:
            continue
        for path, entry in _iter_members(view, row):
            concerns = row.concerns
            if entry is not None:
                concerns = entry.summary.concerns
            for concern in concerns:
                if concern.attention.is_problem and not is_git_step(concern):
                    rank = (row.section is Section.OTHER, *rank_concern(concern), row is not view.row)
                    yield _OpenProblem(rank, row, path, entry)


def _select_new_item(view: View, known: Known) -> ReviewState | None:
    """Select the most urgent new problem or, without one, a new change."""
    kinds = [_iter_problems]
    # The user has just confirmed their own change, and is still working on the selected problem, if there is one.
    if not known.is_own_write:
        kinds.append(_iter_changes)
    elif view.row is not None and view.row.attention.is_problem:
        return None

    # Among equally urgent rows the selected one wins, so that the cursor moves only if it must.
    rows = sorted(
        view.listing.selectable, key=lambda row: (row.section is Section.OTHER, row.attention, row is not view.row)
    )
    for iter_items in kinds:
        for row in rows:
            for path, entry in _iter_members(view, row):
                if not known.items.issuperset(iter_items(view, path, entry)):
                    return _select(view.state, row, path, entry)
    return None


def list_errors(view: View) -> frozenset[Hashable]:
    """Identify the errors of all roots, including those that the list hides."""
    errors: set[Hashable] = set()
    for path, root in view.overview.roots.items():
        for entry in root.entries:
            errors.update(_iter_errors(path, entry))
    return frozenset(errors)


def select_new_error(view: View, known: frozenset[Hashable]) -> ReviewState | None:
    """Select the first error that is not `known`. Return None if there is none, or the cursor is on one."""
    for row in sorted(view.listing.selectable, key=lambda row: row is not view.row):
        for path, entry in _iter_members(view, row):
            if entry is not None and not known.issuperset(_iter_errors(path, entry)):
                return _select(replace(view.state, tab=Tab.HASHES), row, path, entry)
    return None


def _iter_errors(path: Path, entry: RootEntry) -> Iterator[Hashable]:
    for concern in entry.summary.concerns:
        if concern.attention is Attention.FAILED:
            yield path, entry.key.address, concern.identity


def select_approved(before: Files, view: View) -> ReviewState | None:
    """Select the hash that a new write has approved. Return None if there is none."""
    writes = view.files.history[len(before.history) :]
    if not writes or writes[-1].approved is None:
        return None
    paths, address, hash_, is_partial = writes[-1].approved
    # Errors for the packages that were left out matter more. An untouched cursor follows the most urgent row.
    summary = view.overview.summary
    if is_partial and (summary.is_pending or summary.attention is Attention.FAILED):
        return replace(without_marks(view.state), pane=Pane.LIST, touched=False)

    path = next((path for path in paths if path == view.state.root), paths[0])
    entries = view.overview.roots[path].entries if path in view.overview.roots else ()
    for provider in (entry.provider for entry in entries if entry.key.address == address):
        if provider is None:
            continue
        keys = build_hash_keys(provider, [row for row in provider.rows if row.hash == hash_])
        # An approval of a hash that was locked already leaves its release among the unchanged ones.
        is_listed = any(row.entries and row.find(path, address) is not None for row in view.listing.selectable)
        options = replace(view.state.options, show_unchanged=view.state.options.show_unchanged or not is_listed)
        state = replace(without_marks(view.state), options=options, root=path, provider=address, touched=True)
        return replace(state, hash=next(iter(keys), None), pane=Pane.DETAIL, tab=Tab.HASHES)
    return None


def _iter_members(view: View, row: Row) -> Iterator[tuple[Path, RootEntry | None]]:
    """Yield the lock files and entries of a row, those of the selected root first."""
    members: list[tuple[Path, RootEntry | None]] = [(path, None) for path in row.paths]
    if row.entries:
        members = list(zip(row.paths, row.entries, strict=True))
    if row.entries and row.kind is RowKind.LOCK_FILE:
        members.append((row.paths[0], None))  # The row of a lock file also names its own problems.
    yield from sorted(members, key=lambda member: member[0] != view.state.root)


def _iter_problems(view: View, path: Path, entry: RootEntry | None) -> Iterator[Hashable]:
    concerns = view.overview.roots[path].concerns
    if entry is not None:
        concerns = entry.summary.concerns
    for concern in concerns:
        yield path, concern.attention, concern.identity


def _iter_changes(view: View, path: Path, entry: RootEntry | None) -> Iterator[Hashable]:
    edit = view.files.sessions[path].edit
    if entry is None and edit is not None:
        yield path, edit.after
    elif entry is not None and entry.key.edit is not Edit.NONE:
        yield path, entry.key, entry.provider and entry.provider.entry.hash_set


def _select(state: ReviewState, row: Row, path: Path, entry: RootEntry | None) -> ReviewState | None:
    address = None
    if entry is not None:
        address = entry.key.address
    if (row.key, path, address) == (state.row, state.root, state.provider):
        return None
    state = without_marks(state)
    if state.tab is Tab.HASHES:
        state = replace(state, pane=Pane.LIST)
    return replace(state, row=row.key, root=path, provider=address, hash=None, touched=True)
