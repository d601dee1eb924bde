"""The widget with one line for each branch."""

from collections.abc import Mapping, Sequence

from textual.content import Content
from textual.message import Message

from lockwarden.core.commands.branch_review.listing import ListedBranch
from lockwarden.tui.branches.render import RowStatus, measure_columns, render_header, render_row
from lockwarden.tui.widgets.line_list import LineList


class BranchList(LineList[str]):
    """Its keys are the branches' full names."""

    header_height = 1

    class Chosen(Message):
        def __init__(self, *, opened: bool) -> None:
            super().__init__()
            self.opened = opened

    def __init__(self) -> None:
        super().__init__(id="branches")
        self._measured: Sequence[ListedBranch] = ()
        self._shown: dict[str, ListedBranch] = {}
        self._statuses: Mapping[str, RowStatus] = {}
        self._width = 0
        self._columns = measure_columns((), 0)
        self._rows: dict[str, tuple[RowStatus, Content]] = {}

    @property
    def entry_height(self) -> int:
        return 1

    @property
    def selected(self) -> ListedBranch | None:
        return self._shown.get(self.cursor or "")

    def show(
        self,
        listed: Sequence[ListedBranch],
        shown: Sequence[ListedBranch],
        statuses: Mapping[str, RowStatus],
        selected: str,
    ) -> None:
        """The columns fit all of the `listed` branches, so that a filter does not move them."""
        if listed is not self._measured:
            self._measured, self._width = listed, 0
            self.refresh()
        # If the selected row has gone, the cursor stays where it is.
        before = list(self._shown)
        place = before.index(selected) if selected in before else 0
        self._shown, self._statuses = {branch.ref: branch for branch in shown}, statuses
        candidates = (selected, *before[place:], *reversed(before[:place]), *self._shown)
        self.show_entries(tuple(self._shown), next(filter(self._shown.__contains__, candidates), None))

    def _fit_to(self, width: int) -> None:
        if width != self._width:
            self._width, self._columns, self._rows = width, measure_columns(self._measured, width), {}

    def render_header(self, width: int) -> Content:
        self._fit_to(width)
        return render_header(self._columns)

    def render_entry(self, key: str, width: int) -> Content:
        self._fit_to(width)
        status = self._statuses[key]
        if key not in self._rows or self._rows[key][0] != status:
            self._rows[key] = status, render_row(self._shown[key], status, self._columns)
        return self._rows[key][1]

    def post_selection(self, key: str, *, opened: bool) -> None:
        self.show_entries(tuple(self._shown), key)
        self.post_message(self.Chosen(opened=opened))
