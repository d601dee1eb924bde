"""Simulated network mirrors and filesystem mirrors."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from lockwarden.demo.packages import DemoPackage, format_archive_name
from lockwarden.demo.world import Response, Site


@dataclass(frozen=True, slots=True, kw_only=True)
class MirroredRelease:
    """A release on a mirror. Mirrors list hashes but do not sign them."""

    address: str
    version: str
    packages: Mapping[str, DemoPackage]
    """Packages by platform."""
    listed: Mapping[str, tuple[str, ...] | None] = field(default_factory=dict)
    """Overrides the listed hashes by platform. None omits the `hashes` property."""

    @property
    def name(self) -> str:
        """The provider's type."""
        return self.address.split("/")[2]

    def build_version_document(self) -> dict[str, Any]:
        entries: dict[str, Any] = {}
        for platform, package in self.packages.items():
            hashes = self.listed.get(platform, (package.h1, package.zh))
            entries[platform] = {"url": format_archive_name(self.name, self.version, platform)}
            entries[platform] |= {} if hashes is None else {"hashes": list(hashes)}
        return {"archives": entries}


def build_mirror_site(base: str, mirrored: Iterable[MirroredRelease]) -> tuple[str, Site]:
    """Return the host and responses of a network mirror. `base` must end in a slash."""
    parts = urlsplit(base)
    site: dict[str, Response] = {}
    versions: dict[str, dict[str, Any]] = {}
    for release in mirrored:
        prefix = f"{parts.path}{release.address}/"
        versions.setdefault(prefix, {})[release.version] = {}
        site[f"{prefix}{release.version}.json"] = Response.from_json(release.build_version_document())
        for platform, package in release.packages.items():
            site[f"{prefix}{format_archive_name(release.name, release.version, platform)}"] = Response.from_bytes(
                package.archive
            )
    for prefix, entries in versions.items():
        site[f"{prefix}index.json"] = Response.from_json({"versions": entries})
    return (parts.hostname or "", site)


def write_packed(root: Path, mirrored: Iterable[MirroredRelease]) -> None:
    for release in mirrored:
        directory = root / release.address
        directory.mkdir(parents=True, exist_ok=True)
        for platform, package in release.packages.items():
            (directory / format_archive_name(release.name, release.version, platform)).write_bytes(package.archive)


def write_unpacked(root: Path, mirrored: Iterable[MirroredRelease]) -> None:
    for release in mirrored:
        for platform, package in release.packages.items():
            directory = root / release.address / release.version / platform
            for name, content in package.files.items():
                target = directory / name
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_bytes(content)
                target.chmod(0o755 if name.startswith("terraform-provider-") else 0o644)
