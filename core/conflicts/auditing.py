"""Audit the sides of conflicted lock files."""

from collections import defaultdict
from collections.abc import Sequence
from functools import reduce

from msgspec.structs import replace

from lockwarden.core.audit.batch import audit_files, collect_audits
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.evidence.events import EventCallback
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.repair_rules import find_h1_platforms
from lockwarden.core.review.review import Review
from lockwarden.core.values import Platform, ProviderAddress
from lockwarden.core.workspace.lock_files import LoadedLockFile


async def audit_sides(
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
