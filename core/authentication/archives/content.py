"""Streaming decompression and hashing of zip members, without writing to disk.

A member that Go's archive/zip rejects is rejected here too, because Terraform cannot compute an `h1` for it either.
"""

import hashlib
import os
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from itertools import islice
from typing import Final

from isal import igzip_lib, isal_zlib

from lockwarden.core.authentication.archives.directory import DEFLATED, ArchiveMember
from lockwarden.core.authentication.archives.layout import LocatedMember, descriptor_crc
from lockwarden.core.authentication.archives.oddities import AnomalyLog, OddityCode, format_member_name

_READ_SIZE: Final = 256 * 1024
_MAX_OUTPUT_SIZE: Final = 1024 * 1024
_INLINE_CHUNKS: Final = 32
"""Content with no more chunks than this is not worth a second thread."""
_MAX_PENDING_CHUNKS: Final = 2
_MIB: Final = 1024 * 1024


class MemberError(Exception):
    """A member's content cannot be read."""

    def __init__(self, code: OddityCode, message: str) -> None:
        super().__init__(message)
        self.code = code
        self.message = message


class ReadingStoppedError(Exception):
    """The caller cancelled the read."""


@dataclass(slots=True, kw_only=True)
class UnpackBudget:
    """Decompression limits for one archive, applied to the actual output rather than the declared sizes."""

    max_size: int
    """Maximum total size of all members, in bytes."""
    max_ratio: int
    """Maximum compression ratio, enforced once the output exceeds `ratio_floor` bytes."""
    ratio_floor: int
    stop: Callable[[], bool]
    consumed: int = 0
    produced: int = 0

    def spend(self, produced: int) -> None:
        """Count decompressed bytes. Raises MemberError over a limit and ReadingStoppedError if cancelled."""
        self.produced += produced
        if self.produced > self.max_size:
            raise MemberError(
                OddityCode.TOO_LARGE, f"the archive exceeds the unpacked size limit of {self.max_size // _MIB} MiB"
            )
        if self.produced > self.ratio_floor and self.produced > self.max_ratio * self.consumed:
            raise MemberError(
                OddityCode.RATIO,
                f"the archive unpacks to more than {self.max_ratio} times its size and may be a zip bomb",
            )
        if self.stop():
            raise ReadingStoppedError


@dataclass(frozen=True, slots=True, kw_only=True)
class HashedRange:
    """The content of a byte range that holds exactly one deflate stream."""

    digest: bytes
    size: int
    crc: int


HashedRanges = Mapping[tuple[int, int], HashedRange]
"""Keyed by the start and end offsets in the archive."""


def hash_member(
    file: int, placed: LocatedMember, budget: UnpackBudget, log: AnomalyLog, prehashed: HashedRanges | None = None
) -> bytes:
    """Return the SHA-256 digest of a member's content. Raises the same errors as `read_member`."""
    member = placed.member
    known = (prehashed or {}).get((placed.data_start, placed.data_end))
    if known is None or member.method != DEFLATED or member.size != known.size or member.has_trailing_slash:
        return hash_chunks(read_member(file, placed, budget, log))
    budget.consumed += member.compressed_size
    budget.spend(known.size)
    _check_crc(file, placed, known.crc, log)
    return known.digest


def hash_chunks(chunks: Iterator[bytes]) -> bytes:
    """Return the SHA-256 digest. For large content, a second thread hashes each chunk while the next is produced."""
    digest = hashlib.sha256()
    for chunk in islice(chunks, _INLINE_CHUNKS):
        digest.update(chunk)
    with ThreadPoolExecutor(max_workers=1) as hasher:
        pending: deque[Future[None]] = deque()
        for chunk in chunks:
            pending.append(hasher.submit(digest.update, chunk))
            if len(pending) > _MAX_PENDING_CHUNKS:
                pending.popleft().result()
        for update in pending:
            update.result()
    return digest.digest()


def read_member(file: int, placed: LocatedMember, budget: UnpackBudget, log: AnomalyLog) -> Iterator[bytes]:
    """Yield the content of a stored or deflated member. Its size and CRC are verified after the last chunk.

    Raises MemberError if the content does not match the headers, and ReadingStoppedError if cancelled.
    """
    member = placed.member
    if member.has_trailing_slash:
        if member.size:
            raise MemberError(
                OddityCode.FOLDER_WITH_CONTENT,
                f"archive entry “{format_member_name(member.name)}” is a directory but contains file data",
            )
        return
    crc = 0
    size = 0
    chunks = _inflate(file, placed, budget, log) if member.method == DEFLATED else _read_raw(file, placed, budget)
    for chunk in chunks:
        size += len(chunk)
        budget.spend(len(chunk))
        if size > member.size:
            break
        crc = isal_zlib.crc32(chunk, crc)
        yield chunk
    if size != member.size:
        raise MemberError(
            OddityCode.WRONG_SIZE,
            f"“{format_member_name(member.name)}” does not unpack to the size that the archive declares",
        )
    _check_crc(file, placed, crc, log)


def _read_raw(file: int, placed: LocatedMember, budget: UnpackBudget) -> Iterator[bytes]:
    offset = placed.data_start
    while offset < placed.data_end:
        chunk = os.pread(file, min(_READ_SIZE, placed.data_end - offset), offset)
        if not chunk:
            return
        offset += len(chunk)
        budget.consumed += len(chunk)
        yield chunk


def _inflate(file: int, placed: LocatedMember, budget: UnpackBudget, log: AnomalyLog) -> Iterator[bytes]:
    decompressor = isal_zlib.decompressobj(wbits=-15)
    source = _read_raw(file, placed, budget)
    pending = b""
    ended = False
    while not decompressor.eof:
        if not pending and not ended:
            pending = next(source, b"")
            ended = not pending
        try:
            chunk = decompressor.decompress(pending, _MAX_OUTPUT_SIZE)
        except igzip_lib.IsalError as error:  # type: ignore[misc]  # its stub declares an instance
            raise _build_corruption_error(placed.member) from error
        pending = decompressor.unconsumed_tail
        if chunk:
            yield chunk
        elif ended:
            raise _build_corruption_error(placed.member)
    if decompressor.unused_data or next(source, b""):
        log.add(
            OddityCode.UNUSED_DATA,
            "the archive has unexpected data after the compressed contents of "
            f"“{format_member_name(placed.member.name)}”",
        )


def _build_corruption_error(member: ArchiveMember) -> MemberError:
    return MemberError(OddityCode.WRONG_DATA, f"the compressed data of “{format_member_name(member.name)}” is corrupt")


def _check_crc(file: int, placed: LocatedMember, crc: int, log: AnomalyLog) -> None:
    """Verify the CRC as Go does: a zero CRC is ignored unless the member has a data descriptor."""
    member = placed.member
    if member.has_descriptor:
        if descriptor_crc(file, placed.data_end) != member.crc or crc != member.crc:
            raise MemberError(
                OddityCode.CHECKSUM,
                f"archive entry “{format_member_name(member.name)}” is corrupt (CRC checksum mismatch)",
            )
    elif member.crc == 0 and crc != 0:
        log.add(
            OddityCode.MISSING_CHECKSUM,
            f"archive entry “{format_member_name(member.name)}” has no CRC checksum to detect corruption",
        )
    elif crc != member.crc:
        raise MemberError(
            OddityCode.CHECKSUM, f"archive entry “{format_member_name(member.name)}” is corrupt (CRC checksum mismatch)"
        )
