"""Extracting module tar archives as Terraform and OpenTofu do, and rejecting unsafe ones."""

import bz2
import gzip
import lzma
import os
import tarfile
import zlib
from collections.abc import Callable
from pathlib import Path

import pytest
from unit.sources.oci.tars import directory, file, hardlink, special, symlink, tar

from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.authentication.archives.tar_unpacking import unpack_archive
from lockwarden.core.values.errors import ArchiveError

KINDS: dict[str, Callable[[bytes], bytes]] = {
    "tar.gz": gzip.compress,
    "tgz": gzip.compress,
    "tar.bz2": bz2.compress,
    "tar.tbz2": bz2.compress,
    "tar.xz": lzma.compress,
    "txz": lzma.compress,
}
MIB = 1024 * 1024
SMALL = ArchiveLimits(members=4, unpacked_size=4 * MIB, ratio_floor=MIB)


def extract(tmp_path: Path, data: bytes, kind: str = "tar.gz", limits: ArchiveLimits | None = None) -> Path:
    """Extract an archive and return the target. Assert that nothing escaped and no links were created."""
    target = tmp_path / "around" / "target"
    target.mkdir(parents=True)
    (tmp_path / "archive").write_bytes(data)
    with (tmp_path / "archive").open("rb") as archive:
        try:
            unpack_archive(archive.fileno(), target, kind, limits=limits)
        finally:
            assert [path.name for path in (tmp_path / "around").iterdir()] == ["target"]
            assert not [
                path for path in target.rglob("*") if path.is_symlink() or (path.is_file() and path.stat().st_nlink > 1)
            ]
    return target


def extract_error(
    tmp_path: Path, data: bytes, kind: str = "tar.gz", limits: ArchiveLimits | None = None
) -> ArchiveError:
    with pytest.raises(ArchiveError) as caught:
        extract(tmp_path, data, kind, limits)
    return caught.value


def read_files(target: Path) -> dict[str, bytes]:
    return {path.relative_to(target).as_posix(): path.read_bytes() for path in target.rglob("*") if path.is_file()}


VALID_TAR = tar(
    [directory("child"), file("child/main.tf", b"# child\n"), file("./main.tf", b"# main\n"), file("a/b/c", b"")]
)


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("named", [True, False], ids=["named", "by its first bytes"])
def test_each_format_is_extracted(tmp_path: Path, kind: str, named: bool) -> None:
    target = extract(tmp_path, KINDS[kind](VALID_TAR), kind if named else "")
    assert read_files(target) == {"child/main.tf": b"# child\n", "main.tf": b"# main\n", "a/b/c": b""}


@pytest.mark.parametrize("compress", [gzip.compress, bz2.compress, lzma.compress])
def test_concatenated_streams_form_one_archive(tmp_path: Path, compress: Callable[[bytes], bytes]) -> None:
    target = extract(tmp_path, compress(VALID_TAR[:700]) + compress(VALID_TAR[700:]), "")
    assert read_files(target)["main.tf"] == b"# main\n"


