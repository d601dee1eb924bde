"""Tests for repository discovery with worktrees, submodules, symlinks and hooks."""

import json
import os
import shutil
import sys
from pathlib import Path

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text

from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.paths import get_repository_paths
from lockwarden.core.workspace.git.repository import Repository, find_repository


def get_relative_path(repository: Repository, path: Path) -> str:
    return get_repository_paths(path, repository.root)[0].decode()


def test_repository_is_found_from_subdirectory(work: WorkTree) -> None:
    path = work.write(f"live/eu/{LOCK}", lock_text())
    work.commit()
    for start in (path, path.parent, work.folder / "live" / ".." / "live" / "eu" / LOCK):
        repository = find_repository(start, work.environ)
        assert repository is not None
        assert repository.root == work.folder
    assert get_relative_path(work.repository(), path) == f"live/eu/{LOCK}"


def test_path_outside_repository_returns_none(home: Home) -> None:
    assert find_repository(home.folder, home.environ) is None
    assert find_repository(home.folder / "nowhere" / LOCK, home.environ) is None


def test_git_is_not_required_outside_repository(home: Home) -> None:
    assert find_repository(home.folder, {"PATH": ""}) is None


def test_missing_git_error_has_install_hint(work: WorkTree) -> None:
    with pytest.raises(ToolError, match="git is not installed") as caught:
        find_repository(work.folder, {**work.environ, "PATH": str(work.folder)})
    assert "install Git" in caught.value.hint


def test_git_executable_in_working_tree_is_not_run(work: WorkTree, monkeypatch: pytest.MonkeyPatch) -> None:
    planted = work.write("git", b"#!/bin/sh\ntouch planted\n")
    planted.chmod(0o755)
    monkeypatch.chdir(work.folder)
    for search in (".", "", ":", "bin:."):
        with pytest.raises(ToolError):
            find_repository(work.folder, {**work.environ, "PATH": search})
    assert not (work.folder / "planted").exists()


def test_worktree_has_own_root_and_head(home: Home, work: WorkTree) -> None:
    work.write(LOCK, lock_text("h1:one"))
    first = work.commit()
    other = home.folder / "other"
    work.git("worktree", "add", "--quiet", "-b", "feature", str(other))
    side = home.at(other)
    side.write(LOCK, lock_text("h1:two"))
    second = side.commit()
    assert side.repository().root == other
    assert side.repository().resolve("HEAD").id == second
    assert work.repository().resolve("HEAD").id == first
    assert side.read_at("main") == lock_text("h1:one")


def test_worktree_of_bare_repository_is_supported(home: Home, work: WorkTree) -> None:
    work.write(LOCK, lock_text())
    work.commit()
    bare = home.clone(work.folder, "bare.git", "--bare")
    bare.git("worktree", "add", "--quiet", str(home.folder / "tree"), "main")
    assert home.at(home.folder / "tree").read_at("HEAD") == lock_text()


def test_bare_repository_has_no_working_tree(home: Home, work: WorkTree) -> None:
    work.commit()
    bare = home.clone(work.folder, "bare.git", "--bare")
    assert find_repository(bare.folder, bare.environ) is None
    hidden = home.folder / "hidden"
    hidden.mkdir()
    bare.folder.rename(hidden / ".git")
    with pytest.raises(GitError, match="is bare") as caught:
        find_repository(hidden, home.environ)
    assert caught.value.code == "bare-repository"


def test_embedded_bare_repository_is_ignored(home: Home, work: WorkTree) -> None:
    forged = home.init("forged")
    forged.write(LOCK, lock_text("h1:forged"))
    forged.commit("Forged base")
    work.write(f"live/{LOCK}", lock_text("h1:real"))
    work.commit("Real base")
    shutil.copytree(forged.folder / ".git", work.folder / "live", dirs_exist_ok=True)
    looks_real = home.at(work.folder / "live").git("-c", "core.bare=true", "log", "--format=%s")
    assert looks_real == "Forged base"
    repository = work.repository(work.folder / "live" / LOCK)
    assert repository.root == work.folder
    assert repository.resolve("HEAD").subject == "Real base"


