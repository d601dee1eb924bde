"""Download the remote modules that roots call, so that their provider requirements can be read.

Packages are unpacked in temporary directories. Only their configuration files are kept, and none of them is run.
"""

import asyncio
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.modules.fetch.access import decide_call_access
from lockwarden.core.audit.modules.fetch.configuration_files import iter_package_files
from lockwarden.core.audit.modules.fetch.file_spool import FileSpool, SpooledFiles
from lockwarden.core.audit.modules.fetch.git_remotes import GitRemotes
from lockwarden.core.audit.modules.fetch.git_settings import UserGit
from lockwarden.core.audit.modules.fetch.resolver import ModuleResolver, ResolvedSource, SourceResolution
from lockwarden.core.audit.modules.trees import PackageTrees
from lockwarden.core.audit.network import Network, open_network
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.known_hosts import KnownHosts
from lockwarden.core.audit.settings.login_hosts import LoginHosts
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import ModuleProgress
from lockwarden.core.review.modules.model.oci_sources import OciModuleSource
from lockwarden.core.review.modules.model.pinned_revisions import extract_pinned_revision
from lockwarden.core.review.modules.model.resolution import (
    Access,
    ArchiveUrl,
    GitRepository,
    ModuleRequest,
    PackageLocation,
    PackageSource,
    RegistryModule,
    Unresolved,
    build_module_request,
    is_short_commit,
)
from lockwarden.core.review.modules.model.sources import (
    LocalSource,
    ModuleSource,
    RegistryModuleSource,
    RemoteSource,
    parse_module_source,
)
from lockwarden.core.sources.cache.modules import MAX_ENTRY_BYTES, ModuleFileCache
from lockwarden.core.sources.cache.package_files import MODULES_DIRECTORY
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.terraform.configuration.inputs.downloads import (
    CallFailure,
    DownloadedModules,
    PackageFiles,
    RemoteCall,
    UnreadCause,
)
from lockwarden.core.terraform.configuration.requirements import UnreadCall
from lockwarden.core.values import Client
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.workspace.layout.roots import RepositoryModel

type _PendingCalls = dict[RemoteCall, set[Path]]
"""Each call, with the downloaded packages that contain it."""
MAX_CALLS: Final = 1_000
"""Limit on distinct module calls per run, including nested ones."""
_CONCURRENCY: Final = 8
_TOO_MANY_CALLS: Final = CallFailure(
    cause=UnreadCause.DOWNLOAD_FAILED,
    reason=f"Lockwarden downloads at most {MAX_CALLS} modules per run",
    hint="check fewer directories at a time",
)


class FetchedModules(Struct):
    """The modules that a run has resolved and downloaded. The module lock check reuses them."""

    resolutions: dict[ModuleRequest, SourceResolution] = msgspec.field(default_factory=dict)
    anonymous_resolutions: dict[ModuleRequest, SourceResolution] = msgspec.field(default_factory=dict)
    """The module lock check may log in, so it must not reuse these."""
    lock_resolutions: dict[ModuleRequest, SourceResolution] = msgspec.field(default_factory=dict)
    """Those of the module lock check. It resolves for either client, so a download must not reuse them."""
    packages: dict[tuple[PackageLocation, str], PackageFiles | Unresolved] = msgspec.field(default_factory=dict)
    """By location and revision."""
    sources: dict[Path, PackageSource] = msgspec.field(default_factory=dict)
    """Where each package came from, by its directory in `DownloadedModules`."""
    spool: FileSpool = msgspec.field(default_factory=FileSpool)


async def download_modules(
    model: RepositoryModel,
    roots: Iterable[tuple[Path, Client]],
    options: AuditOptions,
    runtime: Runtime,
    earlier: FetchedModules | None = None,
) -> FetchedModules:
    """Add the remote modules of `roots` to the model, level by level. A failure leaves its roots partly read.

    The packages in `earlier` are not downloaded again.
    """
    selected = tuple(roots)
    runtime = limit_to_known_hosts(options, runtime)

    def list_pending() -> _PendingCalls:
        readings = (model.read(root, client) for root, client in selected)
        return _group_pending(
            unread for required in readings for unread in required.list_pending_calls(model.downloads)
        )

    fetched = earlier or _open_fetched(runtime)
    if runtime.withholding is not None:
        runtime.withholding.has_modules |= bool(list_pending())
        return fetched
    download = partial(
        _download_levels, list_pending, model.downloads, fetched, options, runtime, model.apply_downloads
    )
    await download()

    if await allow_indirect_hosts(fetched, options, runtime):
        model.downloads.failures.clear()
        model.apply_downloads()
        await download()
    return fetched


