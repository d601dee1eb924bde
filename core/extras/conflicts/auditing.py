"""Audit the sides of conflicted lock files."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from functools import partial, reduce

from msgspec.structs import replace

from lockwarden.core.audit.batch import audit_files, collect_audits
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.replacements.release_evidence import EvidenceCollector, add_evidence
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.extras.conflicts.accepted_releases import add_accepted_releases, audit_accepted_releases
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.gate.new_packages import select_changed
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.repairs.repair_rules import find_h1_platforms
from lockwarden.core.review.replacements.model import NewPackages
from lockwarden.core.review.review import Review
from lockwarden.core.values import Platform, ProviderAddress
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile


async def audit_sides(
    sides: Sequence[LoadedLockFile], options: AuditOptions, runtime: Runtime, report: EventCallback
) -> RunResult:
    """Audit each side's releases, and collect the evidence about the packages and signers that a resolution may add."""
    finder = create_context_loader(options, runtime)
    sides = [_prepare_mirror_rules(side, finder, options, runtime) for side in sides]
    run = await _audit_platforms(sides, options, runtime, report)
    by_path = defaultdict(list)
    for review in run.reviews:
        by_path[review.lock_file.path].append(review)
    collector = EvidenceCollector(finder)
    reviews = await add_evidence(run.reviews, partial(_select_merged, by_path), collector, options, runtime, report)
    reviews = add_accepted_releases(reviews, finder)
    reviews = await audit_accepted_releases(reviews, options, runtime, report)
    files = (replace(file, review=review) for file, review in zip(run.files, reviews, strict=True))
    return replace(run, files=tuple(files))


def _prepare_mirror_rules(
    side: LoadedLockFile, finder: ContextFinder, options: AuditOptions, runtime: Runtime
) -> LoadedLockFile:
    """A resolution may add a mirror's package that no side locks, which a check then compares with the base."""
    if side.lock_file is None or not runtime.select_client(side.lock_file.client).may_imply_origin(options):
        return side
    return replace(side, context=finder.history.prepare_write(side.lock_file, side.context))


def _select_merged(
    sides_by_path: Mapping[str, Sequence[Review]], review: Review, provider: ProviderReview
) -> NewPackages:
    """Return what the merge adds to our side if this side's version is selected."""
    sides = sides_by_path[review.lock_file.path]
    entries = [entry for side in sides if (entry := side.lock_file.entry(provider.address))]
    hashes = {hash_ for entry in entries for hash_ in entry.hash_set}
    # The platforms of a discarded version get an `h1` of the selected one.
    if any(entry.version != provider.entry.version for entry in entries):
        hashes.update(row.hash for row in provider.rows if row.computed)
    return select_changed(hashes, provider, review.context, sides[0].lock_file.provider(provider.address), entries)


async def _audit_platforms(
    sides: Sequence[LoadedLockFile], options: AuditOptions, runtime: Runtime, report: EventCallback
) -> RunResult:
    """Audit each side's releases, including the platforms that only another side locks."""
    run = await audit_files(sides, options, runtime, report)
    locked: defaultdict[tuple[str, ProviderAddress], set[Platform]] = defaultdict(set)
    for review in run.reviews:
        for provider in review.providers:
            locked[review.lock_file.path, provider.address] |= find_h1_platforms(provider)
    partial_sides, platforms = [], set(options.platforms.requested)
    for side, review in zip(sides, run.reviews, strict=True):
        entries = []
        for provider in review.providers:
            wanted = locked[review.lock_file.path, provider.address]
            results = provider.audit.source_answers if provider.audit else ()
            published = {platform for result in results for platform in result.platforms or ()}
            checked = {package.platform for result in results for package in result.packages}
            if (wanted & published) - checked:
                entries.append(provider.entry)
                platforms |= wanted & published
        partial_sides.append(replace(side, lock_file=replace(review.lock_file, providers=tuple(entries), moved=())))
    if platforms == options.platforms.requested:
        return run
    options = replace(options, platforms=replace(options.platforms, requested=frozenset(platforms)))
    extended = await audit_files(partial_sides, options, runtime, report)
    files = []
    for file, review, extension in zip(run.files, run.reviews, extended.reviews, strict=True):
        files.append(replace(file, review=reduce(Review.with_audit, collect_audits(extension).values(), review)))
    return replace(run, files=tuple(files))
