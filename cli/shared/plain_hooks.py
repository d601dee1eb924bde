"""Report what pre-commit would handle itself, if another program runs the hook."""

from collections.abc import Mapping
from pathlib import Path

from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core.git.repository import find_repository
from lockwarden.core.values.shell_words import quote_word
from lockwarden.core.workspace.staged_files import find_staged_copies


def warn_about_staged_copies(environ: Mapping[str, str]) -> None:
    """Only pre-commit hides the unstaged edits, so a repair that is not staged can make the hook pass."""
    directory = Path.cwd()
    repository = find_repository(directory, environ)
    if repository is None:
        return
    for copy in find_staged_copies(repository, directory):
        print_diagnostic(
            f"the staged copy of {copy.path} was not checked, because it differs from the working tree",
            hint=f"to commit the checked file, run `git add -- {quote_word(copy.path)}` and commit again",
            prefix="lockwarden: warning: ",
        )
