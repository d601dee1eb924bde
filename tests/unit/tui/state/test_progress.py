"""Folding audit events into progress state."""

from collections.abc import Iterable

from fakes.lock_files import EDGE, RELAY, every_verdict

from lockwarden.core.authentication.evidence.events import (
    AuditEvent,
    AuditFinished,
    AuditPlanned,
    LookupStarted,
    PackageChecked,
    PackageProgress,
    ProviderAudited,
    RetryScheduled,
)
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.state.progress import WAITING, Phase, Progress, ReleaseEvent, fold_events

LINUX = Platform("linux", "amd64")
PLANNED = AuditPlanned(releases=((EDGE.address, EDGE.version), (RELAY.address, RELAY.version)))
STARTED = Progress(phase=Phase.RUNNING, states={EDGE.address: WAITING, RELAY.address: WAITING}, total=2)
LOOKUP = LookupStarted(address=EDGE.address, version=EDGE.version, source="direct")
RETRY = RetryScheduled(url="https://x/", stage=Stage.SUMS, attempt=1, delay=1.0, reason="503")
AUDITED = ProviderAudited(audit=next(audit for audit in every_verdict().audits if audit.address == EDGE.address))


def get_address(event: ReleaseEvent) -> ProviderAddress:
    return event.audit.address if isinstance(event, ProviderAudited) else event.address


def fold(progress: Progress, events: Iterable[AuditEvent]) -> Progress:
    return fold_events(progress, events, get_address)


def received(amount: int, total: int | None) -> PackageProgress:
    return PackageProgress(
        address=EDGE.address, version=EDGE.version, source="direct", platform=LINUX, received=amount, total=total
    )


def checked() -> PackageChecked:
    return PackageChecked(
        address=EDGE.address, version=EDGE.version, source="direct", platform=LINUX, outcome="answered"
    )


def test_providers_start_as_waiting() -> None:
    progress = STARTED

    assert (progress.total, progress.done, progress.running) == (2, 0, True)
    assert progress.get_provider(EDGE.address).summary == "waiting"
    assert progress.summary.startswith("0 of 2 ")


def test_provider_summary_tracks_activity() -> None:
    progress = fold(STARTED, [LOOKUP])
    assert progress.get_provider(EDGE.address).summary == "querying registry.opentofu.org"

    progress = fold(progress, [received(500, 1000)])
    assert progress.get_provider(EDGE.address).summary == "linux_amd64 50%"

    progress = fold(progress, [received(2000, 1000)])
    assert progress.get_provider(EDGE.address).summary == "linux_amd64 100%"

    progress = fold(progress, [received(2000, None)])
    assert progress.get_provider(EDGE.address).summary == "linux_amd64 2.0 kB"

    progress = fold(progress, [checked(), checked()])
    assert progress.get_provider(EDGE.address).summary == "2 packages inspected"
    assert progress.get_provider(RELAY.address).summary == "waiting"


def test_results_and_retries_are_counted() -> None:
    progress = fold(STARTED, [LOOKUP, RETRY, AUDITED])

    assert progress.done == 1
    assert progress.summary.startswith("1 of 2 ")
    assert progress.summary.endswith("1 retry")
    assert fold(progress, [RETRY]).summary.endswith("2 retries")


def test_per_client_plan_and_finish_events_are_ignored() -> None:
    assert fold(STARTED, [PLANNED, AuditFinished()]) == STARTED


def test_unplanned_events_are_tolerated() -> None:
    progress = fold(Progress(), [LOOKUP, received(1, 2), checked(), AUDITED])

    assert progress.done == 1
    assert Progress().summary.startswith("0 of 0 ")


def test_incremental_fold_equals_batch_fold() -> None:
    events: list[AuditEvent] = [PLANNED, LOOKUP, received(1, 2), RETRY, checked(), AUDITED, AuditFinished()]
    progress = Progress()
    for event in events:
        progress = fold(progress, [event])

    assert progress == fold(Progress(), events)


def test_one_cancelled_result_marks_the_audit_whatever_else_has_finished() -> None:
    cancelled = ProviderAudited(audit=AUDITED.audit, is_cancelled=True)
    assert not fold(STARTED, [AUDITED]).has_cancelled_release
    assert fold(STARTED, [cancelled]).has_cancelled_release
    # Another group of lock files reports the same release.
    assert fold(STARTED, [cancelled, AUDITED]).has_cancelled_release