def _open_fetched(runtime: Runtime) -> FetchedModules:
    """The evaluations of a check share their downloads. Each still decides by itself which hosts it may contact."""
    return FetchedModules() if runtime.responses is None else runtime.responses.get_store(FetchedModules)


def _group_pending(unread_calls: Iterable[UnreadCall]) -> _PendingCalls:
    pending: _PendingCalls = {}
    for unread in unread_calls:
        packages = pending.setdefault(unread.call, set())
        if unread.package is not None:
            packages.add(unread.package)
    return pending


def limit_to_known_hosts(options: AuditOptions, runtime: Runtime) -> Runtime:
    if not options.modules.keeps_to_known_hosts(options.base):
        return runtime
    assert runtime.login_hosts is not None  # noqa: S101 - the option requires a base
    return replace(runtime, known_hosts=KnownHosts(runtime.login_hosts))


async def allow_indirect_hosts(fetched: FetchedModules, options: AuditOptions, runtime: Runtime) -> bool:
    """If a Git host was denied a login, look for the hosts that the base reaches through registries or other modules.

    Return whether the failed requests should be repeated. Their results are then removed from `fetched`.
    """
    hosts = runtime.login_hosts
    if hosts is None or not hosts.has_refused or hosts.has_followed_calls:
        return False
    hosts.has_followed_calls = True
    urls = await _list_base_repositories(hosts, options, runtime)
    # The refusal has read all of the base, so `allows` does not block.
    if all(map(hosts.allows, urls)):
        return False
    hosts.add(urls)
    fetched.resolutions = _drop_failures(fetched.resolutions)
    fetched.anonymous_resolutions = _drop_failures(fetched.anonymous_resolutions)
    fetched.lock_resolutions = _drop_failures(fetched.lock_resolutions)
    fetched.packages = _drop_failures(fetched.packages)
    return True


async def _list_base_repositories(hosts: LoginHosts, options: AuditOptions, runtime: Runtime) -> list[str]:
    """Download the base's modules with every login, as `init` on the base would, and return their Git URLs."""
    downloads, fetched = DownloadedModules(), FetchedModules()

    def list_pending() -> _PendingCalls:
        # No call gets access through its package here, because an anonymous request must not add a host for logins.
        return {call: set() for calls in hosts.base_calls for call in calls.iter_pending_calls(downloads)}

    await _download_levels(list_pending, downloads, fetched, options, replace(runtime, login_hosts=None))
    locations = [location for location, _ in fetched.packages if not location.access.is_anonymous]
    sources = (*fetched.resolutions, *(location.source for location in locations))
    return [source.url for source in sources if isinstance(source, GitRepository)]


def _drop_failures[Key, Result](results: Mapping[Key, Result]) -> dict[Key, Result]:
    return {key: result for key, result in results.items() if not isinstance(result, Unresolved)}


async def _download_levels(
    list_pending: Callable[[], _PendingCalls],
    downloads: DownloadedModules,
    fetched: FetchedModules,
    options: AuditOptions,
    runtime: Runtime,
    after_level: Callable[[], None] = lambda: None,
) -> None:
    """Download the pending calls, then the calls that they reveal, until none is left."""
    pending = await asyncio.to_thread(list_pending)
    if not pending:
        return
    # The clients share module registries and Git hosts, so one client's credentials serve the whole run.
    runtime = runtime.select_client(next(iter(pending)).client)
    async with (
        PackageStore(None, now=lambda: runtime.now().timestamp()) as store,
        open_network(options, runtime, store, runtime.report) as network,
    ):
        downloader = _Downloader(network, store, options, runtime, fetched, downloads)
        while pending:
            await downloader.download_all(pending)
            after_level()
            pending = await asyncio.to_thread(list_pending)


