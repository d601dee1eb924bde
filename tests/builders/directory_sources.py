"""Build and query filesystem mirrors, plugin caches and installed provider directories."""

import asyncio
import json
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from servers.golden import WORLD

from builders.zips import plain
from lockwarden.core.authentication.evidence.events import AuditEvent, ignore_event
from lockwarden.core.authentication.evidence.source_answers import PackageFacts, SourceKind, SourceResult
from lockwarden.core.sources.cache.local_packages import StoreLimits
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.interface import Source
from lockwarden.core.sources.local.mirror import FilesystemMirrorSource
from lockwarden.core.sources.local.unpacked import UnpackedProvidersSource
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

DEMO = ProviderAddress.parse("example.test/acme/demo")
PLAIN = ProviderAddress.parse("example.test/acme/plain")
VERSION = Version(1, 2, 3)
LINUX, DARWIN, WINDOWS = Platform("linux", "amd64"), Platform("darwin", "arm64"), Platform("windows", "amd64")
EXAMPLE_H1 = Hash("h1:rHUfBXYH0T4y0Rc25QB+fVnJ4dNJW77rLbEUlZQ+9pE=")
"""Hash of a directory with the two files from `plain`."""
EXAMPLE_H1_WITH_FOLDER = Hash("h1:O8d2ciR7AMTVRiBzDLdW0AwdgPbDtuXBL2sOg7HKqvQ=")
"""Hash of an archive with the two files from `plain` and a `docs/` entry."""
FACTS: dict[str, Any] = json.loads((WORLD / "cases.json").read_bytes())["registry"]["plain"]["facts"]


MakeSource = Callable[[Path, PackageStore], Source]


def mirror(directory: Path, store: PackageStore) -> Source:
    return FilesystemMirrorSource(directory, store)


def cache(directory: Path, store: PackageStore) -> Source:
    return UnpackedProvidersSource(directory)


def installed(directory: Path, store: PackageStore) -> Source:
    return UnpackedProvidersSource(directory, kind=SourceKind.INSTALLED)


def query_directory(
    directory: Path,
    address: ProviderAddress = DEMO,
    *,
    version: Version = VERSION,
    platforms: Sequence[Platform] = (LINUX,),
    make: MakeSource = mirror,
    report: Callable[[AuditEvent], None] = ignore_event,
    limits: StoreLimits | None = None,
) -> SourceResult:
    """Open the release, check the platforms concurrently, and return the result."""

    async def run() -> SourceResult:
        async with PackageStore(None, limits=limits, now=time.time) as store:
            release = await make(directory, store).open(address, version, platforms=platforms, report=report)
            async with asyncio.TaskGroup() as group:
                for platform in platforms:
                    group.create_task(release.check(platform))
            return release.build_result()

    return asyncio.run(run())


def get_package(result: SourceResult, platform: Platform = LINUX) -> PackageFacts:
    package = result.package(platform)
    assert package is not None
    return package


def archive_path(directory: Path, address: ProviderAddress = DEMO, platform: Platform = LINUX) -> Path:
    provider_dir = directory / str(address)
    provider_dir.mkdir(parents=True, exist_ok=True)
    return provider_dir / f"terraform-provider-{address.type}_{VERSION}_{platform}.zip"


def unpacked(directory: Path, files: dict[str, bytes], platform: Platform = LINUX) -> Path:
    package_dir = directory / str(DEMO) / str(VERSION) / str(platform)
    for name, content in files.items():
        (package_dir / name).parent.mkdir(parents=True, exist_ok=True)
        (package_dir / name).write_bytes(content)
        (package_dir / name).chmod(0o755)
    return package_dir


def plain_files() -> dict[str, bytes]:
    return {str(entry.name): entry.content for entry in plain()}


def codes(result: SourceResult) -> list[str]:
    return [problem.code for problem in result.problems]


def snapshot_directory(directory: Path) -> dict[str, tuple[int, int, bytes]]:
    """Map every path under the directory to its mode, mtime and content."""
    snapshot = {}
    for path in sorted(directory.rglob("*")):
        status = path.lstat()
        content = path.read_bytes() if path.is_file() else b""
        snapshot[str(path)] = (status.st_mode, status.st_mtime_ns, content)
    return snapshot


def measure_unpacked(platform: Platform) -> tuple[int, int]:
    """Return the number and total size of the files in the recorded package."""
    directory = WORLD / "fs-unpacked/example.test/acme/plain/1.2.3" / str(platform)
    sizes = [path.stat().st_size for path in directory.rglob("*") if path.is_file()]
    return len(sizes), sum(sizes)
