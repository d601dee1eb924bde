"""Splits text with Git conflict markers into its two sides, without parsing HCL.

A marker is a run of at least seven characters at the start of a line, and all markers of a conflict have the same
length. The base section may contain longer markers from earlier merges. Sections are identified by position, never by
label.
"""

import re
from typing import Final

from msgspec import Struct

_MARKER: Final = re.compile(r"(?P<run><{7,}|\|{7,}|={7,}|>{7,})(?:[ \t](?P<label>[^\r\n]*))?\r?\n?\Z")
_JUJUTSU_MARKER: Final = re.compile(r"(?:%{7,}|\+{7,})\s")
_OURS, _BASE, _THEIRS, _END = "<", "|", "=", ">"


class BrokenMarkersError(Exception):
    """The conflict markers are malformed, so lines cannot be assigned to a side."""

    def __init__(self, line: int, reason: str) -> None:
        super().__init__(reason)
        self.line = line
        self.reason = reason


class JujutsuMarkersError(BrokenMarkersError):
    """The conflict is in Jujutsu's `diff` or `snapshot` style."""


class Hunk(Struct, frozen=True, kw_only=True):
    """A conflict: the line numbers of its outer markers and their labels."""

    first: int
    last: int
    ours: str
    theirs: str
    has_base: bool = False
    """Whether the conflict includes the merge base, as in the diff3 and zdiff3 styles."""


class SideText(Struct, frozen=True, kw_only=True):
    """One side's version of the whole file."""

    text: str
    lines: tuple[int, ...]
    """The line number in the conflicted file of each line in `text`."""

    def get_original_line(self, line: int) -> int:
        """Map a line of `text` to the conflicted file, clamping to the last line."""
        return self.lines[min(line, len(self.lines)) - 1] if self.lines else 1


class SplitText(Struct, frozen=True, kw_only=True):
    """Both sides of a conflicted file, without the base."""

    ours: SideText
    theirs: SideText
    hunks: tuple[Hunk, ...]
    markers: frozenset[int]


def split_conflict(text: str) -> SplitText | None:
    """Return both sides of the text, or None if it has no conflict.

    Raises BrokenMarkersError for incomplete, nested or misordered markers, which could misattribute or lose lines.
    """
    splitter = _Splitter()
    for number, line in enumerate(_split_lines(text), 1):
        splitter.feed(number, line)
    return splitter.finish()


def _split_lines(text: str) -> list[str]:
    lines = text.split("\n")
    last = lines.pop()
    return [*(f"{line}\n" for line in lines), *([last] if last else [])]


class _Splitter:
    """A state machine that assigns each line to a side."""

    def __init__(self) -> None:
        self._section = ""
        """The marker character that opened the current section. Empty outside a conflict."""
        self._marker_size = 0
        self._first_line = 0
        self._ours_label = ""
        self._has_base = False
        self._ours: list[tuple[int, str]] = []
        self._theirs: list[tuple[int, str]] = []
        self._hunks: list[Hunk] = []
        self._markers: set[int] = set()

    def feed(self, number: int, line: str) -> None:
        """Process the next line. Raises BrokenMarkersError."""
        starts_conflict = self._section == _OURS and number == self._first_line + 1
        if starts_conflict and _JUJUTSU_MARKER.match(line):
            raise JujutsuMarkersError(
                number, "the conflict markers are in Jujutsu's style, which Lockwarden cannot read"
            )
        match = _MARKER.match(line)
        if match is None or not self._is_marker(match["run"]):
            self._append_line(number, line)
            return
        marker, size, label = match["run"][0], len(match["run"]), match["label"] or ""
        self._markers.add(number)
        if not self._section:
            self._open(number, marker, size, label)
        elif size != self._marker_size:
            raise BrokenMarkersError(number, "this conflict marker is not the same length as the opening `<<<<<<<`")
        elif marker == _OURS:
            raise BrokenMarkersError(number, "a merge conflict starts inside another conflict")
        elif marker == _END:
            self._close(number, label)
        else:
            self._start_section(number, marker)

    def _is_marker(self, run: str) -> bool:
        """Check for a marker. In a base section, runs of another length belong to earlier merges."""
        if not self._section:
            return run[0] in {_OURS, _END}
        return self._section != _BASE or len(run) == self._marker_size

    def _append_line(self, number: int, line: str) -> None:
        if self._section in {"", _OURS}:
            self._ours.append((number, line))
        if self._section in {"", _THEIRS}:
            self._theirs.append((number, line))

    def _open(self, number: int, marker: str, size: int, label: str) -> None:
        if marker == _END:
            raise BrokenMarkersError(number, "`>>>>>>>` has no matching `<<<<<<<`")
        self._section, self._marker_size, self._first_line, self._ours_label, self._has_base = (
            marker,
            size,
            number,
            label,
            False,
        )

    def _start_section(self, number: int, marker: str) -> None:
        if self._section == _THEIRS:
            raise BrokenMarkersError(number, "expected `>>>>>>>` as the next marker after `=======`")
        if marker == _BASE and self._section == _BASE:
            raise BrokenMarkersError(number, "duplicate `|||||||` marker")
        self._section = marker
        self._has_base = self._has_base or marker == _BASE

    def _close(self, number: int, label: str) -> None:
        if self._section != _THEIRS:
            raise BrokenMarkersError(number, "missing `=======` before `>>>>>>>`")
        self._hunks.append(
            Hunk(first=self._first_line, last=number, ours=self._ours_label, theirs=label, has_base=self._has_base)
        )
        self._section = ""

    def finish(self) -> SplitText | None:
        """Return both sides. Raises BrokenMarkersError for an unterminated conflict."""
        if self._section:
            raise BrokenMarkersError(self._first_line, "`<<<<<<<` has no matching `>>>>>>>`")
        if not self._hunks:
            return None
        return SplitText(
            ours=_build_side(self._ours),
            theirs=_build_side(self._theirs),
            hunks=tuple(self._hunks),
            markers=frozenset(self._markers),
        )


def _build_side(lines: list[tuple[int, str]]) -> SideText:
    return SideText(text="".join(line for _, line in lines), lines=tuple(number for number, _ in lines))
