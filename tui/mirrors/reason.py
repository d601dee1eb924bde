"""The dialog that asks for the reason to approve a mirror's packages."""

from collections.abc import Callable, Iterator, Sequence
from datetime import date
from typing import Final

from textual.content import Content

from lockwarden.core.review.mirrors.comparison import MirrorPackage
from lockwarden.core.review.mirrors.groups import PackageDiffs, group_packages
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.mirrors.groups import render_groups
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import render_hint
from lockwarden.tui.screens.approval import ApprovalForm, ApprovalScreen

_GROUPS_SHARE: Final = 0.4
"""The part of the screen's height that the groups may fill."""


class MirrorReasonScreen(ApprovalScreen):
    """Opens before all files are compared, so that typing the reason cannot trigger the review's shortcuts."""

    CSS_PATH = "../screens/approval.tcss"

    def __init__(
        self,
        packages: Sequence[MirrorPackage],
        diffs: PackageDiffs,
        *,
        today: date,
        get_identity: Callable[[], str],
        form: ApprovalForm,
    ) -> None:
        title = f"Approve {format_count(len(packages), 'package')}"
        super().__init__(self._render_groups, today=today, get_identity=get_identity, title=title, form=form)
        self._packages, self._diffs = packages, diffs

    def show_diffs(self, diffs: PackageDiffs) -> None:
        self._diffs = diffs
        self.redraw()

    def _render_groups(self, width: int) -> Iterator[Content]:
        groups = group_packages(self._packages, self._diffs)
        yield from render_groups(groups, width, int(self.app.size.height * _GROUPS_SHARE))
        if len(groups) > 1:
            hint = expand_keys("To leave a package out, press esc, then ⟨select package⟩ on its row")
            yield from render_hint(hint, width, prefix="→ ")
