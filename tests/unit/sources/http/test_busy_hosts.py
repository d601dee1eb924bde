"""Connection limits, rate limits and outages. These tests run on a simulated clock."""

import asyncio
from collections import Counter
from functools import partial
from itertools import count

import httpx
import pytest
from fakes.simulated_network import ConnectionLimit, SimulatedNetwork, now, send_slowly

from lockwarden.core.sources.network_mirror.documents import MirrorDocuments
from lockwarden.core.sources.protocols.probing import ProtocolProber
from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.system.release_timeouts import ReleaseTimeouts, track_download
from lockwarden.core.values import ProviderAddress

PACKAGES = [f"https://a.test/{number}.zip" for number in range(40)]
DOCUMENTS = [f"https://a.test/{number}.json" for number in range(200)]


@pytest.mark.parametrize("has_scanner", [False, True])
@pytest.mark.parametrize("limit", [1, 2, 4])
def test_packages_and_documents_share_a_connection_limit(limit: int, has_scanner: bool) -> None:
    network = SimulatedNetwork(ConnectionLimit(limit, has_scanner=has_scanner))
    results = network.run([*map(network.download, PACKAGES), *map(network.get, DOCUMENTS[:20])])
    assert results == [7] * 40 + [200] * 20
    assert network.seconds < 1.25 * 40 * 100 / limit
    assert len(network.requests) < 120


@pytest.mark.parametrize(
    ("per_second", "status", "headers"), [(30, 429, {"retry-after": "1"}), (5, 429, {"retry-after": "0"}), (1, 503, {})]
)
def test_rate_limit(per_second: int, status: int, headers: dict[str, str]) -> None:
    counts: Counter[int] = Counter()

    async def serve(_: httpx.Request) -> httpx.Response:
        counts[int(now())] += 1
        if counts[int(now())] > per_second:
            return httpx.Response(status, headers=headers)
        return httpx.Response(200)

    network = SimulatedNetwork(serve)
    assert network.run(map(network.get, DOCUMENTS[:70])) == [200] * 70
    assert network.seconds < 2 * 70 / per_second


def test_stray_refusals_do_not_make_downloads_serial() -> None:
    refused_once = set(PACKAGES[1::5])

    async def serve(request: httpx.Request) -> httpx.Response:
        if str(request.url) in refused_once:
            refused_once.remove(str(request.url))
            return httpx.Response(503)
        return send_slowly((10, 7))

    network = SimulatedNetwork(serve)
    assert network.run(map(network.download, PACKAGES)) == [7] * 40
    five_at_a_time = 40 * 10 / 5
    assert network.seconds < five_at_a_time


def test_limit_rises_again() -> None:
    host = ConnectionLimit(2)
    network = SimulatedNetwork(host)

    async def lift_limit() -> None:
        await asyncio.sleep(50)
        host.limit = 100

    network.run([lift_limit(), *map(network.download, PACKAGES * 2)])
    assert host.peak == 8


@pytest.mark.parametrize("successes", [0, 10])
@pytest.mark.parametrize("hops", [1, 2])
def test_host_that_refuses_everything_fails_at_full_concurrency(successes: int, hops: int) -> None:
    numbers = count()

    async def serve(request: httpx.Request) -> httpx.Response:
        await asyncio.sleep(0.95)
        if next(numbers) < successes:
            return httpx.Response(200)
        if hops == 2 and request.url.path != "/maintenance":
            return httpx.Response(302, headers={"location": "/maintenance"})
        return httpx.Response(503)

    network = SimulatedNetwork(serve)
    results = network.run(map(network.get, DOCUMENTS))
    assert [result.status for result in results if result != 200] == [503] * (200 - successes)
    two_attempts_in_eight_slots = 200 * 2 * hops / 8
    assert network.seconds < 1.25 * two_attempts_in_eight_slots


@pytest.mark.parametrize(("status", "attempts"), [(503, 4), (429, 52), (500, 2), (618, 2)])
def test_retries_are_bounded_while_the_host_serves_others(status: int, attempts: int) -> None:
    async def serve(request: httpx.Request) -> httpx.Response:
        if request.url.path == "/broken":
            return httpx.Response(status)
        return send_slowly((0.5, 1))

    network = SimulatedNetwork(serve)

    async def keep_busy() -> None:
        for url in DOCUMENTS:
            await network.get(url)

    _, error = network.run([keep_busy(), network.get("https://a.test/broken")])
    assert error.status == status
    assert sum(request.url.path == "/broken" for request in network.requests) == attempts


def test_waiting_for_a_slot_does_not_count_against_the_timeout() -> None:
    network = SimulatedNetwork(ConnectionLimit(1))
    timeouts = ReleaseTimeouts()
    index: SingleFlight[str, int] = SingleFlight()

    async def fetch_package(url: str) -> int:
        async with timeouts.limit(110), track_download(asyncio.Lock()):
            return await network.download(url)

    async def fetch_shared_index() -> int:
        async with timeouts.limit(2):
            return await index.get("index", partial(network.get, DOCUMENTS[0]))

    results = network.run([*map(fetch_package, PACKAGES[:4]), fetch_shared_index(), fetch_shared_index()])
    assert results == [7, 7, 7, 7, 200, 200]


def test_timeout_runs_while_some_documents_hang_and_frees_their_slots() -> None:
    async def serve(_: httpx.Request) -> httpx.Response:
        return send_slowly((5, 1))

    network = SimulatedNetwork(serve)

    async def audit() -> list[int]:
        with pytest.raises(TimeoutError):
            async with ReleaseTimeouts().limit(2):
                await asyncio.gather(*map(network.get, DOCUMENTS[:20]))
        return await asyncio.gather(*map(network.get, DOCUMENTS[:8]))

    assert network.run([audit()]) == [[200] * 8]
    assert network.seconds == pytest.approx(2 + 5, abs=0.5)


def test_broken_urls_do_not_keep_the_limit_low() -> None:
    host = ConnectionLimit(100)

    async def serve(request: httpx.Request) -> httpx.Response:
        if str(request.url) in PACKAGES[::4]:
            return httpx.Response(503)
        return await host(request)

    network = SimulatedNetwork(serve)
    assert network.run(map(network.download, PACKAGES)).count(7) == 30
    # Telling broken URLs from a limit takes a few rounds. One download at a time would take 30.
    assert network.seconds < 10 * 100


@pytest.mark.parametrize(
    ("first", "delay", "attempts"),
    [("down", 0, [2, 1, 1]), ("down", 60, [2, 1, 1]), ("up", 0, [1, 2, 2]), ("up", 60, [1, 2, 2])],
)
def test_mirror_that_is_down_is_not_retried_for_every_provider(first: str, delay: int, attempts: list[int]) -> None:
    async def serve(request: httpx.Request) -> httpx.Response:
        if "/up/" in request.url.path:
            return httpx.Response(200, json={"versions": {}})
        await asyncio.sleep(delay)
        return httpx.Response(503, headers={"retry-after": "120"})

    network = SimulatedNetwork(serve)
    mirror = MirrorDocuments(network.client, "https://a.test/", ProtocolProber(network.client))
    turn = asyncio.Lock()

    async def read_index(name: str) -> None:
        async with turn:
            await mirror.fetch_index(ProviderAddress.parse(f"example.test/acme/{name}"))

    network.run(map(read_index, [first, "second", "third"]))
    assert list(Counter(request.url for request in network.requests).values()) == attempts
