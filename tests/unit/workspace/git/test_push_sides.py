"""The commits that a push is compared with."""

import os
from pathlib import Path

import pytest
from fakes.git_commands import git, prepare_repository

from lockwarden.core.workspace.git.push_sides import find_push_sides
from lockwarden.core.workspace.git.repository import open_repository

PARENTS = {
    "start": [],
    "older main": ["start"],
    "main": ["older main"],
    "colleague": ["start"],
    "upstream": ["main"],
    "pushed": ["start"],
    "next": ["pushed"],
    "merged once": ["pushed", "older main"],
    "merged twice": ["merged once", "main"],
    "merged both": ["merged twice", "colleague"],
    "rebased": ["main"],
    "landed": ["main", "colleague"],
    "orphan": [],
    "own": ["main"],
    "synced": ["own", "upstream"],
    "proposed": ["main"],
    "trunk": ["main"],
}
REMOTE_BRANCHES = {
    "origin/main": "main",
    "origin/colleague": "colleague",
    "origin/work": "pushed",
    "upstream/main": "upstream",
    "fork/feature": "proposed",
    "origin/team/main": "pushed",
    "vendor/trunk": "trunk",
}


@pytest.fixture(scope="module")
def history(tmp_path_factory) -> tuple[Path, dict[str, str]]:
    top = tmp_path_factory.mktemp("pushes").resolve()
    prepare_repository(top)
    tree, ids = git(top, "write-tree").strip(), {}
    for name, parents in PARENTS.items():
        options = [word for parent in parents for word in ("-p", ids[parent])]
        ids[name] = git(top, "commit-tree", *options, "-m", name, tree).strip()
    for branch, name in REMOTE_BRANCHES.items():
        git(top, "update-ref", f"refs/remotes/{branch}", ids[name])
    git(top, "symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/main")
    git(top, "symbolic-ref", "refs/remotes/vendor/HEAD", "refs/remotes/vendor/trunk")
    (top / "file").write_text("added during the merge")
    git(top, "add", "file")
    parents = ("-p", ids["own"], "-p", ids["upstream"])
    ids["edited merge"] = git(top, "commit-tree", *parents, "-m", "edited", git(top, "write-tree").strip()).strip()
    return top, ids


@pytest.mark.parametrize(
    ("branch", "old_tip", "tip", "before", "others", "replaced"),
    [
        ("work", "pushed", "pushed", "pushed", set(), None),
        ("work", "pushed", "next", "pushed", set(), None),
        ("work", "pushed", "merged twice", "pushed", {"main"}, None),
        ("work", "pushed", "merged both", "pushed", {"main", "colleague"}, None),
        ("work", "pushed", "rebased", "main", set(), "pushed"),
        ("work", "pushed", "landed", "main", {"colleague"}, "pushed"),
        ("work", "pushed", "colleague", "pushed", {"colleague"}, None),
        ("work", "pushed", "start", "pushed", {"start"}, None),
        ("work", "pushed", "orphan", "pushed", set(), None),
        ("main", "main", "landed", "main", set(), None),
        ("main", "main", "upstream", "main", {"upstream"}, None),
        ("master", "main", "landed", "main", {"colleague"}, None),
    ],
)
def test_sides(history, branch, old_tip, tip, before, others, replaced) -> None:
    top, ids = history
    repository = open_repository(top, {"PATH": os.environ["PATH"]})
    sides = find_push_sides(repository, old_tip=ids[old_tip], tip=ids[tip], remote="origin", branch=branch)
    names = {id_: name for name, id_ in ids.items()}
    assert (names[sides.before], set(map(names.get, sides.others))) == (before, others)
    assert names.get(sides.replaced) == replaced


@pytest.mark.parametrize(
    ("branch", "old_tip", "tip", "skips_review"),
    [
        ("work", "main", "landed", False),
        ("main", "main", "landed", True),
        ("main", "main", "own", True),
        ("main", "main", "proposed", True),
        ("main", "start", "pushed", True),
        # A fork's update.
        ("main", "main", "upstream", False),
        ("main", "main", "trunk", False),
        ("main", "own", "synced", False),
        ("main", "main", "synced", True),
        ("main", "own", "edited merge", True),
    ],
)
def test_only_own_changes_on_the_default_branch_skip_review(history, branch, old_tip, tip, skips_review) -> None:
    top, ids = history
    repository = open_repository(top, {"PATH": os.environ["PATH"]})
    sides = find_push_sides(repository, old_tip=ids[old_tip], tip=ids[tip], remote="origin", branch=branch)
    assert sides.skips_review == skips_review


@pytest.mark.parametrize(("added_in_merge", "skips_review"), [("", False), ("own\n", True)])
def test_merge_of_a_file_that_both_sides_edited(tmp_path, added_in_merge, skips_review) -> None:
    def commit(first, last):
        (tmp_path / "file").write_text(f"{first}\nsame\n{last}\n")
        git(tmp_path, "add", "file")
        git(tmp_path, "commit", "--message=edit")
        return git(tmp_path, "rev-parse", "HEAD").strip()

    prepare_repository(tmp_path)
    start = commit("old", "old")
    git(tmp_path, "update-ref", "refs/remotes/upstream/main", commit("old", "upstream"))
    git(tmp_path, "reset", "--hard", start)
    git(tmp_path, "update-ref", "refs/remotes/origin/main", commit("fork", "old"))
    git(tmp_path, "symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/main")
    git(tmp_path, "merge", "--no-commit", "upstream/main")
    tip = commit("fork", f"{added_in_merge}upstream")

    repository = open_repository(tmp_path.resolve(), {"PATH": os.environ["PATH"]})
    sides = find_push_sides(repository, old_tip="origin/main", tip=tip, remote="origin", branch="main")
    assert sides.skips_review == skips_review
