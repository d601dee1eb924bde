"""Render the rows, summary and detail pane of the lock file list."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from msgspec import Struct
from textual.content import Content
from textual.style import Style

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.reports.text.drift import DRIFT_WORDS, both_head, both_lines
from lockwarden.core.review.drift import Drift, DriftForm
from lockwarden.core.review.status import Answer
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.hashes import Hash
from lockwarden.tui.render.counts import counts_of
from lockwarden.tui.render.file_status import ANSWER_WIDTH, FileLine, FilesSummary
from lockwarden.tui.render.prose import QUIET, hanging, heading, sentence
from lockwarden.tui.render.review import STALE, render_placeholder
from lockwarden.tui.render.styles import ANSWERS, STYLES, UNWRITTEN, Hue, Look
from lockwarden.tui.render.text import cells, lines, plain, shorten, shorten_middle, spaced
from lockwarden.tui.state.files import DRIFTING, Files
from lockwarden.tui.state.session import status_of

DRIFT: Final = Look("≠", Hue.OPEN)
CHANGED: Final = Look("±", Hue.NEW)
USUAL: Final = Look("·", Hue.QUIET)
LISTS: Final = "lists"
"""Style metadata key: the status to filter the list by on click."""
DOES: Final = "does"
"""Style metadata key: the action to run on click."""
FILTERS: Final = "filters"
"""Style metadata key: the filter to open the file's review with on click."""
_FEW: Final = 3
"""The maximum number of paths or hashes in one message."""
_MOST: Final = 10
_GAP: Final = 2


class Columns(Struct, frozen=True, kw_only=True):
    """Column widths in cells. Zero hides a column."""

    path: int
    answer: int
    counts: int
    changed: int
    unwritten: int
    drift: int


def columns_for(width: int, longest: int, summary: FilesSummary, most_counts: int | None = None) -> Columns:
    """Return the column widths for `width`, hiding columns that no file needs.

    Once `max_counts_width` is known, paths get the space that the status and counts do not use.
    """
    sizes = (28, 9, 14, 8) if width >= 100 else (14, 1, 5, 8) if width >= 70 else (0, 1, 4, 1)
    counts, changed, unwritten, drift = sizes
    changed = changed if summary.changed else 0
    unwritten = unwritten if summary.unwritten else 0
    drift = drift if summary.drifting else 0
    status_width = ANSWER_WIDTH
    if most_counts is not None:
        status_width = max(
            (len(status.label) for status in summary.numbers if status is not Answer.UNREADABLE), default=status_width
        )
    used = 2 + sum(size + _GAP for size in (status_width, changed, unwritten, drift) if size)
    if most_counts is not None:
        counts = most_counts if longest + used + most_counts + _GAP <= width else min(counts, most_counts)
    used += counts + _GAP if counts else 0
    path = max(8, min(longest, width - used))
    return Columns(path=path, answer=status_width, counts=counts, changed=changed, unwritten=unwritten, drift=drift)


def shown_path(path: Path) -> str:
    """Return the path without the default lock file name."""
    return f"{path.parent}/" if path.name == LOCK_FILE_NAME else str(path)


def file_line(line: FileLine, columns: Columns, width: int, name: str = "") -> Content:
    """Render a file's row. `name` is its path, already truncated to be unique."""
    indicator = ANSWERS[line.status]
    style = "bold" if line.status.objects else ""
    path = Content.styled(shorten_middle(name or shown_path(line.path), columns.path), style)
    head = Content.assemble((indicator.glyph, indicator.style), " ", _padded(path, columns.path), " " * _GAP)
    status_label = Content.styled(line.status.label, indicator.style)
    if line.reason:
        reason = shorten(f": {line.reason}", width - head.cell_length - status_label.cell_length)
        return head + status_label + Content(reason)
    parts = [_padded(status_label, columns.answer)]
    if columns.counts:
        parts.append(_padded(_counted(line, columns.counts), columns.counts))
    if columns.changed:
        parts.append(_padded(_changed(line, columns.changed), columns.changed))
    if columns.unwritten:
        parts.append(_padded(_unwritten(line, columns.unwritten), columns.unwritten))
    if columns.drift:
        parts.append(_drifts(line, columns.drift))
    return head + Content(" " * _GAP).join(parts)


