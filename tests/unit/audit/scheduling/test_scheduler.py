"""Audit scheduling: platform selection, ordering, cancellation and timeouts."""

import asyncio
from collections.abc import Sequence

import pytest
from builders.audits import ADDRESS, DARWIN, LINUX, MIRROR, ORIGIN, VERSION, WINDOWS, h1, zh
from builders.sources import ScriptedRelease, ScriptedSource
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.scheduling.scheduler import AuditPlan, run_audit
from lockwarden.core.authentication.cosign.attestations import AttestationBundle
from lockwarden.core.authentication.evidence.events import (
    AuditEvent,
    AuditFinished,
    AuditPlanned,
    EventCallback,
    ProviderAudited,
)
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.system.budget import AuditLimits
from lockwarden.core.terraform.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

FREEBSD = Platform("freebsd", "amd64")
FOUR = {LINUX: "linux", DARWIN: "darwin", WINDOWS: "windows", FREEBSD: "freebsd"}
AUTO = PlatformChoice(requested=frozenset({LINUX}), explain=True)


def plan_release(*locked: Hash, address: ProviderAddress = ADDRESS) -> ReleasePlan:
    return ReleasePlan(address=address, version=VERSION, locked=frozenset(locked))


def run(*sources: ScriptedSource, locked: tuple[Hash, ...], platforms: PlatformChoice = AUTO) -> Audit:
    plan = AuditPlan(releases=(plan_release(*locked),), sources=sources, platforms=platforms)
    return asyncio.run(run_audit(plan, lambda event: None))[0]


def test_cached_package_is_tried_first_for_an_unexplained_hash() -> None:
    async def is_cached(archive: Hash) -> bool:
        return archive == zh("freebsd")

    def list_checked(**options) -> list[Platform]:
        claims = {platform: frozenset({zh(seed)}) for platform, seed in FOUR.items()}
        origin = ScriptedSource(ORIGIN, FOUR, claims=claims)
        plan = AuditPlan(releases=(plan_release(h1("freebsd")),), sources=(origin,), platforms=AUTO, **options)
        asyncio.run(run_audit(plan, lambda event: None))
        return origin.checked

    assert list_checked(is_cached=is_cached) == [LINUX, FREEBSD]
    assert list_checked()[:2] == [LINUX, DARWIN]


def test_auto_checks_only_requested_platform_if_sufficient() -> None:
    origin = ScriptedSource(ORIGIN, FOUR)
    run(origin, locked=(h1("linux"), zh("whatever")))
    assert origin.checked == [LINUX]


def test_auto_stops_once_every_h1_is_explained() -> None:
    origin = ScriptedSource(ORIGIN, FOUR)
    run(origin, locked=(h1("linux"), h1("darwin"), h1("windows")))
    assert origin.checked == [LINUX, DARWIN, WINDOWS]


def test_platform_with_matching_claim_is_tried_first() -> None:
    origin = ScriptedSource(ORIGIN, FOUR, claims={FREEBSD: frozenset({h1("freebsd")})})
    run(origin, locked=(h1("linux"), h1("freebsd")))
    assert origin.checked == [LINUX, FREEBSD]


def test_planted_h1_checks_each_platform_once() -> None:
    origin = ScriptedSource(ORIGIN, FOUR)
    run(origin, locked=(h1("linux"), h1("planted")))
    assert sorted(origin.checked) == sorted(FOUR)


def test_attestation_is_attached_to_matching_source_result() -> None:
    plan = AuditPlan(releases=(plan_release(zh("linux")),), sources=(ScriptedSource(ORIGIN, FOUR),), platforms=AUTO)
    bundles = [
        AttestationBundle(name=name, data=b"{}", digests=frozenset({zh(name).value})) for name in ("linux", "none")
    ]
    (audit,) = asyncio.run(run_audit(replace(plan, bundles=tuple(bundles)), lambda event: None))
    assert [signature.found_at for signature in audit.source_answers[0].other_signatures] == ["the file linux"]
    assert run(ScriptedSource(ORIGIN, FOUR), locked=(zh("linux"),)).source_answers[0].other_signatures == ()


def test_unmatchable_hash_causes_no_downloads() -> None:
    origin = ScriptedSource(ORIGIN, FOUR)
    run(origin, locked=(h1("linux"), Hash("h1:never"), Hash("h9:unknown")))
    assert origin.checked == [LINUX]


def test_only_explicit_platforms_are_checked() -> None:
    origin = ScriptedSource(ORIGIN, FOUR)
    run(origin, locked=(h1("planted"),), platforms=PlatformChoice(requested=frozenset({DARWIN, WINDOWS})))
    assert sorted(origin.checked) == [DARWIN, WINDOWS]


def test_all_platforms_can_be_requested() -> None:
    origin = ScriptedSource(ORIGIN, FOUR)
    run(origin, locked=(), platforms=PlatformChoice(requested=frozenset(), all_platforms=True))
    assert sorted(origin.checked) == sorted(FOUR)


