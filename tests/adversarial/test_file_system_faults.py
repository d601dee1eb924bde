"""Full, read-only and failing disks are reported and never leave partly written files."""

import contextlib
import errno
import os
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Self

import pytest
from adversarial.parties import Parties
from adversarial.scene import BOTH, Scene, SceneResult, entry
from builders.stored_packages import run, store_packages

from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.values.errors import NoAnswerError, SaveError
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file
from lockwarden.demo.lockfile import NAME
from lockwarden.demo.releases import Release

OLD, NEW = b"# old\n", b"# new\n"


class Disk:
    """A temporary tmpfs mount of `SIZE` bytes."""

    SIZE = 64 * 1024

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def fill(self) -> None:
        """Use up all free space."""
        with (self.folder / "filling").open("wb", buffering=0) as file, contextlib.suppress(OSError):
            while True:
                file.write(bytes(1024))
        assert shutil.disk_usage(self.folder).free == 0

    def make_read_only(self) -> None:
        """Remount read-only, which also blocks writes by root."""
        self._mount("-o", "remount,ro", self.folder)

    def names(self) -> list[str]:
        return sorted(path.name for path in self.folder.iterdir() if path.name != "filling")

    def __enter__(self) -> Self:
        self.folder.mkdir()
        if shutil.which("mount") is None or self._mount("-t", "tmpfs", "-o", f"size={self.SIZE}", "tmpfs", self.folder):
            pytest.skip("needs the right to mount a file system")
        return self

    def __exit__(self, *_: object) -> None:
        subprocess.run(["umount", self.folder], check=True)

    def _mount(self, *args: str | Path) -> int:
        return subprocess.run(["mount", *args], capture_output=True).returncode


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[Disk]:
    with Disk(tmp_path / "disk") as mounted:
        yield mounted


def write_incomplete_lock(scene: Scene, parties: Parties) -> Release:
    """Write a lock file that `lockwarden lock` would add hashes to."""
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release, release.packages["linux_amd64"].zh))
    return release


def copy_lock_file(scene: Scene, disk: Disk) -> Path:
    shutil.copy(scene.lock_file, disk.folder / NAME)
    return disk.folder / NAME


def run_failing_lock(scene: Scene, directory: Path) -> SceneResult:
    """Run `lockwarden lock` and assert that the lock file is unchanged."""
    before = (directory / NAME).read_bytes()
    result = replace(scene, folder=directory).run_main("lock", *BOTH)
    assert (directory / NAME).read_bytes() == before
    return result


def assert_save_error(result: SceneResult, reason: str) -> None:
    assert result.code == 2, result.debug_output
    message, hint = result.err.splitlines()
    assert message.startswith("lockwarden: error: ")
    assert reason in message
    assert "unchanged" in message
    assert hint.startswith("  hint: ")


def test_full_disk_preserves_lock_file(scene: Scene, parties: Parties, disk: Disk) -> None:
    write_incomplete_lock(scene, parties)
    copy_lock_file(scene, disk)
    disk.fill()
    assert_save_error(run_failing_lock(scene, disk.folder), "No space left on device")
    assert disk.names() == [NAME]


def test_read_only_disk_preserves_lock_file(scene: Scene, parties: Parties, disk: Disk) -> None:
    write_incomplete_lock(scene, parties)
    copy_lock_file(scene, disk)
    disk.make_read_only()
    assert_save_error(run_failing_lock(scene, disk.folder), "Read-only file system")
    assert disk.names() == [NAME]


@pytest.mark.parametrize("call", ["open", "fchmod", "fsync", "replace"])
def test_io_error_preserves_lock_file(
    scene: Scene, parties: Parties, monkeypatch: pytest.MonkeyPatch, call: str
) -> None:
    write_incomplete_lock(scene, parties)
    before = scene.lock_file.read_bytes()
    scene.environment["XDG_CACHE_HOME"] = str(scene.folder.parent / "cache")
    inject_io_error(monkeypatch, call, within=scene.folder)
    assert_save_error(scene.run("lock", *BOTH), os.strerror(errno.EIO))
    assert scene.lock_file.read_bytes() == before
    assert [path.name for path in scene.folder.iterdir()] == [NAME]


