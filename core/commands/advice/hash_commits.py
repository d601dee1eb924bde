"""Tell each review which commits added its bad hashes."""

import os
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash, ProviderAddress
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.hash_history import LockedHashAt, find_hash_commits


def add_hash_commits(files: Sequence[FileResult], finder: ContextFinder) -> tuple[FileResult, ...]:
    """No verdict depends on the commits, so they are left out if Git fails. Blocks."""
    repositories: dict[Path, Repository] = {}
    wanted: defaultdict[Path, list[tuple[int, LockedHashAt]]] = defaultdict(list)
    for index, file in enumerate(files):
        if file.review is None or not (bad := list(_iter_bad_hashes(file.review))):
            continue
        # The history of a symlink's content is at its target, which may be in another repository.
        path = Path(os.path.realpath(file.review.lock_file.path))
        with suppress(GitError, ToolError):
            if (repository := finder.repositories.find(path)) and (git_path := repository.to_git_path(path)):
                repositories[repository.root] = repository
                wanted[repository.root] += ((index, LockedHashAt(git_path, *item)) for item in bad)

    commits: defaultdict[int, dict[tuple[ProviderAddress, Hash], HashCommit]] = defaultdict(dict)
    for root, items in wanted.items():
        with suppress(GitError, ToolError):
            found = find_hash_commits(repositories[root].git, {item for _, item in items})
            for index, item in items:
                if item in found:
                    commits[index][item.address, item.hash] = found[item]
    return tuple(_attach(file, commits[index]) for index, file in enumerate(files))


def _iter_bad_hashes(review: Review) -> Iterator[tuple[ProviderAddress, Hash]]:
    for provider in review.providers:
        yield from ((provider.address, row.hash) for row in provider.rows if row.locked and row.is_bad)


def _attach(file: FileResult, commits: dict[tuple[ProviderAddress, Hash], HashCommit]) -> FileResult:
    if file.review is None or file.review.hash_commits == commits:
        return file
    return replace(file, review=replace(file.review, hash_commits=commits))
