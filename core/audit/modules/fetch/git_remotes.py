"""Resolve branches and tags with `git ls-remote`, which fetches no objects."""

import asyncio
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from lockwarden.core.audit.modules.fetch.git_failures import describe_git_error
from lockwarden.core.audit.modules.fetch.git_scratch import ScratchRepository
from lockwarden.core.audit.modules.fetch.git_settings import UserGit
from lockwarden.core.review.modules.model.resolution import (
    GitRepository,
    Unresolved,
    find_ref_commit,
    is_short_commit,
    list_candidate_refs,
)
from lockwarden.core.system.processes import ProcessLimits, get_temp_dir
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.values.urls.source_redaction import redact_source
from lockwarden.core.workspace.git.process import build_process_limits

BRANCHES_AND_TAGS: Final = ("refs/heads/*", "refs/tags/*")
_LIMITS: Final = build_process_limits(seconds=30.0, output_bytes=1024 * 1024)
_HINT: Final = "run `git ls-remote` with the module's repository URL to test your access and credentials"


class GitRemotes:
    """Resolves refs in remote repositories."""

    def __init__(self, user: UserGit) -> None:
        self._user = user

    async def resolve_ref(
        self, repository: GitRepository, *, is_anonymous: bool = False
    ) -> tuple[str, str] | Unresolved:
        """Return the ref's current commit and a description of the matched ref. The ref can move at any time."""
        user = self._user.for_request(is_anonymous=is_anonymous)
        return await asyncio.to_thread(self._resolve_ref, user, repository)

    def _resolve_ref(self, user: UserGit, repository: GitRepository) -> tuple[str, str] | Unresolved:
        patterns = [name for name, _ in list_candidate_refs(repository.ref)]
        if patterns and is_short_commit(repository.ref):
            patterns = list(BRANCHES_AND_TAGS)
        if not patterns:
            return find_ref_commit(b"", repository.ref)
        patterns += [f"{name}^{{}}" for name in patterns if not name.endswith("*")]
        listing = list_remote_refs(user, repository.url, patterns, _LIMITS)
        if isinstance(listing, Unresolved):
            return listing
        return find_ref_commit(listing, repository.ref)


def list_remote_refs(user: UserGit, url: str, patterns: Sequence[str], limits: ProcessLimits) -> bytes | Unresolved:
    """Return the output of `git ls-remote`. Blocks."""
    with tempfile.TemporaryDirectory(prefix="lockwarden-", dir=get_temp_dir()) as directory:
        operation = f"list the refs of {redact_source(url)}"
        scratch = ScratchRepository(user, Path(directory), url, limits=limits, operation=operation)
        try:
            if failure := scratch.create():
                return failure
            result = scratch.run_remote("ls-remote", "--", url, *patterns)
        except (GitError, ToolError) as error:
            return describe_git_error(error, _HINT)
    if result.exit_code != 0:
        return scratch.describe_failure(result, _HINT)
    return result.stdout
