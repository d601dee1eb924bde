"""Network mirror requests, credentials and error handling."""

import asyncio
import hashlib
import json
import time
from typing import Any
from urllib.request import getproxies

import pytest
from builders.mirrors import (
    DARWIN,
    FACTS,
    FOLDER,
    HOST,
    LINUX,
    PLAIN,
    VERSION,
    WINDOWS,
    Mirrors,
    archives,
    codes,
    entry,
    get_package,
    h1,
    installable,
    zh,
)
from servers.authority import Authority
from servers.faults import STAGES, with_fault
from servers.golden import RECORDINGS, GoldenWorld
from servers.https import HttpsServer, run_server
from servers.proxy import Proxy

from lockwarden.core.authentication.evidence.events import AuditEvent, LookupStarted, PackageChecked, PackageProgress
from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult, Unlisted
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.network_mirror import documents
from lockwarden.core.sources.network_mirror.source import NetworkMirrorSource
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version
from lockwarden.demo.world import Response

FAULTS: dict[str, dict[str, Any]] = json.loads((RECORDINGS / "recorded_faults.json").read_bytes())["faults"]


def test_documents_and_package_are_fetched_once(mirrors: Mirrors) -> None:
    events: list[AuditEvent] = []

    async def run() -> SourceResult:
        settings = HttpSettings(proxies=getproxies(), ca_file=mirrors.ca_file)
        async with HttpClient(settings, now=time.time) as client, PackageStore(None, now=time.time) as store:
            source = NetworkMirrorSource(client, store, f"https://{HOST}/mirror/both/", ClientSettings(), id="m")
            first, _ = await asyncio.gather(
                *(
                    source.open(PLAIN, version, platforms=(), report=events.append)
                    for version in (VERSION, Version(9, 9, 9))
                )
            )
            await asyncio.gather(*(first.check(LINUX) for _ in range(5)))
            await first.check(LINUX)
            assert {platform: set(hashes) for platform, hashes in first.claimed.items()} == {
                platform: {h1(platform), zh(platform)} for platform in (LINUX, DARWIN, WINDOWS)
            }
            assert first.platforms == frozenset(first.claimed)
            return first.build_result()

    result = asyncio.run(run())
    assert len(result.packages) == 1
    assert mirrors.requested_paths() == [
        f"{FOLDER}/index.json",
        f"{FOLDER}/1.2.3.json",
        f"{FOLDER}/9.9.9.json",
        "/releases/plain/terraform-provider-plain_1.2.3_linux_amd64.zip",
    ]
    assert LookupStarted(address=PLAIN, version=VERSION, source="m") in events
    progress = [event for event in events if isinstance(event, PackageProgress)]
    assert progress[-1].received == FACTS[str(LINUX)]["size"]
    assert [event for event in events if isinstance(event, PackageChecked)] == [
        PackageChecked(address=PLAIN, version=VERSION, source="m", platform=LINUX, outcome="hashed")
    ]


def test_provider_hostname_is_punycode_encoded(mirrors: Mirrors) -> None:
    result = mirrors.query(address=ProviderAddress.parse("bücher.example/acme/plain"))
    assert result.outcome is Outcome.NOT_THERE
    assert mirrors.requested_paths("/mirror/") == ["/mirror/both/xn--bcher-kva.example/acme/plain/index.json"]


def test_provider_host_with_port_is_not_queried(mirrors: Mirrors) -> None:
    result = mirrors.query(address=ProviderAddress.parse("example.test:8443/acme/plain"))
    assert result.outcome is Outcome.NOT_THERE
    assert "example.test:8443" in result.detail
    assert mirrors.requested_paths() == []


def test_token_is_sent_for_documents_but_not_package(mirrors: Mirrors) -> None:
    hosts: list[str] = []

    def credentials(host: str) -> str:
        hosts.append(host)
        return "secret"

    result = mirrors.query(credentials=credentials)
    assert installable(result)
    sent = {request.path.rpartition("/")[2]: request.authorization for request in mirrors.server.journal.requests}
    assert sent == {
        "index.json": "Bearer secret",
        "1.2.3.json": "Bearer secret",
        "terraform-provider-plain_1.2.3_linux_amd64.zip": None,
    }
    assert set(hosts) == {HOST}


def test_token_lookup_includes_port(mirrors: Mirrors, https_server: HttpsServer) -> None:
    hosts: list[str] = []

    def credentials(host: str) -> None:
        hosts.append(host)

    mirrors.query(f"{https_server.url}mirror/both/", credentials=credentials)
    assert set(hosts) == {f"localhost:{https_server.port}"}


def test_archive_on_another_host_is_fetched_without_token(mirrors: Mirrors) -> None:
    url = (
        "https://elsewhere.example.test/releases/plain/terraform-provider-plain_1.2.3_linux_amd64.zip?signature=geheim"
    )
    mirrors.serve({f"{FOLDER}/1.2.3.json": archives({str(LINUX): entry(LINUX, str(zh(LINUX)), url=url)})})
    result = mirrors.query(credentials=lambda host: "secret")
    assert installable(result)
    (request,) = mirrors.server.journal.to("elsewhere.example.test")
    assert request.authorization is None
    assert "signature=geheim" in request.path
    assert "geheim" not in repr(result)


