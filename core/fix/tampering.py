"""Tell a damaged entry, which can be repaired, from a release that changed after it was locked."""

from collections.abc import Collection, Iterable
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.batch import LockedRelease
from lockwarden.core.audit.release_history import CachedReleaseHistory
from lockwarden.core.cache.releases import CachedRelease
from lockwarden.core.evidence.source_answers import Outcome
from lockwarden.core.fix.hints import suggest_key_review
from lockwarden.core.fix.model import EntryPlan, FixRefusedError, FixTarget
from lockwarden.core.fix.releases import AuditRequest, Releases
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.policy.model import combine_policies
from lockwarden.core.review.broken_releases import list_release_faults, list_revoked_signers
from lockwarden.core.review.changes.other_versions import collect_origin_hashes, collect_origin_signers
from lockwarden.core.review.changes.signer_rules import is_official_build, is_unsigned, list_signers
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_rules import (
    find_missing_witness,
    find_replaced_platforms,
    find_suspect_hashes,
    find_unmatched_package,
    may_be_unmirrored,
)
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.remedies import REVIEW_HINT
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.baseline.history import HistoryCache
from lockwarden.core.workspace.context_finder import ContextFinder

_MAX_OTHER_VERSIONS: Final = 20
"""How many versions are searched for the hashes of an entry whose version was edited."""


