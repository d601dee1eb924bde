"""The context in which a lock file is reviewed.

With a base, the base's policy and approvals apply. Edits to them in the change under review are "proposed": their
effect is displayed but never determines the result.
"""

from collections.abc import Iterable, Mapping
from datetime import date, datetime
from functools import cached_property
from itertools import chain
from pathlib import Path
from typing import Any

from msgspec import Struct, field
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.comparison import EMPTY_VERSION_INDEX, NO_COMPARISON, Comparison, VersionIndex
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.other_versions import VersionHashes, find_other_version_hashes, may_be_republished
from lockwarden.core.review.changes.precedents import Precedents, Release
from lockwarden.core.review.model.applied_rules import Rules
from lockwarden.core.review.model.constraint_conflicts import RootConstraints
from lockwarden.core.review.model.ignores import NO_IGNORES, Ignores, select_ignores
from lockwarden.core.review.model.side_rules import SideRules
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.package_approvals import DownloadedPackage
from lockwarden.core.review.verdicts.recorded_evidence import require_recorded_origin, restrict_untrusted_bundle
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.model import Approval, Approvals
from lockwarden.core.trust.policy.applied_policy import NO_TIME, AppliedPolicy, apply_policy
from lockwarden.core.trust.policy.key_expiry import merge_policy_keys
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.trust.policy.policy_signatures import verify_with_policy_keys
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.approval_remedies import LockApprovedVersions
from lockwarden.core.values.problem import Problem

_EPOCH_DATE = NO_TIME.date()


class RequiredPlatforms(Struct, frozen=True):
    """The platforms on which a failing `init` is an error, besides those that the policy requires."""

    named: frozenset[Platform] = frozenset()
    all_published: bool = False


class RootFacts(Struct, frozen=True, kw_only=True):
    """Where the lock file and its roots are."""

    real_path: Path | None = None
    """The lock file's absolute path. None if no `ignore` block applies, as in the audit of an organisation."""
    installed_providers: tuple[str, ...] = ()
    """The root's `.terraform/providers` directories, which may not exist. Empty if the lock file is not on disk."""
    backend_host: str = ""
    """The host that serves the root's providers on localterraform.com. Empty if it has none."""
    partly_read: frozenset[str] = frozenset()
    """The real paths of the roots that a `requirements-incomplete` problem is about. Roots can share a lock file."""


class FixRun(Struct, frozen=True):
    upgraded: frozenset[ProviderAddress]
    """The providers that the user asked to upgrade."""
    outgoing: frozenset[ProviderAddress]
    """The providers for which `fix` tried to lock another version."""
    lacks_lock_file: bool = False
    """Whether `fix` could not create the lock file."""
    approved_versions: LockApprovedVersions = LockApprovedVersions()


class ReleaseState(Struct, frozen=True):
    """A release as an earlier run saw it at the origin registry."""

    version: Version
    hashes: frozenset[Hash]
    signers: frozenset[str]


class HintFacts(Struct, frozen=True, kw_only=True):
    """The facts of a run that only `planner.py` and other hints use. None of it changes a verdict."""

    base_has_newer_policy: bool = False
    """Whether the base has added, edited or removed a policy since this branch left it."""
    root_removed_on: str = ""
    """The base's name, if it has moved or deleted the root since this branch left it."""
    is_new_root: bool = False
    """Whether the change adds the root, so that it has no state yet."""
    vendored_providers: frozenset[ProviderAddress] = frozenset()
    """With a base, the locked providers in `terraform.d/plugins`. The audit skips that directory."""
    locked_entries: tuple[LockedProvider, ...] = ()
    """The lock file's entries when it was loaded. A suggested `fill-mirror` command copies all of them."""
    constraints: RootConstraints = field(default_factory=RootConstraints)
    """The readable version constraints of the roots."""
    target_policies: tuple[tuple[str, Policy], ...] = ()
    """The policy on each branch that this one may be merged into. Loaded only if a finding needs a new rule."""
    target_approvals: tuple[tuple[str, Approvals], ...] = ()
    """The approvals that each of those branches has added since this one left it."""
    refused_builds: tuple[DownloadedPackage, ...] = ()
    """The mismatched packages of the releases that `fix` has refused to lock."""
    committed_entries: tuple[LockedProvider, ...] = ()
    """The entries in the Git history that have one of the file's bad hashes."""
    fix_run: FixRun | None = None
    """Set for the check at the end of `fix`."""


