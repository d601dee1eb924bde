"""`check` works on the networks where `init` does. The tests use real sockets, with scaled times."""

import signal
import ssl
import threading
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import msgspec
import pytest
import trustme
from builders.three_providers import MIRROR, ThreeProviders, another_package
from servers.authority import NAMES
from servers.company_networks import SIGNATURE, CompanyNetwork, Conditions
from servers.https import ConnectionFault, FaultMode, HttpsServer, run_server
from servers.installed import Lockwarden
from servers.proxy import LOST_HANDSHAKE, run_proxy
from servers.socks import run_socks_proxy

from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.demo.world import Response


@dataclass(frozen=True)
class Network:
    conditions: Conditions
    source: str = "direct"
    has_intermediate_ca: bool = False
    has_socks_proxy: bool = False
    proxy_failures: tuple[int, ...] = ()
    request_timeout: int = 10


FULL_QUEUE = Conditions(package_delay=2.2, delayed_packages=8)
TWO_CONNECTIONS = Conditions(package_delay=3.5, delayed_packages=2, connections=2)
NETWORKS = {
    "short links in a mirror": Network(replace(FULL_QUEUE, lists_signed_links=True), MIRROR),
    "short links in a registry": Network(replace(FULL_QUEUE, lists_signed_links=True)),
    "redirects to short links": Network(replace(FULL_QUEUE, redirects_to_signed_links=True)),
    "virus scanner": Network(Conditions(package_delay=2.5), MIRROR),
    "two connections": Network(TWO_CONNECTIONS, MIRROR),
    "four connections": Network(replace(TWO_CONNECTIONS, delayed_packages=4, connections=4)),
    "short links and two connections": Network(replace(TWO_CONNECTIONS, lists_signed_links=True), MIRROR),
    "redirects and two connections": Network(replace(TWO_CONNECTIONS, redirects_to_signed_links=True)),
    "rate limit": Network(Conditions(requests_per_second=5)),
    "429 on a listing": Network(Conditions(first_failure=(".json", 429)), MIRROR),
    "618 from GitHub": Network(Conditions(first_failure=(".zip", 618))),
    "intermediate CA": Network(Conditions(), has_intermediate_ca=True),
    "SOCKS proxy": Network(Conditions(), has_socks_proxy=True),
    "lost handshake": Network(Conditions(), proxy_failures=(LOST_HANDSHAKE,)),
    "503 from the proxy": Network(Conditions(), MIRROR, proxy_failures=(503,)),
    "mirror that wakes up slowly": Network(Conditions(wake_up_time=3.5), MIRROR, request_timeout=3),
}


@pytest.fixture
def root(three_providers: ThreeProviders, tmp_path: Path) -> Path:
    """A root whose check needs all nine packages."""
    entries = []
    for release in three_providers.releases:
        hashes = sorted(hash_ for package in release.packages.values() for hash_ in (package.h1, package.zh))
        lines = "".join(f'    "{hash_}",\n' for hash_ in hashes)
        entries.append(f'provider "{release.address}" {{\n  version = "1.4.0"\n  hashes = [\n{lines}  ]\n}}\n')
    directory = tmp_path / "root"
    directory.mkdir()
    (directory / ".terraform.lock.hcl").write_text("\n".join(entries))
    return directory


@pytest.fixture
def scaled_times(monkeypatch: pytest.MonkeyPatch) -> None:
    """Shorten the stall limit, and keep the retry delays that other tests skip."""
    read_settings = HttpSettings.from_environment

    def scale(*arguments: Any, **options: Any) -> HttpSettings:
        return msgspec.structs.replace(read_settings(*arguments, **options), package_stall=2.0)

    monkeypatch.setattr(HttpSettings, "from_environment", scale)
    monkeypatch.setattr("servers.in_process.SPEEDUPS", ())


