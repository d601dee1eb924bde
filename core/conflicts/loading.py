"""Load conflicted lock files from disk or the Git index, and save their resolutions."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path

from lockwarden.core.audit.batch import audits_of, reviewed
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.requested_platforms import policy_choice
from lockwarden.core.conflicts.merge import Choices
from lockwarden.core.conflicts.resolution import Asked, ResolvedFile, resolution
from lockwarden.core.git.listing import OURS, THEIRS
from lockwarden.core.git.paths import folder_with_git
from lockwarden.core.git.repository import find_repository
from lockwarden.core.lockfile.conflict_markers import BrokenMarkersError
from lockwarden.core.lockfile.conflict_sides import (
    ConflictedLockFile,
    ConflictKind,
    broken_markers,
    conflicted,
    of_stages,
    with_stages,
)
from lockwarden.core.lockfile.read import parse
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.review.review import Review
from lockwarden.core.system.configuration_files import required_on_disk
from lockwarden.core.tfconfig.requirements import Required
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import GitError, LockFileError, LockFileInvalidError, ToolError
from lockwarden.core.workspace.context_finder import StandardsFinder
from lockwarden.core.workspace.files.lock_file_reading import file_of, read_bytes
from lockwarden.core.workspace.files.lock_file_saving import save
from lockwarden.core.workspace.lock_files import Loaded


def find_conflict(
    path: Path, second_reader: SecondReader, *, environ: Mapping[str, str], client: Client | None = None
) -> ConflictedLockFile | None:
    """Return the conflict in a lock file (or a directory's lock file), or None. Blocking.

    Falls back to the unmerged stages in the Git index if the markers are broken or a side does not parse. Raises
    LockFileError and LockFileInvalidError.
    """
    try:
        file = file_of(path)
    except OSError as error:
        raise LockFileError(f"cannot read {path}: {error.strerror}", path=str(path)) from error
    data = read_bytes(file)
    try:
        conflict = conflicted(data, path=str(file), second_reader=second_reader, client=client)
    except (BrokenMarkersError, LockFileInvalidError) as error:
        stages = _stages(file, environ)
        if stages is None:
            raise error if isinstance(error, LockFileInvalidError) else broken_markers(error, str(file)) from error
        return of_stages(data, *stages, path=str(file), second_reader=second_reader, client=client)
    if conflict is None or conflict.kind is not ConflictKind.MARKERS or (stages := _stages(file, environ)) is None:
        return conflict
    return with_stages(conflict, *stages, second_reader=second_reader)


def _stages(file: Path, environ: Mapping[str, str]) -> tuple[bytes, bytes] | None:
    """Return ours and theirs from the Git index, or None if either is unavailable."""
    try:
        repository = find_repository(file, environ)
        stages = {} if repository is None else repository.unmerged(file)
    except (GitError, ToolError):
        return None
    return (stages[OURS], stages[THEIRS]) if OURS in stages and THEIRS in stages else None


def sides_to_audit(conflict: ConflictedLockFile, finder: StandardsFinder) -> tuple[Loaded, ...]:
    """Load each side as a lock file to audit. Raises InputError and ToolError from loading the policy."""
    return tuple(
        Loaded(path=f"{conflict.path} ({side.name})", lock_file=side.lock_file, problems=(), standards=context)
        for side in conflict.sides
        for context in (finder.of_this_side(side.lock_file, unfinished=conflict.is_unfinished),)
    )


def resolved(
    conflict: ConflictedLockFile,
    reviews: Sequence[Review],
    choices: Choices,
    options: AuditOptions,
    second_reader: SecondReader,
) -> ResolvedFile:
    """Resolve an audited conflict using the user's version choices.

    Raises InputError if no side locks a chosen version, and LockFileEditError if the result cannot be rendered.
    """
    result = resolution(conflict, reviews, choices, asked=_asked_beside(conflict))
    if result.unresolved:
        return ResolvedFile(resolution=result, after=None, review=None)
    data = result.next_lock_file(second_reader)
    after = parse(data, path=conflict.path, second_reader=second_reader, client=conflict.client)
    context = reviews[0].standards
    choice = policy_choice(options.platforms, [context])
    return ResolvedFile(
        resolution=result,
        after=data,
        review=reviewed(after, audits_of(*reviews), reviews[0].settings, choice, context),
    )


def _asked_beside(conflict: ConflictedLockFile) -> Asked:
    """Return a lookup of the configuration's version constraints. The first lookup reads from disk."""
    directory = Path(os.path.realpath(Path(conflict.path).parent))

    @cache
    def load_requirements() -> Required:
        return required_on_disk(
            directory, within=folder_with_git(directory / "any") or directory, client=conflict.client
        )

    return lambda address: load_requirements().constraints_on(address)


def save_resolved(made: ResolvedFile) -> None:
    """Write the resolved file, unless it changed on disk since it was read. Raises the errors of `save`."""
    if made.after is not None:
        save(Path(made.path), made.after, expected=made.resolution.conflict.data)
