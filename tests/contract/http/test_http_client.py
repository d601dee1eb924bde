"""Tests for the HTTP client's statuses, retries, bodies and timeouts against a real HTTPS server."""

import asyncio
import gzip
import hashlib
import socket
import ssl
import time
from dataclasses import replace

import httpx
import pytest
from contract.faulty_server import End, Reply
from contract.http_world import OK, Run, World
from servers.authority import Authority

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage


def test_document_has_status_type_digest_and_url(run: Run) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/v1/versions", replace(OK, headers={"Content-Type": "Application/JSON; charset=utf-8"}))
        document = await world.get(url + "?page=1", headers={"X-Terraform-Version": "1.12.0"})
        assert (document.status, document.body, document.url) == (200, OK.body, url + "?page=1")
        assert document.content_type == "Application/JSON; charset=utf-8"
        assert document.media_type == "application/json"
        assert document.sha256 == hashlib.sha256(OK.body).hexdigest()
        assert document.headers["content-length"] == str(len(OK.body))
        assert (document.redirects, document.credentials_sent) == ((), False)
        (request,) = world.server.requests
        assert request.headers["user-agent"] == "lockwarden/test"
        assert request.headers["x-terraform-version"] == "1.12.0"
        assert request.authorization is None

    run(scenario)


@pytest.mark.parametrize("status", [201, 204, 304, 400, 401, 403, 404, 410, 501])
def test_non_retryable_status_is_returned(status: int, run: Run) -> None:
    async def scenario(world: World) -> None:
        body = b"" if status in (204, 304) else b"reason"
        document = await world.get(world.server.on("/a", Reply(status=status, body=body)))
        assert (document.status, document.body) == (status, body)
        assert len(world.server.requests) == 1

    run(scenario)


