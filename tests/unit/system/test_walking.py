"""Walking untrusted directory trees."""

import inspect
import os
import sys
from pathlib import Path

from lockwarden.core.system.walking import walk_directory

DEPTH = 200


def test_matches_os_walk_and_skips_symlinks(tmp_path: Path) -> None:
    for path in ("b/x", "a/y/z", "c"):
        (tmp_path / path).mkdir(parents=True)
        (tmp_path / path / "file").write_text("")
    (tmp_path / "a" / "link").symlink_to(tmp_path / "c")
    (tmp_path / "a" / "dangling").symlink_to("nowhere")
    (tmp_path / "a" / "circle").symlink_to("circle")

    def normalize(path: str, directories: list[str], names: list[str]) -> tuple[str, list[str], list[str]]:
        directories.sort()
        if "x" in directories:
            directories.remove("x")
        return path, list(directories), sorted(names)

    assert [normalize(*entry) for entry in walk_directory(tmp_path)] == [
        normalize(*entry) for entry in os.walk(tmp_path)
    ]
    assert [normalize(*entry)[0] for entry in walk_directory(tmp_path)][:3] == [
        str(tmp_path),
        str(tmp_path / "a"),
        f"{tmp_path}/a/y",
    ]


def test_unreadable_directory_calls_on_error(tmp_path: Path) -> None:
    errors: list[OSError] = []
    assert list(walk_directory(tmp_path / "absent", on_error=errors.append)) == []
    assert [error.filename for error in errors] == [str(tmp_path / "absent")]
    assert list(walk_directory(tmp_path / "absent")) == []


def test_deep_tree_does_not_hit_recursion_limit(tmp_path: Path) -> None:
    """Lower the recursion limit so that a smaller tree is enough."""
    deepest = Path(f"{tmp_path}{'/d' * DEPTH}")
    deepest.mkdir(parents=True)
    old_limit = sys.getrecursionlimit()
    sys.setrecursionlimit(len(inspect.stack(0)) + DEPTH // 2)
    try:
        paths = [path for path, _, _ in walk_directory(tmp_path)]
    finally:
        sys.setrecursionlimit(old_limit)
    assert len(paths) == DEPTH + 1
    assert paths[-1] == str(deepest)
