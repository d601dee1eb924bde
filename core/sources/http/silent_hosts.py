"""Stop waiting for a host as soon as one request to it has timed out. This suits requests that may be left out.

A firewall may admit a registry, but drop the packets for the host of its checksums. Each release would wait in turn.
"""

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Final

from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.interceptor import DocumentRequest, PassThrough
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import NoAnswerError, SourceError, Stage

_SKIPPED: Final = "an earlier request to this host timed out"


class SilentHosts(PassThrough):
    """An interceptor that fails a host's pending and later requests for documents after its first timeout."""

    def __init__(self) -> None:
        self._silent: set[str] = set()
        self._holding: set[str] = set()
        """The hosts whose packages do not arrive. A virus scanner can hold those, and still pass the documents."""
        self._waits: defaultdict[str, set[asyncio.Timeout]] = defaultdict(set)

    async def get_document(self, request: DocumentRequest, send: Callable[[], Awaitable[HttpDocument]]) -> HttpDocument:
        host = _get_host(request.url)
        if host not in self._silent:
            with suppress(TimeoutError):
                return await self._wait_for(host, send)
        raise NoAnswerError(_SKIPPED, stage=request.stage, code=ProblemCode.TIMEOUT)

    @contextmanager
    def guard_download(self, url: str) -> Iterator[None]:
        """Fail a download at once if an earlier one has timed out. `get_package` would hide the cached packages too."""
        host = _get_host(url)
        if host in self._holding:
            raise NoAnswerError(_SKIPPED, stage=Stage.PACKAGE, code=ProblemCode.TIMEOUT)
        try:
            yield
        except SourceError as error:
            if error.code in {ProblemCode.TIMEOUT, ProblemCode.TOO_SLOW}:
                self._holding.add(host)
            raise

    async def _wait_for(self, host: str, send: Callable[[], Awaitable[HttpDocument]]) -> HttpDocument:
        async with asyncio.timeout(None) as wait:
            self._waits[host].add(wait)
            try:
                return await send()
            except SourceError as error:
                if error.code is ProblemCode.TIMEOUT:
                    self._give_up(host, wait)
                raise
            finally:
                self._waits[host].discard(wait)

    def _give_up(self, host: str, own_wait: asyncio.Timeout) -> None:
        self._silent.add(host)
        for wait in self._waits.pop(host, set()) - {own_wait}:
            wait.reschedule(asyncio.get_running_loop().time())


def _get_host(url: str) -> str:
    return url.partition("://")[2].partition("/")[0]