@pytest.mark.parametrize("status", [429, 500, 502, 503, 504])
def test_retryable_status_fails_after_retries(status: int, run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", Reply(status=status)) + "?token=secret")
        assert isinstance(error, NoAnswerError)
        assert error.code == "http-status"
        assert error.message.startswith(f"localhost:{world.server.port} returned {status} ")
        assert error.message.endswith("(2 attempts)")
        assert world.server.requested_paths() == ["/a?token=secret"] * 2
        (event,) = world.retries
        assert (event.url, event.stage, event.attempt, event.delay) == (world.server.url("/a"), Stage.VERSIONS, 2, 1.0)
        assert str(status) in event.reason

    run(scenario)


@pytest.mark.parametrize(
    ("status", "headers", "body", "message", "hint"),
    [
        (
            429,
            {"Retry-After": "120"},
            b'{"errors": ["slow down"]}',
            "120 seconds) (server message: “slow down”) (2",
            "--jobs",
        ),
        (429, {}, b"", "429 Too Many Requests (2", "--jobs"),
        (
            503,
            {"Retry-After": "0"},
            b'{"errors": [{"message": "hush, sesame"}]}',
            "redacted",
            "later",
        ),
    ],
)
def test_error_includes_redacted_server_message(
    status: int, headers: dict[str, str], body: bytes, message: str, hint: str, run: Run
) -> None:
    async def scenario(world: World) -> None:
        reply = Reply(status=status, headers=headers, body=body)
        error = await world.expect_error(world.server.on("/a", reply), headers={"Authorization": "Bearer sesame"})
        assert message in error.message
        assert hint in error.hint
        assert "sesame" not in error.message

    run(scenario)


def test_request_succeeds_after_retries_with_backoff(run: Run) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/a", Reply(status=503), Reply(end=End.RESET, raw=b""), Reply(status=429), OK)
        assert (await world.get(url, retries=3)).body == OK.body
        assert world.waits == [1.0, 2.0, 4.0]

    run(scenario)


def test_zero_retries_makes_one_attempt(run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", Reply(status=503), OK), retries=0)
        assert "attempts" not in error.message
        assert (len(world.server.requests), world.waits, world.retries) == (1, [], [])

    run(scenario)


@pytest.mark.parametrize(
    ("retry_after", "wait"),
    [
        ("7", 7.0),
        ("60", 60.0),
        ("61", 30.0),
        ("3600", 30.0),
        ("Sun, 06 Nov 1994 08:49:47 GMT", 10.0),
        ("yesterday", 1.0),
        ("-1", 1.0),
    ],
)
def test_retry_after_is_honoured_up_to_limit(retry_after: str, wait: float, run: Run) -> None:
    async def scenario(world: World) -> None:
        await world.get(world.server.on("/a", Reply(status=429, headers={"Retry-After": retry_after}), OK))
        assert world.waits == [wait]

    run(scenario)


BROKEN: dict[str, tuple[Reply, type[SourceError], str, int]] = {
    "reset before an answer": (Reply(raw=b"", end=End.RESET), NoAnswerError, "connection-reset", 2),
    "closed before an answer": (Reply(raw=b"", end=End.CLOSE), NoAnswerError, "connection-reset", 2),
    "reset in the body": (Reply(body=b"{", length=10, end=End.RESET), NoAnswerError, "connection-reset", 2),
    "cut body": (Reply(body=b"{", length=10, end=End.CLOSE), BadAnswerError, "short-body", 2),
    "cut chunks": (Reply(body=b"{", chunked=True, end=End.CLOSE), BadAnswerError, "short-body", 2),
    "no HTTP": (Reply(raw=b"SSH-2.0-server\r\n\r\n", end=End.CLOSE), BadAnswerError, "not-http", 1),
    "endless head": (Reply(raw=b"HTTP/1.1 200 OK\r\nA: " + b"a" * 300_000), BadAnswerError, "not-http", 1),
    "announced too large": (Reply(length=10_001, end=End.STALL), BadAnswerError, "too-large", 1),
    "too large": (Reply(body=bytes(10_001), chunked=True), BadAnswerError, "too-large", 1),
    "gzip bomb": (
        Reply(headers={"Content-Encoding": "gzip"}, body=gzip.compress(bytes(3_000_000), 1)),
        BadAnswerError,
        "too-large",
        1,
    ),
    "cut gzip": (
        Reply(headers={"Content-Encoding": "gzip"}, body=gzip.compress(OK.body)[:-9]),
        BadAnswerError,
        "short-body",
        2,
    ),
    "damaged gzip": (
        Reply(headers={"Content-Encoding": "gzip"}, body=b"\x1f\x8b\x08\x00" + b"\xff" * 40),
        BadAnswerError,
        "content-encoding",
        1,
    ),
}


@pytest.mark.parametrize("name", BROKEN)
def test_broken_response_raises_typed_error(name: str, run: Run) -> None:
    async def scenario(world: World) -> None:
        reply, kind, code, requests = BROKEN[name]
        error = await world.expect_error(world.server.on("/a", reply))
        assert (type(error), error.code) == (kind, code)
        assert error.message
        assert len(world.server.requests) == requests

    run(scenario)


@pytest.mark.parametrize("limit", [len(OK.body), len(OK.body) + 1])
def test_body_within_limit_is_accepted(limit: int, run: Run) -> None:
    async def scenario(world: World) -> None:
        assert (await world.get(world.server.on("/a", OK), limit=limit)).body == OK.body
        assert (await world.get(world.server.on("/b", replace(OK, chunked=True)), limit=limit)).body == OK.body

    run(scenario)


@pytest.mark.parametrize("encoding", ["gzip", "x-gzip", "identity", "GZIP", "aws-chunked"])
def test_only_gzip_encoding_is_decoded(encoding: str, run: Run) -> None:
    async def scenario(world: World) -> None:
        body = gzip.compress(OK.body) if encoding.lower() == "gzip" else OK.body
        url = world.server.on("/a", Reply(headers={"Content-Encoding": encoding}, body=body))
        assert (await world.get(url)).body == OK.body
        assert world.server.requests[0].headers["accept-encoding"] == "gzip"

    run(scenario)


def test_bytes_beyond_content_length_are_ignored(run: Run) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/a", Reply(body=OK.body + b"trailing", length=len(OK.body), end=End.CLOSE))
        assert (await world.get(url)).body == OK.body

    run(scenario)


@pytest.mark.parametrize(
    "reply",
    [
        Reply(status=404, body=bytes(200_000)),
        Reply(status=404, body=b"cut", length=100, end=End.CLOSE),
        Reply(status=404, headers={"Content-Encoding": "br"}, body=b"x"),
    ],
)
def test_error_status_is_returned_despite_broken_body(reply: Reply, run: Run) -> None:
    async def scenario(world: World) -> None:
        document = await world.get(world.server.on("/a", reply), limit=1_000_000)
        assert document.status == 404
        assert len(document.body) <= 65_536

    run(scenario)


@pytest.mark.parametrize(
    ("content_type", "message"),
    [("text/html; charset=utf-8", "“text/html; charset=utf-8”"), ("", "no content type")],
)
def test_wrong_content_type_is_reported(content_type: str, message: str, run: Run) -> None:
    async def scenario(world: World) -> None:
        headers = {"Content-Type": content_type} if content_type else {}
        url = world.server.on("/a", Reply(headers=headers, body=b"<html>"))
        error = await world.expect_error(url, content_types=frozenset({"application/json"}))
        assert (type(error), error.code) == (BadAnswerError, "content-type")
        assert message in error.message
        assert ("login page" in error.hint) == bool(content_type)
        missing = await world.get(world.server.url("/nowhere"), content_types=frozenset({"application/json"}))
        assert missing.status == 404

    run(scenario)


@pytest.mark.parametrize("reply", [Reply(raw=b"", end=End.STALL), Reply(body=b"{", length=9, end=End.STALL)])
def test_stalled_server_times_out(reply: Reply, run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", reply))
        assert (type(error), error.code, world.waits) == (NoAnswerError, "timeout", [1.0])

    run(scenario, metadata_timeout=0.3)


@pytest.mark.parametrize("raw", [b"", b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n"])
def test_trickling_response_times_out(raw: bytes, run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", Reply(raw=raw, end=End.DRIP)), limit=10**7, retries=0)
        assert (type(error), error.code) == (NoAnswerError, "timeout")

    run(scenario, metadata_timeout=0.5)


def test_refused_connection_is_reported(run: Run) -> None:
    async def scenario(world: World) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            port = listener.getsockname()[1]
        error = await world.expect_error(f"https://127.0.0.1:{port}/?token=secret")
        assert (type(error), error.code) == (NoAnswerError, "connection-refused")
        assert error.message == f"127.0.0.1:{port} refused the connection (2 attempts)"
        assert error.hint

    run(scenario)


def test_dns_failure_is_reported(run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error("https://registry.invalid/", retries=0)
        assert (type(error), error.code) == (NoAnswerError, "dns-failure")
        assert "registry.invalid" in error.message

    run(scenario)


def test_https_to_plain_http_port_is_tls_failure(run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.url("/").replace("http:", "https:"))
        assert (type(error), error.code, world.waits) == (NoAnswerError, "tls-failure", [])

    run(scenario, tls=False)


def test_untrusted_certificate_error_names_issuer(run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", OK))
        assert (type(error), error.code, world.waits) == (NoAnswerError, "tls-certificate", [])
        assert f"localhost:{world.server.port}" in error.message
        assert "Lockwarden tests" in error.message
        assert "SSL_CERT_FILE" in error.hint
        assert world.server.requests == []

    run(scenario, ca_file="")


def test_hostname_mismatch_is_rejected(run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.url("/a", host="127.1"))
        assert error.code == "tls-certificate"
        assert "127.1" in error.message

    run(scenario)


def test_tls_1_1_is_rejected(run: Run, authority: Authority) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", OK), retries=0)
        assert (type(error), error.code) == (NoAnswerError, "tls-failure")

    context = authority.server_context
    newest = context.maximum_version
    try:
        with pytest.warns(DeprecationWarning, match="TLSv1_1"):
            context.maximum_version = ssl.TLSVersion.TLSv1_1
        run(scenario)
    finally:
        context.maximum_version = newest


def test_offline_mode_sends_no_requests(run: Run) -> None:
    async def scenario(world: World) -> None:
        error = await world.expect_error(world.server.on("/a", OK))
        assert (type(error), error.code) == (NoAnswerError, "offline")
        assert world.server.requests == []

    run(scenario, offline=True)


def test_cookies_are_not_stored(run: Run) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/a", replace(OK, headers={"Set-Cookie": "session=1; Path=/"}))
        await world.get(url)
        await world.get(url)
        assert [request.headers.get("cookie") for request in world.server.requests] == [None, None]

    run(scenario)


def test_concurrency_is_limited_per_host(run: Run) -> None:
    async def scenario(world: World) -> None:
        url = world.server.on("/a", OK)
        world.server.release.clear()
        async with asyncio.TaskGroup() as group:
            for _ in range(9):
                group.create_task(world.get(url))
            while len(world.server.requests) < 3:  # noqa: ASYNC110 - polls the request log
                await asyncio.sleep(0)
            world.server.release.set()
        assert len(world.server.requests) == 9
        assert world.server.max_concurrent == 3

    run(scenario, documents_per_host=3)


def test_queue_time_does_not_count_towards_timeout(run: Run) -> None:
    async def scenario(world: World) -> None:
        slow = world.server.on("/slow", Reply(raw=b"", end=End.STALL))
        first = asyncio.ensure_future(world.expect_error(slow, retries=0))
        await asyncio.sleep(0)
        document = await world.get(world.server.on("/a", OK), retries=0)
        assert (document.status, (await first).code) == (200, "timeout")

    run(scenario, documents_per_host=1, metadata_timeout=2.0)


def test_injected_transport_is_used() -> None:
    def respond(request: httpx.Request) -> httpx.Response:
        return httpx.Response(200, json={"host": request.url.host})

    async def scenario() -> HttpDocument:
        async with HttpClient(HttpSettings(), transport=httpx.MockTransport(respond), now=time.time) as client:
            return await client.get_document("https://example.test/", stage=Stage.DISCOVERY, limit=100)

    assert asyncio.run(scenario()).body == b'{"host":"example.test"}'


def test_client_requires_async_with() -> None:
    async def scenario() -> None:
        await HttpClient(HttpSettings(), now=time.time).get_document(
            "https://example.test/", stage=Stage.DISCOVERY, limit=100
        )

    with pytest.raises(RuntimeError, match="async with"):
        asyncio.run(scenario())
