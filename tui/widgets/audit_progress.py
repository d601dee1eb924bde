"""The header: lock file, base revision, sources and audit progress."""

from typing import Final

from textual.app import RenderResult
from textual.content import Content
from textual.reactive import reactive
from textual.widget import Widget

from lockwarden.core.audit.source_specs import name_sources
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.tui.render.review import format_base_label
from lockwarden.tui.render.source_labels import format_source_label
from lockwarden.tui.render.text import join_spaced, measure_width, shorten, shorten_start
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.progress import Phase, Progress

_BAR_WIDTH: Final = 16
_SMALL_BAR_WIDTH: Final = 8
_MIN_PATH_WIDTH: Final = 16
"""Reserved for the path before the revision gets any space."""
_PHASE_LABELS: Final = {Phase.CANCELLED: "cancelled", Phase.FAILED: "failed"}


def render_progress_bar(progress: Progress, width: int) -> Content:
    """Render a progress bar exactly `width` cells wide."""
    filled = progress.done * width // progress.total if progress.total else 0
    return Content.assemble(("━" * filled, "$primary"), ("─" * (width - filled), "$text-muted"))


class AuditProgress(Widget):
    """A one-line header that drops its middle parts when space is short."""

    title: reactive[str] = reactive("")
    """The lock file's path as the user supplied it."""
    note: reactive[str] = reactive("")
    """Text appended to the title, such as the read-only marker."""
    base_label: reactive[str] = reactive("")
    """Describes the comparison, such as "against main", or an empty string for none."""
    sources: reactive[tuple[str, ...]] = reactive(())
    progress: reactive[Progress] = reactive(Progress())

    def show_run(self, files: Files) -> None:
        """Describe a run with several lock files."""
        session = files.sessions[files.current]
        self.title = f"{len(files.sessions):,} lock files"
        self.progress = files.progress
        self.base_label = format_base_label(session)
        self.sources = tuple(format_source_label(ref.id) for ref in name_sources(session.sources))

    def render(self) -> RenderResult:
        width = self.size.width
        brand = Content.styled(" lockwarden ", "bold $background on $primary")
        end = self._render_progress(width)
        available = width - brand.cell_length - end.cell_length - 3
        if available < 1:
            return brand
        path = self._render_path(available)
        remaining = available - path.cell_length - 2
        source_names = ", ".join(self.sources)
        sources = Content.styled(shorten(source_names, remaining), "$text-muted") if remaining > 8 else Content("")
        gap = max(1, width - brand.cell_length - path.cell_length - sources.cell_length - end.cell_length - 3)
        return Content.assemble(brand, "  ", path, " " * gap, sources, " ", end)

    def _render_path(self, available: int) -> Content:
        """Render the path and base revision, truncating the revision first."""
        if not self.base_label:
            return Content.styled(self._shorten_title(available), "bold")
        revision = shorten(
            self.base_label,
            max(0, available - 2 - min(_MIN_PATH_WIDTH, measure_width(self.title + self.note))),
        )
        path = self._shorten_title(available - measure_width(revision) - 2 if revision else available)
        return join_spaced(Content.styled(path, "bold"), Content.styled(revision, "$text-muted"))

    def _shorten_title(self, available: int) -> str:
        """Fit the title, dropping the default lock file name first because the directory is more informative."""
        path = self.title
        if measure_width(path + self.note) > available and path.endswith(f"/{LOCK_FILE_NAME}"):
            path = path.removesuffix(LOCK_FILE_NAME)
        return shorten_start(path + self.note, available)

    def _render_progress(self, width: int) -> Content:
        progress = self.progress
        if progress.phase is Phase.IDLE:
            return Content("")
        phase_label = _PHASE_LABELS.get(progress.phase, "")
        text = f"{progress.summary} {phase_label}".rstrip()
        if width < 60 or not progress.running:
            return Content.styled(f" {text} ", "$text-muted")
        progress_bar = render_progress_bar(progress, _BAR_WIDTH if width >= 100 else _SMALL_BAR_WIDTH)
        return Content.assemble(" ", progress_bar, f" {text} ")
