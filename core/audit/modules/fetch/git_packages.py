"""Check out one commit of a module repository with the same contents as `init`.

Fetching uses the user's Git configuration. The checkout does not, so it runs no hooks or filters and fetches no
submodules. Attributes that change file contents (line endings, `$Id$`) apply, as they do for `init`.
"""

import asyncio
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lockwarden.core.audit.modules.fetch.git_failures import describe_git_error
from lockwarden.core.audit.modules.fetch.git_remotes import BRANCHES_AND_TAGS, list_remote_refs
from lockwarden.core.audit.modules.fetch.git_scratch import ScratchRepository
from lockwarden.core.audit.modules.fetch.git_settings import UserGit
from lockwarden.core.authentication.archives.writing import MAX_DIRECTORY_DEPTH
from lockwarden.core.review.modules.model.resolution import GitRepository, Unresolved, is_short_commit
from lockwarden.core.system.processes import ProcessLimits
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.values.urls.source_redaction import redact_source
from lockwarden.core.workspace.git.process import build_process_limits

_LIMITS: Final = build_process_limits(seconds=120.0, output_bytes=32 * 1024 * 1024)
_MAX_FILES: Final = 50_000
_MAX_TREE_BYTES: Final = 1024 * 1024 * 1024
_HINT: Final = "clone the module's repository with `git clone` and review it manually"
_FETCH: Final = ("fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "--no-auto-maintenance")
_ALL_REFSPECS: Final = ("+refs/heads/*:refs/fetched/heads/*", "+refs/tags/*:refs/fetched/tags/*")
_SHA256_DIGITS: Final = 64
_SUBMODULE_MODE: Final = b"160000"
_LFS_HEADER: Final = b"version https://git-lfs.github.com/spec/"


class GitPackages:
    """Checks out commits from remote repositories."""

    def __init__(self, user: UserGit, *, limits: ProcessLimits = _LIMITS) -> None:
        self._user = user
        self._limits = limits

    async def check_out(
        self, repository: GitRepository, commit: str, directory: Path, *, exact: bool = True, is_anonymous: bool = False
    ) -> Unresolved | None:
        """Check out `commit` into an empty private directory. Return None on success, or else the reason.

        With `exact`, submodules and Git LFS are rejected, because `init` would install more than this checkout has.
        """
        user = self._user.for_request(is_anonymous=is_anonymous)
        return await asyncio.to_thread(self._download, user, repository.url, commit, directory, exact=exact)

    def _download(self, user: UserGit, url: str, commit: str, directory: Path, *, exact: bool) -> Unresolved | None:
        object_format = self._find_object_format(user, url, commit)
        if isinstance(object_format, Unresolved):
            return object_format
        operation = f"fetch {commit} from {redact_source(url)}"
        scratch = ScratchRepository(user, directory, url, limits=self._limits, operation=operation)
        try:
            return scratch.create(object_format) or _fetch(scratch, commit) or _check_out(scratch, commit, exact=exact)
        except (GitError, ToolError) as error:
            return describe_git_error(error, _HINT)

    def _find_object_format(self, user: UserGit, url: str, commit: str) -> str | Unresolved:
        """Return the remote's hash algorithm, which the length of any full object ID shows."""
        digits = len(commit)
        if is_short_commit(commit):
            listing = list_remote_refs(user, url, BRANCHES_AND_TAGS, self._limits)
            if isinstance(listing, Unresolved):
                return listing
            digits = len(listing.partition(b"\t")[0])
        if digits == _SHA256_DIGITS:
            return "sha256"
        return "sha1"


def _fetch(scratch: ScratchRepository, commit: str) -> Unresolved | None:
    """Fetch the commit by ID, falling back to all branches and tags if the server does not allow that."""
    for arguments in (("--depth=1", "--", scratch.url, commit), ("--", scratch.url, *_ALL_REFSPECS)):
        result = scratch.run_remote(*_FETCH, *arguments)
        if scratch.run_isolated("cat-file", "-e", f"{commit}^{{commit}}").exit_code == 0:
            return None
        failure = scratch.describe_failure(result, _HINT)
        if failure.unreachable:
            return failure
    if result.exit_code == 0:
        return Unresolved(reason=f"commit {commit} is no longer in the module's repository", hint=_HINT, absent=True)
    return failure


def _check_out(scratch: ScratchRepository, commit: str, *, exact: bool) -> Unresolved | None:
    listing = scratch.run_isolated("ls-tree", "-r", "-l", "-z", "--full-tree", commit)
    if listing.exit_code != 0:
        return scratch.describe_failure(listing, _HINT)
    if reason := _explain_unsupported_tree(listing.stdout, exact=exact):
        return Unresolved(reason=reason, hint=_HINT, unsupported=True)
    checkout = scratch.run_isolated("checkout", "--quiet", "--force", "--detach", commit)
    if checkout.exit_code != 0:
        return scratch.describe_failure(checkout, _HINT)
    if exact and any(_is_lfs_pointer(scratch.directory, path) for _, _, path in _parse_entries(listing.stdout)):
        return Unresolved(
            reason="the module's repository uses Git LFS, which Lockwarden does not support",
            hint=_HINT,
            unsupported=True,
        )
    return None


def _parse_entries(listing: bytes) -> Iterator[tuple[bytes, int, bytes]]:
    """Yield the mode, size and path of each `git ls-tree -l -z` entry. Submodules have size 0."""
    for line in listing.split(b"\0"):
        if line:
            metadata, _, path = line.partition(b"\t")
            mode, _, _, size = metadata.split()
            yield mode, int(size) if size.isdigit() else 0, path


def _explain_unsupported_tree(listing: bytes, *, exact: bool) -> str:
    """Return why the tree cannot be checked out, or an empty string."""
    files = size = 0
    for mode, length, path in _parse_entries(listing):
        if exact and mode == _SUBMODULE_MODE:
            return "the module's repository has submodules, which Lockwarden does not support"
        if path.count(b"/") > MAX_DIRECTORY_DEPTH:
            return f"the module's repository exceeds the limit of {MAX_DIRECTORY_DEPTH} directory levels"
        files += 1
        size += length
    if files > _MAX_FILES or size > _MAX_TREE_BYTES:
        return f"the module's repository exceeds the limit of {_MAX_FILES} files or {_MAX_TREE_BYTES} bytes"
    return ""


def _is_lfs_pointer(directory: Path, path: bytes) -> bool:
    """Return whether a file is a Git LFS pointer, without following symlinks."""
    full_path = os.path.join(os.fsencode(directory), path)  # noqa: PTH118 - the path is bytes
    try:
        file = open_to_read(full_path, follow=False)
    except OSError:
        return False
    try:
        return os.read(file, len(_LFS_HEADER)) == _LFS_HEADER
    finally:
        os.close(file)
