"""Applying tar layers to a file tree and hashing it.

Expected h1 hashes are computed independently by `tars.h1`.
"""

import tarfile
from pathlib import Path

import pytest
from unit.sources.oci.tars import PLAIN, directory, file, get_error, h1, hardlink, inspect, special, symlink, tar

from lockwarden.core.authentication.archives.facts import ArchiveLimits


def test_names_are_relative_to_image_root(tmp_path: Path) -> None:
    layer = tar([directory("./"), file("./a"), file("/b"), file("c/./d")])
    assert inspect(tmp_path, layer).h1.text == h1({"a": b"x", "b": b"x", "c/d": b"x"})


def test_upper_layer_adds_and_replaces_files(tmp_path: Path) -> None:
    lower = tar([file("a", b"1"), file("b", b"1"), file("d/x"), file("e")])
    upper = tar([file("b", b"2"), file("c", b"2"), file("d/y")])
    assert inspect(tmp_path, lower, upper).h1.text == h1(
        {"a": b"1", "b": b"2", "c": b"2", "d/x": b"x", "d/y": b"x", "e": b"x"}
    )


def test_files_and_directories_replace_each_other(tmp_path: Path) -> None:
    lower = tar([file("d/x"), file("d/y"), file("f")])
    upper = tar([file("d", b"now a file"), directory("f"), file("f/z")])
    assert inspect(tmp_path, lower, upper).h1.text == h1({"d": b"now a file", "f/z": b"x"})


def test_directories_are_merged(tmp_path: Path) -> None:
    lower = tar([file("d/x")])
    assert inspect(tmp_path, lower, tar([directory("d"), file("d/y")])).h1.text == h1({"d/x": b"x", "d/y": b"x"})


def test_whiteout_removes_lower_entries(tmp_path: Path) -> None:
    lower = tar([file("a"), file("d/x"), file("d/y"), file("e/x")])
    upper = tar([file(".wh.a", b""), file("d/.wh.x", b""), file(".wh.e", b""), file(".wh.unknown", b"")])
    assert inspect(tmp_path, lower, upper).h1.text == h1({"d/y": b"x"})


def test_whiteout_does_not_affect_own_layer(tmp_path: Path) -> None:
    lower = tar([file("a", b"old")])
    for entries in ([file("a", b"new"), file(".wh.a", b"")], [file(".wh.a", b""), file("a", b"new")]):
        assert inspect(tmp_path, lower, tar(entries)).h1.text == h1({"a": b"new"})


def test_opaque_whiteout_clears_lower_directory(tmp_path: Path) -> None:
    lower = tar([file("d/x"), file("d/sub/y"), file("other")])
    upper = tar([file("d/new"), file("d/.wh..wh..opq", b"")])
    assert inspect(tmp_path, lower, upper).h1.text == h1({"d/new": b"x", "other": b"x"})
    assert inspect(tmp_path, lower, tar([file(".wh..wh..opq", b""), file("only")])).h1.text == h1({"only": b"x"})


def test_aufs_metadata_is_ignored(tmp_path: Path) -> None:
    assert inspect(tmp_path, tar([file("a")]), tar([directory(".wh..wh.plnk"), file(".wh..wh.aufs")])).h1.text == h1(
        {"a": b"x"}
    )


def test_symlink_is_hashed_as_its_target(tmp_path: Path) -> None:
    layer = tar(
        [file("bin/tool", b"t"), symlink("a", "bin/tool"), symlink("bin/b", "../a"), symlink("c", "./bin/../bin/b")]
    )
    assert inspect(tmp_path, layer).h1.text == h1({"bin/tool": b"t", "a": b"t", "bin/b": b"t", "c": b"t"})


def test_symlink_to_directory_is_rejected(tmp_path: Path) -> None:
    layer = tar([file("real/file", b"r"), symlink("through", "alias/file"), symlink("alias", "real")])
    error = get_error(tmp_path, layer)  # the alias itself cannot be hashed
    assert (error.code, "alias" in error.message) == ("link-to-folder", True)


def test_hardlink_keeps_original_content(tmp_path: Path) -> None:
    lower = tar([file("a", b"1")])
    upper = tar([hardlink("b", "a"), hardlink("c", "./b"), file("a", b"2")])
    assert inspect(tmp_path, lower, upper).h1.text == h1({"a": b"2", "b": b"1", "c": b"1"})


