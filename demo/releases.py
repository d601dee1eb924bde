"""A simulated registry release: metadata, SHA256SUMS, signature and packages.

Tests can override any single document to simulate a faulty registry.
"""

import hashlib
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from enum import StrEnum
from typing import Any, Final

from lockwarden.demo.keys import KeyMaker, SigningKey
from lockwarden.demo.packages import DemoPackage, format_archive_name
from lockwarden.demo.world import Response, Site

DISCOVERY: Final = "/.well-known/terraform.json"
SERVICE: Final = "/v1/providers/"


class HashesShape(StrEnum):
    """The format in which a registry response lists hashes in addition to SHA256SUMS."""

    NONE = "none"
    PACKAGES = "packages: platform to hashes and size"
    MAP = "hashes: zh to list of h1"
    LIST = "hashes: flat list"


@dataclass(frozen=True, slots=True, kw_only=True)
class Release:
    """One published version of a provider."""

    address: str
    """`HOST/NAMESPACE/TYPE`."""
    version: str
    packages: Mapping[str, DemoPackage]
    """Packages by platform."""
    signature: bytes = b""
    """The detached signature of `sums`. Registries must serve one even if they publish no key."""
    offered: tuple[SigningKey, ...] = ()
    """The keys that the registry publishes, in order."""
    extra_hashes: HashesShape = HashesShape.NONE
    reported: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """Overrides the hashes that the registry reports, by platform."""
    other_files: Mapping[str, bytes] = field(default_factory=dict)
    """Non-package files by name. They are also listed in SHA256SUMS."""
    also_announced: tuple[str, ...] = ()
    """Platforms that appear in the version list but have no package."""
    download_host: str = ""
    """Defaults to the registry host."""

    @property
    def host(self) -> str:
        return self.address.split("/")[0]

    @property
    def namespace(self) -> str:
        return self.address.split("/")[1]

    @property
    def name(self) -> str:
        """The provider's type, the third part of the address."""
        return self.address.split("/")[2]

    @property
    def files_host(self) -> str:
        return self.download_host or self.host

    @property
    def versions_path(self) -> str:
        return f"{SERVICE}{self.namespace}/{self.name}/versions"

    def metadata_path(self, platform: str) -> str:
        system, _, architecture = platform.partition("_")
        return f"{SERVICE}{self.namespace}/{self.name}/{self.version}/download/{system}/{architecture}"

    def file_path(self, file_name: str) -> str:
        return f"/releases/{self.namespace}/{self.name}/{self.version}/{file_name}"

    def package_path(self, platform: str) -> str:
        return self.file_path(format_archive_name(self.name, self.version, platform))

    @property
    def sums_path(self) -> str:
        return self.file_path("SHA256SUMS")

    @property
    def signature_path(self) -> str:
        return self.file_path("SHA256SUMS.sig")

    @property
    def sums(self) -> bytes:
        """The signed contents of SHA256SUMS."""
        return render_sha256sums(self.name, self.version, self.packages, self.other_files)

    def build_sites(self) -> tuple[tuple[str, Site], ...]:
        """Return the responses of the registry and the download host."""
        metadata = {
            self.metadata_path(platform): Response.from_json(self.metadata(platform)) for platform in self.packages
        }
        files = {self.file_path(name): Response.from_bytes(content) for name, content in self.other_files.items()}
        files |= {self.package_path(platform): Response.from_bytes(p.archive) for platform, p in self.packages.items()}
        files |= {
            self.sums_path: Response.from_bytes(self.sums),
            self.signature_path: Response.from_bytes(self.signature),
        }
        return ((self.host, metadata), (self.files_host, files))

    def metadata(self, platform: str) -> dict[str, Any]:
        system, _, architecture = platform.partition("_")
        return {
            "protocols": ["5.0"],
            "os": system,
            "arch": architecture,
            "filename": format_archive_name(self.name, self.version, platform),
            "download_url": self._build_url(self.package_path(platform)),
            "shasum": self.packages[platform].digest,
            "shasums_url": self._build_url(self.sums_path),
            "shasums_signature_url": self._build_url(self.signature_path),
            "signing_keys": {
                "gpg_public_keys": [{"key_id": key.key_id, "ascii_armor": key.armor} for key in self.offered]
            },
            **self._build_extra_hashes(),
        }

    def build_version_entry(self) -> dict[str, Any]:
        platforms = [platform.split("_") for platform in (*self.packages, *self.also_announced)]
        return {
            "version": self.version,
            "protocols": ["5.0"],
            "platforms": [{"os": system, "arch": architecture} for system, architecture in platforms],
        }

    def reported_hashes(self, platform: str) -> tuple[str, ...]:
        return self.reported.get(platform, self.packages[platform].hashes)

    def _build_url(self, path: str) -> str:
        return f"https://{self.download_host}{path}" if self.download_host else path

    def _build_extra_hashes(self) -> dict[str, Any]:
        listed = {platform: list(self.reported_hashes(platform)) for platform in self.packages}
        match self.extra_hashes:
            case HashesShape.NONE:
                return {}
            case HashesShape.PACKAGES:
                sizes = {platform: len(package.archive) for platform, package in self.packages.items()}
                return {"packages": {p: {"hashes": listed[p], "package_size": sizes[p]} for p in listed}}
            case HashesShape.LIST:
                return {"hashes": [text for hashes in listed.values() for text in hashes]}
            case HashesShape.MAP:
                pairs: dict[str, list[str]] = {}
                for platform, hashes in listed.items():
                    contents = pairs.setdefault(self.packages[platform].zh, [])
                    contents += [text for text in hashes if text.startswith("h1:") and text not in contents]
                return {"hashes": pairs}


def sign_release(release: Release, *, maker: KeyMaker, key: SigningKey, at: datetime) -> Release:
    """Return a copy whose SHA256SUMS is signed by `key` at time `at`."""
    return replace(release, signature=maker.sign(key, release.sums, at=at))


def render_sha256sums(
    name: str, version: str, packages: Mapping[str, DemoPackage], other_files: Mapping[str, bytes]
) -> bytes:
    """Render SHA256SUMS sorted by file name, as release tools do."""
    digests = {format_archive_name(name, version, platform): package.digest for platform, package in packages.items()}
    digests |= {file_name: hashlib.sha256(content).hexdigest() for file_name, content in other_files.items()}
    return "".join(f"{digests[file_name]}  {file_name}\n" for file_name in sorted(digests)).encode()


def build_registry_sites(releases: tuple[Release, ...]) -> tuple[tuple[str, Site], ...]:
    """Return the responses for the releases, including service discovery and version lists."""
    versions: dict[tuple[str, str], list[dict[str, Any]]] = {}
    for release in releases:
        versions.setdefault((release.host, release.versions_path), []).append(release.build_version_entry())
    lists = [(host, {path: Response.from_json({"versions": entries})}) for (host, path), entries in versions.items()]
    hosts = sorted({release.host for release in releases})
    discovery = [(host, {DISCOVERY: Response.from_json({"providers.v1": SERVICE})}) for host in hosts]
    return (*discovery, *lists, *(site for release in releases for site in release.build_sites()))
