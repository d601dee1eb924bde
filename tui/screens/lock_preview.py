"""Preview edits to lock files with their evidence, in the facts and the diff of the main screen."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, islice
from typing import ClassVar, Final

from textual.binding import Binding, BindingType
from textual.content import Content

from lockwarden.core.reports.model.diffs import DiffLine
from lockwarden.core.reports.model.release_groups import RootEntry, summarize_roots
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.entry_diffs import render_proposed_diffs
from lockwarden.tui.render.facts import list_proposed_facts, render_facts
from lockwarden.tui.render.prose import QUIET, render_heading
from lockwarden.tui.screens.file_diff import MAX_LINES, FileDiffScreen, render_diff_lines
from lockwarden.tui.state.previews import Preview

_MAX_NAMED_ROOTS: Final = 3
_SUMMARY_PADDING: Final = 2
_SCREEN_LINES_PER_ENTRY: Final = 12
"""The facts of an entry take four lines, and may fill a third of the screen."""


class LockPreviewScreen(FileDiffScreen):
    """Returns True if the user confirms the write."""

    SUMMARY_SHARE: ClassVar[float] = 0.6
    """The part of the screen's height that the summary may fill, as in `file_diff.tcss`."""
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("d", "toggle_raw", "Raw diff", id="diff.raw", tooltip="Show the raw diff, or the result of each hash"),
        Binding("space", "toggle_fold", "Unfold", id="diff.unfold", tooltip="List or fold the confirmed hashes"),
    ]

    def __init__(
        self,
        preview: Preview,
        raw: tuple[DiffLine, ...],
        *,
        title: str = "Diff",
        notes: tuple[str, ...] = (),
        rule_edits: tuple[DiffLine, ...] = (),
        writing: bool = True,
    ) -> None:
        """`rule_edits` is the part of `raw` that edits the policy, the approvals or version constraints."""
        super().__init__(raw, title=title, notes=notes, writing=writing)
        self._rule_edits = rule_edits
        self.preview = preview
        self._is_raw = False
        self._is_unfolded = False

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        has_only_raw_diff = not self.preview.diffs
        if has_only_raw_diff and action in {"toggle_raw", "toggle_fold"}:
            return False
        return super().check_action(action, parameters)

    def action_toggle_raw(self) -> None:
        self._is_raw = not self._is_raw
        self.redraw()

    def action_toggle_fold(self) -> None:
        self._is_raw, self._is_unfolded = False, not self._is_unfolded
        self.redraw()

    def describe_edit(self, entry: RootEntry) -> str:  # noqa: ARG002 - used by subclasses
        return ""

    def render_diff(self, width: int) -> Iterator[Content]:
        overview, diffs, _ = self.preview
        # An edit to the format alone changes no entry.
        if self._is_raw or not diffs:
            yield from super().render_diff(width)
            return
        lines = render_proposed_diffs(overview, diffs, width, is_unfolded=self._is_unfolded)
        yield from islice(lines, MAX_LINES)
        if next(lines, None) is not None:
            yield Content("… and more lines")
        if self._rule_edits:
            yield Content("")
            yield from render_diff_lines(self._rule_edits, width)

    def render_header(self, width: int) -> Iterator[Content]:
        yield from self.render_summary(width)
        yield from self._render_evidence(width)

    def render_summary(self, width: int) -> Iterator[Content]:
        """Render what goes above the evidence."""
        return super().render_header(width)

    def _render_evidence(self, width: int) -> Iterator[Content]:
        """Render the facts of the entries that fit above the diff."""
        if self.preview.entries:
            yield from self._render_first_entries(self._count_entries_above(), width, self._measure_room(width))

    def _render_first_entries(self, count: int, width: int, room: int) -> list[Content]:
        """Render the facts of `count` entries. Name the other edits if they all fit, and otherwise count them."""
        blocks = list(self._render_entries(self.preview.entries[:count], width))
        spare = room - sum(map(len, blocks))
        if rest := self.preview.entries[count:]:
            blocks.append(self._render_rest(rest, width, spare))
            spare -= len(blocks[-1])
        # A gap is not worth hiding a fact.
        if spare >= len(blocks) - 1:
            return list(_separate(blocks))
        return list(chain.from_iterable(blocks))

    def _render_rest(self, rest: Sequence[Sequence[RootEntry]], width: int, room: int) -> list[Content]:
        named = list(islice(chain.from_iterable(self._render_entries(rest, width, max_facts=1)), max(0, room)))
        if len(named) < room:
            return [*named, Content.styled("The other signers and hashes are listed below the diff", QUIET)]
        return [Content.styled(f"and {format_count(len(rest), 'more change')}, listed below the diff", QUIET)]

    def _measure_room(self, width: int) -> int:
        above_footer = self.app.size.height - 1
        return int(above_footer * self.SUMMARY_SHARE) - len(list(self.render_summary(width)))

    def render_footer(self, width: int) -> Iterator[Content]:
        if rest := self.preview.entries[self._count_entries_above() :]:
            yield from render_heading("More changes", width)
            yield from islice(_separate(self._render_entries(rest, width)), MAX_LINES)

    def _count_entries_above(self) -> int:
        """Only the first entry may be cut off at the end of the summary."""
        width = self.app.size.width - _SUMMARY_PADDING
        room = self._measure_room(width)
        count = max(1, self.app.size.height // _SCREEN_LINES_PER_ENTRY)
        while count > 1 and len(self._render_first_entries(count, width, room)) > room:
            count -= 1
        return count

    def _render_entries(
        self, groups: Iterable[Sequence[RootEntry]], width: int, max_facts: int | None = None
    ) -> Iterator[list[Content]]:
        """Yield the lines of each edit."""
        overview = self.preview.overview
        for entries in groups:
            first, roots = entries[0], ""
            if len(overview.roots) > 1 and len(self.preview.entries) > 1:
                roots = f"in {summarize_roots([entry.path for entry in entries], _MAX_NAMED_ROOTS)}"
            name = overview.name_provider(first.key.address)
            facts = list_proposed_facts(first, name, self.describe_edit(first), roots)
            yield render_facts(islice(facts, max_facts), width)


def _separate(blocks: Iterable[Sequence[Content]]) -> Iterator[Content]:
    for number, block in enumerate(blocks):
        if number:
            yield Content("")
        yield from block
