"""Plan the repair of one entry, and complete it once the selected release has been audited."""

from collections.abc import Iterator
from collections.abc import Set as AbstractSet

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.requested_platforms import get_explicit_platforms, resolve_platforms
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.evidence.source_answers import Outcome
from lockwarden.core.fix.model import EntryFix, FixIncompleteError, FixRefusedError, FixTarget, Upgrade
from lockwarden.core.fix.releases import Releases
from lockwarden.core.fix.tampering import REVIEW_HINT, TamperingGuard
from lockwarden.core.fix.versions import select_version
from lockwarden.core.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.reports.model.incomplete_sources import iter_open_requests
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_rules import (
    FIXED_BY_HASHES,
    FIXED_BY_VERSION,
    find_h1_platforms,
    find_unfixable_error,
)
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Client, Hash, Platform, ProblemCode, ProviderAddress
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.platforms import current_platform


class EntryPlan(Struct, frozen=True, kw_only=True):
    draft: LockedProvider
    """The selected version and constraints, with the hashes that are kept."""
    platforms: PlatformChoice
    required_platforms: frozenset[Platform]
    removed: dict[Hash, str]
    previous: ProviderReview | None = None
    """The review of the release that the old hashes belong to."""


async def plan_entry(
    address: ProviderAddress,
    target: FixTarget,
    choice: PlatformChoice,
    releases: Releases,
    guard: TamperingGuard,
    upgrade: Upgrade | None,
) -> EntryPlan:
    """Select the version, the platforms and the hashes to remove. Raises FixRefusedError."""
    version, constraints = await select_version(address, target, releases, upgrade)
    draft = LockedProvider(address=address, version=version, constraints=constraints, hashes=(), line=0)
    removed: dict[Hash, str] = {}
    previous = None
    if entry := target.lock_file.provider(address):
        provider = releases.review(entry, target.context, choice.requested)
        _reject_errors(provider, FIXED_BY_HASHES if version == entry.version else FIXED_BY_VERSION, is_locked=True)
        previous = await guard.identify_release(provider, target)
        removed = {row.hash: _explain_removal(row, entry, previous.entry) for row in provider.rows if row.is_blocking}
        if version == entry.version:
            draft = replace(draft, hashes=tuple(locked for locked in entry.hashes if locked.hash not in removed))
        elif any(row.verdict is Verdict.UNCHECKED for row in provider.rows):
            # Moving on would discard hashes that might show tampering.
            _require_responses(provider)
            if _count_unknown_h1(provider):
                _reject_withheld(provider)
    inherited: frozenset[Platform] = frozenset()
    if previous is None or not previous.entry.protects:
        siblings = (releases.review(other, target.context, choice.requested) for other in target.lock_file.providers)
        if choice.explain and (platform_sets := list(filter(None, map(find_h1_platforms, siblings)))):
            inherited = frozenset.intersection(*platform_sets)
    elif previous.entry.version != version or not draft.protects:
        inherited = find_h1_platforms(previous)
    return EntryPlan(
        draft=draft,
        platforms=replace(choice, requested=choice.requested | inherited),
        required_platforms=get_explicit_platforms(choice, current_platform()) - target.context.policy.platforms,
        removed=removed,
        previous=previous,
    )


def _explain_removal(row: HashRow, entry: LockedProvider, owner: LockedProvider) -> str:
    if owner.version != entry.version and row.hash in owner.hash_set:
        return f"belongs to version {owner.version}"
    return f"{row.verdict}: {row.reasons[0].text}"


def _review_draft(plan: EntryPlan, target: FixTarget, releases: Releases) -> tuple[ProviderReview, list[HashRow]]:
    """Return the draft's review and the hashes to add. An entry that already covers its platforms gets none."""
    platforms = resolve_platforms(plan.platforms, releases.get_audit(plan.draft))
    provider = releases.review(plan.draft, target.context, platforms)
    rows = [row for row, _ in provider.suggested if not row.locked]
    needed = provider.has_failed or any(row.hash.scheme == H1 and row.platforms & platforms for row in rows)
    return provider, rows if needed else []


def needs_all_platforms(plan: EntryPlan, target: FixTarget, releases: Releases) -> bool:
    """Return whether the client would record an `h1` whose package has not been hashed yet."""
    return any(row.hash.scheme == H1 and not row.computed for row in _review_draft(plan, target, releases)[1])


