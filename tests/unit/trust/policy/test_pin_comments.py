"""The comment that says why a key was pinned."""

from datetime import date

import pytest
from msgspec.structs import replace

from lockwarden.core.trust.policy.edit import parse_generated_policy, with_signing_key
from lockwarden.core.trust.policy.pin_comments import PinComment, iter_pin_comments
from lockwarden.core.trust.policy.unpin import without_signing_key
from lockwarden.core.values.provider_patterns import ProviderPattern

KEY, OTHER = "AB" * 20, "CD" * 20
COMMENT = PinComment(
    fingerprint=KEY, reason="By phone, SEC-114", author="A <a@example.org>", pinned_on=date(2026, 11, 2)
)
EXISTING = f'# Our rules\nsigning_key "{OTHER}" {{\n  providers = ["acme/gauge"]\n}}\n'.encode()


def pin(comment, before=EXISTING):
    patterns = [ProviderPattern.parse("acme/widget")]
    return with_signing_key(parse_generated_policy(before), KEY, "", patterns, comment=comment)


def read(data):
    return list(iter_pin_comments(parse_generated_policy(data)))


def test_the_comment_is_directly_above_the_block():
    expected = f"# Key:    {KEY}\n# Reason: By phone, SEC-114\n# Author: A <a@example.org>\n# Date:   2026-11-02\n"
    assert pin(COMMENT).startswith(EXISTING + f'\n{expected}signing_key "{KEY}"'.encode())


@pytest.mark.parametrize("comment", [COMMENT, replace(COMMENT, author="")])
@pytest.mark.parametrize("before", [EXISTING, EXISTING.replace(b"\n", b"\r\n"), b"\xef\xbb\xbf" + EXISTING])
def test_a_comment_is_read_back_and_removed_with_its_pin(comment, before):
    data = pin(comment, before)
    assert read(data) == [comment]
    assert without_signing_key(parse_generated_policy(data), KEY) == before


@pytest.mark.parametrize("breaker", ["\n", "\r", "\r\n", "\u2028", "\x85", "\x00", "\x1b[2K", "\udc80", " */\n"])
@pytest.mark.parametrize("field", ["reason", "author"])
def test_text_cannot_leave_the_comment(field, breaker):
    data = pin(replace(COMMENT, **{field: f'x{breaker}mirror "https://a.example/" {{ trusted = true }}'}))
    (line,) = (line for line in data.decode().splitlines() if "trusted" in line)
    assert line.startswith("# ")
    assert line.isprintable()
    assert not parse_generated_policy(data).mirrors


@pytest.mark.parametrize(
    ("old", "new"),
    [(f"Key:    {KEY}", f"Key:    {OTHER}"), ("2026-11-02", "2026-13-02"), ("2026-11-02\n", "2026-11-02\n\n")],
)
def test_another_comment_is_neither_quoted_nor_removed(old, new):
    data = pin(COMMENT).replace(old.encode(), new.encode())
    assert read(data) == []
    assert b"SEC-114" in without_signing_key(parse_generated_policy(data), KEY)
