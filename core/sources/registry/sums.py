"""Parse SHA256SUMS files and detect what Terraform and OpenTofu would reject.

Lockwarden accepts every unambiguous line, even with a byte order mark or a binary marker. Terraform and OpenTofu split
on newlines and then on Unicode whitespace. They crash on a blank line, discard the whole list if a line lacks 64 hex
digits and a name, and use the second field as the name, including any asterisk.
"""

import re
from collections import defaultdict
from functools import cached_property
from typing import Final

from msgspec import Struct

from lockwarden.core.values import Hash, ProblemCode
from lockwarden.core.values.errors import BadAnswerError, Stage
from lockwarden.core.values.go_json import looks_like_html
from lockwarden.core.values.hashes import ZH

MAX_BYTES: Final = 1024 * 1024
"""Real files are a few kilobytes. Terraform and OpenTofu have no limit."""
MAX_LINES: Final = 2_000
"""Real files have a few dozen lines."""

_DIGEST: Final = re.compile(rb"[0-9a-fA-F]{64}")
_HEXADECIMAL: Final = re.compile(rb"[0-9a-fA-F]+")
_BYTE_ORDER_MARK: Final = b"\xef\xbb\xbf"
_DIGITS: Final = 64
_WHITESPACE: Final = re.compile(
    rb"(?:[\t-\r ]|\xc2[\x85\xa0]|\xe1\x9a\x80|\xe2\x80[\x80-\x8a\xa8\xa9\xaf]|\xe2\x81\x9f|\xe3\x80\x80)+"
)
"""Go's whitespace characters, in UTF-8."""
_FIRST_LINES: Final = 20


class SumsLine(Struct, frozen=True, kw_only=True):
    """A valid checksum entry."""

    number: int
    """One-based."""
    hash: Hash
    """Lower-case, as Terraform records it."""
    file_name: str
    """Without a binary marker."""
    raw_name: str
    """The name including any binary marker, which is what Terraform compares."""

    @property
    def starred(self) -> bool:
        """Whether the name has a binary marker, which prevents Terraform from finding it."""
        return self.raw_name != self.file_name


class BadLine(Struct, frozen=True, kw_only=True):
    number: int
    reason: str
    """Phrased to follow "line N"."""
    raw_name: str = ""
    """The second field, if any. Terraform also matches names on malformed lines."""


class Sums(Struct, frozen=True, kw_only=True, dict=True):
    """A parsed SHA256SUMS file. It proves nothing until its signature is verified."""

    lines: tuple[SumsLine, ...]
    bad_lines: tuple[BadLine, ...] = ()
    blank_lines: tuple[int, ...] = ()
    byte_order_mark: bool = False
    lines_with_extra_fields: tuple[int, ...] = ()
    """Fields after the name are ignored."""
    web_page: bool = False
    """Whether the file has no entries and looks like HTML."""

    @cached_property
    def hashes(self) -> frozenset[Hash]:
        return frozenset(line.hash for line in self.lines)

    @cached_property
    def by_name(self) -> dict[str, frozenset[Hash]]:
        """The hashes listed for each file name."""
        hashes_by_name: defaultdict[str, set[Hash]] = defaultdict(set)
        for line in self.lines:
            hashes_by_name[line.file_name].add(line.hash)
        return {name: frozenset(hashes) for name, hashes in hashes_by_name.items()}

    @property
    def crash_line(self) -> int | None:
        """The blank line that crashes Terraform, unless it stops at an earlier malformed line."""
        if not self.blank_lines or self.byte_order_mark:
            return None
        first = self.blank_lines[0]
        return None if any(bad.number < first for bad in self.bad_lines) else first

    def find_client_line(self, file_name: str) -> SumsLine | BadLine | None:
        """Return the line that Terraform would use: the first whose second field equals `file_name`.

        The result is a BadLine if Terraform cannot parse its digest.
        """
        all_lines: tuple[SumsLine | BadLine, ...] = (*self.lines, *self.bad_lines)
        matches = [line for line in all_lines if line.raw_name == file_name]
        first = min(matches, key=lambda line: line.number, default=None)
        if first is not None and first.number == 1 and self.byte_order_mark:
            return BadLine(number=1, reason="starts with a byte order mark", raw_name=file_name)
        return first


def read_sums(document: bytes) -> Sums:
    """Parse a SHA256SUMS file, collecting malformed lines in `bad_lines`.

    Raises BadAnswerError only if it exceeds MAX_BYTES or MAX_LINES.
    """
    if len(document) > MAX_BYTES:
        raise _make_size_error(f"{len(document)} bytes; the limit is {MAX_BYTES}")
    has_bom = document.startswith(_BYTE_ORDER_MARK)
    raw_lines = document.removeprefix(_BYTE_ORDER_MARK).split(b"\n", MAX_LINES + 1)
    if len(raw_lines) > MAX_LINES + 1 or (len(raw_lines) == MAX_LINES + 1 and raw_lines[-1]):
        raise _make_size_error(f"more than {MAX_LINES} lines")
    if not raw_lines[-1]:
        raw_lines.pop()
    return _parse_lines(raw_lines, has_bom=has_bom)


def _parse_lines(raw_lines: list[bytes], *, has_bom: bool) -> Sums:
    lines: list[SumsLine] = []
    bad: list[BadLine] = []
    blank: list[int] = []
    extra: list[int] = []
    for number, raw_line in enumerate(raw_lines, start=1):
        fields = [field for field in _WHITESPACE.split(raw_line) if field]
        if not fields:
            blank.append(number)
        elif error := _find_line_error(fields):
            bad.append(BadLine(number=number, reason=error, raw_name=_decode(fields[1]) if len(fields) > 1 else ""))
        else:
            lines.append(_parse_line(number, fields))
            if len(fields) > 2:
                extra.append(number)
    return Sums(
        lines=tuple(lines),
        bad_lines=tuple(bad),
        blank_lines=tuple(blank),
        byte_order_mark=has_bom,
        lines_with_extra_fields=tuple(extra),
        web_page=not lines and looks_like_html(b"\n".join(raw_lines[:_FIRST_LINES])),
    )


def _find_line_error(fields: list[bytes]) -> str:
    digest = fields[0]
    if not _DIGEST.fullmatch(digest):
        if _HEXADECIMAL.fullmatch(digest) and len(fields) > 1:
            return f"has {len(digest)} hexadecimal digits instead of {_DIGITS}"
        return "does not start with a SHA-256 digest"
    return "has no file name" if len(fields) == 1 else ""


def _parse_line(number: int, fields: list[bytes]) -> SumsLine:
    has_separate_marker = fields[1] == b"*" and len(fields) > 2
    return SumsLine(
        number=number,
        hash=Hash(f"{ZH}:{fields[0].decode('ascii').lower()}"),
        file_name=_decode(fields[2] if has_separate_marker else fields[1].removeprefix(b"*") or fields[1]),
        raw_name=_decode(fields[1]),
    )


def _decode(field: bytes) -> str:
    return field.decode(errors="backslashreplace")


def _make_size_error(size: str) -> BadAnswerError:
    return BadAnswerError(
        f"SHA256SUMS is too large: {size}",
        stage=Stage.SUMS,
        code=ProblemCode.SUMS_TOO_LARGE,
        hint="ask the registry's administrator to check the SHA256SUMS file, which normally has one line per platform",
    )
