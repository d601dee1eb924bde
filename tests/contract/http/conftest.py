"""Fixtures for the HTTP client tests."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

import pytest
from contract.faulty_server import faulty_server
from contract.http_world import Run, World
from msgspec.structs import replace
from servers.authority import Authority

from lockwarden.core.sources.http.host_tokens import CredentialsLookup, find_no_credentials
from lockwarden.core.sources.http.transport.settings import HttpSettings


@pytest.fixture
def settings(authority: Authority) -> HttpSettings:
    return HttpSettings(ca_file=str(authority.ca_file), user_agent="lockwarden/test", metadata_timeout=60.0)


@pytest.fixture
def run(authority: Authority, settings: HttpSettings) -> Run:
    """Run an async scenario with a scripted server and a client."""

    def run_scenario(
        scenario: Callable[[World], Awaitable[None]],
        *,
        tls: bool = True,
        credentials: CredentialsLookup = find_no_credentials,
        **overrides: Any,
    ) -> None:
        async def main() -> None:
            async with faulty_server(authority.server_context if tls else None) as server:
                world = World(server, replace(settings, **overrides), credentials)
                async with world.client:
                    await scenario(world)

        asyncio.run(main())

    return run_scenario
