"""Lazily compiled regular expressions."""

import re

import pytest

from lockwarden.core.values.text.late_patterns import LazyPattern


def test_lazy_pattern_behaves_like_compiled_pattern() -> None:
    pattern, text = LazyPattern(r"([a-z])(\d+)"), "a1 b22"
    matched = pattern.match(text, 3)
    assert matched is not None
    assert matched.groups() == ("b", "22")
    assert pattern.fullmatch(text) is None
    searched = pattern.search("- c3")
    assert searched is not None
    assert searched[0] == "c3"
    assert [match[0] for match in pattern.finditer(text)] == ["a1", "b22"]
    assert pattern.sub(lambda match: match[2], text) == "1 22"
    assert LazyPattern(rb"(?i)x").sub(b"y", b"aX") == b"ay"
    assert LazyPattern("X", re.IGNORECASE).match("x") is not None


def test_pattern_is_compiled_on_first_use() -> None:
    broken = LazyPattern("(")
    with pytest.raises(re.error):
        broken.match("")
