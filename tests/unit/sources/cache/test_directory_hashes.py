"""Directory hashes. Expected values come from the worked example and from Go's dirhash."""

import hashlib
import os
from pathlib import Path

import pytest

from lockwarden.core.sources.cache.unpacked_packages import DirectoryLimits, inspect_directory
from lockwarden.core.values.errors import ArchiveError

EMPTY_H1 = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
EXAMPLE_H1 = "h1:rHUfBXYH0T4y0Rc25QB+fVnJ4dNJW77rLbEUlZQ+9pE="


@pytest.fixture
def package(tmp_path: Path) -> Path:
    directory = tmp_path / "package"
    directory.mkdir()
    (directory / "LICENSE.txt").write_bytes(b"example licence\n")
    (directory / "terraform-provider-demo_v1.2.3").write_bytes(b"not a real binary\n")
    return directory


def get_error_code(directory: Path, limits: DirectoryLimits | None = None) -> str:
    with pytest.raises(ArchiveError) as caught:
        inspect_directory(directory, limits=limits)
    assert caught.value.message
    return caught.value.code


def test_hash_matches_worked_example(package: Path) -> None:
    facts = inspect_directory(package)
    assert (facts.h1.text, facts.files, facts.size) == (EXAMPLE_H1, 2, 34)
    assert facts.executables == ("terraform-provider-demo_v1.2.3",)


def test_empty_directories_and_modes_are_ignored(package: Path) -> None:
    (package / "docs").mkdir()
    (package / "LICENSE.txt").chmod(0o600)
    assert inspect_directory(package).h1.text == EXAMPLE_H1


def test_empty_directory_has_empty_hash(tmp_path: Path) -> None:
    assert inspect_directory(tmp_path).h1.text == EMPTY_H1


def test_root_may_be_symlink(package: Path, tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to("package")
    assert inspect_directory(tmp_path / "link").h1.text == EXAMPLE_H1


@pytest.mark.usefixtures("raw_file_names")
def test_names_are_raw_bytes_in_byte_order(tmp_path: Path) -> None:
    (tmp_path / "a").mkdir()
    for name in (b"a/b", b"a-b", b"caf\xe9", b"B", b"\xc3\xa9", b"back\\slash"):
        (tmp_path / os.fsdecode(name)).write_bytes(name)
    assert inspect_directory(tmp_path).h1.text == "h1:WnRlRb+FsZbOzWfcoD2mMsGVM99eEfZGcm44S8QxPbg="


def test_symlink_to_file_hashes_like_copy(package: Path) -> None:
    (package / "copy").symlink_to("LICENSE.txt")
    linked = inspect_directory(package).h1
    (package / "copy").unlink()
    (package / "copy").write_bytes(b"example licence\n")
    assert linked == inspect_directory(package).h1
    assert linked.text == "h1:P99VWFe2kEYAnkAJ88zxxv5+L/k/te9OrqlQTWGp9aE="


def test_symlink_to_directory_is_rejected(package: Path) -> None:
    (package / "docs").mkdir()
    (package / "more").symlink_to("docs")
    assert get_error_code(package) == "link-to-folder"


@pytest.mark.parametrize("target", ["nowhere", "loop"])
def test_broken_symlink_is_rejected(target: str, package: Path) -> None:
    (package / "loop").symlink_to(target)
    assert get_error_code(package) == "broken-link"


def test_fifo_is_rejected_without_blocking(package: Path) -> None:
    os.mkfifo(package / "pipe")
    assert get_error_code(package) == "special-file"


def test_symlink_to_device_is_rejected(package: Path) -> None:
    (package / "null").symlink_to("/dev/null")
    assert get_error_code(package) == "special-file"


def test_newline_in_name_is_rejected(package: Path) -> None:
    (package / "a\nb").write_bytes(b"")
    assert get_error_code(package) == "line-feed-in-name"


def test_root_must_be_directory(package: Path) -> None:
    assert get_error_code(package / "LICENSE.txt") == "not-a-folder"


def test_missing_or_looping_root_is_unreadable(tmp_path: Path) -> None:
    assert get_error_code(tmp_path / "nothing") == "unreadable"
    (tmp_path / "loop").symlink_to("loop")
    assert get_error_code(tmp_path / "loop") == "unreadable"


@pytest.mark.usefixtures("file_permissions")
@pytest.mark.parametrize("name", ["LICENSE.txt", "docs"])
def test_permission_denied_is_reported_as_unreadable(name: str, package: Path) -> None:
    (package / "docs").mkdir()
    (package / name).chmod(0)
    assert get_error_code(package) == "unreadable"
    (package / name).chmod(0o700)


def test_entry_and_size_limits(package: Path) -> None:
    assert get_error_code(package, DirectoryLimits(entries=1)) == "too-many-files"
    assert get_error_code(package, DirectoryLimits(size=33)) == "too-large"
    assert inspect_directory(package, limits=DirectoryLimits(entries=2, size=34)).size == 34


def test_large_file_is_hashed_in_chunks(tmp_path: Path) -> None:
    noise = hashlib.shake_256(b"seed").digest(3 * 1024 * 1024)
    (tmp_path / "noise").write_bytes(noise)
    assert inspect_directory(tmp_path).h1.text == "h1:x3fD7t1lWSUllnz+ki2bGu30Sho9nIkrHAbvuN+bFiY="
