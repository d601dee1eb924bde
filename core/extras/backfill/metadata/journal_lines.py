"""The backfill journal format: one JSON line per processed package.

The journal is a backfill's only state, so the original files plus the journal reproduce the updated files.

A line has `h1_archive`, computed from the zip's entries, and `h1_dir`, computed from the unpacked files. They differ if
the zip lists directories as entries. Redirects are recorded without their query strings.
"""

import io
from collections.abc import Iterable, Mapping
from enum import StrEnum
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.extras.backfill.metadata.model import EMPTY_DIGEST, EMPTY_H1, Size, compute_package_key
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import MetadataError
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.json_depth import check_json_depth


class State(StrEnum):
    """The outcome of processing a package."""

    DONE = "done"
    CONFLICT = "conflict"
    """The checksum matches, but the metadata's existing `h1` or size does not."""
    CHANGED = "changed"
    """Checksum mismatch: the release was replaced, or the server returned an error page."""
    CORRUPT = "corrupt"
    """The checksum matches, but no `h1` can be computed from the archive."""
    MISSING = "missing"
    """HTTP 404 or 410."""
    FORBIDDEN = "forbidden"
    """HTTP 401 or 403."""
    TOO_LARGE = "too-large"
    """Exceeds one of Lockwarden's limits."""
    THROTTLED = "throttled"
    FAILED = "failed"
    """A possibly transient failure."""

    @property
    def is_final(self) -> bool:
        """Whether the package is retried only on request."""
        return self not in {State.THROTTLED, State.FAILED}

    @property
    def needs_attention(self) -> bool:
        return self in {State.CONFLICT, State.CHANGED, State.CORRUPT}


_VERIFIED_STATES: Final = (State.DONE, State.CONFLICT)
"""These results are permanent. For other states, the latest line wins."""


class Subject(Struct, frozen=True, order=True):
    """A provider version and platform that uses a package."""

    provider: str
    """`namespace/name`."""
    version: str
    platform: str


class JournalLine(Struct, frozen=True, kw_only=True):
    """The result and download details for one package."""

    key: str
    url: str
    """As listed in the metadata."""
    zh_expected: str
    state: State
    reason: str = ""
    """Explains a state other than DONE. May contain untrusted text."""
    zh: str = ""
    size: Size = 0
    """Bytes received, regardless of Content-Length."""
    h1_archive: str = ""
    """The value written to the metadata."""
    h1_dir: str = ""
    """The hash that `init` computes from the extracted package."""
    entries: int = 0
    unpacked: int = 0
    dir_entries: int = 0
    duplicates: int = 0
    oddities: tuple[str, ...] = ()
    redirects: tuple[str, ...] = ()
    final_host: str = ""
    status: int = 0
    content_type: str = ""
    etag: str = ""
    last_modified: str = ""
    started: str = ""
    finished: str = ""
    attempt: int = 0
    """The number of responses received in this run."""
    subjects: tuple[Subject, ...] = ()
    tool_version: str = ""
    run_id: str = ""
    worker: str = ""

    @property
    def has_evidence(self) -> bool:
        """Whether a download matched the expected checksum and was hashed."""
        return self.state in _VERIFIED_STATES

    @property
    def evidence(self) -> tuple[str, int, str, str]:
        """The values determined by the package's bytes."""
        return (self.zh, self.size, self.h1_archive, self.h1_dir)

    @property
    def validation_error(self) -> str:
        """Why the line is invalid, or an empty string."""
        if self.key != compute_package_key(self.url, self.zh_expected):
            return "the journal entry's `key` does not match its package URL and checksum"
        if not self.has_evidence:
            return ""
        if self.zh != self.zh_expected or not Hash(f"{ZH}:{self.zh}").usable or self.zh == EMPTY_DIGEST:
            return "the journal entry's package checksum is invalid or differs from the registry's `shasum`"
        if self.size <= 0 or not (self.h1_archive.startswith(f"{H1}:") and Hash(self.h1_archive).usable):
            return "the package's size or h1 hash is missing or invalid"
        return "the journal entry's h1 hash belongs to an empty package" if self.h1_archive == EMPTY_H1 else ""


def encode_journal_line(line: JournalLine) -> bytes:
    return msgspec.json.encode(line) + b"\n"


_DECODER: Final = msgspec.json.Decoder(JournalLine)
"""Created at import time: msgspec crashes if two threads race to decode a type for the first time."""


def strip_partial_line(data: bytes) -> bytes:
    """Drop the incomplete last line that a killed run may have left."""
    return data[: data.rfind(b"\n") + 1]


def read_journal(data: bytes, name: str) -> tuple[JournalLine, ...]:
    """Parse a journal, ignoring an incomplete last line. Raises MetadataError if any other line is corrupt."""
    lines = []
    for number, text in enumerate(io.BytesIO(strip_partial_line(data)), 1):
        try:
            check_json_depth(text)
            line = _DECODER.decode(text)
        except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError) as error:
            raise _build_corruption_error(name, number, f"cannot parse the line: {error}") from error
        if line.validation_error:
            raise _build_corruption_error(name, number, line.validation_error)
        lines.append(line)
    return tuple(lines)


def _build_corruption_error(name: str, number: int, reason: str) -> MetadataError:
    return MetadataError(
        f"{name}:{number}: corrupt journal entry: {reason}",
        hint="find out what corrupted the journal, then delete this line or pass a new file to `--journal`. "
        "Nothing was written",
    )


def merge_journals(journals: Mapping[str, Iterable[JournalLine]]) -> dict[str, JournalLine]:
    """Merge named journals into one line per package.

    Raises MetadataError if two lines have different results for the same checksum, since either could be wrong.
    """
    by_key: dict[str, tuple[str, JournalLine]] = {}
    by_checksum: dict[str, tuple[str, JournalLine]] = {}
    for name, lines in journals.items():
        for line in lines:
            if line.has_evidence:
                name_seen, seen = by_checksum.setdefault(line.zh, (name, line))
                if seen.evidence != line.evidence:
                    raise _build_conflict_error(name_seen, seen, name, line)
            name_before, before = by_key.get(line.key, ("", None))
            if before is None:
                by_key[line.key] = (name, line)
            elif not (before.has_evidence and line.has_evidence):
                by_key[line.key] = (name_before, before) if before.has_evidence else (name, line)
    return {key: line for key, (_, line) in by_key.items()}


def _build_conflict_error(name_before: str, before: JournalLine, name: str, line: JournalLine) -> MetadataError:
    subject = line.url if line.url == before.url else f"the identical packages at {before.url} and {line.url}"
    return MetadataError(
        f"the journals {name_before} and {name} have conflicting results for {subject}: "
        f"{_describe_result(before)}; {_describe_result(line)}",
        hint="hash the package on a third machine to see which journal is wrong, then delete that journal and "
        "rerun its backfill. Nothing was written",
    )


def _describe_result(line: JournalLine) -> str:
    worker = f" from worker {line.worker}" if line.worker else ""
    return f"{line.h1_archive} and {line.size} bytes{worker}, {line.finished or 'time unknown'}"
