"""Check module sources and installed copies against the module lock, for `check`, the hook, `modules` and the TUI."""

import asyncio
import hashlib
import os
from collections import ChainMap
from collections.abc import Iterable, Sequence
from functools import partial
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.modules.compare import check_added_entries, verify_unlocked_files
from lockwarden.core.audit.modules.downloads import FetchedModules, allow_indirect_hosts, limit_to_known_hosts
from lockwarden.core.audit.modules.fetch.access import refuse_unknown_host
from lockwarden.core.audit.modules.loading import LoadedModules
from lockwarden.core.audit.modules.lock_store import LoadedModuleLock
from lockwarden.core.audit.modules.nested import Resolve, resolve_with_nested_calls
from lockwarden.core.audit.modules.resolve import build_call_request, resolve_modules
from lockwarden.core.audit.modules.upgrades import identify_upgrades
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.pinned_revisions import get_pinned_revision
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.modules.rules.review import LockReview, ModuleReview
from lockwarden.core.values import Action, Hint

_OFFLINE: Final = Unresolved(
    reason="the module source was not queried because of `--offline`",
    hint=Hint("run without `--offline` to query the module source", Action.QUERY_ONLINE),
)


async def review_modules(
    modules: LoadedModules,
    resolve: Resolve,
    options: AuditOptions,
    runtime: Runtime,
    fetched: FetchedModules | None = None,
) -> ModuleReview:
    """Resolve the calls, find their nested calls, and verify them all against the module lock."""
    fetched = fetched or FetchedModules()

    async def review() -> ModuleReview:
        listings = await resolve_with_nested_calls(resolve, modules.listings, options, runtime, fetched)
        return await verify_resolved_modules(replace(modules, listings=listings), options, runtime)

    result = await review()
    # Installed modules are not downloaded, so this can be the first time that a Git host is denied a login.
    if await allow_indirect_hosts(fetched, options, runtime):
        return await review()
    return result


async def verify_resolved_modules(modules: LoadedModules, options: AuditOptions, runtime: Runtime) -> ModuleReview:
    """The second half of `review_modules`. `modules --lock` writes its entries between the two halves."""
    listings = await asyncio.to_thread(modules.compare_with_locks)
    listings = await identify_upgrades(listings, options, runtime)
    listings = await verify_unlocked_files(listings, options, runtime)
    listings = await check_added_entries(listings, options, runtime)
    called = {listed.entry_key for listing in listings for listed in listing.calls}
    return ModuleReview(listings=listings, locks=tuple(_review_lock(lock, called) for lock in modules.locks))


async def check_modules(
    modules: LoadedModules, fetched: FetchedModules | None, options: AuditOptions, runtime: Runtime
) -> ModuleReview:
    """Review the modules for `check`. It reuses its downloads, and looks up no source that names its own revision."""
    fetched = fetched or FetchedModules()
    resolve: Resolve = partial(_resolve_listings, fetched)
    if options.modules.keeps_to_known_hosts(options.base):
        runtime = limit_to_known_hosts(options, runtime)
        resolve = partial(_resolve_on_known_hosts, resolve, _list_merged_sources(modules))
    return await review_modules(modules, resolve, options, runtime, fetched)


def _list_merged_sources(modules: LoadedModules) -> frozenset[str]:
    sources: set[str] = set()
    for loaded in modules.locks:
        entries = () if loaded.lock is None else loaded.lock.modules
        sources.update(entry.source for entry in entries if (entry.source, entry.version) not in loaded.changes)
    return frozenset(sources)


async def _resolve_on_known_hosts(
    resolve: Resolve,
    merged_sources: frozenset[str],
    listings: Sequence[ModuleListing],
    options: AuditOptions,
    runtime: Runtime,
) -> tuple[ModuleListing, ...]:
    """Leave a call unresolved if only the change names its host."""

    async def refuse(listed: ListedCall, listing: ModuleListing) -> ListedCall:
        request, refusal = build_call_request(listed, listing), None
        if request is not None and not isinstance(request, Unresolved):
            is_locked = listed.call.source in merged_sources
            refusal = await refuse_unknown_host(runtime.known_hosts, request, is_locked_at_base=is_locked)
        return replace(listed, resolution=refusal)

    marked = [
        replace(listing, calls=tuple([await refuse(call, listing) for call in listing.calls])) for listing in listings
    ]
    results = await resolve(list(map(_select_pending, marked)), options, runtime)
    return tuple(_merge_resolutions(listing, result.calls) for listing, result in zip(marked, results, strict=True))


def _select_pending(listing: ModuleListing) -> ModuleListing:
    return replace(listing, calls=tuple(call for call in listing.calls if call.resolution is None))


def _review_lock(loaded_lock: LoadedModuleLock, called: set[tuple[str, str]]) -> LockReview:
    uncalled = (change for key, change in loaded_lock.changes.items() if key not in called)
    data = b"" if loaded_lock.lock is None else loaded_lock.lock.data
    return LockReview(
        path=os.path.relpath(loaded_lock.path),
        digest=hashlib.sha256(data).hexdigest() if data else "",
        revision=loaded_lock.base_revision,
        commit=loaded_lock.commit,
        changes=tuple(change for change in uncalled if not change.is_merged),
    )


async def _resolve_listings(
    fetched: FetchedModules, listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    resolved_locally = [
        replace(listing, calls=tuple(_resolve_locally(call, listing) for call in listing.calls)) for listing in listings
    ]
    if options.offline:
        return tuple(replace(listing, calls=tuple(map(_mark_offline, listing.calls))) for listing in resolved_locally)
    pending = list(map(_select_pending, resolved_locally))
    known = ChainMap(fetched.lock_resolutions, fetched.resolutions)
    results = await resolve_modules(pending, options, runtime, known=known)
    return tuple(
        _merge_resolutions(listing, result.calls) for listing, result in zip(resolved_locally, results, strict=True)
    )


def _resolve_locally(listed: ListedCall, listing: ModuleListing) -> ListedCall:
    return replace(listed, resolution=get_pinned_revision(listed.call, listing.client.default_registry))


def _mark_offline(listed: ListedCall) -> ListedCall:
    has_no_remote = listed.classification.pinning in {Pinning.LOCAL, Pinning.UNKNOWN, Pinning.REFUSED}
    return listed if has_no_remote or isinstance(listed.resolution, Resolved) else replace(listed, resolution=_OFFLINE)


def _merge_resolutions(listing: ModuleListing, resolved_calls: Iterable[ListedCall]) -> ModuleListing:
    """Replace the listing's unresolved calls with `resolved_calls`, in order."""
    remaining = iter(resolved_calls)
    return replace(listing, calls=tuple(next(remaining) if call.resolution is None else call for call in listing.calls))
