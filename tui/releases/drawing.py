"""Update the release screen's widgets. The hash table and its reasons are drawn as in the review of one file."""

from collections.abc import Iterator

from msgspec import Struct
from textual.content import Content
from textual.screen import Screen

from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.files.file_lines import FileLineCache
from lockwarden.tui.releases.panes import ReleaseList, RootList
from lockwarden.tui.releases.render import render_explanation, render_root_names
from lockwarden.tui.render.files import render_summary
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.reasons import collect_file_notes, render_provider_explanation
from lockwarden.tui.render.review import render_run_banner
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.review.drawing import ReviewRenderer
from lockwarden.tui.review.reason_pane import ReasonPane
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.releases import Roots, Row
from lockwarden.tui.state.review_state import Pane, ReviewState
from lockwarden.tui.state.session import Session
from lockwarden.tui.widgets.audit_progress import AuditProgress
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.prose_view import ProseView
from lockwarden.tui.widgets.titles import retitle


class Listing(Struct, frozen=True, kw_only=True):
    """The visible rows, and the selected one with its selected roots."""

    rows: tuple[Row, ...] = ()
    hidden: int = 0
    row: Row | None = None
    variant: Roots | None = None


class ReleasesRenderer(ReviewRenderer):
    def __init__(self, screen: Screen[None]) -> None:
        super().__init__(screen)
        self.lines = FileLineCache()

    def draw(self, files: Files, session: Session, state: ReviewState, listing: Listing) -> None:
        self._draw_header(files, session, state, listing)
        self._draw_lists(state, listing)
        review = None if session.failed else session.review
        if review is None:
            self.clear_hashes(state)
        else:
            self.draw_hashes(session, review, state)
        is_hash_selected = review is not None and state.hash is not None and state.subject is not Pane.PROVIDERS
        if review is not None and is_hash_selected:
            self.draw_reasons(session, review, state)
        else:
            self._draw_explanation(session, review, state, listing)

    def _draw_header(self, files: Files, session: Session, state: ReviewState, listing: Listing) -> None:
        self.mark_pane(state)
        self._screen.query_one("#title", AuditProgress).show_run(files)
        summary = self.lines.get_summary(files)
        self._screen.query_one("#answer", ProseView).show(lambda width: render_summary(summary, width))
        self.draw_banner(render_run_banner(session, is_stale=summary.stale))
        count = f"{len(listing.rows)} of {len(listing.rows) + listing.hidden} shown, {expand_keys('⟨back⟩ to clear')}"
        self._screen.query_one(FilterLine).show(
            state.filter.text, render_plain(count if state.filter.active else ""), render_plain(state.filter.problem)
        )

    def _draw_lists(self, state: ReviewState, listing: Listing) -> None:
        releases, roots = self._screen.query_one(ReleaseList), self._screen.query_one(RootList)
        changed = sum(row.is_changed for row in listing.rows)
        others = sum(row.group is not None for row in listing.rows) - changed
        title = format_count(others, "release")
        if changed:
            title = format_count(changed, "change") + (f", {format_count(others, 'other release')}" if others else "")
        if listing.hidden and not state.filter.active:
            title += expand_keys(f", {listing.hidden} unchanged hidden (press ⟨changes⟩)")
        retitle(releases, Content(title), Content(""))
        releases.show(listing.rows, listing.row.key if listing.row else None)
        title = "Roots"
        if listing.row is not None and len(listing.row.variants) > 1:
            title = f"Roots: {len(listing.row.variants)} variants of hashes, policy or result (tab to select)"
        retitle(roots, Content(title), Content(""))
        roots.show(listing.row, listing.variant)

    def _draw_explanation(self, session: Session, review: Review | None, state: ReviewState, listing: Listing) -> None:
        row, variant = listing.row, listing.variant
        provider = None if review is None else transitions.get_selected_provider(state, review)

        def render(width: int) -> Iterator[Content]:
            if row is None or variant is None:
                return
            yield from render_explanation(row, session, width)
            if review is not None and provider is not None:
                progress, notes = session.progress.get_provider(provider.address), collect_file_notes(review, provider)
                yield render_provider_explanation(provider, progress, notes, width, review_context=review.context)
            yield from render_root_names(variant, width)

        title = Content("About this release" if provider is not None else "About this row")
        self._screen.query_one(ReasonPane).show(title, row and row.key, lambda width: join_lines(*render(width)))

    @property
    def shows_bump_above_hashes(self) -> bool:
        return False
