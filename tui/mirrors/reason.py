"""The dialog that asks for the reason to approve a mirror's packages."""

from collections.abc import Callable, Iterator
from datetime import date
from typing import Final

from textual.content import Content

from lockwarden.core.review.mirrors.groups import PackageDiffs, group_packages
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.mirrors.groups import render_groups
from lockwarden.tui.mirrors.render import describe_other_locks, render_mirror_hashes
from lockwarden.tui.mirrors.state import MirrorReview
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
