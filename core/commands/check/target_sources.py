"""Evaluate the checkout's rules with the target's sources. A change must not choose the hosts that its check contacts.

Skipping a root that needs a new source would be simpler, but a change could then break its own new `deny` block.
"""

from collections.abc import Callable
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.loading.state import LoadedState
from lockwarden.core.trust.policy.model import Policy, Rule, SavedSources
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.workspace.changes.affected_roots import AffectedRoots, Impact
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile


def use_target_sources(state: LoadedState, at_target: ContextFinder) -> LoadedState:
    """`state` was loaded without a base. The target's rules must apply in `at_target`."""
    affected = AffectedRoots(at_target, at_target.base, with_rules=True)

    def restrict(file: LoadedLockFile) -> LoadedLockFile:
        own = file.context.policy
        if file.lock_file is None or not any(block.mirrors or block.with_origin for block in own.sources):
            return file
        try:
            target = at_target.load_rules(file.lock_file).policy
        except GitError:
            return file  # A clone in the checkout lacks the base, and is no part of the change.
        addresses = [entry.address for entry in file.lock_file.entries]
        policy = replace_new_sources(own, target, addresses, partial(_is_edited, file, affected))
        return replace(file, context=replace(file.context, rules=replace(file.context.rules, policy=policy)))

    return replace(state, files=tuple(map(restrict, state.files)))


def _is_edited(file: LoadedLockFile, affected: AffectedRoots) -> bool:
    return affected.find_impact(Path(file.path)) is Impact.INPUTS


def replace_new_sources(
    own: Policy, target: Policy, addresses: list[ProviderAddress], is_root_edited: Callable[[], bool]
) -> Policy:
    """Return the checkout's policy for one root, without any source that only this policy names."""
    with_new_mirror = {
        address
        for address in addresses
        if not set(own.list_saved_mirrors(address)).issubset(target.list_saved_mirrors(address))
    }
    with_new_origin = {address for address in addresses if own.adds_origin(address) and not target.adds_origin(address)}
    # The origin registries are the hosts in the lock file. If the change leaves the root alone, the target chose them.
    if with_new_origin and not is_root_edited():
        with_new_origin = set()
    if not with_new_mirror and not with_new_origin:
        return own

    blocks = [replace(block, mirrors=(), with_origin=False) for block in own.sources]
    trusted = list(own.mirrors)
    for address in addresses:
        providers = (ProviderPattern.for_address(address),)
        # A provider without a new mirror keeps its own list, so that the removal of a mirror is checked.
        mirrors = tuple(dict.fromkeys((target if address in with_new_mirror else own).list_saved_mirrors(address)))
        with_origin = own.adds_origin(address) and address not in with_new_origin
        blocks.append(SavedSources(rule=Rule("", 0), providers=providers, mirrors=mirrors, with_origin=with_origin))

        # If a trusted mirror moves, its old address stands in for the new one.
        own_mirrors = set(own.list_saved_mirrors(address))
        added, removed = own_mirrors.difference(mirrors), set(mirrors) - own_mirrors
        if any(block.trusted and block.location in added for block in own.mirrors_for(address)):
            old_blocks = (block for block in target.mirrors_for(address) if block.location in removed)
            trusted += (replace(block, providers=providers) for block in old_blocks)
    return replace(own, sources=tuple(blocks), mirrors=tuple(trusted))
