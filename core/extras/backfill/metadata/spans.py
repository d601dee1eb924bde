"""Locate the byte offsets of target fields in a metadata file.

The input must be valid JSON. Files that parsers could interpret differently are rejected.
"""

import re
from collections.abc import Collection, Iterator
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.extras.backfill.metadata.canonical import FILE_KEYS, TARGET_KEYS, VERSION_KEYS
from lockwarden.core.values.errors import MetadataError

_TOKEN: Final = re.compile(rb'[ \t\n\r]*("(?>[^"\\]|\\.)*+"|[{}\[\],:]|[^ \t\n\r{}\[\],:"]+)', re.DOTALL)
"""Without the possessive `*+`, each character of a string would cost memory for backtracking."""


class Member(Struct, frozen=True, kw_only=True):
    """The byte offsets of a JSON object member."""

    before: int
    """The end of the preceding brace or comma."""
    start: int
    """The start of the name."""
    after_name: int
    value: int
    """The start of the value."""
    end: int


class TargetSpans(Struct, frozen=True, kw_only=True):
    """A target's members, by name."""

    line: int
    """The first line, counting from 1."""
    members: dict[str, Member]


class VersionSpans(Struct, frozen=True, kw_only=True):
    line: int
    targets: tuple[TargetSpans, ...]


def locate_metadata_spans(data: bytes, path: str) -> tuple[VersionSpans, ...]:
    """Locate the targets of each version, in file order.

    Raises MetadataError for duplicate or wrongly capitalised keys, because Go matches keys case-insensitively and uses
    the last one.
    """
    return _Scanner(data, path).scan_versions()


class _Scanner:
    def __init__(self, data: bytes, path: str) -> None:
        self._data = data
        self._path = path
        self._offset = 0
        self._start = 0
        """The offset of the last token read."""
        self._line, self._counted = 1, 0

    def scan_versions(self) -> tuple[VersionSpans, ...]:
        spans: list[VersionSpans] = []
        self._next()
        for name, member in self._iter_members(FILE_KEYS):
            if name == "versions":
                spans = [self._scan_version() for _ in self._iter_elements(member)]
            else:
                self._skip()
        return tuple(spans)

    def _scan_version(self) -> VersionSpans:
        line = self._get_line(self._start)
        targets: list[TargetSpans] = []
        for name, member in self._iter_members(VERSION_KEYS):
            if name == "targets":
                targets = [self._scan_target() for _ in self._iter_elements(member)]
            else:
                self._skip()
        return VersionSpans(line=line, targets=tuple(targets))

    def _scan_target(self) -> TargetSpans:
        line = self._get_line(self._start)
        members = {}
        for name, member in self._iter_members(TARGET_KEYS):
            self._skip()
            members[name] = msgspec.structs.replace(member, end=self._offset)
        return TargetSpans(line=line, members=members)

    def _iter_members(self, expected_keys: Collection[str]) -> Iterator[tuple[str, Member]]:
        """Yield the members of the current object, pausing after the first token of each value."""
        names: set[str] = set()
        while True:
            before = self._offset
            token = self._next()
            if token == b"}":
                return
            if token == b",":
                continue
            name = str(msgspec.json.decode(token))
            start, after = self._start, self._offset
            folded = name.casefold()  # matches Go, which folds U+017F to "s"
            ambiguity = f"JSON key “{name[:80]}” appears twice in one object" if folded in names else ""
            if not ambiguity and folded in expected_keys and name not in expected_keys:
                ambiguity = f"JSON key “{name[:80]}” is read as “{folded}” by the registry's case-insensitive tools"
            if ambiguity:
                raise MetadataError(
                    f"{self._path}:{self._get_line(start)}: {ambiguity}",
                    hint="rename or remove the ambiguous JSON key. The file was not modified",
                )
            names.add(folded)
            self._next()
            self._next()
            yield name, Member(before=before, start=start, after_name=after, value=self._start, end=self._offset)

    def _iter_elements(self, member: Member) -> Iterator[None]:
        """Pause at the first token of each array element. `null` has no elements."""
        if self._data[member.value : member.end] != b"[":
            return
        while (token := self._next()) != b"]":
            if token != b",":
                yield

    def _skip(self) -> None:
        """Skip the rest of the current value."""
        depth = 0
        token = self._data[self._start : self._offset]
        while True:
            depth += (token in {b"{", b"["}) - (token in {b"}", b"]"})
            if depth == 0:
                return
            token = self._next()

    def _next(self) -> bytes:
        match = _TOKEN.match(self._data, self._offset)
        if match is None:
            raise MetadataError(f"{self._path}: unexpected end of file")
        self._start, self._offset = match.span(1)
        return match[1]

    def _get_line(self, offset: int) -> int:
        """Return the line number at `offset`. Offsets must not decrease between calls."""
        self._line += self._data.count(b"\n", self._counted, offset)
        self._counted = offset
        return self._line