class _Downloader:
    """Resolves each source once, and downloads each revision once."""

    def __init__(
        self,
        network: Network,
        store: PackageStore,
        options: AuditOptions,
        runtime: Runtime,
        fetched: FetchedModules,
        results: DownloadedModules,
    ) -> None:
        self._trees = PackageTrees(network, store, runtime, options)
        remotes = GitRemotes(UserGit.from_runtime(runtime))
        self._resolvers = {
            client: ModuleResolver(network, store, remotes, self._trees.hosts, client, runtime) for client in Client
        }
        self._known_hosts = runtime.known_hosts
        self._cache = _open_cache(options, runtime)
        self._reads_cache = not options.fresh
        self._report: Callable[[ModuleProgress], None] = runtime.report
        self._fetched = fetched
        self._results = results
        self._directories: dict[tuple[PackageLocation, str], Path] = {}
        self._locks: dict[object, asyncio.Lock] = {}
        self._slots = asyncio.Semaphore(_CONCURRENCY)
        self._progress = ModuleProgress(done=0, total=0)

    async def download_all(self, pending: _PendingCalls) -> None:
        """Record a directory or a failure for each call."""
        calls = list(pending)
        capacity = max(0, MAX_CALLS - self._progress.total)
        for call in calls[capacity:]:
            self._results.failures[call] = _TOO_MANY_CALLS
        self._advance(total=len(calls[:capacity]))
        async with asyncio.TaskGroup() as group:
            for call in _alternate_hosts(calls[:capacity]):
                callers = [source for package, source in self._fetched.sources.items() if package in pending[call]]
                group.create_task(self._download(call, callers))

    def _advance(self, *, done: int = 0, total: int = 0) -> None:
        self._progress = ModuleProgress(done=self._progress.done + done, total=self._progress.total + total)
        self._report(self._progress)

    async def _download(self, call: RemoteCall, callers: list[PackageSource]) -> None:
        async with self._slots:
            result = await self._find_directory(call, callers)
        if isinstance(result, Unresolved):
            self._results.failures[call] = CallFailure(
                cause=UnreadCause.UNSUPPORTED if result.unsupported else UnreadCause.DOWNLOAD_FAILED,
                reason=result.reason,
                hint=result.hint,
                host=result.host,
                status=result.status,
                is_host_down=result.unreachable,
                is_outage=result.is_outage,
                is_host_busy=result.is_temporary and not result.unreachable,
            )
        else:
            self._results.directories[call] = result
        self._advance(done=1)

    async def _find_directory(self, call: RemoteCall, callers: list[PackageSource]) -> Path | Unresolved:
        try:
            source = _parse_source(call)
            if isinstance(source, LocalSource):
                return Unresolved(reason="a local module cannot have a `version`", hint="")
            resolved = await self._resolve(source, call, callers)
        except ModuleSourceError as error:
            return Unresolved(reason=error.message, hint=error.hint, unsupported=True)
        if isinstance(resolved, Unresolved):
            return resolved
        package = await self._get_package(resolved.location, resolved.revision)
        if isinstance(package, Unresolved):
            return package
        subdirectory = str(Path(resolved.subdirectory, source.subdirectory))
        directory = self._results.find_subdirectory(package, subdirectory)
        if directory is not None:
            return directory
        if self._results.is_unreadable(package, subdirectory):
            reason = f"“{subdirectory}” is in a Git submodule or behind a symlink, which Lockwarden does not follow"
            return Unresolved(reason=reason, hint="", unsupported=True)
        return Unresolved(
            reason=f"the package has no module in “{subdirectory}”", hint="check the path after `//` in `source`"
        )

    async def _resolve(
        self, source: RegistryModuleSource | RemoteSource, call: RemoteCall, callers: list[PackageSource]
    ) -> SourceResolution:
        request: ModuleRequest | Unresolved
        if isinstance(source, RegistryModuleSource):
            request = RegistryModule(replace(source, subdirectory=""), call.version or "", call.backend_host)
        else:
            request = build_module_request(source, call.source)
        if isinstance(request, Unresolved):
            return request
        access = await decide_call_access(self._known_hosts, request, callers)
        if isinstance(access, Unresolved):
            return access
        revision = extract_pinned_revision(source)
        if revision and isinstance(request, GitRepository | ArchiveUrl | OciModuleSource):
            # The download is verified against the pinned revision, and a cached one needs no request at all.
            package = request.repository_source if isinstance(request, OciModuleSource) else request
            location = PackageLocation(source=package, access=access)
            return ResolvedSource(revision=revision, description="", location=location)
        resolved = await self._resolve_once(request, access, call.client)
        needs_clone = isinstance(resolved, Unresolved) and resolved.unsupported
        if isinstance(request, GitRepository) and needs_clone and is_short_commit(request.ref):
            # No tag or branch points to the commit, so only a full clone can find it.
            location = PackageLocation(source=request, access=access)
            return ResolvedSource(revision=request.ref, description="", location=location)
        return resolved

    async def _resolve_once(self, request: ModuleRequest, access: Access, client: Client) -> SourceResolution:
        known = self._fetched.anonymous_resolutions if access.is_anonymous else self._fetched.resolutions
        async with self._locks.setdefault(request, asyncio.Lock()):
            if request not in known:
                known[request] = await self._resolvers[client].resolve(request, access)
        return known[request]

    async def _get_package(self, location: PackageLocation, revision: str) -> Path | Unresolved:
        key = location, revision
        identity = _identify_package(location, revision)
        async with self._locks.setdefault(identity, asyncio.Lock()):
            known = self._fetched.packages
            if key not in known:
                # Two tags of a repository can name the same commit. A failure may be due to the other call's access.
                same = (
                    files for other, files in _drop_failures(known).items() if _identify_package(*other) == identity
                )
                known[key] = next(same, None) or await self._read_package(location, revision, identity)
        files = self._fetched.packages[key]
        if isinstance(files, Unresolved):
            return files
        if key not in self._directories:
            self._directories[key] = self._results.add_package(files)
            self._fetched.sources[self._directories[key]] = location.source
        return self._directories[key]

    async def _read_package(self, location: PackageLocation, revision: str, identity: str) -> PackageFiles | Unresolved:
        spool = self._fetched.spool
        cache = None if is_short_commit(revision) else self._cache  # An abbreviated ID does not fix the content.

        def store(package: Path) -> SpooledFiles:
            files = spool.add(iter_package_files(package))
            if cache is not None and files.size <= MAX_ENTRY_BYTES:
                cache.add(identity, files)
            return files

        try:
            if cache is not None and self._reads_cache:
                cached = await asyncio.to_thread(cache.find, identity)
                if cached is not None:
                    return await asyncio.to_thread(spool.add, cached.items())
            return await self._trees.read(location, revision, store)
        except OSError as error:
            return Unresolved(
                reason=f"cannot store the module in a temporary file: {error.strerror}",
                hint="free some disk space, or set `TMPDIR` to another directory",
            )