class ReviewContext(Struct, frozen=True, kw_only=True, dict=True):
    """Everything but the audit that the review of one lock file depends on. Empty by default."""

    rules: Rules = Rules()
    proposed_rules: Rules | None = None
    """The rules after the change is merged, or None if it edits neither policy nor approvals."""
    side_rules: SideRules | None = None
    """Set in a merge or a push. `rules` then only choose the sources and the hints."""
    other_side_policies: tuple[Policy, ...] = ()
    """Those on the other side of a change that `proposed_rules` lacks. They only keep in-house names private."""
    change: Comparison = NO_COMPARISON
    root: RootFacts = RootFacts()
    hints: HintFacts = field(default_factory=HintFacts)
    problems: tuple[Problem, ...] = ()
    """Problems found while loading the rules, the base and the configuration."""

    today: date = _EPOCH_DATE
    """UTC date for checking approval expiry."""
    now: datetime = NO_TIME
    """Time for checking key expiry."""
    required_platforms: RequiredPlatforms | None = None
    """None for commands that do not check whether `init` would work."""
    in_run: VersionIndex = field(default_factory=lambda: EMPTY_VERSION_INDEX)
    """Providers that this run's lock files lock at different versions."""
    cached_releases: VersionIndex = field(default_factory=lambda: EMPTY_VERSION_INDEX)
    """Origin releases from earlier runs that contain a locked hash."""
    earlier_states: Mapping[ProviderAddress, tuple[ReleaseState, ...]] = {}
    """For the gate and the hints. It changes no verdict."""

    committed: ReviewContext | None = None
    """The context that the commit hook would use. The TUI shows its result."""

    @property
    def policy(self) -> Policy:
        return self.rules.policy

    @property
    def approvals(self) -> Approvals:
        return self.rules.approvals

    @property
    def sides(self) -> tuple[BaseSide, ...]:
        return self.change.sides

    @property
    def has_base(self) -> bool:
        return bool(self.change.sides)

    @property
    def rules_before(self) -> Rules:
        """The rules without any that a merge brings."""
        if self.side_rules is None:
            return self.rules
        return self.side_rules.before

    @property
    def deciding_policies(self) -> tuple[Policy, ...]:
        """The policies that can decide the result, so that the audit must have what each of them needs."""
        if self.side_rules is None:
            return (self.policy,)
        return tuple(rules.policy for rules in (*self.side_rules.sides, self.side_rules.after))

    @cached_property
    def proposed(self) -> ReviewContext | None:
        """The same context under the proposed rules."""
        if self.proposed_rules is None:
            return None
        return self.with_rules(self.proposed_rules)

    @cached_property
    def ignores(self) -> Ignores:
        if self.root.real_path is None:
            return NO_IGNORES
        # A merged branch must not hide the warnings about what it brings.
        return select_ignores(self.rules_before.policy, self.root.real_path, self.now.date())

    def is_unchanged(self, entry: LockedProvider) -> bool:
        """Return whether the entry is identical on every side, with no relevant history or proposed rules.

        The review then depends only on the sides' names.
        """
        has_history = bool(self.change.history.get(entry.address))
        return self.proposed_rules is None and not has_history and not self.change.has_changed(entry)

    def get_entry_problems(self, address: ProviderAddress) -> tuple[Problem, ...]:
        subject = str(address) if self.problems else ""
        return tuple(problem for problem in self.problems if problem.subject == subject)

    def list_earlier_states(self, entry: LockedProvider) -> list[ReleaseState]:
        return [state for state in self.earlier_states.get(entry.address, ()) if state.version == entry.version]

    def needs_release_date(self, entry: LockedProvider) -> bool:
        """Return whether the policy in force, or a proposed one, limits the age of the entry's release."""
        is_limited = any(policy.find_age_rule(entry.address, entry.version) for policy in self.deciding_policies)
        return is_limited or (self.proposed is not None and self.proposed.needs_release_date(entry))

    def merge_keys(self, audit: Audit) -> Audit:
        """Return the audit for display, with its keys updated from the policy's copies."""
        return merge_policy_keys(self.policy, self.verify(audit), self.now)

    def verify(self, audit: Audit) -> Audit:
        """Return the audit with the signatures that only the policy's keys can verify, and no other rule applied."""
        return verify_with_policy_keys(self.policy, audit)

    def apply_policy_to(self, audit: Audit) -> AppliedPolicy:
        """Apply the policy to an audit. If there are several policies, only the first is used."""
        policy = self.policy.layers[0]
        audit = restrict_untrusted_bundle(verify_with_policy_keys(policy, audit), policy, self.now)
        return apply_policy(policy, require_recorded_origin(audit, policy), self.now)

    @cached_property
    def per_policy(self) -> tuple[ReviewContext, ...]:
        if not self.policy.also:
            return (self,)
        return tuple(map(self.with_policy, self.policy.layers))

    @property
    def proposed_policy(self) -> Policy | None:
        if self.proposed_rules is None:
            return None
        return self.proposed_rules.policy

    def list_pins(self, *addresses: ProviderAddress) -> frozenset[str]:
        """Return the fingerprints that the policy pins for any of the addresses."""
        return frozenset(key.fingerprint for address in addresses for key in self.policy.keys_for(address))

    def has_pins(self, address: ProviderAddress) -> bool:
        """Return whether each policy in force says who may sign the provider."""
        return all(layer.keys_for(address) for layer in self.policy.layers)

    def has_lost_zh(self, entry: LockedProvider | None, audit: Audit | None) -> bool:
        """Return whether the origin registry has replaced a `zh` that the entry locks as the publisher's."""
        if entry is None or audit is None or not may_be_republished(entry, audit):
            return False
        # An OCI mirror's own build has a `zh` that was never published. It needs an approval or a trusted mirror.
        oci_mirrors = {item.source.id for item in audit.source_answers if item.source.kind.traits.is_content_addressed}
        if not oci_mirrors.isdisjoint(self.apply_policy_to(audit).trusted_mirrors):
            return False
        approved = {
            hash_ for record in self.approvals.list_for(entry.address, entry.version) for hash_ in record.hashes
        }
        others = tuple(locked for locked in entry.hashes if locked.hash not in approved)
        return may_be_republished(replace(entry, hashes=others), audit)

    def find_foreign_hashes(self, entry: LockedProvider) -> dict[Hash, VersionHashes]:
        """Return the entry's hashes that are known to belong to another version."""
        if self.change.view_only:
            return self.without_view().find_foreign_hashes(entry)
        base_entries = ((side.get_previous_entry(entry.address), side.name) for side in self.sides)
        at_base = (
            VersionHashes.from_base(provider, name, entry.address)
            for provider, name in base_entries
            if provider is not None
        )
        records = (index.get(entry.address, ()) for index in (self.change.history, self.cached_releases, self.in_run))
        return find_other_version_hashes(entry, (*at_base, *chain.from_iterable(records)))

    def with_rules(self, rules: Rules) -> ReviewContext:
        """Return a copy that has only these rules, and no proposed ones."""
        return replace(self, rules=rules, proposed_rules=None, side_rules=None)

    def with_policy(self, policy: Policy) -> ReviewContext:
        return replace(self, rules=replace(self.rules, policy=policy), side_rules=None)

    def with_sides(self, sides: Iterable[BaseSide]) -> ReviewContext:
        return replace(self, change=replace(self.change, sides=tuple(sides)))

    def with_precedents(self, precedents: Mapping[Release, Precedents]) -> ReviewContext:
        return replace(self, change=replace(self.change, precedents=precedents))

    def without_base(self) -> ReviewContext:
        return self.with_sides(()).with_precedents({})

    def with_root(self, **facts: Any) -> ReviewContext:
        return replace(self, root=replace(self.root, **facts))

    def with_hints(self, **facts: Any) -> ReviewContext:
        return replace(self, hints=replace(self.hints, **facts))

    def with_run(self, in_run: VersionIndex) -> ReviewContext:
        return replace(self, in_run=in_run)

    def with_audits(self, audits: Iterable[Audit]) -> ReviewContext:
        return replace(self, change=self.change.with_audits(audits))

    def with_audits_from(self, other: ReviewContext) -> ReviewContext:
        return self.with_audits(other.change.audits)

    def without_view(self) -> ReviewContext:
        """Return the context without the view of uncommitted changes."""
        if not self.change.view_only:
            return self
        return replace(self, change=NO_COMPARISON)

    def find_approval(self, entry: LockedProvider, hash_: Hash, platforms: frozenset[Platform]) -> Approval | None:
        """Return the currently valid approval of a hash that belongs to `platforms`, if any."""
        return self.approvals.find_valid(entry.address, entry.version, hash_, today=self.today, platforms=platforms)

    def find_proposed_approval(
        self, entry: LockedProvider, hash_: Hash, platforms: frozenset[Platform]
    ) -> Approval | None:
        """Return the approval that would apply once the change is merged, if any."""
        return None if self.proposed is None else self.proposed.find_approval(entry, hash_, platforms)

    def find_expired_approval(
        self, entry: LockedProvider, hash_: Hash, platforms: frozenset[Platform]
    ) -> Approval | None:
        """Return an expired or future-dated approval of the hash, if any."""
        return self.approvals.find_expired(entry.address, entry.version, hash_, today=self.today, platforms=platforms)


EMPTY_CONTEXT = ReviewContext()


def build_evidence(applied_policy: AppliedPolicy, platforms: frozenset[Platform]) -> Evidence:
    return Evidence(
        applied_policy.audit,
        platforms,
        raw_audit=applied_policy.before_policy,
        trusted_mirrors={source: str(rule) for source, rule in applied_policy.trusted_mirrors.items()},
        unqueried_mirrors=applied_policy.unasked_mirrors,
        trusted_keys={fingerprint: str(rule) for fingerprint, rule in applied_policy.trusted_keys.items()},
    )
