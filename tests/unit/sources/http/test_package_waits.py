"""The time limits of a download. These tests run on a simulated clock."""

import asyncio

import httpx
import pytest
from fakes.simulated_network import FOREVER, MIB, SimulatedNetwork, send_slowly

URL = "https://a.test/a.zip"


async def hold(style: str, seconds: int) -> httpx.Response:
    """Hold a package of 2 MiB like a scanner."""
    if style == "silent":
        await asyncio.sleep(seconds)
        return send_slowly((0, 2 * MIB))
    if style == "trickle":
        drops = seconds // 7
        return send_slowly(*[(7, 1)] * drops, (0, MIB), (20, MIB - drops))
    return send_slowly((0, MIB - 1), (seconds, MIB + 1))


@pytest.mark.parametrize("style", ["silent", "trickle", "first part"])
def test_first_attempt_waits_for_a_scanner(style: str) -> None:
    network = SimulatedNetwork(lambda _: hold(style, 295))
    assert network.run([network.download(URL)]) == [2 * MIB]
    assert len(network.requests) == 1


@pytest.mark.parametrize(
    ("style", "code", "limit"), [("silent", "timeout", 30), ("trickle", "too-slow", 60), ("first part", "timeout", 30)]
)
def test_hanging_host_costs_one_long_wait(style: str, code: str, limit: int) -> None:
    network = SimulatedNetwork(lambda _: hold(style, 1000))
    errors = network.run(network.download(URL) for _ in range(9))
    assert {error.code for error in errors} == {code}
    assert not any("TF_REGISTRY_CLIENT_TIMEOUT" in error.hint for error in errors)
    first_eight, ninth = 300 + 2 * limit + 3, 3 * limit + 3
    assert network.seconds == pytest.approx(first_eight + ninth, abs=1)


@pytest.mark.parametrize(("first", "last_host"), [("a.test/0", "a.test"), ("a.test/1000", "b.test")])
def test_wait_remains_for_a_host_that_has_served_a_package_and_for_other_hosts(first: str, last_host: str) -> None:
    network = SimulatedNetwork(lambda request: hold("silent", int(request.url.path[1:])))

    async def download_later() -> int:
        await asyncio.sleep(400)
        return await network.download(f"https://{last_host}/180")

    results = network.run(
        [network.download(f"https://{first}"), network.download("https://a.test/1000"), download_later()]
    )
    assert results[-1] == 2 * MIB


def test_slow_but_steady_link_may_take_longer_for_its_first_mib() -> None:
    async def serve(_: httpx.Request) -> httpx.Response:
        return send_slowly(*[(1, 2048)] * 600)

    network = SimulatedNetwork(serve)
    assert network.run([network.download(URL)]) == [600 * 2048]
    assert len(network.requests) == 1


@pytest.mark.parametrize(("pause", "seconds"), [(FOREVER, 31), (7, 61)])
def test_download_that_stalls_or_trickles_after_its_first_mib_is_resumed(pause: int, seconds: int) -> None:
    size = 2 * MIB

    async def serve(request: httpx.Request) -> httpx.Response:
        if "range" not in request.headers:
            return send_slowly((0, MIB), *[(pause, 1)] * 100, headers={"etag": '"a"', "content-length": str(size)})
        start = int(request.headers["range"].removeprefix("bytes=").removesuffix("-"))
        headers = {"etag": '"a"', "content-range": f"bytes {start}-{size - 1}/{size}"}
        return httpx.Response(206, headers=headers, content=bytes(size - start))

    network = SimulatedNetwork(serve)
    assert network.run([network.download(URL)]) == [size]
    assert network.seconds == pytest.approx(seconds, abs=1)


def test_documents_keep_their_timeout() -> None:
    network = SimulatedNetwork(lambda _: hold("silent", FOREVER))
    (error,) = network.run([network.get(URL)])
    assert (error.code, round(network.seconds)) == ("timeout", 21)


def test_host_that_hangs_after_its_first_package_costs_two_long_waits() -> None:
    network = SimulatedNetwork(lambda request: hold("silent", int(request.url.path[1:])))
    network.run(network.download(f"https://a.test/{seconds}") for seconds in [0, *[1000] * 24])
    assert network.seconds == pytest.approx(2 * (300 + 63) + 93, abs=1)


@pytest.mark.parametrize(("status", "wait"), [(429, 300), (618, 300), (502, 30)])
def test_long_wait_is_kept_only_after_a_refusal(status: int, wait: int) -> None:
    async def serve(_: httpx.Request) -> httpx.Response:
        if len(network.requests) == 1:
            return httpx.Response(status)
        return await hold("silent", FOREVER)

    network = SimulatedNetwork(serve)
    network.run([network.download(URL)])
    assert network.seconds == pytest.approx(1 + wait + 2 + 30, abs=1)
