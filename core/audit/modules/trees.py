"""Fetch module packages by revision and read them as file trees."""

import asyncio
import os
import re
import tempfile
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import Final

from lockwarden.core.audit.modules.fetch.access import explain_withheld_login, refuse_unknown_host, select_http_client
from lockwarden.core.audit.modules.fetch.git_packages import GitPackages
from lockwarden.core.audit.modules.fetch.git_settings import UserGit
from lockwarden.core.audit.modules.fetch.hosts import ModuleHosts
from lockwarden.core.audit.modules.fetch.install import resolve_subdirectory
from lockwarden.core.audit.modules.fetch.oci_packages import OciPackages
from lockwarden.core.audit.modules.fetch.resolver import fetch_archive_digest
from lockwarden.core.audit.network import Network, open_network
from lockwarden.core.audit.packages.directory_trees import read_package_tree
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.contents.package_diff import PackageTree
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.oci_sources import OciModuleSource
from lockwarden.core.review.modules.model.resolution import (
    Access,
    ArchiveUrl,
    GitRepository,
    PackageLocation,
    PackageSource,
    Resolved,
    Unresolved,
    build_module_request,
    is_short_commit,
)
from lockwarden.core.review.modules.model.sources import RemoteSource
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.system.processes import get_temp_dir
from lockwarden.core.values import Action, Hint
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import zh_of_digest
from lockwarden.core.values.oci_references import Digest

MAX_PACKAGE_DOWNLOADS: Final = 500
_CONCURRENCY: Final = 4
_LIMIT_HINT: Final = "check fewer directories at a time"
_NOT_AN_ARCHIVE: Final = frozenset(
    {
        ArchiveFault.BROKEN_TAR,
        ArchiveFault.CUT_OFF,
        ArchiveFault.EMPTY_FILE,
        ArchiveFault.HTML,
        ArchiveFault.NOT_ZIP,
        ArchiveFault.WRONG_DATA,
    }
)
_COMMIT: Final = re.compile(r"[0-9a-f]{40}(?:[0-9a-f]{24})?")


class PackageTrees:
    """Fetches module packages and caches their file digests for the run."""

    def __init__(self, network: Network, store: PackageStore, runtime: Runtime, options: AuditOptions) -> None:
        self.hosts = ModuleHosts(network, options)
        self.environ = runtime.environ
        self._network = network
        self._store = store
        self._git = GitPackages(UserGit.from_runtime(runtime))
        self._offline = options.offline
        self._known_hosts = runtime.known_hosts
        self._slots = asyncio.Semaphore(_CONCURRENCY)
        self._store_lock = asyncio.Lock()
        """Prevents identical packages from replacing each other's file during extraction."""
        self._count = 0
        self._locks: dict[tuple[PackageLocation, str], asyncio.Lock] = {}
        self._cache: dict[tuple[PackageLocation, str], PackageTree | Unresolved] = {}

    async def fetch(
        self, listed: ListedCall, listing: ModuleListing, revision: str, *, contents: bool
    ) -> PackageTree | Unresolved:
        """Fetch a call's package at `revision`, a commit ID or a manifest or archive digest.

        The download is verified against the revision. If `contents` is false, load only file digests and sizes.
        """
        package = locate_package(listed, listing)
        if isinstance(package, Unresolved):
            return package
        if self._offline:
            return Unresolved(
                reason="the module package was not downloaded because of `--offline`",
                hint=Hint("run without `--offline`", Action.GO_ONLINE),
            )
        # A call that was refused has no resolution, so the location comes straight from its `source`.
        is_refused = not isinstance(listed.resolution, Resolved)
        if is_refused and (refusal := await refuse_unknown_host(self._known_hosts, package.source)):
            return refusal
        key = (package, revision)
        async with self._locks.setdefault(key, asyncio.Lock()):
            if contents or key not in self._cache:
                reader = partial(read_package_tree, name=revision, contents=contents)
                tree = await self.read(package, revision, reader, exact=True)
                if contents:
                    return tree  # not cached: contents can be large and are needed only once
                self._cache[key] = tree
            return self._cache[key]

    async def read[Result](
        self, package: PackageLocation, revision: str, reader: Callable[[Path], Result], *, exact: bool = False
    ) -> Result | Unresolved:
        """Download a package to a temporary directory, and call `reader` with that directory in a thread.

        With `exact`, every file must be as `init` installs it. Otherwise Git submodules and LFS files are left out.
        """
        is_abbreviated = isinstance(package.source, GitRepository) and is_short_commit(revision)
        if not _is_valid_revision(package.source, revision) and (exact or not is_abbreviated):
            return Unresolved(
                reason=f"{revision} is not a valid revision for this module: Git sources need a commit ID, and other "
                "sources a digest",
                hint=_RELOCK_HINT,
            )
        if self._count >= MAX_PACKAGE_DOWNLOADS:
            return Unresolved(
                reason=f"Lockwarden downloads at most {MAX_PACKAGE_DOWNLOADS} module packages per run", hint=_LIMIT_HINT
            )
        self._count += 1
        async with self._slots:
            with tempfile.TemporaryDirectory(prefix="lockwarden-", dir=get_temp_dir()) as name:
                directory = Path(name)
                try:
                    download = partial(self._download, package, revision, directory, exact=exact)
                    missing = await self.hosts.contact(package.source, download)
                    if missing is not None:
                        return explain_withheld_login(missing, package.access)
                    return await asyncio.to_thread(reader, enter_subdirectories(directory, package.subdirectories))
                except ArchiveError as error:
                    is_not_archive = error.code in _NOT_AN_ARCHIVE
                    return Unresolved(reason=error.message, hint=error.hint, is_not_archive=is_not_archive)

    async def _download(
        self, location: PackageLocation, revision: str, directory: Path, *, exact: bool
    ) -> Unresolved | None:
        """Download a package into an empty directory. Raises SourceError or ArchiveError."""
        package, access = location.source, location.access
        if isinstance(package, GitRepository):
            return await self._git.check_out(
                package, revision, directory, exact=exact, is_anonymous=access.is_anonymous
            )
        async with self._store_lock:
            return await self._download_archive(package, access, revision, directory)

    async def _download_archive(
        self, package: OciModuleSource | ArchiveUrl, access: Access, revision: str, directory: Path
    ) -> Unresolved | None:
        if isinstance(package, OciModuleSource):
            packages = OciPackages(self._network.oci_registries, self._store)
            exact = OciModuleSource(repository=package.repository, digest=Digest.parse(revision))
            await packages.unpack(await packages.resolve(exact), directory)
            return None
        expected = zh_of_digest(bytes.fromhex(Digest.parse(revision).value))
        if await self._store.unpack(expected, directory, kind=package.kind) is not None:
            return None  # Resolving the source has already downloaded the archive.
        http = select_http_client(self._network, access)
        digest = await fetch_archive_digest(http, self._store, package, expected=expected)
        if digest != revision:
            return Unresolved(
                reason=f"the module archive has changed on the server: expected {revision}, got {digest}",
                hint=_OLD_ARCHIVE_HINT,
                absent=True,
            )
        if await self._store.unpack(expected, directory, kind=package.kind) is None:
            return Unresolved(
                reason="the module archive was removed from the cache before it could be unpacked",
                hint="run the command again to download the module archive",
            )
        return None


