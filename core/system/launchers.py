"""Launch the user's editor, browser or clipboard program.

Programs must have an absolute path or be in an absolute PATH entry, so that they cannot come from the checkout.
"""

import os
import shlex
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from lockwarden.core.system.processes import find_program, start_program
from lockwarden.core.values.errors import ToolError
from lockwarden.core.values.urls.web_links import web_link

_EDITOR_VARIABLES: Final = ("VISUAL", "EDITOR")
_FALLBACK_EDITORS: Final = ("vi", "nano")
_PLUS_LINE_EDITORS: Final = frozenset(
    (
        *("vi", "vim", "nvim", "view", "gvim", "ex", "ed"),
        *("nano", "pico", "emacs", "emacsclient", "joe", "jed", "kak", "micro", "mg", "ne", "mcedit"),
    )
)
"""Editors that accept `+LINE FILE`, like POSIX `ex`."""
_GOTO_EDITORS: Final = frozenset(("code", "code-insiders", "codium", "vscodium", "cursor", "windsurf"))
_COLON_LINE_EDITORS: Final = frozenset(("hx", "helix", "subl", "sublime_text", "zed", "zeditor"))
_WAIT_FLAGS: Final = {
    **dict.fromkeys(_GOTO_EDITORS, "--wait"),
    **dict.fromkeys(("subl", "sublime_text", "zed", "zeditor"), "--wait"),
    "gvim": "--nofork",
}
"""Flags that keep GUI editors running until the file is closed, when the review resumes."""
_OPENERS: Final = ("xdg-open", "wslview", "open")
_CLIPBOARD_PROGRAMS: Final = (
    (("pbcopy",), ""),
    (("wl-copy",), "WAYLAND_DISPLAY"),
    (("xclip", "-selection", "clipboard"), "DISPLAY"),
    (("xsel", "--clipboard", "--input"), "DISPLAY"),
    (("clip.exe",), ""),
)
"""Each command, with the environment variable that names its display if it needs one."""
_STARTUP_SECONDS: Final = 3.0
"""How long to wait for a browser to report a launch failure."""


def build_editor_command(environ: Mapping[str, str], path: Path, line: int, *, setting: str = "") -> list[str]:
    """Return the command that opens a file at a 1-based line. Raises ToolError if no editor is available.

    `setting` takes precedence over VISUAL and EDITOR.
    """
    command = next(
        (
            candidate
            for candidate in (setting, *(environ.get(name, "") for name in _EDITOR_VARIABLES))
            if candidate.strip()
        ),
        "",
    )
    argv = _split_command(command) if command else _find_fallback_editor(environ)
    program = _resolve_program(argv[0], environ)
    return [program, *_build_editor_arguments(argv, Path(os.path.abspath(path)), max(1, line))]  # noqa: PTH100 - keep symlinks


def _split_command(command: str) -> list[str]:
    try:
        argv = shlex.split(command)
    except ValueError as error:
        raise ToolError(
            f"invalid editor or browser command “{command}”: {error}",
            hint="fix the command's quoting in the `editor` setting, $VISUAL, $EDITOR or $BROWSER",
        ) from error
    if not argv:
        raise ToolError(
            f"the editor or browser command “{command}” is empty",
            hint="specify a program in the `editor` setting, $VISUAL, $EDITOR or $BROWSER",
        )
    return argv


def _find_fallback_editor(environ: Mapping[str, str]) -> list[str]:
    name = next((editor for editor in _FALLBACK_EDITORS if find_program(editor, environ) is not None), "")
    if not name:
        raise ToolError("no editor found", hint="set the EDITOR environment variable")
    return [name]


def _resolve_program(name: str, environ: Mapping[str, str]) -> str:
    if os.sep not in name:
        if (path := find_program(name, environ)) is not None:
            return str(path)
        raise ToolError(
            f"“{name}” was not found on PATH (relative directories in PATH are ignored)",
            hint="configure the editor or browser with its absolute path",
        )
    if not Path(name).is_absolute():
        raise ToolError(
            f"refusing to run “{name}”: a relative path could point to a program in the checkout",
            hint="configure the editor or browser with its absolute path",
        )
    return name


