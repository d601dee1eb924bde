"""Unpinning removes a key's blocks and no other byte."""

import pytest

from lockwarden.core.trust.policy.edit import parse_generated_policy, with_signing_key
from lockwarden.core.trust.policy.unpin import without_signing_key
from lockwarden.core.values.errors import OwnFileEditError
from lockwarden.core.values.provider_patterns import ProviderPattern

KEY, OTHER = "A" * 40, "B" * 40
REQUIRE = 'require {\n  providers = ["*/*/*"]\n  lock_file = true\n}\n'


def pin(fingerprint, provider="acme/widget"):
    return f'signing_key "{fingerprint}" {{\n  owner = "}} ]"\n  providers = [\n    "{provider}",\n  ]\n}}\n'


def unpin(text):
    return without_signing_key(parse_generated_policy(text.encode()), KEY).decode()


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
@pytest.mark.parametrize(
    ("before", "after"),
    [
        (pin(KEY), ""),
        (f"# Keys\n{pin(KEY)}{pin(OTHER)}", f"# Keys\n{pin(OTHER)}"),
        (f"{pin(OTHER)}\n{pin(KEY.lower())}\n{REQUIRE}", f"{pin(OTHER)}\n{REQUIRE}"),
        (f"{pin(KEY)}{REQUIRE}\n{pin(KEY, 'acme/gadget')}", REQUIRE),
        (f'{REQUIRE}signing_key "{KEY}" {{ providers = ["a/b"] }} # old', REQUIRE),
    ],
)
def test_only_the_blocks_of_the_key_are_removed(before, after, line_end):
    assert unpin(before.replace("\n", line_end)) == after.replace("\n", line_end)


def test_unpinning_undoes_pinning():
    policy = parse_generated_policy(REQUIRE.encode())
    pinned = with_signing_key(policy, KEY, "Acme", [ProviderPattern.parse("acme/widget")])

    assert unpin(pinned.decode()) == REQUIRE


@pytest.mark.parametrize(
    "text",
    [
        f"{pin(KEY).rstrip()} {pin(OTHER)}",
        f"{pin(OTHER).rstrip()} {pin(KEY)}",
        f'signing_key "{KEY}" {{ providers = ["a/b"] }} signing_key "{OTHER}" {{ providers = ["a/b"] }}\n',
        f"{pin(KEY).rstrip()} /* disabled:\n{pin(OTHER)}*/\n",
        f"{pin(KEY).rstrip()} /* disabled:\n{pin(OTHER)}# */\n",
    ],
)
def test_block_that_shares_a_line_is_refused(text):
    with pytest.raises(OwnFileEditError):
        unpin(text)


def test_byte_order_mark_stays_in_front():
    assert unpin(f"\ufeff{pin(KEY)}{REQUIRE}") == f"\ufeff{REQUIRE}"