@pytest.mark.parametrize(
    ("entries", "code"),
    [
        ([symlink("a", "/etc/passwd")], "leaving-link"),
        ([symlink("a", "../x"), file("x")], "leaving-link"),
        ([symlink("d/a", "../../x"), file("x")], "leaving-link"),
        ([symlink("d/a", "../b"), symlink("b", "../x")], "leaving-link"),
        ([symlink("a", "nowhere")], "broken-link"),
        ([symlink("a", "")], "broken-link"),
        ([file("f"), symlink("a", "f/x")], "broken-link"),
        ([symlink("a", "b"), symlink("b", "a")], "broken-link"),
        ([symlink("a", "a/x")], "broken-link"),
        ([directory("d"), symlink("a", "d")], "link-to-folder"),
        ([symlink("a", ".")], "link-to-folder"),
        ([file("../a")], "climbing-name"),
        ([file("a/../../b")], "climbing-name"),
        ([file("a/..")], "climbing-name"),
        ([file("a/.wh...")], ""),
        ([hardlink("a", "b")], "broken-link"),
        ([directory("d"), hardlink("a", "d")], "broken-link"),
        ([hardlink("a", "../b")], "climbing-name"),
        ([hardlink("a", "/")], "broken-link"),
        ([special("a", tarfile.CHRTYPE)], "special-file"),
        ([special("a", tarfile.FIFOTYPE)], "special-file"),
        ([special("a", b"S")], "special-file"),
        ([special("a", b"?")], "special-file"),
        ([file("a"), file("a/b")], "conflicting-names"),
        ([file("./")], "conflicting-names"),
        ([symlink(".", "x")], "conflicting-names"),
        ([file("a\nb")], "line-feed-in-name"),
        ([file("a" * 256)], "too-long-name"),
        ([file("/".join(["a" * 200] * 25))], "broken-tar"),
        ([directory("d"), symlink("l", "d"), file("l/x")], "through-link"),
        ([symlink("l", "/etc"), file("l/cron.d/x")], "through-link"),
    ],
)
def test_unsafe_entries_are_rejected(tmp_path: Path, entries: list[tuple[tarfile.TarInfo, bytes]], code: str) -> None:
    if code:
        assert get_error(tmp_path, tar(entries)).code == code
    else:
        inspect(tmp_path, tar(entries))


def test_symlink_resolution_work_is_limited(tmp_path: Path) -> None:
    """Many symlinks share one long chain, each step of which traverses a deep directory."""
    detour = "/".join(["a"] * 800 + [".."] * 800)
    chain = [symlink(f"l{number}", f"{detour}/l{number + 1}") for number in range(38)]
    many = [symlink(f"m{number}", "l0") for number in range(1_000)]
    layer = tar([directory("/".join(["a"] * 800)), *chain, file("l38"), *many])
    assert get_error(tmp_path, layer).code == "too-many-members"


def test_whiteout_through_symlink_is_rejected(tmp_path: Path) -> None:
    lower = tar([file("d/x"), symlink("l", "d/x")])
    assert get_error(tmp_path, lower, tar([file("l/.wh.x", b"")])).code == "through-link"
    assert get_error(tmp_path, lower, tar([file("l/.wh..wh..opq", b"")])).code == "through-link"


def test_write_through_lower_layer_symlink_is_rejected(tmp_path: Path) -> None:
    assert get_error(tmp_path, tar([symlink("etc", "/etc")]), tar([file("etc/passwd")])).code == "through-link"


def test_whiteout_in_missing_directory_is_ignored(tmp_path: Path) -> None:
    upper = tar([file("d/.wh.x", b""), file("d/.wh..wh..opq", b""), file("a/.wh.x", b"")])
    assert inspect(tmp_path, PLAIN, upper).h1.text == h1({"a": b"content"})


@pytest.mark.parametrize("layer", [b"", bytes(1024)])
def test_empty_layer_adds_no_files(tmp_path: Path, layer: bytes) -> None:
    assert inspect(tmp_path, PLAIN, layer).h1.text == h1({"a": b"content"})
    assert inspect(tmp_path, layer).h1.text == "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="


def test_limits_apply_across_layers(tmp_path: Path) -> None:
    layers = [tar([file(f"{number}", b"x" * 2000)]) for number in range(3)]
    assert get_error(tmp_path, *layers, limits=ArchiveLimits(members=2)).code == "too-many-members"
    assert get_error(tmp_path, *layers, limits=ArchiveLimits(unpacked_size=20_000)).code == "too-large"
    long_names = [tar([file("x" * 100), symlink("y", "x" * 100)]), tar([file("z" * 100)])]
    assert inspect(tmp_path, *long_names, limits=ArchiveLimits(directory_size=301)).files == 3
    error = get_error(tmp_path, *long_names, limits=ArchiveLimits(directory_size=300))
    assert (error.code, "file names" in error.message) == ("too-many-members", True)
    assert get_error(tmp_path, *[PLAIN] * 128).code == "too-many-layers"
