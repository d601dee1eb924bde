"""Writing output files. Links and FIFOs in the working tree are replaced, never followed."""

import os
import resource
import stat
import tempfile
import threading
from pathlib import Path

import pytest

from lockwarden.core.system.log import LOG_VARIABLE, write_log
from lockwarden.core.system.output_files import write_output_file
from lockwarden.core.system.symlinks import escapes_working_tree, find_symlinked_parent, find_working_tree
from lockwarden.core.values.errors import InputError, SaveError

ORIGINAL, REPORT = b"somebody else's\n", b"a report\n"


@pytest.fixture
def victim(tmp_path: Path) -> Path:
    """A file outside of the working tree."""
    path = tmp_path / "victim"
    path.write_bytes(ORIGINAL)
    return path


@pytest.fixture(params=["repository", "plain folder"])
def tree(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current directory, with or without a Git repository."""
    directory = tmp_path / "tree"
    directory.mkdir()
    if request.param == "repository":
        (directory / ".git").mkdir()
    monkeypatch.chdir(directory)
    return directory


def write(path: str | Path) -> None:
    write_output_file(Path(path), REPORT, description="the text report")


def is_regular_report(path: Path) -> bool:
    status = path.lstat()
    return stat.S_ISREG(status.st_mode) and status.st_nlink == 1 and path.read_bytes() == REPORT


def test_file_is_created_or_replaced(tree: Path) -> None:
    for _ in range(2):
        write("report")
        assert is_regular_report(tree / "report")
    assert [path.name for path in tree.iterdir() if path.name != ".git"] == ["report"]


def test_symlink_is_replaced(tree: Path, victim: Path) -> None:
    (tree / "report").symlink_to("../victim")
    write("report")
    assert is_regular_report(tree / "report")
    assert victim.read_bytes() == ORIGINAL


def test_dangling_symlink_target_is_not_created(tree: Path, tmp_path: Path) -> None:
    (tree / "report").symlink_to(tmp_path / "nothing")
    write("report")
    assert is_regular_report(tree / "report")
    assert not (tmp_path / "nothing").exists()


def test_hard_link_is_replaced(tree: Path, victim: Path) -> None:
    os.link(victim, tree / "report")
    write("report")
    assert is_regular_report(tree / "report")
    assert victim.read_bytes() == ORIGINAL


def test_fifo_is_replaced_without_blocking(tree: Path) -> None:
    os.mkfifo(tree / "report")
    write("report")
    assert is_regular_report(tree / "report")


@pytest.mark.parametrize("name", ["a/report", "a/b/report", "./a/b/../report"])
def test_symlinked_parent_is_rejected(tree: Path, tmp_path: Path, name: str) -> None:
    outside = tmp_path / "outside"
    (outside / "b").mkdir(parents=True)
    (tree / "a").symlink_to(outside)
    with pytest.raises(SaveError, match=r"text report .*/a is a symlink") as caught:
        write(name)
    assert caught.value.hint
    assert [path for path in outside.rglob("*") if path.is_file()] == []


def test_working_tree_is_protected_from_any_directory(
    victim: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    tree = tmp_path / "tree"
    (tree / ".git").mkdir(parents=True)
    (tree / "report").symlink_to(victim)
    (tree / "a").symlink_to(tmp_path)
    (tmp_path / "way").symlink_to(tree)
    monkeypatch.chdir("/")
    for path in (tree / "report", tmp_path / "way" / "report"):
        path.unlink()
        path.symlink_to(victim)
        write(path)
        assert is_regular_report(tree / "report")
    for path in (tree / "a" / "victim", tmp_path / "way" / "a" / "victim"):
        with pytest.raises(SaveError):
            write(path)
    assert victim.read_bytes() == ORIGINAL


def test_nested_repository_does_not_hide_symlink(tmp_path: Path, victim: Path) -> None:
    outside = tmp_path / "outside"
    (outside / ".git").mkdir(parents=True)
    (tmp_path / "tree" / ".git").mkdir(parents=True)
    (tmp_path / "tree" / "a").symlink_to(outside)
    assert find_working_tree(tmp_path / "tree" / "a" / "x") == tmp_path / "tree"
    assert find_symlinked_parent(tmp_path / "tree" / "a" / "x") == tmp_path / "tree" / "a"
    assert escapes_working_tree(tmp_path / "tree" / "a" / "x")


def test_working_tree_may_be_reached_through_symlink(tmp_path: Path) -> None:
    (tmp_path / "tree" / ".git").mkdir(parents=True)
    (tmp_path / "way").symlink_to(tmp_path / "tree")
    path = tmp_path / "way" / "x"
    assert (find_working_tree(path), find_symlinked_parent(path), escapes_working_tree(path)) == (
        tmp_path / "way",
        None,
        False,
    )
    assert not escapes_working_tree(tmp_path / "x")


def test_symlinks_are_followed_only_until_working_tree(tmp_path: Path, victim: Path) -> None:
    """The working tree is untrusted, whichever path leads into it."""
    (tmp_path / "tree" / "reports").mkdir(parents=True)
    (tmp_path / "tree" / ".git").mkdir()
    (tmp_path / "own").symlink_to("tree/reports")
    (tmp_path / "latest").symlink_to("tree/reports/latest")
    for path in (tmp_path / "own" / "report", tmp_path / "latest"):
        write(path)
        assert is_regular_report(Path(os.path.realpath(path)))
    assert (tmp_path / "latest").is_symlink()
    (tmp_path / "tree" / "reports" / "latest").unlink()
    (tmp_path / "tree" / "reports" / "latest").symlink_to(victim)
    with pytest.raises(SaveError, match="reports/latest is a symlink"):
        write(tmp_path / "latest")
    assert escapes_working_tree(tmp_path / "latest")
    assert not escapes_working_tree(tmp_path / "own" / "report")
    (tmp_path / "tree" / "reports").rename(tmp_path / "tree" / "before")
    (tmp_path / "tree" / "reports").symlink_to("..")
    with pytest.raises(SaveError, match="tree/reports is a symlink"):
        write(tmp_path / "own" / "victim")
    assert find_symlinked_parent(tmp_path / "own" / "victim") == tmp_path / "tree" / "reports"
    assert victim.read_bytes() == ORIGINAL


@pytest.mark.skipif(not Path("/proc/self/cwd").exists(), reason="the system has no such name for the current folder")
def test_proc_cwd_does_not_bypass_symlink_check(tree: Path, tmp_path: Path, victim: Path) -> None:
    (tree / "away").symlink_to("..")
    if (tree / ".git").exists():
        with pytest.raises(SaveError, match="away is a symlink"):
            write("/proc/self/cwd/away/victim")
        assert victim.read_bytes() == ORIGINAL
    write("/proc/self/cwd/report")
    assert is_regular_report(tree / "report")


def test_symlinks_and_fifos_outside_working_tree_are_followed(victim: Path, tmp_path: Path) -> None:
    (tmp_path / "latest").symlink_to(victim)
    write(tmp_path / "latest")
    assert (tmp_path / "latest").is_symlink()
    assert victim.read_bytes() == REPORT
    os.mkfifo(tmp_path / "pipe")
    received: list[bytes] = []
    reader = threading.Thread(target=lambda: received.append((tmp_path / "pipe").read_bytes()))
    reader.start()
    write(tmp_path / "pipe")
    reader.join()
    assert received == [REPORT]
    assert stat.S_ISFIFO((tmp_path / "pipe").stat().st_mode)


@pytest.mark.parametrize("prefix", ["/", ""])
def test_writes_to_dev_fd(monkeypatch: pytest.MonkeyPatch, prefix: str) -> None:
    monkeypatch.chdir("/")
    read_fd, write_fd = os.pipe()
    try:
        write(f"{prefix}dev/fd/{write_fd}")
        assert os.read(read_fd, 100) == REPORT
    finally:
        os.close(read_fd)
        os.close(write_fd)


@pytest.mark.parametrize("name", ["nothing/report", ".", "file/report"])
def test_write_failure_has_hint(tree: Path, name: str) -> None:
    (tree / "file").write_bytes(ORIGINAL)
    with pytest.raises(SaveError, match="text report") as caught:
        write(name)
    assert caught.value.hint
    assert (tree / "file").read_bytes() == ORIGINAL


@pytest.mark.skipif(not os.access("/dev/shm", os.W_OK), reason="this system has no shared memory directory")
def test_checkout_in_shared_memory_is_not_taken_for_a_device(victim: Path) -> None:
    with tempfile.TemporaryDirectory(dir="/dev/shm") as checkout:
        Path(checkout, ".git").mkdir()
        planted = Path(checkout, "report")
        planted.symlink_to(victim)
        with pytest.raises(InputError), write_log({LOG_VARIABLE: str(planted)}):
            pass
        write(planted)
        assert is_regular_report(planted)
    assert victim.read_bytes() == ORIGINAL


def test_planted_link_to_the_device_directory_is_refused(tree: Path) -> None:
    (tree / "reports").symlink_to("/dev")
    with pytest.raises(SaveError):
        write(Path("reports/null"))


def test_failed_write_keeps_the_old_content(tree: Path, victim: Path) -> None:
    (tree / "report").write_bytes(ORIGINAL)
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (3, limits[1]))
    try:
        with pytest.raises(SaveError) as outside:
            write(victim)
        with pytest.raises(SaveError) as inside:
            write("report")
        with pytest.raises(SaveError) as new:
            write(victim.with_name("new"))
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)

    assert victim.read_bytes() == (tree / "report").read_bytes() == ORIGINAL
    assert "incomplete" not in outside.value.message + inside.value.message
    assert "incomplete" in new.value.message


def test_shorter_content_leaves_nothing_of_the_old(victim: Path) -> None:
    victim.write_bytes(REPORT * 2)
    write(victim)
    assert victim.read_bytes() == REPORT


@pytest.mark.usefixtures("file_permissions")
def test_write_protected_file_is_not_called_lost(tree: Path, victim: Path) -> None:
    victim.chmod(0o444)
    with pytest.raises(SaveError) as caught:
        write(victim)
    assert victim.read_bytes() == ORIGINAL
    assert "is lost" not in caught.value.message