def test_large_file_keeps_mode_without_setuid(tmp_path: Path) -> None:
    info, content = file("run.sh", os.urandom(3 * MIB // 2))
    info.mode = 0o4755
    target = extract(tmp_path, lzma.compress(tar([(info, content)]), preset=0), "txz")
    assert (target / "run.sh").read_bytes() == content
    assert (target / "run.sh").stat().st_mode & 0o7777 == 0o755


def test_links_become_empty_files(tmp_path: Path) -> None:
    entries = [
        file("a", b"a"),
        symlink("out", "/etc/passwd"),
        symlink("up", "../.."),
        hardlink("twin", "a"),
        hardlink("h", "/etc/x"),
    ]
    target = extract(tmp_path, gzip.compress(tar(entries)))
    assert read_files(target) == {"a": b"a", "out": b"", "up": b"", "twin": b"", "h": b""}


def test_writing_through_symlink_is_rejected(tmp_path: Path) -> None:
    data = gzip.compress(tar([symlink("out", str(tmp_path)), file("out/evil", b"evil")]))
    assert extract_error(tmp_path, data).code == "not-unpacked"
    assert not (tmp_path / "evil").exists()


def test_last_duplicate_wins(tmp_path: Path) -> None:
    first, content = file("a", b"longer than the other one")
    first.mode = 0o400
    assert read_files(extract(tmp_path, gzip.compress(tar([(first, content), file("a", b"b")])))) == {"a": b"b"}


def test_absolute_path_is_extracted_inside_target(tmp_path: Path) -> None:
    assert read_files(extract(tmp_path, gzip.compress(tar([file("/etc/passwd")])))) == {"etc/passwd": b"x"}


def with_mode(mode: int) -> bytes:
    info, content = file("a")
    info.mode = mode
    return tar([(info, content)], tarfile.GNU_FORMAT)


def with_type_bits(kind: int) -> bytes:
    """Return an archive of one regular file whose mode includes these file type bits."""
    data = bytearray(with_mode(0o644))
    data[100:108] = b"%07o\0" % (kind | 0o644)
    data[148:156] = b" " * 8
    data[148:156] = b"%06o\0 " % sum(data[:512])
    return bytes(data)


def test_mode_may_include_matching_file_type(tmp_path: Path) -> None:
    assert read_files(extract(tmp_path, gzip.compress(with_type_bits(0o100000)))) == {"a": b"x"}


HOSTILE = {
    "climbing": (tar([file("../evil")]), "climbing-name"),
    "climbing later": (tar([file("a/../../evil")]), "climbing-name"),
    "climbing by backslash": (tar([file("a\\..\\evil")]), "climbing-name"),
    "climbing folder": (tar([directory("../evil")]), "climbing-name"),
    "climbing link": (tar([symlink("../evil", "/etc")]), "climbing-name"),
    "no name": (tar([file(".")]), "unnamed-file"),
    "device": (tar([special("null", tarfile.CHRTYPE)]), "special-file"),
    "disk": (tar([special("sda", tarfile.BLKTYPE)]), "special-file"),
    "pipe": (tar([special("pipe", tarfile.FIFOTYPE)]), "special-file"),
    "sparse": (tar([special("sparse", tarfile.GNUTYPE_SPARSE)]), "special-file"),
    "file and folder": (tar([file("a"), file("a/b")]), "not-unpacked"),
    "folder and file": (tar([directory("a"), file("a")]), "not-unpacked"),
    "folder by its mode": (with_type_bits(0o040000), "broken-tar"),
    "long name": (tar([file("n" * 300)]), "not-unpacked"),
    "deep": (tar([file("d/" * 257 + "f")]), "not-unpacked"),
    "only folders": (tar([directory("a")]), "empty-archive"),
    "nothing": (tar([]), "empty-archive"),
    "too many": (tar([file(f"f{number}") for number in range(5)]), "too-many-members"),
    "too large": (tar([file("large", os.urandom(5 * MIB))]), "too-large"),
    "bomb": (tar([file("zeros", bytes(3 * MIB))]), "ratio"),
    "cut off": (tar([file("a", bytes(2000))])[:1000], "broken-tar"),
    "other bytes": (b"<html>" * 200, "broken-tar"),
}


@pytest.mark.parametrize("name", HOSTILE)
def test_unsafe_archive_is_rejected(tmp_path: Path, name: str) -> None:
    data, code = HOSTILE[name]
    error = extract_error(tmp_path, gzip.compress(data), limits=SMALL)
    assert (error.code, bool(error.message)) == (code, True)


@pytest.mark.parametrize("kind", ["tar.gz", "tar.bz2", "tar.xz"])
@pytest.mark.parametrize(
    ("change", "message"),
    [
        (lambda data: data[:40], "truncated"),
        (lambda data: data[:20] + bytes(20) + data[40:], "corrupt"),
        (lambda _: b"no stream at all", "corrupt"),
        (lambda _: b"", "truncated"),
    ],
    ids=["cut", "zeros within", "other bytes", "empty"],
)
def test_corrupt_stream_is_rejected(tmp_path: Path, kind: str, change: Callable[[bytes], bytes], message: str) -> None:
    error = extract_error(tmp_path, change(KINDS[kind](VALID_TAR)), kind)
    assert error.code == "wrong-data"
    assert message in error.message


@pytest.mark.parametrize("kind", ["gz", "bz2", "xz"])
def test_single_compressed_file_is_rejected(tmp_path: Path, kind: str) -> None:
    assert f"({kind})" in extract_error(tmp_path, gzip.compress(b"x"), kind).message


def test_xz_memory_limit(tmp_path: Path) -> None:
    stream = lzma.compress(b"x" * 10, filters=[{"id": lzma.FILTER_LZMA2, "dict_size": 4096}])
    # The dictionary size is in the block header, which ends with a checksum.
    block = bytearray(stream[12:24])
    assert block[2:4] == b"\x21\x01"
    block[4] = 38  # two gigabytes
    block[8:12] = zlib.crc32(bytes(block[:8])).to_bytes(4, "little")
    error = extract_error(tmp_path, stream[:12] + bytes(block) + stream[24:], "tar.xz")
    assert isinstance(error.__cause__.__cause__ if error.__cause__ else None, lzma.LZMAError)
    assert "Memory" in str(error.__cause__.__cause__ if error.__cause__ else None)


def test_extraction_can_be_cancelled(tmp_path: Path) -> None:
    (tmp_path / "target").mkdir()
    (tmp_path / "archive").write_bytes(gzip.compress(VALID_TAR))
    with (tmp_path / "archive").open("rb") as archive, pytest.raises(ArchiveError) as caught:
        unpack_archive(archive.fileno(), tmp_path / "target", "tgz", stop=lambda: True)
    assert caught.value.code == "stopped"