def complete_entry(plan: EntryPlan, target: FixTarget, releases: Releases, guard: TamperingGuard) -> EntryFix | None:
    """Add the authenticated hashes. Return None if nothing changes. Raises FixRefusedError."""
    draft, previous = plan.draft, plan.previous
    provider, rows = _review_draft(plan, target, releases)
    before = target.lock_file.provider(draft.address)
    _reject_errors(provider, FIXED_BY_HASHES, is_locked=before is not None and before.version == draft.version)
    added = [LockedHash(hash=row.hash, line=0) for row in rows if row.computed or row.hash.scheme != H1]
    after = replace(draft, hashes=(*draft.hashes, *added))
    completed = releases.review(after, target.context)
    covered = find_h1_platforms(completed)
    is_new = previous is None or previous.entry.version != draft.version or not draft.protects
    if is_new:
        _require_responses(provider)
        guard.check_new_release(draft, previous.entry if previous else None, target)
    if plan.platforms.requested - covered:
        _reject_withheld(provider)
    required = plan.required_platforms if covered or not is_new else plan.platforms.requested
    if missing := ", ".join(sorted(map(str, required - covered))):
        _require_responses(provider)
        raise FixRefusedError(f"version {draft.version} has no verified package for {missing}")
    if before and not added and not plan.removed and before.constraints == after.constraints:
        return None
    notes = tuple(_describe_lost_platforms(previous, completed)) if previous and is_new else ()
    replaces = None if before else _find_superseded_entry(draft.address, target, releases)
    return EntryFix(before=before, after=after, removed=plan.removed, notes=notes, replaces=replaces)


def _find_superseded_entry(address: ProviderAddress, target: FixTarget, releases: Releases) -> ProviderAddress | None:
    """Return the entry that `tofu init` would drop when it adds `address`, unless that entry needs attention."""
    required = target.requirements.group_by_provider(target.client)
    if target.client is Client.OPENTOFU and target.requirements.is_complete:
        for old in map(target.lock_file.provider, iter_equivalent_addresses(address)):
            if old and old.address not in required:
                rows = releases.review(old, target.context).rows
                return old.address if all(row.verdict is Verdict.CONFIRMED for row in rows if row.locked) else None
    return None


def _describe_lost_platforms(previous: ProviderReview, completed: ProviderReview) -> Iterator[str]:
    covered = find_h1_platforms(completed)
    if _has_zh(previous.entry) and not _has_zh(completed.entry):
        yield (
            "the provider now has only h1 hashes and no zh hashes, so `init` will work only on "
            f"{', '.join(sorted(map(str, covered)))}. Lock your other platforms too, or lock from the origin "
            "registry to get its zh hashes"
        )
    for platform in sorted(find_h1_platforms(previous) - covered):
        yield (
            f"{platform} is no longer locked, because version {completed.entry.version} has no verified package for it"
        )
    if _count_unknown_h1(previous):
        yield (
            "some old h1 hashes could not be matched to a platform, so they may have no replacement. Check "
            "that all your platforms are still locked"
        )


def _has_zh(entry: LockedProvider) -> bool:
    return any(hash_.scheme == ZH for hash_ in entry.hash_set)


def _count_unknown_h1(provider: ProviderReview) -> int:
    return sum(row.locked and row.hash.scheme == H1 and not row.platforms for row in provider.rows)


def _reject_errors(provider: ProviderReview, fixable: AbstractSet[ProblemCode], *, is_locked: bool) -> None:
    if error := find_unfixable_error(provider, fixable):
        # The TUI can only show a version that is in the lock file.
        hint = (
            REVIEW_HINT
            if is_locked
            else error.hint or "to skip this version, exclude it with `!=` in the provider's `version` constraint"
        )
        raise FixRefusedError(f"version {provider.entry.version} needs a manual review ({error.message})", hint=hint)


def _reject_withheld(provider: ProviderReview) -> None:
    for row in provider.rows:
        if row.withheld and row.computed and row.restriction:
            raise FixRefusedError(row.restriction.reason, hint=row.restriction.hint)


def _require_responses(provider: ProviderReview) -> None:
    results = provider.audit.source_answers if provider.audit else ()
    outcomes = {result.outcome for result in results}
    outcomes |= {package.outcome for result in results for package in result.packages}
    if outcomes & {Outcome.NO_ANSWER, Outcome.NOT_ASKED}:
        reason = next(
            (request.text for request in iter_open_requests(provider)), "a registry or mirror could not be checked"
        )
        raise FixIncompleteError(f"version {provider.entry.version} could not be verified ({reason})")
