"""`check --base` on many lock files: reported changes and the number of Git processes."""

import hashlib
import shutil
from pathlib import Path

import pytest
from end_to_end.support.repositories.pull_requests import PullRequest
from servers.installed import Lockwarden

LOCK_FILE = ".terraform.lock.hcl"
REGISTRY = "registry.terraform.io/hashicorp"
MAX_PROCESSES = 14
FILES = 40


def make_hashes(provider: str, version: str) -> list[str]:
    return sorted(f"zh:{hashlib.sha256(f'{provider} {version} {index}'.encode()).hexdigest()}" for index in range(3))


def render_entry(provider: str, version: str) -> str:
    rows = "".join(f'    "{hash_}",\n' for hash_ in make_hashes(provider, version))
    return f'provider "{REGISTRY}/{provider}" {{\n  version = "{version}"\n  hashes = [\n{rows}  ]\n}}\n'


def render_lock_file(**versions: str) -> str:
    return "\n".join(
        ["# made for a test", "", *(render_entry(name, version) for name, version in sorted(versions.items()))]
    )


def lock_path(number: int) -> str:
    return f"envs/team{number % 10}-stack{number:03}/{LOCK_FILE}"


@pytest.fixture
def monorepo(lockwarden: Lockwarden, tmp_path: Path) -> PullRequest:
    """Create distinct lock files, then upgrade 15, add one, delete one and move one on a branch."""
    repo = PullRequest.on(tmp_path / "team", lockwarden, {"README": "stacks\n", ".lockwarden.hcl": ""})
    (repo.folder / "envs").mkdir()
    files = {lock_path(index): render_lock_file(null="3.2.1", random=f"3.5.{index}") for index in range(FILES)}
    repo.write(files)
    repo.commit("the lock files as they were")
    repo.git("checkout", "--quiet", "-b", "change")
    repo.write({lock_path(index): render_lock_file(null="3.2.2", random=f"3.5.{index}") for index in range(15)})
    (repo.folder / lock_path(FILES - 2)).parent.rename(repo.folder / "envs" / "moved")
    shutil.rmtree((repo.folder / lock_path(FILES - 1)).parent)
    repo.write({f"added/{LOCK_FILE}": render_lock_file(local="2.5.1")})
    repo.commit("bump")
    repo.git("checkout", "--quiet", "main")
    repo.write({".lockwarden.hcl": "# asks for nothing yet\n"})
    repo.commit("main went on")
    repo.git("checkout", "--quiet", "change")
    repo.write({f"untracked/{LOCK_FILE}": render_lock_file(tls="4.0.5")})
    return repo


@pytest.fixture
def git_logger(lockwarden: Lockwarden, tmp_path: Path) -> tuple[dict[str, str], Path]:
    """Return environment variables that log every Git call, and the path of the log."""
    directory, log = tmp_path / "counting", tmp_path / "git.log"
    directory.mkdir()
    log.touch()
    real = shutil.which("git")
    (directory / "git").write_text(f'#!/bin/sh\necho "$*" >>{log}\nexec {real} "$@"\n')
    (directory / "git").chmod(0o755)
    return {"PATH": f"{directory}:{lockwarden.environment['PATH']}"}, log


def test_forty_files_share_a_few_git_processes(monorepo: PullRequest, git_logger: tuple[dict[str, str], Path]) -> None:
    extra, log = git_logger
    arguments = ("check", "-r", "--offline", "--base", "main", "--format", "json", ".")
    result = monorepo.lockwarden.run(*arguments, folder=monorepo.folder, expected=3, **extra)
    calls = log.read_text().splitlines()
    assert 0 < len(calls) <= MAX_PROCESSES, "\n".join(call.partition("useConfigOnly=true ")[2] for call in calls)
    files = {file["path"]: file for file in result.report["lock_files"]}
    assert {
        *map(lock_path, range(FILES - 2)),
        f"envs/moved/{LOCK_FILE}",
        lock_path(FILES - 1),
        f"added/{LOCK_FILE}",
        f"untracked/{LOCK_FILE}",
    } == set(files)
    changed = {
        path: [change["kind"] for provider in file["providers"] for change in provider["changes"]]
        for path, file in files.items()
    }
    assert sorted(path for path, kinds in changed.items() if kinds) == [
        f"added/{LOCK_FILE}",
        *sorted(lock_path(index) for index in range(15)),
        f"untracked/{LOCK_FILE}",
    ]
    codes = {path: [problem["code"] for problem in file["problems"]] for path, file in files.items()}
    assert "lock-file-renamed" in codes[f"envs/moved/{LOCK_FILE}"]
    assert "lock-file-gone" in codes[lock_path(FILES - 1)]


def test_added_hashes_need_no_extra_git_processes(
    monorepo: PullRequest, git_logger: tuple[dict[str, str], Path]
) -> None:
    extra, log = git_logger
    added = f"h1:{'A' * 43}="
    for number in range(20, 30):
        path = monorepo.folder / lock_path(number)
        path.write_text(path.read_text().replace("  hashes = [\n", f'  hashes = [\n    "{added}",\n', 1))
    monorepo.commit("hashes come to ten files")
    arguments = ("check", "-r", "--offline", "--base", "main", "--format", "json", ".")
    result = monorepo.lockwarden.run(*arguments, folder=monorepo.folder, expected=None, **extra)
    assert result.code in {1, 3}
    calls = log.read_text().splitlines()
    assert 0 < len(calls) <= MAX_PROCESSES, "\n".join(call.partition("useConfigOnly=true ")[2] for call in calls)
    assert sum("rev-list" in call and "first-parent" in call for call in calls) == 1
