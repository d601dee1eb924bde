"""Check out one commit of a module repository with the same contents as `init`.

Fetching uses the user's Git configuration, as in `git_remotes`. The checkout does not, so it runs no hooks or filters
and fetches no submodules. Attributes that change file contents (line endings, `$Id$`) apply, as they do for `init`.
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.archives.writing import MOST_FOLDERS
from lockwarden.core.git.errors import words_of
from lockwarden.core.git.executable import find_git
from lockwarden.core.git.process import GitOutput, git_bounds, run
from lockwarden.core.module_audit.fetch.git_remotes import asking_environment, asking_settings
from lockwarden.core.modules.model.resolution import GitRepository, Unresolved
from lockwarden.core.system.processes import Bounds, search_path
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.errors import GitError, ToolError

_BOUNDS: Final = git_bounds(seconds=120.0, output_bytes=32 * 1024 * 1024)
_MAX_FILES: Final = 50_000
_MAX_SIZE: Final = 1024 * 1024 * 1024
_HINT: Final = "inspect the repository with `git clone`"
_OURS: Final = ("core.hooksPath=/dev/null", "core.fsmonitor=false", "core.symlinks=true", "gc.auto=0")
_ALL: Final = ("+refs/heads/*:refs/fetched/heads/*", "+refs/tags/*:refs/fetched/tags/*")
_LFS: Final = b"version https://git-lfs.github.com/spec/"


class GitPackages:
    """Checks out commits from remote repositories."""

    def __init__(self, environ: Mapping[str, str], *, bounds: Bounds = _BOUNDS) -> None:
        self._environ = environ
        self._bounds = bounds

    async def check_out(self, repository: GitRepository, commit: str, folder: Path) -> Unresolved | None:
        """Check out `commit` into an empty private directory. Return None on success, or else the reason."""
        return await asyncio.to_thread(self._check_out, repository, commit, folder)

    def _check_out(self, repository: GitRepository, commit: str, folder: Path) -> Unresolved | None:
        operation = f"fetch {commit} from {repository.url}"
        try:
            init_result = self._alone(folder, "init", "--quiet", "--template=", doing=operation)
            if init_result.exit_code != 0:
                return _failed(init_result, operation)
            failure = self._fetched(repository, commit, folder, operation)
            if failure is not None:
                return failure
            listing = self._alone(folder, "ls-tree", "-r", "-l", "-z", "--full-tree", commit, doing=operation)
            if listing.exit_code != 0:
                return _failed(listing, operation)
            if reason := _too_much(listing.printed):
                return Unresolved(reason=reason, hint=_HINT)
            checkout = self._alone(folder, "checkout", "--quiet", "--force", "--detach", commit, doing=operation)
        except (GitError, ToolError) as error:
            return Unresolved(reason=error.message, hint=error.hint)
        if checkout.exit_code != 0:
            return _failed(checkout, operation)
        if any(_is_pointer(folder, path) for _, _, path in _entries(listing.printed)):
            return Unresolved(reason="the repository uses Git LFS, which is not supported", hint=_HINT)
        return None

    def _fetched(self, repository: GitRepository, commit: str, folder: Path, doing: str) -> Unresolved | None:
        """Fetch the commit by ID, falling back to all branches and tags if the server does not allow that."""
        environ = asking_environment(self._environ, str(folder))
        result = None
        for arguments in (("--depth=1", "--", repository.url, commit), ("--", repository.url, *_ALL)):
            options = ("--quiet", "--no-tags", "--no-recurse-submodules", "--no-auto-maintenance")
            result = self._run(folder, environ, *asking_settings(), "fetch", *options, *arguments, doing=doing)
            lookup = self._alone(folder, "cat-file", "-e", f"{commit}^{{commit}}", doing=doing)
            if lookup.exit_code == 0:
                return None
        if result is not None and result.exit_code == 0:
            return Unresolved(reason=f"commit {commit} is no longer in the repository", hint=_HINT, absent=True)
        return None if result is None else _failed(result, doing)

    def _alone(self, folder: Path, *arguments: str, doing: str) -> GitOutput:
        """Run Git without user configuration, prompts or network access."""
        environ = {
            "PATH": os.pathsep.join(search_path(self._environ)),
            "HOME": os.devnull,
            "LC_ALL": "C",
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_CONFIG_GLOBAL": os.devnull,
            "GIT_ALLOW_PROTOCOL": "none",
            "GIT_TERMINAL_PROMPT": "0",
            "GIT_LFS_SKIP_SMUDGE": "1",
            "GIT_CEILING_DIRECTORIES": str(folder.parent),
        }
        return self._run(folder, environ, *arguments, doing=doing)

    def _run(self, folder: Path, environ: Mapping[str, str], *arguments: str, doing: str) -> GitOutput:
        overrides = [part for setting in _OURS for part in ("-c", setting)]
        command = [str(find_git(self._environ)), *overrides, *arguments]
        return run(command, environ=environ, folder=folder, given=b"", bounds=self._bounds, doing=doing)


def _failed(answer: GitOutput, doing: str) -> Unresolved:
    return Unresolved(reason=f"git could not {doing}: {words_of(answer)}", hint=_HINT)


def _entries(listing: bytes) -> Iterator[tuple[bytes, int, bytes]]:
    """Yield the mode, size and path of each `git ls-tree -l -z` entry. Submodules have size 0."""
    for line in listing.split(b"\0"):
        if line:
            metadata, _, path = line.partition(b"\t")
            mode, _, _, size = metadata.split()
            yield mode, int(size) if size.isdigit() else 0, path


def _too_much(listing: bytes) -> str:
    """Return why the tree cannot be checked out, or an empty string."""
    files = size = 0
    for mode, length, path in _entries(listing):
        if mode == b"160000":
            return "the repository has submodules, which are not supported"
        if path.count(b"/") > MOST_FOLDERS:
            return f"the repository nests directories more than {MOST_FOLDERS} levels deep"
        files += 1
        size += length
    if files > _MAX_FILES or size > _MAX_SIZE:
        return f"the repository exceeds the limit of {_MAX_FILES} files or {_MAX_SIZE} bytes"
    return ""


def _is_pointer(folder: Path, path: bytes) -> bool:
    """Return whether a file is a Git LFS pointer, without following symlinks."""
    full_path = os.path.join(os.fsencode(folder), path)  # noqa: PTH118 - the path is bytes
    try:
        file = open_to_read(full_path, follow=False)
    except OSError:
        return False
    try:
        return os.read(file, len(_LFS)) == _LFS
    finally:
        os.close(file)