def test_relative_urls_resolve_against_redirect_target(mirrors: Mirrors) -> None:
    listed = archives({str(LINUX): {"url": "plain.zip", "hashes": [str(zh(LINUX))]}})
    package = GoldenWorld().respond(HOST, "/releases/plain/terraform-provider-plain_1.2.3_linux_amd64.zip", {})
    mirrors.serve(
        {
            f"{FOLDER}/1.2.3.json": Response(
                status=302, headers=(("Location", "https://elsewhere.example.test/a/b/list.json"),)
            ),
            "/a/b/list.json": listed,
            "/a/b/plain.zip": package,
        }
    )
    result = mirrors.query()
    assert installable(result)
    assert get_package(result).location == "https://elsewhere.example.test/a/b/plain.zip"


@pytest.mark.parametrize(
    ("url", "code"),
    [
        ("http://mirror.example.test/a.zip", "url-refused"),
        ("https://me:geheim@mirror.example.test/a.zip", "url-refused"),
        ("file:///etc/hostname", "url-refused"),
        ("", "url-missing"),
        ("../" * 2000 + "x", "http-status"),
    ],
)
def test_unsafe_or_broken_archive_url_is_reported(mirrors: Mirrors, proxy: Proxy, url: str, code: str) -> None:
    mirrors.serve({f"{FOLDER}/1.2.3.json": archives({str(LINUX): entry(LINUX, str(zh(LINUX)), url=url)})})
    result = mirrors.query()
    assert result.outcome is Outcome.ANSWERED
    assert get_package(result).outcome is Outcome.NO_ANSWER
    assert get_package(result).detail
    assert codes(result) == [code]
    assert "geheim" not in repr(result)
    assert proxy.refused.requests == ()


def test_version_missing_from_index_is_not_found(mirrors: Mirrors) -> None:
    result = mirrors.query(version=Version(9, 9, 9))
    assert result.outcome is Outcome.NOT_THERE
    assert "9.9.9" in result.detail
    assert result.problems == ()
    # If another installation method lists the version, `init` still queries this mirror for its archives.
    assert mirrors.requested_paths() == [f"{FOLDER}/index.json", f"{FOLDER}/9.9.9.json"]
    assert result.unlisted is not None
    assert "9.9.9.json" in result.unlisted.failure
    mirrors.serve({f"{FOLDER}/9.9.9.json": archives({str(LINUX): entry(LINUX, str(zh(LINUX)))})})
    again = mirrors.query(version=Version(9, 9, 9))
    assert (again.outcome, again.unlisted) == (Outcome.NOT_THERE, Unlisted(platforms=frozenset({LINUX})))


def test_indexed_version_without_archive_list_is_reported(mirrors: Mirrors) -> None:
    mirrors.serve({f"{FOLDER}/1.2.3.json": Response.from_status(404)})
    result = mirrors.query()
    assert result.outcome is Outcome.NO_ANSWER
    assert codes(result) == ["mirror-contradicts-itself"]
    assert "1.2.3.json" in result.detail


def test_malformed_versions_are_reported_and_skipped(mirrors: Mirrors) -> None:
    versions: dict[str, Any] = {"1.2.3": {}, "latest": {}} | {f"v{number}": {} for number in range(6)}
    mirrors.serve({f"{FOLDER}/index.json": Response.from_json({"versions": versions})})
    result = mirrors.query()
    assert installable(result)
    (problem,) = result.problems
    assert (problem.code, problem.severity) == ("mirror-version-malformed", Severity.NOTE)
    assert "“latest”" in problem.message
    assert "and 2 more" in problem.message


@pytest.mark.parametrize("filename", ["index.json", "1.2.3.json"])
@pytest.mark.parametrize("media_type", ["text/html; charset=utf-8", "text/plain", "application/json"])
def test_html_is_detected_regardless_of_content_type(mirrors: Mirrors, filename: str, media_type: str) -> None:
    page = b"<!DOCTYPE html><html><body>Sign in</body></html>"
    mirrors.serve({f"{FOLDER}/{filename}": Response(headers=(("Content-Type", media_type),), body=page)})
    result = mirrors.query()
    assert result.outcome is Outcome.NO_ANSWER
    assert codes(result) == ["html"]
    assert "HTML" in result.problems[0].message
    assert result.problems[0].hint


def test_html_404_is_mentioned_in_detail(mirrors: Mirrors) -> None:
    mirrors.serve({f"{FOLDER}/index.json": Response(status=404, body=b"<html>no such page</html>")})
    result = mirrors.query()
    assert result.outcome is Outcome.NOT_THERE
    assert "HTML" in result.detail


