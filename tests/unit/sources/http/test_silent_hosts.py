"""Optional requests to a host that drops packets. These tests run on a simulated clock."""

import asyncio

import httpx
from fakes.simulated_network import FOREVER, SimulatedNetwork, send_slowly

from lockwarden.core.sources.http.silent_hosts import SilentHosts
from lockwarden.core.values import ProblemCode


def build_network():
    async def serve(request):
        if request.url.host == "silent.test":
            await asyncio.sleep(FOREVER)
        await asyncio.sleep(4)
        return httpx.Response(int(request.url.path[1:]))

    network = SimulatedNetwork(serve)
    network.client = network.client.with_single_attempts(5, SilentHosts())
    return network


def test_first_timeout_ends_the_pending_and_later_requests_to_that_host_only():
    network = build_network()

    async def get_later(url, seconds):
        await asyncio.sleep(seconds)
        return await network.get(url)

    starts = [0] * 30 + [3, 6]
    *failures, status = network.run(
        [*(get_later("https://silent.test/200", start) for start in starts), get_later("https://other.test/200", 2)]
    )

    assert {failure.code for failure in failures} == {ProblemCode.TIMEOUT}
    assert status == 200
    assert network.seconds < 7


def test_another_failure_is_not_repeated_and_does_not_affect_the_next_request():
    network = build_network()

    async def get_next():
        await asyncio.sleep(5)
        return await network.get("https://other.test/200")

    failure, status = network.run([network.get("https://other.test/503"), get_next()])

    assert (failure.status, status, len(network.requests)) == (503, 200, 2)


def test_held_package_ends_only_the_later_downloads_from_that_host():
    async def serve(request):
        if request.url.host == "scanner.test" and request.url.path.endswith(".zip"):
            await asyncio.sleep(FOREVER)
        if request.url.path == "/missing":
            return httpx.Response(404)
        return send_slowly((50, 100))

    network = SimulatedNetwork(serve)
    network.client = network.client.with_single_attempts(5, SilentHosts())

    async def download(url, start):
        await asyncio.sleep(start)
        with network.client.guard_download(url):
            return await network.download(url)

    held, skipped, missing, slow = network.run(
        [
            download("https://scanner.test/first.zip", 0),
            download("https://scanner.test/second.zip", 61),
            download("https://other.test/missing", 0),
            download("https://other.test/slow.zip", 0),
        ]
    )

    assert (held.code, skipped.code, missing.status, slow) == (ProblemCode.TIMEOUT, ProblemCode.TIMEOUT, 404, 100)
    assert "/second.zip" not in {request.url.path for request in network.requests}
    assert network.seconds < 62
