"""Sources in offline mode, and the store that ignores previously cached packages."""

import asyncio
import os
import time
from collections.abc import AsyncIterator
from datetime import UTC, datetime
from pathlib import Path

import httpx
from builders.audits import ADDRESS, LINUX, MIRROR, ORIGIN, VERSION, audit, zh
from builders.stored_packages import receive

from lockwarden.core.audit.network import open_network
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceRef, SourceResult
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash
from lockwarden.core.sources.cache.fresh_packages import FreshPackageStore
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.offline import OfflineSource
from lockwarden.core.values.clients import ClientSettings


def query_offline(ref: SourceRef) -> SourceResult:
    async def run() -> SourceResult:
        release = await OfflineSource(ref).open(ADDRESS, VERSION, platforms=[LINUX], report=ignore_event)
        await release.check(LINUX)
        return release.build_result()

    return asyncio.run(run())


def test_offline_source_is_skipped_without_problems() -> None:
    result = query_offline(MIRROR)
    assert (result.source, result.outcome, result.problems) == (MIRROR, Outcome.NOT_ASKED, ())
    assert "offline" in result.detail


def test_offline_network_sends_no_requests() -> None:
    def handler(request: httpx.Request) -> httpx.Response:
        raise AssertionError(f"{request.url} was asked")

    options = AuditOptions(sources=(), platforms=PlatformChoice(requested=frozenset({LINUX})), offline=True)
    runtime = Runtime(
        environ=dict(os.environ),
        cache_dir=None,
        transport=httpx.MockTransport(handler),
        now=lambda: datetime.now(UTC),
    )

    async def run() -> SourceResult:
        async with (
            PackageStore(None, now=time.time) as store,
            open_network(options, runtime, store, ignore_event) as network,
        ):
            mirror = network.create_network_mirror(MIRROR, None, ClientSettings())
            return (await mirror.open(ADDRESS, VERSION, platforms=[LINUX], report=ignore_event)).build_result()

    result = asyncio.run(run())
    assert (result.outcome, "--offline" in result.detail) == (Outcome.NO_ANSWER, True)


def test_hash_is_unchecked_when_origin_is_offline() -> None:
    evaluation = evaluate_locked_hash(zh("a"), Evidence(audit(query_offline(ORIGIN))))
    assert evaluation.verdict is Verdict.UNCHECKED


def test_fresh_store_ignores_packages_from_earlier_runs(tmp_path: Path) -> None:
    async def chunks() -> AsyncIterator[bytes]:
        yield b"not even an archive"

    async def run() -> tuple[bool, bool, bool]:
        async with FreshPackageStore(tmp_path, now=time.time) as fresh:
            stored = await receive(fresh, chunks(), declared_size=None)
            own = await fresh.find(stored.zh) is not None
        async with FreshPackageStore(tmp_path, now=time.time) as next_store:
            older = await next_store.find(stored.zh) is not None
        async with PackageStore(tmp_path, now=time.time) as later:
            return own, older, await later.find(stored.zh) is not None

    assert asyncio.run(run()) == (True, False, True)
