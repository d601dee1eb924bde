"""Read CLI configuration files inside the working tree from the base revision."""

import errno
import os
from collections.abc import Mapping
from pathlib import Path, PurePath

import msgspec
from msgspec import Struct

from lockwarden.core.sources.cli_config.parser.files import ON_DISK
from lockwarden.core.sources.cli_config.parser.locations import CONFIG_SUFFIXES
from lockwarden.core.sources.cli_config.parser.reading import MAX_BYTES
from lockwarden.core.terraform.hcl.syntax import SyntaxProblem
from lockwarden.core.values import Action, Hint
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.text.line_ends import convert_crlf_to_lf
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.git.model import Commit
from lockwarden.core.workspace.git.repository import Repository, open_repository
from lockwarden.core.workspace.git.trees import list_linked_directory, read_tree_file
from lockwarden.core.workspace.git.untrusted_paths import TreeLocation, UntrustedPaths


class BaseRevisionFiles(Struct, frozen=True, kw_only=True):
    """Reads untrusted paths from the tip of the base revision, and all other paths from disk.

    Methods raise GitError if Git fails, or for an uncommitted file in the working tree, which either the user or the
    change could have created.
    """

    untrusted: UntrustedPaths
    base: str
    environ: Mapping[str, str]
    directory: str
    notes: list[str] = msgspec.field(default_factory=list)
    """Notices about working tree files whose contents were ignored."""
    _repositories: dict[Path, tuple[Repository, Commit]] = msgspec.field(default_factory=dict)

    def exists(self, path: PurePath) -> bool:
        location = self.untrusted.locate(path, self.directory)
        if location is None:
            return ON_DISK.exists(path)
        repository, revision = self._open_base(location.root)
        try:
            exists_at_base = _read_committed(repository, revision, location) is not None
        except GitError as error:
            if error.code != "folder":
                raise
            return True
        if not exists_at_base and ON_DISK.exists(path):
            self._report_added_file(Path(path), repository, location)
        return exists_at_base

    def read(self, path: Path) -> bytes:
        """Return the file's contents. Raises the same errors as `ConfigFiles.read`."""
        location = self.untrusted.locate(path, self.directory)
        if location is None:
            return ON_DISK.read(path)
        repository, revision = self._open_base(location.root)
        data = _read_committed(repository, revision, location)
        working_copy = _read_working_copy(path)
        if data is None:
            if working_copy is not None:
                self._report_added_file(path, repository, location)
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), str(path))
        if working_copy is None or convert_crlf_to_lf(working_copy) != convert_crlf_to_lf(data[: MAX_BYTES + 1]):
            self._add_note(f"using {path} as committed in {self.base}, ignoring changes in the working tree")
        return data

    def list_names(self, directory: Path) -> list[str]:
        """List a directory, including working tree additions so that they can be reported. Raises OSError."""
        location = self.untrusted.locate(directory, self.directory)
        if location is None:
            return ON_DISK.list_names(directory)
        repository, revision = self._open_base(location.root)
        base_names = list_linked_directory(repository.git, revision.id, os.fsencode(location.relative_path))
        try:
            disk_names = ON_DISK.list_names(directory)
        except OSError:
            disk_names = []
        return sorted({*disk_names, *map(os.fsdecode, base_names or ())})

    def get_revision(self, path: Path) -> str:
        """Return the full ID of the commit that the file is read from, or an empty string if it is read from disk."""
        location = self.untrusted.locate(path, self.directory)
        return "" if location is None else self._open_base(location.root)[1].id

    def _open_base(self, root: Path) -> tuple[Repository, Commit]:
        if root not in self._repositories:
            repository = open_repository(root, self.environ)
            self._repositories[root] = repository, repository.resolve_commit(self.base)
        return self._repositories[root]

    def _report_added_file(self, path: Path, repository: Repository, location: TreeLocation) -> None:
        """Note that a file added by the change is ignored. Raises GitError if it is uncommitted."""
        try:
            committed = _read_committed(repository, repository.resolve_commit("HEAD"), location) is not None
        except GitError:
            committed = True
        if (
            not committed
            and path.is_dir()
            and not any(name.endswith(CONFIG_SUFFIXES) for name in ON_DISK.list_names(path))
        ):
            return
        if not committed:
            raise GitError(
                f"cannot trust {escape_controls(str(path))}: it is an uncommitted file in the working tree, so the "
                "change under review may have created it",
                code="configuration-in-reach",
                hint=Hint(
                    "move the CLI configuration outside the working tree to use it with `--base`",
                    Action.MOVE_FILE_OUTSIDE,
                ),
            )
        self._add_note(f"ignoring {path} because it does not exist in the base revision {self.base}")

    def _add_note(self, note: str) -> None:
        if note not in self.notes:
            self.notes.append(note)


def _read_committed(repository: Repository, revision: Commit, location: TreeLocation) -> bytes | None:
    entry = read_tree_file(repository.git, revision.id, os.fsencode(location.relative_path))
    return None if entry is None else entry[1]


def _read_working_copy(path: Path) -> bytes | None:
    """Return the file's contents, None if it is missing, or empty bytes if it is unreadable."""
    try:
        return ON_DISK.read(path)
    except FileNotFoundError, NotADirectoryError:
        return None
    except OSError, ValueError, SyntaxProblem:
        return b""
