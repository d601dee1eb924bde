"""The registries and the mirror, with the truth about who built and signed each package."""

import json
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from io import BytesIO
from pathlib import Path
from zipfile import ZipFile

from builders.versioned_releases import make_key, render_configuration
from end_to_end.support.modules.module_packages import build_zip

from lockwarden.demo.keys import KeyMaker, SigningKey
from lockwarden.demo.mirrors import MirroredRelease, write_packed
from lockwarden.demo.packages import DemoPackage, format_archive_name, zip_package
from lockwarden.demo.releases import Release, build_registry_sites, sign_release
from lockwarden.demo.world import Response, World
from simulation.files import MODULE_HOST, list_module_constraints, parse_version
from simulation.setups import PUBLISHED_PLATFORMS, TEAM_PLATFORMS

MIRROR_HOST = "mirror.example.test"
PRIVATE_HOST = "private.example.test"
TOKEN_VARIABLE, TOKEN = "TF_TOKEN_private_example_test", "simulated-token"
ATTACKER = "attacker"


@dataclass(frozen=True)
class Published:
    release: Release
    signer: SigningKey
    is_listed: bool = True
    has_files: bool = True

    @property
    def verifies(self) -> bool:
        return self.is_listed and self.has_files and self.signer in self.release.offered


class Outside:
    def __init__(self, maker: KeyMaker, mirror: Path) -> None:
        self.mirror = mirror
        self.published: dict[tuple[str, str], Published] = {}
        self.foreign_hashes: set[str] = set()
        """The hashes of every package that its publisher did not build."""
        self.builds: dict[tuple[str, str], dict[str, list[DemoPackage]]] = defaultdict(lambda: defaultdict(list))
        """Every package that a release has ever had anywhere, by platform."""
        self.republished: set[tuple[str, str]] = set()
        self.hosts_down: set[str] = set()
        self.module_versions = ["1.0.0"]
        self._maker = maker
        self._keys: dict[str, list[SigningKey]] = {}
        self._world: World | None = None

    def get_key(self, owner: str) -> SigningKey:
        if owner not in self._keys:
            self.rotate_key(owner)
        return self._keys[owner][-1]

    def rotate_key(self, owner: str) -> None:
        keys = self._keys.setdefault(owner, [])
        keys.append(make_key(self._maker, f"{owner}-{len(keys)}"))

    def list_fingerprints(self, owner: str) -> list[str]:
        """Return the keys that the owner would confirm, oldest first."""
        return [key.fingerprint for key in self._keys.get(owner, ())]

    def build(self, address: str, version: str, builder: str) -> dict[str, DemoPackage]:
        name = f"terraform-provider-{address.rpartition('/')[2]}_v{version}"
        packages = {}
        for platform in PUBLISHED_PLATFORMS:
            content = f"{address} for {platform} by {builder}".encode()
            packages[platform] = zip_package({name: content}, modified=datetime(2024, 1, 2, tzinfo=UTC))
            self.builds[address, version][platform].append(packages[platform])
            if builder == ATTACKER:
                self.foreign_hashes.update(packages[platform].hashes)
        return packages

    def publish(self, address: str, version: str, builder: str = "publisher") -> None:
        release = Release(address=address, version=version, packages=self.build(address, version, builder))
        self.sign(release, ATTACKER if builder == ATTACKER else release.namespace)

    def sign(self, release: Release, owner: str) -> None:
        key = self.get_key(owner)
        signed = sign_release(release, maker=self._maker, key=key, at=datetime.now(UTC) - timedelta(days=2))
        self.store(Published(replace(signed, offered=(key,)), key))

    def store(self, published: Published) -> None:
        self.published[published.release.address, published.release.version] = published
        self._world = None

    def list_releases(self, address: str) -> list[Published]:
        """Return every release that the provider ever had, oldest first."""
        releases = [published for published in self.published.values() if published.release.address == address]
        return sorted(releases, key=lambda published: parse_version(published.release.version))

    def list_versions(self, address: str) -> list[str]:
        return [published.release.version for published in self.list_releases(address) if published.is_listed]

    def copy_to_mirror(self, address: str, version: str, packages: Mapping[str, DemoPackage] | None = None) -> None:
        packages = packages or self.published[address, version].release.packages
        copies = {platform: packages[platform] for platform in TEAM_PLATFORMS}
        mirrored = MirroredRelease(address=address, version=version, packages=copies)
        write_packed(self.mirror, [mirrored])
        (self.mirror / address / f"{version}.json").write_text(json.dumps(mirrored.build_version_document()))
        index = {"versions": {listed: {} for listed in self.list_mirrored(address)}}
        (self.mirror / address / "index.json").write_text(json.dumps(index))

    def restore_on_mirror(self, address: str, version: str, platform: str) -> None:
        """Copy the publisher's package for one platform. The others may be approved builds."""
        packages = {other: self.read_mirrored(address, version, other) for other in TEAM_PLATFORMS}
        packages[platform] = self.published[address, version].release.packages[platform]
        self.copy_to_mirror(address, version, packages)

    def list_mirrored(self, address: str) -> list[str]:
        versions = {path.name.split("_")[1] for path in (self.mirror / address).glob("*.zip")}
        return sorted(versions, key=parse_version)

    def read_mirrored(self, address: str, version: str, platform: str) -> DemoPackage | None:
        path = self.mirror / address / format_archive_name(address.rpartition("/")[2], version, platform)
        if not path.exists():
            return None
        with ZipFile(BytesIO(path.read_bytes())) as archive:
            files = {name: archive.read(name) for name in archive.namelist()}
        return DemoPackage(files=files, archive=path.read_bytes())

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        if host in self.hosts_down:
            return Response.from_status(503)
        if host == MIRROR_HOST:
            return self._serve_mirror(self.mirror / path.lstrip("/"))
        if host == MODULE_HOST:
            return self._serve_module(path)
        needs_token = host == PRIVATE_HOST and path.startswith("/v1/")
        if needs_token and headers.get("authorization") != f"Bearer {TOKEN}":
            return Response.from_status(401)
        if self._world is None:
            self._world = self._build_world()
        return self._world.respond(host, path)

    def _serve_mirror(self, file: Path) -> Response:
        if not file.is_file():
            return Response.from_status(404)
        if file.suffix == ".json":
            return Response.from_json(json.loads(file.read_text()))
        return Response.from_bytes(file.read_bytes())

    def _serve_module(self, path: str) -> Response:
        listing = {"modules": [{"versions": [{"version": version} for version in self.module_versions]}]}
        site = {
            "/.well-known/terraform.json": Response.from_json({"modules.v1": "/m/"}),
            "/m/acme/network/cloud/versions": Response.from_json(listing),
        }
        for version in self.module_versions:
            location = (("X-Terraform-Get", f"https://{MODULE_HOST}/{version}.zip"),)
            configuration = render_configuration(list_module_constraints(version))
            site[f"/m/acme/network/cloud/{version}/download"] = Response(status=204, headers=location)
            site[f"/{version}.zip"] = Response.from_bytes(build_zip({"main.tf": configuration.encode()}))
        return site.get(path.partition("?")[0], Response.from_status(404))

    def _build_world(self) -> World:
        listed = [published for published in self.published.values() if published.is_listed]
        world = World.from_sites(build_registry_sites(tuple(published.release for published in listed)))
        for release in (published.release for published in listed if not published.has_files):
            paths = [release.sums_path, release.signature_path, *map(release.package_path, release.packages)]
            world = world.with_responses(release.host, dict.fromkeys(paths, Response.from_status(404)))
        return world
