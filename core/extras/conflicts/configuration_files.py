"""Resolve the version constraints that are in conflict together with their lock files.

`version_lines.py` says which lines can be merged. This module finds them, and asks the roots that read them.
"""

import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.constraints.files import ConstraintFiles, is_generated
from lockwarden.core.extras.conflicts.resolution import Resolution, ResolvedFile
from lockwarden.core.extras.conflicts.version_lines import (
    EditorConflict,
    LineEdit,
    NeedsEditorError,
    VersionConflict,
    VersionLine,
    read_version_conflict,
)
from lockwarden.core.reports.model.release_groups import format_root
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, ProviderRequirement
from lockwarden.core.terraform.lockfile.conflict_sides import OURS, THEIRS, ConflictedLockFile
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.constraint_edits import text_allows
from lockwarden.core.values.errors import GitError, LockFileError, ToolError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.client_lock_files import read_for_client
from lockwarden.core.workspace.files.lock_file_reading import read_lock_file_bytes
from lockwarden.core.workspace.git.listing import BASE

type Objections = Mapping[str, str]
"""Why a configuration file needs an editor, by `LineEdit.path`."""


class ConflictedConfiguration:
    """The files in conflict that the roots of one lock file read. Methods block."""

    def __init__(self, conflict: ConflictedLockFile, finder: ContextFinder) -> None:
        self._conflict, self._finder = conflict, finder
        self._model, self._files = finder.get_model(), ConstraintFiles(finder)
        required = self._model.read_for_lock_file(Path(conflict.path), conflict.client)
        self._first_lines = {self._resolve(item.path): item.line for item in required.conflicts}
        self._mergeable: dict[Path, VersionConflict] = {}
        self.left: list[EditorConflict] = []

    def read(self, objections: Objections) -> bool:
        """Read each file, and return whether there is one to merge. The others are in `left`."""
        for path in self._first_lines:
            if objection := objections.get(os.path.relpath(path)):
                self._leave(path, objection)
                continue
            try:
                self._mergeable[path] = self._read_file(path)
            except NeedsEditorError as error:
                self._leave(path, str(error))
        return bool(self._mergeable)

    def _leave(self, path: Path, reason: str) -> None:
        self.left.append(EditorConflict(path=os.path.relpath(path), line=self._first_lines[path], reason=reason))

    def _read_file(self, path: Path) -> VersionConflict:
        base = None
        with suppress(GitError, ToolError):
            if repository := self._finder.repositories.find(Path(self._conflict.path)):
                base = repository.read_unmerged_stages(path).get(BASE)
        if base is None:
            raise NeedsEditorError("Git's index does not have the version that both sides started from")
        data = self._files.read(path)
        # The generator would undo the edit.
        if is_generated(path.name, data):
            raise NeedsEditorError("the file is generated")
        return read_version_conflict(data, base, path.name)

    def read_without_lines(self) -> ConfigurationRequirements:
        """Return the requirements without the constraints in conflict, which must not decide on the version."""
        required = self._read_with_our_lines()
        disputed = {item for path, line in self._iter_lines() for item in self._find_requirements(required, path, line)}
        blank = (replace(item, constraints=frozenset()) for item in disputed)
        return replace(required, requirements=(required.requirements - disputed).union(blank))

    def plan_edits(self, resolution: Resolution) -> tuple[list[LineEdit], Objections]:
        """Give each file the lines of the sides whose versions `resolution` has selected."""
        required, edits, objections = self._read_with_our_lines(), [], {}
        for path in self._mergeable:
            try:
                edits.append(self._plan_edit(path, required, resolution))
            except NeedsEditorError as error:
                objections[os.path.relpath(path)] = str(error)
        return edits, objections

    def _plan_edit(self, path: Path, required: ConfigurationRequirements, resolution: Resolution) -> LineEdit:
        conflict = self._mergeable[path]
        from_theirs = []
        constraints: list[tuple[ProviderAddress, str]] = []
        for line in conflict.lines:
            requirements = self._find_requirements(required, path, line)
            addresses = {item.get_address(self._conflict.client) for item in requirements}
            side = _find_winner(line, addresses, resolution)
            if side == THEIRS:
                from_theirs.append(line)
            # Another root may use the other client's registry.
            either = {address for item in requirements for address in item.addresses}
            constraints += ((address, line.theirs if side == THEIRS else line.ours) for address in either)

        lock_files = set()
        # Hundreds of roots may read the file, and each of them asks.
        readers = self._finder.reads.read_once(
            (LineEdit, path), lambda: {lock_file: _has_markers(lock_file) for lock_file in self._iter_readers(path)}
        )
        for lock_file, is_conflicted in readers.items():
            if is_conflicted:
                lock_files.add(str(lock_file))
            else:
                self._require_allowed(lock_file, constraints)
        return LineEdit(
            path=os.path.relpath(path),
            before=self._files.read(path),
            after=conflict.merge(from_theirs),
            lock_files=frozenset(lock_files),
        )

    def _iter_readers(self, path: Path) -> Iterator[Path]:
        """Yield the real path of the lock file of each root that reads the file, in the whole repository."""
        model = self._model
        for directory in sorted(model.get_full_index(path.parent).list_possible_readers({str(path)})):
            is_reader = any(self._resolve(item.path) == path for item in model.inspect(directory).conflicts)
            if not is_reader or model.is_called(directory):
                continue
            if model.files.exists(directory / LOCK_FILE_NAME):
                yield model.files.resolve(directory / LOCK_FILE_NAME)
            elif inherited := model.find_inherited_lock_file(directory):
                yield model.files.resolve(inherited)

    def _require_allowed(self, path: Path, constraints: Sequence[tuple[ProviderAddress, str]]) -> None:
        """A root without a conflict has made its choice already."""
        root = format_root(os.path.relpath(path))
        try:
            lock_file = read_for_client(path, self._finder.second_reader)
        except LockFileError:
            raise NeedsEditorError(f"{root} reads it too, and has an unreadable lock file") from None
        for address, text in constraints:
            entry = lock_file.entry(address)
            if entry is not None and not text_allows(text, entry.version):
                raise NeedsEditorError(f"{root} reads it too, and locks {entry.version}")

    def _read_with_our_lines(self) -> ConfigurationRequirements:
        model = self._model.with_contents({path: item.ours for path, item in self._mergeable.items()})
        return model.read_for_lock_file(Path(self._conflict.path), self._conflict.client)

    def _iter_lines(self) -> Iterator[tuple[Path, VersionLine]]:
        return ((path, line) for path, conflict in self._mergeable.items() for line in conflict.lines)

    def _find_requirements(
        self, required: ConfigurationRequirements, path: Path, line: VersionLine
    ) -> list[ProviderRequirement]:
        named = (item for item in required.requirements if item.local_name == line.local_name and not item.is_remote)
        return [
            item for item in named if item.constraints == frozenset({line.ours}) and self._resolve(item.path) == path
        ]

    def _resolve(self, path: str) -> Path:
        return self._model.files.resolve(Path(path))


