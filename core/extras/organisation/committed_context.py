"""Load the policies and approvals that apply to a repository's committed lock files.

They are read from one revision that the operator chooses (default: HEAD), so an audited branch cannot change them.

An organisation policy that denies only providers or versions adds those bans to each repository's policy. Any other
organisation policy is evaluated separately, and the stricter outcome applies.
"""

from collections.abc import Hashable
from datetime import datetime
from functools import cached_property
from pathlib import Path
from threading import Lock

from msgspec.structs import replace

from lockwarden.core.review.model.applied_rules import ContextFile, Rules
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.trust.approvals.model import APPROVALS_FILE
from lockwarden.core.trust.policy.inherited_bans import inherit_enclosing_bans
from lockwarden.core.trust.policy.model import NO_POLICY, Policy, combine_policies
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import GitError, InputError, PolicyError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.files.approvals_files import LoadedApprovals, load_approvals
from lockwarden.core.workspace.files.commit_tree import CommitTree
from lockwarden.core.workspace.files.effective_approvals import evaluate_approvals
from lockwarden.core.workspace.files.policy_files import find_policies, load_policy, skim_policy
from lockwarden.core.workspace.files.rule_files import Origin, RuleFile
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.model import Commit


class OrganisationPolicy:
    """The organisation-wide policy, with a cache of its combinations with repository policies."""

    def __init__(self, file: RuleFile | None) -> None:
        """Raises PolicyError for an invalid policy."""
        self.policy = NO_POLICY if file is None else load_policy(file)
        self.files: tuple[ContextFile, ...] = () if file is None else (file.to_report_entry(),)
        self._combined: dict[Hashable, Policy] = {}
        self._lock = Lock()

    def combine_with(self, nearest: RuleFile, *hidden: RuleFile) -> Policy:
        """Combine with a repository's policy. Raises like `load_policy`.

        Identical policies return the same object, so their evaluations can be shared.
        """
        # Only these settings can contain paths that are relative to the policy file.
        keywords = (b"mirror", b"public_key", b"trusted_root", b"allowed_signers", b"paths")
        has_paths = any(keyword in nearest.data for keyword in keywords)
        files = (nearest.require_readable(), *hidden)
        key = (nearest.path if has_paths else Path(), *((file.name, file.data) for file in files))
        with self._lock:
            if key not in self._combined:
                # Of a hidden policy, an audit reports only the bans.
                own = replace(load_policy(nearest).hide(map(skim_policy, hidden)), hidden=())
                self._combined[key] = self._apply_to(own)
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
        self._tree = CommitTree(git=git, origin=Origin(commit=trusted.id, revision=trusted.name), is_checked_out=False)
        self._now = now
        self._organisation = organisation

    def load(self, lock_file: str) -> ReviewContext:
        """Load the rules of a lock file, which need not exist in the trusted commit.

        An unreadable policy or approvals file is skipped and makes the result incomplete. Raises GitError if Git fails.
        """
        policy, files = self._organisation.policy, self._organisation.files
        problems = []
        found = find_policies(self._tree, lock_file)
        if found.nearest is not None:
            try:
                policy = self._organisation.combine_with(*found.files)
                files = (*files, found.nearest.to_report_entry())
            except (GitError, PolicyError) as error:
                problems.append(self._report_unreadable(error))
        policy = inherit_enclosing_bans(policy, self.locate(lock_file), self._now.date())
        if self._approvals.error is not None:
            problems.append(self._report_unreadable(self._approvals.error))

        approvals = evaluate_approvals(self._approvals, policy, self._now)
        problems += approvals.problems
        problems += (warning for layer in policy.layers for warning in layer.warnings)
        rules = Rules(policy=policy, approvals=approvals.effective, policy_files=files, approval_files=approvals.files)
        return ReviewContext(rules=rules, problems=tuple(problems), now=self._now)

    def locate(self, lock_file: str) -> Path:
        """Return the path with which the `paths` of an `ignore` block are compared."""
        return self._tree.git.directory / lock_file

    @cached_property
    def _approvals(self) -> LoadedApprovals:
        return load_approvals(self._tree, self._tree.git.directory / APPROVALS_FILE)

    def _report_unreadable(self, error: InputError) -> Problem:
        revision = self._tree.origin.revision
        return Problem(
            code=ProblemCode.BASE_STANDARDS_UNREADABLE,
            severity=Severity.WARNING,
            message=f"cannot read the policy or approvals at {revision}, so the check is incomplete: {error}",
            hint="correct the policy or approvals file and commit it. Uncommitted changes are not audited",
        )


def _denies_only_releases(policy: Policy) -> bool:
    """Return whether the policy's result is independent of the sources and keys that a repository trusts."""
    has_other_rules = replace(policy, denials=()).rules != NO_POLICY.rules
    # A repository could hide the signer, by pinning a proxy's key or by declaring the provider as in-house.
    denies_key = any(ban.signing_key for ban in policy.denials)
    return not has_other_rules and not denies_key
