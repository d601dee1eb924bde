"""Fixtures for provider source tests."""

import pytest
from builders.mirrors import Mirrors
from servers.authority import Authority
from servers.golden import GoldenWorld
from servers.https import HttpsServer
from servers.proxy import Proxy


@pytest.fixture
def mirrors(https_server: HttpsServer, authority: Authority, proxy: Proxy, monkeypatch: pytest.MonkeyPatch) -> Mirrors:
    """Serve the recorded mirrors under every hostname. Unknown paths return 404."""
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    monkeypatch.setenv("HTTP_PROXY", proxy.url)
    https_server.serve(GoldenWorld().respond)
    return Mirrors(server=https_server, ca_file=str(authority.ca_file))
