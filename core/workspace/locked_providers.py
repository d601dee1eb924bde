"""List the providers that any lock file of a repository locks."""

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from lockwarden.core.terraform.lockfile.other_files import read_entries
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import LockFileError
from lockwarden.core.workspace.files.lock_file_reading import read_lock_file_bytes
from lockwarden.core.workspace.files.tracked_lock_files import search_tree
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.lock_records import read_commit_lock_files
from lockwarden.core.workspace.repositories import Repositories


def list_providers_on_disk(top: Path, repositories: Repositories) -> frozenset[ProviderAddress]:
    contents = []
    for path in search_tree(top, repositories.open).files:
        if isinstance(path, str):
            with suppress(LockFileError):  # The check of that file reports it.
                contents.append(read_lock_file_bytes(Path(path)))
    return _collect_addresses(contents)


def list_committed_providers(repository: Repository, commit: str) -> frozenset[ProviderAddress]:
    return _collect_addresses(read_commit_lock_files(repository, commit, {}).values())


def _collect_addresses(contents: Iterable[bytes]) -> frozenset[ProviderAddress]:
    return frozenset(address for data in set(contents) for address in read_entries(data) or ())
