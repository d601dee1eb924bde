"""Find the directories that only store the files which other configurations share through symlinks."""

from collections.abc import Collection
from functools import cached_property
from pathlib import Path

from lockwarden.core.system.walking import walk_directory
from lockwarden.core.terraform.configuration.parsing.names import may_define_root
from lockwarden.core.workspace.layout.roots import resolve_path


class LinkedFiles:
    def __init__(self, directories: Collection[Path]) -> None:
        self._directories = directories

    @cached_property
    def _targets(self) -> set[Path]:
        paths = (path for directory in self._directories for path in list_configuration_files(directory))
        return {resolve_path(path) for path in paths if path.is_symlink()}

    def has_only_targets(self, directory: Path) -> bool:
        """A file that no symlink leads to suggests that the directory is run too."""
        paths = list_configuration_files(directory)
        return bool(paths) and self._targets.issuperset(paths)


def list_configuration_files(directory: Path) -> list[Path]:
    """A directory that cannot be listed has none."""
    _, _, names = next(walk_directory(directory), ("", (), ()))
    return [directory / name for name in names if may_define_root(name)]
