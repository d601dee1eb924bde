"""With a base, no editor or browser is run that the change under review could have written."""

from __future__ import annotations

from pathlib import Path

import pytest

from lockwarden.cli.interactive.review_setup import LocalPrograms
from lockwarden.core.git.untrusted_paths import UntrustedPaths
from lockwarden.core.values.errors import ToolError


def test_a_program_that_the_change_could_have_written_is_not_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    tree, own = tmp_path / "tree", tmp_path / "own"
    for folder in (tree / ".git", tree / "bin", own):
        folder.mkdir(parents=True)
    for folder in (tree / "bin", own):
        (folder / "vi").write_text("#!/bin/sh\nexit 0\n")
        (folder / "vi").chmod(0o755)
    programs = LocalPrograms(UntrustedPaths.from_paths([str(tree)]))
    lock_file = tree / ".terraform.lock.hcl"
    for editor in ("vi", f"{tree}/bin/vi", f"{own}/../tree/bin/vi"):
        monkeypatch.setenv("PATH", str(tree / "bin"))
        monkeypatch.setenv("EDITOR", editor)
        with pytest.raises(ToolError, match="inside the working tree"):
            programs.build_editor_command(lock_file, 3)
    monkeypatch.setenv("EDITOR", "vi")
    monkeypatch.setenv("PATH", str(own))
    assert programs.build_editor_command(lock_file, 3) == [str(own / "vi"), "+3", str(lock_file)]
    assert programs.run(programs.build_editor_command(lock_file, 3)) == 0
    assert LocalPrograms(editor=f"{own}/vi -n").build_editor_command(lock_file, 1)[1] == "-n", "a setting counts first"
