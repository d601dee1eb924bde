"""The number of packages downloaded to explain `h1` hashes."""

import asyncio
from collections.abc import Sequence
from itertools import combinations

import pytest
from builders.audits import LINUX, MIRROR, ORIGIN, VERSION, h1
from builders.sources import ScriptedSource
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.scheduling.scheduler import AuditPlan, run_audit
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.system.budget import AuditLimits
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.platforms import POPULARITY, Platform

SEEDS = {Platform.parse(name): name for name in (*POPULARITY, "freebsd_386", "freebsd_arm", "openbsd_386", "plan9_386")}
AUTO = PlatformChoice(requested=frozenset({LINUX}), explain=True)
LAPTOPS = ("linux_amd64", "darwin_arm64", "darwin_amd64")
SEARCH_ORDER = (*LAPTOPS, "windows_amd64", "linux_arm64")
SERVERS = ("linux_amd64", "darwin_arm64", "linux_arm64")


@pytest.fixture(autouse=True)
def run_on_linux(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockwarden.core.audit.scheduling.scheduler.current_platform", lambda: LINUX)


def plan_release(number: int, seeds: Sequence[str]) -> ReleasePlan:
    address = ProviderAddress.parse(f"registry.example.test/acme/p{number}")
    return ReleasePlan(address=address, version=VERSION, locked=frozenset(map(h1, seeds)))


def count_downloads(entries: Sequence[Sequence[str]], *, replayable: bool = False) -> list[int]:
    releases = tuple(plan_release(number, seeds) for number, seeds in enumerate(entries))
    plan = AuditPlan(releases=releases, sources=(ScriptedSource(ORIGIN, SEEDS),), platforms=AUTO, replayable=replayable)
    return [len(audit.source_answers[0].packages) for audit in asyncio.run(run_audit(plan, ignore_event))]


@pytest.mark.parametrize("others", combinations(SEARCH_ORDER[1:], 2), ids="+".join)
def test_only_the_first_release_downloads_unneeded_packages(others: tuple[str, str]) -> None:
    first, *rest = count_downloads([("linux_amd64", *others)] * 20)
    assert first == SEARCH_ORDER.index(others[1]) + 1
    assert rest == [3] * 19


def test_planted_h1_is_checked_against_every_platform() -> None:
    assert count_downloads([SERVERS, (*SERVERS[:2], "planted"), (*SERVERS, "planted"), SERVERS]) == [5, 14, 14, 3]


def test_search_continues_after_a_wrong_hint() -> None:
    assert count_downloads([SERVERS, LAPTOPS]) == [5, 4]


def test_bundle_records_what_each_release_needs_on_its_own() -> None:
    assert count_downloads([LAPTOPS, LAPTOPS], replayable=True) == [5, 5]


def test_stalled_release_does_not_make_the_next_time_out() -> None:
    sources = ScriptedSource(MIRROR, SEEDS, stall=asyncio.Event()), ScriptedSource(ORIGIN, SEEDS)
    releases = tuple(
        replace(plan_release(number, SERVERS), sources=frozenset({source.ref.id}))
        for number, source in enumerate(sources)
    )
    plan = AuditPlan(releases=releases, sources=sources, platforms=AUTO, limits=AuditLimits(seconds=1))
    stalled, healthy = asyncio.run(run_audit(plan, ignore_event))
    assert [problem.code for problem in stalled.problems] == ["audit-out-of-time"]
    assert (healthy.problems, len(sources[1].checked)) == ((), 5)
