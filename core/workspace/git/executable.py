"""Run Git with settings that prevent it from starting programs or using the network.

User and system configuration is read for `safe.directory` and the user's identity. `safe.directory` is also read from
GIT_CONFIG_COUNT. Git's other environment variables are dropped.

That matters inside a hook, where GIT_DIR and GIT_INDEX_FILE could redirect commands to another repository.
Without them, the repository is found from the path alone. `open_repository` restores an index that is its own.
"""

from __future__ import annotations

import os
from collections.abc import Hashable, Mapping
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.system.log import LOG
from lockwarden.core.system.processes import ProcessLimits, find_program, get_search_path
from lockwarden.core.values.errors import ToolError
from lockwarden.core.workspace.git.errors import build_git_error
from lockwarden.core.workspace.git.model import GitLimits
from lockwarden.core.workspace.git.object_reader import ObjectReader
from lockwarden.core.workspace.git.process import (
    INSTALL_HINT,
    GitOutput,
    build_process_limits,
    run_git_process,
    start_git_process,
)
from lockwarden.core.workspace.git.sharing import compute_once_per_run

if TYPE_CHECKING:
    from lockwarden.core.system.persistent_process import PersistentProcess
    from lockwarden.core.workspace.git.model import Entry, PastRevision, Revision

_INHERITED_VARIABLES: Final = (
    "HOME",
    "XDG_CONFIG_HOME",
    "GIT_CONFIG_GLOBAL",  # Locates the user's configuration but sets no values.
    "GIT_CONFIG_SYSTEM",
    "GIT_CONFIG_NOSYSTEM",
    "SUDO_UID",  # Determines which repositories are trusted under sudo.
)
_FORCED_VARIABLES: Final = {
    "LC_ALL": "C",  # Error classification needs untranslated messages.
    # Also blocks fetching in Git versions without GIT_NO_LAZY_FETCH.
    "GIT_ALLOW_PROTOCOL": "",
    "GIT_NO_LAZY_FETCH": "1",  # Partial clones report missing objects instead of fetching them.
    "GIT_NO_REPLACE_OBJECTS": "1",  # Replacement refs could substitute objects.
    "GIT_GRAFT_FILE": os.devnull,  # Grafts could substitute parents.
    "GIT_TRACE2": "0",  # Never write to configured trace files or sockets.
    "GIT_TRACE2_EVENT": "0",
    "GIT_TRACE2_PERF": "0",
    "GIT_OPTIONAL_LOCKS": "0",
    "GIT_TERMINAL_PROMPT": "0",
}
_SETTINGS: Final = (
    "core.fsmonitor=",  # Would start a program or daemon.
    f"core.hooksPath={os.devnull}",
    "core.askPass=",
    "core.sshCommand=false",
    "credential.helper=",  # An empty value resets the helper list.
    "log.showSignature=false",  # Would run gpg.program.
    "safe.bareRepository=explicit",  # Ignore bare repositories embedded in a working tree.
    "user.useConfigOnly=true",  # Never guess the user's identity.
    "core.commitGraph=false",  # Git does not verify the graph's parents against the commits.
)
_OPTIONS: Final = ("--no-pager", "--literal-pathspecs", *(part for setting in _SETTINGS for part in ("-c", setting)))
_BARE: Final = ("-c", "safe.bareRepository=all")
"""For repositories that were specified explicitly or found outside a working tree. Ownership is still checked."""


