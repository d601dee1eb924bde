"""Hashing during a download must give the same result as inspecting the finished file."""

import base64
import hashlib
import io
import random
import threading
import zipfile
from pathlib import Path

import pytest
from builders.zips import Entry, Zip, plain

from lockwarden.core.authentication.archives.content import HashedRanges
from lockwarden.core.authentication.archives.facts import ArchiveFacts, ArchiveLimits
from lockwarden.core.authentication.archives.inspection import inspect_open_archive
from lockwarden.core.authentication.archives.prehashing import Prehasher
from lockwarden.core.sources.cache.package_files import READ_SIZE, IncomingFile
from lockwarden.core.values.errors import ArchiveError

LIMITS = ArchiveLimits()
NAME = "terraform-provider-demo"
TEXT = b"some text\n" * 500
STREAM = Entry(name="a", content=TEXT, deflate=True).stored


class Unseekable(io.BytesIO):
    """Makes zipfile write data descriptors, as Go does."""

    def seek(self, *_: object) -> int:
        raise OSError


def build_zip(files: dict[str, bytes]) -> bytes:
    output = Unseekable()
    with zipfile.ZipFile(output, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return output.getvalue()


def compare_inspections(directory: Path, data: bytes, limits: ArchiveLimits = LIMITS) -> HashedRanges:
    def inspect(prehashed: HashedRanges) -> ArchiveFacts | str:
        try:
            return inspect_open_archive(file.fileno(), limits=limits, prehashed=prehashed)
        except ArchiveError as error:
            return error.code

    with (directory / "package.zip").open("w+b", buffering=0) as file:
        prehasher = Prehasher(file.fileno(), limits)
        for offset in range(0, len(data), 100):
            prehasher.advance(offset + file.write(data[offset : offset + 100]))
        ranges = prehasher.finish(lambda: False)
        assert inspect(ranges) == inspect({})
    return ranges


def test_members_with_data_descriptors_are_found(tmp_path: Path) -> None:
    files = {"LICENSE": TEXT, "empty": b"", NAME: b"program"}
    ranges = compare_inspections(tmp_path, build_zip(files))
    assert [result.digest for result in ranges.values()] == [hashlib.sha256(data).digest() for data in files.values()]


@pytest.mark.parametrize(
    "entry",
    [
        Entry(name="wrong-crc", content=TEXT, deflate=True, crc=1),
        Entry(name="no-crc", content=TEXT, deflate=True, crc=0),
        Entry(name="wrong-size", content=TEXT, deflate=True, size=5),
        Entry(name="trailing-byte", content=TEXT, deflate=True, data=STREAM + b"x"),
        Entry(name="truncated", content=TEXT, deflate=True, data=STREAM[:-2]),
        Entry(name="stored", content=STREAM, local_method=8),
        Entry(name="directory/", content=TEXT, deflate=True),
    ],
    ids=lambda entry: entry.name,
)
def test_malformed_member_gives_the_same_result(entry: Entry, tmp_path: Path) -> None:
    assert compare_inspections(tmp_path, Zip(entries=plain(entry)).bytes())


def test_damage_at_any_offset_gives_the_same_result(tmp_path: Path) -> None:
    data = build_zip({"LICENSE": TEXT, NAME: b"program"})
    for offset, byte in enumerate(data):
        compare_inspections(tmp_path, data[:offset])
        compare_inspections(tmp_path, data[:offset] + bytes([byte ^ 1]) + data[offset + 1 :])


@pytest.mark.parametrize("limits", [ArchiveLimits(unpacked_size=1000), ArchiveLimits(ratio=4, ratio_floor=1000)])
def test_limits_apply_during_the_download(limits: ArchiveLimits, tmp_path: Path) -> None:
    assert not compare_inspections(tmp_path, build_zip({NAME: TEXT}), limits)


def test_large_download_is_inflated_once(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    content = random.Random(0).randbytes(12 * READ_SIZE)
    data = build_zip({NAME: content})
    monkeypatch.delattr("lockwarden.core.authentication.archives.content.read_member")
    incoming = IncomingFile(tmp_path, LIMITS)
    for offset in range(0, len(data), READ_SIZE):
        incoming.add(data[offset : offset + READ_SIZE])
    facts = incoming.inspect(LIMITS, lambda: False)
    incoming.close()
    expected = hashlib.sha256(f"{hashlib.sha256(content).hexdigest()}  {NAME}\n".encode()).digest()
    assert str(facts.h1_directory) == f"h1:{base64.b64encode(expected).decode()}"


def test_abandoned_download_leaves_no_thread(tmp_path: Path) -> None:
    before = set(threading.enumerate())
    incoming = IncomingFile(tmp_path, LIMITS)
    incoming.add(build_zip({NAME: random.Random(0).randbytes(10 * READ_SIZE)})[:-READ_SIZE])
    assert set(threading.enumerate()) - before
    incoming.close()
    assert not set(threading.enumerate()) - before
