"""Tests for the HTTP features that OCI needs: HEAD requests and host-bound Authorization headers."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any
from urllib.request import getproxies

import httpx
import pytest
from contract.oci.harness import HOST, OTHER_HOST, OciHarness, redirect
from servers.https import HttpsServer, run_server

from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.downloads import download
from lockwarden.core.sources.http.package_streams import PackageStream
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import BadAnswerError, SourceError, Stage
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.demo.world import Response

SECRET = {"Authorization": "Bearer s3cret"}
PAGE = f"https://{HOST}/page"


def get(harness: OciHarness, url: str, **options: Any) -> HttpDocument:
    kwargs = {"stage": Stage.INDEX, "limit": 100, **options}
    document: HttpDocument = run(harness, lambda client: client.get_document(url, **kwargs))
    return document


def run(harness: OciHarness, work: Callable[[HttpClient], Awaitable[Any]]) -> Any:
    async def main() -> Any:
        async with HttpClient(
            HttpSettings(proxies=getproxies(), ca_file=harness.ca_file, metadata_timeout=60.0),
            now=time.time,
        ) as client:
            return await work(client)

    return asyncio.run(main())


def long_page(host: str, path: str, headers: Mapping[str, str]) -> Response:
    return redirect("/page") if path == "/moved" else Response.from_bytes(b"x" * 5000)


def test_head_ignores_body_size_limit(harness: OciHarness) -> None:
    harness.server.serve(long_page)
    document = get(harness, PAGE, method="HEAD")
    assert (document.status, document.body, document.headers["content-length"]) == (200, b"", "5000")
    with pytest.raises(BadAnswerError, match="limit"):
        get(harness, PAGE)


def test_redirect_preserves_head_method(harness: OciHarness) -> None:
    harness.server.serve(long_page)
    get(harness, f"https://{HOST}/moved", method="HEAD")
    assert harness.list_requests() == ["HEAD /moved", "HEAD /page"]


def test_authorization_is_dropped_on_cross_host_redirect(harness: OciHarness) -> None:
    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return redirect(f"https://{OTHER_HOST}/there") if host == HOST else Response.from_bytes(b"x")

    harness.server.serve(respond)
    document = get(harness, PAGE, headers=SECRET)
    assert harness.authorizations_by_host() == {HOST: {"Bearer s3cret"}, OTHER_HOST: set()}
    assert document.credentials_sent is False
    assert get(harness, f"https://{OTHER_HOST}/there", headers=SECRET).credentials_sent is True
    assert get(harness, f"https://{OTHER_HOST}/there").credentials_sent is False


@pytest.fixture
def plain_server() -> Any:
    with run_server(lambda host, path, headers: Response.from_bytes(b"x"), context=None) as server:
        yield server


@pytest.mark.parametrize(("allowed", "seen"), [(False, None), (True, "Bearer s3cret")])
def test_authorization_over_loopback_http_is_opt_in(
    harness: OciHarness, plain_server: HttpsServer, allowed: bool, seen: str | None
) -> None:
    get(harness, plain_server.url, headers=SECRET, plain_secrets=allowed)
    assert [request.authorization for request in plain_server.journal.requests] == [seen]


def test_authorization_is_never_sent_over_remote_http(harness: OciHarness) -> None:
    settings = HttpSettings(proxies=getproxies(), ca_file=harness.ca_file, insecure_http_hosts=frozenset({HOST}))
    seen: list[str | None] = []

    async def main() -> None:
        def respond(request: httpx.Request) -> httpx.Response:
            seen.append(request.headers.get("authorization"))
            return httpx.Response(200)

        async with HttpClient(settings, transport=httpx.MockTransport(respond), now=time.time) as client:
            await client.get_document(
                f"http://{HOST}/", stage=Stage.INDEX, limit=10, headers=SECRET, plain_secrets=True
            )

    asyncio.run(main())
    assert seen == [None]


def test_download_uses_custom_headers_and_error_factory(harness: OciHarness) -> None:
    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return Response.from_bytes(b"bytes") if "authorization" in headers else Response.from_status(401)

    def build_error(stream: PackageStream, stage: Stage) -> SourceError:
        return BadAnswerError(
            f"{stream.status} {stream.headers['content-type']}", stage=stage, code=ProblemCode.CHALLENGED
        )

    async def work(client: HttpClient) -> int:
        async with PackageStore(None, now=time.time) as store:
            with pytest.raises(BadAnswerError, match="401 text/plain") as caught:
                await download(client, PAGE, store, make_error=build_error)
            assert caught.value.code is ProblemCode.CHALLENGED
            return (await download(client, PAGE, store, headers=SECRET)).size

    harness.server.serve(respond)
    assert run(harness, work) == 5


def test_download_enforces_declared_size(harness: OciHarness) -> None:
    async def work(client: HttpClient) -> None:
        async with PackageStore(None, now=time.time) as store:
            await download(client, PAGE, store, declared_size=4)

    harness.server.serve(lambda host, path, headers: Response.from_bytes(b"bytes"))
    with pytest.raises(BadAnswerError) as caught:
        run(harness, work)
    assert caught.value.code == "long-body"
