"""Exit 2 unless the GitHub Action's checkout contains the pull request's head commit.

GitHub updates `refs/pull/N/merge` some time after a push. A check of that ref could pass a push that it never read.
`check` tests the head only if the base is the target branch. The action tests it for every base.

Usage: action_head.py EVENT_FILE PATH...
"""

import os
import sys
from collections.abc import Sequence
from pathlib import Path

from lockwarden.core.audit.settings.base_guards import sanitize_environment
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.git.github_events import read_github_event
from lockwarden.core.workspace.git.job_faults import explain_missing_head, lacks_head
from lockwarden.core.workspace.git.named_targets import build_refusal
from lockwarden.core.workspace.git.paths import find_git_root
from lockwarden.core.workspace.git.pull_request_jobs import PullRequestJob, describe_github_job
from lockwarden.core.workspace.git.repository import open_repository
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths


def is_checked_out(job: PullRequestJob, paths: Sequence[str]) -> bool:
    """Search the workspace's repository and those of the paths, because actions/checkout can use a subdirectory."""
    paths = (".", *paths)
    roots = {find_git_root(Path(path)) for path in paths}
    # The checkout must not supply Git or its configuration.
    environ = sanitize_environment(os.environ, str(Path.cwd()), UntrustedPaths.from_paths(paths))
    repositories = [open_repository(root, environ) for root in sorted(filter(None, roots))]
    # Files without a repository, such as a downloaded artifact, have no commit to compare.
    if not repositories:
        return True
    return not all(lacks_head(job, repository.git) for repository in repositories)


def main(event_file: str, *paths: str) -> int:
    """Return 0, or print an error and return 2."""
    try:
        job = describe_github_job(read_github_event(Path(event_file)), os.environ)
        if not job.head_commit or is_checked_out(job, paths):
            return 0
        refusal = build_refusal(explain_missing_head(job))
        message, hint = refusal.message, refusal.hint
    except LockwardenError as error:
        message, hint = error.message, error.hint
    except (OSError, ValueError) as error:
        message, hint = f"cannot read the workflow's event: {error}", "do not override GITHUB_EVENT_PATH"
    sys.stderr.write(f"lockwarden: error: {escape_controls(message)}\n  hint: {escape_controls(hint)}\n")
    return 2


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
