"""Resolve host names in dedicated threads.

A lookup cannot be cancelled and can take 30 seconds if the name server is unresponsive. In the shared thread pool, a
few such lookups would block other hosts and delay exit.
"""

import asyncio
import contextlib
import socket
import threading
from collections.abc import Awaitable, Callable, Sequence
from typing import Final

_STAGGER: Final = 0.25
"""Seconds before the next address is tried in parallel (RFC 8305)."""

_LookupResult = tuple[str, ...] | OSError


class DnsResolver:
    """Resolves names for one client, sharing concurrent lookups of the same name."""

    def __init__(self) -> None:
        self._pending: dict[str, asyncio.Future[_LookupResult]] = {}

    async def resolve(self, host: str) -> tuple[str, ...]:
        """Return the host's addresses in order of preference. Raises OSError if there are none."""
        future = self._pending.get(host)
        if future is None:
            future = self._pending[host] = asyncio.get_running_loop().create_future()
            threading.Thread(target=self._look_up, args=(host, future), name="name lookup", daemon=True).start()
        outcome = await asyncio.shield(future)
        if isinstance(outcome, OSError):
            raise outcome
        return outcome

    def _look_up(self, host: str, future: asyncio.Future[_LookupResult]) -> None:
        outcome: _LookupResult
        try:
            infos = socket.getaddrinfo(host.encode("ascii"), None, type=socket.SOCK_STREAM)
            outcome = tuple(dict.fromkeys(str(address[0]) for *_, address in infos))
        except OSError as error:
            outcome = error
        with contextlib.suppress(RuntimeError):  # the loop may be closed by now
            future.get_loop().call_soon_threadsafe(self._settle, host, future, outcome)

    def _settle(self, host: str, future: asyncio.Future[_LookupResult], outcome: _LookupResult) -> None:
        del self._pending[host]
        future.set_result(outcome)


async def connect_to_any[T](
    addresses: Sequence[str], connect: Callable[[str], Awaitable[T]], close: Callable[[T], Awaitable[None]]
) -> T:
    """Race staggered connection attempts, return the first to succeed and close the others.

    If all fail, raise the last error.
    """
    remaining = list(addresses)
    attempts: set[asyncio.Future[T]] = set()
    failure: BaseException = OSError("the hostname does not resolve to any IP address")
    try:
        while remaining or attempts:
            if remaining:
                attempts.add(asyncio.ensure_future(connect(remaining.pop(0))))
            done, _ = await asyncio.wait(
                attempts, timeout=_STAGGER if remaining else None, return_when=asyncio.FIRST_COMPLETED
            )
            for future in done:
                attempts.discard(future)
                if (error := future.exception()) is None:
                    return future.result()
                failure = error
        raise failure
    finally:
        for future in attempts:
            future.cancel()
        for result in await asyncio.gather(*attempts, return_exceptions=True):
            if not isinstance(result, BaseException):
                await close(result)
