"""Remove a key's `signing_key` blocks and their reasons from a policy file, preserving all other lines."""

from lockwarden.core.trust.policy.items import has_tokens, scan, split_items
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.trust.policy.pin_comments import read_pin_comment
from lockwarden.core.values.errors import OwnFileEditError
from lockwarden.core.values.text.encoding import split_byte_order_mark


def without_signing_key(policy: Policy, fingerprint: str) -> bytes:
    """Return the policy's content without the key's pins. Raises OwnFileEditError if they share a line with others."""
    starts = {key.rule.line: key for key in policy.keys if key.fingerprint == fingerprint}
    items = list(split_items(scan(policy.data)))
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
    if len(removed) != pin_count or not has_tokens(data, kept_tokens):
        raise OwnFileEditError(
            f"cannot remove the pin from {policy.path} safely, because it shares a line with another rule or a comment",
            hint=f"delete the `signing_key` block on line {min(starts)} in your editor",
        )
    return data