_OLD_ARCHIVE_HINT: Final = "ask the publisher for a copy of the archive that you locked, then compare the files"
_RELOCK_HINT: Final = Hint(
    "remove the module's entry from .lockwarden/modules.hcl, then run `lockwarden modules --lock`", Action.RELOCK_MODULE
)


def enter_subdirectories(directory: Path, subdirectories: Sequence[str]) -> Path:
    """Return the real path of nested `subdirectories`. Raises ArchiveError, including for an escaping symlink."""
    top = directory
    for subdirectory in subdirectories:
        top /= resolve_subdirectory(top, subdirectory)
        if not Path(os.path.realpath(top)).is_relative_to(os.path.realpath(directory)):
            raise ArchiveError("a symlink points outside the module package", code=ArchiveFault.LEAVING_LINK)
    return Path(os.path.realpath(top))


def _is_valid_revision(package: PackageSource, revision: str) -> bool:
    """Validate an untrusted revision against the type of source."""
    if isinstance(package, GitRepository):
        return _COMMIT.fullmatch(revision) is not None
    try:
        digest = Digest.parse(revision)
    except ValueError:
        return False
    return isinstance(package, OciModuleSource) or digest.zh is not None


def locate_package(listed: ListedCall, listing: ModuleListing) -> PackageLocation | Unresolved:
    resolution = listed.resolution
    if isinstance(resolution, Resolved) and resolution.location is not None:
        return resolution.location
    source = listed.call.parse_source(listing.client.default_registry)
    if isinstance(source, RemoteSource):
        request = build_module_request(source, listed.call.source)
        match request:
            case Unresolved():
                return request
            case OciModuleSource():
                return PackageLocation(source=request.repository_source)
            case GitRepository() | ArchiveUrl():
                return PackageLocation(source=request)
    reason = resolution.reason if isinstance(resolution, Unresolved) else "the module source has not been queried"
    return Unresolved(
        reason=f"cannot find the module's download location: {reason}",
        hint="check that the module's `source` is reachable, then try again",
    )


@asynccontextmanager
async def open_package_trees(options: AuditOptions, runtime: Runtime) -> AsyncIterator[PackageTrees]:
    """Yield a package fetcher, and delete its downloads on exit."""
    async with (
        PackageStore(None, now=lambda: runtime.now().timestamp()) as store,
        open_network(options, runtime, store, runtime.report) as network,
    ):
        yield PackageTrees(network, store, runtime, options)
