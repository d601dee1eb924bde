"""Load the policies and approvals that apply to a repository's committed lock files.

They are read from one revision that the operator chooses (default: HEAD), so an audited branch cannot change them.

An organisation policy that denies only providers or versions adds those bans to each repository's policy. Any other
organisation policy is evaluated separately, and the stricter outcome applies.
"""

import hashlib
import os
from collections.abc import Mapping
from datetime import datetime
from pathlib import Path
from threading import Lock
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.approvals.model import APPROVALS_FILE, NO_APPROVALS, SIGNATURE_FILES, Approvals
from lockwarden.core.approvals.read import read_approvals
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.git.executable import Git
from lockwarden.core.git.model import Commit
from lockwarden.core.git.trees import read_nearest_file, read_regular_file
from lockwarden.core.organisation.committed_signature import check_committed_signature
from lockwarden.core.policy.model import NO_POLICY, POLICY_FILE_NAME, Policy, combine_policies
from lockwarden.core.policy.other_signers import NamedFile
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import ApprovalsError, GitError, PolicyError
from lockwarden.core.workspace.files.effective_approvals import enforce_signed_approvals
from lockwarden.core.workspace.files.policy_files import FoundPolicy, build_policy, load_policy
from lockwarden.core.workspace.files.policy_named_files import create_commit_reader

_INVALID_FILE_CODES: Final = frozenset({"not-a-file", "too-large"})


class CommittedContext(Struct, frozen=True, kw_only=True):
    policy: Policy
    approvals: Approvals
    policy_files: tuple[ContextFile, ...]
    approval_files: tuple[ContextFile, ...]
    problems: tuple[Problem, ...]


class OrganisationPolicy:
    """The organisation-wide policy, with a cache of its combinations with repository policies."""

    def __init__(self, policy_file: FoundPolicy | None, environ: Mapping[str, str]) -> None:
        """Raises PolicyError for an invalid policy."""
        self.policy = NO_POLICY if policy_file is None else load_policy(policy_file, environ=environ)
        self._environ = environ
        self.files: tuple[ContextFile, ...] = ()
        if policy_file is not None:
            self.files = (ContextFile(path=policy_file.name, digest=_compute_digest(policy_file.data), outside=True),)
        self._combined: dict[tuple[str, Path, bytes], Policy] = {}
        self._lock = Lock()

    def combine_with(self, data: bytes, *, name: str, directory: Path, files: NamedFile) -> Policy:
        """Combine with a repository's policy. Raises PolicyError.

        Identical policies return the same object, so their evaluations can be shared.
        """
        # Only these settings can contain paths that are relative to the policy file.
        has_paths = any(keyword in data for keyword in (b"mirror", b"public_key", b"trusted_root", b"allowed_signers"))
        key = (name, directory if has_paths else Path(), data)
        with self._lock:
            if key not in self._combined:
                repository_policy = build_policy(
                    data, path=name, directory=directory, files=files, environ=self._environ
                )
                self._combined[key] = self._apply_to(repository_policy)
            return self._combined[key]

    def _apply_to(self, own: Policy) -> Policy:
        if not _denies_only_releases(self.policy):
            return combine_policies((self.policy, own))

        # As a second policy, the bans would take away the repository's mirrors, approvers and in-house providers.
        # A ban that the repository has copied is still one finding.
        central_bans = {ban.without_location() for ban in self.policy.denials}
        own_bans = (ban for ban in own.denials if ban.without_location() not in central_bans)
        return replace(own, denials=(*self.policy.denials, *own_bans), warnings=(*self.policy.warnings, *own.warnings))


