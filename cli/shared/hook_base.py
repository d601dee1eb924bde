"""Select the revision that the pre-commit hook compares with."""

from pathlib import Path

from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core.cli_config.base_guards import sanitize_environment
from lockwarden.core.commands.hook_range import find_push_base, read_hook_range
from lockwarden.core.git.repository import Repository, find_repository
from lockwarden.core.git.revisions import is_head_unborn
from lockwarden.core.git.untrusted_paths import UntrustedPaths
from lockwarden.core.system.environment import get_environ


def find_range_base(paths: tuple[str, ...]) -> str | None:
    """Return the base for the commits that pre-commit asks about, if there is one. Raises GitError."""
    commits = read_hook_range(get_environ())
    if commits is None or not commits.base:
        return None
    if commits.is_push and (repository := _find_repository(paths)):
        return find_push_base(commits, repository)
    return commits.base


def find_hook_base(paths: tuple[str, ...]) -> str | None:
    """Return the base of pre-commit's range, or else `HEAD`. Raises GitError.

    Return None if the change includes the first commit of a repository or an orphan branch.
    """
    if read_hook_range(get_environ()):
        return find_range_base(paths)
    repository = _find_repository(paths)
    if repository is not None and is_head_unborn(repository.git):
        return None
    return "HEAD"


def _find_repository(paths: tuple[str, ...]) -> Repository | None:
    directory = Path.cwd()
    untrusted = UntrustedPaths.from_paths((".", *paths), recursive=False)
    return find_repository(directory, sanitize_environment(get_environ(), str(directory), untrusted))


def select_hook_base(paths: tuple[str, ...]) -> str | None:
    """Like `find_hook_base`, but tell the user if there is no base."""
    base = find_hook_base(paths)
    if base is None:
        message = "this change includes the branch's first commit. Checking without a base revision"
        print_diagnostic(message, prefix="lockwarden: note: ")
    return base
