"""Find the top-level blocks of a policy file by their tokens, for the edits that change an existing block."""

from collections.abc import Iterator, Sequence

from lockwarden.core.terraform.hcl.lexer import HclScanner, HclToken, HclTokenKind
from lockwarden.core.terraform.hcl.syntax import SyntaxProblem, decode_config_text


def scan(data: bytes) -> Iterator[HclToken]:
    scanner = HclScanner(decode_config_text(data).replace("\r\n", "\n"))
    while (token := scanner.next()).kind is not HclTokenKind.END:
        yield token


def split_items(tokens: Iterator[HclToken]) -> Iterator[list[HclToken]]:
    """Yield the tokens of each top-level block or argument."""
    item: list[HclToken] = []
    depth = 0
    for token in tokens:
        is_mark = token.kind is HclTokenKind.MARK
        follows_assignment = bool(item) and item[-1][:2] == (HclTokenKind.MARK, "=")
        item.append(token)
        if is_mark and token.value in "{[":
            depth += 1
        elif is_mark and token.value in "}]":
            depth -= 1
        ends_item = follows_assignment or (is_mark and token.value != "=")
        if depth == 0 and ends_item:
            yield item
            item = []


def has_tokens(data: bytes, expected: Sequence[HclToken]) -> bool:
    try:
        return [token[:2] for token in scan(data)] == [token[:2] for token in expected]
    except SyntaxProblem:
        return False  # A removed line started or ended a comment.
