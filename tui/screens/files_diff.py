"""Preview the changes to several lock files in one diff."""

from collections.abc import Iterator

from textual.content import Content

from lockwarden.core.reports.model.diffs import compute_file_diffs
from lockwarden.core.review.editing.writing import find_write_concerns
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render.changes import render_head_file_errors
from lockwarden.tui.render.prose import wrap_hanging
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.render.warnings import render_overflow_warnings, render_write_warnings
from lockwarden.tui.screens.diff import render_remaining
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.state.file_changes import PendingChange


class FilesDiffScreen(FileDiffScreen):
    """Returns True if the user confirms writing all files."""

    def __init__(self, changed: tuple[PendingChange, ...], *, writing: bool, notes: tuple[str, ...] = ()) -> None:
        parts = ((str(file.path), file.before.data, file.after) for file in changed)
        super().__init__(
            compute_file_diffs(parts), title=format_count(len(changed), "lock file"), notes=notes, writing=writing
        )
        self._changed = changed
        self._warnings = tuple(dict.fromkeys(warning for file in changed for warning in file.warnings))
        self._remaining = [(file.path, flagged) for file in changed if (flagged := find_write_concerns(file.review))]

    def render_header(self, width: int) -> Iterator[Content]:
        """Render the warnings, the change counts and the number of hashes that need attention."""
        changes = [change for file in self._changed for change in file.review.changes.values()]
        added, dropped = sum(len(change.add) for change in changes), sum(len(change.drop) for change in changes)
        add, drop = ("Writing adds", "drops") if self._writing else ("Your decisions add", "drop")
        text = (
            f"{add} {format_count(added, 'hash', 'hashes')} and {drop} {dropped} in "
            f"{format_count(len(self._changed), 'file')}"
        )
        yield from super().render_header(width)
        for file in self._changed:
            yield from render_head_file_errors(file.review, width)
        yield from render_write_warnings(self._warnings, width)
        yield from wrap_hanging(Content(""), Content.styled(text, "bold"), width)
        if self._remaining:
            number = sum(len(flagged) for _, flagged in self._remaining)
            scope = format_count(len(self._remaining), "file")
            yield from wrap_hanging(
                Content("! "),
                Content(f"{format_count(number, 'hash', 'hashes')} to review in {scope}, listed below the diff"),
                width,
            )

    def render_footer(self, width: int) -> Iterator[Content]:
        """Render the remaining warnings, then the hashes that need attention in each file."""
        yield from render_overflow_warnings(self._warnings, width)
        for path, flagged in self._remaining:
            yield from wrap_hanging(Content(""), render_plain(str(path), "bold"), width)
            for item in flagged:
                yield render_remaining(item, width)
