"""Distinguish a new release of a registry module from a replaced one.

The module lock records revisions, not version numbers. A changed revision is an upgrade only if an older version still
resolves to the locked revision.

If none of the previous `_MAX_OLDER_VERSIONS` versions has the locked revision, a tag may have moved.

The same goes for an added entry whose release another entry's range allows. It is a relock unless another release in
that range still resolves to that entry's revision.
"""

import asyncio
import dataclasses
from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.modules.diff import get_outdated_entry
from lockwarden.core.audit.modules.lock_store import compare_call, hash_installed_files
from lockwarden.core.audit.modules.resolve import resolve_modules
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import LockChangeKind, names_release
from lockwarden.core.review.modules.model.module_lock import LockedModule
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved

_MAX_OLDER_VERSIONS: Final = 30


async def identify_upgrades(
    listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> tuple[ModuleListing, ...]:
    """Mark the upgraded calls. The listings must be resolved and compared with the module lock."""
    versions: dict[tuple[str, ...], str | None] = {}

    async def find_version(listed: ListedCall, listing: ModuleListing, revision: str, *terms: str) -> str | None:
        key = (listing.client.default_registry, listed.call.source, revision, *terms)
        if key not in versions:
            versions[key] = await _find_version(listed, listing, revision, terms, options, runtime)
        return versions[key]

    async def compare_with_overlapping(listed: ListedCall, listing: ModuleListing, release: str) -> ListedCall:
        for entry in listed.overlapping_entries:
            other_version = await find_version(listed, listing, entry.revision, entry.version, f"!= {release}")
            if other_version == "":
                return await asyncio.to_thread(_mark_relocked, listed, entry)
            if other_version is None:
                listed = replace(listed, is_upgrade_unknown=True)
        return listed

    async def identify(listed: ListedCall, listing: ModuleListing) -> ListedCall:
        entry, resolution = get_outdated_entry(listed), listed.resolution
        if listed.overlapping_entries and isinstance(resolution, Resolved):
            return await compare_with_overlapping(listed, listing, resolution.version)
        if (
            entry is None
            or not isinstance(resolution, Resolved)
            or listed.classification.pinning is not Pinning.FLOATING
        ):
            return listed
        if not resolution.version:
            return listed  # Only a registry has releases.
        if names_release(entry, listed.call.source, resolution.version):
            return listed  # The locked release itself has changed, even if an older one has its old revision.
        older_version = await find_version(
            listed, listing, entry.revision, listed.call.version, f"< {resolution.version}"
        )
        listed = replace(
            listed,
            resolution=replace(resolution, upgraded_from=older_version or ""),
            is_upgrade_unknown=older_version is None,
        )
        if listed.new_entry is None:
            return listed
        installed = await asyncio.to_thread(hash_installed_files, listed)
        return await asyncio.to_thread(compare_call, listed, listed.new_entry, installed)

    return tuple(
        [
            replace(listing, calls=tuple([await identify(call, listing) for call in listing.calls]))
            for listing in listings
        ]
    )


def _mark_relocked(listed: ListedCall, before: LockedModule) -> ListedCall:
    assert listed.lock_change is not None  # noqa: S101 - only an added entry has overlapping ones
    change = replace(listed.lock_change, kind=LockChangeKind.RELOCKED, before=before)
    return compare_call(
        replace(listed, lock_change=change, is_upgrade_unknown=False), None, hash_installed_files(listed)
    )


async def _find_version(
    listed: ListedCall,
    listing: ModuleListing,
    revision: str,
    terms: Sequence[str],
    options: AuditOptions,
    runtime: Runtime,
) -> str | None:
    """Return the newest version within `terms` that has `revision`, an empty string, or None after an outage."""
    ceiling = ""
    for _ in range(_MAX_OLDER_VERSIONS):
        constraint = ", ".join(filter(None, (term.strip() for term in (*terms, ceiling))))
        other = replace(listed, call=dataclasses.replace(listed.call, version=constraint))
        (result,) = await resolve_modules([replace(listing, calls=(other,))], options, runtime)
        resolution = result.calls[0].resolution
        if isinstance(resolution, Unresolved) and resolution.is_outage:
            return None
        if not isinstance(resolution, Resolved) or not resolution.version:
            break
        if resolution.revision == revision:
            return resolution.version
        ceiling = f"< {resolution.version}"
    return ""
