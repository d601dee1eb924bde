"""Tests for redirects and credential forwarding in the HTTP client."""

import asyncio
import time
from dataclasses import replace

import httpx
import pytest
from builders.tables import table
from contract.faulty_server import End, FaultyServer, Reply, faulty_server
from contract.http_world import OK, Run, World
from servers.authority import Authority

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, Stage

TOKEN = "s3cret"


def redirect(location: str, status: int = 302) -> Reply:
    return Reply(status=status, headers={"Location": location}, body=b"moved")


def sent_tokens(server: FaultyServer) -> list[str | None]:
    return [request.authorization for request in server.requests]


def server_host(world: World) -> str:
    return f"localhost:{world.server.port}"


@pytest.mark.parametrize("status", [301, 302, 303, 307, 308])
def test_redirect_is_followed_and_recorded(status: int, run: Run) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/moved/here", OK)
        url = world.server.on("/a/b", redirect("../moved/here?signature=secret#part", status))
        document = await world.get(url + "?token=secret")
        assert document.body == OK.body
        assert document.url == world.server.url("/moved/here?signature=secret")
        assert document.redirects == (world.server.url("/a/b"),)

    run(scenario)


def test_cross_host_https_redirect_is_followed(run: Run) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/there", OK)
        url = world.server.on("/here", redirect(world.server.url("/there", host="127.0.0.1")))
        assert (await world.get(url)).url == world.server.url("/there", host="127.0.0.1")

    run(scenario)


REFUSED = {
    "plain http on the same host": ("http://localhost/", "downgrades"),
    "plain http elsewhere": ("http://example.test/", "downgrades"),
    "a file": ("file:///etc/hostname", "not “file”"),
    "ftp": ("ftp://example.test/", "not “ftp”"),
    "a password": ("https://user:s3cret@example.test/", "username"),
    "no host name": ("https://[", "invalid hostname"),
    "no URL": ("https://example.test:port/", "URL is invalid"),
    "a very long URL": ("/" + "../" * 6000, "18001 characters"),
}


@pytest.mark.parametrize("name", REFUSED)
def test_unsafe_redirect_is_rejected_and_redacted(name: str, run: Run) -> None:
    async def scenario(world: World) -> None:
        location, reason = REFUSED[name]
        error = await world.expect_error(world.server.on("/a", redirect(location)) + "?token=s3cret")
        assert (type(error), error.code) == (NoAnswerError, "redirect-refused")
        assert f"localhost:{world.server.port}" in error.message
        assert reason in error.message
        assert "s3cret" not in error.message
        assert len(world.server.requests) == 1

    run(scenario)


@table(
    "target",
    [
        "localhost",
        "a.localhost",
        "127.0.0.1",
        "127.1",
        "[::1]",
        "169.254.169.254",
        "[::ffff:169.254.1.1]",
        "0.0.0.0",
        "224.0.0.1",
    ],
)
def test_redirect_from_remote_host_to_local_address_is_refused(target: str) -> None:
    requested: list[str] = []

    def respond(request: httpx.Request) -> httpx.Response:
        requested.append(str(request.url))
        return httpx.Response(302, headers={"Location": f"https://{target}/latest"})

    async def scenario() -> None:
        async with HttpClient(HttpSettings(), transport=httpx.MockTransport(respond), now=time.time) as client:
            await client.get_document("https://example.test/", stage=Stage.INDEX, limit=100)

    with pytest.raises(NoAnswerError) as caught:
        asyncio.run(scenario())
    assert (caught.value.code, requested) == ("redirect-refused", ["https://example.test/"])