def test_git_runs_with_implicit_bare_repositories_disabled(home: Home, work: WorkTree) -> None:
    version = tuple(int(part) for part in work.git("version").split()[2].split(".")[:2])
    if version < (2, 38):
        pytest.skip("git knows safe.bareRepository since 2.38")
    shutil.copytree(work.folder / ".git", work.folder / "live")
    result = Git.create(work.folder / "live", work.environ).run(
        "-c", "core.bare=true", "rev-parse", "HEAD", operation="look"
    )
    assert (result.exit_code, result.stdout) == (128, b"")
    assert "bare repository" in result.stderr


def test_submodule_is_separate_repository(home: Home, work: WorkTree) -> None:
    inner = home.init("inner")
    inner.write(LOCK, lock_text("h1:inner"))
    inner.commit("Inner")
    work.git("-c", "protocol.file.allow=always", "submodule", "--quiet", "add", str(inner.folder), "modules/inner")
    work.commit("Outer")
    repository = work.repository(work.folder / "modules" / "inner" / LOCK)
    assert repository.root == work.folder / "modules" / "inner"
    assert repository.resolve("HEAD").subject == "Inner"


def test_symlink_is_resolved_only_from_outside_repository(home: Home, work: WorkTree) -> None:
    target = work.write(f"shared/{LOCK}", lock_text())
    work.commit()
    outside = home.folder / LOCK
    outside.symlink_to(target)
    repository = work.repository(outside)
    assert (repository.root, get_relative_path(repository, outside)) == (work.folder, f"shared/{LOCK}")
    inside = work.folder / LOCK
    inside.symlink_to(home.folder / "elsewhere")
    assert get_relative_path(work.repository(inside), inside) == LOCK


def test_symlink_loop_is_tolerated(work: WorkTree) -> None:
    (work.folder / "a").symlink_to("b")
    (work.folder / "b").symlink_to("a")
    assert get_relative_path(work.repository(work.folder / "a"), work.folder / "a") == "a"


def test_invalid_or_outside_path_is_rejected(home: Home, work: WorkTree) -> None:
    for path in (home.folder / LOCK, work.folder, Path("x\0y")):
        with pytest.raises(GitError) as caught:
            get_relative_path(work.repository(), path)
        assert caught.value.code == "outside"
        assert "\0" not in caught.value.message


def test_broken_git_directory_does_not_fall_back_to_parent(work: WorkTree) -> None:
    work.commit()
    inner = work.folder / "inner"
    (inner / ".git").mkdir(parents=True)
    with pytest.raises(GitError) as caught:
        find_repository(inner / LOCK, work.environ)
    assert caught.value.code == "not-a-repository"
    (work.folder / ".git" / "HEAD").write_bytes(b"\0nonsense")
    with pytest.raises(GitError) as caught:
        find_repository(work.folder, work.environ)
    assert caught.value.code == "not-a-repository"
    assert caught.value.hint


def test_core_worktree_redirect_is_rejected(home: Home, work: WorkTree) -> None:
    work.commit()
    work.git("config", "core.worktree", str(home.folder))
    with pytest.raises(GitError, match="working tree") as caught:
        find_repository(work.folder, work.environ)
    assert "core.worktree" in caught.value.hint


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away, so another owner was NOT tested")
def test_other_users_repository_requires_safe_directory(home: Home) -> None:
    work = home.init("it's theirs")
    work.write(LOCK, lock_text())
    work.commit()
    for path in (work.folder, work.folder / ".git"):
        os.chown(path, 12345, 12345)
    with pytest.raises(GitError, match="another user") as caught:
        find_repository(work.folder, work.environ)
    assert caught.value.code == "untrusted-repository"
    command = caught.value.hint.split("`")[1]
    assert os.system(f"HOME={work.environ['HOME']} {command}") == 0
    assert work.read_at("HEAD") == lock_text()


