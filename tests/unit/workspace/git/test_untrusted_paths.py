"""A path is untrusted if resolving it passes through the working tree under review."""

from pathlib import Path

import pytest

from lockwarden.core.workspace.git.untrusted_paths import (
    NO_UNTRUSTED_PATHS,
    TreeLocation,
    UntrustedPaths,
    remove_untrusted_programs,
)


@pytest.fixture
def tree(tmp_path: Path) -> Path:
    """Create a working tree next to a trusted directory."""
    root = tmp_path / "repo"
    for name in (".git", "conf", "infra"):
        (root / name).mkdir(parents=True)
    (tmp_path / "own").mkdir()
    (tmp_path / "own" / "file").write_text("")
    return root


def locate(tree: Path, path: str | Path, directory: Path | None = None) -> str | None:
    location = UntrustedPaths.from_paths([str(tree / "infra")]).locate(path, directory or tree)
    assert location is None or location.root == tree
    return None if location is None else location.relative_path


def test_paths_in_tree_are_untrusted_even_if_missing(tree: Path) -> None:
    assert locate(tree, "conf/x") == "conf/x"
    assert locate(tree, "./conf//x/.") == "conf/x"
    assert locate(tree, tree / "nowhere" / "x") == "nowhere/x"
    assert locate(tree, "x", tree / "conf") == "conf/x"
    assert locate(tree, tree) == ""
    assert locate(tree, "..") is None
    assert locate(tree, "../own/file") is None
    assert locate(tree, "../repo/conf") == "conf"
    assert locate(tree, "/dev/null") is None
    assert locate(tree, "a\0b") is None


def test_symlinks_into_and_out_of_tree_are_untrusted(tree: Path, tmp_path: Path) -> None:
    (tree / "out").symlink_to(tmp_path / "own")
    assert locate(tree, "out/file") == "out/file"
    assert locate(tree, "conf/../../own/file") == "conf/../../own/file"  # conf could also be a symlink
    (tmp_path / "in").symlink_to(tree / "conf")
    assert locate(tree, tmp_path / "in" / "x") == "conf/x"
    (tmp_path / "through").symlink_to(tree / "out" / "file")
    assert locate(tree, tmp_path / "through") == "out/file"
    (tmp_path / "relative").symlink_to("repo")
    assert locate(tree, tmp_path / "relative" / "conf") == "conf"


def test_symlink_to_tree_root_is_resolved(tree: Path, tmp_path: Path) -> None:
    (tmp_path / "alias").symlink_to(tree)
    assert locate(tree, tmp_path / "alias" / "out" / "file") == "out/file"
    assert UntrustedPaths.from_paths([str(tmp_path / "alias" / "infra")]).roots == (tree,)


def test_symlink_loop_is_not_located(tree: Path, tmp_path: Path) -> None:
    (tmp_path / "a").symlink_to("b")
    (tmp_path / "b").symlink_to("a")
    assert locate(tree, tmp_path / "a" / "x") is None


def test_roots_are_nearest_working_trees(tree: Path, tmp_path: Path) -> None:
    (tree / "conf" / ".git").write_text("gitdir: elsewhere")
    (tree / "infra" / "x").symlink_to(tree / "conf" / "y")
    assert UntrustedPaths.from_paths([str(tree / "infra")]).roots == (tree,)
    assert UntrustedPaths.from_paths([str(tree / "infra" / "x")]).roots == (tree, tree / "conf")
    both = UntrustedPaths.from_paths([str(tree), str(tree / "conf")])
    assert both.locate("conf/z", tree) == TreeLocation(tree, "conf/z")
    assert UntrustedPaths.from_paths([str(tmp_path)]).roots == ()
    (tree / "infra" / ".terraform.lock.hcl").write_text("")
    assert UntrustedPaths.from_paths([str(tmp_path)], recursive=True).roots == (tree,)
    assert UntrustedPaths.from_paths(["\0"]).roots == ()
    assert NO_UNTRUSTED_PATHS.locate(tree, tree) is None


def test_parent_tree_is_included_only_for_submodules(tree: Path) -> None:
    for name, git_dir in (("sub", "../.git/modules/sub"), ("own", ".git"), ("beside", "../.git/worktrees/beside")):
        (tree / name).mkdir()
        (tree / name / ".git").write_text(f"gitdir: {git_dir}\n")
    assert UntrustedPaths.from_paths([str(tree / "sub")]).roots == (tree, tree / "sub")
    assert UntrustedPaths.from_paths([str(tree / "own")]).roots == (tree / "own",)
    assert UntrustedPaths.from_paths([str(tree / "beside")]).roots == (tree / "beside",)
    (tree / "sub" / "deep").mkdir()
    (tree / "sub" / "deep" / ".git").write_text("gitdir: ../../.git/modules/sub/modules/deep")
    assert UntrustedPaths.from_paths([str(tree / "sub" / "deep")]).roots == (tree, tree / "sub", tree / "sub" / "deep")


def test_path_entry_with_a_link_to_a_program_of_the_working_tree_is_removed(tmp_path):
    tree, linked, honest = (tmp_path.resolve() / name for name in ("tree", "linked", "honest"))
    for directory in (tree, linked, honest):
        directory.mkdir()
    (linked / "git").symlink_to(tree / "git")
    (honest / "git").symlink_to(tmp_path / "git")

    environment = remove_untrusted_programs({"PATH": f"{linked}:{honest}"}, str(tmp_path), UntrustedPaths((tree,)))

    assert environment["PATH"] == str(honest)


def test_working_tree_is_recognised_under_another_name(tmp_path):
    """A bind mount or a case-insensitive disk gives one directory two names, as this link does."""
    (tmp_path / "real/tree").mkdir(parents=True)
    (tmp_path / "alias").symlink_to("real")

    location = UntrustedPaths((tmp_path / "alias/tree",)).locate("real/tree/bin", tmp_path)

    assert location.relative_path == "bin"
