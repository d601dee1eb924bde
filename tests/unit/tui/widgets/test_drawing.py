"""`StripRenderer` produces the same output as Textual."""

from __future__ import annotations

import asyncio
from typing import Final

import pytest
from textual.app import App, ComposeResult
from textual.content import Content
from textual.geometry import Offset
from textual.selection import Selection
from textual.strip import Strip
from textual.style import Style
from textual.visual import Visual
from textual.widget import Widget

from lockwarden.tui.render.text import render_plain
from lockwarden.tui.theme import THEMES
from lockwarden.tui.widgets.drawing import StripRenderer

_WIDTH: Final = 20
_HOSTILE: Final = "a\x1b[31mb\u202ec\u200bd\te"
_CONTENTS: Final = (
    Content(""),
    Content("plain"),
    render_plain(_HOSTILE, "$text-error"),
    render_plain("漢字かな交じり文章です", "$text-warning bold"),  # wider than _WIDTH
    render_plain("漢字", "$text-warning bold") + Content(" and "),
    Content.assemble(("✗ bad", "$text-error"), "  ", ("quiet", "$text-muted bold"), " x"),
    Content("exactly twenty cells"),
    Content("words that are longer than the room is"),
    Content("one\n\ntwo").stylize("$text-accent", 1, 6),
    Content("with\ta tab"),
    render_plain("https://a.test/", "$text-muted").stylize(Style(link="https://a.test/"), 0, 8),
    Content("pressed").stylize(Style.from_meta({"@click": "app.bell"})),
    Content("counted").stylize(Style.from_meta({"filter": "is:waiting"})).stylize("reverse", 2, 4),
)


def _flatten(strips: list[Strip]) -> list[list[tuple[str, object, object]]]:
    """Return each character with its style and metadata, ignoring segment boundaries."""
    return [
        [(char, segment.style, segment.style and segment.style.meta) for segment in strip for char in segment.text]
        for strip in strips
    ]


class _ThemedApp(App[None]):
    def __init__(self) -> None:
        super().__init__()
        for theme in THEMES:
            self.register_theme(theme)

    def compose(self) -> ComposeResult:
        yield Widget(id="drawn")


@pytest.mark.parametrize("theme", [THEMES[1].name, THEMES[3].name])
def test_strips_match_textual(theme: str) -> None:
    async def scenario() -> None:
        app = _ThemedApp()
        async with app.run_test():
            widget = app.query_one("#drawn", Widget)
            renderer = StripRenderer(widget, widget._get_style)
            for name in ("lockwarden-dark", theme):  # cached styles must not leak between themes
                app.theme = name
                for selected in ({}, {widget: Selection(Offset(1, 0), Offset(4, 0))}):
                    app.screen.selections = selected
                    for style in (widget.visual_style, widget.visual_style + Style(bold=True, reverse=True)):
                        for content in _CONTENTS:
                            actual = renderer.render_strips(content, style, _WIDTH, 3)
                            expected = Visual.to_strips(widget, content, _WIDTH, 3, style, pad=True)
                            assert _flatten(actual) == _flatten(expected)
                            assert [strip.cell_length for strip in actual] == [strip.cell_length for strip in expected]

    asyncio.run(scenario())