def test_redirect_without_location_is_rejected(run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", Reply(status=307)))
        assert (type(error), error.code) == (BadAnswerError, "redirect-broken")

    run(scenario)


@pytest.mark.parametrize(("options", "requests"), [({}, 10), ({"max_redirects": 5}, 6), ({"max_redirects": 0}, 1)])
def test_redirect_loop_stops_at_limit(options: dict[str, int], requests: int, run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", redirect("/a")), **options)
        assert (type(error), error.code) == (NoAnswerError, "too-many-redirects")
        assert (len(world.server.requests), world.waits) == (requests, [])

    run(scenario)


@pytest.mark.parametrize("body", [Reply(body=bytes(100_000)), Reply(body=b"cut", length=99, end=End.CLOSE)])
def test_redirect_body_is_ignored(body: Reply, run: Run) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/b", OK)
        url = world.server.on("/a", replace(body, status=302, headers={"Location": "/b"}))
        assert (await world.get(url)).body == OK.body

    run(scenario)


def test_token_follows_same_host_redirect(run: Run) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/b", OK)
        document = await world.get(world.server.on("/a", redirect("/b")), credentials_for=server_host(world))
        assert sent_tokens(world.server) == [f"Bearer {TOKEN}"] * 2
        assert document.credentials_sent

    run(scenario, credentials=lambda host: TOKEN)


def test_empty_token_is_sent_as_bare_bearer(run: Run) -> None:
    """This matches Go. CI sets a missing secret to an empty string, and most registries accept the request."""

    async def scenario(world: World) -> None:
        document = await world.get(world.server.on("/a", OK), credentials_for=server_host(world))
        assert (document.body, sent_tokens(world.server)) == (OK.body, ["Bearer"])

    run(scenario, credentials=lambda host: "")


def test_token_stays_dropped_after_cross_host_redirect(run: Run) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/c", Reply(status=401))
        world.server.on("/b", redirect(world.server.url("/c")))
        url = world.server.on("/a", redirect(world.server.url("/b", host="127.0.0.1")))
        document = await world.get(url, credentials_for=server_host(world))
        assert sent_tokens(world.server) == [f"Bearer {TOKEN}", None, None]
        assert (document.status, document.credentials_sent) == (401, False)

    run(scenario, credentials=lambda host: TOKEN)


@pytest.mark.parametrize("name", ["Authorization", "Cookie", "Proxy-Authorization"])
def test_sensitive_headers_are_not_sent_to_other_hosts(run: Run, name: str) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/b", Reply())
        url = world.server.on("/a", redirect(world.server.url("/b", host="127.0.0.1")))
        await world.client.get_document(url, stage=Stage.METADATA, limit=1000, headers={name: "secret"})
        assert [request.headers.get(name.lower()) for request in world.server.requests] == ["secret", None]

    run(scenario)


def test_token_is_not_sent_to_other_port(run: Run, authority: Authority) -> None:
    async def scenario(world: World) -> None:
        async with faulty_server(authority.server_context) as other:
            await world.get(other.on("/a", OK), credentials_for=server_host(world))
            await world.get(world.server.on("/a", redirect(other.url("/a"))), credentials_for=server_host(world))
            assert sent_tokens(other) == [None, None]

    run(scenario, credentials=lambda host: TOKEN)


def test_token_is_sent_to_extra_host_only_if_listed(run: Run) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/a", OK)
        for extra_hosts in (frozenset({server_host(world)}), frozenset[str]()):
            await world.get(url, credentials_for="example.test", extra_credential_hosts=extra_hosts)
        assert sent_tokens(world.server) == ["Bearer token of example.test", None]

    run(scenario, credentials=lambda host: f"token of {host}")


def test_token_is_not_sent_over_plain_http(run: Run) -> None:
    async def scenario(world: World) -> None:
        document = await world.get(world.server.on("/a", OK), credentials_for=server_host(world))
        assert sent_tokens(world.server) == [None]
        assert not document.credentials_sent

    run(scenario, tls=False, credentials=lambda host: TOKEN)


def test_host_without_token_is_queried_anonymously(run: Run) -> None:
    async def scenario(world: World) -> None:
        document = await world.get(world.server.on("/a", Reply(status=401)), credentials_for=server_host(world))
        assert (sent_tokens(world.server), document.credentials_sent) == ([None], False)

    run(scenario)


def test_cross_host_redirect_keeps_only_safe_headers(run: Run) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/b", OK)
        url = world.server.on("/a", redirect(world.server.url("/b", host="127.0.0.1")))
        await world.get(url, headers={"authorization": "Basic dXNlcjpw", "X-Other": "1"})
        assert sent_tokens(world.server) == ["Basic dXNlcjpw", None]
        assert [request.headers.get("x-other") for request in world.server.requests] == ["1", "1"]

    run(scenario)


@pytest.mark.parametrize("token", ["two\r\nlines", "tökën"])
def test_invalid_token_is_rejected_without_leaking(token: str, run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", OK), credentials_for=server_host(world))
        assert (type(error), error.code) == (NoAnswerError, "credentials-unusable")
        assert token not in error.message
        assert world.server.requests == []

    run(scenario, credentials=lambda host: token)


def test_plain_http_is_allowed_on_loopback(run: Run) -> None:
    async def scenario(world: World) -> None:
        world.server.on("/b", OK)
        assert (await world.get(world.server.on("/a", redirect("/b")))).status == 200

    run(scenario, tls=False)


def test_http_to_https_redirect_is_followed(run: Run, authority: Authority) -> None:
    async def scenario(world: World) -> None:
        async with faulty_server(None) as plain:
            world.server.on("/b", OK)
            assert (await world.get(plain.on("/a", redirect(world.server.url("/b"))))).status == 200

    run(scenario)


REFUSED_URLS = {
    "plain http": "http://example.test/a?token=s3cret",
    "a file": "file:///etc/hostname",
    "a password": "https://user:s3cret@example.test/",
    "no scheme": "//example.test/",
    "no host name": "https://[",
    "no URL": "https://example.test:port/",
    "nothing": "",
    "no host": "https:///a",
    "a very long URL": "https://example.test/" + "a" * 20_000,
}


@pytest.mark.parametrize("name", REFUSED_URLS)
def test_unsafe_or_malformed_url_is_rejected(name: str, run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(REFUSED_URLS[name])
        assert (type(error), error.code) == (BadAnswerError, "url-refused")
        assert "s3cret" not in error.message
        assert len(error.message) < 500

    run(scenario)


def test_insecure_host_allows_http_without_credentials() -> None:
    def respond(request: httpx.Request) -> httpx.Response:
        return httpx.Response(200, headers=[(b"X-Sent", request.headers.get("authorization", "nothing").encode())])

    async def scenario(host: str, url: str) -> str:
        settings = HttpSettings(insecure_http_hosts=frozenset({host}))
        client = HttpClient(
            settings, transport=httpx.MockTransport(respond), credentials=lambda host: TOKEN, now=time.time
        )
        async with client:
            document = await client.get_document(
                url, stage=Stage.INDEX, limit=10, credentials_for=host, headers={"Authorization": "mine"}
            )
        return document.headers["x-sent"]

    assert asyncio.run(scenario("example.test", "http://example.test:8080/")) == "nothing"
    assert asyncio.run(scenario("example.test:8080", "http://example.test:8080/")) == "nothing"
    with pytest.raises(BadAnswerError, match="plain HTTP"):
        asyncio.run(scenario("example.test:8080", "http://example.test/"))
