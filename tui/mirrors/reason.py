"""The dialog that asks for the reason to approve a mirror's packages."""

from collections.abc import Callable, Collection, Iterator
from datetime import date
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import OptionList, Static

from lockwarden.core.reports.model.platform_concerns import name_platforms
from lockwarden.core.review.mirrors.comparison import MirrorPackage
from lockwarden.core.review.mirrors.groups import PackageDiffs, group_packages
from lockwarden.core.review.mirrors.own_archives import (
    BuildMatch,
    BuildName,
    OwnBuilds,
    compare_build,
    name_build,
    stays_selected,
)
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.mirrors.groups import render_groups
from lockwarden.tui.mirrors.own_builds import render_own_builds
from lockwarden.tui.mirrors.render import describe_other_locks, render_mirror_hashes
from lockwarden.tui.mirrors.state import MirrorReview
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import render_hint
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.approval import ApprovalForm
from lockwarden.tui.screens.own_build_form import OwnBuildScreen
from lockwarden.tui.widgets.picker import Picker

_GROUPS_SHARE: Final = 0.4
"""The part of the screen's height that the groups may fill."""


class MirrorReasonScreen(OwnBuildScreen):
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
        yield from super().compose_options()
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

    def list_wanted_builds(self) -> Collection[BuildName]:
        return dict.fromkeys(map(name_build, self._packages))

    def is_all_same(self, builds: OwnBuilds) -> bool:
        return all(compare_build(package, builds) is BuildMatch.SAME for package in self._packages)

    def explain_refusal(self, builds: OwnBuilds) -> str:
        if any(stays_selected(package, builds, self._diffs) for package in self._packages):
            return ""
        return "no package is the same as your build, so there is nothing to approve"

    def show_diffs(self, diffs: PackageDiffs) -> None:
        self._diffs = diffs
        self.redraw()

    def _render_packages(self, width: int) -> Iterator[Content]:
        marks = list(self.render_comparison(width))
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

    def render_marks(self, builds: OwnBuilds, width: int) -> Iterator[Content]:
        return render_own_builds(self._packages, builds, self._diffs, width)