def _alternate_hosts(calls: Iterable[RemoteCall]) -> list[RemoteCall]:
    """Start each host's first call early. Calls that wait for a blocked host would otherwise take all the slots."""
    seen: Counter[str] = Counter()
    turns = {}
    for call in calls:
        host = _guess_host(call)
        turns[call] = seen[host]
        seen[host] += 1
    return sorted(turns, key=turns.__getitem__)


def _guess_host(call: RemoteCall) -> str:
    try:
        source = _parse_source(call)
    except ModuleSourceError:
        return ""
    if isinstance(source, RegistryModuleSource):
        return source.host.ascii
    return source.url.host if isinstance(source, RemoteSource) else ""


def _parse_source(call: RemoteCall) -> ModuleSource:
    return parse_module_source(call.source, versioned=bool(call.version), default_registry=call.client.default_registry)


def _identify_package(location: PackageLocation, revision: str) -> str:
    """Name a package's content. An archive's URL is left out, because registries add expiring signatures to it."""
    source = location.source
    origin = source.url if isinstance(source, GitRepository) else ""
    return "\n".join((origin, revision, *location.subdirectories))


def _open_cache(options: AuditOptions, runtime: Runtime) -> ModuleFileCache | None:
    if not options.use_cache or runtime.cache_dir is None or runtime.state_dir is None:
        return None
    key = UserKey.load_or_create(runtime.state_dir / KEY_FILE)
    return None if key is None else ModuleFileCache(runtime.cache_dir / MODULES_DIRECTORY, key)
