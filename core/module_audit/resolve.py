"""Resolve the distinct sources of module calls concurrently."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping, Sequence
from typing import Final, assert_never

from msgspec.structs import replace

from lockwarden.core.audit.network import opened_network
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.module_audit.fetch.git_remotes import GitRemotes
from lockwarden.core.module_audit.fetch.oci_packages import OciPackages
from lockwarden.core.module_audit.fetch.registries import ModuleRegistries
from lockwarden.core.module_audit.fetch.resolver import Meant, ModuleMeanings
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.oci_sources import OciModuleSource
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.modules.model.resolution import (
    ArchiveUrl,
    GitRepository,
    ModuleQuestion,
    PageUrl,
    RegistryModule,
    Resolved,
    Unresolved,
    pinned_archive,
    pinned_git,
    question_of,
)
from lockwarden.core.modules.model.sources import Getter, ModuleSource, RegistryModuleSource, RemoteSource
from lockwarden.core.values.clients import Client

MAX_ASKED: Final = 500
_SIDE_BY_SIDE: Final = 8


OnAnswered = Callable[[int, int], None]
"""Called with the number of finished sources and the total."""


def _nobody(_answered: int, _of: int) -> None:
    """Discard a progress update."""


async def resolve_modules(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime, told: OnAnswered = _nobody
) -> tuple[ModuleListing, ...]:
    """Return the listings with a resolution attached to each remote call."""
    requests = {
        call: request for listing in listings for call in listing.calls if (request := _question(call, listing))
    }
    unique_requests = list(
        dict.fromkeys(request for request in requests.values() if not isinstance(request, Unresolved | Resolved))
    )
    results = await _asked(unique_requests[:MAX_ASKED], options, runtime, told)
    for skipped in unique_requests[MAX_ASKED:]:
        results[skipped] = Unresolved(
            reason=f"the run exceeds the limit of {MAX_ASKED} module sources", hint="check fewer directories at a time"
        )
    return tuple(
        replace(listing, calls=tuple(_with(call, requests.get(call), results) for call in listing.calls))
        for listing in listings
    )


def _question(listed: ListedCall, listing: ModuleListing) -> ModuleQuestion | Resolved | Unresolved | None:
    """Return the request for a call, its result if no request is needed, or None if it has no remote source."""
    if listed.classified.pinning in {Pinning.LOCAL, Pinning.UNKNOWN, Pinning.REFUSED}:
        return None
    source: ModuleSource = listed.call.parsed(listing.client.default_registry)
    if isinstance(source, RegistryModuleSource):
        return RegistryModule(replace(source, subdirectory=""), listed.call.version)
    if not isinstance(source, RemoteSource):
        return None
    return _itself(source, listed) or question_of(source, listed.call.source)


def _itself(source: RemoteSource, listed: ListedCall) -> Resolved | None:
    """Resolve a Git source whose `ref` is a full commit ID."""
    if listed.classified.pinning is not Pinning.IMMUTABLE or source.getter is not Getter.GIT or source.asks_bitbucket:
        return None
    return Resolved(revision=source.url.first("ref").lower(), how="commit pinned in the source, not checked upstream")


def _with(
    listed: ListedCall, question: ModuleQuestion | Resolved | Unresolved | None, answers: Mapping[ModuleQuestion, Meant]
) -> ListedCall:
    if question is None or isinstance(question, Resolved | Unresolved):
        return replace(listed, resolution=question)
    result = answers[question]
    if isinstance(result, Unresolved):
        return replace(listed, resolution=result)
    is_immutable = listed.classified.pinning is Pinning.IMMUTABLE
    pinned = "" if is_immutable else _pinned(question, listed.call.source, result.revision)
    return replace(
        listed,
        resolution=Resolved(
            revision=result.revision,
            package=result.package,
            how=result.how,
            pinned=pinned,
            location=result.location,
        ),
    )


def _pinned(question: ModuleQuestion, source: str, revision: str) -> str:
    match question:
        case GitRepository():
            return pinned_git(source, revision)
        case ArchiveUrl():
            return pinned_archive(source, revision)
        case OciModuleSource():
            return f"{source.partition('?')[0].partition('#')[0]}?digest={revision}"
        case PageUrl() | RegistryModule():
            return ""
        case _:
            assert_never(question)


async def _asked(
    wanted: Sequence[ModuleQuestion], options: AuditOptions, runtime: Runtime, told: OnAnswered
) -> dict[ModuleQuestion, Meant]:
    remotes = GitRemotes(runtime.environ)
    slots = asyncio.Semaphore(_SIDE_BY_SIDE)
    results: dict[ModuleQuestion, Meant] = {}
    async with (
        PackageStore(None, now=lambda: runtime.now().timestamp()) as store,
        opened_network(options, runtime, store, runtime.report) as network,
        asyncio.TaskGroup() as group,
    ):
        packages = OciPackages(network.oci_registries, store)
        registries = ModuleRegistries(network.http, network.services(Client.OPENTOFU))
        resolver = ModuleMeanings(
            network.http_with_netrc, store, packages, registries, None if options.offline else remotes
        )

        async def resolve(request: ModuleQuestion) -> None:
            async with slots:
                results[request] = await resolver.answer(request)
            told(len(results), len(wanted))

        told(0, len(wanted))
        for request in wanted:
            group.create_task(resolve(request))
    return results
