"""The screen that compares a mirror with the origin registry and selects the packages to approve."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from functools import partial
from typing import ClassVar

from msgspec.structs import replace
from textual import on
from textual.app import ComposeResult
from textual.binding import BindingType
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.widgets import Input, OptionList
from textual.worker import Worker, WorkerState

from lockwarden.core.audit.release_plans import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.evidence.events import AuditEvent
from lockwarden.core.evidence.pulse import ProgressSnapshot, ProgressTracker
from lockwarden.core.review.mirrors.comparison import (
    MirrorPackage,
    MirrorStatus,
    compare_mirror_for_roots,
)
from lockwarden.core.review.package_diff import PackageDiff
from lockwarden.core.review.review import Review
from lockwarden.core.values import Platform, Severity
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import InputError, LockwardenError
from lockwarden.tui.mirrors import render
from lockwarden.tui.mirrors.progress import ComparisonProgress
from lockwarden.tui.mirrors.subject import MirrorSubject
from lockwarden.tui.mirrors.writing import approve_mirror, is_shareable
from lockwarden.tui.render.package_diff import build_package_diff, summarize_package_diff
from lockwarden.tui.render.prose import render_hint, render_message
from lockwarden.tui.render.styles import SEVERITIES, WAITING
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import MIRROR_BINDINGS
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.screens.workers import find_expected_error
from lockwarden.tui.state.ports import MirrorAccess
from lockwarden.tui.state.source_choice import MIRROR_KINDS
from lockwarden.tui.widgets.activity_line import ActivityLine
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.line_input import LineInput
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.picker import VimList
from lockwarden.tui.widgets.prose_view import ProseView

_EXAMPLES = "https://mirror/, oci://registry/{namespace}/{type} or a directory"
_PROGRESS_SECONDS = 0.2


class MirrorScreen(BaseScreen):
    """Guides the user from a mirror's URL to the written approval."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = ""
    BINDINGS: ClassVar[list[BindingType]] = list(MIRROR_BINDINGS)

    def __init__(
        self,
        access: MirrorAccess,
        reviews: Sequence[Review],
        suggested: SourceSpec | None,
        platforms: PlatformChoice,
        on_written: Callable[[], object] | None = None,
        *,
        subject: MirrorSubject | None = None,
    ) -> None:
        """With automatic `platforms`, every package on the mirror is compared.

        With a `subject`, only its packages are compared, and their approval starts at once.
        """
        super().__init__()
        self._access, self._reviews, self._mirror, self._on_written = access, reviews, suggested, on_written
        requested = frozenset[Platform]().union(*(review.platforms for review in reviews))
        self._platforms = PlatformChoice(requested=requested, all_platforms=True) if platforms.explain else platforms
        self._subject = subject
        self._packages: tuple[MirrorPackage, ...] = ()
        self._selected = frozenset[int]()
        self._save_source = True
        self._tracker: ProgressTracker | None = None
        """Set while packages are being downloaded."""
        self._comparison: ComparisonProgress | None = None
        """Set while the mirror is being compared."""

    def compose(self) -> ComposeResult:
        with Vertical(id="mirror-box", classes="box"):
            yield LineInput(id="mirror-url", placeholder=_EXAMPLES, compact=True)
        yield ProseView(id="mirror-status")
        yield ActivityLine(self._get_progress)
        with Vertical(id="mirror-results"):
            yield VimList(id="mirror-packages", classes="box", markup=False)
            with VerticalScroll(id="mirror-detail", classes="box"):
                yield ProseView()
            yield ProseView(id="mirror-next")
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        field = self.query_one(Input)
        field.cursor_blink = False
        field.value = "" if self._mirror is None else self._mirror.location
        field.select_all()
        files = self.lockwarden.files
        subject = (
            format_count(len(self._reviews), "lock file") if files.has_multiple else self.lockwarden.lock_file_title
        )
        self.query_one("#mirror-box").border_title = render_plain(f"Approve a mirror for {subject}")
        self.query_one(VimList).border_title = Content("Compared with the origin registry")
        self._draw()
        self._show_summary()
        self.set_interval(_PROGRESS_SECONDS, self._show_progress)
        if self._subject is None:
            self.set_focus(field)
        else:
            self._start_comparison(field.value, release_count=1)

    def on_resize(self) -> None:
        self._draw()

    def _show(self, selector: str, lines: Callable[[int], Iterable[Content]]) -> None:
        self.query_one(selector, ProseView).show(lambda width: tuple(lines(width)))

    def _show_summary(self) -> None:
        counts = partial(render.render_counts, self._packages)
        self._show("#mirror-status", counts if self._packages else render.render_introduction)

    def _show_progress(self) -> None:
        if self._comparison is not None and self.is_on_top:
            self._show("#mirror-status", partial(render_message, WAITING, self._comparison.describe()))

    def _show_error(self, error: LockwardenError) -> None:
        indicator = SEVERITIES[Severity.ERROR]
        self._show(
            "#mirror-status",
            lambda width: (*render_message(indicator, error.message, width), *render_hint(error.hint, width)),
        )

    def _draw(self) -> None:
        self.query_one("#mirror-results").display = bool(self._packages)
        options = self.query_one(VimList)
        rows = list(render.render_rows(self._packages, self._selected, self.app.size.width - 5))
        if len(rows) == options.option_count:
            for index, row in enumerate(rows):
                options.replace_option_prompt_at_index(index, row)
        else:
            options.set_options(rows).highlighted = 0
        self._show("#mirror-next", partial(render.render_next_step, self._selection, self._packages, self._save_source))
        self._draw_detail()

    @on(OptionList.OptionHighlighted)
    def _draw_detail(self) -> None:
        if (package := self._highlighted) is not None:
            is_selected = any(package is other for other in self._selection)
            title = f"{package.provider.address} ({render.format_platforms(package)})"
            self.query_one("#mirror-detail").border_title = render_plain(title)
            self._show("#mirror-detail ProseView", partial(render.render_detail, package, is_selected=is_selected))
        self.refresh_bindings()

    @property
    def _highlighted(self) -> MirrorPackage | None:
        return self._packages[self.query_one(VimList).highlighted or 0] if self._packages else None

    @property
    def _selection(self) -> tuple[MirrorPackage, ...]:
        return tuple(self._packages[index] for index in sorted(self._selected))

    def _get_progress(self) -> ProgressSnapshot | None:
        return None if self._tracker is None else self._tracker.take_snapshot(self.lockwarden.setup.clock())

    def _record_event(self, event: AuditEvent) -> None:
        if self._tracker is not None:
            self._tracker.record_event(event, self.lockwarden.setup.clock())
        if self._comparison is not None:
            self._comparison.record_event(event)

    def _start(self, task: Callable[[], Awaitable[None]], activity: str = "", *, group: str = "download") -> None:
        """Replace the running task. `activity` describes a download."""
        self._tracker = ProgressTracker(begun=self.lockwarden.setup.clock()) if activity else None
        if activity:
            self._show("#mirror-status", partial(render_message, WAITING, activity))
        self.refresh_bindings()
        self.workers.cancel_node(self)
        self.run_worker(task, group=group, exit_on_error=False)

    def on_worker_state_changed(self, event: Worker.StateChanged) -> None:
        if event.state not in {WorkerState.SUCCESS, WorkerState.ERROR} or not self.is_on_stack:
            return
        self._finish_task()
        if (error := event.worker.error) is not None:
            if (expected := find_expected_error(error)) is None:
                self.lockwarden.show_internal_error(error)
            else:
                self._show_error(expected)

    def _finish_task(self) -> None:
        self._tracker = self._comparison = None
        self.query_one(ActivityLine).poll()
        self._show_summary()
        self.refresh_bindings()

    @on(Input.Submitted)
    def _submit_location(self, event: Input.Submitted) -> None:
        if location := event.value.strip():
            self._packages, self._selected = (), frozenset()
            self._draw()
            releases = {(entry.address, entry.version) for item in self._reviews for entry in item.lock_file.entries}
            self._subject = None
            self._start_comparison(location, len(releases))

    def _start_comparison(self, location: str, release_count: int) -> None:
        self._comparison = ComparisonProgress(release_count)
        self._start(partial(self._compare, location), self._comparison.describe())

    async def _compare(self, location: str) -> None:
        mirror = self._mirror
        if mirror is None or mirror.location != location:
            mirror = self.lockwarden.setup.parse_source(location)
        elif mirror.saved:
            self.lockwarden.setup.parse_source(location)  # Rejects a location that the user could not enter either.
        if mirror.kind not in MIRROR_KINDS:
            raise InputError(f"{location} is not a mirror", hint=f"enter {_EXAMPLES}")
        reviews = await self._audit(mirror)
        self._save_source = await asyncio.to_thread(is_shareable, self.lockwarden.setup.store, mirror, reviews)
        self._packages = await asyncio.to_thread(compare_mirror_for_roots, reviews)
        self._mirror = mirror
        if self._subject is None:
            self._selected = self._find_indexes(MirrorStatus.IDENTICAL)
        else:
            self._selected = self._find_subject(self._subject)
        self._draw()
        self.query_one(VimList).focus()

        if self._subject is not None and not self._selected:
            self.show_message("the package cannot be approved, or the mirror has replaced it since the audit")
        elif self._subject is not None and self.is_on_top:
            self._finish_task()
            await self._approve(mirror)

    async def _audit(self, mirror: SourceSpec) -> Sequence[Review]:
        if self._subject is None:
            return await self._access.audit(self._reviews, mirror, self._platforms, self._record_event)
        platforms = PlatformChoice(requested=self._subject.platforms)
        return await self._access.audit(self._reviews, mirror, platforms, self._record_event, self._subject.address)

    def _find_subject(self, subject: MirrorSubject) -> frozenset[int]:
        """Return the packages that the problem named, if they still have the hashes that the user has seen."""
        indexes = set()
        for index, package in enumerate(self._packages):
            is_same = package.on_mirror is not None and not subject.hashes.isdisjoint(package.on_mirror.hashes)
            if is_same and subject.platforms.issuperset(package.platforms) and render.is_selectable(package):
                indexes.add(index)
        return frozenset(indexes)

    def _find_indexes(self, status: MirrorStatus) -> frozenset[int]:
        return frozenset(index for index, package in enumerate(self._packages) if package.status is status)

    def explain_disabled(self, action: str) -> str:
        if action not in {"approve", "select", "select_repackaged", "diff", "save_source"}:
            return ""
        if self._comparison is not None:
            return "the mirror is still being compared"
        if (package := self._highlighted) is None:
            return "type the mirror's URL and press enter first"
        repackaged = self._find_indexes(MirrorStatus.REPACKAGED)
        reasons = {
            "approve": "" if self._selected else "select at least one package (press ⟨select package⟩)",
            "select": "" if render.is_selectable(package) else f"{package.status} packages cannot be approved",
            "select_repackaged": "" if repackaged else "nothing to select: no package has the status “repackaged”",
            "diff": "" if package.at_origin else "select a package that differs from the origin first",
        }
        return reasons.get(action, "")

    def order_footer(self, shown: Sequence[str]) -> list[str]:
        """Leave out the actions for mismatches unless there is one to act on."""
        optional = {"select_repackaged", "diff"}
        return [action for action in shown if action not in optional or not self.explain_disabled(action)]

    @on(OptionList.OptionSelected)
    async def _select_highlighted(self) -> None:
        await self.perform("select")

    def action_select(self) -> None:
        self._selected ^= {self.query_one(VimList).highlighted or 0}
        self._draw()

    def action_select_repackaged(self) -> None:
        self._selected |= self._find_indexes(MirrorStatus.REPACKAGED)
        self._draw()

    def action_save_source(self) -> None:
        self._save_source = not self._save_source
        self._draw()

    def action_diff(self) -> None:
        if self._mirror is not None and self._highlighted is not None:
            self._start(
                partial(self._diff, self._mirror, self._highlighted),
                "downloading the package from the mirror and the origin registry",
            )

    async def _diff(self, mirror: SourceSpec, package: MirrorPackage) -> None:
        diff = await self._access.diff(package.uses[0][0], mirror, package, self._record_event)
        title = f"{render.format_release(package)} ({render.format_platforms(package)})"
        if not diff.files:
            self.show_message("both packages have the same file names, contents and permissions")
            return
        hosts = replace(diff, before=package.provider.address.hostname.display, after=mirror.location)
        notes = summarize_package_diff(hosts, before="- origin", after="+ mirror")
        self.app.push_screen(FileDiffScreen(build_package_diff(diff), title=title, notes=notes, writing=False))

    def action_approve(self) -> None:
        if self._mirror is not None:
            self._start(partial(self._approve, self._mirror), group="write")

    async def _approve(self, mirror: SourceSpec) -> None:
        async def compare_files(package: MirrorPackage) -> PackageDiff:
            self._show("#mirror-status", partial(render_message, WAITING, "comparing the files with the origin's"))
            return await self._access.diff(package.uses[0][0], mirror, package, self._record_event)

        message = await approve_mirror(
            self,
            mirror,
            self._packages,
            self._selection,
            save_source=self._save_source,
            stops_at_expiry=self._subject is None,
            compare_files=compare_files,
        )
        if message:
            app = self.lockwarden
            self.dismiss(None)
            if self._on_written is not None:
                self._on_written()
            app.show_message(message)

    def action_edit(self) -> None:
        self.set_focus(self.query_one(Input))

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_close(self) -> None:
        """Cancel a download, leave the input, or close the screen."""
        if self._tracker is not None:
            self.workers.cancel_node(self)
            self._finish_task()
        elif self._packages and isinstance(self.focused, Input):
            self.query_one(VimList).focus()
        else:
            self.dismiss(None)
