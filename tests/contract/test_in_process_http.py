"""The in-process HTTP shortcut applies only to complete responses from a trusted test server."""

import asyncio
import time
from collections.abc import Mapping
from pathlib import Path

import pytest
from servers.authority import Authority
from servers.https import HttpsServer
from servers.proxy import Proxy
from servers.socket_bypass import bypass_sockets, use_real_connections

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, Stage
from lockwarden.demo.world import Response


def fetch(settings: HttpSettings, path: str) -> bytes:
    async def get() -> bytes:
        async with HttpClient(settings, now=time.time) as client:
            url = f"https://registry.example.test{path}"
            return (await client.get_document(url, stage=Stage.DISCOVERY, limit=100, retries=0)).body

    with bypass_sockets():
        return asyncio.run(get())


def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
    length = "9" if path == "/short" else "4"
    return Response(headers=(("Content-Length", length),), body=b"body")


def test_only_complete_trusted_responses_skip_the_socket(
    https_server: HttpsServer, proxy: Proxy, authority: Authority, tmp_path: Path
) -> None:
    https_server.serve(respond)
    settings = HttpSettings(proxies={"https": proxy.url}, ca_file=str(authority.ca_file))
    assert fetch(settings, "/whole") == b"body"
    assert proxy.connects.requests == ()
    with pytest.raises((BadAnswerError, NoAnswerError)):
        fetch(settings, "/short")
    assert len(proxy.connects.requests) == 1
    assert [request.path for request in https_server.journal.requests] == ["/whole", "/short"]
    with use_real_connections():
        assert fetch(settings, "/whole") == b"body"
    assert len(proxy.connects.requests) == 2

    # Certificate verification still applies.
    other_authority = Authority.make(tmp_path)
    with pytest.raises(NoAnswerError):
        fetch(HttpSettings(proxies={"https": proxy.url}, ca_file=str(other_authority.ca_file)), "/whole")
    assert len(https_server.journal.requests) == 3
