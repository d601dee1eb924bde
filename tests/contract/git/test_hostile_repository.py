"""Check that reading a hostile repository runs no programs, fetches nothing and writes nothing."""

import hashlib
import os
from pathlib import Path

import pytest
from contract.git.hostile import HOOKS, Trap, set_trap
from contract.git.repositories import LOCK, Home, lock_text

from lockwarden.core.values.errors import GitError, UnknownRevisionError
from lockwarden.core.workspace.git import executable as program
from lockwarden.core.workspace.git.identity import read_git_identity
from lockwarden.core.workspace.git.repository import Repository, find_repository
from lockwarden.core.workspace.git.trees import list_files_above

SSH = "ssh://git@remote.test/repo.git"
RUN_BY_PLAIN_GIT = frozenset(
    {
        "alias.st",
        "core.fsmonitor",
        "core.pager",
        "core.sshCommand",
        "diff.bad.command",
        "diff.bad.textconv",
        "filter.bad.clean",
        "gpg.program",
        "hooks.reference-transaction",
    }
)
"""The configured programs that the control test triggers."""


@pytest.fixture(scope="module")
def trap(tmp_path_factory: pytest.TempPathFactory) -> Trap:
    """A hostile repository shared by the read-only tests."""
    return set_trap(Home(folder=tmp_path_factory.mktemp("hostile").resolve()), url=SSH)


def open_repository(trap: Trap) -> Repository:
    repository = find_repository(trap.work.folder / LOCK, trap.environ)
    assert repository is not None
    return repository


def snapshot_tree(directory: Path) -> dict[str, tuple[int, int, str]]:
    """Return the mode, mtime and digest of every path under a directory."""
    return {
        str(path): (path.lstat().st_mode, path.lstat().st_mtime_ns, digest(path))
        for path in sorted(directory.rglob("*"))
    }


def digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else ""


def test_control_plain_git_runs_configured_programs(home: Home) -> None:
    trap = set_trap(home, url=SSH)
    # Git filters a file only if its size is unchanged and its timestamp is in doubt. Do not leave that to the clock.
    os.utime(trap.work.folder / "main.tf", (1, 1))
    ran = trap.run_plain_git("status")
    assert {"core.fsmonitor", "filter.bad.clean"} <= ran
    trap.work.write("main.tf", b"# two\n")
    ran |= trap.run_plain_git("-c", "core.fsmonitor=false", "diff", "HEAD~1")
    ran |= trap.run_plain_git("diff", "--no-ext-diff", "HEAD~1")
    ran |= trap.run_plain_git("log", "-p", "-2")
    ran |= trap.run_plain_git("log", terminal=True)
    ran |= trap.run_plain_git("st")
    ran |= trap.run_plain_git("cat-file", "-p", f"{trap.commits[0]}:{trap.lost}")
    ran |= trap.run_plain_git("update-ref", "refs/heads/new", "HEAD")
    assert ran >= RUN_BY_PLAIN_GIT


def test_resolving_revisions_runs_no_programs(trap: Trap) -> None:
    repository = open_repository(trap)
    for name in ("HEAD", "main", "HEAD~1", "origin/HEAD", "@{upstream}", trap.signed[:12]):
        assert repository.resolve(name).id in trap.commits
    for name in ("nope", f":{LOCK}", f":0:{LOCK}", "f" * 40):
        with pytest.raises(UnknownRevisionError):
            repository.resolve(name)
    assert trap.pop_markers() == set()


def test_git_log_runs_no_signature_program(trap: Trap) -> None:
    git = program.Git.create(trap.work.folder, trap.environ)
    output = git.check_output("log", "-3", "--format=%H", trap.signed, operation="list commits")
    assert trap.signed in output.decode("ascii").split()
    assert trap.pop_markers() == set()


def test_reading_files_runs_no_programs(trap: Trap) -> None:
    repository = open_repository(trap)
    first, second, signed = (repository.resolve(commit) for commit in trap.commits)
    path = trap.work.folder / LOCK
    for revision in (second, signed):
        file = repository.read_file(revision, path, current_data=lock_text("h1:now"))
        assert file is not None
        assert file.data == lock_text()
    renamed = repository.read_file(first, path, current_data=lock_text())
    assert renamed is not None
    assert renamed.renamed_from == f"old/{LOCK}"
    assert trap.pop_markers() == set()


def test_missing_object_is_not_fetched(trap: Trap) -> None:
    repository = open_repository(trap)
    with pytest.raises(GitError) as caught:
        repository.read_file(repository.resolve(trap.commits[0]), trap.work.folder / trap.lost)
    assert caught.value.code == "missing-object", caught.value.message
    with pytest.raises(GitError) as caught:
        repository.read_file(
            repository.resolve(trap.commits[0]), trap.work.folder / LOCK, current_data=lock_text("h1:like lost")
        )
    assert caught.value.code == "missing-object", caught.value.message
    assert trap.pop_markers() == set()


LAZY, PROTOCOL = "GIT_NO_LAZY_FETCH", "GIT_ALLOW_PROTOCOL"
BOTH = [LAZY, PROTOCOL]
"""The guards against fetching. Older Git versions ignore the first, so the second must suffice."""


