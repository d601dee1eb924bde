"""Text wrapping matches Textual, and no line exceeds the width."""

from hypothesis import given
from hypothesis import strategies as st
from textual.content import Content

from lockwarden.tui.render.prose import wrap_hanging

TEXTS = st.text(alphabet="ab.c   “→é漢\t", max_size=60) | st.text(alphabet="abc   “→", max_size=60)


@given(text=TEXTS, width=st.integers(2, 20), style=st.sampled_from(["", "bold"]))
def test_wrapping_matches_textual(text: str, width: int, style: str) -> None:
    body = Content.styled(text, style)
    wrapped = [body] if body.cell_length <= width and "\t" not in text else body.wrap(width)
    expected = [part for line in wrapped for part in _fold(line.rstrip(), width)]
    actual = list(wrap_hanging(Content(""), body, width))
    assert [content.plain for content in actual] == [content.plain for content in expected]
    assert all(content.is_same(other) for content, other in zip(actual, expected, strict=True))


def _fold(line: Content, width: int) -> list[Content]:
    return [line] if line.cell_length <= width else line.fold(width)
