"""Check module sources and installed copies against the module lock."""

import asyncio
import hashlib
import os
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.module_audit.compare import check_added_entries, verify_unlocked_files
from lockwarden.core.module_audit.downloads import FetchedModules, allow_indirect_hosts
from lockwarden.core.module_audit.lock_store import LoadedModuleLock, compare_with_module_lock, load_module_lock
from lockwarden.core.module_audit.nested import resolve_with_nested_calls
from lockwarden.core.module_audit.resolve import resolve_modules
from lockwarden.core.module_audit.roots import PathArguments, find_root_modules
from lockwarden.core.module_audit.upgrades import identify_upgrades
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.module_lock import ModuleLock
from lockwarden.core.modules.model.pinned_revisions import get_pinned_revision
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.modules.rules.review import LockReview, ModuleReview
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile

_OFFLINE: Final = Unresolved(
    reason="the module source was not queried because of `--offline`",
    hint=Hint("run without `--offline` to query the module source", Action.QUERY_ONLINE),
)


class LoadedModules(Struct, frozen=True, kw_only=True):
    """Module calls and their module locks, before any source is queried."""

    listings: tuple[ModuleListing, ...]
    listing_locks: tuple[LoadedModuleLock, ...]
    """The lock that applies to each listing."""
    locks: tuple[LoadedModuleLock, ...]


def load_modules(
    paths: PathArguments,
    loaded: Sequence[LoadedLockFile],
    finder: ContextFinder,
    *,
    recursive: bool = False,
    is_selected: Callable[[Path], bool] = lambda _: True,
) -> LoadedModules:
    """Load the root modules and their module locks.

    Blocks, but does not use the network. Raises InputError, ModuleLockError, GitError or ToolError.
    """
    search_roots = () if paths.lock_files is None or not recursive else paths.lock_files or (".",)
    listings = find_root_modules(
        (file.path for file in loaded), paths.configurations, search_roots, finder, is_selected
    )
    self_approval = {
        # Keyed by directory, in the same form as `listing.path`.
        os.path.normpath(os.path.dirname(lock_file.path)): _allows_self_approval(lock_file.context)  # noqa: PTH120
        for lock_file in loaded
    }
    cache: dict[object, LoadedModuleLock] = {}
    locks: dict[Path, LoadedModuleLock] = {}
    listing_locks = []
    for listing in listings:
        if finder.base and listing.path not in self_approval:
            empty = LockFile(
                path=str(Path(listing.path, LOCK_FILE_NAME)), data=b"", providers=(), warnings=(), client=listing.client
            )
            self_approval[listing.path] = _allows_self_approval(finder.load_context(empty))
        loaded_lock = load_module_lock(
            listing.path, finder, trust_changes=self_approval.get(listing.path, False), cache=cache
        )
        locks[loaded_lock.path] = loaded_lock
        listing_locks.append(loaded_lock)
    for directory in paths.module_locks:
        loaded_lock = load_module_lock(directory, finder, cache=cache)
        locks.setdefault(loaded_lock.path, loaded_lock)
    return LoadedModules(listings=listings, listing_locks=tuple(listing_locks), locks=tuple(locks.values()))


def _allows_self_approval(context: ReviewContext) -> bool:
    """Return whether every base policy accepts entries added by the change under review."""
    unreadable = any(problem.code is ProblemCode.BASE_STANDARDS_UNREADABLE for problem in context.problems)
    return not unreadable and context.policy.lets_changes_approve


async def review_modules(
    modules: LoadedModules, fetched: FetchedModules | None, options: AuditOptions, runtime: Runtime
) -> ModuleReview:
    """Resolve module sources and verify new module lock entries against their packages.

    With `--offline`, only sources that specify their own revision are resolved.
    """
    fetched = fetched or FetchedModules()
    review = await _review(modules, fetched, options, runtime)
    # Installed modules are not downloaded, so this can be the first time that a Git host is denied a login.
    if await allow_indirect_hosts(fetched, options, runtime):
        return await _review(modules, fetched, options, runtime)
    return review


async def _review(
    modules: LoadedModules, fetched: FetchedModules, options: AuditOptions, runtime: Runtime
) -> ModuleReview:
    resolve = partial(_resolve_listings, fetched)
    listings = await resolve_with_nested_calls(resolve, modules.listings, options, runtime, fetched)
    compared = [
        await asyncio.to_thread(compare_with_module_lock, listing, loaded.lock or ModuleLock(), loaded.changes)
        for listing, loaded in zip(listings, modules.listing_locks, strict=True)
    ]
    listings = await identify_upgrades(compared, options, runtime)
    listings = await verify_unlocked_files(listings, options, runtime)
    listings = await check_added_entries(listings, options, runtime)
    called = {(call.call.source, call.call.version) for listing in listings for call in listing.calls}
    return ModuleReview(listings=listings, locks=tuple(_review_lock(lock, called) for lock in modules.locks))


def _review_lock(loaded_lock: LoadedModuleLock, called: Iterable[tuple[str, str]]) -> LockReview:
    called_keys = set(called)
    data = b"" if loaded_lock.lock is None else loaded_lock.lock.data
    return LockReview(
        path=os.path.relpath(loaded_lock.path),
        digest=hashlib.sha256(data).hexdigest() if data else "",
        revision=loaded_lock.base_revision,
        commit=loaded_lock.commit,
        changes=tuple(change for key, change in loaded_lock.changes.items() if key not in called_keys),
    )


async def _resolve_listings(
    fetched: FetchedModules, listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    resolved_locally = [
        replace(listing, calls=tuple(_resolve_locally(call, listing) for call in listing.calls)) for listing in listings
    ]
    if options.offline:
        return tuple(replace(listing, calls=tuple(map(_mark_offline, listing.calls))) for listing in resolved_locally)
    pending = [
        replace(listing, calls=tuple(call for call in listing.calls if call.resolution is None))
        for listing in resolved_locally
    ]
    results = await resolve_modules(pending, options, runtime, known=fetched.resolutions)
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