class TamperingGuard:
    """Compares releases with the lock files, their Git history and the releases that earlier runs saw."""

    def __init__(
        self,
        releases: Releases,
        finder: ContextFinder,
        history: CachedReleaseHistory | None,
        replaced: dict[LockedRelease, str],
    ) -> None:
        """`replaced` maps suspect releases to the lock file that shows it. All guards of a run share it."""
        self._releases = releases
        self._finder = finder
        self._history = history
        self._replaced = replaced
        self._commits = HistoryCache()
        self._swapped: dict[ProviderAddress, FixRefusedError] = {}
        self._states: dict[LockedRelease, tuple[CachedRelease, ...]] = {}

    async def check_and_identify_release(self, provider: ProviderReview, target: FixTarget) -> ProviderReview:
        """Return the entry's review against the version that its hashes belong to, which is usually its own.

        Raises FixRefusedError if the release may have been replaced or signed by another key.
        """
        entry, suspects = provider.entry, find_suspect_hashes(provider)
        self._check_same_signer(entry, target)
        if not suspects or not self._releases.get_audit(entry).observations:
            return provider
        self._check_witnesses(provider, target)
        was_published = any(state.hashes & suspects for state in self._list_states(entry))
        if was_published and not may_be_unmirrored(provider):
            self._replaced[entry.address, entry.version] = target.lock_file.path
            message = (
                f"version {entry.version} seems to have been republished. A locked hash matched the "
                "published release in an earlier run, but no longer does"
            )
            raise FixRefusedError(message, hint=REVIEW_HINT)
        # `providers lock` adds a replacement's hashes next to the old ones, so only the history shows the gap.
        committed = self._list_committed_entries(provider, target)
        unlocked = find_replaced_platforms(provider, entry.hash_set)
        replaced = unlocked.union(
            *(find_replaced_platforms(provider, past.hash_set) for past in committed if past.version == entry.version)
        )
        if not replaced:
            return provider
        if not unlocked or not any(row.verdict is Verdict.CONFIRMED and row.platforms for row in provider.rows):
            known = [past.version for past in committed]
            known += [record.version for record in target.context.find_foreign_hashes(entry).values()]
            if owner := await self._find_owner(provider, target, known):
                return owner
        self._replaced[entry.address, entry.version] = target.lock_file.path
        names = sorted(map(str, replaced))
        raise FixRefusedError(
            f"version {entry.version} may have been republished with a different package for "
            f"{', '.join(names) if len(names) <= 3 else f'up to {len(names)} platforms'}",
            hint="removing the mismatched hashes could hide tampering, so " + REVIEW_HINT,
        )

    def _check_witnesses(self, provider: ProviderReview, target: FixTarget) -> None:
        audit = self._releases.get_audit(provider.entry)
        policies = (context.apply_policy_to(audit) for context in target.context.per_policy)
        trusted = {source for policy in policies for source in policy.trusted_mirrors}
        if source := find_missing_witness(provider, trusted):
            raise FixRefusedError(
                f"a hash of version {provider.entry.version} may belong to a package on {source}, which responded "
                "“not found”",
                hint=f"make the release available on {source} again, or " + REVIEW_HINT,
            )

    def note_swapped_package(self, provider: ProviderReview, target: FixTarget) -> str:
        """Remember if a mirror may have swapped one of the entry's packages, and return the reason."""
        # A denial restricts every hash of the release, which would hide the mirror's restriction.
        policy = combine_policies(replace(layer, denials=()) for layer in target.context.policy.layers)
        review = self._releases.review(provider.entry, target.context.with_policy(policy))
        restriction = find_unmatched_package(review)
        if restriction is None:
            return ""
        self._swapped[provider.address] = FixRefusedError(
            f"the mirror may have swapped version {provider.entry.version} ({restriction.reason})",
            hint=restriction.hint,
        )
        return restriction.reason

    def check_new_release(self, plan: EntryPlan, target: FixTarget) -> list[str]:
        """Raise FixRefusedError if a release that is about to be locked was replaced. Return warnings.

        The gate compares the signers of two available releases. This method covers an old one that is gone or broken.
        """
        entry = plan.draft
        if path := self._replaced.get((entry.address, entry.version)):
            raise FixRefusedError(
                f"version {entry.version} may have been republished: it does not match the hashes in {path}",
                hint=f"review this provider's findings in {path} before you lock this version",
            )
        if entry.address in self._swapped and not self._is_at_origin(entry):
            raise self._swapped[entry.address]
        self._check_same_signer(entry, target)
        old = plan.previous.entry if plan.previous else None
        is_bump = old is not None and old.version != entry.version
        if old is None or not is_bump or target.context.policy.keys_for(entry.address):
            return []
        known = self._list_known_signers(old, entry)
        if self._is_at_origin(entry):
            signers = collect_origin_signers(self._releases.get_audit(entry))
            for old_signers in known:
                if old_signers.isdisjoint(signers):
                    raise _build_signer_error(entry, old_signers, signers, target, self._releases)
            if self._needs_no_warning(old, entry):
                return []
            if known:
                # CI does not have this cache, so it will warn about the signer.
                return [f"{old.version} had the same signer, but its signature can no longer be verified"]
        return [f"the signing keys of {old.version} and {entry.version} could not be compared"]

    def _list_known_signers(self, old: LockedProvider, new: LockedProvider) -> list[frozenset[str]]:
        """Return the signers of the old release that the gate cannot see: in earlier runs, and with a revoked key."""
        if old.address != new.address:
            return []  # An official build has another signer on each registry.
        audit = self._releases.get_audit(old)
        accepted = collect_origin_signers(audit)
        known = [state.signers for state in self._list_states(old)]
        if not accepted:
            known.append(list_revoked_signers(audit))
        return [signers for signers in known if signers and signers != accepted]

    def _needs_no_warning(self, old: LockedProvider, new: LockedProvider) -> bool:
        earlier, later = self._releases.get_audit(old), self._releases.get_audit(new)
        is_compared_by_gate = bool(list_signers(earlier))
        # The report warns about every release of a provider whose registry has no key.
        has_no_key = is_unsigned(earlier) and is_unsigned(later) and not list_release_faults(earlier)
        return is_compared_by_gate or has_no_key or is_official_build(later)

    def _is_at_origin(self, entry: LockedProvider) -> bool:
        origin = self._releases.get_audit(entry).origin
        return origin is not None and origin.outcome is Outcome.ANSWERED

    def _check_same_signer(self, entry: LockedProvider, target: FixTarget) -> None:
        audit = self._releases.get_audit(entry)
        if audit.origin is None or not audit.origin.lists or target.context.policy.keys_for(entry.address):
            return  # With pinned keys, the policy decides.
        signers = collect_origin_signers(audit)
        for state in self._list_states(entry):
            if state.signers and state.signers.isdisjoint(signers):
                raise _build_signer_error(entry, state.signers, signers, target, self._releases)

    def _list_states(self, entry: LockedProvider) -> tuple[CachedRelease, ...]:
        release = entry.address, entry.version
        if release not in self._states:
            self._states[release] = self._history.list_states(*release) if self._history else ()
        return self._states[release]

    def _list_committed_entries(self, provider: ProviderReview, target: FixTarget) -> list[LockedProvider]:
        path = Path(target.lock_file.path)
        try:
            if (repository := self._finder.find_repository(path)) is None:
                return []
            head = self._finder.resolve_baselines(path, repository, HEAD)[-1]
        except (GitError, ToolError):
            return []  # For example, there is no commit yet.
        history = self._commits.load(head, self._finder.second_reader)
        return list(history.find_entries(provider.address, find_suspect_hashes(provider)))

    async def _find_owner(
        self, provider: ProviderReview, target: FixTarget, known: Iterable[Version]
    ) -> ProviderReview | None:
        """Return the review against another version for which the sources confirm every rejected hash."""
        entry, suspects = provider.entry, find_suspect_hashes(provider)
        versions = await self._releases.list_versions(entry.address)
        position = sum(version >= entry.version for version in versions)
        nearest = [version for _, version in sorted(enumerate(versions), key=lambda pair: abs(pair[0] - position))]
        candidates = [version for version in dict.fromkeys((*known, *nearest)) if version != entry.version]
        has_zh = any(hash_.scheme == ZH for hash_ in suspects)
        # A zh can be looked up in a checksum list. An h1 takes downloads, so only the likeliest version is tried.
        for version in candidates[: _MAX_OTHER_VERSIONS if has_zh else 1]:
            hashes = tuple(locked for locked in entry.hashes if locked.hash in suspects)
            candidate = replace(entry, version=version, hashes=hashes)
            await self._releases.audit([AuditRequest.for_metadata(candidate)])
            if has_zh and suspects.isdisjoint(collect_origin_hashes(self._releases.get_audit(candidate))):
                continue
            await self._releases.audit([AuditRequest(candidate)])
            review = self._releases.review(candidate, target.context)
            if all(row.verdict is Verdict.CONFIRMED for row in review.rows if row.locked):
                return review
        return None


def _build_signer_error(
    entry: LockedProvider, old: Iterable[str], new: Collection[str], target: FixTarget, releases: Releases
) -> FixRefusedError:
    return FixRefusedError(
        f"the signing key changed. Version {entry.version} is signed by "
        f"{', '.join(sorted(new)) or 'no accepted key'} instead of {', '.join(sorted(old))}",
        hint=suggest_key_review(entry, new, target.context.policy, releases),
    )
