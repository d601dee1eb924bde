"""A test harness that pairs an HTTP client with a scripted server."""

from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any

import pytest
from contract.faulty_server import FaultyServer, Reply

from lockwarden.core.authentication.evidence.events import AuditEvent, RetryScheduled
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.host_tokens import CredentialsLookup, find_no_credentials
from lockwarden.core.sources.http.package_streams import PackageStream
from lockwarden.core.sources.http.retries import RetryBudget
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage

Run = Callable[..., None]
"""Runs a scenario: `run(scenario, tls=..., credentials=..., **settings)`."""
JSON = {"Content-Type": "application/json"}
OK = Reply(headers=JSON, body=b'{"versions": []}')


class World:
    """A scripted server and a client whose retry delays and events are recorded."""

    def __init__(
        self, server: FaultyServer, settings: HttpSettings, credentials: CredentialsLookup = find_no_credentials
    ) -> None:
        self.server = server
        self.waits: list[float] = []
        self.events: list[AuditEvent] = []
        self.client = HttpClient(
            settings,
            report=self.events.append,
            credentials=credentials,
            sleep=self.sleep,
            now=lambda: 784_111_777.0,
        )

    @property
    def retries(self) -> list[RetryScheduled]:
        return [event for event in self.events if isinstance(event, RetryScheduled)]

    async def sleep(self, seconds: float) -> None:
        self.waits.append(seconds)

    async def get(self, url: str, **options: Any) -> HttpDocument:
        return await self.client.get_document(url, **{"stage": Stage.VERSIONS, "limit": 10_000, **options})

    @asynccontextmanager
    async def stream_package(self, url: str) -> AsyncIterator[PackageStream]:
        async with AsyncExitStack() as stack:
            budget = RetryBudget(self.client.settings.package_retries)
            begin = self.client.start_download
            slot = stack.enter_context(self.client.create_download_slot())
            yield await self.client.run_with_retries(url, Stage.PACKAGE, budget, slot, lambda: begin(url, stack, slot))

    async def expect_error(self, url: str, **options: Any) -> SourceError:
        with pytest.raises((NoAnswerError, BadAnswerError)) as caught:
            await self.get(url, **options)
        assert caught.value.stage is Stage.VERSIONS
        return caught.value
