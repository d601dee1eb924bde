"""Render the rows, summary and detail pane of the lock file list."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from msgspec import Struct
from textual.content import Content
from textual.style import Style

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.reports.text.drift import DRIFT_LABELS, format_both_registries_paths, format_both_registries_title
from lockwarden.core.review.checks.drift import Drift, DriftVariant
from lockwarden.core.review.status import ReviewStatus
from lockwarden.core.values import Hash
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.tui.render.checked_sources import format_status_label, is_mirror_only
from lockwarden.tui.render.counts import build_counts
from lockwarden.tui.render.file_status import STATUS_WIDTH, FileLine, FilesSummary
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import QUIET, render_heading, render_message, wrap_hanging
from lockwarden.tui.render.review import STALE, render_placeholder
from lockwarden.tui.render.styles import STATUS_INDICATORS, STYLES, UNWRITTEN, ColorRole, Indicator
from lockwarden.tui.render.text import join_lines, join_spaced, measure_width, render_plain, shorten, shorten_middle
from lockwarden.tui.state.files import DRIFTING, Files
from lockwarden.tui.state.session import get_session_status

DRIFT: Final = Indicator("≠", ColorRole.WARNING)
CHANGED: Final = Indicator("±", ColorRole.ACCENT)
NO_DRIFT: Final = Indicator("·", ColorRole.MUTED)
META_STATUS: Final = "lists"
"""Style metadata key: the status to filter the list by on click."""
META_ACTION: Final = "does"
"""Style metadata key: the action to run on click."""
META_FILTER: Final = "filters"
"""Style metadata key: the filter to open the file's review with on click."""
_MAX_EXAMPLES: Final = 3
"""The maximum number of paths or hashes in one message."""
_MAX_DRIFT_ENTRIES: Final = 10
_GAP: Final = 2


class Columns(Struct, frozen=True, kw_only=True):
    """Column widths in cells. Zero hides a column."""

    path: int
    status: int
    counts: int
    changed: int
    unwritten: int
    drift: int


def choose_file_columns(
    width: int, path_width: int, summary: FilesSummary, max_counts_width: int | None = None
) -> Columns:
    """Return the column widths for `width`, hiding columns that no file needs.

    Once `max_counts_width` is known, paths get the space that the status and counts do not use.
    """
    sizes = (28, 9, 14, 8) if width >= 100 else (14, 1, 5, 8) if width >= 70 else (0, 1, 4, 1)
    counts, changed, unwritten, drift = sizes
    changed = changed if summary.changed else 0
    unwritten = unwritten if summary.unwritten else 0
    drift = drift if summary.drifting else 0
    status_width = STATUS_WIDTH
    if max_counts_width is not None:
        status_width = max(
            (
                len(format_status_label(status, mirror_only=summary.mirror_only, short=True))
                for status in summary.status_counts
                if status is not ReviewStatus.UNREADABLE
            ),
            default=status_width,
        )
    used = 2 + sum(size + _GAP for size in (status_width, changed, unwritten, drift) if size)
    if max_counts_width is not None:
        counts = (
            max_counts_width if path_width + used + max_counts_width + _GAP <= width else min(counts, max_counts_width)
        )
    used += counts + _GAP if counts else 0
    path = max(8, min(path_width, width - used))
    return Columns(path=path, status=status_width, counts=counts, changed=changed, unwritten=unwritten, drift=drift)


def abbreviate_lock_path(path: Path) -> str:
    """Return the path without the default lock file name."""
    return f"{path.parent}/" if path.name == LOCK_FILE_NAME else str(path)


def render_file_line(line: FileLine, columns: Columns, width: int, name: str = "") -> Content:
    """Render a file's row. `name` is its path, already truncated to be unique."""
    indicator = STATUS_INDICATORS[line.status]
    style = "bold" if line.status.is_blocking else ""
    path = Content.styled(shorten_middle(name or abbreviate_lock_path(line.path), columns.path), style)
    head = Content.assemble((indicator.glyph, indicator.style), " ", _pad(path, columns.path), " " * _GAP)
    status_label = Content.styled(
        format_status_label(line.status, mirror_only=line.mirror_only, short=True), indicator.style
    )
    if line.reason:
        reason = shorten(f": {line.reason}", width - head.cell_length - status_label.cell_length)
        return head + status_label + Content(reason)
    parts = [_pad(status_label, columns.status)]
    if columns.counts:
        parts.append(_pad(_render_counts(line, columns.counts), columns.counts))
    if columns.changed:
        parts.append(_pad(_render_changed(line, columns.changed), columns.changed))
    if columns.unwritten:
        parts.append(_pad(_render_unsaved(line, columns.unwritten), columns.unwritten))
    if columns.drift:
        parts.append(_render_drift_marker(line, columns.drift))
    return head + Content(" " * _GAP).join(parts)


