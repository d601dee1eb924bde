"""The model of a repository: which directories are roots, which lock file each uses, and which client runs it.

All directories here are real, absolute paths. Configurations are read on demand and cached until `refresh`.
"""

import os
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cached_property
from itertools import islice
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.git.paths import find_git_root
from lockwarden.core.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.lockfile.read import client_named_in
from lockwarden.core.system.configuration_files import read_requirements_from_disk
from lockwarden.core.system.processes import find_program
from lockwarden.core.system.walking import walk_directory
from lockwarden.core.tfconfig.downloads import DownloadedModules
from lockwarden.core.tfconfig.names import STACK_SUFFIXES, is_configuration
from lockwarden.core.tfconfig.reading import ModuleCache
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements, merge_requirements
from lockwarden.core.tfconfig.terragrunt import STACK_FILE, UNIT_FILE, identify_client
from lockwarden.core.values import Client
from lockwarden.core.values.clients import DEFAULT_REGISTRIES, TERRAFORM_REGISTRY
from lockwarden.core.values.errors import LockFileError
from lockwarden.core.workspace.files.lock_file_reading import read_lock_file_bytes

LIBRARY_DIRECTORIES: Final = frozenset({"modules", "example", "examples", "test", "tests", "fixtures", "testdata"})
_MAX_OTHER_DIRECTORIES: Final = 20_000
"""How much of a repository is searched for callers outside the paths that the user named."""


class Directory(Struct, frozen=True, kw_only=True):
    """A directory with configuration files."""

    file: Path
    """The file that represents the directory in reports."""
    lock_file: Path | None
    """The real path of its own lock file."""


class LockFileUse(Struct, frozen=True, kw_only=True):
    roots: tuple[Path, ...]
    """The roots that use the lock file: directly, through a symlink or through a Terragrunt `source`."""
    caller: Path | None = None
    """For a leftover lock file, a configuration that uses its directory as a module or an include."""