@pytest.mark.parametrize(
    ("kind", "call"),
    [(kind, call) for kind in ("lock file", "policy") for call in ("open", "fchmod", "fsync", "replace")]
    + [("new policy", call) for call in ("open", "fsync", "link")],
)
def test_failed_save_leaves_directory_unchanged(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, kind: str, call: str
) -> None:
    file = tmp_path / "file"
    if kind != "new policy":
        file.write_bytes(OLD)
    inject_io_error(monkeypatch, call, within=tmp_path)
    savers = {
        "lock file": partial(save_lock_file, expected=OLD),
        "policy": partial(save_project_file, expected=OLD),
        "new policy": partial(save_project_file, expected=None),
    }
    with pytest.raises(SaveError, match=os.strerror(errno.EIO)) as caught:
        savers[kind](file, NEW)
    assert caught.value.hint
    monkeypatch.undo()
    assert [path.read_bytes() for path in tmp_path.iterdir()] == ([] if kind == "new policy" else [OLD])


def inject_io_error(monkeypatch: pytest.MonkeyPatch, call: str, *, within: Path) -> None:
    """Make an `os` function fail with EIO for temporary files under `within`."""
    real = getattr(os, call)

    def broken(target: str | Path | int, *args: object, **kwargs: object) -> object:
        name = str(target)
        if isinstance(target, int):
            temporary_files = within.rglob("*.tmp")
            name = next((str(path) for path in temporary_files if os.path.samestat(path.stat(), os.fstat(target))), "")
        if name.startswith(f"{within}/") and name.endswith(".tmp"):
            raise OSError(errno.EIO, os.strerror(errno.EIO), name)
        return real(target, *args, **kwargs)

    monkeypatch.setattr(os, call, broken)
    if call == "link":
        monkeypatch.setattr(os, "rename", broken)  # the fallback when hard links are unsupported


def test_full_cache_disk_leaves_h1_unchecked(scene: Scene, parties: Parties, disk: Disk) -> None:
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release))
    disk.fill()
    result = scene.check_main(*BOTH, expected=3, XDG_CACHE_HOME=str(disk.folder))
    zh = {package.zh for package in release.packages.values()}
    assert result.confirmed("widget") == zh
    assert {result.verdicts("widget")[package.h1] for package in release.packages.values()} == {"unchecked"}
    (problem,) = result.provider("widget")["problems"]
    assert problem["code"] == "store-failed"
    assert "No space left on device" in problem["message"]
    assert list(disk.folder.rglob("*.part")) == []


def test_download_that_fills_the_temporary_directory_names_it(disk: Disk, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("tempfile.tempdir", str(disk.folder))
    with pytest.raises(NoAnswerError) as caught:
        run(store_packages(None, bytes(2 * Disk.SIZE)))
    assert caught.value.code == "store-failed"
    assert f"{disk.folder}:" in caught.value.message
    assert "--jobs 1" in caught.value.hint


def test_full_temporary_directory_is_not_blamed_on_the_key(
    scene: Scene, parties: Parties, disk: Disk, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("servers.in_process.SPEEDUPS", ())
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release))
    # Python chooses another directory if this one has no room at all.
    (disk.folder / "filling").write_bytes(bytes(Disk.SIZE - 4096))
    result = scene.check_main(*BOTH, expected=3, TMPDIR=str(disk.folder))
    (problem,) = result.provider("widget")["problems"]
    assert problem["code"] == "signature-not-checked"
    assert str(disk.folder) in problem["message"]


def test_read_only_cache_is_skipped(scene: Scene, parties: Parties, disk: Disk) -> None:
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release))
    disk.make_read_only()
    result = scene.check_main(*BOTH, expected=0, XDG_CACHE_HOME=str(disk.folder))
    assert result.confirmed("widget") == set(entry(release).hashes)
    message, hint = result.err.splitlines()
    assert message.endswith("packages: Read-only file system")
    assert "XDG_CACHE_HOME" in hint


def test_full_tmpdir_does_not_fail_check(scene: Scene, parties: Parties, disk: Disk) -> None:
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release))
    disk.fill()
    result = scene.check_main(*BOTH, "--no-cache", expected=0, TMPDIR=str(disk.folder))
    assert result.confirmed("widget") == set(entry(release).hashes)
