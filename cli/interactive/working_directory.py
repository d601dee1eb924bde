"""Survive a branch switch or `git stash -u` that removes the directory in which the TUI was started."""

import os
from dataclasses import dataclass, field
from pathlib import Path

from lockwarden.tui.state.placeholders import DirectoryRemovedError


@dataclass(frozen=True)
class WorkingDirectory:
    path: Path = field(default_factory=Path.cwd)

    def exists(self) -> bool:
        return os.path.isdir(self.path)  # noqa: PTH112 - never raises

    def enter(self) -> None:
        """Move to the directory that has replaced a removed one. Raises DirectoryRemovedError if there is none."""
        if not is_removed():
            return
        try:
            os.chdir(self.path)
        except OSError as error:
            raise DirectoryRemovedError(
                f"the working directory {self.path} no longer exists",
                hint="switch back to the branch that has it, or run `git stash pop`. The review then reloads",
            ) from error


def is_removed() -> bool:
    """A process stays in a removed directory, even if a new one has been created at the same path."""
    try:
        Path.cwd()
    except FileNotFoundError:
        return True
    return False
