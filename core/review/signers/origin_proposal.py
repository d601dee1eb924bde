"""Choose the providers for which a proposed policy saves `with_origin`."""

from collections.abc import Collection

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.provider_patterns import ProviderPattern


def propose_origin_patterns(audits: Collection[Audit], proxied_hosts: Collection[str]) -> list[ProviderPattern]:
    """Cover whole hosts, so that a provider that is added later is compared with its origin too.

    For `proxied_hosts`, `with_origin` would skip the proxy that `init` installs from.
    """
    is_all_published = all(audit.origin is not None and audit.origin.outcome is Outcome.ANSWERED for audit in audits)
    if audits and is_all_published and not proxied_hosts:
        return [ProviderPattern.parse("*/*/*")]
    hosts = {audit.address.hostname for audit in audits if _has_registry(audit)}
    names = sorted(host.display for host in hosts if host.ascii not in proxied_hosts)
    return [ProviderPattern.parse(f"{name}/*/*") for name in names]


def is_in_house_on_public_host(audit: Audit) -> bool:
    """Return whether a mirror has a provider whose name a public registry does not know."""
    origin = audit.origin
    is_unknown = origin is not None and origin.outcome is Outcome.NOT_THERE and origin.ended_at is Stage.VERSIONS
    is_mirrored = any(result.outcome is Outcome.ANSWERED for result in audit.source_answers)
    return is_unknown and is_mirrored and audit.address.hostname.ascii in DEFAULT_REGISTRIES


def _has_registry(audit: Audit) -> bool:
    origin = audit.origin
    if origin is None:
        return False
    lacks_only_release = origin.outcome is Outcome.NOT_THERE and origin.ended_at is not Stage.DISCOVERY
    return origin.outcome is Outcome.ANSWERED or lacks_only_release
