"""The bundle file format: a tar archive with a JSON record and server responses named by digest.

The encoding is canonical, and a bundle is accepted only if re-encoding it gives the same bytes. This rules out hidden
content and differences between parsers.
"""

import hashlib
import io
import re
import tarfile
from collections.abc import Iterable, Mapping
from typing import Final

import msgspec

from lockwarden.core.audit.bundles.model import Bundle, BundleRecord
from lockwarden.core.authentication.archives.tar import MemberKind, read_tar_entries
from lockwarden.core.values.errors import ArchiveError, InputError
from lockwarden.core.values.json_depth import check_json_depth

MAX_SIZE: Final = 64 * 1024 * 1024
"""Maximum bundle size in bytes. A lock file with thirty providers needs a few megabytes."""
MAX_DOCUMENTS: Final = 20_000
MAX_RECORD_BYTES: Final = 16 * 1024 * 1024
RECORD_NAME: Final = "evidence.json"
_DOCUMENT_PREFIX: Final = "documents/"
_TAR_BLOCK_SIZE: Final = 512
_END: Final = bytes(2 * _TAR_BLOCK_SIZE)
_DOCUMENT: Final = re.compile(r"documents/[0-9a-f]{64}\Z")
_HINT: Final = "recreate the bundle with `lockwarden bundle` and copy the complete file"
_DECODER: Final = msgspec.json.Decoder(BundleRecord)
"""Created at import time: msgspec crashes if two threads race to decode a type for the first time."""


class BundleTooLargeError(InputError):
    """The evidence exceeds the bundle size limits."""


def encode_bundle(record: BundleRecord, documents: Mapping[str, bytes]) -> bytes:
    """Encode a bundle deterministically. `documents` maps SHA-256 digests to bodies. Raises BundleTooLargeError."""
    body = msgspec.json.encode(record, order="deterministic")
    members = [(RECORD_NAME, body), *((_DOCUMENT_PREFIX + digest, documents[digest]) for digest in sorted(documents))]
    size = len(_END) + sum(_TAR_BLOCK_SIZE + len(content) + -len(content) % _TAR_BLOCK_SIZE for _, content in members)
    if len(body) > MAX_RECORD_BYTES or len(documents) > MAX_DOCUMENTS or size > MAX_SIZE:
        raise BundleTooLargeError(
            f"evidence bundle is too large: {size} bytes in {len(documents)} saved responses (limits: "
            f"{MAX_SIZE} bytes, {MAX_DOCUMENTS} responses)",
            hint="split the lock files across several bundles",
        )
    return b"".join(_encode_member(name, content) for name, content in members) + _END


def _encode_member(name: str, content: bytes) -> bytes:
    header = tarfile.TarInfo(name)
    header.size = len(content)
    return header.tobuf(tarfile.USTAR_FORMAT) + content + bytes(-len(content) % _TAR_BLOCK_SIZE)


def read_bundle(data: bytes, name: str) -> Bundle:
    """Parse a bundle. `name` is used in error messages.

    Raises InputError if the bundle is malformed, too large or not canonical. Parsing does not prove who created the
    bundle or that its contents are true.
    """
    try:
        members = _read_members(data)
        body = members.pop(RECORD_NAME, None)
        if body is None:
            raise _InvalidBundleError(f"the bundle's index, {RECORD_NAME}, is missing")
        check_json_depth(body)
        record = _DECODER.decode(body)
        documents = {member_name.removeprefix(_DOCUMENT_PREFIX): content for member_name, content in members.items()}
        _check_documents(record, documents)
        if encode_bundle(record, documents) != data:
            raise _InvalidBundleError("the bundle was modified after it was created")
    except ArchiveError as error:
        raise _build_error(name, error.message) from error
    except _InvalidBundleError as error:
        raise _build_error(name, str(error)) from error
    except (msgspec.DecodeError, RecursionError, UnicodeError) as error:  # msgspec raises the last for invalid UTF-8
        raise _build_error(
            name, f"{RECORD_NAME} is truncated or was written by an incompatible version of Lockwarden"
        ) from error
    return Bundle(record=record, documents=documents, digest=hashlib.sha256(data).hexdigest())


class _InvalidBundleError(Exception):
    """The file is not a valid bundle. The message gives the reason."""


def _build_error(name: str, reason: str) -> InputError:
    return InputError(f"invalid evidence bundle {name}: {reason}", hint=_HINT)


def _read_members(data: bytes) -> dict[str, bytes]:
    if len(data) > MAX_SIZE:
        raise _InvalidBundleError(f"the bundle exceeds the limit of {MAX_SIZE} bytes")
    members: dict[str, bytes] = {}
    for entry, content in read_tar_entries(io.BytesIO(data)):
        name = entry.name.decode("ascii", "replace")
        if entry.kind is not MemberKind.FILE or (name != RECORD_NAME and not _DOCUMENT.match(name)) or name in members:
            raise _InvalidBundleError("the bundle contains an unexpected or duplicate file")
        if len(members) > MAX_DOCUMENTS:
            raise _InvalidBundleError(f"the bundle exceeds the limit of {MAX_DOCUMENTS} saved server responses")
        members[name] = b"".join(content)
        if name == RECORD_NAME and len(members[name]) > MAX_RECORD_BYTES:
            raise _InvalidBundleError(f"{RECORD_NAME} exceeds the limit of {MAX_RECORD_BYTES} bytes")
    return members


def _check_documents(record: BundleRecord, documents: Mapping[str, bytes]) -> None:
    """Check that each document matches its digest, and that none is missing or unreferenced."""
    for digest, content in documents.items():
        if hashlib.sha256(content).hexdigest() != digest:
            raise _InvalidBundleError(
                f"a server response saved in the bundle is corrupt or was modified (digest mismatch for {digest[:12]}…)"
            )
    referenced = set(iter_body_digests(record))
    if referenced != set(documents):
        raise _InvalidBundleError("the files in the bundle do not match the bundle's index")


def iter_body_digests(record: BundleRecord) -> Iterable[str]:
    for document in record.documents:
        for outcome in document.heard:
            if outcome.answer is not None:
                yield outcome.answer.body
