"""Render a running audit's elapsed time, stalled hosts, retries and downloads."""

from __future__ import annotations

from textual.content import Content

from lockwarden.core.evidence.pulse import PATIENCE, Pulse, arriving_words, duration, retry_words, silent_words
from lockwarden.tui.render.styles import STYLES, Hue
from lockwarden.tui.render.text import cells, plain, shorten

_GAP = 2


def pulse_line(pulse: Pulse, width: int) -> Content:
    """Render as many details as fit, most urgent first. The line is empty for the first second."""
    if pulse.elapsed < PATIENCE:
        return Content("")
    parts = [(f"? {silent_words(stalled)}", Hue.OPEN) for stalled in pulse.silent]
    parts += [(f"? {retry_words(retry)}", Hue.OPEN) for retry in pulse.retries]
    if pulse.received:
        parts.append((arriving_words(pulse), Hue.PLAIN))
    rendered = [plain(duration(pulse.elapsed), STYLES[Hue.QUIET])]
    remaining = width - rendered[0].cell_length
    for index, (message, color) in enumerate(parts):
        remaining -= _GAP
        if index and cells(message) > remaining:
            break
        text = shorten(message, remaining)
        remaining -= cells(text)
        rendered.append(plain(text, STYLES[color]))
    return Content(" " * _GAP).join(rendered)
