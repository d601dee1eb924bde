"""Read what a lock file's roots required in the base's first-parent history."""

import posixpath
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, merge_requirements
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values import Client
from lockwarden.core.workspace.baseline.committed_configuration import COMMIT_ROOT
from lockwarden.core.workspace.baseline.committed_roots import CommittedRoots
from lockwarden.core.workspace.git.changed_paths import FileChange, list_mainline_changes
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.sharing import compute_once_per_run
from lockwarden.core.workspace.layout.roots import RepositoryModel

_CONFIGURATION_FILES: Final = ("*.tf", "*.tofu", "*.tf.json", "*.tofu.json", "*.hcl")
_MAX_COMMITS: Final = 5_000
"""Of those that changed a configuration anywhere in the repository."""
_MAX_STATES: Final = 200
"""Of those that changed the roots in question."""


def iter_earlier_requirements(
    roots: Sequence[Path], client: Client, repository: Repository, start: str, model: RepositoryModel
) -> Iterator[ConfigurationRequirements]:
    """Yield the requirements at the commit `start`, and then before each edit of the roots. Raises GitError."""
    committed = CommittedRoots(model, None)

    def read(commit: str) -> ConfigurationRequirements:
        return merge_requirements([committed.read(root, client, repository, commit) for root in roots])

    required = read(start)
    yield required

    # One change can prune a thousand roots, so they share the list.
    git = repository.git
    edits = compute_once_per_run(git.directory, (_list_edits, start), partial(_list_edits, git, start))
    directories, state_count = _list_input_directories(required), 1
    for parent, edited in edits:
        if state_count == _MAX_STATES:
            return
        if not directories.isdisjoint(edited):
            required = read(parent)
            yield required
            directories, state_count = _list_input_directories(required), state_count + 1


def _list_edits(git: Git, start: str) -> list[tuple[str, frozenset[str]]]:
    """Return each commit's first parent, and the directories in which it edited a configuration."""
    commits = list_mainline_changes(git, start, _CONFIGURATION_FILES, limit=_MAX_COMMITS)
    return [(commit.parents[0], _select_directories(commit.changes)) for commit in commits if commit.parents]


def _select_directories(changes: Iterable[FileChange]) -> frozenset[str]:
    configurations = (change.path for change in changes if posixpath.basename(change.path) != LOCK_FILE_NAME)
    return frozenset(posixpath.dirname(f"{COMMIT_ROOT}/{path}") for path in configurations)


def _list_input_directories(required: ConfigurationRequirements) -> frozenset[str]:
    paths = (*required.inputs.listed, *map(posixpath.dirname, required.inputs.opened))
    return frozenset(map(posixpath.normpath, paths))
