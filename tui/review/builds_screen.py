"""Compare what the executables of an upgrade's two releases declare about their builds."""

from collections.abc import Iterator
from typing import ClassVar

from textual import work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content

from lockwarden.core.audit.progress import ProgressSnapshot, ProgressTracker
from lockwarden.core.authentication.evidence.events import AuditEvent
from lockwarden.core.review.contents.verified_packages import UnavailablePackage
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Severity
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.builds import render_builds
from lockwarden.tui.render.prose import render_hint, render_message
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import SEVERITIES, WAITING
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.state.ports import CompareBuilds
from lockwarden.tui.widgets.activity_line import ActivityLine
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import ProseView


class BuildsScreen(BaseScreen):
    """Downloads the packages that are not cached when it opens. Leaving it cancels the download."""

    CSS_PATH = "builds_screen.tcss"
    AUTO_FOCUS = "#builds"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("j", "scroll(1)", "Down", show=False, id="builds.down"),
        Binding("k", "scroll(-1)", "Up", show=False, id="builds.up"),
        bind_help("builds"),
        Binding("escape,q,p", "close", "Back", id="builds.close", tooltip="Go back to the review"),
    ]

    def __init__(self, compare: CompareBuilds, review: Review, old: LockedProvider, new: LockedProvider) -> None:
        super().__init__()
        self._compare = compare
        self._review = review
        self._old = old
        self._new = new
        self._tracker: ProgressTracker | None = None

    def compose(self) -> ComposeResult:
        yield ActivityLine(self._get_progress)
        with VerticalScroll(id="builds"):
            yield ProseView()
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        title = f"{format_provider_name(self._new.address)} {self._old.version} → {self._new.version}"
        self.query_one("#builds").border_title = render_plain(title)
        self._tracker = ProgressTracker(begun=self.lockwarden.setup.clock())
        text = "downloading and verifying one package of each version"
        self.query_one(ProseView).show(lambda width: tuple(render_message(WAITING, text, width)))
        self._load()

    def _get_progress(self) -> ProgressSnapshot | None:
        if self._tracker is None:
            return None
        return self._tracker.take_snapshot(self.lockwarden.setup.clock())

    def _record_event(self, event: AuditEvent) -> None:
        if self._tracker is not None:
            self._tracker.record_event(event, self.lockwarden.setup.clock())

    @work(group="builds", exit_on_error=False)
    async def _load(self) -> None:
        sources = self.lockwarden.session.sources
        try:
            result = await self._compare(self._old, self._new, self._review, sources, self._record_event)
        except LockwardenError as error:
            result = UnavailablePackage(reason=error.message, hint=error.hint)
        finally:
            self._tracker = None

        def render(width: int) -> Iterator[Content]:
            if isinstance(result, UnavailablePackage):
                yield from render_message(SEVERITIES[Severity.WARNING], result.reason, width)
                yield from render_hint(result.hint, width)
            else:
                yield from render_builds(result.comparison, str(result.platform), width)

        self.query_one(ProseView).show(lambda width: tuple(render(width)))

    def action_scroll(self, lines: int) -> None:
        self.query_one(VerticalScroll).scroll_relative(y=lines, animate=False)

    def action_close(self) -> None:
        self.app.pop_screen()
