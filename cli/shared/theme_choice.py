"""Select the TUI theme and remember the user's last choice."""

import contextlib
from typing import Final

import click

from lockwarden.cli.shared.options import THEME_META_KEY
from lockwarden.core.audit.settings.user_settings import AUTO, UserSettings
from lockwarden.core.system.environment import get_environ, get_state_dir

VARIABLE: Final = "LOCKWARDEN_THEME"
SETTING: Final = "theme"
_STATE_FILE: Final = "theme"
_MAX_NAME_BYTES: Final = 64


def select_theme(settings: UserSettings) -> tuple[str, str]:
    """Return where the theme was set and its name. Both are empty if it should be auto-detected.

    Precedence: command line, environment, settings, last choice.
    """
    context = click.get_current_context(silent=True)
    option = None if context is None else context.meta.get(THEME_META_KEY)
    candidates = (("--theme", option or ""), (VARIABLE, get_environ().get(VARIABLE, "")), (SETTING, settings.theme))
    origin, name = next((candidate for candidate in candidates if candidate[1]), ("", ""))
    if origin:
        return origin, "" if name == AUTO else name
    return "", _read_saved_theme()


def remember_theme(name: str, settings: UserSettings) -> str:
    """Save the theme for future sessions and return a status message."""
    origin, _ = select_theme(settings)
    if origin:
        set_by = settings.path if origin == SETTING else origin
        return f"theme applied for this session only, because {set_by} sets the startup theme"
    try:
        directory = get_state_dir()
        directory.mkdir(parents=True, exist_ok=True, mode=0o700)
        (directory / _STATE_FILE).write_text(f"{name}\n", encoding="utf-8")
    except OSError as error:
        return f"theme applied for this session only (could not save it: {error.strerror})"
    return "theme saved for future sessions"


def _read_saved_theme() -> str:
    with contextlib.suppress(OSError), (get_state_dir() / _STATE_FILE).open("rb") as file:
        return file.read(_MAX_NAME_BYTES).decode("utf-8", "replace").strip()
    return ""
