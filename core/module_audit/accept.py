"""Prepare module lock entries for review, then save them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import datetime

from msgspec import Struct

from lockwarden.core.git.identity import identity
from lockwarden.core.module_audit.lock_store import NOBODY, FoundLock, find_lock_in, save_lock, tree_of
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.module_lock import LockedModule, ModuleLock, with_modules
from lockwarden.core.modules.model.resolution import Resolved
from lockwarden.core.modules.rules.acceptance import why_not_locked
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.context_finder import StandardsFinder


class Acceptance(Struct, frozen=True, kw_only=True):
    """A pending update to the module lock."""

    found: FoundLock
    entries: tuple[LockedModule, ...]
    after: bytes

    @property
    def before(self) -> bytes:
        return b"" if self.found.lock is None else self.found.lock.data


def accept_calls(
    listing: ModuleListing, calls: Iterable[ListedCall], finder: StandardsFinder, *, now: datetime
) -> Acceptance:
    """Prepare a module lock that records the current state of `calls`, once per source. Blocks.

    Raises InputError if a call cannot be locked, ModuleLockError or OwnFileEditError.
    """
    current_lock = find_lock_in(listing.path, finder)
    author = identity(current_lock.path.parent.parent, finder.environ) or NOBODY
    entries: dict[tuple[str, str], LockedModule] = {}
    for listed in calls:
        tree = tree_of(listed)
        revision = listed.resolution.revision if isinstance(listed.resolution, Resolved) else ""
        if reason := why_not_locked(listed, tree, revision):
            raise InputError(
                f"cannot lock the module at {listed.call.path}:{listed.call.line}: " + reason,
                hint="deselect this module",
            )
        files = tuple(sorted(tree.items())) if isinstance(tree, Mapping) else ()
        key = (listed.call.source, listed.call.version)
        entries.setdefault(
            key, LockedModule(source=key[0], version=key[1], revision=revision, files=files, by=author, at=now)
        )
    accepted = tuple(entries.values())
    return Acceptance(
        found=current_lock, entries=accepted, after=with_modules(current_lock.lock or ModuleLock(), accepted)
    )


def save_acceptance(acceptance: Acceptance) -> None:
    """Write the reviewed module lock. Blocks. Raises FileChangedError or SaveError."""
    save_lock(acceptance.found, acceptance.after)
