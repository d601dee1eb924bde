"""Report why the app exited unexpectedly and which decisions were lost."""

import re
from collections.abc import Iterator
from typing import Final

from lockwarden.core.review.editing.writing import find_unsaved_decisions
from lockwarden.tui.state.files import Files

MAX_LINES: Final = 40
"""The maximum number of decisions to list. The rest are counted."""
_BOX: Final = re.compile(r"[\u2500-\u257f]")
_LOCATION: Final = re.compile(r"(\S+\.py:\d+) in ")


def summarize_traceback(traceback: str) -> str:
    """Extract the error and its location from Textual's traceback, omitting variable values.

    The traceback is Textual's only report of an error in a message handler. The error follows the last box; text
    without boxes is used as is.
    """
    lines = traceback.splitlines()
    boxed = [number for number, line in enumerate(lines) if _BOX.search(line)]
    message = " ".join(" ".join(lines[boxed[-1] + 1 if boxed else 0 :]).split())
    locations = _LOCATION.findall(traceback)
    return f"{locations[-1]}: {message}" if locations and message else message


def describe_lost_decisions(files: Files) -> Iterator[str]:
    """Yield one line per unsaved decision, up to `MAX_LINES`."""
    lost = [
        f"{decision} {row.hash.text} of {provider.address} {provider.entry.version} in {path}"
        for path, session in files.sessions.items()
        for provider, row, decision in (() if session.review is None else find_unsaved_decisions(session.review))
    ]
    yield from lost[:MAX_LINES]
    if len(lost) > MAX_LINES:
        yield f"and {len(lost) - MAX_LINES} more"
