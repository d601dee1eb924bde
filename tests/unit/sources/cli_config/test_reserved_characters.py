"""The clients' HCL 1 scanner rejects a few characters wherever they appear."""

import pytest

from lockwarden.core.terraform.hcl.lexer import HclScanner, HclTokenKind, SyntaxProblem


@pytest.mark.parametrize("character", ["\0", "\ue123", "\udc80"], ids=ascii)
def test_reserved_character_in_a_comment_is_rejected(character: str) -> None:
    with pytest.raises(SyntaxProblem) as raised:
        HclScanner(f"a = 1\n# {character}\n")
    assert raised.value.line == 2


def test_other_non_ascii_text_is_accepted() -> None:
    assert HclScanner("# é\n").next().kind is HclTokenKind.END