def test_h1_search_prefers_origin() -> None:
    origin, mirror = ScriptedSource(ORIGIN, FOUR), ScriptedSource(MIRROR, FOUR)
    run(mirror, origin, locked=(h1("linux"), h1("darwin")))
    assert origin.checked == [LINUX, DARWIN]
    assert mirror.checked == [LINUX]


def test_h1_search_uses_mirror_if_origin_lacks_release() -> None:
    origin = ScriptedSource(ORIGIN, outcome=Outcome.NOT_THERE)
    mirror = ScriptedSource(MIRROR, FOUR)
    run(origin, mirror, locked=(h1("linux"), h1("darwin")))
    assert mirror.checked == [LINUX, DARWIN]


def test_h1_search_skips_mirror_if_origin_is_down() -> None:
    origin = ScriptedSource(ORIGIN, outcome=Outcome.NO_ANSWER)
    mirror = ScriptedSource(MIRROR, FOUR)
    run(origin, mirror, locked=(h1("linux"), h1("darwin")))
    assert mirror.checked == [LINUX]


def test_h1_search_ends_when_platforms_run_out() -> None:
    mirror = ScriptedSource(MIRROR, {LINUX: "linux"})
    run(mirror, locked=(h1("planted"),))
    assert mirror.checked == [LINUX]


def test_results_follow_plan_and_source_order() -> None:
    other = ProviderAddress.parse("registry.example.test/acme/other")
    plan = AuditPlan(
        releases=(plan_release(), plan_release(address=other)),
        sources=(ScriptedSource(MIRROR, FOUR), ScriptedSource(ORIGIN, FOUR)),
        platforms=AUTO,
    )
    events: list[AuditEvent] = []
    audits = asyncio.run(run_audit(plan, events.append))
    assert [audit.address for audit in audits] == [ADDRESS, other]
    assert [result.source for result in audits[0].source_answers] == [MIRROR, ORIGIN]
    assert isinstance(events[0], AuditPlanned)
    assert [address for address, _ in events[0].releases] == [ADDRESS, other]
    assert isinstance(events[-1], AuditFinished)
    assert sum(isinstance(event, ProviderAudited) for event in events) == 2


def test_source_not_serving_provider_is_skipped() -> None:
    origin, mirror = ScriptedSource(ORIGIN, FOUR), ScriptedSource(MIRROR, FOUR)
    plan = AuditPlan(
        releases=(replace(plan_release(h1("linux"), h1("darwin")), sources=frozenset({MIRROR.id})),),
        sources=(origin, mirror),
        platforms=AUTO,
    )
    audit = asyncio.run(run_audit(plan, lambda event: None))[0]
    assert [result.source for result in audit.source_answers] == [MIRROR]
    assert audit.origin is None
    assert (origin.checked, mirror.checked) == ([], [LINUX, DARWIN])


def test_release_without_source_keeps_planning_problems() -> None:
    problem = Problem(code=ProblemCode.NO_SOURCE, severity=Severity.WARNING, message="nobody serves it")
    planned = replace(plan_release(h1("linux")), sources=frozenset(), problems=(problem,))
    plan = AuditPlan(releases=(planned,), sources=(ScriptedSource(ORIGIN, FOUR),), platforms=AUTO)
    audit = asyncio.run(run_audit(plan, lambda event: None))[0]
    assert (audit.source_answers, audit.problems) == ((), (problem,))
    entry = LockedProvider(
        address=ADDRESS,
        version=VERSION,
        constraints="",
        hashes=(LockedHash(hash=h1("linux"), line=3),),
        line=1,
    )
    review = review_provider(entry, audit, settings=ClientSettings(), platforms=frozenset({LINUX}))
    assert review.problems == (problem,)
    assert [row.verdict for row in review.rows] == [Verdict.UNCHECKED]
    assert review.incomplete
    assert not review.has_failed


def test_cancellation_keeps_partial_results() -> None:
    async def run_and_cancel() -> list[AuditEvent]:
        slow = ScriptedSource(MIRROR, FOUR, stall=asyncio.Event())
        plan = AuditPlan(releases=(plan_release(),), sources=(ScriptedSource(ORIGIN, FOUR), slow), platforms=AUTO)
        events: list[AuditEvent] = []
        task = asyncio.create_task(run_audit(plan, events.append))
        await slow.stalled.wait()
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        return events

    events = asyncio.run(run_and_cancel())
    audits = [event.audit for event in events if isinstance(event, ProviderAudited)]
    assert len(audits) == 1
    origin, mirror = audits[0].source_answers
    assert [package.outcome for package in origin.packages] == [Outcome.ANSWERED]
    assert [(package.platform, package.outcome) for package in mirror.packages] == [(LINUX, Outcome.NOT_ASKED)]
    assert "cancelled" in mirror.packages[0].detail


