"""Write results to stdout and diagnostics to stderr, safely for terminals and CI logs."""

from __future__ import annotations

import os
import stat
import sys
from collections import defaultdict
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, TextIO

import click

if TYPE_CHECKING:
    from lockwarden.core.audit.settings.user_settings import UserSettings
    from lockwarden.core.commands.steps import Stopped
    from lockwarden.core.reports.model.result import SkippedPaths
    from lockwarden.core.reports.model.suggested_commands import RepeatedOptions
    from lockwarden.core.reports.text.styling import Page
    from lockwarden.core.values.problem import Problem
    from lockwarden.core.values.text.terminals import ColourMode, GlyphSet, OutputTarget
    from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile

COLOR_META_KEY = "lockwarden.colour"
_GLYPHS_META_KEY = "lockwarden.signs"


def configure_stream_errors() -> None:
    """Escape characters that the output encoding lacks instead of raising an error."""
    for stream in (sys.stdout, sys.stderr):
        if hasattr(stream, "reconfigure"):
            stream.reconfigure(errors="backslashreplace")


def write_stdout(text: str) -> None:
    """Write text unchanged. A broken pipe is ignored, so the exit code still reflects the result.

    Raises OSError for other failures, such as a full disk.
    """
    _write(sys.stdout, text)


def write_stderr(text: str) -> None:
    _write(sys.stderr, text)


def print_styled(text: str) -> None:
    """Write text to stdout with the colours, wrapping and glyphs that it supports.

    Raises OSError like `write_stdout`.
    """
    from lockwarden.core.reports.text.styling import style_for_terminal

    write_stdout(style_for_terminal(text, get_stdout_style()))


def get_stdout_style() -> Page:
    from lockwarden.core.reports.text.styling import LineWidth, Page
    from lockwarden.core.system.environment import get_environ
    from lockwarden.core.values.text.terminals import select_glyph_set, wants_colours

    stream_info = inspect_stream(sys.stdout)
    environ = get_environ()
    return Page(
        colours=wants_colours(_get_color_choice(), environ, stream_info),
        signs=select_glyph_set(_get_glyph_choice(), environ, stream_info),
        lines=None if stream_info.columns is None else LineWidth(stream_info.columns, measure_width),
    )


def measure_width(text: str) -> int:
    """Return the width in terminal cells, measured as in the TUI."""
    if text.isascii():
        return len(text)
    from rich.cells import cell_len

    return cell_len(text)


def inspect_stream(stream: TextIO | None) -> OutputTarget:
    import shutil

    from lockwarden.core.values.text.terminals import OutputTarget

    if stream is None:
        return OutputTarget()
    try:
        terminal, mode = stream.isatty(), os.fstat(stream.fileno()).st_mode
    except OSError, ValueError:  # Closed, or has no file descriptor.
        terminal, mode = False, 0
    columns = shutil.get_terminal_size().columns if terminal else None
    return OutputTarget(
        terminal=terminal, file=stat.S_ISREG(mode), encoding=stream.encoding or "utf-8", columns=columns
    )


def apply_output_settings(settings: UserSettings) -> None:
    """Apply the user's colour and glyph settings to the current command."""
    context = click.get_current_context(silent=True)
    if context is not None and settings.color is not None:
        context.meta.setdefault(COLOR_META_KEY, settings.color)
    if context is not None and settings.signs is not None:
        context.meta[_GLYPHS_META_KEY] = settings.signs


def _get_color_choice() -> ColourMode | None:
    """Return the value of `--color`, or of the setting if the option is absent."""
    from lockwarden.core.values.text.terminals import ColourMode

    value = _get_meta(COLOR_META_KEY)
    return None if value is None else ColourMode(value)


def _get_glyph_choice() -> GlyphSet | None:
    from lockwarden.core.values.text.terminals import GlyphSet

    value = _get_meta(_GLYPHS_META_KEY)
    return None if value is None else GlyphSet(value)


def _get_meta(name: str) -> str | None:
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


