"""Evidence bundles have one canonical encoding. Anything else is rejected with a one-line error."""

import hashlib
import io
import tarfile
from collections.abc import Callable
from typing import Any

import msgspec
import pytest
from builders.tables import table
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from lockwarden.core.audit.bundles import archive
from lockwarden.core.audit.bundles.archive import BundleTooLargeError, encode_bundle, read_bundle
from lockwarden.core.audit.bundles.model import (
    SCHEMA,
    BundleRecord,
    DocumentRecord,
    OutcomeRecord,
    PlatformsRecord,
    ResponseRecord,
)
from lockwarden.core.audit.bundles.replay import Replayer
from lockwarden.core.values.errors import InputError

BODY = b'{"versions": []}'
DIGEST = hashlib.sha256(BODY).hexdigest()
RESPONSE = ResponseRecord(status=200, url="https://registry.example.test/v1", body=DIGEST, sha256=DIGEST)
DOCUMENT = DocumentRecord(url="https://registry.example.test/v1", heard=[OutcomeRecord(answer=RESPONSE)])
RECORD = BundleRecord(
    schema=SCHEMA,
    tool="1.0",
    made=1_780_000_000,
    lock_files=["c" * 64],
    platforms=PlatformsRecord(wanted=["linux_amd64"]),
    sources=[],
    plans=[],
    documents=[DOCUMENT],
)
DOCUMENTS = {DIGEST: BODY}
DATA = encode_bundle(RECORD, DOCUMENTS)


def assert_rejected(data: bytes) -> str:
    with pytest.raises(InputError) as error:
        Replayer(read_bundle(data, "evidence.tar"), "evidence.tar")
    assert error.value.message.startswith("invalid evidence bundle evidence.tar: ")
    assert "\n" not in error.value.message
    assert error.value.hint
    return error.value.message


def make_tar(
    *members: tuple[str, bytes], kind: bytes = tarfile.REGTYPE, tar_format: int = tarfile.USTAR_FORMAT
) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=tar_format) as writer:
        for name, content in members:
            info = tarfile.TarInfo(name)
            info.size, info.type = len(content), kind
            writer.addfile(info, io.BytesIO(content))
    return buffer.getvalue()


def test_bundle_round_trips_and_is_valid_tar() -> None:
    bundle = read_bundle(DATA, "evidence.tar")
    assert (bundle.record, bundle.documents) == (RECORD, DOCUMENTS)
    assert bundle.digest == hashlib.sha256(DATA).hexdigest()
    with tarfile.open(fileobj=io.BytesIO(DATA)) as reader:
        assert reader.getnames() == ["evidence.json", f"documents/{DIGEST}"]
        member = reader.extractfile(f"documents/{DIGEST}")
        assert member is not None
        assert member.read() == BODY


