"""Make a suggested `fill-mirror` command work in a root that also has own packages."""

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, SourceKind
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.own_builds.publisher_or_stranger import has_unknown_publisher, was_approved_as_in_house
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.clients import is_placeholder_host
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.hints import map_remedies
from lockwarden.core.values.public_providers import list_well_known_providers
from lockwarden.core.values.remedies import FillMirror
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.values.urls.mirror_locations import comparable_location

_MAX_NAMES: Final = 3


def add_own_sources(
    hint: str,
    address: ProviderAddress,
    mirrors: Iterable[str],
    entries: Sequence[LockedProvider],
    context: ReviewContext,
) -> str:
    """`fill-mirror` copies all of the root's `entries`, and reads only the registries unless it is given sources."""
    undeclared = [entry for entry in entries if entry.address != address and _may_be_undeclared(entry, context)]
    own = [entry for entry in entries if entry in undeclared or _has_own_packages(entry, context)]
    if not own:
        return hint

    saved = (location for entry in own for location in context.policy.list_saved_mirrors(entry.address))
    distinct = {comparable_location(location): location for location in (*mirrors, *saved)}
    hint = map_remedies(hint, FillMirror, lambda fill: replace(fill, sources=(*distinct.values(), "direct")))
    if undeclared:
        names = summarize_names([f"{entry.address.namespace}/{entry.address.type}" for entry in undeclared], _MAX_NAMES)
        hint += f". That command queries the registry for {names}, so first declare and approve any in-house provider"
    return hint


def list_mirror_locations(audit: Audit, directory: str) -> list[str]:
    """A bundle has no paths, so the `directory` to fill stands for a recorded one."""
    sources = [result.source for result in audit.source_answers]
    servers = [source.location for source in sources if source.kind is SourceKind.NETWORK_MIRROR]
    directories = [source.location for source in sources if source.kind is SourceKind.FILESYSTEM_MIRROR]
    if directories and audit.recorded is not None:
        directories = [directory]
    return [*directories, *servers]


def _may_be_undeclared(entry: LockedProvider, context: ReviewContext) -> bool:
    """Return whether the provider may be in-house. `init` records `zh` hashes whenever it installs from a registry."""
    address, policy = entry.address, context.policy
    is_known = not has_unknown_publisher(address, policy) or address in list_well_known_providers()
    if is_known or policy.find_in_house_rule(address) is not None:
        return False
    return was_approved_as_in_house(address, context) or all(hash_.scheme != ZH for hash_ in entry.hash_set)


def _has_own_packages(entry: LockedProvider, context: ReviewContext) -> bool:
    is_declared = context.policy.find_in_house_rule(entry.address) is not None
    approvals = context.approvals.list_for(entry.address, entry.version)
    locks_own_build = any(record.verdict.may_be_own_build and record.hashes & entry.hash_set for record in approvals)
    return is_declared or locks_own_build or is_placeholder_host(entry.address.hostname.ascii)
