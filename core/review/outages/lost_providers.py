"""Find the providers that worked in an existing bundle, and whose packages a new bundle would lack."""

from collections import defaultdict
from collections.abc import Collection, Iterator
from typing import NamedTuple

from lockwarden.core.evidence.source_answers import Audit, Outcome, PackageFacts, SourceResult
from lockwarden.core.review.outages.server_health import identify_server, list_readable_packages
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.token_aliases import alias_location


class Loss(NamedTuple):
    address: ProviderAddress
    version: Version
    source: str
    """The name of the registry or mirror, for messages."""


def find_simultaneous_losses(
    audits: Collection[Audit], earlier: Collection[Audit], unmatched: Collection[Hash]
) -> list[Loss]:
    """Return the losses if they affect two or more providers. One publisher may well withdraw a release.

    `unmatched` are the locked hashes that no source reports any more.
    """
    losses = list(dict.fromkeys(_iter_losses(audits, earlier, unmatched)))
    providers = {_identify_provider(loss.address) for loss in losses}
    if len(providers) <= 1:
        return []
    return losses


def may_show_loss(audit: Audit) -> bool:
    """Return whether a source lacks a release or a package that the audit requested."""
    return any(_is_gone(result) or any(map(_is_gone, result.packages)) for result in audit.source_answers)


def _iter_losses(audits: Collection[Audit], earlier: Collection[Audit], unmatched: Collection[Hash]) -> Iterator[Loss]:
    served: defaultdict[tuple[str, ProviderAddress], dict[Version, list[PackageFacts]]] = defaultdict(dict)
    recorded = set()
    for audit in earlier:
        for result in audit.source_answers:
            source = _identify_source(audit, result)
            recorded.add((source, audit.address, audit.version))
            if packages := list_readable_packages(result):
                served[source, audit.address].setdefault(audit.version, []).extend(packages)

    for audit in audits:
        for result in audit.source_answers:
            source = _identify_source(audit, result)
            versions = served[source, audit.address]
            if (source, audit.address, audit.version) in recorded:
                is_lost = any(_has_lost_package(result, old, unmatched) for old in versions.get(audit.version, ()))
            else:
                is_lost = bool(versions) and _has_lost_provider(audit, result)
            if is_lost:
                yield Loss(audit.address, audit.version, result.describe_source(audit.address))


def _has_lost_package(result: SourceResult, old: PackageFacts, unmatched: Collection[Hash]) -> bool:
    # 1. The whole release is gone.
    if _is_gone(result):
        return True

    # 2. The audit requested the package again.
    package = result.package(old.platform)
    if package is not None:
        return _is_gone(package)

    # 3. The audit does not request a platform that is no longer listed. That matters only if a lock file needs it.
    is_unlisted = result.platforms is not None and old.platform not in result.platforms
    return is_unlisted and not old.hashes.isdisjoint(unmatched)


def _has_lost_provider(audit: Audit, result: SourceResult) -> bool:
    """Decide for a version that the existing bundle did not record, as after an upgrade."""
    if not _is_gone(result):
        return False

    # 1. A registry that still lists other versions may never have had this one.
    if result.source.is_origin:
        return result.versions is None

    # 2. A mirror is often filled after the upgrade. That costs no evidence while another source has the release.
    return all(map(_is_gone, audit.source_answers))


def _is_gone(response: SourceResult | PackageFacts) -> bool:
    """A busy server is an outage, not a loss. A bad checksum or signature is a finding, which must be recorded."""
    if response.outcome is Outcome.NOT_THERE:
        return True
    cause = response.cause
    return cause is not None and cause.status is not None and not cause.is_temporary


def _identify_source(audit: Audit, result: SourceResult) -> str:
    """A bundle has neither the path of a directory nor the token in a mirror's URL."""
    if not result.source.kind.traits.is_remote:
        return result.source.id
    return alias_location(identify_server(audit, result))


def _identify_provider(address: ProviderAddress) -> str:
    """Both public registries link to the publisher's files, so one deleted release disappears from both."""
    if address.hostname.ascii in DEFAULT_REGISTRIES:
        return f"{address.namespace}/{address.type}"
    return str(address)
