"""Collect the signs of tampering in all lock files of a run, before any entry is planned."""

from collections.abc import Iterable
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.entries.planning import find_committed_entry, find_old_entry
from lockwarden.core.commands.repair_plans.entries.tampering import find_swapped_package, inspect_entry
from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.commands.repair_plans.releases import Releases
from lockwarden.core.review.gate.model import Refusal, Tampering
from lockwarden.core.review.repairs.repair_rules import FIXED_BY_HASHES, find_unfixable_error
from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.core.workspace.context_finder import ContextFinder


class SelectedRelease(NamedTuple):
    address: ProviderAddress
    version: Version
    target: FixTarget
    platforms: frozenset[Platform]
    releases: Releases


Findings = dict[tuple[str, ProviderAddress], Tampering]
"""By the lock file's path and the provider."""


async def collect_findings(selections: Iterable[SelectedRelease], finder: ContextFinder) -> Findings:
    """What one lock file shows about a mirror also applies to the others, whatever their order."""
    inspected = [(selected, await _inspect(selected, finder)) for selected in selections]

    swapped: dict[tuple[Releases, ProviderAddress], Refusal] = {}
    for selected, found in inspected:
        if found.swapped is not None:
            swapped[selected.releases, selected.address] = found.swapped

    findings: Findings = {}
    for (address, _, target, _, releases), found in inspected:
        findings[target.lock_file.path, address] = replace(found, swapped=swapped.get((releases, address)))
    return findings


async def _inspect(selected: SelectedRelease, finder: ContextFinder) -> Tampering:
    """Return what one lock file and its history show."""
    address, version, target, platforms, releases = selected
    found, keeps_hashes = Tampering(), False

    old = find_old_entry(address, target)
    if old is not None and old.address == address:
        review = releases.review(old, target.context, platforms)
        is_outgoing = old.version != version
        # The gate refuses such an entry anyway, so the search would only cost requests.
        if not is_outgoing and find_unfixable_error(review, FIXED_BY_HASHES):
            return found
        found = await inspect_entry(review, target, releases, finder)
        if is_outgoing:
            found = replace(found, swapped=find_swapped_package(old, target, releases))
        elif found.owner is None:
            keeps_hashes = any(row.locked and row.hash.usable and not row.is_blocking for row in review.rows)

    # If none of the entry's hashes stays, the committed entry is the only record of the selected release.
    committed = find_committed_entry(address, target)
    if committed is not None and committed.version == version and not keeps_hashes:
        at_base = await inspect_entry(releases.review(committed, target.context), target, releases, finder)
        found = replace(found, committed=at_base.current)
    return found
