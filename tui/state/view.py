"""The results, the list and the selection as one consistent value."""

from collections import defaultdict
from collections.abc import Iterable
from functools import cached_property
from pathlib import Path

from msgspec import Struct

from lockwarden.core.reports.model.concerns import Concern
from lockwarden.core.reports.model.release_groups import RootEntry
from lockwarden.core.reports.model.upgrades import Upgrade
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProviderAddress
from lockwarden.core.workspace.changes.uncommitted import BranchAhead
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.files import Files, select_file
from lockwarden.tui.state.listing import Listing, ListOptions, Row, RowKind, build_listing
from lockwarden.tui.state.overview import Overview, OverviewBuilder
from lockwarden.tui.state.review_state import ReviewState
from lockwarden.tui.state.sections import Section
from lockwarden.tui.state.session import Session


class View(Struct, frozen=True, kw_only=True, eq=False, dict=True):
    """Everything that the review screen shows."""

    files: Files
    overview: Overview
    listing: Listing
    state: ReviewState
    session: Session
    """The session of the selected root."""

    @property
    def row(self) -> Row | None:
        return self.listing.by_key.get(self.state.row)

    @property
    def section(self) -> Section | None:
        """The section of the selected problem. In the list by root, a changed root can also show an older one."""
        if self.entry is not None and self.concerns and self.concerns[0] in self.entry.summary.concerns:
            return self.overview.get_section(self.files.current, self.entry.key.address)
        if self.row is None:
            return None
        return self.row.section

    @property
    def review(self) -> Review | None:
        return None if self.session.failed else self.session.review

    @cached_property
    def entry(self) -> RootEntry | None:
        entries = self.overview.roots[self.files.current].entries
        return next((entry for entry in entries if entry.key.address == self.state.provider), None)

    @cached_property
    def provider(self) -> ProviderReview | None:
        return None if self.review is None else transitions.get_selected_provider(self.state, self.review)

    @cached_property
    def upgrade(self) -> Upgrade | None:
        """The summary of the selected entry's change of version, if it has one."""
        entry = self.entry
        if entry is None:
            return None
        return self.overview.get_upgrade(entry)

    @cached_property
    def concerns(self) -> tuple[Concern, ...]:
        """The problems that the detail pane explains."""
        row, entry = self.row, self.entry
        root = self.overview.roots[self.files.current]
        if row is None:
            return ()
        if entry is None:
            if root.edit_note is not None:
                return (root.edit_note,)
            if root.unread_modules is not None and not row.attention.is_problem:
                return (root.unread_modules,)
            return _put_first(root.concerns, row.concerns)
        if row.kind is RowKind.LOCK_FILE:
            return tuple(sorted((*root.concerns, *entry.summary.concerns), key=lambda concern: concern.attention))
        # The row's own problems come first, then those that its heading names.
        return tuple(sorted(_put_first(entry.summary.concerns, row.concerns), key=lambda concern: concern.attention))

    @property
    def unreviewed_branch(self) -> BranchAhead | None:
        """The commits of the current branch, if there is no uncommitted change to review instead."""
        has_change = bool(self.overview.changed or self.overview.edited_kinds or self.files.commit.touched)
        if has_change or self.files.commit.unmerged or self.session.base:
            return None
        return self.files.branch_ahead

    def list_members(self, rows: Iterable[Row]) -> dict[Path, set[ProviderAddress]]:
        """Return the providers of each lock file that the rows' releases cover."""
        members: defaultdict[Path, set[ProviderAddress]] = defaultdict(set)
        for row in rows:
            entries = row.entries
            if row.group is not None:
                entries = [entry for variant in row.group.variants for entry in variant.entries]
            for entry in entries:
                if entry.provider is not None:
                    members[self.overview.paths[entry.path]].add(entry.key.address)
        return members


def _put_first(concerns: Iterable[Concern], first: Iterable[Concern]) -> tuple[Concern, ...]:
    identities = {concern.identity for concern in first}
    return tuple(sorted(concerns, key=lambda concern: concern.identity not in identities))


class ViewBuilder:
    """Rebuilds the list only when the results or the list options change, so that moving the cursor is cheap."""

    def __init__(self, overviews: OverviewBuilder | None = None) -> None:
        self._overviews = overviews or OverviewBuilder()
        self._listed: tuple[Overview, ListOptions, Listing] | None = None

    def build(self, files: Files, state: ReviewState) -> View:
        """Return a view in which the selection exists, and its root is the current file."""
        overview = self._overviews.build(files)
        listed = self._listed
        if listed is None or listed[0] is not overview or listed[1] != state.options:
            self._listed = listed = (overview, state.options, build_listing(overview, state.options))
        listing = listed[2]
        state = transitions.ensure_selection(state, listing, has_several_roots=files.has_multiple)
        if state.root in files.sessions and state.root is not None and state.root != files.current:
            files = select_file(files, state.root)
        return View(files=files, overview=overview, listing=listing, state=state, session=files.session)
