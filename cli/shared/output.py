"""Write results to stdout and diagnostics to stderr, safely for terminals and CI logs."""

from __future__ import annotations

import os
import stat
import sys
from collections.abc import Iterable
from typing import TYPE_CHECKING, TextIO

import click

from lockwarden.core.values.printable import printed

if TYPE_CHECKING:
    from lockwarden.core.audit.user_settings import UserSettings
    from lockwarden.core.reports.model.result import LeftOut, RunResult
    from lockwarden.core.reports.text.styling import Page
    from lockwarden.core.values.terminals import Outlet, Signs, When
    from lockwarden.core.workspace.lock_files import Loaded

COLOUR_SAID = "lockwarden.colour"
_SIGNS_SAID = "lockwarden.signs"


def make_tolerant() -> None:
    """Escape characters that the output encoding lacks instead of raising an error."""
    for stream in (sys.stdout, sys.stderr):
        if hasattr(stream, "reconfigure"):
            stream.reconfigure(errors="backslashreplace")


def out(text: str) -> None:
    """Write text unchanged. A broken pipe is ignored, so the exit code still reflects the result.

    Raises OSError for other failures, such as a full disk.
    """
    _write(sys.stdout, text)


def show(text: str, _result: RunResult | None = None) -> None:
    """Write text to stdout with the colours, wrapping and glyphs that it supports.

    Raises OSError like `write_stdout`.
    """
    from lockwarden.core.reports.text.styling import on_page

    out(on_page(text, page()))


def page() -> Page:
    from lockwarden.core.reports.text.styling import LineWidth, Page
    from lockwarden.core.system.environment import environment
    from lockwarden.core.values.terminals import signs_for, wants_colours

    stream_info = outlet_of(sys.stdout)
    environ = environment()
    return Page(
        colours=wants_colours(_said(), environ, stream_info),
        signs=signs_for(_signs_said(), environ, stream_info),
        lines=None if stream_info.columns is None else LineWidth(stream_info.columns, cells),
    )


def cells(text: str) -> int:
    """Return the width in terminal cells, measured as in the TUI."""
    if text.isascii():
        return len(text)
    from rich.cells import cell_len

    return cell_len(text)


def outlet_of(stream: TextIO | None) -> Outlet:
    import shutil

    from lockwarden.core.values.terminals import Outlet

    if stream is None:
        return Outlet()
    try:
        terminal, mode = stream.isatty(), os.fstat(stream.fileno()).st_mode
    except (OSError, ValueError):  # Closed, or has no file descriptor.
        terminal, mode = False, 0
    columns = shutil.get_terminal_size().columns if terminal else None
    return Outlet(terminal=terminal, file=stat.S_ISREG(mode), encoding=stream.encoding or "utf-8", columns=columns)


def let_output_know(settings: UserSettings) -> None:
    """Apply the user's colour and glyph settings to the current command."""
    context = click.get_current_context(silent=True)
    if context is not None and settings.color is not None:
        context.meta.setdefault(COLOUR_SAID, settings.color)
    if context is not None and settings.signs is not None:
        context.meta[_SIGNS_SAID] = settings.signs


def _said() -> When | None:
    """Return the value of `--color`, or of the setting if the option is absent."""
    from lockwarden.core.values.terminals import When

    value = _meta(COLOUR_SAID)
    return None if value is None else When(value)


def _signs_said() -> Signs | None:
    from lockwarden.core.values.terminals import Signs

    value = _meta(_SIGNS_SAID)
    return None if value is None else Signs(value)


def _meta(name: str) -> str | None:
    context = click.get_current_context(silent=True)
    value = None if context is None else context.meta.get(name)
    return value if isinstance(value, str) else None


def _write(stream: TextIO | None, text: str) -> None:
    if stream is None:
        return
    try:
        stream.write(text)
        stream.flush()
    except OSError as error:
        # Discard buffered output, or Python's final flush would fail again.
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream.fileno())
        if not isinstance(error, BrokenPipeError):
            raise


def complain(message: str, *, hint: str = "", prefix: str = "lockwarden: error: ") -> None:
    """Write a message and an optional hint to stderr."""
    from lockwarden.core.values.terminals import Signs, in_ascii

    lines = [f"{prefix}{message}", *([f"  hint: {hint}"] if hint else [])]
    text = "".join(f"{printed(line)}\n" for line in lines)
    escaped_prefix = printed(prefix)
    if coloured_stderr() and text.startswith(escaped_prefix):
        from lockwarden.core.reports.text.styling import style_severity_prefix

        text = style_severity_prefix(escaped_prefix) + text.removeprefix(escaped_prefix)
    _write(sys.stderr, in_ascii(text) if signs_of_stderr() is Signs.ASCII else text)


def coloured_stderr() -> bool:
    from lockwarden.core.system.environment import environment
    from lockwarden.core.values.terminals import wants_colours

    return wants_colours(_said(), environment(), outlet_of(sys.stderr))


def signs_of_stderr() -> Signs:
    from lockwarden.core.system.environment import environment
    from lockwarden.core.values.terminals import signs_for

    return signs_for(_signs_said(), environment(), outlet_of(sys.stderr))


def on_terminal() -> bool:
    """Return whether stdin and stdout are both terminals."""
    streams = (sys.stdin, sys.stdout)
    return all(stream is not None and stream.isatty() for stream in streams)


def complain_of(loaded: Iterable[Loaded]) -> None:
    """Print the problems of unreadable lock files to stderr."""
    for file in loaded:
        if file.lock_file is not None:
            continue
        for problem in file.problems:
            location = "lockwarden" if problem.line is None else f"{file.path}:{problem.line}"
            complain(problem.message, hint=problem.hint, prefix=f"{location}: {problem.severity}: ")


def tell_left_out(left_out: Iterable[LeftOut]) -> None:
    for skipped in left_out:
        complain(skipped.message, prefix="lockwarden: note: ")
