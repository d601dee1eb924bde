"""Read CLI configuration files inside the working tree from the base revision."""

from __future__ import annotations

import errno
import os
from collections.abc import Mapping
from pathlib import Path, PurePath

import msgspec
from msgspec import Struct

from lockwarden.core.cli_config.parser.files import ON_DISK
from lockwarden.core.cli_config.parser.locations import ENDINGS
from lockwarden.core.cli_config.parser.reading import MAX_BYTES
from lockwarden.core.git.model import Commit
from lockwarden.core.git.repository import Repository, open_repository
from lockwarden.core.git.trees import names_in, read_file
from lockwarden.core.git.untrusted_paths import Entered, Reach
from lockwarden.core.hcl.syntax import SyntaxProblem
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.line_ends import with_line_feeds
from lockwarden.core.values.printable import reveal


class AtBase(Struct, frozen=True, kw_only=True):
    """Reads untrusted paths from the tip of the base revision, and all other paths from disk.

    Methods raise GitError if Git fails, or for an uncommitted file in the working tree, which either the user or the
    change could have created.
    """

    reach: Reach
    base: str
    environ: Mapping[str, str]
    directory: str
    changed: list[str] = msgspec.field(default_factory=list)
    """Notices about working tree files whose contents were ignored."""
    _opened: dict[Path, tuple[Repository, Commit]] = msgspec.field(default_factory=dict)

    def exists(self, path: PurePath) -> bool:
        """Return whether the path exists."""
        location = self.reach.entered(path, self.directory)
        if location is None:
            return ON_DISK.exists(path)
        repository, revision = self._at(location.root)
        try:
            exists_at_base = _found(repository, revision, location) is not None
        except GitError as error:
            if error.code != "folder":
                raise
            return True
        if not exists_at_base and ON_DISK.exists(path):
            self._not_at_base(Path(path), repository, location)
        return exists_at_base

    def read(self, path: Path) -> bytes:
        """Return the file's contents. Raises the same errors as `ConfigFiles.read`."""
        location = self.reach.entered(path, self.directory)
        if location is None:
            return ON_DISK.read(path)
        repository, revision = self._at(location.root)
        data = _found(repository, revision, location)
        working_copy = _on_disk(path)
        if data is None:
            if working_copy is not None:
                self._not_at_base(path, repository, location)
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), str(path))
        if working_copy is None or with_line_feeds(working_copy) != with_line_feeds(data[: MAX_BYTES + 1]):
            self._say(f"using {path} from {self.base}, ignoring changes in the working tree")
        return data

    def names(self, folder: Path) -> list[str]:
        """List a directory, including working tree additions so that they can be reported. Raises OSError."""
        location = self.reach.entered(folder, self.directory)
        if location is None:
            return ON_DISK.names(folder)
        repository, revision = self._at(location.root)
        base_names = names_in(repository.git, revision.id, os.fsencode(location.below))
        try:
            disk_names = ON_DISK.names(folder)
        except OSError:
            disk_names = []
        return sorted({*disk_names, *map(os.fsdecode, base_names or ())})

    def revision(self, path: Path) -> str:
        """Return the full ID of the commit that the file is read from, or an empty string if it is read from disk."""
        location = self.reach.entered(path, self.directory)
        return "" if location is None else self._at(location.root)[1].id

    def _at(self, root: Path) -> tuple[Repository, Commit]:
        if root not in self._opened:
            repository = open_repository(root, self.environ)
            self._opened[root] = repository, repository.commit_at(self.base)
        return self._opened[root]

    def _not_at_base(self, path: Path, repository: Repository, entered: Entered) -> None:
        """Note that a file added by the change is ignored. Raises GitError if it is uncommitted."""
        try:
            committed = _found(repository, repository.commit_at("HEAD"), entered) is not None
        except GitError:
            committed = True
        if not committed and path.is_dir() and not any(name.endswith(ENDINGS) for name in ON_DISK.names(path)):
            return
        if not committed:
            raise GitError(
                f"cannot trust {reveal(str(path))}: it is an uncommitted file in the working tree, so the "
                "change under review may have created it",
                code="configuration-in-reach",
                hint=Hint(
                    "move the CLI configuration outside the working tree to use it with `--base`",
                    Action.MOVE_CONFIG_OUTSIDE,
                ),
            )
        self._say(f"ignoring {path} because it does not exist in the base revision {self.base}")

    def _say(self, words: str) -> None:
        if words not in self.changed:
            self.changed.append(words)


def _found(repository: Repository, revision: Commit, entered: Entered) -> bytes | None:
    entry = read_file(repository.git, revision.id, os.fsencode(entered.below))
    return None if entry is None else entry[1]


def _on_disk(path: Path) -> bytes | None:
    """Return the file's contents, None if it is missing, or empty bytes if it is unreadable."""
    try:
        return ON_DISK.read(path)
    except (FileNotFoundError, NotADirectoryError):
        return None
    except (OSError, ValueError, SyntaxProblem):
        return b""
