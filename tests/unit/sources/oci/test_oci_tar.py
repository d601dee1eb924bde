"""Reading valid and malformed tar and gzip layers."""

import gzip
import subprocess
import tarfile
from collections.abc import Mapping
from pathlib import Path

import pytest
from unit.sources.oci.tars import BINARY, PLAIN, directory, file, get_error, h1, inspect, layer_file, symlink, tar

from lockwarden.core.authentication.archives import compression
from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.sources.cache.unpacked_packages import inspect_directory
from lockwarden.core.sources.oci.layers import inspect_layers
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.oci_references import Digest

FORMATS = [tarfile.PAX_FORMAT, tarfile.GNU_FORMAT, tarfile.USTAR_FORMAT]


@pytest.mark.parametrize("fmt", FORMATS)
@pytest.mark.parametrize("compress", [False, True], ids=["tar", "gzip"])
def test_single_layer_is_hashed(tmp_path: Path, fmt: int, compress: bool) -> None:
    files = {BINARY: b"program", "docs/a.md": b"a", "LICENSE": b"", "z" * 90 + "/" + "y" * 90: b"long"}
    metadata = inspect(
        tmp_path, tar([directory("docs"), *(file(n, c) for n, c in files.items())], fmt), compress=compress
    )
    assert metadata.h1.text == h1(files)
    assert (metadata.files, metadata.executables) == (4, (BINARY,))


def test_very_long_names_and_large_files_are_read(tmp_path: Path) -> None:
    name = "/".join(["d" * 100] * 20)
    files = {name: b"x" * 3_000_000, "ü": b"y"}
    for fmt in (tarfile.PAX_FORMAT, tarfile.GNU_FORMAT):
        assert inspect(tmp_path, tar([file(n, c) for n, c in files.items()], fmt)).h1.text == h1(files)


def test_system_tar_output_hashes_like_source_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COPYFILE_DISABLE", "1")  # Otherwise macOS adds a `._` file for each file's attributes.
    source = tmp_path / "source"
    (source / "sub" / "deep").mkdir(parents=True)
    (source / BINARY).write_bytes(b"program" * 1000)
    (source / "sub" / "deep" / ("n" * 90)).write_bytes(b"a")
    (source / "sub" / "to").symlink_to(f"../{BINARY}")
    (source / "twin").hardlink_to(source / BINARY)
    # GNU tar defaults to its own format, which has another name in the tar of macOS.
    for options in ([], ["--format=pax"], ["--format=ustar"]):
        packed = subprocess.run(
            ["tar", *options, "-C", str(source), "-cf", "-", "."], check=True, capture_output=True
        ).stdout
        assert inspect(tmp_path, packed).h1 == inspect_directory(source).h1


def patch_header(data: bytes, offset: int, new: bytes, *, repair: bool = True) -> bytes:
    block = bytearray(data)
    block[offset : offset + len(new)] = new
    if repair:
        block[148:156] = b" " * 8
        block[148:156] = b"%06o\0 " % sum(block[:512])
    return bytes(block)


@pytest.mark.parametrize(
    ("layer", "reason"),
    [
        (PLAIN[:300], "header is truncated"),
        (PLAIN[:515], "“a”"),
        (PLAIN[:600], "truncated after an entry"),
        (b"x" * 1024, "invalid number"),
        (patch_header(PLAIN, 0, b"b", repair=False), "checksum"),
        (patch_header(PLAIN, 124, b"99999999"), "invalid number"),
        (patch_header(PLAIN, 124, b"\xff" * 12), "negative number"),
        (patch_header(PLAIN, 156, b"x"), "header is malformed"),
        (patch_header(PLAIN, 156, b"L"), "extended header"),
        (patch_header(PLAIN, 124, b"00100000000\0")[:512] + b"", "truncated"),
    ],
)
def test_invalid_tar_is_rejected(tmp_path: Path, layer: bytes, reason: str) -> None:
    error = get_error(tmp_path, layer)
    assert (error.code, reason in error.message) == ("broken-tar", True), error.message


def pax(records: Mapping[str, str], kind: bytes = b"x") -> bytes:
    data = b""
    for name, value in records.items():
        rest = f" {name}={value}\n".encode()
        length = len(rest) + len(str(len(rest) + 2))
        data += str(length).encode() + rest
    info = tarfile.TarInfo("pax")
    info.type, info.size = kind, len(data)
    return info.tobuf(tarfile.USTAR_FORMAT) + data + bytes(-len(data) % 512)


@pytest.mark.parametrize(
    ("header", "reason"),
    [
        (pax({"GNU.sparse.major": "1"}), "sparse"),
        (pax({"size": "-1"}), "invalid file size"),
        (pax({"path": "b"}, b"g"), "global"),
        (pax({"size": "9999999999"}), "truncated"),
    ],
)
def test_ambiguous_pax_header_is_rejected(tmp_path: Path, header: bytes, reason: str) -> None:
    error = get_error(tmp_path, header + PLAIN)
    assert reason in error.message


def test_global_pax_comment_is_ignored(tmp_path: Path) -> None:
    assert inspect(tmp_path, pax({"comment": "made by git"}, b"g") + PLAIN).h1.text == h1({"a": b"content"})