class RepositoryModel:
    def __init__(self, environ: Mapping[str, str], client: Client | None) -> None:
        self._environ = environ
        self._client = client
        self.downloads = DownloadedModules()
        self._searched: set[Path] = set()
        self._modules: ModuleCache = {}
        self._requirements: dict[tuple[Path, Client], ConfigurationRequirements] = {}
        self._trees: dict[Path, _Tree] = {}

    def refresh(self) -> None:
        """Read the files again when they are next needed. Downloaded modules are kept."""
        self._modules = {}
        self._requirements = {}
        self._trees = {}

    def retry_downloads(self) -> None:
        """Forget the failed downloads, so that they are tried again."""
        self.downloads.failures.clear()
        self.apply_downloads()

    def apply_downloads(self) -> None:
        """Read the roots that were waiting for a download again."""
        self._requirements = {key: root for key, root in self._requirements.items() if not root.unread_calls}

    def read(self, directory: Path, client: Client) -> ConfigurationRequirements:
        """Return a directory's own requirements. Inside a repository, nothing outside it is read."""
        key = resolve_path(directory), client
        required = self._requirements.get(key)
        if required is None:
            required = self._requirements[key] = read_requirements_from_disk(
                directory,
                within=find_git_root(directory) or Path("/"),
                client=client,
                data_directory=self._environ.get("TF_DATA_DIR", ""),
                cache=self._modules,
                downloads=self.downloads,
            )
        return required

    def inspect(self, directory: Path) -> ConfigurationRequirements:
        """Return a directory's configuration for questions about its role, which do not depend on the client."""
        return self.read(directory, self.guess_client(directory))

    def guess_client(self, directory: Path) -> Client:
        """Prefer the client that will probably be needed, so that the directory is parsed only once."""
        known = next((client for client in Client if (directory, client) in self._requirements), None)
        return known or self._client or _read_header(directory / LOCK_FILE_NAME) or Client.OPENTOFU

    def list_roots(self, lock_file: LockFile) -> list[tuple[Path, Client]]:
        """Return the roots that use a lock file, each with the client that runs it."""
        client = self.get_client(lock_file)
        return [(root, client) for root in self.find_use(Path(lock_file.path)).roots]

    def read_for_lock_file(self, path: Path, client: Client) -> ConfigurationRequirements:
        """Return the requirements of all roots that use a lock file."""
        return merge_requirements([self.read(root, client) for root in self.find_use(path).roots])

    def find_use(self, path: Path) -> LockFileUse:
        """Return the roots that use the lock file at `path`, or that would if it existed."""
        if not self.is_lock_file(path):
            return LockFileUse(roots=())
        directory = resolve_path(path.parent)
        tree = self._get_tree(directory)
        holders = dict.fromkeys((directory, *tree.by_lock_file.get(resolve_path(path), ())))
        roots = [holder for holder in holders if self.find_caller(holder) is None]
        for holder in holders:
            roots += (unit for unit in tree.units.get(holder, ()) if tree.directories[unit].lock_file is None)
        return LockFileUse(roots=tuple(roots), caller=None if roots else self.find_caller(directory))

    @staticmethod
    def is_lock_file(path: Path) -> bool:
        """Return whether a client would read a lock file with this name."""
        return path.name == LOCK_FILE_NAME

    def find_caller(self, directory: Path) -> Path | None:
        """Return a configuration whose use of `directory` shows that it is not a root."""
        tree = self._get_tree(directory)
        if units := tree.units.get(directory):
            return units[0]  # Source modules often have a `backend` block, which Terragrunt completes.
        required = self.inspect(directory)
        if required.has_backend:
            return None
        if required.has_state:
            return tree.includers.get(directory / UNIT_FILE)
        is_locked = os.path.lexists(directory / LOCK_FILE_NAME)
        for caller in tree.callers.get(directory, ()):
            # A module that only its own examples call has a lock file for `terraform test` and `validate`.
            if not (is_locked and _is_example_of(directory, caller)):
                return caller
        return None

    def find_inherited_lock_file(self, directory: Path) -> Path | None:
        """Return the lock file that Terragrunt copies from a local source module into a unit that has none."""
        if os.path.lexists(directory / LOCK_FILE_NAME) or not os.path.lexists(directory / UNIT_FILE):
            return None
        source = self.inspect(resolve_path(directory)).source
        if source is None or not os.path.lexists(source / LOCK_FILE_NAME):
            return None
        return source / LOCK_FILE_NAME

    def find_downloaded_lock_file(self, directory: Path, client: Client) -> bytes | None:
        """Return the lock file that Terragrunt would copy from a unit's downloaded source module."""
        source = self.read(directory, client).source
        return None if source is None else self.downloads.files.get(source / LOCK_FILE_NAME)

    def list_directories(self, top: Path) -> dict[Path, Directory]:
        """Return the configurations under `top`, and the units that the Terragrunt stacks among them copy."""
        top = resolve_path(top)
        if top not in self._searched:
            self._searched.add(top)
            self._trees.pop(find_git_root(top) or top, None)
        found = dict(_walk_configurations(top, None))
        stacks = [path for path, directory in found.items() if directory.file.name == STACK_FILE]
        while stacks:
            for unit in self.inspect(stacks.pop()).stack_units or ():
                if unit not in found:
                    found |= _walk_configurations(unit, 1)
                    stacks.append(unit)
        return found

    def find_declared_client(self, path: Path) -> Client | None:
        """Return the client that Terragrunt's settings or a stack select for a lock file's roots, if they agree."""
        clients = set()
        for root in self.find_use(path).roots:
            required = self.inspect(root)
            binary = self._environ.get("TG_TF_PATH") or self._environ.get("TERRAGRUNT_TFPATH")
            clients.add(identify_client(binary) if binary and required.is_unit else required.client)
        return clients.pop() if len(clients) == 1 else None

    def get_client(self, lock_file: LockFile) -> Client:
        """Return the client that runs a lock file's roots now. The base revision may have used the other."""
        if explicit := self._client or self.find_declared_client(Path(lock_file.path)):
            return explicit
        hosts = {entry.address.hostname.ascii for entry in lock_file.providers} & DEFAULT_REGISTRIES
        if hosts == {lock_file.client.default_registry}:
            return lock_file.client
        if named := client_named_in(lock_file.data):
            return named
        return Client.TERRAFORM if hosts == {TERRAFORM_REGISTRY} else lock_file.client

    def choose_client(self, directory: Path) -> Client:
        """Return the client for a root that has no lock file yet."""
        if explicit := self._client or self.find_declared_client(directory / LOCK_FILE_NAME):
            return explicit
        installed = {client for client in Client if find_program(client.command, self._environ)}
        if self.inspect(directory).is_unit and Client.OPENTOFU in installed:
            return Client.OPENTOFU  # Terragrunt's default.
        if any(directory.glob("*.tofu")) or any(directory.glob("*.tofu.json")):
            return Client.OPENTOFU
        top = find_git_root(directory) or directory
        parents = [parent for parent in (directory, *directory.parents) if parent.is_relative_to(top)]
        clues = (
            *({client for client in Client if os.path.lexists(parent / f".{client}-version")} for parent in parents),
            self._get_tree(directory).clients,
            installed,
        )
        return next((min(clue) for clue in clues if len(clue) == 1), Client.TERRAFORM)

    def _get_tree(self, directory: Path) -> "_Tree":
        """Return the directory's repository or, without one, the searched path that contains it."""
        searched = next((path for path in (*reversed(directory.parents), directory) if path in self._searched), None)
        top = find_git_root(directory) or searched or directory
        tree = self._trees.get(top)
        if tree is None:
            limit = None if top in self._searched else _MAX_OTHER_DIRECTORIES
            tree = self._trees[top] = _Tree(dict(_walk_configurations(top, limit)), self.inspect)
        return tree


