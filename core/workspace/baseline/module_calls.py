"""List the remote modules that the base revision calls, in any directory."""

import os
from collections.abc import Iterator, Mapping
from pathlib import Path

from lockwarden.core.review.modules.model.sources import RegistryModuleSource, RemoteSource, parse_module_source
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules, RemoteCall
from lockwarden.core.terraform.configuration.module_tree.module_files import ModuleCache
from lockwarden.core.terraform.configuration.parsing.names import may_define_root
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.read import client_named_in
from lockwarden.core.values import Client
from lockwarden.core.values.errors import GitError, ModuleSourceError
from lockwarden.core.workspace.baseline.committed_configuration import read_committed_requirements
from lockwarden.core.workspace.git.listing import list_commit_files
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.trees import read_tree_file


class BaseModuleCalls:
    """Reads the tip of the base, because the change's author chooses the merge base. Methods block and never raise."""

    def __init__(self, repository: Repository, base: str, environ: Mapping[str, str]) -> None:
        """Raises GitError if the base cannot be read."""
        self._git = repository.git
        self._commit = repository.resolve_commit(base).id
        self._environ = environ
        self._modules: ModuleCache = {}
        self._files: dict[Path, list[str]] = {}
        for file in list_commit_files(self._git, self._commit, _is_configuration):
            if _is_configuration(file.path):  # The listing also has every symlink and submodule.
                path = Path(os.fsdecode(file.path))
                self._files.setdefault(path.parent, []).append(path.name)

    def iter_urls(self) -> Iterator[str]:
        """Yield the start of each source's URL, up to the host."""
        for call in self.iter_pending_calls(DownloadedModules()):
            try:
                source = parse_module_source(call.source, default_registry=call.client.default_registry)
            except ModuleSourceError:
                continue
            if isinstance(source, RemoteSource):
                yield f"{source.url.scheme}://{source.url.host}"
            elif isinstance(source, RegistryModuleSource):
                yield f"https://{call.backend_host or source.host.ascii}"

    def iter_pending_calls(self, downloads: DownloadedModules) -> Iterator[RemoteCall]:
        """Yield the calls that `downloads` has no result for, including those inside the downloaded modules."""
        for directory in self._files:
            path, client = os.fsencode(directory), self._choose_client(directory)
            required = read_committed_requirements(
                self._git, self._commit, path, client, self._modules, self._environ, downloads=downloads
            )
            yield from (unread.call for unread in required.unread_calls if not unread.failure)

    def _choose_client(self, directory: Path) -> Client:
        """The client selects the `.tofu` files, and the registry of a source without a host."""
        if any(name.endswith((".tofu", ".tofu.json")) for name in self._files[directory]):
            return Client.OPENTOFU
        # A module has no lock file, so it follows the nearest root above it.
        for parent in (directory, *directory.parents):
            try:
                lock_file = read_tree_file(self._git, self._commit, os.fsencode(parent / LOCK_FILE_NAME))
            except GitError:
                continue
            if lock_file is not None and (client := client_named_in(lock_file[1])):
                return client
        return Client.TERRAFORM


def _is_configuration(path: bytes) -> bool:
    return may_define_root(os.fsdecode(path.rpartition(b"/")[2]))
