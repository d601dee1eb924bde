"""Text summaries of the backfill steps."""

from collections.abc import Iterator
from typing import Final

from lockwarden.cli.registry.backfill_progress import format_backfill_duration
from lockwarden.core.extras.backfill.apply import ApplyResult
from lockwarden.core.extras.backfill.metadata.journal_lines import State
from lockwarden.core.extras.backfill.metadata.plan import FillCounts, Plan
from lockwarden.core.extras.backfill.runner import BackfillProgress
from lockwarden.core.values.text.amounts import format_count, format_size

_MAX_LISTED: Final = 20
_LIMIT_OPTIONS: Final = {"packages": "--max-packages", "bytes": "--max-bytes", "time": "--max-seconds"}


def format_plan_summary(plan: Plan) -> Iterator[str]:
    counts = plan.counts
    yield (
        f"Plan: {format_count(counts.files, 'file')}, {format_count(counts.versions, 'version')}, "
        f"{format_count(counts.targets, 'target')}: {counts.filled:,} with h1 and size, "
        f"{counts.half_filled:,} missing one of the two, {counts.unfilled:,} missing both"
    )
    yield f"  {_format_coverage(counts)}"
    size = f", at least {format_size(plan.known_bytes)}" if plan.known_bytes else ""
    estimate = f", about {format_size(plan.estimated_bytes)} in total" if plan.estimated_bytes else ""
    yield f"  to fetch: {format_count(len(plan.packages), 'package')}{size}{estimate}"
    yield from (
        f"  from {host}: {format_count(number, 'package')}" for host, number in [*plan.hosts.items()][:_MAX_LISTED]
    )
    if len(plan.hosts) > _MAX_LISTED:
        yield f"  and from {format_count(len(plan.hosts) - _MAX_LISTED, 'more host')}"
    for state, number in plan.settled.items():
        yield f"  already recorded as {state} in the journal: {format_count(number, 'package')}"
    for reason, number in plan.skipped.items():
        yield f"  skipped because {reason}: {format_count(number, 'target')}"
    if plan.in_other_shards:
        yield f"  in other shards: {format_count(plan.in_other_shards, 'package')}"


def _format_coverage(counts: FillCounts) -> str:
    return (
        f"versions: {counts.filled_versions:,} complete (h1 and size for every platform), "
        f"{counts.partial_versions:,} partly complete, {counts.unfilled_versions:,} with no h1 or size"
    )


def format_run_summary(progress: BackfillProgress) -> Iterator[str]:
    states = ", ".join(f"{progress.states[outcome]:,} {outcome}" for outcome in State if progress.states[outcome])
    yield (
        f"Run: {progress.finished_count:,} of {format_count(len(progress.plan.packages), 'package')} in"
        f" {format_backfill_duration(progress.elapsed_seconds)}, "
        f"{format_size(progress.received_bytes)}, {progress.rate:.1f} per second" + (f": {states}" if states else "")
    )
    for state, reason in progress.first_reasons.items():
        if state is not State.DONE:
            more = f" (and {progress.states[state] - 1:,} more)" if progress.states[state] > 1 else ""
            yield f"  {state}: {reason}{more}"
    if progress.exhausted_budget:
        yield f"  stopped at the `{_LIMIT_OPTIONS[progress.exhausted_budget]}` limit. Run again to continue."


def format_apply_summary(applied: ApplyResult, counts: FillCounts, *, dry_run: bool) -> Iterator[str]:
    would = "would be " if dry_run else ""
    yield (
        f"Apply: {format_count(applied.targets, 'target')} {would}updated in "
        f"{format_count(len(applied.updated_files), 'file')}"
    )
    yield from (f"  {path}" for path in applied.updated_files[:_MAX_LISTED])
    if len(applied.updated_files) > _MAX_LISTED:
        yield f"  and {format_count(len(applied.updated_files) - _MAX_LISTED, 'more file')}"
    yield from (f"  conflict: {conflict}" for conflict in applied.conflicts)
    if applied.withheld:
        yield (
            "  skipped by `--whole-versions` because another platform of the same version lacks an h1 or "
            f"size: {format_count(applied.withheld, 'target')}"
        )
    if not dry_run:
        yield f"  after the update, {_format_coverage(counts)}"
