"""Find the releases that may vouch for a side's signer, if the other side's release does not."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.batch import collect_audits, index_by_release
from lockwarden.core.audit.plan import open_runners, plan_audit
from lockwarden.core.audit.release_scope.previous_versions import plan_signer_audit
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import EventCallback, ignore_event
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.precedents import Precedents, Release, identify_release, select_other_entries
from lockwarden.core.review.gate.merged_signers import find_signer_doubts
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.baseline.exempt_roots import SignerQuestion
from lockwarden.core.workspace.baseline.locked_releases import list_locked_releases
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.git.reviewed_tips import list_reviewed_tips


def add_accepted_releases(
    reviews: Sequence[Review], conflicts: Iterable[ConflictedLockFile], finder: ContextFinder
) -> list[Review]:
    """Return the sides' reviews with their `accepted` releases, which have no audits yet. Blocks."""
    merge_bases = {conflict.path: conflict.base for conflict in conflicts}
    sides: defaultdict[tuple[str, ProviderAddress], list[ProviderReview]] = defaultdict(list)
    for review in reviews:
        for provider in review.providers:
            sides[review.lock_file.path, provider.address].append(provider)

    results = []
    for review in reviews:
        path, accepted = review.lock_file.path, {}
        for provider in review.providers:
            entry = provider.entry
            discarded = [side for side in sides[path, entry.address] if side.entry.version != entry.version]
            # Nearly every conflict is between two releases with one signer, and needs no further request.
            if discarded and any(find_signer_doubts(provider, discarded, review.context, Precedents())):
                accepted[entry.address] = _find(entry, discarded[0].entry, review, merge_bases[path], finder)
        results.append(replace(review, accepted=accepted))
    return results


def _find(
    entry: LockedProvider, discarded: LockedProvider, review: Review, merge_base: LockFile | None, finder: ContextFinder
) -> Precedents:
    """Only a long-lived branch has reviewed its lock files. Both sides have accepted the merge base's entry."""
    locked = _list_reviewed(entry.address, review, finder)
    return Precedents(
        others=select_other_entries(entry, discarded, locked),
        stand_in=None if merge_base is None else merge_base.provider(entry.address),
    )


def _list_reviewed(
    address: ProviderAddress, review: Review, finder: ContextFinder
) -> Mapping[Version, Sequence[LockedProvider]]:
    """Return the long-lived branches' entries for a provider, or none if Git cannot say."""
    path, context = Path(review.lock_file.path), review.context
    question = SignerQuestion(
        address=address, policy=context.policy, today=context.today, lock_file=resolve_parent(path)
    )
    with suppress(GitError, ToolError):
        baseline = finder.history.find_baselines(path, HEAD)[-1]
        tips = list_reviewed_tips(baseline.repository)
        return list_locked_releases(question, baseline, tips, finder.second_reader)
    return {}


async def audit_accepted_releases(
    reviews: Sequence[Review], options: AuditOptions, runtime: Runtime, report: EventCallback
) -> list[Review]:
    """Read the signatures of the `accepted` releases from each root's own sources. No package is downloaded."""
    if not any(review.accepted for review in reviews):
        return list(reviews)

    # By identity, because the sides of a conflict share a path.
    by_file = {id(review.lock_file): review for review in reviews}
    groups = plan_audit([(review.lock_file, review.context) for review in reviews], options, runtime)
    async with open_runners(groups, options, report) as runners:
        for group, runner in runners:
            members = [by_file[id(lock_file)] for lock_file, _ in group.files]
            audits = collect_audits(*members)
            missing = sorted(_list_releases(members) - audits.keys(), key=str)
            fetched = await runner.audit(
                [plan_signer_audit(release) for release in missing],
                specs=group.sources,
                platforms=PlatformChoice(requested=frozenset()),
                settings=group.settings,
                report=ignore_event,
            )
            audits |= index_by_release(fetched)
            by_file |= {id(review.lock_file): _with_audits(review, audits) for review in members}
    return [by_file[id(review.lock_file)] for review in reviews]


def _list_releases(reviews: Iterable[Review]) -> set[Release]:
    found = (precedents for review in reviews for precedents in review.accepted.values())
    entries = (entry for precedents in found for entry in (*precedents.others, precedents.stand_in))
    return {identify_release(entry) for entry in entries if entry is not None}


def _with_audits(review: Review, audits: Mapping[Release, Audit]) -> Review:
    accepted = {address: precedents.with_audits(audits) for address, precedents in review.accepted.items()}
    return replace(review, accepted=accepted)
