"""The text archives that hold recorded fixtures are canonical and round-trip without loss."""

import subprocess
import sys
from pathlib import Path

import pytest
from servers.packed import contents, flaws, pack, packable, unpack, unpacked

ROOT = Path(__file__).parents[2]
ARCHIVES = ("tests/conformance/world.txt", "fuzz/corpus.txt")


def run_script(*arguments: str | Path) -> str:
    command = [sys.executable, ROOT / "scripts" / "archive.py", *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


@pytest.mark.parametrize("name", [ARCHIVES[0], ARCHIVES[1]])
def test_unpack_and_pack_round_trip(name: str, tmp_path: Path) -> None:
    archive, directory = ROOT / name, tmp_path / "unpacked"
    assert flaws(archive) == []
    directory.mkdir()
    unpack(archive, directory)
    files = {
        path.relative_to(directory).as_posix(): path.read_bytes() for path in directory.rglob("*") if path.is_file()
    }
    assert files == contents(archive)
    repacked = tmp_path / "again.txt"
    run_script("pack", repacked, directory)
    assert flaws(repacked) == []
    assert packable(repacked) == packable(archive)


def test_pack_normalizes_order_and_modes(tmp_path: Path) -> None:
    files = {"b/x": (0o640, b"one"), "a": (0o700, b"two")}
    for name, entries in (("one", files), ("two", dict(reversed(files.items())))):
        pack(tmp_path / name, entries)
    assert (tmp_path / "one").read_bytes() == (tmp_path / "two").read_bytes()
    assert packable(tmp_path / "one") == {"a": (0o755, b"two"), "b/x": (0o644, b"one")}


def test_added_file_is_listed(tmp_path: Path) -> None:
    archive, file = tmp_path / "some.txt", tmp_path / "new"
    pack(archive, {"old": (0o644, b"1")})
    file.write_bytes(b"22")
    run_script("add", archive, "found", file)
    assert run_script("list", archive).split() == ["2", "found/new", "1", "old"]
    assert run_script("check", archive) == ""


@pytest.mark.parametrize(
    "text",
    [
        "file 644 b\n|\nfile 644 a\n|\n",
        "file 644 a\n|\n" * 2,
        "file 600 a\n|\n",
        "file 644 ../a\n|\n",
        "file 644 a\nx\n",
    ],
)
def test_malformed_archive_is_not_unpacked(text: str, tmp_path: Path) -> None:
    archive = tmp_path / "some.txt"
    archive.write_text(text, encoding="ascii")
    assert len(flaws(archive)) == 1
    with pytest.raises(ValueError, match=archive.name):
        unpack(archive, tmp_path / "out")
    assert list(tmp_path.iterdir()) == [archive]


@pytest.mark.parametrize("content", [b"", b"\n", bytes(range(256)), b"|\\n\\\nfile 644 b\r\n"])
def test_any_content_round_trips_as_printable_text(content: bytes, tmp_path: Path) -> None:
    archive, files = tmp_path / "some.txt", dict.fromkeys(("a", "z"), (0o644, content))
    pack(archive, files)
    assert packable(archive) == files
    assert archive.read_bytes().decode("ascii").replace("\n", "").isprintable()


def test_archive_is_unpacked_once_per_session() -> None:
    archive = ROOT / ARCHIVES[0]
    assert unpacked(archive) == unpacked(archive)
    assert (unpacked(archive) / "cases.json").read_bytes() == contents(archive)["cases.json"]
