"""Reading Go build information from a stream, an archive and a directory."""

import itertools
import struct
from pathlib import Path

import pytest
from builders.go_executables import HEADERS, MAGIC, build, executable, module
from builders.memory import MIB, assert_peak_memory
from builders.zips import Entry, Zip
from msgspec.structs import replace

from lockwarden.core.audit.packages.builds import read_directory_build
from lockwarden.core.audit.packages.trees import inspect_package_path
from lockwarden.core.authentication.archives.go_build_info import MAX_TABLE_SIZE, read_go_build
from lockwarden.core.authentication.archives.writable_data import HEADERS_SIZE, find_writable_data
from lockwarden.core.sources.cache.unpacked_packages import inspect_directory
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.go_builds import MissingBuild
from lockwarden.demo.builds import encode_build_info

OWN, OTHER = executable("dep own v1.0.0"), executable("dep other v1.0.0")
OWN_BUILD = build(module("own"))
HEADER = OWN[:32]


def split(data: bytes, size: int) -> list[bytes]:
    return [data[start : start + size] for start in range(0, len(data), size)]


def test_every_field_is_read() -> None:
    data = executable(
        "mod example.test/main (devel) ",
        "=> ../main (devel) ",
        "dep a v1.0.0 h1:a",
        "dep b v2.0.0",
        "=> fork v2.0.1 h1:f",
        "",
        "unknown line",
        "build vcs.revision=abc",
        "build vcs.modified=true",
    )
    assert read_go_build([data]) == build(
        module("a", checksum="h1:a"),
        module("b", "v2.0.0", replacement=module("fork", "v2.0.1", "h1:f")),
        main_module="example.test/main",
        commit="abc",
        has_uncommitted_changes=True,
    )
    assert read_go_build([executable("build vcs.modified=false")]) == build()


@pytest.mark.parametrize("size", [1, 5, 13, 14, 16, 100])
def test_chunk_boundaries_do_not_matter(size: int) -> None:
    assert read_go_build([bytes(HEADERS_SIZE), *split(bytes(48) + OWN, size)]) == OWN_BUILD


@pytest.mark.parametrize("headers", HEADERS)
def test_program_embedded_in_read_only_data_is_skipped(headers) -> None:
    data = headers(512, 2 * HEADERS_SIZE).ljust(512, b"\0") + OTHER
    assert read_go_build(split(data.ljust(2 * HEADERS_SIZE, b"\0") + OWN, 1000)) == OWN_BUILD
    assert read_go_build([data]) is MissingBuild.NOT_FOUND
    assert find_writable_data(data[:70]) == 0


def test_absurd_headers_are_ignored() -> None:
    assert find_writable_data(b"\x7fELF\x02\x01".ljust(32, b"\0") + b"\xff" * 32) == 0
    assert find_writable_data(struct.pack("<8I", 0xFEEDFACF, 0, 0, 0, 2**32 - 1, 0, 0, 0) + bytes(8)) == 0


def test_magic_bytes_that_start_no_header_are_skipped() -> None:
    misaligned, in_a_string = (b"x" + OTHER).ljust(256, b"\0"), MAGIC + b"ab"
    assert read_go_build([misaligned + in_a_string + OWN]) == OWN_BUILD


@pytest.mark.parametrize(
    ("data", "reason"),
    [
        (b"", MissingBuild.NOT_FOUND),
        (b"#!/bin/sh\n", MissingBuild.NOT_FOUND),
        (MAGIC + b"\x08", MissingBuild.NOT_FOUND),
        (HEADER + b"\x03go1\x00", MissingBuild.NOT_FOUND),
        (MAGIC + b"\x08\x00" + bytes(16), MissingBuild.OLD_FORMAT),
        (MAGIC + b"\x04\x01" + bytes(16), MissingBuild.OLD_FORMAT),
        (OWN[:-1], MissingBuild.INVALID),
        (HEADER + b"\x80" * 11, MissingBuild.INVALID),
        (executable(go=""), MissingBuild.INVALID),
        (encode_build_info(b"go1.24", b"dep\ta\tv1.0.0"), MissingBuild.INVALID),
        (executable("dep a"), MissingBuild.INVALID),
        (executable("dep  v1.0.0"), MissingBuild.INVALID),
        (executable("=> a v1.0.0 "), MissingBuild.INVALID),
        (executable("dep a v1.0.0", "=> b v1.0.0 ", "=> c v1.0.0 "), MissingBuild.INVALID),
        (executable("dep a v1.0.0", "dep a v2.0.0"), MissingBuild.INVALID),
        (executable(go="x" * 257), MissingBuild.TOO_LARGE),
    ],
)
def test_unreadable_information_says_why(data: bytes, reason: MissingBuild) -> None:
    assert read_go_build([data]) is reason


def test_table_size_is_limited() -> None:
    largest = b"\n".rjust(MAX_TABLE_SIZE - 32, b"x")
    assert read_go_build([encode_build_info(b"go1.24.3", largest)]) == build()
    assert read_go_build([encode_build_info(b"go1.24.3", b"x" + largest)]) is MissingBuild.TOO_LARGE


def test_endless_false_matches_end_the_search() -> None:
    assert read_go_build(itertools.repeat(MAGIC * 100)) is MissingBuild.INVALID


def test_memory_does_not_grow_with_the_executable() -> None:
    with assert_peak_memory(8 * MIB):
        assert read_go_build(itertools.chain(itertools.repeat(bytes(MIB), 64), [OWN])) == OWN_BUILD


def read_archive(directory: Path, provider_type: str, *entries: tuple[str, bytes]):
    path = directory / "package.zip"
    path.write_bytes(Zip(entries=[Entry(name=name, content=data, deflate=True) for name, data in entries]).bytes())
    return inspect_package_path(path, "package", provider_type).tree.build


def test_archive_is_read_at_the_executable_that_a_client_would_run(tmp_path: Path) -> None:
    entries = [
        ("terraform-provider-widget_v2", OTHER),
        ("terraform-provider-gadget", OTHER),
        ("docs/terraform-provider-widget", OTHER),
        ("terraform-provider-widget_v1", OTHER),
        ("./terraform-provider-widget_v1", OWN),
    ]
    others = ("terraform-provider-gadget", "terraform-provider-widget_v2")
    assert read_archive(tmp_path, "widget", *entries) == replace(OWN_BUILD, other_executables=others)
    assert read_archive(tmp_path, "wid", *entries) is MissingBuild.NO_EXECUTABLE
    assert read_archive(tmp_path, "", ("README", OTHER), ("terraform-provider-any", OWN)) == OWN_BUILD


def test_directory_must_still_have_the_verified_hash(tmp_path: Path) -> None:
    (tmp_path / "terraform-provider-widget").mkdir()
    (tmp_path / "terraform-provider-widget_v1").write_bytes(OWN)
    h1 = inspect_directory(tmp_path).h1
    assert read_directory_build(tmp_path, lambda: False, h1=h1, provider_type="widget") == OWN_BUILD
    assert read_directory_build(tmp_path, lambda: False, h1=h1, provider_type="gadget") is MissingBuild.NO_EXECUTABLE

    (tmp_path / "terraform-provider-widget_v1").write_bytes(OTHER)
    with pytest.raises(ArchiveError):
        read_directory_build(tmp_path, lambda: False, h1=h1, provider_type="widget")
