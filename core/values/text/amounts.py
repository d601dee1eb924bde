"""Formats counts and sizes for display."""

from collections.abc import Iterable


def format_count(number: int, one: str, many: str = "") -> str:
    """Format a number with a singular or plural noun: `1 hash`, `2 hashes`."""
    return f"{number:,} {one if number == 1 else many or one + 's'}"


def format_seconds(seconds: float) -> str:
    return "1 second" if seconds == 1 else f"{seconds:g} seconds"


def summarize_names(names: Iterable[object], limit: int | None) -> str:
    """Join the first `limit` names and append the number omitted."""
    texts = list(map(str, names))
    listed = texts[:limit]
    return ", ".join(listed) + (f" and {len(texts) - len(listed)} more" if len(listed) < len(texts) else "")


def format_size(size: int) -> str:
    """Format a byte count in decimal units."""
    if size < 1000:
        return f"{size} B"
    amount = float(size)
    for unit in ("kB", "MB"):
        amount /= 1000
        if amount < 1000:
            return f"{amount:.1f} {unit}"
    return f"{amount / 1000:.1f} GB"
