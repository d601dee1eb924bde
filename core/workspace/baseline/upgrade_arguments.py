"""Tell whether a change is what makes Terragrunt pass `-upgrade` to a root's `init`."""

import os
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.terraform.configuration.parsing.names import is_configuration
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.values import Client
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.baseline.committed_roots import CommittedRoots
from lockwarden.core.workspace.git.repository import Repository

_COMMENT: Final = re.compile(rb"(?:^|\s)(?:#|//).*")
_UPGRADE: Final = re.compile(rb"(?<![\w-])--?upgrade(?![\w-]|=[fF0])")


def had_upgrade_argument(
    root: Path,
    required: ConfigurationRequirements,
    side: BaseSide,
    *,
    client: Client,
    repository: Repository,
    committed: CommittedRoots,
) -> bool:
    """Return whether the root had the argument on one side, or is new and inherits one that was there. Blocks."""
    old_roots = [root]
    if side.renamed_from:
        old_roots.append((repository.root / side.renamed_from).parent)
    for old_root in old_roots:
        before = committed.read(old_root, client, repository, side.commit)
        if before.is_unit:
            return bool(before.upgrade_arguments)

    # A new unit cannot be evaluated at the base, so look for the argument in the files that it reads.
    paths = {*(argument.path for argument in required.upgrade_arguments), *required.inputs.opened}
    shared = (path for path in sorted(paths) if not is_configuration(Path(path).name))
    return any(_UPGRADE.search(_COMMENT.sub(b"", data)) for data in _read_files(shared, side.commit, repository))


def _read_files(paths: Iterable[str], commit_id: str, repository: Repository) -> Iterator[bytes]:
    commit = repository.resolve_commit(commit_id)
    for path in paths:
        with suppress(GitError):  # A symlink, or a file outside the repository, is no evidence.
            yield repository.read_regular_file(commit, os.path.relpath(path, repository.root)) or b""
