"""Colours, wrapping and glyphs of text output."""

import pytest
from rich.cells import cell_len

from lockwarden.cli.shared.output import measure_width
from lockwarden.core.reports.text.styling import (
    PLAIN,
    Line,
    LineWidth,
    Page,
    Style,
    StyledText,
    Table,
    render_blocks,
    style_for_terminal,
    style_severity_prefix,
)
from lockwarden.core.values.text.terminals import GlyphSet

COLOURED = Page(colours=True)
REPORT = StyledText.from_blocks(
    (
        Line("acme/edge", "✗", (Style.RED,)),
        Line("remove it", "→", (Style.CYAN,), 2),
        Line("1 error.", "Failed:", (Style.RED, Style.BOLD)),
    )
)


def wrap_line(line: str, columns: int) -> list[str]:
    return style_for_terminal(f"{line}\n", Page(lines=LineWidth(columns, cell_len))).splitlines()


def test_plain_page_changes_nothing() -> None:
    assert style_for_terminal(REPORT, PLAIN) == REPORT == "✗ acme/edge\n  → remove it\nFailed: 1 error.\n"


def test_only_labels_are_coloured() -> None:
    assert style_for_terminal(REPORT, COLOURED).splitlines() == [
        "\x1b[31m✗\x1b[0m acme/edge",
        "  \x1b[36m→\x1b[0m remove it",
        "\x1b[31;1mFailed:\x1b[0m 1 error.",
    ]


def test_message_text_does_not_choose_a_colour() -> None:
    assert render_blocks([Line("✓ Passed: error: x")], COLOURED) == "✓ Passed: error: x\n"


@pytest.mark.parametrize(
    ("line", "pieces"),
    [
        ("    short", ["    short"]),
        (f"  ✗ {'word ' * 9}end", [f"  ✗ {'word ' * 7}".rstrip(), "    word word end"]),
        (f"  {'word ' * 9}end", [f"  {'word ' * 6}word", "    word word end"]),
        (f"{'word ' * 9}end", [f"{'word ' * 7}word", "  word end"]),
        (f"  ✗ {'x' * 60} (line 3)", [f"  ✗ {'x' * 60}", "    (line 3)"]),
        (f"  {'字' * 15} {'字' * 5}", [f"  {'字' * 15}", f"    {'字' * 5}"]),
    ],
)
def test_lines_wrap_at_spaces_with_hanging_indent(line: str, pieces: list[str]) -> None:
    assert wrap_line(line, 40) == pieces


@pytest.mark.parametrize("text", ["disowned", "✗ 字", "देवनागरी", "e\u0301", "☕ ▲"])
def test_measured_width_matches_rich(text: str) -> None:
    assert measure_width(text) == cell_len(text)


def test_lines_are_not_wrapped_below_40_columns() -> None:
    assert wrap_line("word " * 20 + "end", 39) == ["word " * 20 + "end"]


def test_continuation_lines_are_not_coloured() -> None:
    output = style_for_terminal(f"  ✗ disowned {'word ' * 9}end\n", Page(colours=True, lines=LineWidth(40, cell_len)))

    assert output.splitlines() == [
        "  \x1b[31m✗\x1b[0m disowned word word word word word",
        "    word word word word end",
    ]


def test_table_columns_are_aligned_by_cell_width_and_not_wrapped() -> None:
    table = Table((("Verdict", "Hash", "Line"), ("confirmed", "h1:" + "a" * 30, "9"), ("confirmed", "zh:字", "10")), 4)
    assert render_blocks([table], Page(lines=LineWidth(60, cell_len))).splitlines() == [
        f"    Verdict    Hash{' ' * 31}Line",
        f"    confirmed  h1:{'a' * 30}  9",
        f"    confirmed  zh:字{' ' * 30}10",
    ]


def test_ascii_glyphs_keep_their_colours() -> None:
    output = style_for_terminal(REPORT, Page(colours=True, signs=GlyphSet.ASCII))

    assert output.isascii()
    assert "\x1b[31mx\x1b[0m acme/edge" in output
    assert "-> " not in output.replace("\x1b[36m->\x1b[0m ", "")


def test_error_and_warning_prefixes_are_coloured() -> None:
    assert style_severity_prefix("lockwarden: error: ") == "lockwarden: \x1b[31merror:\x1b[0m "
    assert style_severity_prefix("a:3: warning: ") == "a:3: \x1b[33mwarning:\x1b[0m "
    assert style_severity_prefix("lockwarden: note: ") == "lockwarden: note: "


def test_narrow_table_moves_its_widest_column_below_each_row() -> None:
    long_hash = "h1:" + "a" * 30
    table = Table((("Verdict", "Hash", "Line"), ("confirmed", long_hash, "9"), ("unchecked", "", "10")), 4)
    assert render_blocks([Line("key 1111  Acme"), table], Page(lines=LineWidth(44, cell_len))).splitlines() == [
        "key 1111  Acme",
        "    Verdict    Line",
        "        Hash",
        "    confirmed  9",
        f"        {long_hash}",
        "    unchecked  10",
    ]


@pytest.mark.parametrize("path", ["envs/eu-central-1/payments", "'with ` backtick'", "'it'\"'\"'s ` quoted'"])
def test_long_command_is_never_broken(path: str) -> None:
    command = f"`lockwarden fix --prune {' '.join([path] * 9)}`"
    lines = wrap_line(f"run {command} to remove the entries that aren't used", 40)
    assert command in [line.strip() for line in lines]
    assert len(lines) == 3
