"""Read the keys and trusted roots that a policy references.

A base policy's files come from the same commit, so the change under review cannot replace them.
"""

import os
import posixpath
from collections.abc import Callable
from pathlib import Path
from typing import Final

from lockwarden.core.git.model import Commit
from lockwarden.core.git.paths import trace_path
from lockwarden.core.git.repository import Repository
from lockwarden.core.policy.other_signers import NamedFile
from lockwarden.core.system.project_files import read_project_file
from lockwarden.core.values.errors import GitError, InputError, OwnFileError

MAX_BYTES: Final = 1024 * 1024
"""Size limit per file. Sigstore's public trusted root is about 7 kB."""


def create_disk_reader(directory: Path, *, follow_links: bool) -> NamedFile:
    """Return a reader for files relative to a policy on disk. Set `follow_links` only for trusted paths."""

    def read(name: str) -> bytes:
        return _read(directory / name, name, follow_links=follow_links)

    return read


def create_revision_reader(repository: Repository, revision: Commit, policy: str) -> NamedFile:
    """Return a reader that uses the policy's commit, and the disk only for absolute paths outside the repository."""

    def read_blob(git_path: bytes) -> bytes | None:
        result = repository.read_linked_file(revision, git_path)
        return None if result is None else result[1]

    committed = create_commit_reader(policy, read_blob)

    def read(name: str) -> bytes:
        path = Path(name)
        if path.is_absolute() and not trace_path(path, repository.root).enters:
            return _read(path, name, follow_links=True)
        return committed(name)

    return read


def create_commit_reader(policy: str, read_blob: Callable[[bytes], bytes | None]) -> NamedFile:
    """Return a reader that resolves paths within the policy's commit, ignoring untrusted symlinks on disk.

    `read_blob` returns the contents of a committed path and may raise GitError.
    """

    def read(name: str) -> bytes:
        git_path = posixpath.normpath(posixpath.join(posixpath.dirname(policy), name))
        inside = not git_path.startswith("/") and git_path.partition("/")[0] != os.pardir
        try:
            data = read_blob(os.fsencode(git_path)) if inside else None
        except GitError as error:
            raise InputError(f"cannot read “{name}” from the same commit as the policy: {error.message}") from error
        if data is None:
            raise InputError(
                f"the policy refers to “{name}”, but that file is not in the same Git commit as the policy",
                hint=_COMMIT_HINT,
            )
        return _check_size(data, name)

    return read


_COMMIT_HINT: Final = "commit the file together with the policy, and use a path relative to the policy's directory"


def _read(path: Path, name: str, *, follow_links: bool) -> bytes:
    try:
        data = read_project_file(path, name=name, limit=MAX_BYTES, error=OwnFileError, follow_links=follow_links)
    except OwnFileError as error:
        problem = error.diagnostics[0]
        raise InputError(f"cannot use “{name}”: {problem.message}", hint=problem.hint) from error
    if data is None:
        raise InputError(
            f"file not found: “{name}”", hint="use the path of an existing file, relative to the policy's directory"
        )
    return _check_size(data, name)


def _check_size(data: bytes, name: str) -> bytes:
    if not 0 < len(data) <= MAX_BYTES:
        raise InputError(f"“{name}” is empty or larger than the limit of {MAX_BYTES} bytes")
    return data