class Git(Struct, frozen=True, kw_only=True):
    """Runs Git commands in one directory and caches their results."""

    program: Path
    directory: Path
    environ: Mapping[str, str]
    limits: GitLimits
    bare: bool = False
    """Whether the directory may be a bare repository."""
    full_names: dict[tuple[str, str], str] = msgspec.field(default_factory=dict)
    """Full ref names by revision and object ID. Many lock files share one base."""
    trees: dict[str, dict[bytes, Entry]] = msgspec.field(default_factory=dict)
    """Tree entries by tree ID."""
    objects: dict[tuple[str, str], bytes] = msgspec.field(default_factory=dict)
    """Small objects by type and ID."""
    reader: ObjectReader = msgspec.field(default_factory=ObjectReader)
    listings: dict[str, bytes] = msgspec.field(default_factory=dict)
    """Recursive file listings by commit ID."""
    mainlines: dict[tuple[str, bytes], tuple[Revision, ...]] = msgspec.field(default_factory=dict)
    """First-parent history by starting commit and filename."""
    file_versions: dict[tuple[str, bytes, int], tuple[PastRevision, ...]] = msgspec.field(default_factory=dict)
    """A file's distinct versions by starting commit, path and limit. Each entry of a lock file may need them."""
    settings: dict[str, bytes] = msgspec.field(default_factory=dict)
    """Repository configuration values by key."""
    outputs: dict[tuple[str, ...], bytes] = msgspec.field(default_factory=dict)
    """The results of `check_output_once`."""

    @classmethod
    def create(
        cls, directory: Path, environ: Mapping[str, str], limits: GitLimits | None = None, *, bare: bool = False
    ) -> Git:
        """Use the Git executable on `environ`'s PATH. Raises ToolError if there is none."""
        git = cls(
            program=find_git(environ),
            directory=directory,
            environ=build_git_environment(environ),
            limits=limits or GitLimits(),
            bare=bare,
        )
        shared = compute_once_per_run(directory, git._sharing_key, lambda: git)
        return replace(shared, outputs={})  # The run may have written to the working tree since.

    @property
    def _sharing_key(self) -> Hashable:
        """Steps can use different environments, which select the configuration and the index."""
        return frozenset(self.environ.items()), self.limits, self.bare

    @property
    def _base_command(self) -> tuple[str, ...]:
        return (str(self.program), *_OPTIONS, *(_BARE if self.bare else ()))

    def run(self, *arguments: str, operation: str, stdin: bytes = b"", max_bytes: int | None = None) -> GitOutput:
        """Run a command and return its result, whatever the exit code.

        Raises ToolError if Git cannot start, and GitError if it times out or prints more than `max_bytes`.
        """
        result = run_git_process(
            [*self._base_command, *arguments],
            environ=self.environ,
            directory=self.directory,
            stdin=stdin,
            limits=self.get_process_limits(max_bytes),
            operation=operation,
        )
        if result.exit_code != 0 and result.stderr:
            LOG.debug("git could not %s: %s", operation, result.stderr.strip())
        return result

    def run_shared(self, *arguments: str, operation: str) -> GitOutput:
        """Like `run`, but once per run. The command must not read the working tree. See `sharing`."""
        run = partial(self.run, *arguments, operation=operation)
        return compute_once_per_run(self.directory, (self._sharing_key, arguments), run)

    def start(self, *arguments: str, operation: str) -> PersistentProcess:
        """Start a persistent batch command. Raises ToolError if Git cannot start."""
        command = [*self._base_command, *arguments]
        return start_git_process(command, environ=self.environ, directory=self.directory, operation=operation)

    def get_process_limits(self, max_bytes: int | None = None) -> ProcessLimits:
        """Return the limits for one command or batch request."""
        limit = self.limits.listing_bytes if max_bytes is None else max_bytes
        return build_process_limits(seconds=self.limits.seconds, output_bytes=limit)

    def check_output(self, *arguments: str, operation: str, stdin: bytes = b"", max_bytes: int | None = None) -> bytes:
        """Like `run`, but return stdout and raise GitError on a non-zero exit code."""
        result = self.run(*arguments, operation=operation, stdin=stdin, max_bytes=max_bytes)
        return self._require_success(result, operation)

    def check_shared_output(self, *arguments: str, operation: str) -> bytes:
        """Like `run_shared`, but return stdout and raise GitError on a non-zero exit code."""
        return self._require_success(self.run_shared(*arguments, operation=operation), operation)

    def _require_success(self, result: GitOutput, operation: str) -> bytes:
        if result.exit_code != 0:
            raise build_git_error(
                result, operation=operation, directory=self.directory, is_partial=self.is_partial_clone()
            )
        return result.stdout

    def is_partial_clone(self) -> bool:
        """Return whether the clone was made with `--filter`, so that it lacks objects by design."""
        settings = r"^(remote\..*\.partialclonefilter|extensions\.partialclone)$"
        return self.run_shared("config", "--get-regexp", settings, operation="read the configuration").exit_code == 0

    def check_output_once(self, *arguments: str, operation: str) -> bytes:
        """Like `check_output`, but once each time that the repository is opened."""
        if arguments not in self.outputs:
            self.outputs[arguments] = self.check_output(*arguments, operation=operation)
        return self.outputs[arguments]


def find_git(environ: Mapping[str, str]) -> Path:
    """Find Git on PATH, skipping relative entries, which could point into a repository. Raises ToolError."""
    if (program := find_program("git", environ)) is not None:
        return program
    raise ToolError("git is not installed", hint=INSTALL_HINT)


def build_git_environment(environ: Mapping[str, str], *, extra: tuple[str, ...] = ()) -> dict[str, str]:
    """Return a restricted environment for Git. `extra` lists additional variables to pass through."""
    inherited = {name: environ[name] for name in (*_INHERITED_VARIABLES, *extra) if name in environ}
    return {
        **inherited,
        **_extract_safe_directories(environ),
        **_FORCED_VARIABLES,
        "PATH": os.pathsep.join(get_search_path(environ)),
    }


def _extract_safe_directories(environ: Mapping[str, str]) -> dict[str, str]:
    """Return the GIT_CONFIG_COUNT variables reduced to their `safe.directory` entries, in the same order."""
    try:
        count = min(int(environ.get("GIT_CONFIG_COUNT", "0")), len(environ))
    except ValueError:
        return {}
    directories = [
        environ.get(f"GIT_CONFIG_VALUE_{index}", "")
        for index in range(count)
        if environ.get(f"GIT_CONFIG_KEY_{index}", "").lower() == "safe.directory"
    ]
    variables = {"GIT_CONFIG_COUNT": str(len(directories))} if directories else {}
    for index, directory in enumerate(directories):
        variables |= {f"GIT_CONFIG_KEY_{index}": "safe.directory", f"GIT_CONFIG_VALUE_{index}": directory}
    return variables