def _has_markers(lock_file: Path) -> bool:
    try:
        return b"\n<<<<<<<" in b"\n" + read_lock_file_bytes(lock_file)
    except LockFileError:
        return False


def _find_winner(line: VersionLine, addresses: set[ProviderAddress], resolution: Resolution) -> str:
    """Return the side that alone locks the selected version. Raises NeedsEditorError."""
    providers = [provider for provider in resolution.providers if provider.address in addresses]
    winners = {
        (candidate.side, provider.version)
        for provider in providers
        for candidate in provider.candidates
        if candidate.entry.version == provider.version
    }
    constraints = {OURS: line.ours, THEIRS: line.theirs}
    if len(winners) == 1:
        ((side, version),) = winners
        if side in constraints and text_allows(constraints[side], version):
            return side
    raise NeedsEditorError(f"the lock file does not show which side's constraint of {line.local_name} is right")


def find_disagreements(files: Sequence[ResolvedFile]) -> Objections:
    """Object to each edit unless every conflicted root that reads its file is written with the same edit."""
    writable = {os.path.realpath(file.path): file for file in files if file.after is not None}
    objections = {}
    for edit in dict.fromkeys(edit for file in writable.values() for edit in file.edits):
        for path in sorted(edit.lock_files):
            root = format_root(os.path.relpath(path))
            if path not in writable:
                objections[edit.path] = f"{root} reads it too, and is not resolved in the same step"
            elif edit not in writable[path].edits:
                objections[edit.path] = f"{root} reads it too, and does not select the same side"
    return objections


def settle_shared_files(
    files: Sequence[ResolvedFile], resolve_again: Callable[[ResolvedFile, Objections], ResolvedFile]
) -> list[ResolvedFile]:
    """Take back the edits on which the roots disagree. That can stop a lock file, and with it a further edit."""
    settled, objections = list(files), dict[str, str]()
    while new := find_disagreements(settled):
        objections |= new
        for index, file in enumerate(settled):
            if any(edit.path in new for edit in file.edits):
                settled[index] = resolve_again(file, objections)
    return settled


def save_edit(edit: LineEdit) -> None:
    """Raises FileChangedError or SaveError."""
    path = Path(edit.path)
    # Another root that reads the file may have written it.
    with suppress(OSError):
        if read_regular_file(path, follow=False, max_bytes=len(edit.after) + 1) == edit.after:
            return
    save_project_file(path, edit.after, expected=edit.before)
