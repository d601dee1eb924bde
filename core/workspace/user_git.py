"""Run the user's own Git in the terminal, so that hooks, signing and prompts work as they do in a shell.

`core/workspace/git` only reads, and lets Git start no program. Use this only for a command that the user has asked for.
"""

import os
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from msgspec import Struct

from lockwarden.core.system.processes import start_program
from lockwarden.core.values.errors import LockwardenError, ToolError
from lockwarden.core.workspace.git.configured_hooks import list_disabling_settings
from lockwarden.core.workspace.git.executable import Git, find_git
from lockwarden.core.workspace.git.process import INSTALL_HINT
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths, search_checkouts_last

_OTHER_REPOSITORY: Final = ("GIT_DIR", "GIT_COMMON_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_OBJECT_DIRECTORY")
"""The review ignores these, so a command would otherwise change a repository that the user has not seen."""
_PATH_MATCHING: Final = ("GIT_LITERAL_PATHSPECS", "GIT_GLOB_PATHSPECS", "GIT_NOGLOB_PATHSPECS", "GIT_ICASE_PATHSPECS")
"""These change the meaning of `as_literal_path`."""
_WITHOUT_HOOKS: Final = (f"core.hooksPath={os.devnull}", "core.fsmonitor=")


class GitCommandError(LockwardenError):
    """A command has failed, and Git has printed the reason in the terminal."""

    def __init__(self, subcommand: str, exit_code: int) -> None:
        ending = "was interrupted" if exit_code < 0 else f"failed with exit code {exit_code}"
        super().__init__(f"`git {subcommand}` {ending}", hint="Git's message is in the terminal, also after you quit")


def as_literal_path(path: str) -> str:
    """Return a pathspec for only this path. Hooks would inherit `--literal-pathspecs`, which breaks their patterns."""
    return f":(literal){path}"


class UserGit(Struct, frozen=True, kw_only=True):
    """The methods block. They raise GitCommandError, or ToolError if Git cannot start."""

    directory: Path
    environ: Mapping[str, str]
    announce: Callable[[str], None] = lambda _: None
    """Prints a line between the output of the commands."""

    @property
    def guarded_environ(self) -> dict[str, str]:
        """The checkout's directories come last on PATH, because a branch can bring a `git` or a `git-lfs`."""
        directory = str(self.directory)
        return search_checkouts_last(self.environ, directory, UntrustedPaths.from_paths([directory]))

    def run(self, *arguments: str, runs_hooks: bool = False) -> None:
        """Run a command with the terminal as its input and output. `arguments` start with the subcommand.

        The branch that is checked out may have brought hooks. Even `git fetch` runs one, `reference-transaction`.
        """
        self.announce(f"running git {arguments[0]}")
        self._run(arguments, {}, runs_hooks=runs_hooks)

    def read(self, *arguments: str, index: Path | None = None) -> str:
        """Return the output of a plumbing command, which runs no hook. Its prompts and errors use the terminal."""
        variables = {} if index is None else {"GIT_INDEX_FILE": str(index)}
        return os.fsdecode(self._run(arguments, variables, runs_hooks=False, stdout=subprocess.PIPE)).strip()

    def _run(
        self, arguments: Sequence[str], variables: Mapping[str, str], *, runs_hooks: bool, **streams: Any
    ) -> bytes:
        guarded = self.guarded_environ
        # Hooks need the PATH of the shell, which may start with a virtual environment in the checkout.
        inherited = self.environ if runs_hooks else guarded
        options = [] if runs_hooks else _list_options_without_hooks(Git.create(self.directory, guarded))
        dropped = (*_OTHER_REPOSITORY, *_PATH_MATCHING)
        environ = {name: value for name, value in inherited.items() if name not in dropped}
        command = [str(find_git(guarded)), *options, *arguments]
        try:
            with start_program(command, env={**environ, **variables}, cwd=self.directory, **streams) as process:
                output, _ = process.communicate()
        except (OSError, ValueError) as error:
            raise ToolError(f"cannot start `git {arguments[0]}`: {error}", hint=INSTALL_HINT) from error
        if process.returncode:
            raise GitCommandError(arguments[0], process.returncode)
        return output or b""


def _list_options_without_hooks(git: Git) -> list[str]:
    return [word for setting in (*_WITHOUT_HOOKS, *list_disabling_settings(git)) for word in ("-c", setting)]
