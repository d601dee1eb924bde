"""The module operations used by the TUI: read, resolve, diff, accept and pin.

Imports are lazy so that reviews that never open the modules screen start faster.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.evidence.events import AuditEvent, EventCallback, ignore_event
from lockwarden.core.workspace.context_finder import ContextFinder

if TYPE_CHECKING:
    from lockwarden.core.module_audit.accept import Acceptance
    from lockwarden.core.module_audit.lock_store import LoadedModuleLock
    from lockwarden.core.module_audit.pin import PinPlan
    from lockwarden.core.module_audit.resolve import ResolveProgress
    from lockwarden.core.modules.model.listing import DiffedCall, ListedCall, ModuleListing
    from lockwarden.core.modules.model.pins import PinnedFile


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

    def read(self, directory: Path, *, base: str) -> RootModuleState:
        """List a root module's calls and compare them with the module lock that applies for `base`."""
        from lockwarden.core.module_audit.listing import list_modules
        from lockwarden.core.module_audit.lock_store import compare_with_module_lock, load_module_lock
        from lockwarden.core.modules.model.module_lock import ModuleLock

        (listing,) = list_modules([str(directory)], self._build_finder())
        loaded_lock = load_module_lock(listing.path, self._finder.with_base(base))
        if loaded_lock.lock is not None or loaded_lock.changes:
            listing = compare_with_module_lock(listing, loaded_lock.lock or ModuleLock(), loaded_lock.changes)
        return RootModuleState(listing=listing, lock=loaded_lock)

    async def resolve(self, listing: ModuleListing, on_progress: ResolveProgress) -> ModuleListing:
        """Resolve each call to its current revision."""
        from lockwarden.core.module_audit.resolve import resolve_modules
        from lockwarden.core.module_audit.upgrades import identify_upgrades

        resolved = await resolve_modules([listing], self._options, self._runtime, on_progress)
        (result,) = await identify_upgrades(resolved, self._options, self._runtime)
        return result

    async def diff(self, listing: ModuleListing, listed: ListedCall) -> DiffedCall:
        """Diff a call's locked and current package. Requires an entry from `get_outdated_entry`."""
        from lockwarden.core.module_audit.diff import diff_call
        from lockwarden.core.module_audit.trees import open_package_trees

        async with open_package_trees(self._options, self._runtime) as trees:
            return await diff_call(listed, listing, trees)

    def accept(self, listing: ModuleListing, calls: Sequence[ListedCall]) -> Acceptance:
        """Prepare a module lock that records the current state of `calls`."""
        from lockwarden.core.module_audit.accept import accept_calls

        return accept_calls(listing, calls, self._finder, self._options, replace(self._runtime, report=ignore_event))

    def save_acceptance(self, acceptance: Acceptance) -> None:
        """Write the module lock, unless it changed after it was read."""
        from lockwarden.core.module_audit.accept import save_acceptance

        save_acceptance(acceptance)

    def pin(self, calls: Sequence[ListedCall]) -> PinPlan:
        from lockwarden.core.module_audit.pin import pin_calls

        return pin_calls(calls)

    def save_pins(self, pinned: PinnedFile) -> None:
        """Write a configuration file, unless it changed after it was read."""
        from lockwarden.core.module_audit.pin import save_pins

        save_pins(pinned)
