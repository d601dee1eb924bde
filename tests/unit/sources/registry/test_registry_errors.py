"""Messages and hints for a registry's HTTP error responses."""

import asyncio
import json
import time

import pytest
from builders.tables import table

from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.registry.client import RegistryClient
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version
from lockwarden.demo.transport import WorldTransport
from lockwarden.demo.world import Response, World

PUBLIC, PRIVATE = "registry.opentofu.org", "registry.example.test"
DISCOVERY = {"/.well-known/terraform.json": Response.from_json({"providers.v1": "/v1/"})}
TOKEN = "sesame-8f2e61"
NO_CREDENTIALS = "registry needs no credentials"
TOKEN_VARIABLE = "TF_TOKEN_registry_example_test"


def error_response(status: int, *errors: str) -> Response:
    body = json.dumps({"errors": errors}).encode()
    return Response(status=status, headers=(("Content-Type", "application/json"),), body=body)


def fetch_error(
    host: str, response: Response, *, token: str | None = None, package: bool = False, world: World | None = None
) -> SourceError:
    """Return the error raised when a version list or package metadata request gets this response."""
    path = "/v1/acme/widget/1.2.3/download/linux/amd64" if package else "/v1/acme/widget/versions"
    transport = WorldTransport(world or World.from_sites([(host, {**DISCOVERY, path: response})]))

    async def fetch() -> None:
        async with (
            HttpClient(
                HttpSettings(metadata_retries=0), transport=transport, credentials=lambda _: token, now=time.time
            ) as http,
            PackageStore(None, now=time.time) as store,
        ):
            client = RegistryClient(http, store, client=Client.OPENTOFU, services={})
            address = ProviderAddress.parse(f"{host}/acme/widget")
            if package:
                await client.fetch_metadata(address, Version(1, 2, 3), Platform("linux", "amd64"))
            else:
                await client.fetch_versions(address)

    with pytest.raises(SourceError) as caught:
        asyncio.run(fetch())
    assert TOKEN not in f"{caught.value.message}{caught.value.hint}"
    return caught.value


@table(
    ("host", "response", "token", "message", "hint"),
    [
        (
            PUBLIC,
            error_response(403, "rate limited"),
            None,
            "403 Forbidden (server message: “rate limited”)",
            NO_CREDENTIALS,
        ),
        (PUBLIC, error_response(401), None, "refused the request: 401", NO_CREDENTIALS),
        (
            PUBLIC,
            error_response(401, "no"),
            TOKEN,
            "given credentials: 401 Unauthorized (server message: “no”)",
            "renew the token",
        ),
        (
            PRIVATE,
            error_response(401, "log in"),
            None,
            "requires authentication credentials: 401",
            TOKEN_VARIABLE,
        ),
        (
            PRIVATE,
            error_response(403, f"{TOKEN} is unknown"),
            TOKEN,
            "redacted",
            "permissions",
        ),
        (
            PRIVATE,
            error_response(400, "bad name"),
            None,
            "400 Bad Request (server message: “bad name”)",
            "proxy",
        ),
        (PRIVATE, error_response(501), None, "501 Not Implemented", "administrator"),
        (
            PUBLIC,
            error_response(404, "Not Found"),
            None,
            "does not have a provider named registry.opentofu.org/acme/widget",
            "typos",
        ),
        (
            PRIVATE,
            error_response(404, "it was renamed"),
            None,
            "registry.example.test/acme/widget (server message: “it was renamed”)",
            TOKEN_VARIABLE,
        ),
    ],
)
def test_error_includes_server_message_and_hint(
    host: str, response: Response, token: str | None, message: str, hint: str
) -> None:
    error = fetch_error(host, response, token=token)
    assert message in error.message
    assert hint in error.hint
    assert "Not Found”" not in error.message


def test_package_404_reports_unavailable_platform() -> None:
    error = fetch_error(PUBLIC, error_response(404, "Not Found"), package=True)
    assert error.message == "registry.opentofu.org/acme/widget 1.2.3 is not available for linux_amd64"
    assert "publisher" in error.hint


def test_public_registry_without_discovery_is_blocked() -> None:
    world = World.from_sites([(PUBLIC, {})])
    error = fetch_error(PUBLIC, Response(), world=world)
    assert error.code == "access-refused"
    assert "proxy" in error.hint
    assert "credentials" in fetch_error(PRIVATE, Response(), world=World.from_sites([(PRIVATE, {})])).hint
