"""Fixtures for the OCI registry tests."""

from collections.abc import Iterator

import pytest
from contract.oci.harness import OciHarness
from servers.authority import Authority
from servers.https import HttpsServer
from servers.oci_registry import Registry, running_registry
from servers.proxy import Proxy


@pytest.fixture(scope="session")
def registry(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Registry]:
    """A real registry that allows anonymous access."""
    with running_registry(tmp_path_factory.mktemp("registry")) as running:
        yield running


@pytest.fixture(scope="session")
def password_registry(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Registry]:
    """A real registry that requires basic authentication."""
    with running_registry(tmp_path_factory.mktemp("password-registry"), password=True) as running:
        yield running


@pytest.fixture
def harness(
    https_server: HttpsServer, authority: Authority, proxy: Proxy, monkeypatch: pytest.MonkeyPatch
) -> OciHarness:
    """A harness that routes all test hosts to the test HTTPS server."""
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    monkeypatch.setenv("HTTP_PROXY", proxy.url)
    return OciHarness(server=https_server, ca_file=str(authority.ca_file))
