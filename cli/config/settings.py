"""`lockwarden settings`: print a settings template or the path of the settings file."""

from typing import Final

from lockwarden.cli.shared.output import write_stdout
from lockwarden.cli.shared.user_settings import load_settings
from lockwarden.core.system.environment import get_settings_path

DEFAULT: Final = """\
# Lockwarden settings (TOML). Uncomment a line to change it.
# Settings are read from your user configuration directory, never from the repository under review.

# TUI theme: auto (match the terminal), dark, light, ansi-dark, ansi-light, or any theme in the command palette.
# --theme and LOCKWARDEN_THEME take precedence. If none is set, the theme you last chose is used.
# theme = "auto"

# Character set for borders and symbols: auto, unicode, ascii.
# signs = "auto"

# Coloured output: auto, always, never. --color takes precedence.
# color = "auto"

# Editor command, including arguments. Default: $VISUAL, then $EDITOR.
# editor = ""

# Sources to query, in --source syntax. Paths are relative to this file. Default: from your CLI configuration.
# Reports include a note when sources or platforms come from this file.
# sources = ["direct", "https://mirror.example.com/"]

# Platforms to check, in --platform syntax.
# platforms = ["auto"]

# Size limit of the package cache. Computed hashes are kept even at 0. $LOCKWARDEN_CACHE_SIZE takes precedence.
# cache_size = "10GiB"

# Columns to show in the hash table, in addition to verdict, hash and decision.
# columns = ["platform", "signed-by", "registry", "local"]

# Key bindings. Separate multiple keys with commas.
# [keys]
"""
_SCREENS: Final = {
    "review": "Review",
    "keys": "Signing keys",
    "sources": "Sources",
    "mirror": "Mirror approval",
    "modules": "Modules",
    "resolving": "Merge conflicts",
}


def run_settings(*, path: bool) -> int:
    """Print the template, or print the path and validate the file. Raises InputError for invalid settings."""
    if path:
        from lockwarden.cli.shared.appearance import validate_appearance

        write_stdout(f"{get_settings_path()}\n")
        validate_appearance(load_settings())
    else:
        write_stdout(f"{DEFAULT}{_format_key_bindings()}")
    return 0


def _format_key_bindings() -> str:
    from lockwarden.tui.screens.bindings import BINDINGS_BY_ID

    lines, last = [], ""
    for name, binding in BINDINGS_BY_ID.items():
        screen = name.partition(".")[0]
        if screen != last:
            lines.append(f"# # {_SCREENS[screen]}")
        entry = f'"{name}" = "{binding.key}"'
        lines.append(f"# {entry:<40}  # {binding.tooltip}")
        last = screen
    return "\n".join(lines) + "\n"
