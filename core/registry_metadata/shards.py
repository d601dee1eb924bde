"""Split a backfill across machines by package key."""

from msgspec import Struct

from lockwarden.core.values.errors import InputError


class Shard(Struct, frozen=True):
    """A deterministic partition of a backfill, numbered from 1."""

    number: int = 1
    total: int = 1

    def contains(self, key: str) -> bool:
        return int(key[:15], 16) % self.total == self.number - 1


def parse_shard(text: str) -> Shard:
    """Parse a shard such as `2/16`. Raises InputError."""
    number, slash, total = text.partition("/")
    if slash and number.isascii() and total.isascii() and number.isdigit() and total.isdigit() and len(total) < 6:
        shard = Shard(int(number), int(total))
        if 1 <= shard.number <= shard.total:
            return shard
    raise InputError(
        f"invalid `--shard` value “{text}”: expected NUMBER/TOTAL", hint="for four machines, use 1/4, 2/4, 3/4 and 4/4"
    )
