"""Read a configuration's required providers from a commit, without a working tree."""

import errno
import os
from collections.abc import Mapping
from itertools import islice
from pathlib import Path
from typing import Final

from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.terraform.configuration.module_tree.module_files import ModuleCache
from lockwarden.core.terraform.configuration.parsing.files import (
    ConfigurationLimits,
    DirectoryListing,
    ReadBudget,
    parse_configuration,
)
from lockwarden.core.terraform.configuration.parsing.names import is_configuration
from lockwarden.core.terraform.configuration.parsing.syntax import Body, UnreadableProblem
from lockwarden.core.terraform.configuration.reading import read_requirements
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.configuration.terragrunt_model.placements import Placement
from lockwarden.core.values import Client
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.trees import TreeDirectory, find_tree_directory, read_small_files, read_tree_file

COMMIT_ROOT: Final = Path("/repository")
"""A placeholder root, so that paths that escape the repository can be detected."""


def read_committed_requirements(
    git: Git,
    commit: str,
    directory: bytes,
    client: Client = Client.OPENTOFU,
    cache: ModuleCache | None = None,
    environ: Mapping[str, str] | None = None,
    placement: Placement | None = None,
    variables: frozenset[str] = frozenset(),
    downloads: DownloadedModules | None = None,
) -> ConfigurationRequirements:
    """Return the providers that a root module requires. Paths in the result start with `COMMIT_ROOT`. Never raises."""
    limits = ConfigurationLimits()
    return read_requirements(
        COMMIT_ROOT / os.fsdecode(directory),
        CommittedFiles(git, commit, limits),
        client=client,
        limits=limits,
        cache=cache,
        downloads=downloads,
        environ=environ,
        placement=placement,
        variables=variables,
    )


class CommittedFiles:
    """Read access to a commit's files, within resource limits."""

    within = COMMIT_ROOT

    def __init__(self, git: Git, commit: str, limits: ConfigurationLimits, budget: ReadBudget | None = None) -> None:
        self._git = git
        self._commit = commit
        self._limits = limits
        self._usage = budget or ReadBudget(limits)
        self._listed: dict[str, TreeDirectory] = {}
        """Directories that were listed, but whose configuration files have not been read yet."""
        self._prefetched: dict[tuple[str, bytes], bytes] = {}

    def list_directory(self, path: Path) -> DirectoryListing | None:
        """List a directory, or return None if it does not exist. Raises UnreadableProblem."""
        try:
            directory = find_tree_directory(self._git, self._commit, self._to_git_path(path))
        except GitError as error:
            raise UnreadableProblem(error.message) from error
        if directory is None:
            return None
        real_path = COMMIT_ROOT / os.fsdecode(directory.path)
        self._listed[str(real_path)] = directory
        names = tuple(map(os.fsdecode, islice(directory.entries, self._limits.names)))
        return DirectoryListing(path=real_path, names=names, complete=len(names) == len(directory.entries))

    def parse_file(self, path: Path, *, outline: bool = False) -> Body | None:
        """Parse a configuration file, or return None for a directory. Raises UnreadableProblem."""
        data = self.read(path)
        return None if data is None else parse_configuration(data, path.name, outline=outline)

    def read(self, path: Path) -> bytes | None:
        """Return a file's contents, or None for a directory. Raises UnreadableProblem."""
        self._usage.count_file()
        if (data := self._take_prefetched(path)) is not None:
            return self._usage.count_bytes(data)
        try:
            blob = read_tree_file(self._git, self._commit, self._to_git_path(path))
        except GitError as error:
            if error.code == "folder":
                return None
            raise UnreadableProblem(error.message) from error
        if blob is None:
            raise UnreadableProblem(os.strerror(errno.ENOENT))  # The same reason as for a file on disk.
        return self._usage.count_bytes(blob[1])

    def is_ignored(self, _path: Path, /) -> bool:
        return False

    def _take_prefetched(self, path: Path) -> bytes | None:
        """A module's files are read one after the other, so request them all from Git with the first one."""
        parent, name = os.path.split(path)
        if is_configuration(name) and (directory := self._listed.pop(parent, None)):
            files = read_small_files(self._git, directory, lambda other: is_configuration(os.fsdecode(other)))
            self._prefetched = {(parent, other): data for other, data in files.items()}
        return self._prefetched.pop((parent, os.fsencode(name)), None)

    def _to_git_path(self, path: Path) -> bytes:
        if not path.is_relative_to(COMMIT_ROOT):
            raise UnreadableProblem(f"{path.name} is outside the repository")
        return os.fsencode(path.relative_to(COMMIT_ROOT))
