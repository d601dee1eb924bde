"""Read the policies and approvals that apply to a change from its base, never from the change itself.

The policies at both the merge base and the base's tip apply, so branching before a rule or key pin was added does not
evade it. Policies are searched from the lock file's current and previous paths, so moving it does not evade them
either.
"""

from __future__ import annotations

import os
from collections.abc import Hashable, Sequence
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.approvals.model import APPROVALS_FILE, NO_APPROVALS, SIGNATURE_FILES, Approval, Approvals
from lockwarden.core.approvals.read import read_approvals
from lockwarden.core.git.model import Commit
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.policy.model import POLICY_FILE_NAME, Policy
from lockwarden.core.review.context import StandardFile
from lockwarden.core.values.errors import ApprovalsError, GitError, InputError
from lockwarden.core.values.line_ends import with_line_feeds
from lockwarden.core.workspace.baseline.baselines import Ground
from lockwarden.core.workspace.files.approvals_files import MAX_SIGNATURE
from lockwarden.core.workspace.files.policy_files import policy_of
from lockwarden.core.workspace.files.policy_named_files import at_revision
from lockwarden.core.workspace.files.working_tree_context import sha256_of

_DIGITS: Final = 12
_NOT_READABLE: Final = frozenset({"not-a-file", "too-large"})
"""Error codes for an unusable policy or approvals file."""
_NO_FILE_THERE: Final = frozenset(
    {"folder", "submodule", "symlink-outside", "broken-symlink", "lfs-pointer", "too-large", "outside"}
)
"""Error codes for a base lock file from which no previous path can be derived."""


class BaseFile(Struct, frozen=True, kw_only=True):
    """A policy or approvals file at a base commit."""

    ground: Ground
    revision: Commit
    name: str
    """The repository-relative path."""
    data: bytes

    @property
    def place(self) -> tuple[Path, bytes]:
        """The absolute path and normalized contents, for comparing versions of a file."""
        return self.ground.repository.root / self.name, with_line_feeds(self.data)

    def shown(self, on_disk: tuple[Path, bytes] | None) -> str:
        """Return the path, with the commit ID if the working tree's version differs."""
        return self.name if self.place == on_disk else f"{self.name} at {self.revision.id[:_DIGITS]}"

    def told(self) -> StandardFile:
        return StandardFile(
            path=self.name,
            digest=sha256_of(self.data),
            commit=self.revision.id,
            revision=self.ground.called(self.revision),
        )


class Governing(Struct, frozen=True, kw_only=True):
    """The base policies that apply to a lock file."""

    files: tuple[BaseFile, ...]
    """Distinct files, starting with the tip's."""
    at_its_place: frozenset[tuple[Path, bytes] | None]
    """The policy for the lock file's current path at each revision, or None where there is none."""
    unreadable: tuple[InputError, ...] = ()
    """Errors for policy paths that are not readable files."""


def governing(grounds: Sequence[Ground], lock_file: LockFile) -> Governing:
    """Find the nearest policy above each of the lock file's paths in each baseline. Raises GitError."""
    by_version: dict[tuple[Path, bytes], BaseFile] = {}
    current_path_versions: set[tuple[Path, bytes] | None] = set()
    unreadable: dict[str, InputError] = {}
    for baseline in grounds:
        for revision in baseline.revisions:
            files = []
            for git_path in _places(baseline, revision, lock_file):
                try:
                    files.append(_nearest(baseline, revision, git_path))
                except GitError as error:
                    files.append(None)
                    unreadable[error.message] = base_only(error)
            current_path_versions.add(None if files[0] is None else files[0].place)
            for file in files:
                if file is not None:
                    by_version.setdefault(file.place, file)
    if len(grounds) > 1 and len(current_path_versions) > 1:
        current_path_versions.discard(None)  # At least one of the repositories has a policy.
    return Governing(
        files=tuple(by_version.values()),
        at_its_place=frozenset(current_path_versions),
        unreadable=tuple(unreadable.values()),
    )


def base_only(error: GitError) -> GitError:
    """Return an error that describes an unusable committed file. Re-raise any other Git failure."""
    if error.code not in _NOT_READABLE:
        raise error
    return error


def _nearest(ground: Ground, revision: Commit, place: bytes) -> BaseFile | None:
    result = ground.repository.nearest_file(revision, place, POLICY_FILE_NAME)
    return None if result is None else BaseFile(ground=ground, revision=revision, name=result[0], data=result[1])


def _places(ground: Ground, revision: Commit, lock_file: LockFile) -> tuple[bytes, ...]:
    """Return the lock file's current paths and those it may have had at a revision.

    The change's author controls similarity, so a new file could be any deleted lock file, moved and edited. All of
    those paths are included unless one has identical contents.
    """
    repository, path = ground.repository, Path(lock_file.path)
    paths = [*repository.names(path)]
    try:
        base_file = repository.file_at(revision, path, now=lock_file.data)
    except GitError as error:
        if error.code not in _NO_FILE_THERE:
            raise
    else:
        if base_file is not None:
            paths += [os.fsencode(old_path) for old_path in (base_file.renamed_from, base_file.linked_to) if old_path]
        if base_file is None or (
            base_file.renamed_from and with_line_feeds(base_file.data) != with_line_feeds(lock_file.data)
        ):
            paths += repository.gone(revision, path.name)
    return tuple(dict.fromkeys(paths))


