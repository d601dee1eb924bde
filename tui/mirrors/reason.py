"""The dialog that asks for the reason to approve a mirror's packages."""

from collections.abc import Callable, Iterator
from datetime import date
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import OptionList

from lockwarden.core.reports.model.platform_concerns import name_platforms
from lockwarden.core.review.mirrors.groups import PackageDiffs, group_packages
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.mirrors.groups import render_groups
from lockwarden.tui.mirrors.render import describe_other_locks, render_mirror_hashes
from lockwarden.tui.mirrors.state import MirrorReview
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import render_hint
from lockwarden.tui.screens.approval import ApprovalForm, ApprovalScreen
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
        packages = compared.mismatches_to_record
        title = f"Approve {format_count(len(packages), 'package')} from {mirror_name}{describe_other_locks(compared)}"
        super().__init__(self._render_packages, today=today, get_identity=get_identity, title=title, form=form)
        self._packages, self._diffs = packages, compared.diffs
        self._enforceable = compared.enforceable
        # The form outlives the selection, and a box that is not shown must not act.
        form.only_this_build &= bool(self._enforceable)

    def compose_options(self) -> ComposeResult:
        if self._enforceable:
            yield Picker(id="only-this-build", single=False)

    def on_mount(self) -> None:
        self._draw_option()

    @on(OptionList.OptionSelected)
    def action_toggle_only(self) -> None:
        if self._enforceable:
            self._form.only_this_build = not self._form.only_this_build
            self._draw_option()

    def _draw_option(self) -> None:
        if not self._enforceable:
            return
        builds = "this build" if len(self._enforceable) == 1 else "these builds"
        platforms = name_platforms({platform for package in self._enforceable for platform in package.platforms})
        label = f"Accept only {builds} (ctrl+o). Drops the publisher's hashes for {platforms}"
        self.query_one(Picker).show([("only", Content(label), self._form.only_this_build)])

    def show_diffs(self, diffs: PackageDiffs) -> None:
        self._diffs = diffs
        self.redraw()

    def _render_packages(self, width: int) -> Iterator[Content]:
        groups = group_packages(self._packages, self._diffs)
        yield from render_groups(groups, width, int(self.app.size.height * _GROUPS_SHARE))
        if len(self._packages) == 1:
            yield from render_mirror_hashes(self._packages[0], width)
        elif len(groups) > 1:
            hint = expand_keys("To leave a package out, press esc, then ⟨select package⟩ on its row")
            yield from render_hint(hint, width, prefix="→ ")
