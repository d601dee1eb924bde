"""Select the revision that the pre-commit hook compares with."""

from __future__ import annotations

from pathlib import Path

from lockwarden.cli.shared.output import complain
from lockwarden.core.cli_config.base_guards import guarded
from lockwarden.core.git.repository import find_repository
from lockwarden.core.git.revisions import is_head_unborn
from lockwarden.core.git.untrusted_paths import Reach
from lockwarden.core.system.environment import environment


def select_hook_base(paths: tuple[str, ...]) -> str | None:
    """Return `HEAD`, or None for the first commit of a repository or an orphan branch. Raises GitError."""
    directory = Path.cwd()
    environ = guarded(environment(), str(directory), Reach.of((".", *paths), recursive=False))
    repository = find_repository(directory, environ)
    if repository is None or not is_head_unborn(repository.git):
        return "HEAD"
    complain("this branch has no commits yet. Checking without a base revision", prefix="lockwarden: note: ")
    return None
