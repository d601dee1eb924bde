"""The screen that shows whether `init` would succeed for each platform and source."""

from collections.abc import Iterator
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.screen import Screen

from lockwarden.core.coverage.matrix import CoverageMatrix
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.editing.write_warnings import apply_decisions, build_provider_matrix
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render.coverage import render_coverage_overview, render_matrix
from lockwarden.tui.render.prose import QUIET, render_heading
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.state.session import count_unsaved_decisions
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.prose_view import ProseView


class CoverageScreen(Screen[None]):
    """Shows the coverage of all providers, starting with the selected one."""

    CSS_PATH = "coverage_screen.tcss"
    AUTO_FOCUS = "#coverage"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("j", "scroll(1)", "Down", show=False, id="coverage.down"),
        Binding("k", "scroll(-1)", "Up", show=False, id="coverage.up"),
        Binding(
            "question_mark,f1", "help", "Help", id="coverage.help", tooltip="Show keyboard shortcuts and the glossary"
        ),
        Binding("escape,q,c", "close", "Back", id="coverage.close", tooltip="Go back to the review"),
    ]

    def __init__(self, order: tuple[ProviderAddress, ...]) -> None:
        super().__init__()
        self._order = order
        self._matrices: dict[ProviderAddress, tuple[ProviderReview, LockedProvider, CoverageMatrix | None]] = {}
        self._drawn_review: Review | None = None

    def compose(self) -> ComposeResult:
        with VerticalScroll(id="coverage"):
            yield ProseView()
        yield KeyFooter()

    def on_mount(self) -> None:
        self.query_one("#coverage").border_title = render_plain("Would `init` succeed with this lock file?")
        self.watch(self.app, "session", self._draw)

    def _draw(self) -> None:
        """Redraw only when the review changes, not on every progress update."""
        review = get_review_app(self).session.review
        if review is None or review is self._drawn_review:
            return
        self._drawn_review = review
        providers = sorted(review.providers, key=lambda provider: self._get_position(provider.address))
        matrices = [(provider, self._get_matrix(review, provider)) for provider in providers]
        pending = count_unsaved_decisions(get_review_app(self).session)
        self.query_one("#coverage").border_subtitle = render_plain(
            f"including {format_count(pending, 'unsaved decision')}" if pending else ""
        )
        self.query_one(ProseView).show(lambda width: join_lines(*_render_coverage(matrices, width)))

    def _get_position(self, address: ProviderAddress) -> int:
        return self._order.index(address) if address in self._order else len(self._order)

    def _get_matrix(self, review: Review, provider: ProviderReview) -> CoverageMatrix | None:
        """Return the provider's coverage with unsaved decisions applied."""
        cached, entry = self._matrices.get(provider.address), apply_decisions(review, provider)
        if cached is None or cached[0] is not provider or cached[1] != entry:
            cached = (provider, entry, build_provider_matrix(review, provider, entry))
            self._matrices[provider.address] = cached
        return cached[2]

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_scroll(self, step: int) -> None:
        self.query_one("#coverage", VerticalScroll).scroll_relative(y=step, animate=False)

    def action_close(self) -> None:
        self.dismiss(None)


def _render_coverage(matrices: list[tuple[ProviderReview, CoverageMatrix | None]], width: int) -> Iterator[Content]:
    yield from render_coverage_overview((matrix for _, matrix in matrices), width)
    for provider, matrix in matrices:
        yield from render_heading(f"{format_provider_name(provider.address)} {provider.entry.version}", width)
        if matrix is None:
            yield render_plain("… not audited yet", QUIET)
        else:
            yield from render_matrix(matrix, width)
