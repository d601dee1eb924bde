"""Determine which clients' CLI configurations a run needs."""

from collections.abc import Iterable
from pathlib import Path

from lockwarden.core.sources.cli_config.parser.reading import read_bytes
from lockwarden.core.terraform.hcl.syntax import SyntaxProblem
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.read import client_named_in
from lockwarden.core.values import Client
from lockwarden.core.values.errors import GitError, LockFileError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import search_lock_files
from lockwarden.core.workspace.files.client_lock_files import read_for_client
from lockwarden.core.workspace.files.lock_file_reading import is_directory


def detect_clients(paths: Iterable[str], finder: ContextFinder, *, recursive: bool) -> tuple[Client, ...]:
    """Return the clients of the lock files in order of appearance, or OpenTofu if there are none."""
    lock_files = search_lock_files(paths, finder, None, recursive=recursive).present
    clients = (_detect_client(path, finder) for path in lock_files if isinstance(path, str))
    return tuple(dict.fromkeys(filter(None, clients))) or (Client.OPENTOFU,)


def _detect_client(path: str, finder: ContextFinder) -> Client | None:
    try:
        if not finder.trusts_working_tree:
            return finder.apply_client_rules(read_for_client(Path(path), finder.second_reader)).client
        data = read_bytes(Path(path, LOCK_FILE_NAME) if is_directory(path) else Path(path))
    except GitError, LockFileError, OSError, SyntaxProblem, ValueError:
        return None  # The command reports the error when it loads the file.
    return client_named_in(data) or Client.OPENTOFU
