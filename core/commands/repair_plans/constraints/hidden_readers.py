"""Find the files that a configuration may read behind a syntax error, beyond a limit, or outside a sparse checkout."""

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import Final

from lockwarden.core.commands.repair_plans.constraints.files import ConstraintFiles
from lockwarden.core.commands.repair_plans.constraints.linked_files import list_configuration_files
from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.terraform.configuration.parsing.names import may_define_root
from lockwarden.core.terraform.configuration.requirements import NOTHING_REQUIRED, ConfigurationRequirements
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.workspace.baseline.committed_configuration import COMMIT_ROOT
from lockwarden.core.workspace.baseline.committed_roots import CommittedRoots
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.listing import list_tracked_files
from lockwarden.core.workspace.git.revisions import is_head_unborn
from lockwarden.core.workspace.git.trees import find_tree_file

_MAX_SCANNED_BYTES: Final = 128 * 1024 * 1024
"""More than GitHub accepts for one file."""
_LOCAL_SOURCE: Final = re.compile(rb'\bsource"?\s*+[=:]\s*+"(\.\.?/[^"\r\n\0]*+)')


class HiddenReaders:
    """Covers the repository that contains `directory`. Methods block, and raise GitError or ToolError."""

    def __init__(self, directory: Path, files: ConstraintFiles, finder: ContextFinder) -> None:
        self._files = files
        self._model = finder.get_model()
        self._repository = finder.repositories.require(directory / LOCK_FILE_NAME)
        self._committed = CommittedRoots(self._model, finder.environ)

    @cached_property
    def _head(self) -> str:
        if is_head_unborn(self._repository.git):
            return ""
        return self._repository.resolve_commit("HEAD").id

    def list_absent_files(self) -> set[Path]:
        """Return the configuration files and lock files that a sparse checkout leaves out."""
        listed = list_tracked_files(self._repository.git, _is_root_file)
        skipped = (self._repository.root / os.fsdecode(file.path) for file in listed if not file.checked_out)
        return {path for path in skipped if not self._model.files.exists(path)}

    def read_committed(self, directory: Path) -> ConfigurationRequirements:
        if not self._head:
            return NOTHING_REQUIRED
        return self._committed.read(directory, self._model.guess_client(directory), self._repository, self._head)

    def list_committed_paths(self, directory: Path) -> set[Path]:
        """Return the real paths of the files that have the configuration's requirements at HEAD."""
        names = {os.path.relpath(item.path, COMMIT_ROOT) for item in self.read_committed(directory).requirements}
        found = (find_tree_file(self._repository.git, self._head, os.fsencode(name)) for name in names)
        return {self._repository.root / os.fsdecode(file.path) for file in found if file is not None}

    def list_hidden_paths(self, directory: Path) -> set[Path]:
        """Return the files with requirements that the configuration may read once all its files are readable."""
        parts = self._model.inspect(directory).unread_parts
        paths: set[Path] = set()
        if any(map(_may_exceed_limit, parts)):
            paths = self._scan_without_limits(directory)
        if not any(part.has_syntax_error or part.is_missing for part in parts):
            return paths
        # HEAD shows computed sources too, but it may have the same error, or lack a call that a merge adds.
        paths |= self.list_committed_paths(directory)
        visited, pending = {directory}, [directory]
        while pending:
            required = self._model.inspect(pending.pop())
            paths.update(self._files.locate(item).path for item in required.requirements)
            called = set(self._scan_broken_files(required)) - visited
            visited |= called
            pending += called
        return paths

    def _scan_broken_files(self, required: ConfigurationRequirements) -> Iterator[Path]:
        """Yield the repository's directories that a file with a syntax error names as a `source`."""
        for part in required.unread_parts:
            if part.has_syntax_error:
                yield from self._scan_file(Path(part.path))

    def _scan_without_limits(self, directory: Path) -> set[Path]:
        """Return every file that local calls lead to. A text search is cheap enough to finish where parsing stopped."""
        visited = {directory, *self._model.inspect(directory).directories}
        pending, paths = list(visited), set()
        while pending:
            for path in list_configuration_files(pending.pop()):
                paths.add(self._model.files.resolve(path))
                called = set(self._scan_file(path)) - visited
                visited |= called
                pending += called
        return paths

    def _scan_file(self, path: Path) -> Iterator[Path]:
        resolve, top = self._model.files.resolve, self._repository.root
        data = None
        if resolve(path).is_relative_to(top):
            with suppress(OSError):
                data = read_regular_file(resolve(path), follow=False, max_bytes=_MAX_SCANNED_BYTES)
        called = (resolve(path.parent / os.fsdecode(source)) for source in set(_LOCAL_SOURCE.findall(data or b"")))
        return (directory for directory in called if directory.is_relative_to(top))


def _may_exceed_limit(part: UnreadPart) -> bool:
    is_unread_file = bool(part.input_path) and not part.is_missing and not part.has_syntax_error
    return part.is_over_limit or is_unread_file


def _is_root_file(git_path: bytes) -> bool:
    name = os.fsdecode(git_path.rpartition(b"/")[2])
    return name == LOCK_FILE_NAME or may_define_root(name)