def test_cancellation_marks_unopened_source_as_not_queried() -> None:
    class BlockingSource(ScriptedSource):
        async def open(
            self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
        ) -> ScriptedRelease:
            self.stalled.set()
            await asyncio.Event().wait()
            raise AssertionError("nobody lets it go on")

    async def run_and_cancel() -> Audit:
        source = BlockingSource(ORIGIN)
        plan = AuditPlan(releases=(plan_release(),), sources=(source,), platforms=AUTO)
        events: list[AuditEvent] = []
        task = asyncio.create_task(run_audit(plan, events.append))
        await source.stalled.wait()
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        return next(event.audit for event in events if isinstance(event, ProviderAudited))

    result = asyncio.run(run_and_cancel()).source_answers[0]
    assert result.outcome is Outcome.NOT_ASKED
    assert "cancelled" in result.detail


class StalledSource(ScriptedSource):
    """A source that never opens a release."""

    async def open(
        self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
    ) -> ScriptedRelease:
        await asyncio.Event().wait()
        raise AssertionError("nobody lets it go on")


def run_with_timeout(*sources: ScriptedSource, locked: tuple[Hash, ...] = ()) -> Audit:
    plan = AuditPlan(
        releases=(plan_release(*locked),), sources=sources, platforms=AUTO, limits=AuditLimits(seconds=0.05)
    )
    return asyncio.run(run_audit(plan, lambda event: None))[0]


def test_stalled_source_times_out() -> None:
    audit = run_with_timeout(ScriptedSource(MIRROR, FOUR), StalledSource(ORIGIN))
    assert [result.outcome for result in audit.source_answers] == [Outcome.ANSWERED, Outcome.NOT_ASKED]
    assert "0.05 seconds" in audit.source_answers[1].detail
    (problem,) = audit.problems
    assert (problem.code, problem.severity) == ("audit-out-of-time", Severity.WARNING)
    assert all(part in problem.message for part in (f"{ADDRESS} {VERSION}", "0.05 seconds", ORIGIN.id))


def test_stalled_package_is_cut_off_by_its_own_limit() -> None:
    source = ScriptedSource(ORIGIN, FOUR, stall=asyncio.Event())
    limits = AuditLimits(seconds=3600, package_seconds=0.05)
    plan = AuditPlan(releases=(plan_release(h1("linux")),), sources=(source,), platforms=AUTO, limits=limits)
    (audit,) = asyncio.run(asyncio.wait_for(run_audit(plan, lambda event: None), 60))
    assert [problem.code for problem in audit.problems] == ["audit-out-of-time"]


def test_package_timeout_leaves_hash_unchecked() -> None:
    audit = run_with_timeout(ScriptedSource(ORIGIN, FOUR, stall=asyncio.Event()), locked=(h1("linux"),))
    assert [(package.platform, package.outcome) for package in audit.source_answers[0].packages] == [
        (LINUX, Outcome.NOT_ASKED)
    ]
    cause = audit.source_answers[0].packages[0].cause
    assert cause is not None
    assert cause.code == audit.problems[0].code == "audit-out-of-time"
    assert ORIGIN.id not in audit.problems[0].message
    locked = (LockedHash(hash=h1("linux"), line=3),)
    entry = LockedProvider(address=ADDRESS, version=VERSION, constraints="", hashes=locked, line=1)
    review = review_provider(entry, audit, settings=ClientSettings(), platforms=frozenset({LINUX}))
    assert [row.verdict for row in review.rows] == [Verdict.UNCHECKED]
    assert review.incomplete
    assert not review.has_failed


def test_timeout_is_per_release() -> None:
    other = ProviderAddress.parse("registry.example.test/acme/other")
    plan = AuditPlan(
        releases=(
            replace(plan_release(), sources=frozenset({ORIGIN.id})),
            replace(plan_release(address=other), sources=frozenset({MIRROR.id})),
        ),
        sources=(StalledSource(ORIGIN), ScriptedSource(MIRROR, FOUR)),
        platforms=AUTO,
        limits=AuditLimits(seconds=0.05),
    )
    first, second = asyncio.run(run_audit(plan, lambda event: None))
    assert [problem.code for problem in first.problems] == ["audit-out-of-time"]
    assert (second.problems, second.source_answers[0].outcome) == ((), Outcome.ANSWERED)


def test_timeout_error_from_source_propagates() -> None:
    class Broken(ScriptedSource):
        async def open(
            self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
        ) -> ScriptedRelease:
            raise TimeoutError

    with pytest.raises(ExceptionGroup):
        run_with_timeout(Broken(ORIGIN))


def test_platforms_of_a_preferred_mirror_are_tried_first() -> None:
    origin, mirror = ScriptedSource(ORIGIN, FOUR), ScriptedSource(MIRROR, {LINUX: "linux", FREEBSD: "freebsd"})
    plan = AuditPlan(
        releases=(plan_release(h1("freebsd"), h1("darwin")),),
        sources=(origin, mirror),
        platforms=AUTO,
        preferred_mirrors=frozenset({MIRROR.id}),
    )
    asyncio.run(run_audit(plan, lambda event: None))
    assert mirror.checked == [LINUX, FREEBSD]
    assert origin.checked == [LINUX, FREEBSD, DARWIN]
