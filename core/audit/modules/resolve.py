"""Resolve the distinct sources of module calls concurrently.

- An OCI tag resolves to the manifest and package digests.
- A Git ref resolves to a commit, from `git ls-remote`. A tag wins over a branch of the same name. An abbreviated commit
  ID must match a tag or branch tip.
- An HTTPS archive resolves to the SHA-256 of the download.
- A registry module resolves to the package of the newest matching version.
- Any other HTTPS URL resolves to the URL in its `X-Terraform-Get` header, which is followed at most 10 times.
"""

import asyncio
from collections.abc import Callable, Mapping, MutableMapping, Sequence
from typing import Final, assert_never

from msgspec.structs import replace

from lockwarden.core.audit.modules.fetch.git_remotes import GitRemotes
from lockwarden.core.audit.modules.fetch.git_settings import UserGit
from lockwarden.core.audit.modules.fetch.hosts import ModuleHosts
from lockwarden.core.audit.modules.fetch.resolver import ModuleResolver, SourceResolution
from lockwarden.core.audit.network import open_network
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.oci_sources import OciModuleSource
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import (
    ArchiveUrl,
    GitRepository,
    ModuleRequest,
    PageUrl,
    RegistryModule,
    Resolved,
    Unresolved,
    build_module_request,
    pin_archive_source,
    pin_git_source,
)
from lockwarden.core.review.modules.model.sources import Getter, ModuleSource, RegistryModuleSource, RemoteSource
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.terraform.configuration.blocks.hosts import GENERIC_HOST
from lockwarden.core.values import Client

MAX_RESOLVED_SOURCES: Final = 500
_CONCURRENCY: Final = 8


ResolveProgress = Callable[[int, int], None]
"""Called with the number of finished sources and the total."""


def _ignore_progress(_finished: int, _total: int) -> None:
    """Discard a progress update."""


async def resolve_modules(
    listings: Sequence[ModuleListing],
    options: AuditOptions,
    runtime: Runtime,
    on_progress: ResolveProgress = _ignore_progress,
    known: MutableMapping[ModuleRequest, SourceResolution] | None = None,
) -> tuple[ModuleListing, ...]:
    """Return the listings with a resolution attached to each remote call.

    `known` requests are not sent again, and the new ones are added to them.
    """
    results = {} if known is None else known
    requests = {
        call: request for listing in listings for call in listing.calls if (request := _plan_request(call, listing))
    }
    unique_requests = list(
        dict.fromkeys(
            request
            for request in requests.values()
            if not isinstance(request, Unresolved | Resolved) and request not in results
        )
    )
    results.update(await _run_requests(unique_requests[:MAX_RESOLVED_SOURCES], options, runtime, on_progress))
    for skipped in unique_requests[MAX_RESOLVED_SOURCES:]:
        results[skipped] = Unresolved(
            reason=f"Lockwarden queries at most {MAX_RESOLVED_SOURCES} module sources per run",
            hint="check fewer directories at a time",
        )
    return tuple(
        replace(listing, calls=tuple(_attach_resolution(call, requests.get(call), results) for call in listing.calls))
        for listing in listings
    )


def _plan_request(listed: ListedCall, listing: ModuleListing) -> ModuleRequest | Resolved | Unresolved | None:
    """Return the request for a call, its result if no request is needed, or None if it has no remote source."""
    request = build_call_request(listed, listing)
    if request is None or isinstance(request, RegistryModule):
        return request
    source = listed.call.parse_source(listing.client.default_registry)
    assert isinstance(source, RemoteSource)  # noqa: S101 - no other source has such a request
    return _get_pinned_commit(source, listed) or request


def build_call_request(listed: ListedCall, listing: ModuleListing) -> ModuleRequest | Unresolved | None:
    """Return None if the call has no remote source."""
    if listed.classification.pinning in {Pinning.LOCAL, Pinning.UNKNOWN, Pinning.REFUSED}:
        return None
    source: ModuleSource = listed.call.parse_source(listing.client.default_registry)
    if isinstance(source, RegistryModuleSource):
        backend_host = listing.backend_host if source.host.ascii == GENERIC_HOST else ""
        return RegistryModule(replace(source, subdirectory=""), listed.call.version, backend_host)
    if not isinstance(source, RemoteSource):
        return None
    return build_module_request(source, listed.call.source)


def _get_pinned_commit(source: RemoteSource, listed: ListedCall) -> Resolved | None:
    """Resolve a Git source whose `ref` is a full commit ID."""
    if (
        listed.classification.pinning is not Pinning.IMMUTABLE
        or source.getter is not Getter.GIT
        or source.is_bitbucket_shorthand
    ):
        return None
    return Resolved(
        revision=source.url.first("ref").lower(),
        description="commit ID taken from the module's `source`; the Git repository was not queried",
    )


def _attach_resolution(
    listed: ListedCall,
    request: ModuleRequest | Resolved | Unresolved | None,
    results: Mapping[ModuleRequest, SourceResolution],
) -> ListedCall:
    if request is None or isinstance(request, Resolved | Unresolved):
        return replace(listed, resolution=request)
    result = results[request]
    if isinstance(result, Unresolved):
        return replace(listed, resolution=result)
    is_immutable = listed.classification.pinning is Pinning.IMMUTABLE
    pinned = "" if is_immutable else _pin_source(request, listed.call.source, result.revision)
    return replace(
        listed,
        resolution=Resolved(
            revision=result.revision,
            package=result.package,
            description=result.description,
            pinned=pinned,
            location=result.location,
            version=result.version,
            subdirectory=result.subdirectory,
        ),
    )


def _pin_source(request: ModuleRequest, source: str, revision: str) -> str:
    match request:
        case GitRepository():
            return pin_git_source(source, revision)
        case ArchiveUrl():
            return pin_archive_source(source, revision)
        case OciModuleSource():
            return f"{source.partition('?')[0].partition('#')[0]}?digest={revision}"
        case PageUrl() | RegistryModule():
            return ""
        case _:
            assert_never(request)


async def _run_requests(
    requests: Sequence[ModuleRequest], options: AuditOptions, runtime: Runtime, on_progress: ResolveProgress
) -> dict[ModuleRequest, SourceResolution]:
    remotes = None if options.offline else GitRemotes(UserGit.from_runtime(runtime))
    slots = asyncio.Semaphore(_CONCURRENCY)
    results: dict[ModuleRequest, SourceResolution] = {}
    async with (
        PackageStore(None, now=lambda: runtime.now().timestamp()) as store,
        open_network(options, runtime, store, runtime.report) as network,
        asyncio.TaskGroup() as group,
    ):
        resolver = ModuleResolver(network, store, remotes, ModuleHosts(network, options), Client.OPENTOFU, runtime)

        async def resolve(request: ModuleRequest) -> None:
            async with slots:
                results[request] = await resolver.resolve(request)
            on_progress(len(results), len(requests))

        on_progress(0, len(requests))
        for request in requests:
            group.create_task(resolve(request))
    return results