def test_base256_sizes_and_v7_directories(tmp_path: Path) -> None:
    binary = patch_header(PLAIN, 124, b"\x80" + (7).to_bytes(11, "big"))
    assert inspect(tmp_path, binary).h1.text == h1({"a": b"content"})
    old = tarfile.TarInfo("d/")
    old.type = tarfile.AREGTYPE
    assert inspect(tmp_path, old.tobuf(tarfile.USTAR_FORMAT) + PLAIN).h1.text == h1({"a": b"content"})


def test_long_symlink_targets_in_gnu_and_pax(tmp_path: Path) -> None:
    target = "/".join(["t" * 90] * 3)
    for fmt in (tarfile.GNU_FORMAT, tarfile.PAX_FORMAT):
        assert inspect(tmp_path, tar([file(target), symlink("l", target)], fmt)).files == 2


@pytest.mark.parametrize(
    "data", [b"x" * 512, b"5 a=\n" * 2 + bytes(500), b"7 path\n" + bytes(505), b"99 a=b\n", b"0 a=b\n"]
)
def test_malformed_pax_header_is_rejected(tmp_path: Path, data: bytes) -> None:
    info = tarfile.TarInfo("pax")
    info.type, info.size = b"x", len(data)
    header = info.tobuf(tarfile.USTAR_FORMAT) + data + bytes(-len(data) % 512)
    assert "header is malformed" in get_error(tmp_path, header + PLAIN).message


def test_nul_in_name_is_rejected(tmp_path: Path) -> None:
    assert get_error(tmp_path, pax({"path": "a\0b"}) + PLAIN).code == "nul-in-name"


def test_too_many_empty_gzip_members_are_rejected(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compression, "_MAX_STREAMS", 10)
    with pytest.raises(ArchiveError) as caught:
        inspect_layers([layer_file(tmp_path, gzip.compress(b"") * 11, compressed=True)])
    assert caught.value.code == "too-many-members"


def test_oversized_extended_header_is_rejected(tmp_path: Path) -> None:
    info = tarfile.TarInfo("x")
    info.type, info.size = b"L", 2 * 1024 * 1024
    assert "limit" in get_error(tmp_path, info.tobuf(tarfile.GNU_FORMAT) + bytes(info.size)).message


def test_trailing_bytes_are_included_in_digest(tmp_path: Path) -> None:
    assert inspect(tmp_path, PLAIN + b"trailing").h1.text == h1({"a": b"content"})


@pytest.mark.parametrize(
    ("stored", "reason"),
    [
        (gzip.compress(PLAIN)[:-20], "truncated"),
        (b"", "truncated"),
        (b"not gzip at all", "corrupt"),
        (gzip.compress(PLAIN) + b"junk" * 10, "corrupt"),
    ],
    ids=["cut", "empty", "other bytes", "more behind"],
)
def test_invalid_gzip_is_rejected(tmp_path: Path, stored: bytes, reason: str) -> None:
    with pytest.raises(ArchiveError, match=reason):
        inspect_layers([layer_file(tmp_path, stored, compressed=True)])


def test_multi_member_gzip_is_one_layer(tmp_path: Path) -> None:
    stored = b"".join(gzip.compress(PLAIN[at : at + 100]) for at in range(0, len(PLAIN), 100))
    assert inspect_layers([layer_file(tmp_path, stored, compressed=True)]).h1.text == h1({"a": b"content"})


def test_diff_id_mismatch_is_rejected(tmp_path: Path) -> None:
    layer = layer_file(tmp_path, gzip.compress(PLAIN), compressed=True, diff_id=Digest.of(b"other"))
    with pytest.raises(ArchiveError, match="diff ID"):
        inspect_layers([layer])


def test_digest_mismatch_is_rejected(tmp_path: Path) -> None:
    layer = layer_file(tmp_path, PLAIN, compressed=False)
    layer.path.write_bytes(tar([file("a", b"another")], tarfile.USTAR_FORMAT))
    with pytest.raises(ArchiveError) as caught:
        inspect_layers([layer])
    assert caught.value.code == "digest-mismatch"


def test_missing_layer_is_unreadable(tmp_path: Path) -> None:
    layer = layer_file(tmp_path, PLAIN, compressed=False)
    layer.path.unlink()
    with pytest.raises(ArchiveError) as caught:
        inspect_layers([layer])
    assert caught.value.code == "unreadable"


def test_compression_ratio_limit(tmp_path: Path) -> None:
    stored = gzip.compress(tar([file("a", bytes(3_000_000))]))
    with pytest.raises(ArchiveError) as caught:
        inspect_layers(
            [layer_file(tmp_path, stored, compressed=True)], limits=ArchiveLimits(ratio=200, ratio_floor=1_000_000)
        )
    assert caught.value.code == "ratio"


def test_inspection_can_be_cancelled(tmp_path: Path) -> None:
    with pytest.raises(ArchiveError) as caught:
        inspect_layers([layer_file(tmp_path, PLAIN, compressed=False)], stop=lambda: True)
    assert caught.value.code == "stopped"