def _padded(content: Content, width: int) -> Content:
    return content + Content(" " * (width - content.cell_length)) if content.cell_length < width else content


def _counted(line: FileLine, room: int) -> Content:
    """Render as many counts as fit, most severe first."""
    content = Content("")
    for indicator, number in line.counts:
        extended = spaced(content, Content.styled(f"{indicator.glyph} {number}", indicator.style))
        if extended.cell_length > room:
            break
        content = extended
    return content


def _changed(line: FileLine, room: int) -> Content:
    label = f"{CHANGED.glyph} changed" if room > 1 else CHANGED.glyph
    return Content.styled(label, CHANGED.style) if line.changed else Content("")


def _unwritten(line: FileLine, room: int) -> Content:
    if not line.unwritten:
        return Content("")
    label = f"{UNWRITTEN.glyph} {line.unwritten} unsaved"
    return Content.styled(label if len(label) <= room else f"{UNWRITTEN.glyph} {line.unwritten}", UNWRITTEN.style)


def _drifts(line: FileLine, room: int) -> Content:
    label = f"{DRIFT.glyph} drifts" if room > 1 else DRIFT.glyph
    return Content.styled(label, DRIFT.style) if line.drifts else Content("")


def render_summary(summary: FilesSummary, width: int, *, chosen: str = "", changes_only: bool = False) -> Content:
    """Render the overall status and clickable counts. The active `status_filter` is shown in reverse video."""
    worst = summary.worst
    parts = [Content.styled(worst.label, f"bold {STYLES[ANSWERS[worst].hue]}".strip())]
    for status, number in summary.numbers.items():
        text = f"{ANSWERS[status].glyph} {number:,} {_WORDS[status]}"
        parts.append(_clickable(text, ANSWERS[status].style, {LISTS: str(status)}, chosen=chosen == status))
    if summary.changed:
        text = f"{CHANGED.glyph} {summary.changed:,} changed"
        parts.append(_clickable(text, CHANGED.style, {DOES: "changes_only"}, chosen=changes_only))
    if summary.drifting:
        verb = "drifts" if summary.drifting == 1 else "drift"
        text = f"{DRIFT.glyph} {summary.drifting:,} {verb}"
        parts.append(_clickable(text, DRIFT.style, {LISTS: DRIFTING}, chosen=chosen == DRIFTING))
    if summary.unwritten:
        text = f"{UNWRITTEN.glyph} {counted(summary.unwritten, 'decision')} unsaved"
        parts.append(_clickable(text, UNWRITTEN.style, {DOES: "diff"}, chosen=False))
    return lines(*_wrapped(parts, width))


def _clickable(told: str, style: str, meta: dict[str, str], *, chosen: bool) -> Content:
    return Content.styled(told, f"{style} {'reverse' if chosen else ''}".strip()).stylize(Style.from_meta(meta))


_WORDS: Final = {
    Answer.UNREADABLE: "unreadable",
    Answer.FINDINGS: "failed",
    Answer.INCOMPLETE: "incomplete",
    Answer.CHECKING: "checking",
    Answer.READING: "reading",
    Answer.EMPTY: "without providers",
    Answer.GOOD: "passed",
}


def _wrapped(parts: Iterable[Content], width: int) -> Iterator[Content]:
    line = Content("")
    for part in parts:
        if line and line.cell_length + _GAP + part.cell_length > width:
            yield line
            line = part
        else:
            line = spaced(line, part)
    yield line


