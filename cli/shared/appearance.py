"""Choose the TUI's appearance from options, settings and the terminal."""

from __future__ import annotations

from collections.abc import Mapping

from lockwarden.cli.shared.output import signs_of_stderr
from lockwarden.cli.shared.terminal_background import BackgroundQuestion
from lockwarden.cli.shared.theme_choice import SETTING, theme_said
from lockwarden.core.audit.user_settings import AUTO, UserSettings, nearest
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.printable import reveal
from lockwarden.tui.keymap import KeymapError, checked_keymap
from lockwarden.tui.state.ports import Appearance
from lockwarden.tui.theme import THEME_NAMES


def look_here(settings: UserSettings, question: BackgroundQuestion) -> Appearance:
    """Build the appearance. Raises InputError for an unknown theme or key binding."""
    origin, name = theme_said(settings)
    return Appearance(
        theme=_checked(name, origin, settings),
        light=question.is_light() or False,
        signs=signs_of_stderr(),
        keymap=_keymap(settings),
        columns=settings.columns,
        typed_ahead=question.typed,
    )


def check_look(settings: UserSettings) -> None:
    """Raise SettingsError for an unknown theme or key binding."""
    _checked(settings.theme, SETTING, settings)
    _keymap(settings)


def _checked(name: str, by: str, settings: UserSettings) -> str:
    if not name or name in THEME_NAMES:
        return name
    if not by:
        return ""  # The remembered theme no longer exists.
    message, hint = f"unknown theme “{reveal(name)}”", nearest(name, (AUTO, *THEME_NAMES))
    if by == SETTING:
        raise settings.fault(SETTING, message, hint=hint)
    raise InputError(f"{by}: {message}", hint=hint)


def _keymap(settings: UserSettings) -> Mapping[str, str]:
    try:
        return checked_keymap(settings.keys)
    except KeymapError as error:
        hint = nearest(error.word, error.known) if error.known else ""
        raise settings.fault(f"keys.{error.entry}", error.message, hint=hint) from error
