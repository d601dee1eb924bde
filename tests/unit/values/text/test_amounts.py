"""Formatting of counts and sizes."""

from builders.tables import table

from lockwarden.core.values.text.amounts import format_count, format_size


@table(
    ("number", "singular", "plural", "expected"),
    [
        (1, "hash", "hashes", "1 hash"),
        (2, "hash", "hashes", "2 hashes"),
        (0, "key", "", "0 keys"),
        (1234, "key", "", "1,234 keys"),
    ],
)
def test_format_count_pluralizes(number: int, singular: str, plural: str, expected: str) -> None:
    assert format_count(number, singular, plural) == expected


@table(
    ("size", "expected"),
    [
        (0, "0 B"),
        (999, "999 B"),
        (1000, "1.0 kB"),
        (31_204_118, "31.2 MB"),
        (5_000_000_000, "5.0 GB"),
        (10**13, "10000.0 GB"),
    ],
)
def test_format_size_uses_decimal_units(size: int, expected: str) -> None:
    assert format_size(size) == expected