@pytest.mark.parametrize(
    ("kind", "missing", "fetched"),
    [
        ("ssh", [LAZY], False),
        ("ext", [LAZY], False),
        ("helper", [LAZY], False),
        ("file", [LAZY], False),
        ("git", [LAZY], False),
        ("ext", [PROTOCOL], False),
        ("ext", BOTH, True),
    ],
)
def test_either_guard_prevents_lazy_fetch(
    home: Home, monkeypatch: pytest.MonkeyPatch, kind: str, missing: list[str], fetched: bool
) -> None:
    script = home.folder / "trap" / "bin" / "core.sshCommand"
    urls = {
        "ssh": SSH,
        "ext": f"ext::{script} x",
        "file": f"file://{home.folder}/hostile",
        "helper": "bad::x",
        "git": "git://127.0.0.1:9/x",
    }
    trap = set_trap(home, url=urls[kind])
    for name in missing:
        monkeypatch.delitem(program._FORCED_VARIABLES, name, raising=False)
    repository = open_repository(trap)
    with pytest.raises(GitError) as caught:
        repository.read_file(repository.resolve(trap.commits[0]), trap.work.folder / trap.lost)
    assert (caught.value.code == "missing-object") is not fetched, caught.value.message
    assert trap.pop_markers() == ({"core.sshCommand"} if fetched else set())


def test_hooks_credential_helpers_ssh_and_pager_are_disabled(home: Home, monkeypatch: pytest.MonkeyPatch) -> None:
    """No current command reaches these features. Each is disabled by one setting in case a future command does."""
    trap = set_trap(home, url=SSH)
    monkeypatch.delitem(program._FORCED_VARIABLES, PROTOCOL)
    git = program.Git.create(trap.work.folder, trap.environ)
    git.check_output("update-ref", "refs/heads/new", "HEAD", operation="make a branch")
    assert trap.pop_markers() == set(), "hooks"
    result = git.run(
        "credential", "fill", stdin=b"protocol=https\nhost=example.test\n\n", operation="ask for a password"
    )
    assert trap.pop_markers() == set(), "helpers for passwords"
    assert "terminal prompts disabled" in result.stderr
    git.run("ls-remote", SSH, operation="ask a server")
    assert trap.pop_markers() == set(), "ssh"
    trap.run([*git._base_command, "log", "-1"], git.environ, terminal=True)
    assert trap.pop_markers() == set(), "pagers"


def test_history_merge_policy_and_identity_run_no_programs(trap: Trap) -> None:
    repository = open_repository(trap)
    path = trap.work.folder / LOCK
    history = repository.list_recent_revisions(path, current_data=lock_text("h1:now"))
    assert [(revision.revision.subject, revision.path) for revision in history] == [
        ("Two", LOCK),
        ("One", f"old/{LOCK}"),
    ]
    assert [suggestion.revision.name for suggestion in repository.suggest_base_branches()] == ["origin/main"]
    assert [side.revision.id for side in repository.find_merge_sides()] == [trap.signed, trap.commits[0]]
    head = repository.resolve("HEAD")
    assert list_files_above(repository.git, head.id, LOCK.encode(), b"main.tf")
    assert repository.read_regular_file(head, "nowhere") is None
    assert repository.list_deleted_files(head, "nowhere") == ()
    assert read_git_identity(trap.work.folder, trap.environ) == "Ada Example <ada@example.test>"
    assert trap.pop_markers() == set()


def test_global_trace2_targets_are_disabled(home: Home) -> None:
    work = home.init("told")
    work.write(LOCK, lock_text())
    work.commit()
    trace_files = [home.folder / f"told-{kind}" for kind in ("normal", "event", "perf")]
    for path in trace_files:
        work.git("config", "--global", f"trace2.{path.name.removeprefix('told-')}Target", str(path))
    work.git("version")
    assert all(path.exists() for path in trace_files), "as any git does"
    for path in trace_files:
        path.unlink()
    assert find_repository(work.folder / LOCK, work.environ) is not None
    assert not any(path.exists() for path in trace_files)


def test_stale_index_is_not_refreshed(home: Home) -> None:
    work = home.init("looked")
    path = work.write("main.tf", b"# one\n")
    work.commit()
    os.utime(path, (0, 0))
    before = snapshot_tree(work.folder / ".git")
    program.Git.create(work.folder, work.environ).check_output("status", operation="compare")
    assert snapshot_tree(work.folder / ".git") == before


def test_reading_writes_nothing(trap: Trap) -> None:
    before = snapshot_tree(trap.work.folder)
    repository = open_repository(trap)
    path = trap.work.folder / LOCK
    for revision in repository.list_recent_revisions(path):
        repository.read_file(revision.revision, path, current_data=lock_text())
    repository.find_merge_sides()
    repository.suggest_base_branches()
    assert snapshot_tree(trap.work.folder) == before


def test_control_hooks_are_executable(trap: Trap) -> None:
    for name in HOOKS:
        assert os.access(trap.work.folder / ".git" / "hooks" / name, os.X_OK)
