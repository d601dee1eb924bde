"""When the transport reuses a connection, and what it sends to a proxy."""

import asyncio
import ssl

import httpx
import pytest
from contract.faulty_server import End, Reply, faulty_server

from lockwarden.core.sources.http.transport import connections
from lockwarden.core.sources.http.transport.connections import PooledTransport

FIRST, SECOND = Reply(body=b"first"), Reply(body=b"second")


def run(scenario, *, idle: int = 1, as_proxy: bool = False) -> None:
    """Run a scenario with a client that has a single connection, so that one that is never released blocks it."""

    async def main() -> None:
        async with asyncio.timeout(30), faulty_server(None) as server:
            proxy = httpx.Proxy(server.url("", "me:pw@127.0.0.1")) if as_proxy else None
            transport = PooledTransport(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), connections=1, idle=idle, proxy=proxy)
            async with httpx.AsyncClient(transport=transport, trust_env=False) as client:
                await scenario(server, client)
            await server.wait_until(lambda: server.closed == server.connections)

    asyncio.run(main())


@pytest.mark.parametrize(
    ("first", "idle", "idle_seconds", "opened"),
    [
        pytest.param(FIRST, 1, 60, 1, id="reused"),
        pytest.param(Reply(raw=b"HTTP/1.1 103 Early Hints\r\n\r\n" + FIRST.to_bytes()), 1, 60, 1, id="after 1xx"),
        pytest.param(Reply(body=b"first", headers={"Connection": "close"}), 1, 60, 2, id="close header"),
        pytest.param(FIRST, 1, 0, 2, id="expired"),
    ],
)
def test_connection_reuse(monkeypatch, first: Reply, idle: int, idle_seconds: int, opened: int) -> None:
    monkeypatch.setattr(connections, "_IDLE_SECONDS", idle_seconds)

    async def scenario(server, client) -> None:
        url = server.on("/", first, SECOND)
        responses = await asyncio.gather(client.get(url), client.get(url))
        assert ([response.text for response in responses], server.connections) == (["first", "second"], opened)

    run(scenario, idle=idle)


def test_connection_that_the_server_closed_is_replaced() -> None:
    async def scenario(server, client) -> None:
        url = server.on("/", Reply(body=b"first", end=End.CLOSE), SECOND)
        await client.get(url)
        await server.wait_until(lambda: server.closed == 1)
        await asyncio.sleep(0)
        assert (await client.get(url)).text == "second"

    run(scenario)


def test_connection_is_not_shared_between_hosts() -> None:
    async def scenario(server, client) -> None:
        server.on("/", FIRST)
        for host in ("localhost", "127.0.0.1", "localhost"):
            await client.get(server.url("/", host))
        assert server.connections == 2

    run(scenario, idle=2)


@pytest.mark.parametrize("stalled", [Reply(raw=b"", end=End.STALL), Reply(body=b"a", length=2, end=End.STALL)])
def test_cancelled_request_frees_its_connection(stalled: Reply) -> None:
    async def scenario(server, client) -> None:
        url = server.on("/", stalled, SECOND)
        request = asyncio.create_task(client.get(url))
        await server.wait_until(lambda: bool(server.requests))
        await asyncio.sleep(0.02)
        request.cancel()
        assert (await client.get(url)).text == "second"

    run(scenario)


def test_plain_http_is_forwarded_with_the_proxy_password() -> None:
    async def scenario(server, client) -> None:
        url = "http://mirror.example.test:8080/a"
        server.on(url, FIRST)
        assert (await client.get(url)).text == "first"
        headers = server.requests[0].headers
        assert (headers["host"], headers["proxy-authorization"]) == ("mirror.example.test:8080", "Basic bWU6cHc=")

    run(scenario, as_proxy=True)


def test_tunnel_request_reveals_only_the_host() -> None:
    async def scenario(server, client) -> None:
        server.on("registry.example.test:443", Reply(status=407))
        with pytest.raises(httpx.ProxyError, match="407"):
            await client.get("https://registry.example.test/private", headers={"Authorization": "Bearer token"})
        assert set(server.requests[0].headers) == {"host", "accept", "proxy-authorization"}

    run(scenario, as_proxy=True)
