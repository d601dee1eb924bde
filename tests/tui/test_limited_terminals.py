"""The TUI stays usable with 16 colours, no colour or no Unicode."""

import pytest
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import MADE_UP, every_verdict

from lockwarden.core.values.text.terminals import GlyphSet
from lockwarden.tui.state.ports import Appearance
from lockwarden.tui.terminal.ascii_glyphs import to_ascii_cells
from lockwarden.tui.terminal.theme import resolve_theme


def find_reversed_lines(d: Driver) -> set[int]:
    """Return the indexes of the lines that contain reverse video."""
    return {
        y
        for y, strip in enumerate(d.drawn)
        if any(segment.style is not None and segment.style.reverse for segment in strip)
    }


def find_line(d: Driver, text: str) -> int:
    return next(y for y, line in enumerate(d.lines) if text in line)


@pytest.mark.parametrize("theme", ["no colours", "ansi-light"])
def test_cursor_focus_and_marks_do_not_rely_on_colour(theme: str, monkeypatch: pytest.MonkeyPatch) -> None:
    if theme == "no colours":
        monkeypatch.setenv("NO_COLOR", "1")

    async def scenario(d: Driver) -> None:
        d.app.theme = "lockwarden-dark" if theme == "no colours" else theme
        await d.settle()
        assert find_line(d, "acme/relay  ") in find_reversed_lines(d)
        assert len(d.lines) - 1 in find_reversed_lines(d), "the footer's keys"
        await d.press("l")
        first = find_line(d, MADE_UP.text[:7])
        assert first in find_reversed_lines(d)
        assert any(style.underline for style in d.styles("acme/relay")), "the list still shows its cursor"
        await d.press("j")
        assert first + 1 in find_reversed_lines(d)
        assert first not in find_reversed_lines(d)
        await d.press("x", "j")
        assert d.detail.count("●") == 2
        await d.press("s")
        assert any(style.underline or style.reverse for style in d.styles("direct"))

    drive(app_of(every_verdict()), scenario)


def test_ascii_mode_renders_only_ascii() -> None:
    async def scenario(d: Driver) -> None:
        for keys in (
            (),
            ("d",),
            ("c",),
            ("escape", "l"),
            ("enter",),
            ("escape", "s"),
            ("escape", "K"),
            ("escape", "question_mark"),
        ):
            await d.press(*keys)
            await d.settle()
            assert d.text.isascii(), [line for line in d.lines if not line.isascii()]
        await d.press("escape", "escape", "A", "w")
        await d.settle()
        assert d.text.isascii()

    drive(app_of(every_verdict(), look=Appearance(theme="ansi-dark", glyphs=GlyphSet.ASCII)), scenario)


def test_ascii_conversion_preserves_cell_width() -> None:
    assert to_ascii_cells("╭─ a ━═╮│║├┼") == "+- a ==+||++"
    assert to_ascii_cells("✗ ✓ → … “x”") == 'x v > ~ "x"'
    assert to_ascii_cells("字é\u0301▃█") == "???" + " #"


@pytest.mark.parametrize(
    ("name", "light", "ansi_only", "theme"),
    [
        ("", False, False, "lockwarden-dark"),
        ("", True, False, "lockwarden-light"),
        ("", False, True, "ansi-dark"),
        ("", True, True, "ansi-light"),
        ("dark", True, False, "lockwarden-dark"),
        ("light", False, False, "lockwarden-light"),
        ("light", False, True, "ansi-light"),
        ("nord", True, False, "nord"),
        ("nord", True, True, "ansi-dark"),
        ("solarized-light", False, True, "ansi-light"),
        ("ansi-light", False, False, "ansi-light"),
    ],
)
def test_theme_matches_terminal_capabilities(name: str, light: bool, ansi_only: bool, theme: str) -> None:
    assert resolve_theme(name, light=light, ansi_only=ansi_only) == theme
