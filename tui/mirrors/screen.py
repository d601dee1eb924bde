"""The screen that compares a mirror with the origin registry and selects the packages to approve."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from contextlib import suppress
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
from lockwarden.core.values import Platform
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import InputError, LockwardenError
from lockwarden.tui.mirrors import render
from lockwarden.tui.mirrors.progress import ComparisonProgress
from lockwarden.tui.mirrors.state import MirrorReview
from lockwarden.tui.mirrors.subject import MirrorSubject
from lockwarden.tui.mirrors.writing import approve_mirror, is_shareable
from lockwarden.tui.render.package_diff import build_package_diff, summarize_package_diff
from lockwarden.tui.render.prose import render_message
from lockwarden.tui.render.styles import WAITING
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
_COMPARISON, _ACTION = "download", "write"
"""The worker groups."""
_COMPARING_FILES = "comparing the files with the origin's"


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
        subject_roots: frozenset[str] = frozenset(),
    ) -> None:
        """With automatic `platforms`, every package on the mirror is compared.

        With a `subject`, the comparison starts at once, and its packages are selected for the `subject_roots`.
        """
        super().__init__()
        self._access, self._reviews, self._mirror, self._on_written = access, reviews, suggested, on_written
        requested = frozenset[Platform]().union(*(review.platforms for review in reviews))
        self._platforms = PlatformChoice(requested=requested, all_platforms=True) if platforms.explain else platforms
        if subject is not None:
            self._platforms = replace(self._platforms, requested=self._platforms.requested | subject.platforms)
        self.compared = MirrorReview(subject=subject, subject_roots=subject_roots)
        self._save_source = True
        self._tracker: ProgressTracker | None = None
        """Set while packages are being downloaded."""
        self._comparison: ComparisonProgress | None = None
        """Set while the mirror is being compared."""
        self._activity = ""
        """What the user's last key is waiting for."""
        self._error: LockwardenError | None = None
        self._diff_lock = asyncio.Lock()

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
        if self.compared.subject is None:
            self.set_focus(field)
        else:
            self._start_comparison(field.value)

    def on_resize(self) -> None:
        self._draw()

    def _show(self, selector: str, lines: Callable[[int], Iterable[Content]]) -> None:
        self.query_one(selector, ProseView).show(lambda width: tuple(lines(width)))

    def _show_summary(self) -> None:
        if self._error is not None:
            self._show("#mirror-status", partial(render.render_error, self._error))
        elif self._activity:
            self._show("#mirror-status", partial(render_message, WAITING, self._activity))
        elif self._comparison is not None:
            self._show("#mirror-status", partial(render_message, WAITING, self._comparison.describe()))
        elif self.compared.packages:
            self._show("#mirror-status", partial(render.render_counts, self.compared))
        else:
            self._show("#mirror-status", render.render_introduction)

    def _show_progress(self) -> None:
        if self._comparison is not None and self.is_on_top:
            self._show_summary()

    def _update(self, compared: MirrorReview) -> None:
        self.compared = compared
        if self.is_on_stack:
            self._draw()

    def _draw(self) -> None:
        self.query_one("#mirror-results").display = bool(self.compared.packages)
        options = self.query_one(VimList)
        rows = list(render.render_rows(self.compared, self.app.size.width - 5))
        if len(rows) == options.option_count:
            for index, row in enumerate(rows):
                options.replace_option_prompt_at_index(index, row)
        else:
            options.set_options(rows).highlighted = 0
        self._show("#mirror-next", partial(render.render_next_step, self.compared, self._save_source))
        self._draw_detail()

    @on(OptionList.OptionHighlighted)
    def _draw_detail(self) -> None:
        if (package := self._highlighted) is not None:
            title = f"{package.provider.address} ({render.format_platforms(package)})"
            self.query_one("#mirror-detail").border_title = render_plain(title)
            names_roots = self.lockwarden.files.has_multiple
            detail = partial(render.render_detail, self.compared, package, names_roots=names_roots)
            self._show("#mirror-detail ProseView", detail)
        self.refresh_bindings()

    @property
    def _highlighted(self) -> MirrorPackage | None:
        if not self.compared.packages:
            return None
        return self.compared.packages[self.query_one(VimList).highlighted or 0]

    def _get_progress(self) -> ProgressSnapshot | None:
        return None if self._tracker is None else self._tracker.take_snapshot(self.lockwarden.setup.clock())

    def _record_event(self, event: AuditEvent) -> None:
        if self._tracker is not None:
            self._tracker.record_event(event, self.lockwarden.setup.clock())
        if self._comparison is not None:
            self._comparison.record_event(event)

    def _start(self, task: Callable[[], Awaitable[None]], group: str) -> None:
        """Replace the running task of the group. The comparison continues while the user acts on its first results."""
        self._error, self._activity = None, ""
        self._show_summary()
        self.refresh_bindings()
        self.run_worker(task, group=group, exclusive=True, exit_on_error=False)

    def on_worker_state_changed(self, event: Worker.StateChanged) -> None:
        if event.state not in {WorkerState.SUCCESS, WorkerState.ERROR} or not self.is_on_stack:
            return
        if (error := event.worker.error) is not None:
            self._error = find_expected_error(error)
            if self._error is None:
                self.lockwarden.show_internal_error(error)
        if event.worker.group == _COMPARISON:
            self._end_comparison()
        else:
            self._show_activity("")

    def _show_activity(self, activity: str) -> None:
        self._activity = activity
        self._show_summary()

    # Comparing

    @on(Input.Submitted)
    def _submit_location(self, event: Input.Submitted) -> None:
        if location := event.value.strip():
            self.workers.cancel_node(self)
            self._update(MirrorReview())
            self._start_comparison(location)

    def _start_comparison(self, location: str) -> None:
        releases = {(entry.address, entry.version) for item in self._reviews for entry in item.lock_file.entries}
        self._comparison = ComparisonProgress(len(releases))
        self._tracker = ProgressTracker(begun=self.lockwarden.setup.clock())
        self._start(partial(self._compare, location, len(releases)), _COMPARISON)

    def _end_comparison(self) -> None:
        self._tracker = self._comparison = None
        if self.is_on_stack:
            self.query_one(ActivityLine).poll()
            self._show_summary()
            self.refresh_bindings()

    async def _compare(self, location: str, release_count: int) -> None:
        mirror = self._mirror = self._parse_mirror(location)
        self._save_source = await asyncio.to_thread(is_shareable, self.lockwarden.setup.store, mirror, self._reviews)

        # 1. A whole mirror can take minutes. The problem's own packages can be approved in the meantime.
        if (subject := self.compared.subject) is not None:
            platforms = PlatformChoice(requested=subject.platforms)
            reviews = await self._access.audit(self._reviews, mirror, platforms, self._record_event, subject.address)
            packages = await asyncio.to_thread(compare_mirror_for_roots, reviews)
            self._show_packages(list(filter(self.compared.is_subject, packages)), is_complete=False)
            await self._compare_files(mirror, self.compared.packages)
            self._comparison = ComparisonProgress(release_count)

        # 2. List every package.
        reviews = await self._access.audit(self._reviews, mirror, self._platforms, self._record_event)
        self._show_packages(await asyncio.to_thread(compare_mirror_for_roots, reviews), is_complete=True)
        self._end_comparison()
        if subject is not None and not any(map(self.compared.is_subject, self.compared.packages)):
            self.show_message("the package is unavailable, or the mirror has replaced it since the audit")

        # 3. Find out which files differ.
        await self._compare_files(mirror, self.compared.packages)

    def _parse_mirror(self, location: str) -> SourceSpec:
        mirror = self._mirror
        if mirror is None or mirror.location != location:
            mirror = self.lockwarden.setup.parse_source(location)
        elif mirror.saved:
            self.lockwarden.setup.parse_source(location)  # Rejects a location that the user could not enter either.
        if mirror.kind not in MIRROR_KINDS:
            raise InputError(f"{location} is not a mirror", hint=f"enter {_EXAMPLES}")
        return mirror

    def _show_packages(self, packages: Sequence[MirrorPackage], *, is_complete: bool) -> None:
        """The cursor stays on its package. It starts on the problem's package."""
        if not self.is_on_stack:
            return
        self._remember_hashes(packages)
        before, options = self._highlighted, self.query_one(VimList)
        self._update(self.compared.with_packages(packages, is_complete=is_complete))
        if before is None:
            matches = list(map(self.compared.is_subject, self.compared.packages))
        else:
            matches = [package.identity == before.identity for package in self.compared.packages]
        if any(matches):
            options.highlighted = matches.index(True)
        if before is None and self.compared.packages:
            options.focus()

    def _remember_hashes(self, packages: Sequence[MirrorPackage]) -> None:
        files = self.lockwarden.files
        hashed = {
            (package.provider.address, package.provider.entry.version, row.hash)
            for package in packages
            for row in package.rows
            if row.disposition.verified_locally
        }
        self.lockwarden.show(replace(files, hashed_on_mirrors=files.hashed_on_mirrors | hashed))

    async def _compare_files(self, mirror: SourceSpec, packages: Sequence[MirrorPackage]) -> MirrorReview:
        for package in packages:
            if package.status is MirrorStatus.DIFFERENT and package.needs_decision:
                with suppress(LockwardenError):  # The package's row shows it.
                    await self._load_diff(mirror, package)
        return self.compared

    async def _load_diff(self, mirror: SourceSpec, package: MirrorPackage) -> PackageDiff:
        """Compare each package once, and one at a time. Raises LockwardenError."""
        if isinstance(known := self.compared.diffs.get(package.identity), PackageDiff):
            return known
        async with self._diff_lock:
            if isinstance(known := self.compared.diffs.get(package.identity), PackageDiff):
                return known
            self._tracker = self._tracker or ProgressTracker(begun=self.lockwarden.setup.clock())
            try:
                diff = await self._access.diff(package.uses[0][0], mirror, package, self._record_event)
            except LockwardenError as error:
                self._update(self.compared.with_diff(package, error))
                raise
            finally:
                if self._comparison is None:
                    self._tracker = None
            self._update(self.compared.with_diff(package, diff))
            return diff

    # Keys

    def explain_disabled(self, action: str) -> str:
        if action not in {"approve", "select_package", "select_repackaged", "diff", "save_source"}:
            return ""
        package = self._highlighted
        if self._comparison is not None:
            if action == "select_repackaged":
                return ""
            if package is None or (action == "approve" and self.compared.wants_all):
                return "the mirror is still being compared"
        if package is None:
            return "type the mirror's URL and press enter first"
        match action:
            case "approve" if not self.compared.selection:
                return "select at least one package (press ⟨select package⟩)"
            case "select_package" if not package.can_be_approved:
                return f"{package.status} packages cannot be approved"
            case "select_repackaged" if not self.compared.unselected:
                return "no other package needs a decision"
            case "select_repackaged" if not self.compared.left_for_all:
                return "a possible replacement needs its own decision (press ⟨select package⟩ on it)"
            case "diff" if package.at_origin is None:
                return "select a package that differs from the origin first"
            case _:
                return ""

    def order_footer(self, shown: Sequence[str]) -> list[str]:
        """Leave out the actions for mismatches unless there is one to act on."""
        optional = {"select_repackaged", "diff"}
        return [action for action in shown if action not in optional or not self.explain_disabled(action)]

    @on(OptionList.OptionSelected)
    async def _select_highlighted(self) -> None:
        await self.perform("select_package")

    def action_select_package(self) -> None:
        if (package := self._highlighted) is not None:
            self._update(self.compared.toggle(package))

    def action_select_repackaged(self) -> None:
        self._update(self.compared.select_all())
        if self._comparison is not None:
            self.show_message("the other packages will be selected once they have been compared")

    def action_save_source(self) -> None:
        self._save_source = not self._save_source
        self._draw()

    def action_diff(self) -> None:
        if self._mirror is not None and self._highlighted is not None:
            self._start(partial(self._diff, self._mirror, self._highlighted), _ACTION)

    async def _diff(self, mirror: SourceSpec, package: MirrorPackage) -> None:
        self._show_activity(_COMPARING_FILES)
        diff = await self._load_diff(mirror, package)
        title = f"{render.format_release(package)} ({render.format_platforms(package)})"
        if not diff.files:
            self.show_message("both packages have the same file names, contents and permissions")
            return
        hosts = replace(diff, before=package.provider.address.hostname.display, after=mirror.location)
        notes = summarize_package_diff(hosts, before="- origin", after="+ mirror")
        self.app.push_screen(FileDiffScreen(build_package_diff(diff), title=title, notes=notes, writing=False))

    def action_approve(self) -> None:
        if self._mirror is not None:
            self._start(partial(self._approve, self._mirror, self.compared), _ACTION)

    async def _approve(self, mirror: SourceSpec, compared: MirrorReview) -> None:
        async def compare_files(packages: Sequence[MirrorPackage]) -> MirrorReview:
            self._show_activity(_COMPARING_FILES)
            with_diffs = await self._compare_files(mirror, packages)
            self._show_activity("")
            return with_diffs

        message = await approve_mirror(
            self, mirror, compared, save_source=self._save_source, compare_files=compare_files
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
        if self._activity:
            self.workers.cancel_group(self, _ACTION)
            self._show_activity("")
        elif self._comparison is not None:
            self.workers.cancel_group(self, _COMPARISON)
            self._end_comparison()
        elif self.compared.packages and isinstance(self.focused, Input):
            self.query_one(VimList).focus()
        else:
            self.dismiss(None)