@pytest.mark.parametrize("status", [401, 403])
def test_auth_error_distinguishes_missing_and_rejected_token(mirrors: Mirrors, status: int) -> None:
    mirrors.serve({f"{FOLDER}/index.json": Response.from_status(status)})
    anonymous = mirrors.query()
    assert (anonymous.outcome, codes(anonymous)) == (Outcome.NO_ANSWER, ["credentials-required"])
    rejected = mirrors.query(credentials=lambda host: "secret")
    assert (rejected.outcome, codes(rejected)) == (Outcome.NO_ANSWER, ["credentials-rejected"])
    assert "secret" not in repr(rejected)


def test_oversized_document_is_rejected(mirrors: Mirrors, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(documents, "MAX_DOCUMENT_SIZE", 20)
    result = mirrors.query()
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, ["too-large"])


def test_unreachable_mirror_is_reported(authority: Authority, mirrors: Mirrors) -> None:
    with run_server(GoldenWorld().respond, context=authority.server_context) as server:
        url = f"{server.url}mirror/both/"
    result = mirrors.query(url)
    assert result.outcome is Outcome.NO_ANSWER
    assert result.platforms is None
    assert len(result.problems) == 1


def test_offline_mode_sends_no_requests(mirrors: Mirrors) -> None:
    result = mirrors.query(http=HttpSettings(proxies=getproxies(), ca_file=mirrors.ca_file, offline=True))
    assert result.outcome is Outcome.NO_ANSWER
    assert mirrors.requested_paths() == []


@pytest.mark.parametrize("content", [b"<html>Sign in</html>", b"not a zip"])
@pytest.mark.parametrize(("scheme", "refused"), [("zh", False), ("h1", True)])
def test_invalid_archive_has_zh_but_is_not_installable(
    mirrors: Mirrors, content: bytes, scheme: str, refused: bool
) -> None:
    actual_zh = f"zh:{hashlib.sha256(content).hexdigest()}"
    listed = actual_zh if scheme == "zh" else str(h1(LINUX))
    mirrors.serve(
        {
            f"{FOLDER}/1.2.3.json": archives({str(LINUX): {"url": "x.zip", "hashes": [listed]}}),
            f"{FOLDER}/x.zip": Response.from_bytes(content),
        }
    )
    result = mirrors.query()
    package = get_package(result)
    assert (package.zh, package.h1s) == (Hash(actual_zh), frozenset())
    assert package.client_refusal
    assert "package-not-an-archive" in codes(result)
    assert ("HTML" in package.client_refusal) is content.startswith(b"<html")
    (computed,) = [observation for _, observation in result.observations if isinstance(observation, ComputedLocally)]
    assert bool(computed.refused) is refused


STRICTER = {
    "redirecthttp": "a redirect from https to http is followed by the clients, with the token, and refused here",
}
"""Faults that Terraform and OpenTofu tolerate but Lockwarden rejects, with the reason."""


SINGLE_REFUSALS = {"s429once", "s503once"}
RETRIED = {"s429", "s500", "s502", "s503", "truncated", "reset", *SINGLE_REFUSALS}
DEFAULT_FAULTS = {"truncated", "reset", "redirecthttp", "redirectother", "s404", "s401"}
"""Faults tested in the default run. `conformance/test_faults.py` covers all of them."""


@pytest.mark.parametrize(
    ("stage", "fault"),
    [
        pytest.param(stage, fault, marks=() if fault in DEFAULT_FAULTS else pytest.mark.thorough)
        for stage in ("index", "archives", "mirrorpackage")
        for fault in FAULTS[stage]
    ],
)
def test_fault_handling_matches_opentofu(mirrors: Mirrors, stage: str, fault: str) -> None:
    expected = FAULTS[stage][fault]
    mirrors.server.serve(with_fault(GoldenWorld().respond, stage=stage, fault=fault))
    result = mirrors.query(credentials=lambda host: "secret")
    is_survived = expected["exit"] == 0 or fault in SINGLE_REFUSALS
    assert installable(result) is (is_survived and fault not in STRICTER)
    if stage == "mirrorpackage":
        assert result.outcome is Outcome.ANSWERED
    else:
        not_found = fault == "s404" and stage == "index"
        outcome = Outcome.NOT_THERE if not_found else Outcome.ANSWERED if installable(result) else Outcome.NO_ANSWER
        assert result.outcome is outcome
    if not installable(result) and result.outcome is not Outcome.NOT_THERE:
        assert result.problems
    if fault != "redirecthttp":
        stage_requests = [request for request in mirrors.server.journal.requests if STAGES[stage].search(request.path)]
        assert len(stage_requests) == _count_expected_requests(stage, fault, expected["requests"])
    schemes = {request.scheme for request in mirrors.server.journal.requests if request.authorization}
    assert schemes <= {"https"}
    redirected = mirrors.server.journal.to("elsewhere.example.test")
    assert all(request.authorization is None for request in redirected)


def _count_expected_requests(stage: str, fault: str, opentofu_count: int) -> int:
    """Return OpenTofu's request count, adjusted for differences in transport-level retries."""
    if stage in {"index", "archives"} and fault in RETRIED:
        return 2  # Lockwarden retries a listing, like Terraform
    if (stage, fault) == ("mirrorpackage", "truncated"):
        return 3  # Lockwarden restarts an interrupted download
    return opentofu_count
