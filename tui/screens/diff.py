"""Preview the changes to a lock file and the findings that would remain."""

from collections.abc import Iterator
from typing import Final

from textual.content import Content

from lockwarden.core.reports.model.diffs import DiffLine, compute_diff
from lockwarden.core.review.editing.write_warnings import WriteWarning, collect_write_warnings
from lockwarden.core.review.editing.writing import WriteConcern, find_write_concerns
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render.changes import render_head_file_errors
from lockwarden.tui.render.prose import wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import VERDICTS
from lockwarden.tui.render.text import render_plain, shorten_hash
from lockwarden.tui.render.warnings import REVERT_HINT, render_overflow_warnings, render_write_warnings
from lockwarden.tui.screens.file_diff import FileDiffScreen

_MAX_ABOVE_DIFF: Final = 5
"""Any further hashes that need attention are listed below the diff."""


class DiffScreen(FileDiffScreen):
    """Returns True if the user confirms the write."""

    def __init__(self, review: Review, after: bytes, *, title: str, writing: bool, notes: tuple[str, ...] = ()) -> None:
        super().__init__(compute_diff(review.lock_file.data, after), title=title, notes=notes, writing=writing)
        self._review = review
        self._warnings = collect_write_warnings(review)

    def render_header(self, width: int) -> Iterator[Content]:
        """Render the warnings, the change counts and the first hashes that need attention."""
        added = sum(len(change.add) for change in self._review.changes.values())
        dropped = sum(len(change.drop) for change in self._review.changes.values())
        scope = format_count(len(self._review.changes), "provider")
        hashes = format_count(added, "hash", "hashes")
        if self._writing:
            text = f"Writing adds {hashes} and drops {dropped} in {scope}"
        else:
            text = f"Your decisions add {hashes} and drop {dropped} in {scope}"
        yield from super().render_header(width)
        yield from render_head_file_errors(self._review, width)
        yield from render_write_warnings(self._warnings, width)
        yield from wrap_hanging(Content(""), Content.styled(text, "bold"), width)
        flagged = find_write_concerns(self._review)
        for item in flagged[:_MAX_ABOVE_DIFF]:
            yield render_remaining(item, width)
        if len(flagged) > _MAX_ABOVE_DIFF:
            yield Content(f"  and {len(flagged) - _MAX_ABOVE_DIFF} more below the diff")

    def render_footer(self, width: int) -> Iterator[Content]:
        """Render the warnings and hashes that did not fit above the diff."""
        yield from render_overflow_warnings(self._warnings, width)
        for item in find_write_concerns(self._review)[_MAX_ABOVE_DIFF:]:
            yield render_remaining(item, width)


def render_remaining(item: WriteConcern, width: int) -> Content:
    """Render a remaining finding or a manually added hash on one line."""
    name = format_provider_name(item.provider.address)
    if item.verdict.is_finding:
        reason = "hash kept by you" if item.explicit else "hash remains (undecided)"
    else:
        reason = "hash added manually"
    indicator = VERDICTS[item.verdict]
    prefix = Content.assemble(
        (f"{indicator.glyph} {item.verdict} ", indicator.style), f"{reason}: ", render_plain(f"{name} ")
    )
    return (prefix + render_plain(shorten_hash(item.key.hash, max(10, width - prefix.cell_length)))).truncate(
        width, ellipsis=True
    )


class RevertScreen(FileDiffScreen):
    """Returns True if the user confirms reverting the last write."""

    CONFIRM_LABEL = "Revert"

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

    def render_header(self, width: int) -> Iterator[Content]:
        yield from super().render_header(width)
        yield from render_write_warnings(self._warnings, width, hint=REVERT_HINT)

    def render_footer(self, width: int) -> Iterator[Content]:
        yield from render_overflow_warnings(self._warnings, width)
