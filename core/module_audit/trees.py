"""Fetch module packages by revision and read them as file trees."""

from __future__ import annotations

import asyncio
import os
import re
import tempfile
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Final

from lockwarden.core.audit.network import Network, opened_network
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.module_audit.fetch.git_packages import GitPackages
from lockwarden.core.module_audit.fetch.install import module_folder
from lockwarden.core.module_audit.fetch.oci_packages import OciPackages
from lockwarden.core.module_audit.fetch.resolver import digest_of_archive
from lockwarden.core.module_audit.fetch.trees import tree_in
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.oci_sources import OciModuleSource
from lockwarden.core.modules.model.resolution import (
    ArchiveUrl,
    GitRepository,
    PackageLocation,
    PackageSource,
    Resolved,
    Unresolved,
    question_of,
)
from lockwarden.core.modules.model.sources import RemoteSource
from lockwarden.core.review.package_diff import PackageTree
from lockwarden.core.system.processes import temporary_folder
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError, NotThereError, SourceError
from lockwarden.core.values.hashes import zh_of_digest
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.oci_references import Digest

MAX_FETCHED: Final = 100
_SIDE_BY_SIDE: Final = 4
_FEWER: Final = "check fewer directories at a time"
_COMMIT: Final = re.compile(r"[0-9a-f]{40}(?:[0-9a-f]{24})?")


class PackageTrees:
    """Fetches module packages and caches their file digests for the run."""

    def __init__(self, network: Network, store: PackageStore, runtime: Runtime, options: AuditOptions) -> None:
        self._network = network
        self._store = store
        self._git = GitPackages(runtime.environ)
        self._offline = options.offline
        self._slots = asyncio.Semaphore(_SIDE_BY_SIDE)
        self._storing = asyncio.Lock()
        """Prevents identical packages from replacing each other's file during extraction."""
        self._count = 0
        self._locks: dict[tuple[PackageLocation, str], asyncio.Lock] = {}
        self._known: dict[tuple[PackageLocation, str], PackageTree | Unresolved] = {}

    async def fetch(
        self, listed: ListedCall, listing: ModuleListing, revision: str, *, contents: bool
    ) -> PackageTree | Unresolved:
        """Fetch a call's package at `revision`, a commit ID or a manifest or archive digest.

        The download is verified against the revision. If `contents` is false, load only file digests and sizes.
        """
        package = _location_of(listed, listing)
        if isinstance(package, Unresolved):
            return package
        if self._offline:
            return Unresolved(
                reason="the package was not downloaded because of `--offline`",
                hint=Hint("run without `--offline`", Action.GO_ONLINE),
            )
        if not _fits(package.source, revision):
            return Unresolved(reason=f"{revision} is not a valid revision for this type of source", hint=_ANEW)
        key = (package, revision)
        async with self._locks.setdefault(key, asyncio.Lock()):
            if contents or key not in self._known:
                if self._count >= MAX_FETCHED:
                    return Unresolved(
                        reason=f"the run exceeds the limit of {MAX_FETCHED} package downloads", hint=_FEWER
                    )
                self._count += 1
                tree = await self._fetch(package, revision, contents=contents)
                if contents:
                    return tree  # not cached: contents can be large and are needed only once
                self._known[key] = tree
            return self._known[key]

    async def _fetch(self, package: PackageLocation, revision: str, *, contents: bool) -> PackageTree | Unresolved:
        async with self._slots:
            with tempfile.TemporaryDirectory(prefix="lockwarden-", dir=temporary_folder()) as name:
                directory = Path(name)
                try:
                    missing = await self._put(package.source, revision, directory)
                    if missing is not None:
                        return missing
                    return await asyncio.to_thread(_tree, directory, package.within, revision, contents=contents)
                except (SourceError, ArchiveError) as error:
                    absent = isinstance(error, NotThereError)
                    return Unresolved(reason=error.message, hint=error.hint, absent=absent)

    async def _put(self, package: PackageSource, revision: str, folder: Path) -> Unresolved | None:
        """Download a package into an empty directory. Raises SourceError or ArchiveError."""
        if isinstance(package, GitRepository):
            return await self._git.check_out(package, revision, folder)
        async with self._storing:
            return await self._put_stored(package, revision, folder)

    async def _put_stored(
        self, package: OciModuleSource | ArchiveUrl, revision: str, folder: Path
    ) -> Unresolved | None:
        if isinstance(package, OciModuleSource):
            packages = OciPackages(self._network.oci_registries, self._store)
            exact = OciModuleSource(repository=package.repository, digest=Digest.parse(revision))
            await packages.unpack(await packages.resolve(exact), folder)
            return None
        expected = zh_of_digest(bytes.fromhex(Digest.parse(revision).value))
        digest = await digest_of_archive(self._network.http_with_netrc, self._store, package, wanted=expected)
        if digest != revision:
            return Unresolved(reason=f"the server now serves archive {digest} instead of {revision}", hint=_LOOK)
        if await self._store.unpack(expected, folder, kind=package.kind) is None:
            return Unresolved(reason="the archive was removed before it could be unpacked", hint="try again")
        return None


_LOOK: Final = "ask the publisher for the earlier archive"
_ANEW: Final = Hint(
    "remove the entry from .lockwarden/modules.hcl, then run `lockwarden modules --lock`", Action.RELOCK_MODULE
)


def _tree(folder: Path, within: Sequence[str], revision: str, *, contents: bool) -> PackageTree:
    """Read the package under `subdirectories`. Raises ArchiveError, including for an escaping symlink."""
    top = folder
    for subdirectory in within:
        top /= module_folder(top, subdirectory)
        if not Path(os.path.realpath(top)).is_relative_to(os.path.realpath(folder)):
            raise ArchiveError("a symlink points outside the package", code=ArchiveFault.LEAVING_LINK)
    return tree_in(top, name=revision, contents=contents)


def _fits(package: PackageSource, revision: str) -> bool:
    """Validate an untrusted revision against the type of source."""
    if isinstance(package, GitRepository):
        return _COMMIT.fullmatch(revision) is not None
    try:
        digest = Digest.parse(revision)
    except ValueError:
        return False
    return isinstance(package, OciModuleSource) or digest.zh is not None


def _location_of(listed: ListedCall, listing: ModuleListing) -> PackageLocation | Unresolved:
    resolution = listed.resolution
    if isinstance(resolution, Resolved) and resolution.location is not None:
        return resolution.location
    source = listed.call.parsed(listing.client.default_registry)
    if isinstance(source, RemoteSource):
        request = question_of(source, listed.call.source)
        match request:
            case Unresolved():
                return request
            case OciModuleSource():
                return PackageLocation(source=request.whole)
            case GitRepository() | ArchiveUrl():
                return PackageLocation(source=request)
    reason = resolution.reason if isinstance(resolution, Unresolved) else "the source has not been resolved"
    return Unresolved(reason=f"cannot locate the package: {reason}", hint="resolve the module source again")


@asynccontextmanager
async def opened_trees(options: AuditOptions, runtime: Runtime) -> AsyncIterator[PackageTrees]:
    """Yield a package fetcher, and delete its downloads on exit."""
    async with (
        PackageStore(None, now=lambda: runtime.now().timestamp()) as store,
        opened_network(options, runtime, store, runtime.report) as network,
    ):
        yield PackageTrees(network, store, runtime, options)
