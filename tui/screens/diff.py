"""Preview the user's edits to the lock files, and the findings that would remain."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from textual.content import Content

from lockwarden.core.reports.model.diffs import DiffLine, compute_diff, compute_file_diffs
from lockwarden.core.reports.model.hash_results import get_hash_result
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.review.editing.stale_rows import find_hash_row
from lockwarden.core.review.editing.write_warnings import WriteWarning
from lockwarden.core.review.editing.writing import WriteConcern, find_write_concerns
from lockwarden.core.values import Severity
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.prose import render_message, wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.root_names import name_root
from lockwarden.tui.render.styles import SEVERITIES
from lockwarden.tui.render.text import shorten_hash
from lockwarden.tui.render.warnings import (
    REVERT_HINT,
    render_head_file_errors,
    render_overflow_warnings,
    render_write_warnings,
)
from lockwarden.tui.screens.lock_preview import LockPreviewScreen
from lockwarden.tui.state.file_changes import PendingChange
from lockwarden.tui.state.previews import Preview

_MAX_ABOVE_DIFF: Final = 5
"""Any further hashes that need attention are listed below the diff."""
_MAX_NAMED_ROOTS: Final = 3
_HASH_WIDTH: Final = 18


class WriteSummary(NamedTuple):
    raw: tuple[DiffLine, ...]
    sentence: str
    remaining: Sequence[tuple[Path, WriteConcern]]
    """The hashes that still need attention."""


def summarize_write(changed: Sequence[PendingChange], *, names_files: bool) -> WriteSummary:
    """Blocks for many files."""
    changes = [change for file in changed for change in file.review.changes.values()]
    if names_files:
        raw = compute_file_diffs((str(file.path), file.before.data, file.after) for file in changed)
        scope = format_count(len(changed), "file")
    else:
        raw = compute_diff(changed[0].before.data, changed[0].after)
        scope = format_count(len(changes), "provider")
    counts = {"adds": sum(len(change.add) for change in changes), "drops": sum(len(change.drop) for change in changes)}
    edits = (f"{verb} {format_count(count, 'hash', 'hashes')}" for verb, count in counts.items() if count)
    remaining = [(file.path, item) for file in changed for item in find_write_concerns(file.review)]
    return WriteSummary(raw, f"Writing {' and '.join(edits)} in {scope}", remaining)


class DiffScreen(LockPreviewScreen):
    """Returns True if the user confirms writing all the files."""

    def __init__(
        self,
        changed: Sequence[PendingChange],
        preview: Preview,
        summary: WriteSummary,
        *,
        title: str = "",
        notes: tuple[str, ...] = (),
    ) -> None:
        """Pass a `title` if only one lock file is open. Otherwise the diff names each file."""
        roots = summarize_roots([str(file.path) for file in changed], _MAX_NAMED_ROOTS)
        super().__init__(preview, summary.raw, title=title or roots, notes=notes)
        self._changed, self._names_roots = changed, not title
        self._warnings = tuple(dict.fromkeys(warning for file in changed for warning in file.warnings))
        self._sentence, self._remaining = summary.sentence, summary.remaining

    def render_summary(self, width: int) -> Iterator[Content]:
        """Render the warnings, the change counts and the first hashes that need attention."""
        yield from super().render_summary(width)
        for file in self._changed:
            yield from render_head_file_errors(file.review, width)
        yield from render_write_warnings(self._warnings, width)
        yield from wrap_hanging(Content(""), Content.styled(self._sentence, "bold"), width)
        for path, item in self._remaining[:_MAX_ABOVE_DIFF]:
            yield from self._render_remaining(path, item, width)
        if len(self._remaining) > _MAX_ABOVE_DIFF:
            yield Content(f"  and {len(self._remaining) - _MAX_ABOVE_DIFF} more below the diff")

    def render_footer(self, width: int) -> Iterator[Content]:
        """Render the warnings and hashes that did not fit above the diff."""
        yield from render_overflow_warnings(self._warnings, width)
        for path, item in self._remaining[_MAX_ABOVE_DIFF:]:
            yield from self._render_remaining(path, item, width)
        yield from super().render_footer(width)

    def _render_remaining(self, path: Path, item: WriteConcern, width: int) -> Iterator[Content]:
        """Render a bad hash that stays in the file, or a hash that the user adds although nothing suggests it."""
        place = f" in {name_root(path)}" if self._names_roots else ""
        subject = f"{shorten_hash(item.key.hash, _HASH_WIDTH)} of {format_provider_name(item.provider.address)}{place}"
        row = find_hash_row(item.provider, item.key)
        if item.verdict.is_finding and row is not None:
            verb = "You keep" if item.explicit else "Still locked:"
            text = f"{verb} {subject} ({get_hash_result(item.provider, row).text})"
            return render_message(SEVERITIES[Severity.ERROR], text, width)
        return render_message(SEVERITIES[Severity.WARNING], f"You add {subject}, which was not suggested", width)


class RevertScreen(LockPreviewScreen):
    """Returns True if the user confirms reverting the last write."""

    CONFIRM_LABEL = "Revert"

    def __init__(
        self,
        preview: Preview,
        raw: tuple[DiffLine, ...],
        *,
        title: str,
        notes: tuple[str, ...],
        rule_edits: tuple[DiffLine, ...],
        warnings: tuple[WriteWarning, ...],
    ) -> None:
        super().__init__(preview, raw, title=title, notes=notes, rule_edits=rule_edits)
        self._warnings = warnings

    def render_summary(self, width: int) -> Iterator[Content]:
        yield from super().render_summary(width)
        yield from render_write_warnings(self._warnings, width, hint=REVERT_HINT)

    def render_footer(self, width: int) -> Iterator[Content]:
        yield from render_overflow_warnings(self._warnings, width)
        yield from super().render_footer(width)
