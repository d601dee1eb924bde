"""Terminal input is filtered to valid UTF-8 without legacy mouse reports, however it is chunked."""

import os
import sys

import pytest
from hypothesis import given
from hypothesis import strategies as st
from textual._xterm_parser import XTermParser
from textual.events import Key, Paste

from lockwarden.tui.terminal.driver import InputFilter, discard_unread_input


def filter_input(*chunks: bytes) -> bytes:
    input_filter = InputFilter()
    return b"".join(input_filter.feed(chunk) for chunk in chunks) + input_filter.feed(b"", final=True)


@pytest.mark.parametrize(
    ("sent", "expected"),
    [
        (b"j", b"j"),
        (b"\x1b", b"\x1b"),
        (b"\x1b[A", b"\x1b[A"),
        (b"caf\xc3\xa9", b"caf\xc3\xa9"),
        (b"caf\xe9", b"caf\xef\xbf\xbd"),
        (b"\xff\xfe", b"\xef\xbf\xbd\xef\xbf\xbd"),
        (b"a\x1b[M \xe9\xe9b", b"ab"),
        (b"a\x1b[M \xc3\xa9b", b"ab"),
        (b"\x1b[M\x20", b"\x1b[M\x20"),
        (b"\x1b[<0;5;6M", b"\x1b[<0;5;6M"),
        (b"\x1b[97;5u", b"\x1b[97;5u"),
        (b"a\x1b[1114112u\x1b[200~b", b"a\x1b[200~b"),
        (b"\x1b[97;1;55296u", b""),
        (b"a\x1b]11;rgb:ffff/ffff/ffff\x1b\\b", b"ab"),
        (b"a\x1b]11;rgb:0/0/0\x07b", b"ab"),
        (b"\x1b]", b"\x1b]"),
        (b"\x1b]52;c;", b"\x1b]52;c;"),
        (b"\x1b[200~a\x1b[31mb\x1b[M\x1b[201~\x1b[A", b"\x1b[200~a[31mb[M\x1b[201~\x1b[A"),
        (b"\x1b[200~\x1b[2\x1b[200~a", b"\x1b[200~[2[200~a"),
    ],
)
def test_filter_output(sent: bytes, expected: bytes) -> None:
    assert filter_input(sent) == expected


def test_partial_escape_sequence_is_buffered() -> None:
    input_filter = InputFilter()

    assert input_filter.feed(b"j\x1b[M ") == b"j"
    assert input_filter.has_pending
    assert input_filter.feed(b"\xe9\xe9k") == b"k"
    assert not input_filter.has_pending
    assert input_filter.feed(b"\x1b[1114") == b""
    assert input_filter.feed(b"112uk") == b"k"
    assert input_filter.feed(b"\x1b") == b""
    assert input_filter.feed(b"", final=True) == b"\x1b"


@pytest.mark.parametrize("report", [b"\x1b[M\x20\xc3\xa9", b"\x1b[M\x20\x1b\x20", b"\x1b[M\x20\xe9\xe9"])
def test_legacy_mouse_report_does_not_affect_keys(report: bytes) -> None:
    """Two bytes of a report can decode as one UTF-8 character, which makes the parser consume the next key."""
    events = list(XTermParser().feed(filter_input(report + b"\x1b[A" + report + b"j").decode()))

    assert [event.key for event in events if isinstance(event, Key)] == ["up", "j"]


@given(st.integers(0, 40), st.integers(0, 40))
def test_pasted_escapes_never_become_keys(one: int, two: int) -> None:
    data = b"j\x1b[200~\x1b[1;31mA log in colours A\x1b[0m\x1b[201~k"
    first, second = sorted((one, two))
    input_filter = InputFilter()
    pieces = (data[:first], data[first:second], data[second:])
    events = list(XTermParser().feed(b"".join(input_filter.feed(piece) for piece in pieces).decode()))

    assert [event.key for event in events if isinstance(event, Key)] == ["j", "k"]
    assert [event.text for event in events if isinstance(event, Paste)] == ["[1;31mA log in colours A[0m"]
    assert not input_filter.has_pending


@given(st.integers(0, 30), st.integers(0, 30))
def test_late_background_color_reply_is_dropped(one: int, two: int) -> None:
    data = b"j\x1b]11;rgb:ffff/ffff/ffff\x1b\\k"
    first, second = sorted((one, two))
    assert filter_input(data[:first], data[first:second], data[second:]) == b"jk"


@given(st.lists(st.binary(max_size=8) | st.sampled_from([b"\x1b", b"\x1b[", b"\x1b[M", b" \xe9\xe9"])))
def test_output_is_always_valid_utf8(pieces: list[bytes]) -> None:
    output = filter_input(*pieces)
    assert output.decode().encode() == output


@given(st.text(alphabet=st.characters(exclude_categories=("Cs", "Cc"))), st.integers(0, 20))
def test_plain_text_is_unchanged(text: str, cut: int) -> None:
    data = text.encode()
    assert filter_input(data[:cut], data[cut:]) == data


PAUSE = b""
"""Stands for 50 ms without input."""


@pytest.mark.parametrize(
    ("chunks", "keys"),
    [
        ([b"\x1b", PAUSE, b"f", b"y"], ["escape", "f", "y"]),
        ([b"j\x1b", PAUSE, PAUSE, b"\r"], ["j", "escape", "enter"]),
        ([b"\x1b", PAUSE, b"\x1b", PAUSE, b"f"], ["escape", "escape", "f"]),
        ([b"\x1b", PAUSE, b"\x1b[A"], ["escape", "up"]),
        ([b"\x1b", PAUSE, b"[", b"A"], ["up"]),
        ([b"\x1b", PAUSE, b"OP"], ["f1"]),
        ([b"\x1b[", PAUSE, b"A"], ["up"]),
        ([b"\x1b", b"b"], ["ctrl+left"]),
        ([b"\x1b", PAUSE, b"[200~y\x1b[201~"], []),
    ],
)
def test_escape_before_a_pause_is_a_key_unless_a_sequence_follows(chunks, keys):
    assert [event.key for event in parse_chunks(chunks) if isinstance(event, Key)] == keys


def test_pause_after_an_escape_in_a_paste_adds_nothing():
    (paste,) = parse_chunks([b"\x1b[200~a\x1b", PAUSE, b"y\x1b[201~"])
    assert paste.text == "ay"


def parse_chunks(chunks):
    input_filter = InputFilter()
    filtered = b"".join(input_filter.feed(chunk, final=chunk == PAUSE) for chunk in chunks)
    return list(XTermParser().feed(filtered.decode()))


def test_unread_input_is_discarded_even_without_its_line_ending(monkeypatch):
    controller, terminal = os.openpty()
    with os.fdopen(controller, "r+b", buffering=0) as keyboard, os.fdopen(terminal, "rb", buffering=0) as stdin:
        monkeypatch.setattr(sys, "__stdin__", stdin)
        keyboard.write(b"y")
        assert keyboard.read(1) == b"y"  # The echo shows that the key has arrived.
        discard_unread_input()
        keyboard.write(b"j\n")
        assert stdin.read(10) == b"j\n"
