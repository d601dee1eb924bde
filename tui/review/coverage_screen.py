"""The grid that shows whether `init` would succeed for each provider and platform."""

from collections.abc import Sequence
from pathlib import Path
from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.message import Message

from lockwarden.core.coverage.matrix import CoverageMatrix
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.editing.write_warnings import apply_decisions, build_provider_matrix
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import Platform, ProviderAddress
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render import coverage as render
from lockwarden.tui.render.coverage import CoverageRow, Grid
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.screens.lifecycle import GuardedScreen
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.session import count_unsaved_decisions
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.line_list import LineList
from lockwarden.tui.widgets.prose_view import ProseView

CoveredEntry = tuple[tuple[Path, ...], ProviderAddress]
"""The lock files that have the same entry for a provider."""


class CoverageGrid(LineList[int]):
    """One line per entry, keyed by its index."""

    class RowChosen(Message):
        def __init__(self, index: int) -> None:
            super().__init__()
            self.index = index

    def __init__(self) -> None:
        super().__init__(id="coverage-grid")
        self._grid = Grid()

    def show(self, grid: Grid) -> None:
        self._grid = grid
        self.show_entries(range(len(grid.rows)), grid.row_index if grid.rows else None)

    @property
    def entry_height(self) -> int:
        return 1

    def render_entry(self, key: int, width: int) -> Content:
        return render.render_grid_row(self._grid, key, width)

    def post_selection(self, key: int, *, opened: bool) -> None:  # noqa: ARG002
        self.post_message(self.RowChosen(key))


class CoverageScreen(GuardedScreen[None]):
    """Explains the selected cell below the grid."""

    CSS_PATH = "coverage_screen.tcss"
    AUTO_FOCUS = "#coverage-grid"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left,h", "column(-1)", "Left", show=False, priority=True, id="coverage.left"),
        Binding(
            "right,l",
            "column(1)",
            "Next platform",
            priority=True,
            id="coverage.right",
            tooltip="Select the next platform",
        ),
        Binding(
            "question_mark,f1", "help", "Help", id="coverage.help", tooltip="Show keyboard shortcuts and the glossary"
        ),
        Binding("escape,q,c", "close", "Back", id="coverage.close", tooltip="Go back to the review"),
    ]

    def __init__(self, entries: Sequence[CoveredEntry]) -> None:
        super().__init__()
        self._entries = entries
        self._matrices: dict[CoveredEntry, tuple[ProviderReview, LockedProvider, CoverageMatrix | None]] = {}
        self._rows: tuple[CoverageRow, ...] = ()
        self._row_index = 0
        self._platform: Platform | None = None
        """The column that the user chose. Until then, the selection is on the row's worst cell."""

    def compose(self) -> ComposeResult:
        with Vertical(id="coverage"):
            yield ProseView(id="coverage-head")
            yield CoverageGrid()
        with VerticalScroll(id="coverage-cell"):
            yield ProseView()
        yield KeyFooter()

    def on_mount(self) -> None:
        self.query_one("#coverage").border_title = render_plain("Would `init` succeed?")
        self.follow("files", self._update_rows)

    def _update_rows(self, previous: Files | None, files: Files) -> None:
        if self._rows and previous is not None and previous.sessions is files.sessions:
            return
        rows = []
        for entry in self._entries:
            paths, address = entry
            review = files.sessions[paths[0]].review
            provider = next((item for item in review.providers if item.address == address), None) if review else None
            if review is not None and provider is not None:
                matrix = self._get_matrix(entry, review, provider)
                rows.append(CoverageRow(entry=provider.entry, matrix=matrix, paths=paths if files.has_multiple else ()))
        self._rows = tuple(rows)
        paths_shown = {path for paths, _ in self._entries for path in paths}
        pending = sum(count_unsaved_decisions(files.sessions[path]) for path in paths_shown)
        self.query_one("#coverage").border_subtitle = render_plain(
            f"including {format_count(pending, 'unsaved decision')}" if pending else ""
        )
        self._draw()

    def _get_matrix(self, key: CoveredEntry, review: Review, provider: ProviderReview) -> CoverageMatrix | None:
        """Return the provider's coverage with unsaved decisions applied."""
        cached, entry = self._matrices.get(key), apply_decisions(review, provider)
        if cached is None or cached[0] is not provider or cached[1] != entry:
            cached = (provider, entry, build_provider_matrix(review, provider, entry))
            self._matrices[key] = cached
        return cached[2]

    @property
    def _grid(self) -> Grid:
        return render.build_grid(self._rows, self._row_index, self._platform)

    def _draw(self) -> None:
        grid = self._grid
        self.query_one(CoverageGrid).show(grid)
        # The grid is one cell narrower than its heading, because of its scroll bar.
        self.query_one("#coverage-head", ProseView).show(lambda width: tuple(render.render_grid_head(grid, width - 1)))
        self.query_one("#coverage-cell").border_title = render_plain(render.format_cell_title(grid))
        self.query_one("#coverage-cell ProseView", ProseView).show(lambda width: tuple(render.render_cell(grid, width)))

    @on(CoverageGrid.RowChosen)
    def _select_row(self, event: CoverageGrid.RowChosen) -> None:
        self._row_index = event.index
        self._draw()

    def action_column(self, step: int) -> None:
        grid = self._grid
        if grid.platform is not None:
            index = grid.platforms.index(grid.platform) + step
            self._platform = grid.platforms[max(0, min(index, len(grid.platforms) - 1))]
            self._draw()

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_close(self) -> None:
        self.dismiss(None)
