"""Tests for stalled DNS lookups and hosts with several addresses."""

import asyncio
import contextlib
import socket
import threading
from typing import Any

import pytest
from contract.faulty_server import Reply
from contract.http_world import Run, World

from lockwarden.core.values.errors import NoAnswerError

STALLED_HOSTS = 40
"""More than the size of the default thread pool."""


class StalledResolver:
    """Blocks lookups under `silent.test` until `release` is called, then fails them."""

    def __init__(self) -> None:
        self.lookups: list[str] = []
        self.started = threading.Event()
        self._released = threading.Event()
        self._getaddrinfo = socket.getaddrinfo

    def __call__(self, host: Any, *arguments: Any, **options: Any) -> Any:
        name = host.decode() if isinstance(host, bytes) else str(host)
        if not name.endswith(".silent.test"):
            return self._getaddrinfo(host, *arguments, **options)
        self.lookups.append(name)
        self.started.set()
        self._released.wait()
        raise socket.gaierror(socket.EAI_AGAIN, "no answer")

    def release(self) -> None:
        self._released.set()


@pytest.fixture
def resolver(monkeypatch: pytest.MonkeyPatch) -> StalledResolver:
    server = StalledResolver()
    monkeypatch.setattr(socket, "getaddrinfo", server)
    return server


def test_stalled_lookups_do_not_block_other_hosts(run: Run, resolver: StalledResolver) -> None:
    async def scenario(world: World) -> None:
        try:
            names = [f"host{number}.silent.test" for number in range(STALLED_HOSTS)]
            waiting = [asyncio.create_task(world.expect_error(f"https://{name}/a", retries=0)) for name in names]
            async with asyncio.timeout(20):
                assert (await world.get(world.server.on("/a", Reply(body=b"here")))).body == b"here"
                assert await asyncio.to_thread(lambda: "work") == "work"
            assert not [task for task in waiting if task.done()]
        finally:
            resolver.release()
        failures = await asyncio.gather(*waiting)
        assert {failure.code for failure in failures} == {"dns-failure"}
        assert sorted(resolver.lookups) == sorted(names)

    run(scenario)


def test_concurrent_lookups_are_shared_but_not_cached(run: Run, resolver: StalledResolver) -> None:
    async def scenario(world: World) -> None:
        url = "https://one.silent.test/a"
        try:
            (cancelled, *waiting) = [asyncio.create_task(world.expect_error(url, retries=0)) for _ in range(3)]
            await asyncio.to_thread(resolver.started.wait)
            cancelled.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await cancelled
        finally:
            resolver.release()
        assert {type(error) for error in await asyncio.gather(*waiting)} == {NoAnswerError}
        assert len(resolver.lookups) == 1
        await world.expect_error(url, retries=0)
        assert len(resolver.lookups) == 2

    run(scenario)


def test_connection_falls_back_to_next_address(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(world: World) -> None:
        stream = (socket.SOCK_STREAM, 6, "")
        addresses: list[Any] = [
            (socket.AF_INET6, *stream, ("::1", world.server.port, 0, 0)),  # the first two refuse connections
            (socket.AF_INET, *stream, ("127.0.0.2", world.server.port)),
            (socket.AF_INET, *stream, ("127.0.0.1", world.server.port)),
        ]
        monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: addresses)
        url, last = world.server.on("/a", Reply(body=b"here")), addresses.pop()
        assert (await world.expect_error(url, retries=0)).code == "connection-refused"
        addresses.append(last)
        assert (await world.get(url)).body == b"here"

    run(scenario)
