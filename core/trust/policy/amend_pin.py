"""Add a reason or a key file to existing `signing_key` blocks, preserving all other lines."""

from collections.abc import Collection, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.terraform.hcl.lexer import HclToken, HclTokenKind
from lockwarden.core.terraform.hcl.writing import quote_hcl_string
from lockwarden.core.trust.policy.items import has_tokens, scan, split_items
from lockwarden.core.trust.policy.model import GpgKeyFile, Policy, TrustedKey, name_key_file
from lockwarden.core.trust.policy.pin_comments import PinComment, format_pin_comment, read_pin_comment
from lockwarden.core.values.errors import OwnFileEditError
from lockwarden.core.values.text.encoding import split_byte_order_mark
from lockwarden.core.values.text.line_ends import choose_line_end

_PUBLIC_KEY: Final = "public_key"
_SETTING_TOKENS: Final = 3
"""A name, `=` and a string."""


def amend_pins(
    policy: Policy,
    pins: Collection[TrustedKey],
    *,
    comment: PinComment | None = None,
    key_file: GpgKeyFile | None = None,
) -> Policy:
    """Replace the reason or the `public_key` of some of the policy's pins. The result keeps the old line numbers.

    Raises OwnFileEditError if a block does not have each setting on a line of its own.
    """
    data = policy.data
    # An edit moves the lines below it.
    for pin in sorted(pins, key=lambda pin: pin.rule.line, reverse=True):
        if key_file is not None:
            data = _set_public_key(data, pin)
        if comment is not None:
            data = _set_comment(data, pin, comment)
    keys = (key.with_key_file(key_file) if key_file is not None and key in pins else key for key in policy.keys)
    return replace(policy, data=data, keys=tuple(keys))


def _set_public_key(data: bytes, pin: TrustedKey) -> bytes:
    items = list(split_items(scan(data)))
    block = next(item for item in items if item[0].line == pin.rule.line)
    path = name_key_file(pin.fingerprint)
    setting = f"  {_PUBLIC_KEY} = {quote_hcl_string(path)}\n"

    # A new setting goes above the closing brace.
    start = end = len(block) - 1
    first = last = block[-1].line - 1
    for index, token in enumerate(block):
        if token[:2] == (HclTokenKind.NAME, _PUBLIC_KEY):
            if block[index + _SETTING_TOKENS - 1].value == path:
                return data
            start, end = index, index + _SETTING_TOKENS
            first, last = token.line - 1, token.line

    edited_block = [*block[:start], *scan(setting.encode()), *block[end:]]
    expected = [token for item in items for token in (edited_block if item is block else item)]
    return _require_tokens(_replace_lines(data, first, last, setting), expected, pin)


def _set_comment(data: bytes, pin: TrustedKey, comment: PinComment) -> bytes:
    first = last = pin.rule.line - 1
    if earlier := read_pin_comment(data, pin):
        first -= earlier.line_count
    return _require_tokens(_replace_lines(data, first, last, format_pin_comment(comment)), list(scan(data)), pin)


def _replace_lines(data: bytes, first: int, last: int, text: str) -> bytes:
    mark, content = split_byte_order_mark(data)
    lines = content.splitlines(keepends=True)
    lines[first:last] = [text.replace("\n", choose_line_end(data)).encode()]
    return mark + b"".join(lines)


def _require_tokens(data: bytes, expected: Sequence[HclToken], pin: TrustedKey) -> bytes:
    if not has_tokens(data, expected):
        raise OwnFileEditError(
            f"cannot edit the pin in {pin.rule} safely, because of the layout of its block",
            hint="put each setting and the closing brace on a line of its own, then try again",
        )
    return data
