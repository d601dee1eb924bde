"""`check --base` on many lock files: reported changes and the number of Git processes."""

from __future__ import annotations

import hashlib
import shutil
from pathlib import Path

import pytest
from end_to_end.pull_requests import PullRequest
from servers.installed import Lockwarden

NAME = ".terraform.lock.hcl"
REGISTRY = "registry.terraform.io/hashicorp"
MOST_PROCESSES = 10
FILES = 40


def hashes(provider: str, version: str) -> list[str]:
    return sorted(f"zh:{hashlib.sha256(f'{provider} {version} {index}'.encode()).hexdigest()}" for index in range(3))


def block(provider: str, version: str) -> str:
    rows = "".join(f'    "{hash_}",\n' for hash_ in hashes(provider, version))
    return f'provider "{REGISTRY}/{provider}" {{\n  version = "{version}"\n  hashes = [\n{rows}  ]\n}}\n'


def lock(**versions: str) -> str:
    return "\n".join(["# made for a test", "", *(block(name, version) for name, version in sorted(versions.items()))])


def place(number: int) -> str:
    return f"envs/team{number % 10}-stack{number:03}/{NAME}"


@pytest.fixture
def many(lockwarden: Lockwarden, tmp_path: Path) -> PullRequest:
    """Create distinct lock files, then upgrade 15, add one, delete one and move one on a branch."""
    repo = PullRequest.on(tmp_path / "team", lockwarden, {"README": "stacks\n", ".lockwarden.hcl": ""})
    (repo.folder / "envs").mkdir()
    files = {place(index): lock(null="3.2.1", random=f"3.5.{index}") for index in range(FILES)}
    repo.write(files)
    repo.commit("the lock files as they were")
    repo.git("checkout", "--quiet", "-b", "change")
    repo.write({place(index): lock(null="3.2.2", random=f"3.5.{index}") for index in range(15)})
    (repo.folder / place(FILES - 2)).parent.rename(repo.folder / "envs" / "moved")
    shutil.rmtree((repo.folder / place(FILES - 1)).parent)
    repo.write({f"added/{NAME}": lock(local="2.5.1")})
    repo.commit("bump")
    repo.git("checkout", "--quiet", "main")
    repo.write({".lockwarden.hcl": "# asks for nothing yet\n"})
    repo.commit("main went on")
    repo.git("checkout", "--quiet", "change")
    repo.write({f"untracked/{NAME}": lock(tls="4.0.5")})
    return repo


@pytest.fixture
def counted(lockwarden: Lockwarden, tmp_path: Path) -> tuple[dict[str, str], Path]:
    """Return environment variables that log every Git call, and the path of the log."""
    directory, log = tmp_path / "counting", tmp_path / "git.log"
    directory.mkdir()
    log.touch()
    real = shutil.which("git")
    (directory / "git").write_text(f'#!/bin/sh\necho "$*" >>{log}\nexec {real} "$@"\n')
    (directory / "git").chmod(0o755)
    return {"PATH": f"{directory}:{lockwarden.environment['PATH']}"}, log


def test_forty_files_take_at_most_ten_git_processes(many: PullRequest, counted: tuple[dict[str, str], Path]) -> None:
    extra, log = counted
    arguments = ("check", "-r", "--offline", "--base", "main", "--format", "json", ".")
    result = many.lockwarden.run(*arguments, folder=many.folder, expected=3, **extra)
    calls = log.read_text().splitlines()
    assert 0 < len(calls) <= MOST_PROCESSES, "\n".join(call.partition("useConfigOnly=true ")[2] for call in calls)
    files = {file["path"]: file for file in result.report["lock_files"]}
    assert {
        *map(place, range(FILES - 2)),
        f"envs/moved/{NAME}",
        place(FILES - 1),
        f"added/{NAME}",
        f"untracked/{NAME}",
    } == set(files)
    changed = {
        path: [change["kind"] for provider in file["providers"] for change in provider["changes"]]
        for path, file in files.items()
    }
    assert sorted(path for path, kinds in changed.items() if kinds) == [
        f"added/{NAME}",
        *sorted(place(index) for index in range(15)),
        f"untracked/{NAME}",
    ]
    codes = {path: [problem["code"] for problem in file["problems"]] for path, file in files.items()}
    assert "lock-file-renamed" in codes[f"envs/moved/{NAME}"]
    assert "lock-file-gone" in codes[place(FILES - 1)]


def test_hashes_that_came_to_many_files_cost_no_more_git_processes(
    many: PullRequest, counted: tuple[dict[str, str], Path]
) -> None:
    extra, log = counted
    added = f"h1:{'A' * 43}="
    for number in range(20, 30):
        path = many.folder / place(number)
        path.write_text(path.read_text().replace("  hashes = [\n", f'  hashes = [\n    "{added}",\n', 1))
    many.commit("hashes come to ten files")
    arguments = ("check", "-r", "--offline", "--base", "main", "--format", "json", ".")
    result = many.lockwarden.run(*arguments, folder=many.folder, expected=None, **extra)
    assert result.code in {1, 3}
    calls = log.read_text().splitlines()
    assert 0 < len(calls) <= MOST_PROCESSES, "\n".join(call.partition("useConfigOnly=true ")[2] for call in calls)
    assert sum("rev-list" in call and "first-parent" in call for call in calls) == 1
