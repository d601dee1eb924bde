"""Fixtures that publish signed releases to a local origin registry."""

import dataclasses
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from builders.registry_runs import Registry
from servers.authority import Authority
from servers.golden import GoldenWorld
from servers.https import HttpsServer, make_world_handler
from servers.proxy import Proxy

from lockwarden.demo.keys import KeyMaker, SigningKey
from lockwarden.demo.packages import DemoPackage, build_provider_package, format_archive_name
from lockwarden.demo.releases import Release, build_registry_sites, render_sha256sums
from lockwarden.demo.world import Response, World

KEY_CREATED = datetime(2025, 1, 1, tzinfo=UTC)
SIGNED = KEY_CREATED + timedelta(days=60)
ADDRESS = "registry.example.test/acme/widget"
VERSION = "1.2.3"


@pytest.fixture
def registry(
    https_server: HttpsServer, proxy: Proxy, authority: Authority, monkeypatch: pytest.MonkeyPatch
) -> Registry:
    """Serve the recorded registry over HTTPS, behind the test proxy."""
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    monkeypatch.setenv("HTTP_PROXY", proxy.url)
    https_server.serve(GoldenWorld().respond)
    return Registry(server=https_server, proxy=proxy, ca_file=str(authority.ca_file))


@pytest.fixture(scope="session")
def signing_key(key_maker: KeyMaker) -> SigningKey:
    """Create a key that never expires."""
    return key_maker.make("Acme Releases <releases@acme.example>", created=KEY_CREATED)


@pytest.fixture(scope="session")
def other_key(key_maker: KeyMaker) -> SigningKey:
    """Create a second key with the same user ID."""
    return key_maker.make("Acme Releases <releases@acme.example>", created=KEY_CREATED)


@pytest.fixture(scope="session")
def packages() -> Mapping[str, DemoPackage]:
    return {
        platform: build_provider_package("widget", VERSION, platform, size=3000, modified=SIGNED)
        for platform in ("linux_amd64", "darwin_arm64", "windows_amd64")
    }


@dataclasses.dataclass(frozen=True, kw_only=True)
class Publisher:
    """Builds signed releases and serves them from the test registry."""

    registry: Registry
    maker: KeyMaker
    key: SigningKey
    packages: Mapping[str, DemoPackage]
    signatures: dict[tuple[str, bytes], bytes]
    """Signature cache, keyed by fingerprint and document. Most tests sign the same SHA256SUMS."""

    def sign(self, document: bytes, key: SigningKey | None = None) -> bytes:
        """Return a detached signature."""
        signer = key or self.key
        cache_key = (signer.signing_fingerprint, document)
        if cache_key not in self.signatures:
            self.signatures[cache_key] = self.maker.sign(signer, document, at=SIGNED)
        return self.signatures[cache_key]

    def release(self, **changes: Any) -> Release:
        """Build a valid release, apply `changes`, then sign it unless `changes` includes a signature."""
        values: dict[str, Any] = {
            "address": ADDRESS,
            "version": VERSION,
            "packages": self.packages,
            "signature": b"",
            "offered": (self.key,),
        }
        unsigned = Release(**(values | changes))
        return unsigned if "signature" in changes else dataclasses.replace(unsigned, signature=self.sign(unsigned.sums))

    def world(self, *releases: Release, **answers: Response) -> World:
        """Build the registry sites for the releases. Keyword arguments are ignored."""
        return World.from_sites(build_registry_sites(releases or (self.release(),)))

    def publish(self, *releases: Release, responses: Mapping[str, Response] | None = None, host: str = "") -> World:
        """Serve the releases. `responses` overrides individual paths on `host`."""
        world = self.world(*releases)
        if responses:
            world = world.with_responses(host or ADDRESS.split("/", maxsplit=1)[0], responses)
        self.registry.serve(make_world_handler(world))
        return world

    def publish_sums(self, sums: bytes, *, signed: bytes | None = None, **changes: Any) -> Release:
        """Serve a release with a custom SHA256SUMS. The signature covers `signed`, which defaults to `sums`."""
        release = self.release(signature=self.sign(sums if signed is None else signed), **changes)
        self.publish(release, responses={release.sums_path: Response.from_bytes(sums)})
        return release

    def line(self, platform: str) -> bytes:
        """Return the SHA256SUMS line for a platform."""
        return render_sha256sums("widget", VERSION, {platform: self.packages[platform]}, {})

    def file_name(self, platform: str) -> str:
        return format_archive_name("widget", VERSION, platform)


@pytest.fixture(scope="session")
def signatures() -> dict[tuple[str, bytes], bytes]:
    return {}


@pytest.fixture
def publisher(
    registry: Registry,
    key_maker: KeyMaker,
    signing_key: SigningKey,
    packages: Mapping[str, DemoPackage],
    signatures: dict[tuple[str, bytes], bytes],
) -> Publisher:
    """Return a publisher for `registry.example.test/acme/widget` 1.2.3 with three platforms."""
    return Publisher(registry=registry, maker=key_maker, key=signing_key, packages=packages, signatures=signatures)
