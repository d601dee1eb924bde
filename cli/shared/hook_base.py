"""Select the revision that the pre-commit hook compares with."""

from pathlib import Path

from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core.cli_config.base_guards import sanitize_environment
from lockwarden.core.commands.hook_range import read_hook_range
from lockwarden.core.git.repository import find_repository
from lockwarden.core.git.revisions import is_head_unborn
from lockwarden.core.git.untrusted_paths import UntrustedPaths
from lockwarden.core.system.environment import get_environ


def find_range_base() -> str | None:
    """Return the revision before the commits that pre-commit asks about, if there is one."""
    commits = read_hook_range(get_environ())
    if commits is None or not commits.base:
        return None
    return commits.base


def find_hook_base(paths: tuple[str, ...]) -> str | None:
    """Return the start of pre-commit's range, or else `HEAD`. Raises GitError.

    Return None if the change includes the first commit of a repository or an orphan branch.
    """
    if commits := read_hook_range(get_environ()):
        return commits.base or None
    directory = Path.cwd()
    environ = sanitize_environment(
        get_environ(), str(directory), UntrustedPaths.from_paths((".", *paths), recursive=False)
    )
    repository = find_repository(directory, environ)
    return "HEAD" if repository is None or not is_head_unborn(repository.git) else None


def select_hook_base(paths: tuple[str, ...]) -> str | None:
    """Like `find_hook_base`, but tell the user if there is no base."""
    base = find_hook_base(paths)
    if base is None:
        message = "this change includes the branch's first commit. Checking without a base revision"
        print_diagnostic(message, prefix="lockwarden: note: ")
    return base
