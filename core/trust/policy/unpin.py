"""Remove a key's `signing_key` blocks and their reasons from a policy file, preserving all other lines."""

from collections.abc import Iterator, Sequence

from lockwarden.core.terraform.hcl.lexer import HclScanner, HclToken, HclTokenKind
from lockwarden.core.terraform.hcl.syntax import SyntaxProblem, decode_config_text
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.trust.policy.pin_comments import read_pin_comment
from lockwarden.core.values.errors import OwnFileEditError
from lockwarden.core.values.text.encoding import split_byte_order_mark


def without_signing_key(policy: Policy, fingerprint: str) -> bytes:
    """Return the policy's content without the key's pins. Raises OwnFileEditError if they share a line with others."""
    starts = {key.rule.line: key for key in policy.keys if key.fingerprint == fingerprint}
    items = list(_split_items(_scan(policy.data)))
    removed = [item for item in items if item[0].line in starts]
    kept_tokens = [token for item in items if item[0].line not in starts for token in item]

    mark, content = split_byte_order_mark(policy.data)
    lines = content.splitlines(keepends=True)
    for item in reversed(removed):
        first, last = item[0].line - 1, item[-1].line
        if comment := read_pin_comment(policy.data, starts[item[0].line]):
            first -= comment.line_count
        # Pinning adds a blank line before the block, so unpinning removes it.
        if first > 0 and not lines[first - 1].strip():
            first -= 1
        del lines[first:last]
    data = mark + b"".join(lines)

    pin_count = sum(key.fingerprint == fingerprint for key in policy.keys)
    if len(removed) != pin_count or not _has_tokens(data, kept_tokens):
        raise OwnFileEditError(
            f"cannot remove the pin from {policy.path} safely, because it shares a line with another rule or a comment",
            hint=f"delete the `signing_key` block on line {min(starts)} in your editor",
        )
    return data


def _scan(data: bytes) -> Iterator[HclToken]:
    scanner = HclScanner(decode_config_text(data).replace("\r\n", "\n"))
    while (token := scanner.next()).kind is not HclTokenKind.END:
        yield token


def _split_items(tokens: Iterator[HclToken]) -> Iterator[list[HclToken]]:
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


def _has_tokens(data: bytes, expected: Sequence[HclToken]) -> bool:
    try:
        return [token[:2] for token in _scan(data)] == [token[:2] for token in expected]
    except SyntaxProblem:
        return False  # A removed line started or ended a comment.
