"""The lock file list widget."""

import os
from collections import defaultdict
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Final

from textual.content import Content
from textual.message import Message

from lockwarden.core.values.printable import escape_controls
from lockwarden.tui.files.file_lines import FileLineCache
from lockwarden.tui.render.file_status import NO_FILES, FileLine
from lockwarden.tui.render.files import Columns, abbreviate_lock_path, choose_file_columns, render_file_line
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.text import measure_width, shorten, shorten_middle
from lockwarden.tui.state.files import Files
from lockwarden.tui.widgets.line_list import LineList
from lockwarden.tui.widgets.titles import retitle

_ELLIPSIS: Final = "…"


class FileList(LineList[Path]):
    """One row per lock file, keyed by path."""

    class FileChosen(Message):
        """The user moved to a file. `opened` is true if they asked to open its review."""

        def __init__(self, path: Path, *, opened: bool) -> None:
            super().__init__()
            self.path = path
            self.opened = opened

    def __init__(self, lines: FileLineCache) -> None:
        super().__init__(id="files")
        self._files = Files()
        self._max_path_width = 0
        self._lines = lines
        self._summary = NO_FILES
        self._names: dict[int, dict[Path, str]] = {}
        """Truncated paths, keyed by column width."""
        self._row_cache: dict[Path, tuple[FileLine, Columns, int, Content]] = {}
        """Each file's last rendered row, with its inputs."""

    def show(self, files: Files) -> None:
        if files.sessions.keys() != self._files.sessions.keys():
            self._max_path_width = max(
                (measure_width(abbreviate_lock_path(path)) for path in files.sessions), default=0
            )
            self._names = {}
        self._files = files
        self._summary = self._lines.get_summary(files)
        listed = files.listed
        is_filtered = len(listed) < len(files.sessions)
        title = f"Lock files: {len(listed):,} of {len(files.sessions):,}" if is_filtered else "Lock files"
        subtitle = (
            expand_keys("no matches, ⟨files back⟩ to clear the filter") if files.path_terms and not listed else ""
        )
        retitle(self, Content(title), Content(subtitle))
        self.show_entries(listed, files.current if files.current in listed else None)

    @property
    def entry_height(self) -> int:
        return 1

    def render_entry(self, key: Path, width: int) -> Content:
        line = self._lines.get_line(self._files, key)
        columns = choose_file_columns(
            width, self._max_path_width, self._summary, self._lines.get_counts_width(self._files)
        )
        cached = self._row_cache.get(key)
        if cached is None or cached[0] is not line or cached[1:3] != (columns, width):
            content = render_file_line(line, columns, width, self._shorten_path(key, columns.path)).truncate(
                width, ellipsis=True
            )
            self._row_cache[key] = cached = (line, columns, width, content)
        return cached[3]

    def _shorten_path(self, key: Path, available: int) -> str:
        """Return the path truncated to the column width, distinct from all other paths."""
        if available not in self._names:
            paths = tuple(self._files.sessions)
            self._names = {
                available: dict(
                    zip(
                        paths,
                        shorten_distinctly([abbreviate_lock_path(path) for path in paths], available),
                        strict=True,
                    )
                )
            }
        return self._names[available][key]

    def post_selection(self, key: Path, *, opened: bool) -> None:
        self.post_message(self.FileChosen(key, opened=opened))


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
        prefix = os.path.commonprefix(group)  # noqa: RUF071 - a character prefix is intended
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
