"""Detects colour, Unicode and background support from a supplied environment."""

from collections.abc import Mapping
from enum import StrEnum
from types import MappingProxyType
from typing import Final

from msgspec import Struct

from lockwarden.core.values.text.late_patterns import LazyPattern

COLOUR_CI_VARIABLES: Final = MappingProxyType(
    {
        "GITHUB_ACTIONS": "true",
        "GITEA_ACTIONS": "true",
        "GITLAB_CI": "true",
        "BUILDKITE": "true",
        "CIRCLECI": "true",
        "TF_BUILD": "True",
    }
)
"""Environment variables that identify CI systems whose logs support colour."""
_OFF: Final = frozenset({"0", "false", "no"})
_MONOCHROME_TERMINALS: Final = frozenset({"dumb", "unknown"})
_LIMITED_FONT_TERMINALS: Final = frozenset({"linux"})
"""These have box-drawing characters but few other symbols."""
_LOCALE: Final = ("LC_ALL", "LC_CTYPE", "LANG")
"""The first one that is set determines the encoding."""


class ColourMode(StrEnum):
    """The user's colour preference."""

    AUTO = "auto"
    ALWAYS = "always"
    NEVER = "never"


class GlyphSet(StrEnum):
    """The character set for borders and symbols."""

    UNICODE = "unicode"
    ASCII = "ascii"


class OutputTarget(Struct, frozen=True, kw_only=True):
    terminal: bool = False
    file: bool = False
    """Whether output goes to a regular file, which is never a CI log."""
    encoding: str = "utf-8"
    columns: int | None = None
    """The width in cells, or None if it is unlimited."""


def wants_colours(when: ColourMode | None, environ: Mapping[str, str], outlet: OutputTarget) -> bool:
    """Decide whether to use colour. `when` is the preference from the command line or settings, if any.

    As in Python's own tools, `NO_COLOR` (no-color.org) takes precedence over `FORCE_COLOR` and `CLICOLOR_FORCE`
    (bixense.com/clicolors), and empty values are ignored. Otherwise colour is used on terminals and CI systems that
    support it.
    """
    if when is ColourMode.ALWAYS or when is ColourMode.NEVER:
        return when is ColourMode.ALWAYS
    if environ.get("NO_COLOR"):
        return False
    for name in ("FORCE_COLOR", "CLICOLOR_FORCE"):
        if forced := environ.get(name):
            return forced.lower() not in _OFF
    if outlet.terminal:
        return environ.get("CLICOLOR") != "0" and environ.get("TERM", "") not in _MONOCHROME_TERMINALS
    return not outlet.file and any(environ.get(name) == value for name, value in COLOUR_CI_VARIABLES.items())


def select_glyph_set(said: GlyphSet | None, environ: Mapping[str, str], outlet: OutputTarget) -> GlyphSet:
    """Return the requested glyph set, or detect one from the encoding and terminal.

    `PYTHONIOENCODING` takes precedence over the locale. Without a locale, as in many containers, only the stream's
    encoding is used, which Python defaults to UTF-8.
    """
    if said is not None:
        return said
    if not _is_unicode(outlet.encoding):
        return GlyphSet.ASCII
    if outlet.terminal and environ.get("TERM", "") in _LIMITED_FONT_TERMINALS:
        return GlyphSet.ASCII
    locale = "" if environ.get("PYTHONIOENCODING") else next(filter(None, map(environ.get, _LOCALE)), "")
    # macOS also has a locale that is only an encoding, `UTF-8`.
    encoding = locale.partition("@")[0].rpartition(".")[2]
    if not locale or _is_unicode(encoding):
        return GlyphSet.UNICODE
    return GlyphSet.ASCII


def _is_unicode(encoding: str) -> bool:
    return encoding.lower().replace("-", "").replace("_", "").startswith("utf")


_ASCII_GLYPHS: Final = str.maketrans(
    {
        "✗": "x",
        "✓": "v",
        "→": "->",
        "·": "-",
        "▲": "^",
        "●": "*",
        "…": "...",
        "“": '"',
        "”": '"',
        "\N{EN DASH}": "-",
        "\N{MINUS SIGN}": "-",
        "\N{MULTIPLICATION SIGN}": "x",
        "▸": ">",
    }
)


def convert_to_ascii(text: str) -> str:
    """Replace Lockwarden's symbols with ASCII equivalents, and escape other non-ASCII characters."""
    if text.isascii():
        return text
    return text.translate(_ASCII_GLYPHS).encode("ascii", "backslashreplace").decode("ascii")


_CHANNELS: Final = LazyPattern(r"rgba?:([0-9A-Fa-f]{1,4})/([0-9A-Fa-f]{1,4})/([0-9A-Fa-f]{1,4})")
_WEIGHTS: Final = (0.2126, 0.7152, 0.0722)
"""Luminance weights for red, green and blue (ITU-R BT.709)."""
_DARK_COLOURS: Final = frozenset({*map(str, range(7)), "8"})
"""The ANSI colours that Vim and rxvt consider dark."""


def is_light_background(answer: str, environ: Mapping[str, str]) -> bool | None:
    """Detect a light background from an OSC 11 response or `COLORFGBG`. Returns None if it is unknown."""
    if match := _CHANNELS.search(answer):
        parts = [int(channel, 16) / int("f" * len(channel), 16) for channel in match.groups()]
        return sum(weight * part for weight, part in zip(_WEIGHTS, parts, strict=True)) > 0.5
    last = environ.get("COLORFGBG", "").rpartition(";")[2]
    return last not in _DARK_COLOURS if last.isascii() and last.isdigit() and int(last) < 16 else None
