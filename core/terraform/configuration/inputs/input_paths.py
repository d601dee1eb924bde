"""Record the paths that a root reads. A change affects the root only if it touches one of them."""

from collections.abc import Iterable
from pathlib import Path

from msgspec import Struct

from lockwarden.core.terraform.configuration.inputs.unknown_paths import PathPattern, UnknownPath
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationFiles, DirectoryListing
from lockwarden.core.terraform.configuration.parsing.syntax import Body


class InputPaths(Struct, frozen=True, kw_only=True):
    """Absolute paths as the configuration names them, so they may lead through symlinks and submodules."""

    opened: frozenset[str] = frozenset()
    """The paths that were opened or looked for, including absent ones."""
    listed: frozenset[str] = frozenset()
    """The directories that were listed. A file that the change deletes from one was possibly an input."""
    unknown: frozenset[UnknownPath] = frozenset()
    """The paths that a requirement or a module call depends on, but that are computed at run time."""


def merge_input_paths(records: Iterable[InputPaths]) -> InputPaths:
    opened: set[str] = set()
    listed: set[str] = set()
    unknown: set[UnknownPath] = set()
    for record in records:
        opened |= record.opened
        listed |= record.listed
        unknown |= record.unknown
    return InputPaths(opened=frozenset(opened), listed=frozenset(listed), unknown=frozenset(unknown))


class RecordedFiles:
    """Implements `ConfigurationFiles`, and records every path that it is asked for."""

    def __init__(self, files: ConfigurationFiles) -> None:
        self.within = files.within
        self._files = files
        self._opened: set[str] = set()
        self._listed: set[str] = set()
        self._unknown: set[UnknownPath] = set()

    @property
    def inputs(self) -> InputPaths:
        return InputPaths(
            opened=frozenset(self._opened), listed=frozenset(self._listed), unknown=frozenset(self._unknown)
        )

    def note_paths(self, paths: Iterable[Path]) -> None:
        """Record paths that matter although they are not read now, such as those of a cached module."""
        self._opened.update(map(str, paths))

    def note_listing(self, directory: Path) -> None:
        self._listed.add(str(directory))

    def note_unknown(self, pattern: PathPattern, path: Path | str, line: int, *, is_for_inputs: bool = False) -> None:
        """Record a path that the expression at `path` and `line` computes at run time."""
        self._unknown.add(UnknownPath(pattern=pattern, path=str(path), line=line, is_for_inputs=is_for_inputs))

    def exists(self, path: Path) -> bool:
        """Look for one path. The other files in its directory are no inputs. Raises UnreadableProblem."""
        self._opened.add(str(path))
        listing = self._files.list_directory(path.parent)
        return listing is not None and path.name in listing.names

    def search_directory(self, path: Path) -> DirectoryListing | None:
        """List a directory without making it an input. Raises UnreadableProblem."""
        return self._files.list_directory(path)

    def list_directory(self, path: Path) -> DirectoryListing | None:
        self._listed.add(str(path))
        return self._files.list_directory(path)

    def parse_file(self, path: Path, *, outline: bool = False) -> Body | None:
        self._opened.add(str(path))
        return self._files.parse_file(path, outline=outline)

    def read(self, path: Path) -> bytes | None:
        self._opened.add(str(path))
        return self._files.read(path)

    def is_ignored(self, path: Path) -> bool | None:
        self._opened.add(str(path))
        return self._files.is_ignored(path)
