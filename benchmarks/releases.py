"""Build signed provider releases and cache them between benchmark runs."""

import json
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import repeat
from pathlib import Path
from typing import Final

from benchmarks.packages import write_package
from lockwarden.demo.keys import KeyMaker

HOST: Final = "registry.example.test"
TERRAFORM_HOST: Final = "registry.terraform.io"
OPENTOFU_HOST: Final = "registry.opentofu.org"
"""Under this name, the local registry also reports each package's `h1` and size."""
NAMESPACE: Final = "acme"
OLD_VERSION: Final = "1.0.0"
NEW_VERSION: Final = "1.1.0"
PLATFORMS: Final = (
    *("linux_amd64", "darwin_arm64", "darwin_amd64", "linux_arm64", "windows_amd64", "windows_386", "linux_386"),
    *("linux_arm", "freebsd_386", "freebsd_amd64", "freebsd_arm", "openbsd_386", "openbsd_amd64", "openbsd_arm"),
)


@dataclass(frozen=True)
class ProviderSet:
    """Providers of equal size, named after `prefix`."""

    prefix: str
    count: int
    platforms: tuple[str, ...]
    content: int | Path
    """A real executable, or the size of a generated one in bytes."""
    has_upgrade: bool = False
    """Whether the first provider also has NEW_VERSION."""
    versions: int = 1
    """How many patch releases every provider has, starting with OLD_VERSION."""


@dataclass(frozen=True)
class Release:
    name: str
    version: str
    hashes: dict[str, dict[str, str]]
    """The hash values by platform and scheme."""
    key_id: str
    public_key: str
    host: str = HOST

    @property
    def address(self) -> str:
        return f"{self.host}/{NAMESPACE}/{self.name}"

    def get_file_name(self, suffix: str) -> str:
        return f"terraform-provider-{self.name}_{self.version}_{suffix}"


def read_releases(directory: Path, host: str = HOST) -> list[Release]:
    return [Release(**fields | {"host": host}) for fields in json.loads((directory / "releases.json").read_bytes())]


def build_releases(cache: Path, providers: ProviderSet) -> Path:
    """Build the releases unless they are cached, and return their directory."""
    directory = cache / providers.prefix
    content = providers.content
    description = f"{providers} {content.stat().st_mtime_ns if isinstance(content, Path) else ''}"
    stamp = directory / "built-from"
    if not stamp.exists() or stamp.read_text(encoding="utf-8") != description:
        directory.mkdir(parents=True, exist_ok=True)
        stamp.unlink(missing_ok=True)
        releases = _write_releases(directory, providers)
        (directory / "releases.json").write_text(json.dumps(list(map(vars, releases))), encoding="utf-8")
        stamp.write_text(description, encoding="utf-8")
    return directory


def _write_releases(directory: Path, providers: ProviderSet) -> Sequence[Release]:
    versions = [
        (f"{providers.prefix}{number:02}", f"{OLD_VERSION.removesuffix('.0')}.{patch}")
        for number in range(providers.count)
        for patch in range(providers.versions)
    ]
    if providers.has_upgrade:
        versions.append((versions[0][0], NEW_VERSION))
    with ThreadPoolExecutor() as pool, KeyMaker() as maker:
        key = maker.make("Benchmark Releases", created=datetime(2026, 1, 1, tzinfo=UTC), algorithm="rsa3072")
        releases = [Release(name, version, {}, key.key_id, key.armor) for name, version in versions]
        for release in releases:
            paths = [directory / release.get_file_name(f"{platform}.zip") for platform in providers.platforms]
            hashes = list(pool.map(write_package, paths, repeat(providers.content)))
            release.hashes.update(zip(providers.platforms, hashes, strict=True))
            sums = "".join(f"{values['zh']}  {path.name}\n" for path, values in zip(paths, hashes, strict=True))
            signature = maker.sign(key, sums.encode(), at=datetime(2026, 1, 2, tzinfo=UTC))
            (directory / release.get_file_name("SHA256SUMS")).write_text(sums, encoding="ascii")
            (directory / release.get_file_name("SHA256SUMS.sig")).write_bytes(signature)
    return releases
