"""Read the working tree's roots as they were in a commit."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from lockwarden.core.terraform.configuration.module_tree.module_files import ModuleCache
from lockwarden.core.terraform.configuration.parsing.syntax import UnreadableProblem
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.configuration.terragrunt_model.placements import Placement
from lockwarden.core.values import Client
from lockwarden.core.workspace.baseline.committed_configuration import (
    COMMIT_ROOT,
    CommittedFiles,
    read_committed_requirements,
)
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.sharing import compute_once_per_run
from lockwarden.core.workspace.layout.roots import RepositoryModel

if TYPE_CHECKING:
    from lockwarden.core.review.modules.model.listing import ListedCall


class CommittedRoots:
    """Reads each root once. Blocks, and never raises."""

    def __init__(self, model: RepositoryModel, environ: Mapping[str, str] | None) -> None:
        self._model = model
        self._environ = environ
        self._environ_key = None if environ is None else frozenset(environ.items())
        self._modules: dict[str, ModuleCache] = {}
        self._roots: dict[tuple[Path, Client, str, frozenset[str]], ConfigurationRequirements] = {}

    def read(
        self, root: Path, client: Client, repository: Repository, commit: str, variables: frozenset[str] = frozenset()
    ) -> ConfigurationRequirements:
        """Paths in the result start with `COMMIT_ROOT`. See `find_on_disk`.

        A commit is read without remote modules, so the caller names the `variables` that those depend on.
        """
        key = root, client, commit, variables
        if key in self._roots:
            return self._roots[key]
        git, directory = repository.git, _to_git_path(root, repository)
        cache = self._modules.setdefault(commit, {})
        read_copy = partial(read_committed_requirements, git, commit, directory, client, cache, self._environ)
        copies = []
        for placement in self._model.list_placements(root):
            committed = _place_in_commit(placement, repository)
            # A commit never changes, so the steps of a run share each copy. Its placement comes from the working tree.
            copy_key = read_committed_requirements, key, committed, self._environ_key
            copies.append(compute_once_per_run(git.directory, copy_key, partial(read_copy, committed, variables)))
        self._roots[key] = self._model.merge_copies(root, copies)
        return self._roots[key]


class _CommittedModuleFiles(CommittedFiles):
    """Implements `ModuleFiles`."""

    def resolve(self, path: Path) -> Path:
        """Only directories are asked for."""
        path = Path(os.path.normpath(path))
        with suppress(UnreadableProblem):
            if (listing := self.list_directory(path)) is not None:
                return listing.path
        return path

    def exists(self, path: Path) -> bool:
        with suppress(UnreadableProblem):
            listing = self.list_directory(path.parent)
            return listing is not None and path.name in listing.names
        return False


def list_committed_calls(
    root: Path, placements: Iterable[Placement | None], repository: Repository, commit: str, environ: Mapping[str, str]
) -> Iterator[ListedCall]:
    """Yield the calls that either client finds in a root and its local modules. Blocks, and never raises."""
    from lockwarden.core.review.modules.model.reading import LIMITS, list_calls

    directory = COMMIT_ROOT / os.fsdecode(_to_git_path(root, repository))
    for placement in placements:
        for client in Client:
            files = _CommittedModuleFiles(repository.git, commit, LIMITS)
            listing = list_calls(
                files.resolve(directory),
                files,
                display_path=".",
                client=client,
                environ=environ,
                placement=_place_in_commit(placement, repository),
                skips_copy=lambda _: True,
            )
            yield from listing.calls
            if not listing.other_files:
                break


def find_on_disk(path: Path, repository: Repository) -> Path:
    """Return the working tree's path for one in a commit."""
    if not path.is_relative_to(COMMIT_ROOT):
        return path
    return repository.root / path.relative_to(COMMIT_ROOT)


def _place_in_commit(placement: Placement | None, repository: Repository) -> Placement | None:
    if placement is None:
        return None
    return placement._replace(stack=COMMIT_ROOT / os.fsdecode(_to_git_path(placement.stack, repository)))


def _to_git_path(path: Path, repository: Repository) -> bytes:
    return repository.spelling.spell(os.fsencode(os.path.relpath(path, repository.root)))