def _pad(content: Content, width: int) -> Content:
    return content + Content(" " * (width - content.cell_length)) if content.cell_length < width else content


def _render_counts(line: FileLine, available: int) -> Content:
    """Render as many counts as fit, most severe first."""
    content = Content("")
    for indicator, number in line.counts:
        extended = join_spaced(content, Content.styled(f"{indicator.glyph} {number}", indicator.style))
        if extended.cell_length > available:
            break
        content = extended
    return content


def _render_changed(line: FileLine, available: int) -> Content:
    label = f"{CHANGED.glyph} changed" if available > 1 else CHANGED.glyph
    return Content.styled(label, CHANGED.style) if line.changed else Content("")


def _render_unsaved(line: FileLine, available: int) -> Content:
    if not line.unwritten:
        return Content("")
    label = f"{UNWRITTEN.glyph} {line.unwritten} unsaved"
    return Content.styled(label if len(label) <= available else f"{UNWRITTEN.glyph} {line.unwritten}", UNWRITTEN.style)


def _render_drift_marker(line: FileLine, available: int) -> Content:
    label = f"{DRIFT.glyph} drift" if available > 1 else DRIFT.glyph
    return Content.styled(label, DRIFT.style) if line.drifts else Content("")


def render_summary(
    summary: FilesSummary, width: int, *, status_filter: str = "", changes_only: bool = False
) -> Content:
    """Render the overall status and clickable counts. The active `status_filter` is shown in reverse video."""
    worst = summary.worst
    label = format_status_label(worst, mirror_only=summary.mirror_only)
    parts = [Content.styled(label, f"bold {STYLES[STATUS_INDICATORS[worst].color]}".strip())]
    for status, number in summary.status_counts.items():
        text = f"{STATUS_INDICATORS[status].glyph} {number:,} {_STATUS_LABELS[status]}"
        parts.append(
            _render_clickable(
                text, STATUS_INDICATORS[status].style, {META_STATUS: str(status)}, active=status_filter == status
            )
        )
    if summary.changed:
        text = f"{CHANGED.glyph} {summary.changed:,} changed"
        text += expand_keys(" (⟨files changes⟩ shows all)") if changes_only else ""
        parts.append(_render_clickable(text, CHANGED.style, {META_ACTION: "changes_only"}, active=changes_only))
    if summary.drifting:
        text = f"{DRIFT.glyph} {summary.drifting:,} with drift"
        parts.append(_render_clickable(text, DRIFT.style, {META_STATUS: DRIFTING}, active=status_filter == DRIFTING))
    if summary.unwritten:
        text = f"{UNWRITTEN.glyph} {format_count(summary.unwritten, 'unsaved decision')}"
        parts.append(_render_clickable(text, UNWRITTEN.style, {META_ACTION: "diff"}, active=False))
    return join_lines(*_wrap_parts(parts, width))


def _render_clickable(text: str, style: str, meta: dict[str, str], *, active: bool) -> Content:
    return Content.styled(text, f"{style} {'reverse' if active else ''}".strip()).stylize(Style.from_meta(meta))


_STATUS_LABELS: Final = {
    ReviewStatus.UNREADABLE: "unreadable",
    ReviewStatus.FINDINGS: "failed",
    ReviewStatus.INCOMPLETE: "incomplete",
    ReviewStatus.CHECKING: "checking",
    ReviewStatus.READING: "reading",
    ReviewStatus.EMPTY: "without providers",
    ReviewStatus.GOOD: "passed",
}


def _wrap_parts(parts: Iterable[Content], width: int) -> Iterator[Content]:
    line = Content("")
    for part in parts:
        if line and line.cell_length + _GAP + part.cell_length > width:
            yield line
            line = part
        else:
            line = join_spaced(line, part)
    yield line


