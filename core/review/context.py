"""The context in which a lock file is reviewed.

With a base, the base's policy and approvals apply. Edits to them in the change under review are "proposed": their
effect is displayed but never determines the result.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import date, datetime
from functools import cached_property
from itertools import chain
from pathlib import Path
from types import MappingProxyType
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.approvals.model import NO_APPROVALS, Approval, Approvals, DocumentVerdict
from lockwarden.core.evidence.source_answers import Audit, Problem
from lockwarden.core.lockfile.model import LockedProvider, LockFile
from lockwarden.core.policy.applied_policy import NO_TIME, AppliedPolicy, apply_policy
from lockwarden.core.policy.key_expiry import merge_policy_keys
from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.review.changes.kinds import Change, ChangeContext
from lockwarden.core.review.changes.model import BaseSide, EntryChange, diff_entry, filter_comparable_sides
from lockwarden.core.review.changes.other_versions import VersionHashes, find_other_version_hashes
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.review.changes.rules import classify_change
from lockwarden.core.review.changes.signer_rules import list_signers
from lockwarden.core.review.constraint_conflicts import RootConstraints
from lockwarden.core.review.ignores import NO_IGNORES, Ignores, select_ignores
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.recorded_evidence import restrict_untrusted_bundle
from lockwarden.core.values import Hash, Platform, ProviderAddress

VersionIndex = Mapping[ProviderAddress, tuple[VersionHashes, ...]]
EMPTY_VERSION_INDEX: Final[VersionIndex] = MappingProxyType({})
_EPOCH_DATE = NO_TIME.date()


class ContextFile(Struct, frozen=True, kw_only=True):
    """Identifies a policy or approvals file in reports."""

    path: str
    """Display path."""
    digest: str
    """SHA-256 of its bytes, in hexadecimal digits."""
    commit: str = ""
    """The commit that the file was read from. Empty for a file on disk."""
    revision: str = ""
    """The display name of that commit. Empty for a file on disk."""
    merge_base_with: str = ""
    """The base revision's name, if the file was read from the merge base rather than from that revision itself."""
    outside: bool = False
    """Whether the user supplied the file from outside the repository, where a change cannot modify it."""
    proposed: bool = False
    """Whether the file comes from the change under review and so does not apply."""
    signature: DocumentVerdict | None = None
    """For an approvals file, the result of verifying its signature, if it has one."""


class RequiredPlatforms(Struct, frozen=True):
    """The platforms on which a failing `init` is an error, besides those that the policy requires."""

    named: frozenset[Platform] = frozenset()
    all_published: bool = False