def test_only_safe_directory_is_taken_from_git_config_count(work: WorkTree) -> None:
    entries = [
        ("core.pager", "cat"),
        ("Safe.Directory", "/a"),
        ("safe.directory", ""),
        ("safe.directory", "/uncounted"),
    ]
    environ = {**work.environ, "GIT_CONFIG_COUNT": "3"}
    for index, (key, value) in enumerate(entries):
        environ |= {f"GIT_CONFIG_KEY_{index}": key, f"GIT_CONFIG_VALUE_{index}": value}
    settings = Git.create(work.folder, environ).check_output("config", "--list", operation="list settings").splitlines()
    relevant = [line for line in settings if line.startswith((b"safe.directory", b"core.pager"))]
    assert relevant == [b"safe.directory=/a", b"safe.directory="]


def test_inherited_git_variables_are_ignored(home: Home, work: WorkTree) -> None:
    work.write(LOCK, lock_text())
    work.commit("Ours")
    other = home.init("other")
    other.commit("Theirs")
    inherited = {
        "GIT_DIR": str(other.folder / ".git"),
        "GIT_WORK_TREE": str(other.folder),
        "GIT_INDEX_FILE": "/nowhere/index",
        "GIT_OBJECT_DIRECTORY": "/nowhere/objects",
        "GIT_CONFIG_COUNT": "1",
        "GIT_CONFIG_KEY_0": "core.worktree",
        "GIT_CONFIG_VALUE_0": "/",
        "GIT_CONFIG_PARAMETERS": "'core.bare'='true'",
        "GIT_NAMESPACE": "x",
        "GIT_CEILING_DIRECTORIES": str(home.folder),
        "GIT_TRACE": "/dev/stdout",
    }
    repository = find_repository(work.folder, {**work.environ, **inherited})
    assert repository is not None
    assert (repository.root, repository.resolve("HEAD").subject) == (work.folder, "Ours")


@pytest.mark.parametrize("options", [(), ("-a",), ("--only", LOCK)])
def test_pre_commit_hook_reads_head_and_working_tree(work: WorkTree, options: tuple[str, ...]) -> None:
    work.write(LOCK, lock_text("h1:before"))
    work.commit("Before")
    script = work.folder / ".git" / "probe.py"
    script.write_text(
        "import json, os, pathlib\n"
        "from lockwarden.core.workspace.git.repository import find_repository\n"
        f"path = pathlib.Path('live/../{LOCK}')\n"
        "repository = find_repository(path, os.environ)\n"
        "before = repository.read_file(repository.resolve('HEAD'), path, current_data=path.read_bytes())\n"
        "known = [name for name in ('GIT_DIR', 'GIT_INDEX_FILE') if name in os.environ]\n"
        "said = [str(repository.root), before.data.decode(), path.read_text(), known]\n"
        "pathlib.Path('.git/said').write_text(json.dumps(said))\n",
        encoding="utf-8",
    )
    (work.folder / "live").mkdir()
    hook = work.folder / ".git" / "hooks" / "pre-commit"
    hook.parent.mkdir(exist_ok=True)
    hook.write_text(f"#!/bin/sh\nexec '{sys.executable}' .git/probe.py\n", encoding="utf-8")
    hook.chmod(0o755)
    work.write(LOCK, lock_text("h1:after"))
    work.git("add", LOCK)
    work.git("commit", "--quiet", "-m", "After", *options)
    root, before, after, variables = json.loads((work.folder / ".git" / "said").read_text(encoding="utf-8"))
    assert (root, before.encode(), after.encode()) == (
        str(work.folder),
        lock_text("h1:before"),
        lock_text("h1:after"),
    )
    assert "GIT_INDEX_FILE" in variables