def render_file(files: Files, width: int) -> Content:
    """Render the selected file's full path, status and drift. Clicking a count opens a filtered review."""
    session = files.sessions[files.current]
    path = render_plain(str(files.current), "bold")
    if session.placeholder is not None:
        return join_lines(*wrap_hanging(Content(""), path, width), render_placeholder(session.placeholder, width))
    if session.review is None:
        return join_lines(*wrap_hanging(Content(""), path, width), Content("Not read yet"))
    status = get_session_status(session, running=files.progress.running)
    label = format_status_label(status, mirror_only=is_mirror_only(session.review))
    status_label = Content.styled(label, f"bold {STATUS_INDICATORS[status].style}".strip())
    counts = [
        _render_clickable(
            count.text, count.indicator.style, {META_FILTER: count.filter} if count.filter else {}, active=False
        )
        for count in build_counts(session.review)
    ]
    rows = [*wrap_hanging(Content(""), path, width), *_wrap_parts([status_label, *counts], width)]
    if session.stale:
        rows += render_message(Indicator("!", ColorRole.WARNING), STALE, width)
    drifts = files.get_drifts(session)
    duplicates = files.get_registry_duplicates(session)
    if duplicates:
        rows += render_heading(f"Locked from both registries: {format_count(len(duplicates), 'provider')}", width)
    for duplicate in duplicates[:_MAX_DRIFT_ENTRIES]:
        rows += render_message(DRIFT, format_both_registries_title(duplicate), width)
        rows += [
            line
            for text in format_both_registries_paths(duplicate)
            for line in wrap_hanging(Content("  "), render_plain(text, QUIET), width)
        ]
    if len(duplicates) > _MAX_DRIFT_ENTRIES:
        rows.append(Content(f"… and {format_count(len(duplicates) - _MAX_DRIFT_ENTRIES, 'more provider')}"))
    if drifts:
        rows += render_heading(f"Locked differently in other files: {format_count(len(drifts), 'provider')}", width)
    for drift in drifts[:_MAX_DRIFT_ENTRIES]:
        rows += render_drift(drift, session.review.lock_file.path, width)
    if len(drifts) > _MAX_DRIFT_ENTRIES:
        rows.append(Content(f"… and {format_count(len(drifts) - _MAX_DRIFT_ENTRIES, 'more provider')}"))
    return join_lines(*rows)


def render_drift(drift: Drift, path: str, width: int) -> Iterator[Content]:
    """Render how other files lock this provider, one line per variant."""
    current = drift.find_variant(path)
    if current is None:
        return
    differences = " and ".join(DRIFT_LABELS[kind] for kind in current.kinds)
    suffix = f" and differs from most lock files ({differences})" if current.is_notable else ""
    yield from render_message(
        DRIFT if current.is_notable else NO_DRIFT,
        f"this file locks {drift.address} at {current.version}{suffix}",
        width,
    )
    others = [variant for variant in drift.variants if variant is not current]
    for variant in others[:_MAX_DRIFT_ENTRIES]:
        yield from wrap_hanging(Content("  "), render_plain(_describe_variant(variant, current), QUIET), width)
    if len(others) > _MAX_DRIFT_ENTRIES:
        yield Content.styled(f"  and {format_count(len(others) - _MAX_DRIFT_ENTRIES, 'more variant')}", QUIET)


def _describe_variant(variant: DriftVariant, current: DriftVariant) -> str:
    locations = f"{format_count(len(variant.paths), 'other file')}: {_format_paths(variant.paths)}"
    if variant.version != current.version:
        return f"{variant.version} in {locations}"
    extra, missing = variant.hashes - current.hashes, current.hashes - variant.hashes
    parts = []
    if extra:
        parts.append(f"this file lacks {format_count(len(extra), 'hash', 'hashes')} ({_format_hashes(extra)})")
    if missing:
        parts.append(
            f"this file has {format_count(len(missing), 'extra hash', 'extra hashes')} ({_format_hashes(missing)})"
        )
    return f"the same version in {locations}. By comparison, {' and '.join(parts)}"


def _format_paths(texts: Iterable[str]) -> str:
    return summarize_names((abbreviate_lock_path(Path(path)) for path in texts), _MAX_EXAMPLES)


def _format_hashes(hashes: Iterable[Hash]) -> str:
    texts = sorted(hash_.text for hash_ in hashes)
    return summarize_names((f"{text[:15]}…" if measure_width(text) > 16 else text for text in texts), _MAX_EXAMPLES)
