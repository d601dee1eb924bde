"""The dialog that asks for the reason to approve a mirror's packages."""

import asyncio
from collections.abc import Callable, Iterator
from datetime import date
from threading import Event
from typing import ClassVar, Final

from textual import on, work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal
from textual.content import Content
from textual.widgets import Input, Label, OptionList, Static

from lockwarden.core.reports.model.platform_concerns import name_platforms
from lockwarden.core.review.mirrors.comparison import MirrorPackage
from lockwarden.core.review.mirrors.groups import PackageDiffs, group_packages
from lockwarden.core.review.mirrors.own_archives import BuildMatch, OwnBuilds, compare_build, name_build, stays_selected
from lockwarden.core.system.typed_paths import split_typed_paths
from lockwarden.core.values import Severity
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.mirrors.groups import render_groups
from lockwarden.tui.mirrors.own_builds import render_own_builds
from lockwarden.tui.mirrors.render import describe_other_locks, render_mirror_hashes
from lockwarden.tui.mirrors.state import MirrorReview
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import render_hint, render_message
from lockwarden.tui.render.styles import SEVERITIES, WAITING
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.approval import ApprovalForm, ApprovalScreen
from lockwarden.tui.widgets.line_input import TYPING_PAUSE_SECONDS, LineInput
from lockwarden.tui.widgets.picker import Picker

_GROUPS_SHARE: Final = 0.4
"""The part of the screen's height that the groups may fill."""


class MirrorReasonScreen(ApprovalScreen):
    """Opens before all files are compared, so that typing the reason cannot trigger the review's shortcuts."""

    CSS_PATH = "../screens/approval.tcss"
    BINDINGS: ClassVar[list[BindingType]] = [
        # Without priority, an enter that follows at once would submit the form first.
        Binding(
            "ctrl+o",
            "toggle_only",
            "Only this build",
            show=False,
            priority=True,
            tooltip="Toggle “Accept only this build”",
        ),
    ]

    def __init__(
        self,
        compared: MirrorReview,
        *,
        mirror_name: str,
        today: date,
        get_identity: Callable[[], str],
        form: ApprovalForm,
    ) -> None:
        self._compared, self._mirror_name = compared, mirror_name
        title = self._describe(compared)
        super().__init__(self._render_packages, today=today, get_identity=get_identity, title=title, form=form)
        self._packages, self._diffs = compared.mismatches_to_record, compared.diffs
        self._enforceable = compared.enforceable
        # The form outlives the selection, and a box that is not shown must not act.
        form.only_this_build &= bool(self._enforceable)
        self._builds: OwnBuilds | LockwardenError | None = None
        """The result for the text in `form.own_build`. None while that is empty or being hashed."""
        self._awaits_builds = False
        """Whether the user has pressed enter before the result was there."""

    @property
    def left_out(self) -> list[MirrorPackage]:
        """The packages that the comparison with the user's own archives deselects."""
        builds = self._builds
        if builds is None or isinstance(builds, LockwardenError):
            return []
        return [package for package in self._packages if not stays_selected(package, builds, self._diffs)]

    def _describe(self, compared: MirrorReview) -> str:
        packages = format_count(len(compared.mismatches_to_record), "package")
        return f"Approve {packages} from {self._mirror_name}{describe_other_locks(compared)}"

    def redraw(self) -> None:
        super().redraw()
        for title in self.query("#approval-title").results(Static):  # There is none while the dialog opens or closes.
            title.update(render_plain(self._describe(self._compared.deselect(self.left_out)), "bold"))
            self._draw_option()

    def compose_options(self) -> ComposeResult:
        with Horizontal(classes="line"):
            yield Label("Your build")
            hint = "optional: your pipeline's zip files, or their directory"
            yield LineInput(self._form.own_build, id="own-build", placeholder=hint, compact=True)
        if self._enforceable:
            yield Picker(id="only-this-build", single=False)

    @on(OptionList.OptionSelected)
    def action_toggle_only(self) -> None:
        if self._enforceable and self.query_one(Picker).display:
            self._form.only_this_build = not self._form.only_this_build
            self._draw_option()

    def _draw_option(self) -> None:
        if not self._enforceable:
            return
        enforceable = self._compared.deselect(self.left_out).enforceable
        self.query_one(Picker).display = bool(enforceable)
        if not enforceable:
            return
        builds = "this build" if len(enforceable) == 1 else "these builds"
        platforms = name_platforms({platform for package in enforceable for platform in package.platforms})
        label = f"Accept only {builds} (ctrl+o). Drops the publisher's hashes for {platforms}"
        self.query_one(Picker).show([("only", Content(label), self._form.only_this_build)])

    @on(Input.Changed, "#own-build")
    def _start_comparison(self, event: Input.Changed) -> None:
        self._form.own_build, self._builds, self._awaits_builds = event.value, None, False
        self.query_one("#problem").display = False
        self.redraw()
        self._compare_builds()

    @work(group="own builds", exclusive=True)
    async def _compare_builds(self) -> None:
        from lockwarden.core.commands.mirrors.own_archives import hash_own_archives

        text, cancelled = self._form.own_build, Event()
        if not text.strip():
            return
        await asyncio.sleep(TYPING_PAUSE_SECONDS)
        wanted = dict.fromkeys(map(name_build, self._packages))
        try:
            builds = await asyncio.to_thread(
                lambda: hash_own_archives(split_typed_paths(text), wanted, cancelled.is_set)
            )
        except LockwardenError as error:
            self._builds = error
        else:
            self._builds = builds
            # Any other result is news, which the user must see before going on.
            is_all_same = all(compare_build(package, builds) is BuildMatch.SAME for package in self._packages)
            if self._awaits_builds and is_all_same:
                self._finish()
        finally:
            cancelled.set()
        self.redraw()

    def confirm_options(self) -> bool:
        text = self.query_one("#own-build", Input).value
        # The message about the last typed character may still be queued.
        is_current = text == self._form.own_build
        if not text.strip() and is_current:
            return True
        if self._builds is None or not is_current:
            self._awaits_builds = True
        elif isinstance(self._builds, LockwardenError):
            self._show_error(self._builds.hint, "#own-build")
        elif len(self.left_out) == len(self._packages):
            self._show_error("no package is the same as your build, so there is nothing to approve", "#own-build")
        else:
            return True
        return False

    def show_diffs(self, diffs: PackageDiffs) -> None:
        self._diffs = diffs
        self.redraw()

    def _render_packages(self, width: int) -> Iterator[Content]:
        marks = list(self._render_builds(width))
        if marks:
            marks.append(Content(""))
        yield from marks
        # The groups describe only what will be approved.
        left_out = {package.identity for package in self.left_out}
        groups = group_packages((item for item in self._packages if item.identity not in left_out), self._diffs)
        yield from render_groups(groups, width, int(self.app.size.height * _GROUPS_SHARE) - len(marks))
        if len(self._packages) == 1:
            yield from render_mirror_hashes(self._packages[0], width)
        elif len(groups) > 1:
            hint = expand_keys("To leave a package out, press esc, then ⟨select package⟩ on its row")
            yield from render_hint(hint, width, prefix="→ ")

    def _render_builds(self, width: int) -> Iterator[Content]:
        if isinstance(self._builds, LockwardenError):
            yield from render_message(SEVERITIES[Severity.ERROR], self._builds.message, width)
        elif self._builds is not None:
            yield from render_own_builds(self._packages, self._builds, self._diffs, width)
        elif self._form.own_build.strip():
            yield from render_message(WAITING, "comparing the packages with your build", width)
