"""Links that expire. These tests run on a simulated clock."""

import asyncio
from functools import partial
from itertools import count, cycle

import httpx
import pytest
from fakes.simulated_network import ConnectionLimit, SimulatedNetwork, now, send_slowly

from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import NotThereError, Stage

OLD = "https://store.test/a.zip?sig=old-signature"
NEW = "https://store.test/a.zip?sig=new-signature"


def sign(host: str, path: str) -> str:
    return f"https://{host}{path}?until={now() + 30}"


@pytest.mark.parametrize("limit", [1, 2, 4, 100])
@pytest.mark.parametrize("store", ["store.test", "mirror.test"])
@pytest.mark.parametrize("is_listed", [False, True])
def test_short_links_behind_a_connection_limit(limit: int, store: str, is_listed: bool) -> None:
    storage = ConnectionLimit(limit)

    async def serve(request: httpx.Request) -> httpx.Response:
        url = request.url
        if url.host == store and storage.is_full:
            return httpx.Response(503)
        if url.path == "/listing":
            return httpx.Response(200)
        if not url.query:
            return httpx.Response(302, headers={"location": sign(store, url.path)})
        if float(url.params["until"]) < now():
            return httpx.Response(403)
        return await storage(request)

    network = SimulatedNetwork(serve)

    async def relist(path: str) -> str:
        await network.get("https://mirror.test/listing")
        return sign(store, path)

    async def fetch(path: str) -> int:
        request = network.download
        if not path.endswith(".zip"):
            request = network.get
            await asyncio.sleep(10)
        if is_listed:
            return await request(sign(store, path), partial(relist, path))
        return await request(f"https://mirror.test{path}")

    assert network.run(map(fetch, ["/a.zip"] * 40 + ["/SHA256SUMS"] * 12)) == [7] * 40 + [200] * 12
    if limit == 100 and not is_listed:
        assert len(network.requests) == 2 * 52


def test_hosts_that_redirect_to_each_other_do_not_deadlock() -> None:
    hosts = {"a.test": ConnectionLimit(1), "b.test": ConnectionLimit(1)}

    async def serve(request: httpx.Request) -> httpx.Response:
        if request.url.query:
            return await hosts[request.url.host](request)
        (other,) = hosts.keys() - {request.url.host}
        return httpx.Response(302, headers={"location": sign(other, "/a.zip")})

    network = SimulatedNetwork(serve)
    assert network.run(network.download(f"https://{host}/") for host in [*hosts] * 8) == [7] * 16


@pytest.mark.parametrize("status", [400, 401, 403, 410, 618])
def test_refused_link_is_renewed(status: int) -> None:
    async def serve(request: httpx.Request) -> httpx.Response:
        if request.url == OLD:
            return httpx.Response(status)
        return send_slowly((0, 7))

    network = SimulatedNetwork(serve)
    assert network.run([network.download(OLD, partial(asyncio.sleep, 0, NEW))]) == [7]
    assert [request.url for request in network.requests] == [OLD, NEW]


@pytest.mark.parametrize(
    ("listed", "requested"),
    [
        (None, [OLD]),
        (OLD, [OLD]),
        (NEW.replace("store", "other"), [OLD]),
        (NEW.replace("a.zip", "b.zip"), [OLD]),
        (NEW.replace("https", "http"), [OLD]),
        (NEW, [OLD, NEW]),
    ],
)
def test_refusal_stands_after_one_more_listing(listed: str | None, requested: list[str]) -> None:
    listings = count()

    async def serve(request: httpx.Request) -> httpx.Response:
        return httpx.Response(403, json={"message": f"{request.url.params['sig']} is invalid"})

    async def relist() -> str:
        next(listings)
        if listed is None:
            raise NotThereError("gone", stage=Stage.METADATA)
        return listed

    network = SimulatedNetwork(serve)
    (error,) = network.run([network.download(OLD, relist)])
    assert (error.code, error.status, next(listings)) == ("http-status", 403, 1)
    assert [request.url for request in network.requests] == requested
    assert "-signature" not in error.message + error.server_message
    assert ".netrc" not in error.hint


@pytest.mark.parametrize(("url", "status"), [(OLD, 404), (OLD, 500), ("https://store.test/a.zip", 403)])
def test_other_failures_are_not_taken_for_an_expired_link(url: str, status: int) -> None:
    network = SimulatedNetwork(lambda _: asyncio.sleep(0, httpx.Response(status)))
    (error,) = network.run([network.download(url, partial(asyncio.sleep, 0, NEW))])
    assert error.status == status
    assert {str(request.url) for request in network.requests} == {url}


def test_renewals_are_bounded() -> None:
    statuses, listings = cycle([403, 500]), count()

    async def relist() -> str:
        return f"{NEW}{next(listings)}"

    network = SimulatedNetwork(lambda _: asyncio.sleep(0, httpx.Response(next(statuses))))
    network.client.settings = HttpSettings(package_retries=100)
    (error,) = network.run([network.download(OLD, relist)])
    assert (error.status, next(listings)) == (403, 10)
