"""Resolve host names in dedicated threads.

A lookup cannot be cancelled and can take 30 seconds if the name server is unresponsive. In the shared thread pool, a
few such lookups would block other hosts and delay exit.
"""

from __future__ import annotations

import asyncio
import contextlib
import socket
import threading
from collections.abc import Awaitable, Callable, Sequence
from typing import Final, TypeVar

_T = TypeVar("_T")
_STAGGER: Final = 0.25
"""Seconds before the next address is tried in parallel (RFC 8305)."""

_Found = tuple[str, ...] | OSError


class NameLookups:
    """Resolves names for one client, sharing concurrent lookups of the same name."""

    def __init__(self) -> None:
        self._under_way: dict[str, asyncio.Future[_Found]] = {}

    async def addresses(self, host: str) -> tuple[str, ...]:
        """Return the host's addresses in order of preference. Raises OSError if there are none."""
        future = self._under_way.get(host)
        if future is None:
            future = self._under_way[host] = asyncio.get_running_loop().create_future()
            threading.Thread(target=self._look_up, args=(host, future), name="name lookup", daemon=True).start()
        outcome = await asyncio.shield(future)
        if isinstance(outcome, OSError):
            raise outcome
        return outcome

    def _look_up(self, host: str, found: asyncio.Future[_Found]) -> None:
        outcome: _Found
        try:
            infos = socket.getaddrinfo(host.encode("ascii"), None, type=socket.SOCK_STREAM)
            outcome = tuple(dict.fromkeys(str(address[0]) for *_, address in infos))
        except OSError as error:
            outcome = error
        with contextlib.suppress(RuntimeError):  # the loop may be closed by now
            found.get_loop().call_soon_threadsafe(self._settle, host, found, outcome)

    def _settle(self, host: str, found: asyncio.Future[_Found], outcome: _Found) -> None:
        del self._under_way[host]
        found.set_result(outcome)


async def first_connected(
    addresses: Sequence[str], connect: Callable[[str], Awaitable[_T]], close: Callable[[_T], Awaitable[None]]
) -> _T:
    """Race staggered connection attempts, return the first to succeed and close the others.

    If all fail, raise the last error.
    """
    remaining = list(addresses)
    attempts: set[asyncio.Future[_T]] = set()
    failure: BaseException = OSError("the host has no address")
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
