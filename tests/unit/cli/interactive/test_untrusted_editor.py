"""With a base revision, programs inside the working tree are never run."""

import shlex
from pathlib import Path

import pytest

from lockwarden.cli.interactive.review_setup import LocalPrograms
from lockwarden.core.values.errors import ToolError
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths


def test_editor_inside_working_tree_is_rejected(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    tree, trusted = tmp_path / "tree", tmp_path / "own"
    for directory in (tree / ".git", tree / "bin", trusted):
        directory.mkdir(parents=True)
    for directory in (tree / "bin", trusted):
        (directory / "vi").write_text("#!/bin/sh\nexit 0\n")
        (directory / "vi").chmod(0o755)
    programs = LocalPrograms(UntrustedPaths.from_paths([str(tree)]))
    lock_file = tree / ".terraform.lock.hcl"
    for editor in ("vi", f"{tree}/bin/vi", f"{trusted}/../tree/bin/vi"):
        monkeypatch.setenv("PATH", str(tree / "bin"))
        monkeypatch.setenv("EDITOR", shlex.quote(editor))
        with pytest.raises(ToolError, match="inside the working tree"):
            programs.build_editor_command(lock_file, 3)
    monkeypatch.setenv("EDITOR", "vi")
    monkeypatch.setenv("PATH", str(trusted))
    assert programs.build_editor_command(lock_file, 3) == [str(trusted / "vi"), "+3", str(lock_file)]
    assert programs.run(programs.build_editor_command(lock_file, 3)) == 0
    assert LocalPrograms(editor=shlex.join([f"{trusted}/vi", "-n"])).build_editor_command(lock_file, 1)[1] == "-n", (
        "a setting counts first"
    )


def test_editor_gets_no_path_into_the_working_tree(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / ".git").mkdir()
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:bin:/usr/bin")
    programs = LocalPrograms(UntrustedPaths.from_paths([str(tmp_path)]))
    assert programs.run(["/bin/sh", "-c", 'test "$PATH" = /usr/bin']) == 0
