"""Tests for finding policy files at a revision and tracing paths through symlinks."""

from pathlib import Path

import pytest
from contract.git.repositories import Home, WorkTree

from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.files.commit_tree import CommitTree
from lockwarden.core.workspace.files.policy_files import find_policies
from lockwarden.core.workspace.files.rule_files import Origin, RuleFile
from lockwarden.core.workspace.git.model import ObjectKind
from lockwarden.core.workspace.git.paths import trace_path
from lockwarden.core.workspace.git.trees import list_files_above

RULES = ".lockwarden.hcl"


def find_committed(work: WorkTree, lock_file: str) -> tuple[RuleFile, ...]:
    repository = work.repository()
    tree = CommitTree(git=repository.git, origin=Origin(commit=repository.resolve("HEAD").id))
    return find_policies(tree, lock_file).files


def test_nearest_file_lookup_skips_symlinked_directories(work: WorkTree) -> None:
    work.write(RULES, b"root")
    work.write(f"live/{RULES}", b"live")
    work.write("live/eu/main.tf", b"")
    (work.folder / "linked").symlink_to("live")
    work.commit()
    repository = work.repository()
    head = repository.resolve("HEAD")
    found = {
        path: [(file.name, file.data) for file in find_committed(work, path)]
        for path in ("live/eu/x", "live/gone/deep/x", "x", "linked/eu/x", "live/eu/main.tf/x")
    }
    assert found == {
        "live/eu/x": [(f"live/{RULES}", b"live"), (RULES, b"root")],
        "live/gone/deep/x": [(f"live/{RULES}", b"live"), (RULES, b"root")],
        "x": [(RULES, b"root")],
        "linked/eu/x": [(RULES, b"root")],
        "live/eu/main.tf/x": [(f"live/{RULES}", b"live"), (RULES, b"root")],
    }
    assert list_files_above(repository.git, head.id, b"live/x", b"nothing") == []
    assert repository.get_entry_kind(head, work.folder / "linked" / "eu") is ObjectKind.SYMLINK
    assert repository.get_entry_kind(head, work.folder / "gone") is None
    assert repository.get_entry_kind(head, work.folder) is None


def test_symlinked_policy_or_approvals_file_is_rejected(work: WorkTree) -> None:
    work.write(RULES, b"root")
    work.write("live/main.tf", b"")
    (work.folder / "live" / RULES).symlink_to("../real")
    (work.folder / ".lockwarden").symlink_to("live")
    work.commit()
    repository = work.repository()
    head = repository.resolve("HEAD")
    with pytest.raises(GitError, match="symbolic link") as caught:
        find_committed(work, "live/x")[0].require_readable()
    assert caught.value.code == "not-a-file"
    with pytest.raises(GitError, match="symbolic link"):
        repository.read_regular_file(head, ".lockwarden/approvals.hcl")
    assert repository.read_regular_file(head, RULES) == b"root"
    assert repository.read_regular_file(head, "nowhere/x") is None


def test_files_under_new_symlink_are_listed_as_deleted(work: WorkTree) -> None:
    for name in ("one/x", "two/x", "three/y"):
        work.write(name, name.encode())
    work.commit()
    repository = work.repository()
    head = repository.resolve("HEAD")
    assert repository.list_deleted_files(head, "x") == ()
    (work.folder / "one" / "x").unlink()
    (work.folder / "one").rmdir()
    (work.folder / "one").symlink_to("two")
    (work.folder / "three" / "y").unlink()
    assert repository.list_deleted_files(head, "x") == (b"one/x",)
    assert repository.list_deleted_files(head, "y") == (b"three/y",)


@pytest.mark.parametrize(
    ("path", "names", "enters"),
    [
        ("root/a/x", ["a/x"], True),
        ("root/link/x", ["link/x", "a/x"], True),
        ("root/out/x", ["out/x"], True),
        ("root/a/../a/./x", ["a/x"], True),
        ("root/link/../x", ["x"], True),
        ("root/a/../../y", [], True),
        ("root/../y", [], False),
        ("into/x", ["a/x"], True),
        ("y", [], False),
        ("root/circle/x", ["circle/x"], True),
    ],
)
def test_trace_path_returns_literal_and_resolved_names(home: Home, path: str, names: list[str], enters: bool) -> None:
    top = home.folder
    (top / "root" / "a").mkdir(parents=True)
    (top / "elsewhere").mkdir()
    (top / "root" / "link").symlink_to("a")
    (top / "root" / "out").symlink_to(top / "elsewhere")
    (top / "root" / "circle").symlink_to("circle")
    (top / "into").symlink_to(top / "root" / "a")
    trace = trace_path(Path(f"{top}/{path}"), top / "root")
    assert ([name.decode() for name in trace.names], trace.enters) == (names, enters)