def _build_editor_arguments(argv: Sequence[str], path: Path, line: int) -> list[str]:
    """Return the editor's arguments. `path` must be absolute so that it cannot be parsed as an option."""
    name = Path(argv[0]).name
    wait_flag = _WAIT_FLAGS.get(name, "")
    arguments = [*argv[1:], *([wait_flag] if wait_flag and wait_flag not in argv[1:] else [])]
    if name in _GOTO_EDITORS:
        return [*arguments, "--goto", f"{path}:{line}"]
    if name in _COLON_LINE_EDITORS:
        return [*arguments, f"{path}:{line}"]
    return [*arguments, *([f"+{line}"] if name in _PLUS_LINE_EDITORS else []), str(path)]


def build_browser_command(environ: Mapping[str, str], url: str) -> list[str]:
    """Return the command that opens a URL. Raises ToolError for a non-web URL or if no browser is available."""
    if not web_link(url):
        raise ToolError(
            "refusing to open this URL because it may be unsafe to pass to a browser",
            hint="use an https:// or http:// URL without credentials, spaces or unusual characters",
        )
    browser = environ.get("BROWSER", "").split(os.pathsep)[0]
    if browser.strip():
        argv = _split_command(browser)
        rest = [argument.replace("%s", url) for argument in argv[1:]]
        return [_resolve_program(argv[0], environ), *rest, *([] if "%s" in browser else [url])]
    opener = next((path for path in (find_program(name, environ) for name in _OPENERS) if path is not None), None)
    if opener is None:
        raise ToolError(
            "no browser found", hint="copy the URL into your browser, or set the BROWSER environment variable"
        )
    return [str(opener), url]


def run_in_foreground(command: Sequence[str], environ: Mapping[str, str]) -> int:
    """Run a program attached to the terminal and return its exit code. Raises ToolError."""
    try:
        with start_program(command, env=environ) as process:
            return process.wait()
    except (OSError, ValueError) as error:
        raise ToolError(
            _describe_start_failure(command, error),
            hint="specify an installed editor in the `editor` setting, $VISUAL or $EDITOR",
        ) from error


def run_in_background(command: Sequence[str], environ: Mapping[str, str]) -> None:
    """Start a detached program and wait briefly. Raises ToolError if it fails in that time."""
    try:
        process = start_program(
            command,
            env=environ,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
    except (OSError, ValueError) as error:
        raise ToolError(_describe_start_failure(command, error), hint="copy the URL into your browser") from error
    try:
        code = process.wait(_STARTUP_SECONDS)
    except subprocess.TimeoutExpired:
        return  # The browser is still running.
    if code:
        raise ToolError(
            f"cannot open the URL: {Path(command[0]).name} failed with exit code {code}",
            hint="copy the URL into your browser",
        )


def _describe_start_failure(command: Sequence[str], error: Exception) -> str:
    reason = error.strerror if isinstance(error, OSError) else None
    return f"cannot start {command[0]}: {reason or 'invalid program name or arguments'}"


def build_clipboard_command(environ: Mapping[str, str]) -> list[str] | None:
    """Return the command that copies its input to the clipboard of this user's desktop, or None."""
    # Over SSH, these programs would fill the clipboard of the remote machine, unless X11 is forwarded.
    is_remote = bool(environ.get("SSH_CONNECTION"))
    for (name, *arguments), display in _CLIPBOARD_PROGRAMS:
        has_desktop = bool(environ.get(display)) or (not display and not is_remote)
        program = find_program(name, environ)
        if has_desktop and program is not None:
            return [str(program), *arguments]
    return None


def pipe_to_program(command: Sequence[str], text: str, environ: Mapping[str, str]) -> bool:
    """Run a program with `text` as its input, and return whether it succeeded."""
    try:
        with start_program(
            command, env=environ, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        ) as process:
            try:
                process.communicate(text.encode(errors="replace"), timeout=_STARTUP_SECONDS)
            finally:
                process.kill()
    except OSError, subprocess.TimeoutExpired:
        return False
    return process.returncode == 0
