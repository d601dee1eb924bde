"""The search for a directory's caller names the nearest one, however the paths around it sort."""

import posixpath
import random

import pytest
from contract.git.repositories import WorkTree

from lockwarden.core.workspace.baseline.module_callers import find_module_caller
from lockwarden.core.workspace.git.sharing import share_git_results

NAMES = ("a", "a-b", "a.b", "a0", "b", "é")
"""A hyphen and a dot sort before a slash, and a digit after it."""


def write_call(work: WorkTree, file: str, directory: str) -> None:
    source = posixpath.relpath(f"/{directory}", posixpath.dirname(f"/{file}"))
    name = posixpath.basename(directory)  # The search parses only the files that have this name.
    work.write(file, f'module "{name}" {{\n  source = "./{source}"\n}}\n'.encode())


def find_caller(work: WorkTree, directory: str) -> str:
    return find_module_caller(work.repository().git, work.commit(), directory)


@pytest.mark.parametrize("seed", range(4))
def test_callers_are_found_nearest_first(work: WorkTree, seed: int) -> None:
    chance = random.Random(seed)
    child = "a/a/a"
    folders = {"", "a", "a/a", "a/a/a/b"}
    folders.update("/".join(chance.choices(NAMES, k=chance.randint(1, 3))) for _ in range(8))
    callers = [posixpath.join(folder, "main.tf") for folder in folders - {child}]
    for file in callers:
        write_call(work, file, child)

    nearest_first = sorted(callers, key=lambda file: (-len(posixpath.commonpath([file, child])), file))
    for file in nearest_first:
        assert find_caller(work, child) == file
        (work.folder / file).unlink()
    assert find_caller(work, child) == ""


@pytest.mark.parametrize("file", ["child/main.tf", "main.tftest.hcl", "notes.txt"])
def test_own_files_tests_and_other_files_are_no_callers(work: WorkTree, file: str) -> None:
    work.write("child/versions.tf", b"")
    work.write(file, b'module "child" {\n  source = "./child/../child"\n}\nmodule "self" {\n  source = "./"\n}\n')
    assert find_caller(work, "child") == ""


def test_far_files_do_not_use_up_the_limit(work: WorkTree) -> None:
    for number in range(510):
        work.write(f"a/{number}.tf", b"")
    write_call(work, "live/prod/main.tf", "live/child")
    write_call(work, "z/main.tf", "far")
    assert find_caller(work, "live/child") == "live/prod/main.tf"
    assert find_caller(work, "far") == ""


def test_each_commit_of_a_run_has_its_own_callers(work: WorkTree) -> None:
    before = work.commit()
    write_call(work, "main.tf", "child")
    after = work.commit()
    with share_git_results():
        git = work.repository().git
        assert [find_module_caller(git, commit, "child") for commit in (before, after)] == ["", "main.tf"]
