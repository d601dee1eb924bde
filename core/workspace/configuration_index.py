"""Find the directories that hold a configuration, and index how they refer to each other."""

from collections.abc import Callable, Iterable, Mapping
from functools import cached_property
from itertools import islice
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.system.watching import TOOL_DIRECTORIES
from lockwarden.core.tfconfig.names import STACK_SUFFIXES, is_configuration
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements
from lockwarden.core.tfconfig.terragrunt import STACK_FILE, UNIT_FILE
from lockwarden.core.workspace.file_trees import FileTree

_TERRAGRUNT_FILES: Final = frozenset({UNIT_FILE, f"{UNIT_FILE}.json", STACK_FILE})


class Directory(Struct, frozen=True, kw_only=True):
    """A directory with configuration files."""

    file: Path
    """The file that represents the directory in reports."""
    lock_file: Path | None
    """The real path of its own lock file."""
    may_declare_client: bool
    """Whether it is a Terragrunt unit or a Terraform Stack. Plain roots have no setting that names a client."""


def find_configurations(files: FileTree, top: Path, limit: int | None = None) -> dict[Path, Directory]:
    """Return the configurations in `top` and below it, in path order. `limit` caps the directories visited."""
    found = {}
    for path, subdirectories, names in islice(files.walk(top), limit):
        subdirectories[:] = sorted(name for name in subdirectories if _may_contain_roots(files, path, name))
        candidates = [name for name in names if may_define_root(name)]
        if not candidates:
            continue
        lock_file = files.resolve(path / LOCK_FILE_NAME) if LOCK_FILE_NAME in names else None
        found[path] = Directory(
            file=path / _select_main_file(candidates),
            lock_file=lock_file,
            may_declare_client=any(name == UNIT_FILE or name.endswith(STACK_SUFFIXES) for name in candidates),
        )
    return found


def may_define_root(name: str) -> bool:
    """Return whether a file with this name can make its directory a root. Test files cannot."""
    if name in _TERRAGRUNT_FILES or name.endswith(STACK_SUFFIXES):
        return True
    return name.endswith((".tf", ".tofu", ".tf.json", ".tofu.json")) and is_configuration(name)


def _may_contain_roots(files: FileTree, parent: Path, name: str) -> bool:
    if name in TOOL_DIRECTORIES:
        return False
    if name.startswith("."):
        # No list names every tool's cache. Git tells a project's `.infra` from an editor's `.history`.
        return not files.is_untracked(parent / name)
    return True


def _select_main_file(names: list[str]) -> str:
    for conventional in (UNIT_FILE, "main.tf"):
        if conventional in names:
            return conventional
    return min(names)


class ConfigurationIndex:
    """Indexes of one repository. Each is built on first use, because only some need every configuration."""

    def __init__(
        self,
        directories: Mapping[Path, Directory],
        read: Callable[[Path], ConfigurationRequirements],
        may_call: Callable[[Path], bool],
    ) -> None:
        """`may_call` returns False for directories that need not be read to know that they call no other."""
        self._may_call = may_call
        self.directories = directories
        self._read = read
        self._unit_paths = [path for path, directory in directories.items() if directory.file.name == UNIT_FILE]
        self.may_declare_clients = any(directory.may_declare_client for directory in directories.values())

    @cached_property
    def by_lock_file(self) -> dict[Path, list[Path]]:
        """Directories by the real path of their lock file. Symlinks let several share one."""
        return _group(
            (directory.lock_file, path) for path, directory in self.directories.items() if directory.lock_file
        )

    @cached_property
    def units(self) -> dict[Path, list[Path]]:
        """Terragrunt units by source module."""
        return _group((source, unit) for unit in self._unit_paths for source in self._read(unit).possible_sources)

    @cached_property
    def snippet_users(self) -> dict[Path, list[Path]]:
        """Terragrunt units by each directory from which they copy configuration files."""
        return _group((path, unit) for unit in self._unit_paths for path in self._read(unit).snippet_directories)

    @cached_property
    def includers(self) -> dict[Path, list[Path]]:
        """Terragrunt units by included file."""
        return _group((file, unit) for unit in self._unit_paths for file in self._read(unit).includes)

    @cached_property
    def callers(self) -> dict[Path, list[Path]]:
        """Configurations by each other directory that they read, directly or through their modules."""
        candidates = filter(self._may_call, self.directories)
        return _group((called, path) for path in candidates for called in self._read(path).directories)


def _group(pairs: Iterable[tuple[Path, Path]]) -> dict[Path, list[Path]]:
    groups: dict[Path, list[Path]] = {}
    for key, member in pairs:
        groups.setdefault(key, []).append(member)
    return groups