@given(at=st.integers(0, 8 * len(DATA) - 1))
def test_bit_flip_is_rejected_or_changes_record(at: int) -> None:
    changed = bytearray(DATA)
    changed[at // 8] ^= 1 << at % 8
    try:
        bundle = read_bundle(bytes(changed), "evidence.tar")
    except InputError:
        return
    assert bundle.record != RECORD
    assert bundle.digest != hashlib.sha256(DATA).hexdigest()


def test_truncated_or_padded_bundle_is_rejected() -> None:
    for data in (b"", b"\0" * 1024, DATA[:100], DATA[:600], DATA[:-512], DATA + bytes(512), DATA + b"x", b"PK" + DATA):
        assert_rejected(data)


@table(
    "members",
    [
        [],
        [("other.json", b"{}")],
        [("../evidence.json", b"{}")],
        [("evidence.json", b"{}"), ("evidence.json", b"{}")],
        [("evidence.json", b"{}"), ("documents/short", b"")],
    ],
)
def test_unexpected_members_are_rejected(members: list[tuple[str, bytes]]) -> None:
    assert_rejected(make_tar(*members))


def test_non_canonical_tar_is_rejected() -> None:
    record = msgspec.json.encode(RECORD, order="deterministic")
    members = (("evidence.json", record), (f"documents/{DIGEST}", BODY))
    for tar_format in (tarfile.USTAR_FORMAT, tarfile.GNU_FORMAT, tarfile.PAX_FORMAT):
        assert "modified" in assert_rejected(make_tar(*members, tar_format=tar_format))
    assert "modified" in assert_rejected(make_tar(*reversed(members)))
    for kind in (tarfile.SYMTYPE, tarfile.DIRTYPE, tarfile.LNKTYPE, tarfile.CHRTYPE):
        assert_rejected(make_tar(("evidence.json", b""), kind=kind))
    spaced = encode_bundle(RECORD, DOCUMENTS).replace(b'"tool":"1.0"', b'"tool": "1.0"')
    assert_rejected(spaced)


def test_missing_extra_or_modified_document_is_rejected() -> None:
    assert "do not match the bundle's index" in assert_rejected(encode_bundle(RECORD, {}))
    other = hashlib.sha256(b"other").hexdigest()
    assert "do not match the bundle's index" in assert_rejected(encode_bundle(RECORD, {**DOCUMENTS, other: b"other"}))
    assert "digest mismatch" in assert_rejected(encode_bundle(RECORD, {DIGEST: b"other"}))


def _edit_record(change: Callable[[Any], None]) -> bytes:
    raw = msgspec.json.decode(msgspec.json.encode(RECORD))
    change(raw)
    body = msgspec.json.encode(raw, order="deterministic")
    return DATA[:0] + make_tar(("evidence.json", body), (f"documents/{DIGEST}", BODY))


@table(
    "change",
    [
        lambda raw: raw.update(schema="lockwarden.evidence/2"),
        lambda raw: raw.update(unknown=1),
        lambda raw: raw.pop("made"),
        lambda raw: raw.update(made="now"),
        lambda raw: raw.update(documents=[[[[[]]]]]),
        lambda raw: raw["documents"][0]["heard"][0]["answer"].update(status="200"),
    ],
)
def test_schema_violation_is_rejected(change: Callable[[Any], None]) -> None:
    assert "incompatible" in assert_rejected(_edit_record(change))


def test_invalid_unicode_is_rejected() -> None:
    for text in (b"\xff", b"\xed\xa0\x80", b"\\ud800"):
        assert_rejected(DATA.replace(b'"tool":"1.0"', b'"tool":"' + text.ljust(3, b".")[:3] + b'"'))
        assert_rejected(
            make_tar(("evidence.json", msgspec.json.encode(RECORD).replace(b'"tool":"1.0"', b'"tool":"' + text + b'"')))
        )


def test_deeply_nested_json_is_rejected() -> None:
    for body in (b"[" * 100_000, b'{"documents":' + b"[" * 100_000, b'{"unknown":' * 50_000):
        assert_rejected(make_tar(("evidence.json", body)))


@table(
    "changes",
    [
        {"made": 10**18},
        {"platforms": PlatformsRecord(wanted=["linux"])},
        {"documents": [replace(DOCUMENT, heard=[])], "bodies": {}},
        {"documents": [replace(DOCUMENT, heard=[OutcomeRecord()])], "bodies": {}},
    ],
)
def test_inconsistent_record_is_rejected(changes: dict[str, Any]) -> None:
    bodies = changes.pop("bodies", DOCUMENTS)
    assert "inconsistent" in assert_rejected(encode_bundle(replace(RECORD, **changes), bodies))


def test_limits_apply_to_writing_and_reading(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, limit in (("MAX_SIZE", 1000), ("MAX_RECORD_BYTES", 100), ("MAX_DOCUMENTS", 0)):
        with monkeypatch.context() as patch:
            patch.setattr(archive, name, limit)
            with pytest.raises(BundleTooLargeError):
                encode_bundle(RECORD, DOCUMENTS)
            assert f"limit of {limit}" in assert_rejected(DATA)