class _Tree:
    """Indexes of one repository. Each is built on first use, because only some need every configuration."""

    def __init__(
        self, directories: Mapping[Path, Directory], read: Callable[[Path], ConfigurationRequirements]
    ) -> None:
        self.directories = directories
        self._read = read
        self._unit_paths = [path for path, directory in directories.items() if directory.file.name == UNIT_FILE]

    @cached_property
    def by_lock_file(self) -> dict[Path, list[Path]]:
        return _group(
            (directory.lock_file, path) for path, directory in self.directories.items() if directory.lock_file
        )

    @cached_property
    def units(self) -> dict[Path, list[Path]]:
        """Terragrunt units by source module."""
        return _group((source, unit) for unit in self._unit_paths for source in self._read(unit).possible_sources)

    @cached_property
    def includers(self) -> dict[Path, Path]:
        """One Terragrunt unit per included file."""
        return {file: unit for unit in reversed(self._unit_paths) for file in self._read(unit).includes}

    @cached_property
    def callers(self) -> dict[Path, list[Path]]:
        return _group((called, path) for path in self.directories for called in self._read(path).directories)

    @cached_property
    def clients(self) -> set[Client]:
        """The clients that wrote the existing lock files."""
        return set(filter(None, map(_read_header, self.by_lock_file)))


def resolve_path(path: Path) -> Path:
    """Like `Path.resolve`, but a symlink loop is not an error."""
    return Path(os.path.realpath(path))


def format_path_from(directory: Path, path: str | Path) -> str:
    """Format an absolute path the way the user named `directory`."""
    return os.path.normpath(directory / os.path.relpath(path, os.path.realpath(directory)))


def _group(pairs: Iterable[tuple[Path, Path]]) -> dict[Path, list[Path]]:
    groups: dict[Path, list[Path]] = {}
    for key, member in pairs:
        groups.setdefault(key, []).append(member)
    return groups


def _is_example_of(module: Path, caller: Path) -> bool:
    return caller.is_relative_to(module) and not LIBRARY_DIRECTORIES.isdisjoint(caller.relative_to(module).parts)


def _read_header(path: Path) -> Client | None:
    try:
        return client_named_in(read_lock_file_bytes(path))
    except LockFileError:
        return None


def _walk_configurations(top: Path, limit: int | None) -> Iterator[tuple[Path, Directory]]:
    for name, children, names in islice(walk_directory(top), limit):
        children[:] = sorted(child for child in children if not child.startswith(".") and child != "node_modules")
        if files := list(filter(_may_define_root, names)):
            path = Path(name)
            main = min(files, key=lambda file: (file != UNIT_FILE, file != "main.tf", file))
            lock_file = resolve_path(path / LOCK_FILE_NAME) if LOCK_FILE_NAME in names else None
            yield path, Directory(file=path / main, lock_file=lock_file)


def _may_define_root(name: str) -> bool:
    if name in {UNIT_FILE, STACK_FILE} or name.endswith(STACK_SUFFIXES):
        return True
    return name.endswith((".tf", ".tofu", ".tf.json", ".tofu.json")) and is_configuration(name)
