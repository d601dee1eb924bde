"""Report why the app exited unexpectedly and which decisions were lost."""

import traceback
from collections.abc import Iterator
from typing import Final

from lockwarden.core.review.editing.writing import find_unsaved_decisions
from lockwarden.tui.state.files import Files

MAX_LINES: Final = 40
"""The maximum number of decisions to list. The rest are counted."""


def describe_crash(error: BaseException) -> str:
    """Name the error and where it was raised. Variables are left out, because they may have tokens."""
    summary = f"{type(error).__name__}: {error}"
    frames = traceback.extract_tb(error.__traceback__)
    return f"{frames[-1].filename}:{frames[-1].lineno}: {summary}" if frames else summary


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
