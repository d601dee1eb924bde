"""Read the configuration beside each lock file and check the entries against it."""

import os
from collections.abc import Mapping
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.git.paths import find_git_root
from lockwarden.core.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.lockfile.read import client_named_in
from lockwarden.core.review.changes.model import find_removed_entries
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.review.checks.configuration_rules import check_configuration
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.system.configuration_files import read_requirements_from_disk
from lockwarden.core.tfconfig.reading import ModuleCache
from lockwarden.core.tfconfig.requirements import ConfigurationRequirements
from lockwarden.core.values import Client, ProblemCode
from lockwarden.core.values.clients import DEFAULT_REGISTRIES, TERRAFORM_REGISTRY


class ConfigurationChecker:
    """Reads root modules. With `share_modules`, each child module is parsed once and later edits are not seen."""

    def __init__(self, environ: Mapping[str, str], client: Client | None, *, share_modules: bool) -> None:
        self._data_directory = environ.get("TF_DATA_DIR", "")
        self._client = client
        self._cache: ModuleCache | None = {} if share_modules else None
        self.roots: set[Path] = set()
        self.called: set[Path] = set()
        """The directories that the configurations read so far use as modules or Terragrunt includes."""

    def read(self, directory: Path, client: Client) -> ConfigurationRequirements:
        """Return the requirements of a root module. Inside a repository, nothing outside it is read."""
        within = find_git_root(directory) or Path("/")
        required = read_requirements_from_disk(
            directory, within=within, client=client, data_directory=self._data_directory, cache=self._cache
        )
        self.roots.add(directory)
        self.called |= required.directories
        return required

    def add_problems(self, lock_file: LockFile, context: ReviewContext) -> ReviewContext:
        """Return the context with the differences between the lock file and its configuration."""
        path = Path(lock_file.path)
        if path.name != LOCK_FILE_NAME:
            return context
        client = self._client or infer_client(lock_file)
        required = self.read(path.parent, client)
        problems = tuple(check_configuration(lock_file, required, client, partial(format_path_from, path.parent)))
        if any(problem.code is ProblemCode.ENTRY_REMOVED for problem in context.problems):
            removed = {
                str(address)
                for entry in find_removed_entries(lock_file, context.sides)
                for address in (entry.address, *iter_equivalent_addresses(entry.address))
            }
            problems = tuple(problem for problem in problems if problem.subject not in removed)
        if not problems:
            return context
        proposed = context.proposed and replace(context.proposed, problems=(*context.proposed.problems, *problems))
        return replace(context, problems=(*context.problems, *problems), proposed=proposed)


def format_path_from(directory: Path, path: str) -> str:
    """Format an absolute path the way the user named `directory`."""
    return os.path.normpath(directory / os.path.relpath(path, os.path.realpath(directory)))


def infer_client(lock_file: LockFile) -> Client:
    """Follow the file's own header if its entries have left the registry of the base's client."""
    hosts = {entry.address.hostname.ascii for entry in lock_file.providers} & DEFAULT_REGISTRIES
    if hosts == {lock_file.client.default_registry}:
        return lock_file.client
    return client_named_in(lock_file.data) or (Client.TERRAFORM if hosts == {TERRAFORM_REGISTRY} else lock_file.client)
