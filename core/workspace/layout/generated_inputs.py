"""Find the configurations that read a file that Git ignores.

CI often generates or symlinks such a file. Git cannot say whether it differs from the base, and we do not know what it
is generated from. Any change may therefore affect the configuration.
"""

import os
from collections.abc import Mapping
from functools import cached_property
from pathlib import Path

from lockwarden.core.system.watching import TOOL_DIRECTORIES
from lockwarden.core.terraform.configuration.inputs.input_paths import InputPaths
from lockwarden.core.terraform.configuration.parsing.names import is_configuration
from lockwarden.core.workspace.git.changes import ChangedPaths


class GeneratedInputs:
    """Paths are absolute strings. Methods block and raise GitError."""

    def __init__(self, paths: ChangedPaths, environ: Mapping[str, str]) -> None:
        self._paths = paths
        self._environ = environ

    def list_discoverable(self) -> set[str]:
        """Return the ignored paths that a plain root can read without naming them, or call as a module."""
        paths = {path for path in self._ignored if is_configuration(_get_name(path)) or os.path.isdir(path)}  # noqa: PTH112
        paths.update(link for link, target in self._paths.symlinks.items() if self._is_ignored(target))
        return paths

    def is_any_read(self, inputs: InputPaths) -> bool:
        if not self._ignored:
            return False
        # Inputs also include the paths that were only looked for.
        for path in filter(os.path.lexists, inputs.opened):
            if self._is_ignored(path) or self._is_ignored(os.path.realpath(path)):
                return True
        # A module's files are opened by their real paths, which do not show that an ignored symlink led to them.
        return any(map(self._is_ignored, filter(os.path.isdir, inputs.listed)))

    @cached_property
    def _ignored(self) -> set[str]:
        # An installed module is not generated. It follows from its call, and is read only if it still matches that.
        installed = set(TOOL_DIRECTORIES)
        if data_directory := Path(self._environ.get("TF_DATA_DIR", "")).name:
            installed.add(data_directory)
        top = str(self._paths.repository.root)
        return {path for path in self._paths.ignored if installed.isdisjoint(path.removeprefix(top).split("/"))}

    def _is_ignored(self, path: str) -> bool:
        while path:
            if path in self._ignored:
                return True
            path = path.rpartition("/")[0]
        return False


def _get_name(path: str) -> str:
    return path.rpartition("/")[2]
