"""Colour, glyph and background detection."""

from builders.tables import table

from lockwarden.core.values.text.terminals import (
    ColourMode,
    GlyphSet,
    OutputTarget,
    convert_to_ascii,
    is_light_background,
    select_glyph_set,
    wants_colours,
)

TERMINAL = OutputTarget(terminal=True, columns=80)
PIPE = OutputTarget()
FILE = OutputTarget(file=True)
XTERM = {"TERM": "xterm-256color"}


@table(
    ("when", "environ", "target", "coloured"),
    [
        (None, XTERM, TERMINAL, True),
        (ColourMode.AUTO, XTERM, TERMINAL, True),
        (None, {}, TERMINAL, True),
        (None, XTERM, PIPE, False),
        (None, {"TERM": "dumb"}, TERMINAL, False),
        (None, {**XTERM, "CLICOLOR": "0"}, TERMINAL, False),
        (None, {**XTERM, "CLICOLOR": "1"}, PIPE, False),
        (None, {**XTERM, "NO_COLOR": "1"}, TERMINAL, False),
        (None, {**XTERM, "NO_COLOR": ""}, TERMINAL, True),
        (None, {"NO_COLOR": "1", "FORCE_COLOR": "1", "CLICOLOR_FORCE": "1"}, TERMINAL, False),
        (None, {"NO_COLOR": "1", "GITHUB_ACTIONS": "true"}, PIPE, False),
        (None, {"FORCE_COLOR": "1"}, PIPE, True),
        (None, {"FORCE_COLOR": "3", "TERM": "dumb"}, FILE, True),
        (None, {"CLICOLOR_FORCE": "1"}, FILE, True),
        (None, {**XTERM, "FORCE_COLOR": "0"}, TERMINAL, False),
        (None, {**XTERM, "FORCE_COLOR": "False"}, TERMINAL, False),
        (None, {"FORCE_COLOR": "", "CLICOLOR_FORCE": "0"}, PIPE, False),
        (ColourMode.NEVER, {"FORCE_COLOR": "1"}, TERMINAL, False),
        (ColourMode.ALWAYS, {"NO_COLOR": "1", "TERM": "dumb"}, FILE, True),
        (None, {"GITHUB_ACTIONS": "true"}, PIPE, True),
        (None, {"GITLAB_CI": "true"}, PIPE, True),
        (None, {"TF_BUILD": "True"}, PIPE, True),
        (None, {"GITLAB_CI": "true"}, FILE, False),
        (None, {"GITHUB_ACTIONS": "false"}, PIPE, False),
        (None, {"CI": "true"}, PIPE, False),
        (ColourMode.AUTO, {"CI": "true", "GITHUB_ACTIONS": "true"}, PIPE, True),
    ],
)
def test_colours(when: ColourMode | None, environ: dict[str, str], target: OutputTarget, coloured: bool) -> None:
    assert wants_colours(when, environ, target) is coloured


@table(
    ("override", "environ", "target", "expected"),
    [
        (None, {}, PIPE, GlyphSet.UNICODE),
        (None, {"LANG": "de_DE.UTF-8"}, TERMINAL, GlyphSet.UNICODE),
        (None, {"LANG": "de_DE.utf8@euro"}, TERMINAL, GlyphSet.UNICODE),
        (None, {"LANG": "en_US.UTF-8", "LC_ALL": "C"}, TERMINAL, GlyphSet.ASCII),
        (None, {"LC_ALL": "", "LC_CTYPE": "", "LANG": "POSIX"}, PIPE, GlyphSet.ASCII),
        (None, {"LC_ALL": "C", "LANG": "C"}, PIPE, GlyphSet.ASCII),
        (None, {"LC_CTYPE": "UTF-8", "LANG": "C"}, TERMINAL, GlyphSet.UNICODE),
        (None, {"LC_CTYPE": "C.UTF-8", "LANG": "C"}, PIPE, GlyphSet.UNICODE),
        (None, {"LC_ALL": "de_DE.ISO-8859-1"}, PIPE, GlyphSet.ASCII),
        (None, {"LC_ALL": "C", "PYTHONIOENCODING": "utf-8"}, PIPE, GlyphSet.UNICODE),
        (None, {"LANG": "C.UTF-8", "PYTHONIOENCODING": "ascii"}, OutputTarget(encoding="ascii"), GlyphSet.ASCII),
        (None, {"LANG": "C.UTF-8"}, OutputTarget(encoding="ISO8859-1"), GlyphSet.ASCII),
        (None, {"LANG": "C.UTF-8"}, OutputTarget(encoding="UTF-16"), GlyphSet.UNICODE),
        (None, {"TERM": "linux", "LANG": "C.UTF-8"}, TERMINAL, GlyphSet.ASCII),
        (None, {"TERM": "linux", "LANG": "C.UTF-8"}, PIPE, GlyphSet.UNICODE),
        (GlyphSet.UNICODE, {"TERM": "linux", "LC_ALL": "C"}, TERMINAL, GlyphSet.UNICODE),
        (GlyphSet.ASCII, {"LANG": "C.UTF-8"}, TERMINAL, GlyphSet.ASCII),
    ],
)
def test_glyph_set(
    override: GlyphSet | None, environ: dict[str, str], target: OutputTarget, expected: GlyphSet
) -> None:
    assert select_glyph_set(override, environ, target) is expected


def test_ascii_fallback_replaces_symbols_and_escapes_other_characters() -> None:
    assert convert_to_ascii("✗ a → “b” … · ✓ ▲ –") == 'x a -> "b" ... - v ^ -'
    assert convert_to_ascii("ж é 💥") == r"\u0436 \xe9 \U0001f4a5"
    assert convert_to_ascii("plain") == "plain"


@table(
    ("answer", "variable", "light"),
    [
        ("rgb:ffff/ffff/ffff", "", True),
        ("rgb:0000/0000/0000", "0;15", False),
        ("rgb:fd/f6/e3", "", True),
        ("rgba:1/1/2/f", "", False),
        ("rgb:0000/0000/ffff", "", False),
        ("rgb:0000/ffff/0000", "", True),
        ("", "15;0", False),
        ("", "0;15", True),
        ("", "12;default;8", False),
        ("", "0;7", True),
        ("", "0;99", None),
        ("", "default;default", None),
        ("nonsense", "", None),
    ],
)
def test_light_background_detection(answer: str, variable: str, light: bool | None) -> None:
    assert is_light_background(answer, {"COLORFGBG": variable}) is light
