"""Tests for unsafe URLs, stalled or oversized responses, and credential leaks."""

from collections.abc import Mapping
from dataclasses import replace

import pytest
from adversarial.parties import Parties
from adversarial.scene import BOTH, LINUX, MIB, Scene, entry, unsigned
from builders.three_providers import HOST
from servers.https import ConnectionFault, FaultMode, Respond
from servers.proxy import Proxy

from lockwarden.demo.releases import Release
from lockwarden.demo.world import Response, World

DOWNLOAD_HOST = "files.example.test"
TOKEN = "t0k3n-of-the-registry"
JSON = (("Content-Type", "application/json"),)
SIGNED_QUERY = "X-Signature=s1gn4ture"


class MetadataOverride:
    """Overrides fields in the registry's metadata for every platform of a release."""

    def __init__(self, release: Release, properties: Mapping[str, str]) -> None:
        self._release, self._properties = release, properties

    def __call__(self, world: World) -> World:
        responses = {
            self._release.metadata_path(platform): Response.from_json(
                {**self._release.metadata(platform), **self._properties}
            )
            for platform in self._release.packages
        }
        return world.with_responses(self._release.host, responses)


class Redirect:
    """Redirects package downloads, by provider name."""

    def __init__(self, targets: Mapping[str, str]) -> None:
        self._targets = targets

    def __call__(self, respond: Respond) -> Respond:
        def handle(host: str, path: str, headers: Mapping[str, str]) -> Response:
            if not path.endswith(".zip"):
                return respond(host, path, headers)
            (target,) = (url for name, url in self._targets.items() if f"/terraform-provider-{name}_" in path)
            return Response(status=302, headers=(("Location", target.replace("SAME", path)),))

        return handle


UNSAFE_URLS = {
    "plain http": f"http://{HOST}/releases/x.zip",
    "file": "file:///etc/hostname",
    "link-local": "https://169.254.169.254/latest/meta-data",
    "this machine": "https://127.0.0.1:1/x.zip",
    "this machine in octal": "https://0177.0.0.1/x.zip",
    "this machine as IPv6": "https://[::ffff:127.0.0.1]/x.zip",
    "circle": "SAME",
    "broken punycode": "https://xn--a/x.zip",
    "very long": f"https://{HOST}/{'../' * 20_000}x.zip",
    "user": f"https://user:s3cr3t@{DOWNLOAD_HOST}/x.zip",
    "script": "javascript:alert(1)",
}


@pytest.mark.parametrize("url_source", ["redirect", "metadata"])
def test_unsafe_package_url_is_never_requested(scene: Scene, parties: Parties, proxy: Proxy, url_source: str) -> None:
    urls = {label.replace(" ", "-").lower(): target for label, target in UNSAFE_URLS.items()}
    releases = {name: parties.release(name) for name in urls if url_source == "redirect" or name != "circle"}
    if url_source == "redirect":
        scene.serve(*releases.values(), through=Redirect(urls))
    else:

        def override_urls(world: World) -> World:
            for name, release in releases.items():
                world = MetadataOverride(release, {"download_url": urls[name]})(world)
            return world

        scene.serve(*releases.values(), answers=override_urls)
    scene.lock(*(entry(release, *release.packages["linux_amd64"].hashes) for release in releases.values()))
    result = scene.check(*LINUX, expected=3)
    for name, release in releases.items():
        assert result.verdicts(name)[release.packages["linux_amd64"].h1] == "unchecked", name
        rejection_codes = {"redirect-refused", "url-refused", "too-many-redirects", "answer-malformed", "too-large"}
        assert result.codes(name), name
        assert result.codes(name) <= rejection_codes, name
    assert proxy.refused.requests == ()
    assert {request.host for request in scene.server.journal.requests} == {HOST}
    assert "s3cr3t" not in result.out + result.err


