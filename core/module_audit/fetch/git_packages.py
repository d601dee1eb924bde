"""Check out one commit of a module repository with the same contents as `init`.

Fetching uses the user's Git configuration, as in `git_remotes`. The checkout does not, so it runs no hooks or filters
and fetches no submodules. Attributes that change file contents (line endings, `$Id$`) apply, as they do for `init`.
"""

import asyncio
import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.archives.writing import MAX_DIRECTORY_DEPTH
from lockwarden.core.git.executable import find_git
from lockwarden.core.git.process import GitOutput, build_process_limits, run_git_process
from lockwarden.core.module_audit.fetch.git_remotes import (
    build_remote_environment,
    build_remote_options,
    describe_git_failure,
)
from lockwarden.core.modules.model.resolution import GitRepository, Unresolved
from lockwarden.core.system.processes import ProcessLimits, get_search_path
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.errors import GitError, ToolError

_LIMITS: Final = build_process_limits(seconds=120.0, output_bytes=32 * 1024 * 1024)
_MAX_FILES: Final = 50_000
_MAX_TREE_BYTES: Final = 1024 * 1024 * 1024
_HINT: Final = "clone the module's repository with `git clone` and review it manually"
_CONFIG_OVERRIDES: Final = ("core.hooksPath=/dev/null", "core.fsmonitor=false", "core.symlinks=true", "gc.auto=0")
_ALL_REFSPECS: Final = ("+refs/heads/*:refs/fetched/heads/*", "+refs/tags/*:refs/fetched/tags/*")
_SUBMODULE_MODE: Final = b"160000"
_LFS_HEADER: Final = b"version https://git-lfs.github.com/spec/"


class GitPackages:
    """Checks out commits from remote repositories."""

    def __init__(self, environ: Mapping[str, str], *, limits: ProcessLimits = _LIMITS) -> None:
        self._environ = environ
        self._limits = limits

    async def check_out(
        self, repository: GitRepository, commit: str, directory: Path, *, exact: bool = True
    ) -> Unresolved | None:
        """Check out `commit` into an empty private directory. Return None on success, or else the reason.

        With `exact`, submodules and Git LFS are rejected, because `init` would install more than this checkout has.
        """
        return await asyncio.to_thread(self._check_out, repository, commit, directory, exact=exact)

    def _check_out(self, repository: GitRepository, commit: str, directory: Path, *, exact: bool) -> Unresolved | None:
        operation = f"fetch {commit} from {repository.url}"
        try:
            init_result = self._run_isolated(directory, "init", "--quiet", "--template=", operation=operation)
            if init_result.exit_code != 0:
                return describe_git_failure(init_result, operation, _HINT)
            failure = self._fetch(repository, commit, directory, operation)
            if failure is not None:
                return failure
            listing = self._run_isolated(
                directory, "ls-tree", "-r", "-l", "-z", "--full-tree", commit, operation=operation
            )
            if listing.exit_code != 0:
                return describe_git_failure(listing, operation, _HINT)
            if reason := _explain_unsupported_tree(listing.stdout, exact=exact):
                return Unresolved(reason=reason, hint=_HINT, unsupported=True)
            checkout = self._run_isolated(
                directory, "checkout", "--quiet", "--force", "--detach", commit, operation=operation
            )
        except (GitError, ToolError) as error:
            timed_out = isinstance(error, GitError) and error.code == "timeout"
            return Unresolved(reason=error.message, hint=error.hint, unreachable=timed_out)
        if checkout.exit_code != 0:
            return describe_git_failure(checkout, operation, _HINT)
        if exact and any(_is_lfs_pointer(directory, path) for _, _, path in _parse_entries(listing.stdout)):
            return Unresolved(
                reason="the module's repository uses Git LFS, which Lockwarden does not support",
                hint=_HINT,
                unsupported=True,
            )
        return None

    def _fetch(self, repository: GitRepository, commit: str, directory: Path, operation: str) -> Unresolved | None:
        """Fetch the commit by ID, falling back to all branches and tags if the server does not allow that."""
        environ = build_remote_environment(self._environ, str(directory))
        result = None
        for arguments in (("--depth=1", "--", repository.url, commit), ("--", repository.url, *_ALL_REFSPECS)):
            options = ("--quiet", "--no-tags", "--no-recurse-submodules", "--no-auto-maintenance")
            result = self._run(
                directory, environ, *build_remote_options(), "fetch", *options, *arguments, operation=operation
            )
            lookup = self._run_isolated(directory, "cat-file", "-e", f"{commit}^{{commit}}", operation=operation)
            if lookup.exit_code == 0:
                return None
            if (failure := describe_git_failure(result, operation, _HINT)).unreachable:
                return failure
        if result is not None and result.exit_code == 0:
            return Unresolved(
                reason=f"commit {commit} is no longer in the module's repository", hint=_HINT, absent=True
            )
        return None if result is None else describe_git_failure(result, operation, _HINT)

    def _run_isolated(self, directory: Path, *arguments: str, operation: str) -> GitOutput:
        """Run Git without user configuration, prompts or network access."""
        environ = {
            "PATH": os.pathsep.join(get_search_path(self._environ)),
            "HOME": os.devnull,
            "LC_ALL": "C",
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_CONFIG_GLOBAL": os.devnull,
            "GIT_ALLOW_PROTOCOL": "none",
            "GIT_TERMINAL_PROMPT": "0",
            "GIT_LFS_SKIP_SMUDGE": "1",
            "GIT_CEILING_DIRECTORIES": str(directory.parent),
        }
        return self._run(directory, environ, *arguments, operation=operation)

    def _run(self, directory: Path, environ: Mapping[str, str], *arguments: str, operation: str) -> GitOutput:
        overrides = [part for setting in _CONFIG_OVERRIDES for part in ("-c", setting)]
        command = [str(find_git(self._environ)), *overrides, *arguments]
        return run_git_process(
            command, environ=environ, directory=directory, stdin=b"", limits=self._limits, operation=operation
        )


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