def render_file(files: Files, width: int) -> Content:
    """Render the selected file's full path, status and drift. Clicking a count opens a filtered review."""
    session = files.sessions[files.current]
    path = plain(str(files.current), "bold")
    if session.placeholder is not None:
        return lines(*hanging(Content(""), path, width), render_placeholder(session.placeholder, width))
    if session.review is None:
        return lines(*hanging(Content(""), path, width), Content("Not read yet"))
    status = status_of(session, running=files.progress.running)
    status_label = Content.styled(status.label, f"bold {ANSWERS[status].style}".strip())
    counts = [
        _clickable(count.text, count.look.style, {FILTERS: count.filter} if count.filter else {}, chosen=False)
        for count in counts_of(session.review)
    ]
    rows = [*hanging(Content(""), path, width), *_wrapped([status_label, *counts], width)]
    if session.stale:
        rows += sentence(Look("!", Hue.OPEN), STALE, width)
    drifts = files.drifts_of(session)
    duplicates = files.both_of(session)
    if duplicates:
        rows += heading(f"Locked from both registries: {counted(len(duplicates), 'provider')}", width)
    for duplicate in duplicates[:_MOST]:
        rows += sentence(DRIFT, both_head(duplicate), width)
        rows += [line for text in both_lines(duplicate) for line in hanging(Content("  "), plain(text, QUIET), width)]
    if len(duplicates) > _MOST:
        rows.append(Content(f"… and {counted(len(duplicates) - _MOST, 'more provider')}"))
    if drifts:
        rows += heading(f"Locked differently in other files: {counted(len(drifts), 'provider')}", width)
    for drift in drifts[:_MOST]:
        rows += render_drift(drift, session.review.lock_file.path, width)
    if len(drifts) > _MOST:
        rows.append(Content(f"… and {counted(len(drifts) - _MOST, 'more provider')}"))
    return lines(*rows)


def render_drift(drift: Drift, path: str, width: int) -> Iterator[Content]:
    """Render how other files lock this provider, one line per variant."""
    current = drift.form_in(path)
    if current is None:
        return
    differences = " and ".join(DRIFT_WORDS[kind] for kind in current.kinds)
    suffix = f", unlike most files: {differences}" if current.stands_out else ""
    yield from sentence(
        DRIFT if current.stands_out else USUAL, f"{drift.address} is locked here at {current.version}{suffix}", width
    )
    others = [variant for variant in drift.forms if variant is not current]
    for variant in others[:_MOST]:
        yield from hanging(Content("  "), plain(_other_way(variant, current), QUIET), width)
    if len(others) > _MOST:
        yield Content.styled(f"  and {counted(len(others) - _MOST, 'more variant')}", QUIET)


def _other_way(form: DriftForm, here: DriftForm) -> str:
    locations = f"{counted(len(form.paths), 'other file')}: {_named(form.paths)}"
    if form.version != here.version:
        return f"{form.version} in {locations}"
    extra, missing = form.hashes - here.hashes, here.hashes - form.hashes
    parts = []
    if extra:
        parts.append(f"with {counted(len(extra), 'hash', 'hashes')} that this file lacks ({_hashes(extra)})")
    if missing:
        parts.append(f"without {counted(len(missing), 'hash', 'hashes')} that this file has ({_hashes(missing)})")
    return f"the same version {' and '.join(parts)} in {locations}"


def _named(texts: Iterable[str]) -> str:
    paths = list(texts)
    suffix = f" and {len(paths) - _FEW} more" if len(paths) > _FEW else ""
    return ", ".join(shown_path(Path(path)) for path in paths[:_FEW]) + suffix


def _hashes(hashes: Iterable[Hash]) -> str:
    texts = sorted(hash_.text for hash_ in hashes)
    suffix = f" and {len(texts) - _FEW} more" if len(texts) > _FEW else ""
    return ", ".join(f"{text[:15]}…" if cells(text) > 16 else text for text in texts[:_FEW]) + suffix
