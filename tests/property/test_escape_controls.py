"""Property tests for escaping control, invisible and bidirectional characters in untrusted text."""

import unicodedata

from hypothesis import given
from hypothesis import strategies as st

from lockwarden.tui.render.text import escape_controls, render_plain, shorten, shorten_hash

ANY = st.text(st.characters(), max_size=60)
_UNSAFE_CATEGORIES = {"Cc", "Cf", "Cs", "Co", "Cn", "Zl", "Zp"}


@given(ANY)
def test_escaped_text_is_printable(value: str) -> None:
    for char in escape_controls(value):
        assert char.isprintable()
        assert unicodedata.category(char) not in _UNSAFE_CATEGORIES


@given(ANY)
def test_escaping_is_idempotent(value: str) -> None:
    assert escape_controls(escape_controls(value)) == escape_controls(value)


@given(ANY)
def test_invisible_character_is_not_dropped(value: str) -> None:
    assert escape_controls(f"{value}\u202e") != escape_controls(value)


@given(ANY, st.integers(min_value=0, max_value=80))
def test_renderers_escape_controls_and_ignore_markup(value: str, width: int) -> None:
    assert render_plain(value).plain == escape_controls(value)
    for shortened in (shorten(value, width), shorten_hash(value, width)):
        assert all(char.isprintable() for char in shortened)
