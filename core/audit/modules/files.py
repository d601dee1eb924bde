"""The module operations used by the TUI: read, resolve, diff, accept and pin.

Imports are lazy so that reviews that never open the modules screen start faster.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import AuditEvent, EventCallback, ignore_event
from lockwarden.core.workspace.context_finder import ContextFinder

if TYPE_CHECKING:
    from lockwarden.core.audit.modules.accept import Acceptance
    from lockwarden.core.audit.modules.lock_store import LoadedModuleLock
    from lockwarden.core.audit.modules.pin import PinPlan
    from lockwarden.core.audit.modules.resolve import ResolveProgress
    from lockwarden.core.review.modules.model.listing import DiffedCall, ListedCall, ModuleListing
    from lockwarden.core.review.modules.model.pins import PinnedFile


class RootModuleState(Struct, frozen=True, kw_only=True):
    """The module calls of one configuration and its module lock."""

    listing: ModuleListing
    lock: LoadedModuleLock


class ModuleFilesOnDisk:
    """Module operations on the working tree. Synchronous methods block and raise LockwardenError."""

    def __init__(self, options: AuditOptions, runtime: Runtime) -> None:
        self.report: EventCallback = ignore_event
        """The progress callback, set by the caller."""
        self._options, self._runtime = options, replace(runtime, report=self._forward_event)
        self._finder = self._build_finder()

    def _build_finder(self) -> ContextFinder:
        """A new finder has no cached configurations, so it sees the edits that were made since."""
        runtime = self._runtime
        return ContextFinder(
            environ=runtime.environ,
            directory=Path.cwd(),
            now=runtime.now,
            second_reader=runtime.second_reader,
            client=self._options.client,
        )

    def _forward_event(self, event: AuditEvent) -> None:
        self.report(event)

    def read(self, directory: Path, *, base: str, previous: ModuleListing | None = None) -> RootModuleState:
        """List a root module's calls and compare them with the module lock that applies for `base`.

        Unchanged calls keep the results of the queries in `previous`.
        """
        from lockwarden.core.audit.modules.listing import list_modules
        from lockwarden.core.audit.modules.loading import attach_module_locks
        from lockwarden.core.review.modules.model.reloading import keep_resolutions, keep_verified_entries

        (listing,) = list_modules([str(directory)], self._build_finder())
        if previous is not None:
            listing = keep_resolutions(listing, previous)
        modules = attach_module_locks([listing], self._finder.with_base(base))
        (listing,) = modules.compare_with_locks()
        if previous is not None:
            listing = keep_verified_entries(listing, previous)
        return RootModuleState(listing=listing, lock=modules.locks[0])

    async def resolve(self, root: RootModuleState, on_progress: ResolveProgress) -> ModuleListing:
        """Resolve each call to its current revision, and verify it as `check` does."""
        from lockwarden.core.audit.modules.check import review_modules
        from lockwarden.core.audit.modules.loading import LoadedModules
        from lockwarden.core.audit.modules.resolve import resolve_modules
        from lockwarden.core.review.modules.model.reloading import forget_downloads

        modules = LoadedModules(
            listings=(forget_downloads(root.listing),), listing_locks=(root.lock,), locks=(root.lock,)
        )
        resolve = partial(resolve_modules, on_progress=on_progress)
        review = await review_modules(modules, resolve, self._options, self._runtime)
        return review.listings[0]

    async def diff(self, listing: ModuleListing, listed: ListedCall) -> DiffedCall:
        """Diff a call's locked and current package. Requires an entry from `get_outdated_entry`."""
        from lockwarden.core.audit.modules.diff import diff_call
        from lockwarden.core.audit.modules.trees import open_package_trees

        async with open_package_trees(self._options, self._runtime) as trees:
            return await diff_call(listed, listing, trees)

    def accept(self, listing: ModuleListing, calls: Sequence[ListedCall]) -> Acceptance:
        """Prepare a module lock that records the current state of `calls`."""
        from lockwarden.core.audit.modules.accept import accept_calls

        return accept_calls(
            listing, calls, self._build_finder(), self._options, replace(self._runtime, report=ignore_event)
        )

    def save_acceptance(self, acceptance: Acceptance) -> None:
        """Write the module lock, unless it changed after it was read."""
        from lockwarden.core.audit.modules.accept import save_acceptance

        save_acceptance(acceptance)

    def pin(self, listing: ModuleListing, calls: Sequence[ListedCall]) -> PinPlan:
        from lockwarden.core.audit.modules.moved_tags import find_moved_tags
        from lockwarden.core.audit.modules.pin import pin_calls

        runtime = replace(self._runtime, report=ignore_event)
        return pin_calls(calls, asyncio.run(find_moved_tags(calls, [listing], self._options, runtime)))

    def save_pins(self, pinned: PinnedFile) -> None:
        """Write a configuration file, unless it changed after it was read."""
        from lockwarden.core.audit.modules.pin import save_pins

        save_pins(pinned)
