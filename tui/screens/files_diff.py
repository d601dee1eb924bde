"""Preview the changes to several lock files in one diff."""

from __future__ import annotations

from collections.abc import Iterator

from textual.content import Content

from lockwarden.core.reports.model.diffs import difference_of_files
from lockwarden.core.review.editing.writing import remaining
from lockwarden.core.values.amounts import counted
from lockwarden.tui.render.prose import hanging
from lockwarden.tui.render.text import plain
from lockwarden.tui.render.warnings import warning_lines, warnings_below
from lockwarden.tui.screens.diff import render_remaining
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.state.file_changes import Changed


class FilesDiffScreen(FileDiffScreen):
    """Returns True if the user confirms writing all files."""

    def __init__(self, changed: tuple[Changed, ...], *, writing: bool, notes: tuple[str, ...] = ()) -> None:
        parts = ((str(file.path), file.before.data, file.after) for file in changed)
        super().__init__(
            difference_of_files(parts), title=counted(len(changed), "lock file"), notes=notes, writing=writing
        )
        self._changed = changed
        self._warnings = tuple(dict.fromkeys(warning for file in changed for warning in file.warnings))
        self._remaining = [(file.path, flagged) for file in changed if (flagged := remaining(file.review))]

    def summary(self, width: int) -> Iterator[Content]:
        """Render the warnings, the change counts and the number of hashes that need attention."""
        changes = [change for file in self._changed for change in file.review.changes.values()]
        added, dropped = sum(len(change.add) for change in changes), sum(len(change.drop) for change in changes)
        add, drop = ("Writing adds", "drops") if self._writing else ("Your decisions add", "drop")
        text = f"{add} {counted(added, 'hash', 'hashes')} and {drop} {dropped} in {counted(len(self._changed), 'file')}"
        yield from super().summary(width)
        yield from warning_lines(self._warnings, width)
        yield from hanging(Content(""), Content.styled(text, "bold"), width)
        if self._remaining:
            number = sum(len(flagged) for _, flagged in self._remaining)
            scope = counted(len(self._remaining), "file")
            yield from hanging(
                Content("! "),
                Content(f"{counted(number, 'hash', 'hashes')} to review in {scope}, listed below the diff"),
                width,
            )

    def below(self, width: int) -> Iterator[Content]:
        """Render the remaining warnings, then the hashes that need attention in each file."""
        yield from warnings_below(self._warnings, width)
        for path, flagged in self._remaining:
            yield from hanging(Content(""), plain(str(path), "bold"), width)
            for item in flagged:
                yield render_remaining(item, width)