class RepositoryContextLoader:
    """Loads policies and approvals from a repository's trusted commit."""

    def __init__(self, git: Git, trusted: Commit, organisation: OrganisationPolicy, *, now: datetime) -> None:
        """`now` is used to check key expiry."""
        self._git = git
        self._now = now
        self._trusted = trusted
        self._organisation = organisation
        self._signature: bytes | None = None
        self._approvals: tuple[Approvals, tuple[ContextFile, ...], tuple[Problem, ...]] | None = None

    def load(self, lock_path: bytes) -> CommittedContext:
        """Load the context for a lock file, which need not exist in the trusted commit.

        An unreadable policy or approvals file is skipped and makes the result incomplete. Raises GitError if Git fails.
        """
        policy = self._organisation.policy
        files = self._organisation.files
        problems: tuple[Problem, ...] = ()
        try:
            policy_blob = read_nearest_file(self._git, self._trusted.id, lock_path, os.fsencode(POLICY_FILE_NAME))
            if policy_blob is not None:
                name = os.fsdecode(policy_blob[0])
                directory = self._git.directory / Path(name).parent
                read_sibling = create_commit_reader(
                    name, lambda path: read_regular_file(self._git, self._trusted.id, path)
                )
                policy = self._organisation.combine_with(
                    policy_blob[1], name=name, directory=directory, files=read_sibling
                )
                policy = self._add_enclosing_denials(policy, name)
                files = (*files, self._describe_file(name, policy_blob[1]))
        except GitError as error:
            problems = (self._build_problem(error),)
        except PolicyError as error:
            problems = (self._build_problem(error),)
        approvals, approval_files, approval_problems = self._get_approvals()
        signature = check_committed_signature(approvals, self._signature, policy, self._now)
        approvals, unsigned = enforce_signed_approvals(signature.approvals, policy)
        approval_files = tuple(replace(file, signature=signature.verdict) for file in approval_files)
        return CommittedContext(
            policy=policy,
            approvals=approvals,
            policy_files=files,
            approval_files=approval_files,
            problems=(
                *problems,
                *approval_problems,
                *signature.problems,
                *unsigned,
                *(item for layer in policy.layers for item in layer.warnings),
            ),
        )

    def _add_enclosing_denials(self, policy: Policy, name: str) -> Policy:
        """`name` is the path of the repository's own policy, which is the last layer."""
        directory = name.rpartition("/")[0]
        if not directory:
            return policy
        enclosing = self.load(os.fsencode(directory)).policy
        if enclosing is self._organisation.policy:
            return policy
        *others, own = policy.layers
        return combine_policies((*others, own.inside(enclosing.layers[-1])))

    def _get_approvals(self) -> tuple[Approvals, tuple[ContextFile, ...], tuple[Problem, ...]]:
        if self._approvals is None:
            self._approvals = self._read_approvals()
        return self._approvals

    def _read_approvals(self) -> tuple[Approvals, tuple[ContextFile, ...], tuple[Problem, ...]]:
        try:
            data = read_regular_file(self._git, self._trusted.id, os.fsencode(APPROVALS_FILE))
            if data is None:
                return NO_APPROVALS, (), ()
            self._signature = self._read_signature()
            return read_approvals(data, path=APPROVALS_FILE), (self._describe_file(APPROVALS_FILE, data),), ()
        except GitError as error:
            return NO_APPROVALS, (), (self._build_problem(error),)
        except ApprovalsError as error:
            return NO_APPROVALS, (), (self._build_problem(error),)

    def _read_signature(self) -> bytes | None:
        """Read the approvals signature. A non-regular or oversized file yields an empty, invalid signature."""
        for name in SIGNATURE_FILES:
            try:
                data = read_regular_file(self._git, self._trusted.id, os.fsencode(name))
            except GitError as error:
                if error.code not in _INVALID_FILE_CODES:
                    raise
                return b""
            if data is not None:
                return data
        return None

    def _describe_file(self, name: str, data: bytes) -> ContextFile:
        trusted = self._trusted
        return ContextFile(path=name, digest=_compute_digest(data), commit=trusted.id, revision=trusted.name)

    def _build_problem(self, error: GitError | PolicyError | ApprovalsError) -> Problem:
        if isinstance(error, GitError) and error.code not in _INVALID_FILE_CODES:
            raise error
        return Problem(
            code=ProblemCode.BASE_STANDARDS_UNREADABLE,
            severity=Severity.WARNING,
            message=f"cannot read the policy or approvals at {self._trusted.name}, so the check is incomplete: {error}",
            hint="correct the policy or approvals file and commit it. Uncommitted changes are not audited",
        )


def _denies_only_releases(policy: Policy) -> bool:
    """Return whether the policy's result is independent of the sources and keys that a repository trusts."""
    has_other_rules = replace(policy, denials=()).rules != NO_POLICY.rules
    # A repository could hide the signer, by pinning a proxy's key or by declaring the provider as in-house.
    denies_key = any(ban.signing_key for ban in policy.denials)
    return not has_other_rules and not denies_key


def _compute_digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()