def test_registry_token_is_not_sent_to_download_host(scene: Scene, parties: Parties) -> None:
    release = replace(parties.release("widget"), download_host=DOWNLOAD_HOST)
    release = parties.sign(replace(unsigned("widget"), download_host=DOWNLOAD_HOST))
    scene.serve(release)
    scene.lock(entry(release))
    configuration = scene.folder.parent / "token.tfrc"
    configuration.write_text(f'credentials "{HOST}" {{\n  token = "{TOKEN}"\n}}\n')
    scene.environment["TF_CLI_CONFIG_FILE"] = str(configuration)
    result = scene.check_main(*BOTH, expected=0)
    by_host: dict[str, set[str | None]] = {}
    for request in scene.server.journal.requests:
        by_host.setdefault(request.host, set()).add(request.authorization)
    assert by_host == {HOST: {f"Bearer {TOKEN}"}, DOWNLOAD_HOST: {None}}
    assert TOKEN not in result.out + result.err


@pytest.mark.parametrize("form", ["text", "json"])
def test_reports_omit_signed_queries_and_tokens(scene: Scene, parties: Parties, form: str) -> None:
    release = parties.release("widget")
    path = release.package_path("linux_amd64")
    forbidden = {path: Response.from_status(403, text=f"no: {TOKEN}")}
    scene.serve(
        release,
        answers=lambda world: MetadataOverride(
            release,
            {
                "download_url": f"{path}?{SIGNED_QUERY}#part",
                "shasums_url": f"{release.sums_path}?{SIGNED_QUERY}",
            },
        )(world).with_responses(HOST, forbidden),
    )
    scene.lock(entry(release))
    result = scene.check("-v", *BOTH, expected=3, form=form)
    assert [request for request in scene.server.journal.requests if SIGNED_QUERY in request.path]
    assert SIGNED_QUERY.partition("=")[2] not in result.out + result.err
    assert TOKEN not in result.out + result.err


def test_stalled_server_leaves_only_its_providers_unconfirmed(scene: Scene, parties: Parties) -> None:
    early, late, other = (parties.release(name) for name in ("early", "late", "other"))

    def stalling(respond: Respond) -> Respond:
        def handle(host: str, path: str, headers: Mapping[str, str]) -> Response:
            if path in (early.versions_path, late.sums_path):
                raise ConnectionFault(FaultMode.STALL, response=respond(host, path, headers), after=10)
            return respond(host, path, headers)

        return handle

    scene.serve(early, late, other, through=stalling)
    scene.lock(entry(early), entry(late), entry(other))
    scene.environment |= {"TF_REGISTRY_CLIENT_TIMEOUT": "3"}
    result = scene.check_main(*BOTH, expected=3)
    for name in ("early", "late"):
        assert "confirmed" not in result.verdicts(name).values()
        assert "timeout" in result.codes(name)
    assert set(result.verdicts("other").values()) == {"confirmed"}


def test_oversized_response_is_rejected(scene: Scene, parties: Parties) -> None:
    names = ("versions", "sums", "unannounced")
    versions, sums, unannounced = (parties.release(name) for name in names)
    chunked = ("Transfer-Encoding", "chunked")
    responses = {
        versions.versions_path: Response(headers=JSON, body=b'{"versions":[' + b" " * (12 * MIB)),
        sums.sums_path: Response.from_bytes(b"\n" * (17 * MIB)),
        unannounced.versions_path: Response(headers=(*JSON, chunked), body=b'{"versions":[' + b" " * (12 * MIB)),
    }
    scene.serve(versions, sums, unannounced, answers=lambda world: world.with_responses(HOST, responses))
    scene.lock(entry(versions), entry(sums), entry(unannounced))
    result = scene.check_main(*BOTH, expected=3)
    for name in names:
        assert result.codes(name) == {"too-large"}
        assert result.confirmed(name) == set()


def test_malformed_json_leaves_hashes_unchecked(scene: Scene, parties: Parties) -> None:
    bodies = {
        "deep": b"[" * 100_000,
        "huge": b'{"versions":[{"version":' + b"9" * 100_000 + b"}]}",
        "half": b'{"versions":[{"version":"1.0.0"',
        "other": b"<html>",
    }
    releases = {name: parties.release(name) for name in bodies}
    responses = {releases[name].versions_path: Response(headers=JSON, body=body) for name, body in bodies.items()}
    scene.serve(*releases.values(), answers=lambda world: world.with_responses(HOST, responses))
    scene.lock(*map(entry, releases.values()))
    result = scene.check(*BOTH, expected=3)
    for name in bodies:
        assert set(result.verdicts(name).values()) == {"unchecked"}
        assert result.codes(name) == {"too-large" if name == "deep" else "answer-malformed"}
