"""Render a running audit's elapsed time, stalled hosts, retries and downloads."""

from textual.content import Content

from lockwarden.core.evidence.pulse import (
    STALL_SECONDS,
    ProgressSnapshot,
    describe_download,
    describe_retry,
    describe_stall,
    format_duration,
)
from lockwarden.tui.render.styles import STYLES, ColorRole
from lockwarden.tui.render.text import measure_width, render_plain, shorten

_GAP = 2


def render_activity(snapshot: ProgressSnapshot, width: int) -> Content:
    """Render as many details as fit, most urgent first. The line is empty for the first second."""
    if snapshot.elapsed < STALL_SECONDS:
        return Content("")
    parts = [(f"? {describe_stall(stalled)}", ColorRole.WARNING) for stalled in snapshot.silent]
    parts += [(f"? {describe_retry(retry)}", ColorRole.WARNING) for retry in snapshot.retries]
    if snapshot.received:
        parts.append((describe_download(snapshot), ColorRole.PLAIN))
    rendered = [render_plain(format_duration(snapshot.elapsed), STYLES[ColorRole.MUTED])]
    remaining = width - rendered[0].cell_length
    for index, (message, color) in enumerate(parts):
        remaining -= _GAP
        if index and measure_width(message) > remaining:
            break
        text = shorten(message, remaining)
        remaining -= measure_width(text)
        rendered.append(render_plain(text, STYLES[color]))
    return Content(" " * _GAP).join(rendered)