class ReviewContext(Struct, frozen=True, kw_only=True, dict=True):
    """The policy, approvals and base revisions used to evaluate one lock file. Empty by default."""

    policy: Policy = NO_POLICY
    """The policy in force. With a base, it is read from the base."""
    approvals: Approvals = NO_APPROVALS
    today: date = _EPOCH_DATE
    """UTC date for checking approval expiry."""
    now: datetime = NO_TIME
    """Time for checking key expiry."""
    sides: tuple[BaseSide, ...] = ()
    """Base revisions: usually one, two during a merge, none without a base."""
    is_behind_base: bool = False
    """Whether the base has added, edited or removed a policy since this branch left it."""
    in_run: VersionIndex = msgspec.field(default_factory=lambda: EMPTY_VERSION_INDEX)
    """Providers that this run's lock files lock at different versions."""
    history: VersionIndex = msgspec.field(default_factory=lambda: EMPTY_VERSION_INDEX)
    """Entries from the base's history, for providers that gained hashes."""
    cached_releases: VersionIndex = msgspec.field(default_factory=lambda: EMPTY_VERSION_INDEX)
    """Origin releases from earlier runs that contain a locked hash."""
    required_platforms: RequiredPlatforms | None = None
    """None for commands that do not check whether `init` would work."""
    backend_host: str = ""
    """The host that serves the root's providers on localterraform.com. Empty if it has none."""
    commits_with_other_registry: frozenset[str] = frozenset()
    """The base commits in which a root has another client or such a host. Only set for `--changed-only`."""
    is_new_root: bool = False
    """Whether the change adds the root, so that it has no state yet. Affects only hints."""
    inherited: frozenset[ProviderAddress] = frozenset()
    """The entries that a merge of the remote's default branch brings or keeps. Only set for hooks, which skip them."""
    is_only_governed: bool = False
    """Whether the change edits only the rules of this lock file. Only set for `--affected-only`, which skips it."""
    constraints: RootConstraints = msgspec.field(default_factory=RootConstraints)
    """The readable version constraints of the roots. They affect only hints."""
    partly_read_roots: frozenset[str] = frozenset()
    """The real paths of the roots that a `requirements-incomplete` problem is about. Roots can share a lock file."""
    installed_providers: tuple[str, ...] = ()
    """The root's `.terraform/providers` directories, which may not exist. Empty if the lock file is not on disk."""
    real_path: Path | None = None
    """The lock file's absolute path. None if no `ignore` block applies, as in the audit of an organisation."""
    problems: tuple[Problem, ...] = ()
    """Problems found while loading the policy, approvals and base."""
    policy_files: tuple[ContextFile, ...] = ()
    """The files in force, followed by the proposed ones."""
    approval_files: tuple[ContextFile, ...] = ()
    policy_on_disk: Policy | None = None
    """The working tree's policy, if it is not the one in force."""
    approvals_on_disk: Approvals | None = None
    """The working tree's approvals, if they are not the ones in force."""
    proposed: ReviewContext | None = None
    """The context after the change is merged, or None if it edits neither policy nor approvals."""
    committed: ReviewContext | None = None
    """The context that `check --base HEAD` would use. Loaded only for the TUI, and never determines the result."""
    view_only: bool = False
    """Whether `sides` only display uncommitted changes. The working tree's rules apply and changes cannot fail."""

    @cached_property
    def has_base(self) -> bool:
        return bool(self.sides)

    @cached_property
    def can_compare(self) -> bool:
        """Whether the lock file is readable or absent on at least one side."""
        return bool(filter_comparable_sides(self.sides))

    @cached_property
    def ignores(self) -> Ignores:
        if self.real_path is None:
            return NO_IGNORES
        return select_ignores(self.policy, self.real_path, self.now.date())

    def is_unchanged(self, entry: LockedProvider) -> bool:
        """Return whether the entry is identical on every side, with no relevant history or proposed context.

        The review then depends only on the sides' names.
        """
        return self.proposed is None and not self.history.get(entry.address) and not self.has_changed(entry)

    def has_changed(self, entry: LockedProvider) -> bool:
        """Return whether the entry is new or differs from a side. False without a base."""
        return not all(_is_unchanged_since(side, entry) for side in self.sides)

    def get_entry_problems(self, address: ProviderAddress) -> tuple[Problem, ...]:
        subject = str(address) if self.problems else ""
        return tuple(problem for problem in self.problems if problem.subject == subject)

    def needs_release_date(self, entry: LockedProvider) -> bool:
        """Return whether the policy in force, or a proposed one, limits the age of the entry's release."""
        is_limited = self.policy.find_age_rule(entry.address, entry.version) is not None
        return is_limited or (self.proposed is not None and self.proposed.needs_release_date(entry))

    def merge_keys(self, audit: Audit) -> Audit:
        """Return the audit for display, with its keys updated from the policy's copies."""
        return merge_policy_keys(self.policy, audit, self.now)

    def apply_policy_to(self, audit: Audit) -> AppliedPolicy:
        """Apply the policy to an audit. If there are several policies, only the first is used."""
        policy = self.policy.layers[0]
        return apply_policy(policy, restrict_untrusted_bundle(audit, policy, self.now), self.now)

    @cached_property
    def per_policy(self) -> tuple[ReviewContext, ...]:
        return tuple(replace(self, policy=policy) for policy in self.policy.layers) if self.policy.also else (self,)

    @property
    def proposed_policy(self) -> Policy | None:
        return None if self.proposed is None else self.proposed.policy

    @property
    def editable_policy(self) -> Policy:
        """The policy in the working tree."""
        return self.policy if self.policy_on_disk is None else self.policy_on_disk

    @property
    def editable_approvals(self) -> Approvals:
        """The approvals in the working tree."""
        return self.approvals if self.approvals_on_disk is None else self.approvals_on_disk

    def classify_changes(self, entry: LockedProvider, evidence: Evidence | None) -> tuple[Change, ...]:
        """Return the entry's distinct changes against all sides, most significant first.

        An entry that OpenTofu derives has none. They are reported on the original entry.
        """
        if entry.moved_from is not None:
            return ()
        classified = [
            change.relax() if self.view_only else change
            for side_change in diff_entry(entry.address, entry, filter_comparable_sides(self.sides))
            for change in classify_change(
                side_change.change,
                ChangeContext(
                    side=side_change.side,
                    evidence=evidence,
                    pinned=self.list_pins(entry.address),
                    pinned_before=self.list_pins(*iter_equivalent_addresses(entry.address)),
                    pinned_namesakes=self.find_pinned_namesakes(entry.address, side_change.side.lock_file),
                    approved_before=self._find_approved_builds(side_change.side.find_counterpart(entry.address)),
                    leaves_denied_release=self._was_denied(entry, side_change.side),
                    previously_locked=self.find_previously_locked(entry),
                    other_versions=self._find_removed_foreign_hashes(side_change.change, entry),
                ),
            )
        ]
        return tuple(dict.fromkeys(sorted(classified, key=lambda change: change.sort_key)))

    def _was_denied(self, entry: LockedProvider, side: BaseSide) -> bool:
        """Return whether the policy denies the release that the entry replaces."""
        old = side.find_replaced_entry(entry)
        if old is None:
            return False
        signers = list_signers(side.find_audit(old))
        rules = self.policy.denials_for(old.address, old.version)
        return any(not rule.signing_key or rule.signing_key in signers for rule in rules)

    def _find_approved_builds(self, entry: LockedProvider | None) -> frozenset[Hash]:
        """Return the approved hashes that may not be the publisher's. An expired approval still shows that."""
        if entry is None:
            return frozenset()
        release = (entry.address, entry.version)
        records = (record for record in self.approvals.records if (record.address, record.version) == release)
        approved = (hash_ for record in records if record.may_be_own_build for hash_ in record.hashes)
        return entry.hash_set.intersection(approved)

    def list_pins(self, *addresses: ProviderAddress) -> frozenset[str]:
        """Return the fingerprints that the policy pins for any of the addresses."""
        return frozenset(key.fingerprint for address in addresses for key in self.policy.keys_for(address))

    def find_pinned_namesakes(self, address: ProviderAddress, old: LockFile | None) -> tuple[ProviderAddress, ...]:
        """If a provider is new and has no pin, return the pinned ones of the same name that it may replace."""
        if old is None or old.provider(address) is not None or self.list_pins(address):
            return ()
        namesakes = (entry.address for entry in old.providers if entry.address.type == address.type)
        return tuple(filter(self.list_pins, namesakes))

    def find_foreign_hashes(self, entry: LockedProvider) -> dict[Hash, VersionHashes]:
        """Return the entry's hashes that are known to belong to another version."""
        if self.view_only:
            return self.without_view().find_foreign_hashes(entry)
        base_entries = ((side.get_previous_entry(entry.address), side.name) for side in self.sides)
        at_base = (
            VersionHashes.from_base(provider, name, entry.address)
            for provider, name in base_entries
            if provider is not None
        )
        records = (index.get(entry.address, ()) for index in (self.history, self.cached_releases, self.in_run))
        return find_other_version_hashes(entry, (*at_base, *chain.from_iterable(records)))

    def _find_removed_foreign_hashes(self, change: EntryChange, entry: LockedProvider) -> dict[Hash, VersionHashes]:
        """Return hashes removed without a version change that the base's history locked for another version."""
        if not change.same_version:
            return {}
        others = [record for record in self.history.get(entry.address, ()) if record.version != entry.version]
        return {hash_: record for record in others for hash_ in change.removed & record.hashes}

    def find_previously_locked(self, entry: LockedProvider) -> frozenset[Hash]:
        """Return the hashes that the base's history locked for the entry's version."""
        hash_sets = (record.hashes for record in self.history.get(entry.address, ()) if record.version == entry.version)
        return frozenset[Hash]().union(*hash_sets)

    def find_added_hashes(self, entry: LockedProvider) -> frozenset[Hash]:
        """Return the entry's hashes that no side has."""
        return entry.hash_set - self._collect_base_hashes(entry.address) if self.can_compare else frozenset()

    def find_removed_hashes(self, entry: LockedProvider) -> frozenset[Hash]:
        """Return the hashes that every side locks for the same version and the entry lacks."""
        base_entries = [side.get_entry(entry.address) for side in filter_comparable_sides(self.sides)]
        hash_sets = [
            provider.hash_set for provider in base_entries if provider is not None and provider.version == entry.version
        ]
        return (
            frozenset.intersection(*hash_sets) - entry.hash_set
            if hash_sets and len(hash_sets) == len(base_entries)
            else frozenset()
        )

    def with_audits(self, audits: Iterable[Audit]) -> ReviewContext:
        """Return a copy with each audit attached to the sides that lock its version."""
        all_audits = tuple(audits)
        by_release = {(audit.address, audit.version): audit for audit in all_audits}
        sides = (
            replace(
                side,
                audits=tuple(
                    by_release[entry.address, entry.version]
                    for entry in (side.lock_file.providers if side.lock_file is not None else ())
                    if (entry.address, entry.version) in by_release
                ),
            )
            for side in self.sides
        )
        proposed = None if self.proposed is None else self.proposed.with_audits(all_audits)
        return replace(self, sides=tuple(sides), proposed=proposed)

    def with_committed(self, committed: ReviewContext, data: bytes) -> ReviewContext:
        """Attach the context of HEAD. Without a base, also show how the lock file's `data` differs from HEAD."""
        modified = all(side.lock_file is not None and side.lock_file.data != data for side in committed.sides)
        if self.has_base or not modified:
            return replace(self, committed=committed)
        return replace(self, committed=committed, sides=committed.sides, history=committed.history, view_only=True)

    def without_view(self) -> ReviewContext:
        """Return the context without the view of uncommitted changes."""
        return replace(self, sides=(), history=EMPTY_VERSION_INDEX, view_only=False) if self.view_only else self

    def with_run(self, in_run: VersionIndex) -> ReviewContext:
        """Return a copy with `in_run` set, including in the proposed context."""
        proposed = None if self.proposed is None else self.proposed.with_run(in_run)
        return replace(self, in_run=in_run, proposed=proposed)

    def with_audits_from(self, other: ReviewContext) -> ReviewContext:
        return self.with_audits(audit for side in other.sides for audit in side.audits)

    def _collect_base_hashes(self, address: ProviderAddress) -> frozenset[Hash]:
        entries = (side.get_entry(address) for side in self.sides)
        return frozenset(hash_ for entry in entries if entry is not None for hash_ in entry.hash_set)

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


def _is_unchanged_since(side: BaseSide, entry: LockedProvider) -> bool:
    earlier = None if side.unreadable or entry.address in side.moved else side.get_entry(entry.address)
    return (
        earlier is not None
        and (earlier.version, earlier.constraints) == (entry.version, entry.constraints)
        and [hash_.hash for hash_ in earlier.hashes] == [hash_.hash for hash_ in entry.hashes]
    )


def build_evidence(applied_policy: AppliedPolicy, platforms: frozenset[Platform]) -> Evidence:
    return Evidence(
        applied_policy.audit,
        platforms,
        raw_audit=applied_policy.before_policy,
        trusted_mirrors={source: str(rule) for source, rule in applied_policy.trusted_mirrors.items()},
        unqueried_mirrors=applied_policy.unasked_mirrors,
        trusted_keys={fingerprint: str(rule) for fingerprint, rule in applied_policy.trusted_keys.items()},
    )
