"""Check module sources and installed copies against the module lock."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.module_audit.compare import check_added_entries
from lockwarden.core.module_audit.lock_store import FoundLock, compared, find_lock_in
from lockwarden.core.module_audit.resolve import resolve_modules
from lockwarden.core.module_audit.roots import NamedPaths, root_modules
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.module_lock import ModuleLock
from lockwarden.core.modules.model.pinned_revisions import own_revision
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.modules.rules.review import LockReview, ModuleReview
from lockwarden.core.review.context import Standards
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.workspace.context_finder import StandardsFinder
from lockwarden.core.workspace.lock_files import Loaded

_NOBODY: Final = Unresolved(
    reason="the source was not queried because of `--offline`",
    hint=Hint("run without `--offline` to query the source", Action.QUERY_MODULE_ONLINE),
)


class HeldModules(Struct, frozen=True, kw_only=True):
    """Module calls and their module locks, before any source is queried."""

    listings: tuple[ModuleListing, ...]
    locks: tuple[FoundLock, ...]


def held_modules(
    named: NamedPaths,
    loaded: Sequence[Loaded],
    finder: StandardsFinder,
    runtime: Runtime,
    *,
    base: str = "",
    recursive: bool = False,
) -> HeldModules:
    """Load the root modules and compare each with its module lock, treating a missing lock as empty.

    Blocks, but does not use the network. Raises InputError, ModuleLockError, GitError or ToolError.
    """
    search_roots = () if named.lock_files is None or not recursive else named.lock_files or (".",)
    listings = root_modules(
        (lock_file.path for lock_file in loaded),
        named.configurations,
        search_roots,
        runtime.environ,
        finder.opened,
    )
    self_approval = {
        # Keyed by directory, in the same form as `listing.path`.
        os.path.normpath(os.path.dirname(lock_file.path)): _lets_count(lock_file.standards)  # noqa: PTH120
        for lock_file in loaded
    }
    cache: dict[object, FoundLock] = {}
    locks: dict[Path, FoundLock] = {}
    compared_listings = []
    for listing in listings:
        loaded_lock = find_lock_in(
            listing.path, finder, base=base, counts=self_approval.get(listing.path, False), known=cache
        )
        locks[loaded_lock.path] = loaded_lock
        compared_listings.append(compared(listing, loaded_lock.lock or ModuleLock(), loaded_lock.changes))
    for directory in named.module_locks:
        loaded_lock = find_lock_in(directory, finder, base=base, known=cache)
        locks.setdefault(loaded_lock.path, loaded_lock)
    return HeldModules(listings=tuple(compared_listings), locks=tuple(locks.values()))


def _lets_count(standards: Standards) -> bool:
    """Return whether every base policy accepts entries added by the change under review."""
    unreadable = any(problem.code is ProblemCode.BASE_STANDARDS_UNREADABLE for problem in standards.problems)
    return not unreadable and standards.policy.lets_changes_approve


async def review_modules(held: HeldModules, options: AuditOptions, runtime: Runtime) -> ModuleReview:
    """Resolve module sources and verify new module lock entries against their packages.

    With `--offline`, only sources that specify their own revision are resolved.
    """
    listings = await _resolved(held.listings, options, runtime)
    listings = await check_added_entries(listings, options, runtime)
    called = {(call.call.source, call.call.version) for listing in listings for call in listing.calls}
    return ModuleReview(listings=listings, locks=tuple(_review_of(lock, called) for lock in held.locks))


def _review_of(found: FoundLock, called: Iterable[tuple[str, str]]) -> LockReview:
    called_keys = set(called)
    data = b"" if found.lock is None else found.lock.data
    return LockReview(
        path=os.path.relpath(found.path),
        digest=hashlib.sha256(data).hexdigest() if data else "",
        revision=found.at_base,
        commit=found.commit,
        changes=tuple(change for key, change in found.changes.items() if key not in called_keys),
    )


async def _resolved(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    resolved_locally = [
        replace(listing, calls=tuple(_by_itself(call, listing) for call in listing.calls)) for listing in listings
    ]
    if options.offline:
        return tuple(replace(listing, calls=tuple(map(_unasked, listing.calls))) for listing in resolved_locally)
    pending = [
        replace(listing, calls=tuple(call for call in listing.calls if call.resolution is None))
        for listing in resolved_locally
    ]
    results = await resolve_modules(pending, options, runtime)
    return tuple(_put_back(listing, result.calls) for listing, result in zip(resolved_locally, results, strict=True))


def _by_itself(listed: ListedCall, listing: ModuleListing) -> ListedCall:
    return replace(listed, resolution=own_revision(listed.call, listing.client.default_registry))


def _unasked(listed: ListedCall) -> ListedCall:
    has_no_remote = listed.classified.pinning in {Pinning.LOCAL, Pinning.UNKNOWN, Pinning.REFUSED}
    return listed if has_no_remote or isinstance(listed.resolution, Resolved) else replace(listed, resolution=_NOBODY)


def _put_back(listing: ModuleListing, answered: Iterable[ListedCall]) -> ModuleListing:
    """Replace the listing's unresolved calls with `resolved_calls`, in order."""
    remaining = iter(answered)
    return replace(listing, calls=tuple(next(remaining) if call.resolution is None else call for call in listing.calls))
