"""Prepare module lock entries for review, then save them."""

from collections.abc import Iterable, Mapping
from datetime import datetime

from msgspec import Struct

from lockwarden.core.git.identity import read_git_identity
from lockwarden.core.module_audit.lock_store import (
    UNKNOWN_AUTHOR,
    LoadedModuleLock,
    hash_installed_files,
    load_module_lock,
    save_module_lock,
)
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.module_lock import LockedModule, ModuleLock, update_module_lock
from lockwarden.core.modules.model.resolution import Resolved
from lockwarden.core.modules.rules.acceptance import find_lock_blocker
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.context_finder import ContextFinder


class Acceptance(Struct, frozen=True, kw_only=True):
    """A pending update to the module lock."""

    current_lock: LoadedModuleLock
    entries: tuple[LockedModule, ...]
    after: bytes

    @property
    def before(self) -> bytes:
        return b"" if self.current_lock.lock is None else self.current_lock.lock.data


def accept_calls(
    listing: ModuleListing, calls: Iterable[ListedCall], finder: ContextFinder, *, now: datetime
) -> Acceptance:
    """Prepare a module lock that records the current state of `calls`, once per source. Blocks.

    Raises InputError if a call cannot be locked, ModuleLockError or OwnFileEditError.
    """
    current_lock = load_module_lock(listing.path, finder)
    author = read_git_identity(current_lock.path.parent.parent, finder.environ) or UNKNOWN_AUTHOR
    entries: dict[tuple[str, str], LockedModule] = {}
    for listed in calls:
        tree = hash_installed_files(listed)
        revision = listed.resolution.revision if isinstance(listed.resolution, Resolved) else ""
        if reason := find_lock_blocker(listed, tree, revision):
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
        current_lock=current_lock,
        entries=accepted,
        after=update_module_lock(current_lock.lock or ModuleLock(), accepted),
    )


def save_acceptance(acceptance: Acceptance) -> None:
    """Write the reviewed module lock. Blocks. Raises FileChangedError or SaveError."""
    save_module_lock(acceptance.current_lock, acceptance.after)