def named_at(grounds: Sequence[Ground], path: Path) -> tuple[BaseFile, ...]:
    """Return the base versions of an explicitly selected policy inside the working tree.

    Raises GitError if it is unreadable or a symlink points outside the repository.
    """
    by_version: dict[tuple[Path, bytes], BaseFile] = {}
    for baseline in grounds:
        for revision in baseline.revisions:
            for name in baseline.repository.names(path):
                result = baseline.repository.linked_file(revision, name)
                if result is not None:
                    file = BaseFile(ground=baseline, revision=revision, name=os.fsdecode(name), data=result[1])
                    by_version.setdefault(file.place, file)
                    break
        if by_version:
            break
    return tuple(by_version.values())


class Readings(Struct, frozen=True):
    """Parses each base policy and approvals file once."""

    policies: dict[tuple[str, Path, bytes, str], Policy] = msgspec.field(default_factory=dict)
    approvals: dict[tuple[str, bytes], Approvals] = msgspec.field(default_factory=dict)
    serials: dict[Hashable, tuple[int, bool]] = msgspec.field(default_factory=dict)
    """The highest signed serial number and whether the history is complete, by baseline and policy."""

    def policy(self, file: BaseFile, *, on_disk: tuple[Path, bytes] | None) -> Policy:
        """Parse a base policy. Raises PolicyError, which identifies the revision."""
        directory = (file.ground.repository.root / file.name).parent
        key = (file.shown(on_disk), directory, file.data, file.revision.id)
        if key not in self.policies:
            files = at_revision(file.ground.repository, file.revision, file.name)
            self.policies[key] = policy_of(file.data, path=key[0], folder=directory, files=files)
        return self.policies[key]

    def approvals_in(self, file: BaseFile, *, on_disk: tuple[Path, bytes] | None) -> Approvals:
        """Parse a base approvals file. Raises ApprovalsError, which identifies the revision."""
        key = (file.shown(on_disk), file.data)
        if key not in self.approvals:
            self.approvals[key] = read_approvals(file.data, path=key[0])
        return self.approvals[key]


class BaseApprovals(Struct, frozen=True, kw_only=True):
    """The approvals in a baseline."""

    counting: Approvals
    withdrawn: Approvals
    """Approvals present at the merge base but not at the tip."""
    files: tuple[BaseFile | None, ...]
    """The file at the tip and at the merge base, or None if missing."""
    signatures: tuple[bytes | None, ...]
    """Each file's detached signature."""
    unreadable: tuple[InputError | None, ...]
    """Each file's read error. An unreadable file provides no approvals."""


def approvals_of(ground: Ground, on_disk: tuple[Path, bytes] | None, readings: Readings) -> BaseApprovals:
    """Load the base's approvals. Only those still present at its tip apply. Raises GitError."""
    results = [_approvals_at(ground, revision, on_disk, readings) for revision in ground.revisions]
    effective, at_merge_base = results[0][1], results[-1][1]
    tip_ids = {identity_of(record) for record in effective.records}
    withdrawn = tuple(record for record in at_merge_base.records if identity_of(record) not in tip_ids)
    return BaseApprovals(
        counting=effective,
        withdrawn=Approvals(records=withdrawn),
        files=tuple(file for file, _, _ in results),
        signatures=tuple(
            None if file is None else signature_at(ground, revision)
            for revision, (file, _, _) in zip(ground.revisions, results, strict=True)
        ),
        unreadable=tuple(error for _, _, error in results),
    )


def _approvals_at(
    ground: Ground, revision: Commit, on_disk: tuple[Path, bytes] | None, readings: Readings
) -> tuple[BaseFile | None, Approvals, InputError | None]:
    try:
        data = ground.repository.plain_file(revision, APPROVALS_FILE)
    except GitError as error:
        return None, NO_APPROVALS, base_only(error)
    if data is None:
        return None, NO_APPROVALS, None
    file = BaseFile(ground=ground, revision=revision, name=APPROVALS_FILE, data=data)
    try:
        return file, readings.approvals_in(file, on_disk=on_disk), None
    except ApprovalsError as error:
        return file, NO_APPROVALS, error


def signature_at(ground: Ground, revision: Commit) -> bytes | None:
    """Return the approvals signature at a revision: None if missing, empty if oversized or not a regular file."""
    for name in SIGNATURE_FILES:
        try:
            data = ground.repository.plain_file(revision, name)
        except GitError as error:
            base_only(error)
            return b""
        if data is not None:
            return data if len(data) <= MAX_SIGNATURE else b""
    return None


def identity_of(record: Approval) -> Approval:
    """Strip an approval's location and signature for comparison."""
    return msgspec.structs.replace(record, path="", line=0, signature=None)
