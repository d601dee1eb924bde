"""The policy and the approvals of one lock file, as one tree stores them."""

from msgspec import Struct

from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.files.approvals_files import LoadedApprovals
from lockwarden.core.workspace.files.rule_files import FileVersion, RuleFile, get_version


class StoredRules(Struct, frozen=True, kw_only=True):
    policy_file: RuleFile | None
    policy: Policy
    approvals: LoadedApprovals
    problems: tuple[Problem, ...] = ()

    @property
    def has_external_policy(self) -> bool:
        """Whether the user selected a policy that no change to the repository can modify."""
        return self.policy_file is not None and not self.policy_file.untrusted

    @property
    def policy_version(self) -> FileVersion | None:
        return get_version(self.policy_file)

    @property
    def policy_files(self) -> tuple[ContextFile, ...]:
        """The policy's report entry, if any."""
        return () if self.policy_file is None else (self.policy_file.to_report_entry(),)
