"""Find what a new bundle would lack, and whether it may then replace the existing one."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.audit.batch import collect_audits
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.commands.bundle.history import replay_recorded_releases
from lockwarden.core.commands.bundle.saving import has_content
from lockwarden.core.commands.check.check_run import StepRunner
from lockwarden.core.commands.steps import Stopped
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.outages.failed_requests import FailedRequest, classify_failed_requests, may_show_outage
from lockwarden.core.review.outages.lost_providers import Loss, find_unrecordable_losses, may_show_loss
from lockwarden.core.values import Hash, ProviderAddress
from lockwarden.core.values.causes import is_outage

RETRY_HINT: Final = "run the command again when the sources are available"


class Gaps(Struct, frozen=True, kw_only=True):
    outages: Sequence[FailedRequest]
    lasting_failures: Sequence[FailedRequest]
    incomplete: Sequence[Audit]
    losses: Sequence[Loss]
    """The packages that worked in the existing bundle."""


def find_gaps(result: RunResult, output: str, options: AuditOptions, runtime: Runtime, run_step: StepRunner) -> Gaps:
    incomplete = _list_incomplete_audits(result)
    earlier = _replay_existing_bundle(result, output, options, runtime, run_step)
    failures = classify_failed_requests(
        list_audits(result), earlier=earlier, pinned=set(_iter_pinned_providers(result))
    )
    # A mirror may drop the base's versions once they are replaced, so only locked versions count as losses.
    locked = [audit for review in result.reviews for audit in collect_audits(review).values()]
    losses = find_unrecordable_losses(locked, earlier, _find_unmatched_hashes(result), incomplete)
    return Gaps(outages=failures.outages, lasting_failures=failures.lasting, incomplete=incomplete, losses=losses)


def check_gaps(gaps: Gaps, output: str) -> Stopped | None:
    """Keep an existing bundle that is better than the new one."""
    # An expired password must not invite the user to discard a good bundle.
    lacks_access = any(is_outage(request.cause.code, request.cause.status) for request in gaps.outages)
    if gaps.losses and not lacks_access:
        return _refuse_losses(output, gaps.losses)
    if gaps.outages and has_content(Path(output)):
        return Stopped(
            ExitCode.INCOMPLETE,
            f"{output} was not replaced, because the new bundle would be incomplete",
            hint=f"{RETRY_HINT}. If a failure is permanent, move the old bundle away first",
        )
    return None


def list_audits(result: RunResult) -> list[Audit]:
    """Include the base's versions, whose signers an offline check with `--base` compares."""
    audits: list[Audit] = []
    for review in result.reviews:
        audits += collect_audits(review).values()
        audits += review.context.change.audits
    return audits


def _list_incomplete_audits(result: RunResult) -> list[Audit]:
    """The exit code cannot show whether evidence is missing, because any finding takes precedence."""
    providers = (provider for review in result.reviews for provider in review.providers)
    return [provider.audit for provider in providers if provider.incomplete and provider.audit is not None]


def _replay_existing_bundle(
    result: RunResult, output: str, options: AuditOptions, runtime: Runtime, run_step: StepRunner
) -> list[Audit]:
    """Return the audits in the file that would be replaced. A run in which nothing is missing does not need them."""
    has_failures = any(may_show_outage(audit) or may_show_loss(audit) for audit in list_audits(result))
    needs_history = has_failures or bool(_list_incomplete_audits(result) or _find_unmatched_hashes(result))
    if not needs_history or not has_content(Path(output)):
        return []
    return run_step(partial(replay_recorded_releases, output, result.reviews, options), runtime)


def _find_unmatched_hashes(result: RunResult) -> set[Hash]:
    """Return the locked hashes that no source reports."""
    unmatched: set[Hash] = set()
    for review in result.reviews:
        for provider in review.providers:
            if provider.audit is not None:
                unmatched |= provider.entry.hash_set.difference(provider.audit.observations)
    return unmatched


def _refuse_losses(output: str, losses: Iterable[Loss]) -> Stopped:
    by_source: defaultdict[str, list[str]] = defaultdict(list)
    for loss in losses:
        by_source[loss.source].append(f"{loss.address.namespace}/{loss.address.type} {loss.version}")
    releases = "; ".join(f"{', '.join(names)} on {source}" for source, names in by_source.items())
    return Stopped(
        ExitCode.INCOMPLETE,
        f"{output} was not replaced, because providers that worked in it have lost packages: {releases}",
        hint=f"{RETRY_HINT}, with the same sources as before. To accept the loss, move {output} away first",
    )


def _iter_pinned_providers(result: RunResult) -> Iterator[ProviderAddress]:
    """A pin for `*/*/*` does not show that a particular host is a registry."""
    for review in result.reviews:
        for entry in review.lock_file.entries:
            keys = review.context.policy.keys_for(entry.address)
            if any(pattern.hostname == entry.address.hostname.ascii for key in keys for pattern in key.providers):
                yield entry.address
