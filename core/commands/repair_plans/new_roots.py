"""Give a new lock file the platforms that the repository's other roots lock. See rule 8 in `entries/planning.py`."""

from collections.abc import Iterable
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.replacements.release_evidence import EvidenceCollector
from lockwarden.core.authentication.evidence.open_requests import find_temporary_failure
from lockwarden.core.commands.repair_plans.entries.planning import add_optional_platforms
from lockwarden.core.commands.repair_plans.jobs import FixJob
from lockwarden.core.commands.repair_plans.model import EntryPlan
from lockwarden.core.commands.repair_plans.releases import AuditRequest
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.repairs.outgoing_entries import count_unknown_h1, find_outgoing_h1_platforms
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Platform, ProviderAddress
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.platform_samples import sample_entries


async def follow_other_roots(job: FixJob, collector: EvidenceCollector, finder: ContextFinder) -> list[EntryPlan]:
    """Return the job's plans with the added platforms."""
    target = job.target
    new = [plan for plan in job.plans if plan.follows_other_entries and plan.previous is None]
    if target.lock_file.providers or not new:
        return job.plans

    files = collector.open_files(Path(target.lock_file.path)).working_tree
    entries = sample_entries(files, [plan.draft for plan in new], finder)
    planned = frozenset.intersection(*(plan.platforms.requested for plan in new))
    common, failed = await _find_common_platforms(entries, planned, job)
    warnings = () if common is not None or not failed else (_describe_failure(failed[0]),)

    def follow(plan: EntryPlan) -> EntryPlan:
        plan = replace(plan, warnings=(*plan.warnings, *warnings))
        return add_optional_platforms(plan, common or frozenset(), target)

    return [follow(plan) if plan in new else plan for plan in job.plans]


async def _find_common_platforms(
    entries: Iterable[LockedProvider], planned: frozenset[Platform], job: FixJob
) -> tuple[frozenset[Platform] | None, list[ProviderAddress]]:
    """Return None if no entry was identified. Also return the providers for which a request has failed."""
    common: frozenset[Platform] | None = None
    failed: list[ProviderAddress] = []
    for entry in entries:
        # A search that misses one package downloads all the others.
        if entry.address in failed:
            continue
        review = await _identify_platforms(entry, job)
        if count_unknown_h1(review) and find_temporary_failure(review.audit):
            failed.append(entry.address)
        # The hashes of a withdrawn release match no platform.
        elif platforms := find_outgoing_h1_platforms(review):
            common = platforms if common is None else common & platforms
        # Nothing is left to add, and another entry could only remove platforms.
        if common is not None and common <= planned:
            break
    return common, failed


async def _identify_platforms(entry: LockedProvider, job: FixJob) -> ProviderReview:
    """The metadata and the cache are often enough, so download only if they are not."""
    await job.releases.audit([AuditRequest.for_cached(entry)])
    if count_unknown_h1(job.releases.review(entry, job.target.context)):
        await job.releases.audit([AuditRequest(entry)])
    return job.releases.review(entry, job.target.context)


def _describe_failure(address: ProviderAddress) -> str:
    return (
        f"the platforms of the other roots were not added, because a request for {address} failed. "
        "To add one, run `lockwarden lock --platform OS_ARCH` in this root"
    )