def print_diagnostic(message: str, *, hint: str = "", prefix: str = "lockwarden: error: ", excerpt: str = "") -> None:
    """Write a message, with an optional source excerpt and hint, to stderr."""
    from lockwarden.core.system.log import LOG
    from lockwarden.core.values.text.printable import escape_log_line
    from lockwarden.core.values.text.terminals import GlyphSet, convert_to_ascii

    LOG.info("%s%s", prefix, message)
    lines = [f"{prefix}{message}", *([excerpt] if excerpt else []), *([f"  hint: {hint}"] if hint else [])]
    text = "".join(f"{escape_log_line(line)}\n" for line in lines)
    escaped_prefix = escape_log_line(prefix)
    if is_stderr_colored() and text.startswith(escaped_prefix):
        from lockwarden.core.reports.text.styling import style_severity_prefix

        text = style_severity_prefix(escaped_prefix) + text.removeprefix(escaped_prefix)
    _write(sys.stderr, convert_to_ascii(text) if get_stderr_glyphs() is GlyphSet.ASCII else text)


def print_warning(message: str, hint: str = "") -> None:
    print_diagnostic(message, hint=hint, prefix="lockwarden: warning: ")


def print_stopped(stopped: Stopped) -> int:
    """Say why the command wrote nothing, and return its exit code."""
    if stopped.message:
        print_diagnostic(stopped.message, hint=stopped.hint)
    return int(stopped.exit_code)


def is_stderr_colored() -> bool:
    from lockwarden.core.system.environment import get_environ
    from lockwarden.core.values.text.terminals import wants_colours

    return wants_colours(_get_color_choice(), get_environ(), inspect_stream(sys.stderr))


def get_stderr_glyphs() -> GlyphSet:
    from lockwarden.core.system.environment import get_environ
    from lockwarden.core.values.text.terminals import select_glyph_set

    return select_glyph_set(_get_glyph_choice(), get_environ(), inspect_stream(sys.stderr))


def is_stderr_captured_separately() -> bool:
    """Return whether a program may show stderr without stdout."""
    if sys.stderr is None or sys.stderr.isatty():
        return False
    try:
        return not os.path.sameopenfile(sys.stdout.fileno(), sys.stderr.fileno())
    except AttributeError, OSError, ValueError:  # A stream is missing, is closed or has no file descriptor.
        return True


def is_interactive() -> bool:
    """Return whether stdin and stdout are both terminals."""
    streams = (sys.stdin, sys.stdout)
    return all(stream is not None and stream.isatty() for stream in streams)


def print_load_errors(loaded: Iterable[LoadedLockFile], options: RepeatedOptions | None = None) -> None:
    """Print the problems of unreadable lock files to stderr."""
    print_file_problems({file.path: file.problems for file in loaded if file.lock_file is None}, options)


def print_file_problems(by_path: Mapping[str, Iterable[Problem]], options: RepeatedOptions | None = None) -> None:
    """Print each problem to stderr with its location, code and source line. Files share a hint's command."""
    from lockwarden.core.reports.model.suggested_commands import NO_OPTIONS, complete_commands
    from lockwarden.core.values.hints import Command, find_remedy

    located = [(path, problem) for path, problems in by_path.items() for problem in problems]
    paths_by_hint: defaultdict[str, list[str]] = defaultdict(list)
    for path, problem in located:
        paths_by_hint[problem.hint].append(path)

    for path, problem in located:
        paths = paths_by_hint[problem.hint]
        hint = ""
        if path == paths[-1] or not find_remedy(problem.hint, Command):
            hint = complete_commands(problem.hint, paths, options or NO_OPTIONS)
        location = "lockwarden" if problem.line is None else f"{path}:{problem.line}"
        print_diagnostic(
            f"{problem.message} [{problem.code}]",
            hint=hint,
            prefix=f"{location}: {problem.severity}: ",
            excerpt=f"  {problem.line} | {problem.source_line}" if problem.source_line else "",
        )


def print_skipped_paths(left_out: Iterable[SkippedPaths]) -> None:
    for skipped in left_out:
        print_diagnostic(skipped.message, prefix="lockwarden: note: ")
