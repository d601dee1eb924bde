"""Find the releases that may vouch for a side's signer, if the other side's release does not."""

from collections import defaultdict
from collections.abc import Container, Iterable, Mapping, Sequence
from contextlib import suppress
from operator import attrgetter
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.batch import collect_audits, index_by_release
from lockwarden.core.audit.plan import open_runners, plan_audit
from lockwarden.core.audit.release_scope.previous_versions import plan_signer_audit
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.replacements.hash_search import Sources
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import EventCallback, ignore_event
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.precedents import Precedents, Release, identify_release, select_other_entries
from lockwarden.core.review.checks.accepted_signers import find_stand_in
from lockwarden.core.review.gate.merged_signers import find_signer_doubts
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.baseline.baselines import HEAD, Baseline
from lockwarden.core.workspace.baseline.exempt_roots import SignerQuestion
from lockwarden.core.workspace.baseline.locked_releases import PrecedentSearch, list_locked_releases
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.model import Commit
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.git.reviewed_tips import list_reviewed_tips


def add_accepted_releases(reviews: Sequence[Review], finder: ContextFinder) -> list[Review]:
    """Return the sides' reviews with their `accepted` releases, which have no audits yet. Blocks."""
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
                with suppress(GitError, ToolError):
                    accepted[entry.address] = _search_reviewed_tips(entry, discarded[0].entry, review, finder)
        results.append(replace(review, accepted=accepted))
    return results


def _search_reviewed_tips(
    entry: LockedProvider, discarded: LockedProvider, review: Review, finder: ContextFinder
) -> Precedents:
    """Return the releases that branches such as `origin/main` lock now or have locked before.

    The conflict's common ancestor is not used. In a rebase, it is a commit of the topic branch, and has had no review.
    """
    path, context = Path(review.lock_file.path), review.context
    baseline = finder.history.find_baselines(path, HEAD)[-1]
    tips = list_reviewed_tips(baseline.repository)
    question = SignerQuestion(
        address=entry.address, policy=context.policy, today=context.today, lock_file=resolve_parent(path)
    )
    locked = list_locked_releases(question, baseline, tips, finder.second_reader)

    searches = [
        PrecedentSearch(
            lock_file=review.lock_file,
            baseline=Baseline.at_commit(baseline.repository, Commit(id=tip, name=tip)),
            sides=(),
            policy=context.policy,
            today=context.today,
            histories=finder.history.caches.histories,
            second_reader=finder.second_reader,
        )
        for tip in tips
    ]
    restored = filter(None, (search.find_restored(entry, discarded) for search in searches))
    stand_ins = filter(None, (search.find_stand_in(discarded) for search in searches))
    return Precedents(
        own=discarded,
        others=select_other_entries(entry, discarded, locked),
        restored=next(restored, None),
        # A branch that lags behind may still lock a key that the others have left.
        stand_in=max(stand_ins, key=attrgetter("version"), default=None),
    )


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
            audits = await _audit_group(members, Sources(runner, group.sources, group.settings))
            by_file |= {id(review.lock_file): _with_audits(review, audits) for review in members}
    return [by_file[id(review.lock_file)] for review in reviews]


async def _audit_group(reviews: Sequence[Review], sources: Sources) -> Mapping[Release, Audit]:
    """A stand-in is audited only if it turns out to be needed, because it may be on a host that is long gone."""
    wanted = [(precedents, review.context) for review in reviews for precedents in review.accepted.values()]
    audits = collect_audits(*reviews)
    audits |= await _audit_missing((entry for precedents, _ in wanted for entry in precedents.locked), audits, sources)
    stand_ins = [find_stand_in(precedents.with_audits(audits), context) for precedents, context in wanted]
    return audits | await _audit_missing(filter(None, stand_ins), audits, sources)


async def _audit_missing(
    entries: Iterable[LockedProvider], known: Container[Release], sources: Sources
) -> dict[Release, Audit]:
    releases = dict.fromkeys(map(identify_release, entries))
    audits = await sources.runner.audit(
        [plan_signer_audit(release) for release in releases if release not in known],
        specs=sources.specs,
        platforms=PlatformChoice(requested=frozenset()),
        settings=sources.settings,
        report=ignore_event,
    )
    return index_by_release(audits)


def _with_audits(review: Review, audits: Mapping[Release, Audit]) -> Review:
    accepted = {address: precedents.with_audits(audits) for address, precedents in review.accepted.items()}
    return replace(review, accepted=accepted)
