"""Tell from a repository's lock files which client its roots use."""

from collections import Counter, defaultdict
from functools import cache, cached_property
from pathlib import Path

from lockwarden.core.values import Client
from lockwarden.core.workspace.layout.configuration_index import ConfigurationIndex
from lockwarden.core.workspace.layout.file_trees import FileTree

_Counts = defaultdict[Path, Counter[Client | None]]


class LockFileClients:
    """Every root without a lock file needs these counts, so each header is read only once."""

    def __init__(self, index: ConfigurationIndex, files: FileTree) -> None:
        self._index = index
        self._files = files
        self._count_below = cache(self._count_for_units)

    @cached_property
    def named(self) -> set[Client | None]:
        """The clients that the lock files name. None stands for a file without a header."""
        return set(map(self._files.read_client, self._index.by_lock_file))

    def find_for_unit(self, unit: Path) -> Client | None:
        """Return the client of most of the nearest lock files. A team may move to OpenTofu one stage at a time."""
        counts_below = self._count_below(self._files.find_repository(unit) or unit)
        for parent in unit.parents:
            counts = counts_below[parent]
            for client in Client:
                if counts[client] > counts[client.other]:
                    return client
        return None

    def _count_for_units(self, top: Path) -> _Counts:
        """Count the clients of the lock files at or below each directory."""
        directories = self._index.directories
        locked = {path: found.lock_file for path, found in directories.items() if found.lock_file}
        # A team may run Terraform by hand and OpenTofu through Terragrunt, so other units come first.
        units = {path: lock_file for path, lock_file in locked.items() if directories[path].uses_terragrunt}
        # A module's lock file is often left over from a test.
        roots = {path: lock_file for path, lock_file in locked.items() if "modules" not in path.parts[len(top.parts) :]}

        counts_below: _Counts = defaultdict(Counter)
        for path, lock_file in (units or roots).items():
            client = self._files.read_client(lock_file)
            for directory in (path, *path.parents):
                counts_below[directory][client] += 1
        return counts_below
