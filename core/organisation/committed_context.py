"""Load the policies and approvals that apply to a repository's committed lock files.

They are read from one revision that the operator chooses (default: HEAD), so an audited branch cannot change them. The
organisation and repository policies are evaluated separately, and the stricter outcome applies.
"""

from __future__ import annotations

import hashlib
import os
from datetime import datetime
from pathlib import Path
from threading import Lock
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.approvals.model import APPROVALS_FILE, NO_APPROVALS, SIGNATURE_FILES, Approvals
from lockwarden.core.approvals.read import read_approvals
from lockwarden.core.approvals.signed_approvals import judge_signature
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.git.executable import Git
from lockwarden.core.git.model import Commit
from lockwarden.core.git.trees import nearest, read_plain
from lockwarden.core.policy.model import NO_POLICY, POLICY_FILE_NAME, Policy, together
from lockwarden.core.policy.other_signers import NamedFile
from lockwarden.core.review.context import StandardFile
from lockwarden.core.values.errors import ApprovalsError, GitError, PolicyError
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.files.effective_approvals import as_wanted
from lockwarden.core.workspace.files.policy_files import FoundPolicy, load_policy, policy_of
from lockwarden.core.workspace.files.policy_named_files import committed_beside

_NO_PLAIN_FILE: Final = frozenset({"not-a-file", "too-large"})


class CommittedStandards(Struct, frozen=True, kw_only=True):
    """The policy and approvals for one lock file."""

    policy: Policy
    approvals: Approvals
    policy_files: tuple[StandardFile, ...]
    approval_files: tuple[StandardFile, ...]
    problems: tuple[Problem, ...]


class OrganisationPolicy:
    """The organisation-wide policy, with a cache of its combinations with repository policies."""

    def __init__(self, found: FoundPolicy | None) -> None:
        """Raises PolicyError for an invalid policy."""
        self.policy = NO_POLICY if found is None else load_policy(found)
        self.files: tuple[StandardFile, ...] = ()
        if found is not None:
            self.files = (StandardFile(path=found.name, digest=_digest(found.data), outside=True),)
        self._with: dict[tuple[str, Path, bytes], Policy] = {}
        self._lock = Lock()

    def with_own(self, data: bytes, *, name: str, folder: Path, files: NamedFile) -> Policy:
        """Combine with a repository's policy. Raises PolicyError.

        Identical policies return the same object, so their evaluations can be shared.
        """
        # Only these settings can contain paths that are relative to the policy file.
        has_paths = any(keyword in data for keyword in (b"mirror", b"public_key", b"trusted_root", b"allowed_signers"))
        key = (name, folder if has_paths else Path(), data)
        with self._lock:
            if key not in self._with:
                repository_policy = policy_of(data, path=name, folder=folder, files=files)
                self._with[key] = together(
                    (self.policy, repository_policy) if self.policy.path else (repository_policy,)
                )
            return self._with[key]


class RepositoryStandards:
    """Loads policies and approvals from a repository's trusted commit."""

    def __init__(self, git: Git, trusted: Commit, organisation: OrganisationPolicy, *, now: datetime) -> None:
        """`now` is used to check key expiry."""
        self._git = git
        self._now = now
        self._trusted = trusted
        self._organisation = organisation
        self._signature: bytes | None = None
        self._approvals: tuple[Approvals, tuple[StandardFile, ...], tuple[Problem, ...]] | None = None

    def of(self, place: bytes) -> CommittedStandards:
        """Load the context for a lock file, which need not exist in the trusted commit.

        An unreadable policy or approvals file is skipped and makes the result incomplete. Raises GitError if Git fails.
        """
        policy = self._organisation.policy
        files = self._organisation.files
        problems: tuple[Problem, ...] = ()
        try:
            policy_blob = nearest(self._git, self._trusted.id, place, os.fsencode(POLICY_FILE_NAME))
            if policy_blob is not None:
                name = os.fsdecode(policy_blob[0])
                directory = self._git.folder / Path(name).parent
                read_sibling = committed_beside(name, lambda path: read_plain(self._git, self._trusted.id, path))
                policy = self._organisation.with_own(policy_blob[1], name=name, folder=directory, files=read_sibling)
                files = (*files, self._told(name, policy_blob[1]))
        except GitError as error:
            problems = (self._unreadable(error),)
        except PolicyError as error:
            problems = (self._unreadable(error),)
        approvals, approval_files, approval_problems = self._own_approvals()
        marked, verdict = judge_signature(approvals, self._signature if approvals.path else None, policy, self._now)
        approvals, unsigned = as_wanted(marked, policy)
        approval_files = tuple(replace(file, signature=verdict) for file in approval_files)
        return CommittedStandards(
            policy=policy,
            approvals=approvals,
            policy_files=files,
            approval_files=approval_files,
            problems=(*problems, *approval_problems, *unsigned),
        )

    def _own_approvals(self) -> tuple[Approvals, tuple[StandardFile, ...], tuple[Problem, ...]]:
        if self._approvals is None:
            self._approvals = self._read_approvals()
        return self._approvals

    def _read_approvals(self) -> tuple[Approvals, tuple[StandardFile, ...], tuple[Problem, ...]]:
        try:
            data = read_plain(self._git, self._trusted.id, os.fsencode(APPROVALS_FILE))
            if data is None:
                return NO_APPROVALS, (), ()
            self._signature = self._read_signature()
            return read_approvals(data, path=APPROVALS_FILE), (self._told(APPROVALS_FILE, data),), ()
        except GitError as error:
            return NO_APPROVALS, (), (self._unreadable(error),)
        except ApprovalsError as error:
            return NO_APPROVALS, (), (self._unreadable(error),)

    def _read_signature(self) -> bytes | None:
        """Read the approvals signature. A non-regular or oversized file yields an empty, invalid signature."""
        for name in SIGNATURE_FILES:
            try:
                data = read_plain(self._git, self._trusted.id, os.fsencode(name))
            except GitError as error:
                if error.code not in _NO_PLAIN_FILE:
                    raise
                return b""
            if data is not None:
                return data
        return None

    def _told(self, name: str, data: bytes) -> StandardFile:
        trusted = self._trusted
        return StandardFile(path=name, digest=_digest(data), commit=trusted.id, revision=trusted.name)

    def _unreadable(self, error: GitError | PolicyError | ApprovalsError) -> Problem:
        if isinstance(error, GitError) and error.code not in _NO_PLAIN_FILE:
            raise error
        return Problem(
            code=ProblemCode.BASE_STANDARDS_UNREADABLE,
            severity=Severity.WARNING,
            message=f"cannot read the policy or approvals at {self._trusted.name}, so the check is incomplete: {error}",
            hint="fix the file and commit it",
        )


def _digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()
