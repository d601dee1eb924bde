"""Find the commits that added hashes, and tell each review about those of its bad ones."""

import os
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash, ProviderAddress
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.hash_history import LockedHashAt, find_hash_commits


class LockedHash(NamedTuple):
    path: str
    """The lock file."""
    address: ProviderAddress
    hash: Hash


def add_hash_commits(files: Sequence[FileResult], finder: ContextFinder) -> tuple[FileResult, ...]:
    """Blocks."""
    bad_hashes = [[] if file.review is None else list(_iter_bad_hashes(file.review)) for file in files]
    found = find_adding_commits(chain.from_iterable(bad_hashes), finder)
    return tuple(
        _attach(file, {(item.address, item.hash): found[item] for item in items if item in found})
        for file, items in zip(files, bad_hashes, strict=True)
    )


def find_adding_commits(hashes: Iterable[LockedHash], finder: ContextFinder) -> dict[LockedHash, HashCommit]:
    """No verdict depends on the commits, so they are left out if Git fails. Blocks."""
    by_path: defaultdict[str, list[LockedHash]] = defaultdict(list)
    for item in hashes:
        by_path[item.path].append(item)

    repositories: dict[Path, Repository] = {}
    wanted: defaultdict[Path, dict[LockedHash, LockedHashAt]] = defaultdict(dict)
    for name, items in by_path.items():
        # The history of a symlink's content is at its target, which may be in another repository.
        path = Path(os.path.realpath(name))
        with suppress(GitError, ToolError):
            if (repository := finder.repositories.find(path)) and (git_path := repository.to_git_path(path)):
                repositories[repository.root] = repository
                wanted[repository.root] |= {item: LockedHashAt(git_path, item.address, item.hash) for item in items}

    commits: dict[LockedHash, HashCommit] = {}
    for root, located in wanted.items():
        with suppress(GitError, ToolError):
            found = find_hash_commits(repositories[root].git, set(located.values()))
            commits |= {item: found[location] for item, location in located.items() if location in found}
    return commits


def _iter_bad_hashes(review: Review) -> Iterator[LockedHash]:
    for provider in review.providers:
        rows = (row for row in provider.rows if row.locked and row.is_bad)
        yield from (LockedHash(review.lock_file.path, provider.address, row.hash) for row in rows)


def _attach(file: FileResult, commits: dict[tuple[ProviderAddress, Hash], HashCommit]) -> FileResult:
    if file.review is None or file.review.hash_commits == commits:
        return file
    return replace(file, review=replace(file.review, hash_commits=commits))
