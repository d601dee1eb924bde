"""Name roots, and shorten the names without making two of them look alike."""

from collections import defaultdict
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Final

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.tui.render.text import measure_width, shorten, shorten_middle

_ELLIPSIS: Final = "…"
_MIN_DISTINCT_WIDTH: Final = 6


def name_root(lock_file: Path) -> str:
    """Return the directory of a lock file that has the default name, and otherwise the whole path."""
    directory, _, name = str(lock_file).rpartition("/")
    if name != LOCK_FILE_NAME:
        return str(lock_file)
    return directory or "./"


class RootNames:
    """Shortens the name of one root so that it differs from those of all others."""

    def __init__(self, lock_files: Sequence[Path]) -> None:
        self.lock_files = lock_files
        self._by_width: dict[int, dict[Path, str]] = {}

    def shorten(self, lock_file: Path, width: int) -> str:
        name = name_root(lock_file)
        if measure_width(name) <= width or width < _MIN_DISTINCT_WIDTH:
            return shorten_middle(name, width)
        if width not in self._by_width:
            names = shorten_distinctly([name_root(path) for path in self.lock_files], width)
            self._by_width[width] = dict(zip(self.lock_files, names, strict=True))
        return self._by_width[width][lock_file]


def shorten_distinctly(names: Sequence[str], width: int) -> list[str]:
    """Truncate names to `width` cells, keeping different names distinct where possible."""
    escaped = {name: escape_controls(name) for name in dict.fromkeys(names)}
    shortened = _truncate_names(tuple(dict.fromkeys(escaped.values())), width)
    used: set[str] = set()
    labels: dict[str, str] = {}
    for name in escaped.values():
        if name not in labels:
            labels[name] = _make_unique(shortened[name], used, width)
            used.add(labels[name])
    return [labels[escaped[name]] for name in names]


def _truncate_names(names: Sequence[str], width: int) -> dict[str, str]:
    """Truncate each name in the middle, recursively dropping the common prefix of names that collide."""
    collisions: defaultdict[str, list[str]] = defaultdict(list)
    for name in names:
        collisions[shorten_middle(name, width)].append(name)
    shortened: dict[str, str] = {}
    for text, group in collisions.items():
        if len(group) == 1:
            shortened[group[0]] = text
            continue
        prefix = _find_common_prefix(group)
        start = _find_suffix_start(prefix, width)
        if start <= len(_ELLIPSIS):
            shortened.update(dict.fromkeys(group, text))
            continue
        suffixes = {full_name: f"{_ELLIPSIS}{full_name[start:]}" for full_name in group}
        end_truncated = {full_name: shorten(suffix, width) for full_name, suffix in suffixes.items()}
        if _prefers_end_truncation(
            end_truncated.values(), [shorten_middle(suffix, width) for suffix in suffixes.values()]
        ):
            shortened.update(end_truncated)
            continue
        short_suffixes = _truncate_names(tuple(suffixes.values()), width)
        shortened.update({full_name: short_suffixes[suffix] for full_name, suffix in suffixes.items()})
    return shortened


def _find_common_prefix(names: Sequence[str]) -> str:
    # Every other name sorts between these two, so it shares their prefix.
    prefix, last = min(names), max(names)
    while not last.startswith(prefix):
        prefix = prefix[:-1]
    return prefix


def _prefers_end_truncation(ends: Collection[str], middles: Collection[str]) -> bool:
    """Return True if truncating at the end keeps the names distinct and truncating in the middle does not."""
    return len(set(middles)) < len(middles) and len(set(ends)) == len(ends)


def _find_suffix_start(prefix: str, width: int) -> int:
    """Return how much of the common prefix to drop, preferring a nearby directory boundary."""
    directory_start = prefix.rfind("/", 0, len(prefix)) + 1
    return directory_start if len(prefix) - directory_start < width // 4 else len(prefix)


def _make_unique(text: str, used: set[str], width: int) -> str:
    """Append a number to the text if it is already in use."""
    number, candidate = 1, text
    while candidate in used:
        number += 1
        suffix = f"~{number}"
        stem = text
        while stem and measure_width(stem) + len(suffix) > width:
            stem = stem[:-1]
        candidate = f"{stem}{suffix}"
    return candidate
