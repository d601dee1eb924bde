"""SVG screenshots stay aligned in viewers that drop leading spaces."""

import pytest

from screenshots import fix_indentation


@pytest.mark.parametrize("first", ["hashes", "&quot;zh:00", "&lt;none&gt;", "&amp;c"])
def test_leading_spaces_become_an_offset(first: str) -> None:
    before = f'<text x="12.2" y="20" textLength="122" clip-path="url(#a)">&#160;&#160;&#160;{first}</text>'

    assert fix_indentation(before) == f'<text x="48.8" y="20" textLength="85.4" clip-path="url(#a)">{first}</text>'


def test_blank_text_is_unchanged() -> None:
    blanks = '<text x="0" y="20" textLength="24.4">&#160;&#160;</text>'

    assert fix_indentation(blanks) == blanks
