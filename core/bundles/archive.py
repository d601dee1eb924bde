"""The bundle file format: a tar archive with a JSON record and server responses named by digest.

The encoding is canonical, and a bundle is accepted only if re-encoding it gives the same bytes. This rules out hidden
content and differences between parsers.
"""

from __future__ import annotations

import hashlib
import io
import re
from collections.abc import Iterable, Mapping
from typing import Final

import msgspec

from lockwarden.core.archives.tar import MemberKind, members_of
from lockwarden.core.bundles.model import Bundle, BundleRecord
from lockwarden.core.values.errors import ArchiveError, InputError

MAX_SIZE: Final = 64 * 1024 * 1024
"""Maximum bundle size in bytes. A lock file with thirty providers needs a few megabytes."""
MAX_DOCUMENTS: Final = 20_000
MAX_RECORD: Final = 16 * 1024 * 1024
_RECORD: Final = "evidence.json"
_FOLDER: Final = "documents/"
_BLOCK: Final = 512
_END: Final = bytes(2 * _BLOCK)
_DOCUMENT: Final = re.compile(r"documents/[0-9a-f]{64}\Z")
_HINT: Final = "recreate the bundle with `lockwarden bundle` and copy the complete file"
_READER: Final = msgspec.json.Decoder(BundleRecord)
"""Created at import time: msgspec crashes if two threads race to decode a type for the first time."""


class BundleTooLargeError(InputError):
    """The evidence exceeds the bundle size limits."""


def written(record: BundleRecord, documents: Mapping[str, bytes]) -> bytes:
    """Encode a bundle deterministically. `documents` maps SHA-256 digests to bodies. Raises BundleTooLargeError."""
    body = msgspec.json.encode(record, order="deterministic")
    members = [(_RECORD, body), *((_FOLDER + digest, documents[digest]) for digest in sorted(documents))]
    size = len(_END) + sum(_BLOCK + len(content) + -len(content) % _BLOCK for _, content in members)
    if len(body) > MAX_RECORD or len(documents) > MAX_DOCUMENTS or size > MAX_SIZE:
        raise BundleTooLargeError(
            f"evidence bundle is too large: {size} bytes in {len(documents)} documents (limits: {MAX_SIZE} "
            f"bytes, {MAX_DOCUMENTS} documents)",
            hint="split the lock files across several bundles",
        )
    return b"".join(_member(name, content) for name, content in members) + _END


def _member(name: str, content: bytes) -> bytes:
    header = b"".join(
        (
            name.encode("ascii").ljust(100, b"\0"),
            b"0000644\0" + b"0000000\0" * 2,
            f"{len(content):011o}\0".encode(),
            b"0" * 11 + b"\0",
            b" " * 8,
            b"0".ljust(101, b"\0"),
            b"ustar\0" + b"00",
        )
    ).ljust(_BLOCK, b"\0")
    checksum = f"{sum(header):06o}\0 ".encode()
    return header[:148] + checksum + header[156:] + content + bytes(-len(content) % _BLOCK)


def read_bundle(data: bytes, name: str) -> Bundle:
    """Parse a bundle. `name` is used in error messages.

    Raises InputError if the bundle is malformed, too large or not canonical. Parsing does not prove who created the
    bundle or that its contents are true.
    """
    try:
        members = _members(data)
        body = members.pop(_RECORD, None)
        if body is None:
            raise _UnusableError(f"{_RECORD} is missing")
        record = _READER.decode(body)
        documents = {member_name.removeprefix(_FOLDER): content for member_name, content in members.items()}
        _check_documents(record, documents)
        if written(record, documents) != data:
            raise _UnusableError("the file was modified after it was created")
    except ArchiveError as error:
        raise _refused(name, error.message) from error
    except _UnusableError as error:
        raise _refused(name, str(error)) from error
    except (msgspec.DecodeError, RecursionError, UnicodeError) as error:  # msgspec raises the last for invalid UTF-8
        raise _refused(name, f"{_RECORD} is truncated or was written by an incompatible version") from error
    return Bundle(record=record, documents=documents, digest=hashlib.sha256(data).hexdigest())


class _UnusableError(Exception):
    """The file is not a valid bundle. The message gives the reason."""


def _refused(name: str, why: str) -> InputError:
    return InputError(f"invalid evidence bundle {name}: {why}", hint=_HINT)


def _members(data: bytes) -> dict[str, bytes]:
    if len(data) > MAX_SIZE:
        raise _UnusableError(f"the file exceeds the limit of {MAX_SIZE} bytes")
    members: dict[str, bytes] = {}
    for entry, content in members_of(io.BytesIO(data)):
        name = entry.name.decode("ascii", "replace")
        if entry.kind is not MemberKind.FILE or (name != _RECORD and not _DOCUMENT.match(name)) or name in members:
            raise _UnusableError("the archive has an unexpected or duplicate entry")
        if len(members) > MAX_DOCUMENTS:
            raise _UnusableError(f"the archive exceeds the limit of {MAX_DOCUMENTS} documents")
        members[name] = b"".join(content)
        if name == _RECORD and len(members[name]) > MAX_RECORD:
            raise _UnusableError(f"{_RECORD} exceeds the limit of {MAX_RECORD} bytes")
    return members


def _check_documents(record: BundleRecord, documents: Mapping[str, bytes]) -> None:
    """Check that each document matches its digest, and that none is missing or unreferenced."""
    for digest, content in documents.items():
        if hashlib.sha256(content).hexdigest() != digest:
            raise _UnusableError(f"digest mismatch for document {digest[:12]}…")
    referenced = set(bodies_of(record))
    if referenced != set(documents):
        raise _UnusableError("documents are missing or unreferenced")


def bodies_of(record: BundleRecord) -> Iterable[str]:
    for document in record.documents:
        for outcome in document.heard:
            if outcome.answer is not None:
                yield outcome.answer.body