@pytest.mark.usefixtures("scaled_times")
@pytest.mark.parametrize("network", NETWORKS.values(), ids=NETWORKS)
def test_check_works(
    lockwarden: Lockwarden, three_providers: ThreeProviders, root: Path, tmp_path: Path, network: Network
) -> None:
    authority = trustme.CA()
    if network.has_intermediate_ca:
        authority = authority.create_child_ca()
    ca_file = str(tmp_path / "ca.pem")
    authority.cert_pem.write_to_path(ca_file)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert(*NAMES).configure_cert(context)
    with (
        run_server(CompanyNetwork(three_providers.world(), network.conditions), context=context) as server,
        run_proxy(server.address, hosts=NAMES, failures=network.proxy_failures) as http_proxy,
        run_socks_proxy(server.address) as socks_proxy,
    ):
        proxy = http_proxy.url
        if network.has_socks_proxy:
            proxy = f"socks5://{socks_proxy}"
        arguments = ("check", "--source", network.source, "--format", "json")
        result = lockwarden.run(
            *arguments,
            folder=root,
            expected=0,
            HTTPS_PROXY=proxy,
            SSL_CERT_FILE=ca_file,
            TF_REGISTRY_CLIENT_TIMEOUT=str(network.request_timeout),
        )
    for name in ("one", "two", "three"):
        assert list(result.verdicts(name).values()) == ["confirmed"] * 6


@pytest.mark.parametrize(
    ("source", "expired"), [(MIRROR, ".zip"), ("direct", ".zip"), ("direct", "SHA256SUMS"), ("direct", ".sig")]
)
def test_renewed_links_replay_and_their_signatures_are_stored_nowhere(
    lockwarden: Lockwarden,
    three_providers: ThreeProviders,
    https_server: HttpsServer,
    root: Path,
    tmp_path: Path,
    source: str,
    expired: str,
) -> None:
    conditions = Conditions(lists_signed_links=True, link_lifetime=600, first_failure=(expired, 403))
    https_server.serve(CompanyNetwork(three_providers.world(), conditions))
    bundle, log = tmp_path / "evidence.tar", tmp_path / "run.log"
    recorded = lockwarden.run(
        "bundle", "-o", bundle, "--source", source, folder=root, expected=0, LOCKWARDEN_LOG=str(log)
    )
    replayed = lockwarden.run("check", "--evidence", bundle, "--format", "json", folder=root)
    assert "http-status" not in replayed.out
    assert "not-in-evidence" not in replayed.out
    assert len(replayed.verdicts("one")) == 6
    assert " 403 " in log.read_text()
    assert SIGNATURE not in recorded.out + recorded.err + replayed.out
    cached = [path for path in Path(lockwarden.environment["XDG_CACHE_HOME"]).rglob("*") if path.is_file()]
    assert cached
    assert not [path for path in (bundle, log, *cached) if SIGNATURE.encode() in path.read_bytes()]


def test_second_listing_cannot_replace_the_hashes(
    lockwarden: Lockwarden, three_providers: ThreeProviders, https_server: HttpsServer, root: Path
) -> None:
    release = three_providers.releases[0]
    swapped = three_providers.world(
        at_mirror={release.address: {"linux_amd64": another_package(release, "linux_amd64")}}
    )
    conditions = Conditions(
        lists_signed_links=True, link_lifetime=600, first_failure=("one_1.4.0_linux_amd64.zip", 403)
    )
    network = CompanyNetwork(three_providers.world(), conditions)

    def swap_after_refusal(host: str, path: str, headers: Mapping[str, str]) -> Response:
        response = network(host, path, headers)
        if response.status == 403:
            network.world = swapped
        return response

    https_server.serve(swap_after_refusal)
    result = lockwarden.run("check", "--source", MIRROR, "--format", "json", folder=root, expected=1)
    assert '"mirror-hash-mismatch"' in result.out


def test_ctrl_c_ends_the_wait_for_a_package(
    lockwarden: Lockwarden, three_providers: ThreeProviders, https_server: HttpsServer, root: Path
) -> None:
    world, is_waiting = three_providers.world(), threading.Event()

    def hold_packages(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if path.endswith(".zip"):
            is_waiting.set()
            raise ConnectionFault(FaultMode.STALL)
        return world.respond(host, path)

    https_server.serve(hold_packages)
    process = lockwarden.start("check", "--source", MIRROR, folder=root)
    try:
        assert is_waiting.wait(60)
        process.send_signal(signal.SIGINT)
        assert process.wait(20) == 130
    finally:
        process.kill()
    assert lockwarden.leftovers() == []
