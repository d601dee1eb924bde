"""Which runs may start a program from a directory of the checkout that is on PATH."""

import shutil
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.checkouts import run_shell
from end_to_end.support.repositories.rule_changes import POLICY, Team

HOOK = "check --names-follow --base=HEAD"
COMMITTED = "git commit -m Change"
FIRST_COMMIT = "git checkout --orphan fresh"
CONFLICT = f"""
git commit -m Change; git switch --create other HEAD~
sed -i.old 's/"1.0.0"/"1.0.0" # Held/' dev/{LOCK_FILE}; git commit -am Hold
! git merge -
"""
RUNS = [
    ("check --base=HEAD", ""),
    ("check --affected-only", ""),
    ("check --affected-only --base=HEAD", f"{COMMITTED}; echo >>dev/main.tf"),
    ("fix --base=HEAD", ""),
    ("modules -r --base=HEAD", ""),
    ("modules --pin --base=HEAD", ""),
    (f"{HOOK} --", ""),
    (f"{HOOK} --modules --", ""),
    (f"{HOOK} --", FIRST_COMMIT),
    ("resolve", CONFLICT),
    ("organisation .", COMMITTED),
    ("check", ""),
    ("modules -r", ""),
    ("fix --names-follow --", ""),
]


@pytest.fixture
def marks(two_roots: Team, tmp_path: Path) -> Path:
    """Stage an upgrade, a key file, and programs that leave their name in the returned directory."""
    project, directory = two_roots.project, tmp_path / "marks"
    directory.mkdir()
    for name in ("git", "gpg", "uname"):
        project.write({f"bin/{name}": f'#!/bin/sh\n: >"{directory}/{name}"\nexec "{shutil.which(name)}" "$@"\n'})
        (project.directory / "bin" / name).chmod(0o755)
    policy = two_roots.render_pins("old").replace("}", 'public_key = "acme.asc"\n}')
    project.write({POLICY: policy, "acme.asc": project.releases["old"].offered[0].armor})
    two_roots.lock("dev", "new")
    two_roots.git("add", "--all")
    return directory


def run_with_path(team: Team, command: str, first: Path, **variables: str) -> None:
    runner = team.project.lockwarden
    path = f"{first}:{runner.environment['PATH']}"
    runner.run_subprocess(*command.split(), folder=team.project.directory, expected=0, PATH=path, **variables)


@pytest.mark.parametrize(("command", "script"), RUNS, ids=[run[0] for run in RUNS])
def test_programs_that_a_run_starts(two_roots: Team, marks: Path, command: str, script: str) -> None:
    run_shell(two_roots, script)
    run_with_path(two_roots, command, two_roots.project.directory / "bin", LOCKWARDEN_LOG=str(marks.with_name("log")))
    assert not list(marks.iterdir())


@pytest.mark.parametrize(("system_gpg", "started"), [("", {"gpg"}), ("gpg2", set())])
def test_plain_check_runs_the_checkouts_gpg_only_if_there_is_no_other(
    two_roots: Team, marks: Path, system_gpg: str, started: set[str]
) -> None:
    top = two_roots.project.directory
    run_shell(two_roots, 'mkdir ../system; ln -s "$(command -v git)" ../system')
    if system_gpg:
        run_shell(two_roots, f'ln -s "$(command -v gpg)" ../system/{system_gpg}')
    two_roots.project.lockwarden.run("check", folder=top, expected=0, PATH=f"{top}/bin:{top.with_name('system')}")
    assert {mark.name for mark in marks.iterdir()} == started


def test_symlink_into_the_checkout_is_not_run(two_roots: Team, marks: Path) -> None:
    run_shell(two_roots, 'mkdir ../links; ln -s "$PWD/bin/gpg" ../links')
    run_with_path(two_roots, "check --base=HEAD", two_roots.project.directory.with_name("links"))
    assert not list(marks.iterdir())


def test_second_repository_is_guarded_while_the_first_is_inspected(two_roots: Team, marks: Path) -> None:
    run_shell(two_roots, "cp -R dev ../first; cd ../first; git init; git add .; git commit -m Add")
    run_with_path(two_roots, "check --base=HEAD ../first dev", two_roots.project.directory / "bin")
    assert not list(marks.iterdir())


def test_key_file_names_the_only_gpg_without_running_it(two_roots: Team, marks: Path) -> None:
    top = two_roots.project.directory
    run_shell(two_roots, 'mkdir ../system; ln -s "$(command -v git)" ../system')
    path = f"{top}/bin:{top.with_name('system')}"
    result = two_roots.project.lockwarden.run("check", "--base=HEAD", folder=top, expected=2, PATH=path)
    assert f"{top}/bin/gpg" in result.err
    assert not list(marks.iterdir())
