"""Preview the changes to a lock file and the findings that would remain."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from textual.content import Content

from lockwarden.core.reports.model.diffs import DiffLine, difference
from lockwarden.core.review.editing.write_warnings import WriteWarning, write_warnings
from lockwarden.core.review.editing.writing import Remaining, remaining
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import counted
from lockwarden.tui.render.prose import hanging
from lockwarden.tui.render.reasons import provider_name
from lockwarden.tui.render.styles import VERDICTS
from lockwarden.tui.render.text import plain, shorten_hash
from lockwarden.tui.render.warnings import OF_A_STEP_BACK, warning_lines, warnings_below
from lockwarden.tui.screens.file_diff import FileDiffScreen

_FIRST: Final = 5
"""Any further hashes that need attention are listed below the diff."""


class DiffScreen(FileDiffScreen):
    """Returns True if the user confirms the write."""

    def __init__(self, review: Review, after: bytes, *, title: str, writing: bool, notes: tuple[str, ...] = ()) -> None:
        super().__init__(difference(review.lock_file.data, after), title=title, notes=notes, writing=writing)
        self._review = review
        self._warnings = write_warnings(review)

    def summary(self, width: int) -> Iterator[Content]:
        """Render the warnings, the change counts and the first hashes that need attention."""
        added = sum(len(change.add) for change in self._review.changes.values())
        dropped = sum(len(change.drop) for change in self._review.changes.values())
        scope = counted(len(self._review.changes), "provider")
        hashes = counted(added, "hash", "hashes")
        if self._writing:
            text = f"Writing adds {hashes} and drops {dropped} in {scope}"
        else:
            text = f"Your decisions add {hashes} and drop {dropped} in {scope}"
        yield from super().summary(width)
        yield from warning_lines(self._warnings, width)
        yield from hanging(Content(""), Content.styled(text, "bold"), width)
        flagged = remaining(self._review)
        for item in flagged[:_FIRST]:
            yield render_remaining(item, width)
        if len(flagged) > _FIRST:
            yield Content(f"  and {len(flagged) - _FIRST} more below the diff")

    def below(self, width: int) -> Iterator[Content]:
        """Render the warnings and hashes that did not fit above the diff."""
        yield from warnings_below(self._warnings, width)
        for item in remaining(self._review)[_FIRST:]:
            yield render_remaining(item, width)


def render_remaining(each: Remaining, width: int) -> Content:
    """Render a remaining finding or a manually added hash on one line."""
    name = provider_name(each.provider.address)
    if each.verdict.is_finding:
        reason = "hash kept by you" if each.made else "hash remains (undecided)"
    else:
        reason = "hash added manually (not suggested)"
    indicator = VERDICTS[each.verdict]
    prefix = Content.assemble((f"{indicator.glyph} {each.verdict} ", indicator.style), f"{reason}: ", plain(f"{name} "))
    return (prefix + plain(shorten_hash(each.key.hash, max(10, width - prefix.cell_length)))).truncate(
        width, ellipsis=True
    )


class StepBackScreen(FileDiffScreen):
    """Returns True if the user confirms reverting the last write."""

    AGREED = "Revert"

    def __init__(
        self,
        difference: tuple[DiffLine, ...],
        *,
        title: str,
        notes: tuple[str, ...],
        warnings: tuple[WriteWarning, ...],
    ) -> None:
        super().__init__(difference, title=title, notes=notes)
        self._warnings = warnings

    def summary(self, width: int) -> Iterator[Content]:
        yield from super().summary(width)
        yield from warning_lines(self._warnings, width, instead=OF_A_STEP_BACK)

    def below(self, width: int) -> Iterator[Content]:
        yield from warnings_below(self._warnings, width)
