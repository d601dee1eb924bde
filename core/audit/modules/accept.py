"""Prepare module lock entries for review, then save them."""

import asyncio
from collections.abc import Iterable

from msgspec import Struct

from lockwarden.core.audit.modules.entries import build_lock_entries
from lockwarden.core.audit.modules.lock_store import LoadedModuleLock, load_module_lock, save_module_lock
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.module_lock import LockedModule, ModuleLock, update_module_lock
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.context_finder import ContextFinder


class Acceptance(Struct, frozen=True, kw_only=True):
    """A pending update to the module lock."""

    current_lock: LoadedModuleLock
    entries: tuple[LockedModule, ...]
    after: bytes
    oversized: tuple[ListedCall, ...]
    """See `NewEntries`."""

    @property
    def before(self) -> bytes:
        return b"" if self.current_lock.lock is None else self.current_lock.lock.data


def accept_calls(
    listing: ModuleListing, calls: Iterable[ListedCall], finder: ContextFinder, options: AuditOptions, runtime: Runtime
) -> Acceptance:
    """Prepare a module lock that records the current state of `calls`, once per source. Blocks.

    Raises InputError if a call cannot be locked, ModuleLockError or OwnFileEditError.
    """
    current_lock = load_module_lock(listing.path, finder)
    selected = [(listed, listing) for listed in calls]
    result = asyncio.run(build_lock_entries(selected, current_lock, finder, options, runtime))
    if result.skipped:
        listed, reason = result.skipped[0]
        raise InputError(
            f"cannot lock the module at {listed.call.path}:{listed.call.line}: {reason}",
            hint="deselect this module to accept the others",
        )
    return Acceptance(
        current_lock=current_lock,
        entries=result.entries,
        after=update_module_lock(current_lock.lock or ModuleLock(), result.entries),
        oversized=result.oversized,
    )


def save_acceptance(acceptance: Acceptance) -> None:
    """Write the reviewed module lock. Blocks. Raises FileChangedError or SaveError."""
    save_module_lock(acceptance.current_lock, acceptance.after)
