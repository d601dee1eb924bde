"""Choose the TUI's appearance from options, settings and the terminal."""

from collections.abc import Mapping

from lockwarden.cli.shared.output import get_stderr_glyphs
from lockwarden.cli.shared.terminal_background import BackgroundQuery
from lockwarden.cli.shared.theme_choice import SETTING, select_theme
from lockwarden.core.audit.settings.user_settings import AUTO, UserSettings, suggest_choice
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.tui.input.keymap import KeymapError, validate_keymap
from lockwarden.tui.state.ports import Appearance
from lockwarden.tui.terminal.theme import THEME_NAMES


def build_appearance(settings: UserSettings, query: BackgroundQuery) -> Appearance:
    """Build the appearance. Raises InputError for an unknown theme or key binding."""
    origin, name = select_theme(settings)
    return Appearance(
        theme=_validate_theme(name, origin, settings),
        light=query.is_light() or False,
        glyphs=get_stderr_glyphs(),
        keymap=_build_keymap(settings),
        columns=settings.columns,
        typed_ahead=query.typed,
    )


def validate_appearance(settings: UserSettings) -> None:
    """Raise SettingsError for an unknown theme or key binding."""
    _validate_theme(settings.theme, SETTING, settings)
    _build_keymap(settings)


def _validate_theme(name: str, origin: str, settings: UserSettings) -> str:
    if not name or name in THEME_NAMES:
        return name
    if not origin:
        return ""  # The remembered theme no longer exists.
    message, hint = f"unknown theme “{escape_controls(name)}”", suggest_choice(name, (AUTO, *THEME_NAMES))
    if origin == SETTING:
        raise settings.build_error(SETTING, message, hint=hint)
    raise InputError(f"{origin}: {message}", hint=hint)


def _build_keymap(settings: UserSettings) -> Mapping[str, str]:
    try:
        return validate_keymap(settings.keys)
    except KeymapError as error:
        hint = suggest_choice(error.token, error.candidates) if error.candidates else ""
        raise settings.build_error(f"keys.{error.entry}", error.message, hint=hint) from error
