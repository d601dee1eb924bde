"""The order in which releases read their metadata and download their packages."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field

import pytest
from builders.audits import DARWIN, LINUX, ORIGIN, VERSION, WINDOWS, h1, make_source_result, zh, zh_list
from builders.sources import ScriptedRelease, ScriptedSource
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, RegistryTrust, ReleasePlan
from lockwarden.core.audit.scheduling import release_queue
from lockwarden.core.audit.scheduling.ranked_slots import RankedSlots
from lockwarden.core.audit.scheduling.release_queue import ReleaseQueue
from lockwarden.core.audit.scheduling.scheduler import AuditPlan, run_audit
from lockwarden.core.audit.scheduling.suspicion import is_suspicious
from lockwarden.core.authentication.evidence.events import (
    AuditPlanned,
    ProviderAudited,
    ProviderPartlyAudited,
    ignore_event,
)
from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.system.budget import AuditLimits
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.problem import Problem

SEEDS = {LINUX: "linux", DARWIN: "darwin", WINDOWS: "windows"}
AUTO = PlatformChoice(requested=frozenset({LINUX}), explain=True)


@pytest.fixture(autouse=True)
def run_on_linux(monkeypatch) -> None:
    monkeypatch.setattr("lockwarden.core.audit.scheduling.scheduler.current_platform", lambda: LINUX)


class LoggedRelease(ScriptedRelease):
    @property
    def claimed(self):
        return {platform: frozenset({zh(self.address.type), h1(seed)}) for platform, seed in SEEDS.items()}

    async def check(self, platform) -> None:
        self.source.downloads.append(self.address.type)
        await self.source.wait(f"download {self.address.type}")
        await super().check(platform)


@dataclass
class LoggedSource(ScriptedSource):
    """Logs the provider of each download. A step in `gates`, such as "open a", waits for its event."""

    downloads: list[str] = field(default_factory=list)
    gates: dict[str, asyncio.Event] = field(default_factory=dict)

    async def wait(self, step: str) -> None:
        await asyncio.sleep(0)
        if step in self.gates:
            await self.gates[step].wait()

    async def open(self, address, version, *, platforms, report) -> LoggedRelease:
        await self.wait(f"open {address.type}")
        return LoggedRelease(self, address, version, report)


def release(name: str, *seeds: str, **fields) -> ReleasePlan:
    address = ProviderAddress.parse(f"registry.example.test/acme/{name}")
    return ReleasePlan(address=address, version=VERSION, locked=frozenset(map(h1, seeds or ["linux"])), **fields)


def make_source(*blocked: str) -> LoggedSource:
    return LoggedSource(ORIGIN, SEEDS, gates={step: asyncio.Event() for step in blocked})


def make_plan(source: LoggedSource, *releases: ReleasePlan, **fields) -> AuditPlan:
    return AuditPlan(releases=releases, sources=(source,), platforms=AUTO, **fields)


async def settle() -> None:
    """Let every task run until it waits for a gate."""
    for _ in range(200):
        await asyncio.sleep(0)


def run_until_blocked(plan: AuditPlan, report: Callable = ignore_event) -> None:
    async def main() -> None:
        task = asyncio.create_task(run_audit(plan, report))
        await settle()
        task.cancel()
        await asyncio.wait([task])

    asyncio.run(main())


def test_releases_finish_one_after_another_in_order_of_priority() -> None:
    async def is_cached(archive) -> bool:
        return archive == zh("cached")

    source = make_source()
    releases = (
        release("first", "linux", "darwin"),
        release("second", "linux", "darwin"),
        release("suspicious", "linux", "planted"),
        release("changed", is_changed=True),
        release("cached"),
    )
    audits = asyncio.run(run_audit(make_plan(source, *releases, jobs=1, is_cached=is_cached), ignore_event))
    assert source.downloads == ["cached", "changed", *["suspicious"] * 3, *["first"] * 2, *["second"] * 2]
    assert [audit.address for audit in audits] == [plan.address for plan in releases]


def test_no_download_starts_while_any_plan_reads_metadata() -> None:
    async def main() -> None:
        source, queue = make_source("open slow"), ReleaseQueue(8)
        plans = (make_plan(source, release(name), queue=queue) for name in ("fast", "slow"))
        runs = asyncio.gather(*(run_audit(plan, ignore_event) for plan in plans))
        await settle()
        assert source.downloads == []
        source.gates["open slow"].set()
        await settle()
        assert source.downloads == ["fast", "slow"]
        await runs

    asyncio.run(main())


async def is_always_cached(_) -> bool:
    return True


def test_cached_release_waits_only_for_the_metadata_of_earlier_ones() -> None:
    source = make_source("open b")
    run_until_blocked(make_plan(source, *map(release, "abc"), is_cached=is_always_cached))
    assert source.downloads == ["a"]


@pytest.mark.parametrize(
    ("cached", "hashed"), [({"linux", "windows"}, True), ({"linux"}, False), ({"darwin", "windows"}, False)]
)
def test_partly_cached_release_waits_for_all_metadata(cached, hashed) -> None:
    async def is_cached(archive) -> bool:
        return archive in set(map(zh, cached))

    class StallingSource(ScriptedSource):
        async def open(self, address, version, **arguments):
            if address.type == "stalled":
                await asyncio.Event().wait()
            return await super().open(address, version, **arguments)

    source = StallingSource(ORIGIN, SEEDS, claims={platform: frozenset({zh(seed)}) for platform, seed in SEEDS.items()})
    run_until_blocked(make_plan(source, release("a", "linux", "windows"), release("stalled"), is_cached=is_cached))
    assert bool(source.checked) is hashed


def test_unresponsive_host_does_not_hold_up_other_downloads(monkeypatch) -> None:
    monkeypatch.setattr(release_queue, "_STALLED_METADATA_SECONDS", 0)
    source = make_source("open stalled")
    run_until_blocked(make_plan(source, release("stalled"), release("healthy")))
    assert source.downloads == ["healthy"]


@pytest.mark.parametrize(("is_changed", "started"), [(False, "abc"), (True, "ab")])
def test_all_slots_are_used_unless_an_urgent_release_needs_the_bandwidth(is_changed, started) -> None:
    source = make_source(*(f"download {name}" for name in "abcd"))
    run_until_blocked(make_plan(source, release("a", is_changed=is_changed), *map(release, "bcd"), jobs=3))
    assert "".join(source.downloads) == started


def test_urgent_releases_use_all_slots() -> None:
    source = make_source(*(f"download {name}" for name in "abcd"))
    run_until_blocked(make_plan(source, *(release(name, is_changed=True) for name in "abcd"), jobs=3))
    assert "".join(source.downloads) == "abc"


def test_jobs_limit_the_downloads_of_one_release() -> None:
    source = make_source("download a")
    everything = PlatformChoice(requested=frozenset(SEEDS))
    run_until_blocked(make_plan(source, release("a", platforms=everything), jobs=2))
    assert source.downloads == ["a", "a"]


def test_two_audits_of_one_release_do_not_download_it_at_the_same_time() -> None:
    source = make_source("download a")
    run_until_blocked(make_plan(source, release("a"), release("a"), release("b")))
    assert source.downloads == ["a", "b"]


def test_time_in_the_queue_does_not_count_towards_the_timeout() -> None:
    plan = make_plan(make_source("download a"), release("a"), release("b"), jobs=1, limits=AuditLimits(seconds=0.3))
    stalled, queued = asyncio.run(run_audit(plan, ignore_event))
    assert [problem.code for problem in stalled.problems] == [ProblemCode.AUDIT_OUT_OF_TIME]
    assert [package.outcome for package in queued.origin.packages] == [Outcome.ANSWERED]


def is_partial_result(event: object) -> bool:
    return isinstance(event, ProviderPartlyAudited) and not event.is_progress


def test_cancellation_never_reports_a_finished_audit() -> None:
    events = []
    run_until_blocked(make_plan(make_source("download a"), release("a"), release("b"), jobs=1), events.append)
    [running] = [event for event in events if isinstance(event, ProviderAudited)]
    [queued] = [event for event in events if is_partial_result(event)]
    assert (running.audit.address.type, running.is_cancelled, queued.audit.address.type) == ("a", True, "b")


@pytest.mark.parametrize(("slow_after", "package_counts"), [(60, set()), (0, {0, 1, 2})])
def test_only_a_slow_run_reports_partial_audits(monkeypatch, slow_after, package_counts) -> None:
    monkeypatch.setattr(release_queue, "SLOW_RUN_SECONDS", slow_after)
    events = []
    asyncio.run(run_audit(make_plan(make_source(), release("a", "linux", "darwin")), events.append))
    origins = [event.audit.origin for event in events if is_partial_result(event)]
    assert {sum(bool(package.hashes) for package in origin.packages) for origin in origins} == package_counts


def test_changed_release_that_matches_nothing_does_not_mislead_the_others() -> None:
    source = ScriptedSource(ORIGIN, SEEDS)
    releases = (release("edited", "old", "older", is_changed=True), *(release(n, "linux", "windows") for n in "abc"))
    audits = asyncio.run(run_audit(make_plan(source, *releases), ignore_event))
    assert [len(audit.origin.packages) for audit in audits] == [3, 3, 2, 2]


def test_changed_release_tells_the_others_its_platforms() -> None:
    source = ScriptedSource(ORIGIN, SEEDS)
    releases = (release("a", "linux", "windows"), release("b", "linux", "windows", is_changed=True))
    audits = asyncio.run(run_audit(make_plan(source, *releases), ignore_event))
    assert [len(audit.origin.packages) for audit in audits] == [2, 3]


def test_packages_are_estimated_before_the_first_request() -> None:
    seeds = ("linux", "darwin", "windows")
    releases = (
        release("searched", *seeds),
        replace(release("bare"), locked=frozenset()),
        release("trusted", *seeds, registry_trust=RegistryTrust.ON),
        release("named", *seeds, platforms=PlatformChoice(requested=frozenset({LINUX, DARWIN}))),
        release("listed", *seeds, platforms=PlatformChoice(requested=frozenset())),
    )
    events = []
    asyncio.run(run_audit(make_plan(make_source(), *releases), events.append))
    assert isinstance(events[0], AuditPlanned)
    assert events[0].package_counts == (3, 1, 1, 2, 0)


def test_suspicion() -> None:
    listed = make_source_result(lists=[zh_list(zh("linux"))])
    partly_listed = make_source_result(lists=[zh_list(zh("linux"), complete=False)])
    claims = {LINUX: frozenset({h1("linux"), zh("linux")})}
    assert not is_suspicious(frozenset({zh("linux"), h1("linux")}), listed, claims)
    assert is_suspicious(frozenset({zh("planted")}), listed, claims)
    assert not is_suspicious(frozenset({zh("planted")}), partly_listed, claims)
    assert is_suspicious(frozenset({h1("planted")}), listed, claims)
    assert not is_suspicious(frozenset({h1("unknown")}), listed, {LINUX: frozenset({zh("linux")})})
    for severity in (Severity.ERROR, Severity.WARNING):
        problem = Problem(code=ProblemCode.SIGNATURE_BAD, severity=severity, message="")
        assert is_suspicious(frozenset(), replace(listed, problems=(problem,)), {}) is (severity is Severity.ERROR)


def test_slot_goes_to_the_lowest_rank_and_survives_cancellation() -> None:
    async def main() -> list[int]:
        slots, served = RankedSlots(lambda _, holders: not holders), []

        async def use(rank: int) -> None:
            async with slots.hold((rank,)):
                served.append(rank)

        async with slots.hold((0,)):
            tasks = {rank: asyncio.create_task(use(rank)) for rank in (4, 2, 3, 1)}
            await settle()
            tasks[1].cancel()  # While it waits.
        tasks[2].cancel()  # After it was granted the slot.
        await settle()
        return served

    assert asyncio.run(main()) == [3, 4]


@pytest.mark.parametrize(("megabytes", "finished"), [(5, ["follower"]), (100, [])])
def test_only_a_large_provider_waits_for_the_platforms_of_a_slow_one(monkeypatch, megabytes, finished) -> None:
    check = ScriptedRelease.check

    async def check_with_size(opened, platform) -> None:
        await check(opened, platform)
        opened.packages[platform] = replace(opened.packages[platform], size=megabytes * 1_000_000)

    monkeypatch.setattr(ScriptedRelease, "check", check_with_size)
    monkeypatch.setattr(LoggedRelease, "claimed", {})
    monkeypatch.setattr("lockwarden.core.audit.scheduling.scheduler._SHORT_HINT_WAIT_SECONDS", 0)
    events = []
    releases = (release(name, "linux", "darwin") for name in ("slow", "follower"))
    run_until_blocked(make_plan(make_source("download slow"), *releases), events.append)
    audited = (event for event in events if isinstance(event, ProviderAudited) and not event.is_cancelled)
    assert [event.audit.address.type for event in audited] == finished
