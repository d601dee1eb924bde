"""Exit 2 unless the GitHub Action's checkout contains the pull request's head commit.

GitHub updates `refs/pull/N/merge` some time after a push. A check of that ref could pass a push that it never read.

Usage: action_head.py EVENT_FILE PATH...
"""

import json
import os
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from lockwarden.core.cli_config.base_guards import sanitize_environment
from lockwarden.core.git.objects import OBJECT_ID, read_object
from lockwarden.core.git.paths import find_git_root
from lockwarden.core.git.repository import Repository, open_repository
from lockwarden.core.git.untrusted_paths import UntrustedPaths
from lockwarden.core.values.errors import GitError, LockwardenError
from lockwarden.core.values.printable import escape_controls

MAX_LATER_COMMITS: Final = 100
"""How many commits a workflow may have added on top of the pull request."""
HINT: Final = "set `ref: ${{ github.event.pull_request.head.sha || github.sha }}` in actions/checkout"


def read_head_commit(event_file: Path) -> str:
    """Return the commit that the event is about, or an empty string if there is none to look for."""
    pull_request = json.loads(event_file.read_bytes()).get("pull_request")
    # After a squash or a rebase, the target branch does not contain the pull request's commits.
    if not pull_request or pull_request.get("merged"):
        return ""
    return str(pull_request["head"]["sha"])


def contains(repository: Repository, wanted: str) -> bool:
    """Return whether HEAD is the commit, merges it, or builds on such a commit.

    A merge of a descendant is not enough. It is what the merge ref holds after a force push back to an earlier commit.
    """
    commit = repository.resolve_commit("HEAD").id
    for _ in range(MAX_LATER_COMMITS):
        parents = read_parents(repository, commit)
        if wanted in (commit, *parents):
            return True
        if not parents:
            break
        commit = parents[0]
    return False


def read_parents(repository: Repository, commit: str) -> list[str]:
    """Read the commit object itself, because Git's commands hide the parents that a shallow clone lacks."""
    git = repository.git
    try:
        data = read_object(git, commit, "commit", limit=git.limits.object_bytes, operation="read a commit")
    except GitError as error:
        if error.code != "missing-object":
            raise
        return []
    headers = data.partition(b"\n\n")[0].decode(errors="replace").split("\n")
    parents = (line.removeprefix("parent ") for line in headers if line.startswith("parent "))
    return list(filter(OBJECT_ID.fullmatch, parents))


def is_checked_out(wanted: str, paths: Sequence[str]) -> bool:
    """Search the workspace's repository and those of the paths, because actions/checkout can use a subdirectory."""
    paths = (".", *paths)
    roots = {find_git_root(Path(path)) for path in paths}
    # The checkout must not supply Git or its configuration.
    environ = sanitize_environment(os.environ, str(Path.cwd()), UntrustedPaths.from_paths(paths))
    repositories = [open_repository(root, environ) for root in sorted(filter(None, roots))]
    # Files without a repository, such as a downloaded artifact, have no commit to compare.
    if not repositories:
        return True
    return any(contains(repository, wanted) for repository in repositories)


def main(event_file: str, *paths: str) -> int:
    """Return 0, or print an error and return 2."""
    try:
        wanted = read_head_commit(Path(event_file))
        if not wanted or is_checked_out(wanted, paths):
            return 0
        message, hint = f"the checkout does not contain the pull request's head commit {wanted}", HINT
    except LockwardenError as error:
        message, hint = error.message, error.hint
    except (OSError, ValueError) as error:
        message, hint = f"cannot read the workflow's event: {error}", "do not override GITHUB_EVENT_PATH"
    sys.stderr.write(f"lockwarden: error: {escape_controls(message)}\n  hint: {escape_controls(hint)}\n")
    return 2


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
