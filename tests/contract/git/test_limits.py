"""Tests for the time and output limits on Git subprocesses."""

import os
from pathlib import Path

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text
from contract.gpg_signatures.gpg_keyring import find_leaked_processes

from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.git.model import GitLimits
from lockwarden.core.workspace.git.repository import find_repository

HANG = f"sleep 8765.{os.getpid()}"
"""A command line that is unique to this test process."""
SHORT = GitLimits(seconds=0.5)


def fake_git(home: Home, *lines: str) -> dict[str, str]:
    """Return an environment in which `git` is a shell script."""
    script = home.folder / "bin" / "git"
    script.parent.mkdir()
    script.write_text("\n".join(["#!/bin/sh", *lines, ""]), encoding="utf-8")
    script.chmod(0o755)
    return {**home.environ, "PATH": f"{script.parent}:{home.environ['PATH']}"}


def expect_error(directory: Path, environ: dict[str, str], limits: GitLimits = SHORT) -> GitError:
    with pytest.raises(GitError) as caught:
        find_repository(directory, environ, limits=limits)
    assert caught.value.hint
    assert caught.value.message.isprintable()
    return caught.value


def test_reading_git_config_times_out(work: WorkTree) -> None:
    pipe = work.folder / ".git" / "pipe"
    os.mkfifo(pipe)
    work.git("config", "include.path", str(pipe))
    error = expect_error(work.folder, work.environ)
    assert error.code == "timeout"
    assert "0.5 seconds" in error.message
    assert find_leaked_processes(str(work.folder)) == []


@pytest.mark.parametrize("lines", [(f"{HANG} & wait",), (f"{HANG} &", "exit 0"), (f"exec {HANG} >&- 2>&-",)])
def test_hanging_git_is_killed_with_its_children(home: Home, work: WorkTree, lines: tuple[str, ...]) -> None:
    assert expect_error(work.folder, fake_git(home, *lines)).code == "timeout"
    assert find_leaked_processes(HANG) == []


def test_endless_output_exceeds_limit(home: Home, work: WorkTree) -> None:
    error = expect_error(work.folder, fake_git(home, "yes"), GitLimits(listing_bytes=100_000))
    assert error.code == "too-large"
    assert "limit of 100000 bytes" in error.message


def test_stderr_is_truncated_escaped_and_redacted(home: Home, work: WorkTree) -> None:
    noise = "head -c 1000000 /dev/zero | tr '\\0' x >&2"
    print_error = "printf 'fatal: \\033[31mhttps://user:secret@host.test/x %s\\n' bad >&2"
    error = expect_error(work.folder, fake_git(home, print_error, noise, "exit 128"), GitLimits())
    assert "<U+001B>[31mhttps://host.test/x bad" in error.message
    assert "secret" not in error.message
    assert len(error.message) < 500


def test_silent_failure_reports_exit_code(home: Home, work: WorkTree) -> None:
    assert "exit code 3" in expect_error(work.folder, fake_git(home, "exit 3"), GitLimits()).message


def test_start_failure_raises_tool_error(home: Home, work: WorkTree) -> None:
    environ = fake_git(home)
    (home.folder / "bin" / "git").write_bytes(b"\x7fELF nonsense")
    with pytest.raises(ToolError, match="cannot start"):
        find_repository(work.folder, environ)


def test_tree_bomb_exceeds_listing_limit(work: WorkTree) -> None:
    work.write("file", b"x")
    work.commit()
    tree = work.git("rev-parse", "HEAD^{tree}")
    for _ in range(12):
        listing = "".join(f"040000 tree {tree}\t{number}\n" for number in range(10))
        tree = work.git("mktree", stdin=listing.encode())
    commit = work.git("commit-tree", tree, "-m", "Unfolds")
    work.write(LOCK, lock_text())
    repository = work.repository(limits=GitLimits(listing_bytes=5_000_000))
    revision = repository.resolve(commit)
    assert repository.read_file(revision, work.folder / LOCK) is None
    with pytest.raises(GitError) as caught:
        repository.read_file(revision, work.folder / LOCK, current_data=lock_text())
    assert caught.value.code == "too-large"


def test_oversized_tree_object_is_rejected(work: WorkTree) -> None:
    for number in range(50):
        work.write(f"{number}", b"x")
    work.commit()
    repository = work.repository(limits=GitLimits(object_bytes=1000))
    with pytest.raises(GitError, match="larger than the limit of 1000 bytes"):
        repository.read_file(repository.resolve("HEAD"), work.folder / "1")
