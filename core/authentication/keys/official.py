"""The keys with which HashiCorp and OpenTofu sign the providers that they build. See `docs/keys.md`."""

from datetime import UTC, datetime
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.keys.signing_keys import KeyValidity
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import OPENTOFU_REGISTRY, TERRAFORM_REGISTRY


class OfficialKey(Struct, frozen=True):
    publisher: str
    fingerprint: str
    """The primary key's full fingerprint. A name or a key ID can be forged."""
    renewals: tuple[KeyValidity, ...] = ()
    """The newest known self-signatures of the key and its signing subkeys. Registries keep serving older copies."""


_HASHICORP_PRIMARY: Final = "C874011F0AB405110D02105534365D9472D7468F"
# To record a renewal, import the publisher's key and copy the times from `gpg --check-sigs --with-colons`.
HASHICORP: Final = OfficialKey(
    "HashiCorp",
    _HASHICORP_PRIMARY,
    renewals=(
        KeyValidity(
            primary=_HASHICORP_PRIMARY,
            fingerprint=_HASHICORP_PRIMARY,
            self_signed_at=datetime(2026, 2, 18, 23, 14, 24, tzinfo=UTC),
            expires=datetime(2030, 3, 1, 23, 14, 24, tzinfo=UTC),
        ),
        KeyValidity(
            primary=_HASHICORP_PRIMARY,
            fingerprint="374EC75B485913604A831CC7C820C6D5CD27AB87",
            self_signed_at=datetime(2026, 2, 18, 23, 15, 22, tzinfo=UTC),
            expires=datetime(2030, 3, 1, 23, 15, 22, tzinfo=UTC),
        ),
    ),
)
OPENTOFU: Final = OfficialKey("OpenTofu", "E3E6E43D84CB852EADB0051D0C0AF313E5FD9F80")
OFFICIAL_KEYS: Final = {
    (TERRAFORM_REGISTRY, "hashicorp"): HASHICORP,
    (OPENTOFU_REGISTRY, "hashicorp"): OPENTOFU,
    (OPENTOFU_REGISTRY, "opentofu"): OPENTOFU,
}
"""By registry host and namespace."""
_REDIRECTED_BY_OPENTOFU: Final = frozenset(
    """
    aci acme akamai alicloud avi aviatrix azuredevops baiducloud bigip brightbox checkpoint circonus cloudflare
    cloudscale constellix datadog digitalocean dme dnsimple dome9 exoscale fastly flexibleengine fortios github gitlab
    grafana gridscale hcloud heroku huaweicloud huaweicloudstack icinga2 launchdarkly linode logicmonitor mongodbatlas
    ncloud newrelic ns1 nsxt nutanix oci okta oktaasa opennebula openstack opentelekomcloud opsgenie ovh packet
    pagerduty panos powerdns prismacloud profitbricks rancher2 rundeck scaleway selectel signalfx skytap spotinst
    stackpath statuscake sumologic tencentcloud triton turbot ucloud vcd venafi vmc vra7 vultr wavefront yandex
    """.split()  # noqa: SIM905 - a list would take one line per name
)
"""Former `hashicorp/*` providers. Under these names, OpenTofu's registry serves the new owners' builds and keys."""


def list_official_renewals() -> list[KeyValidity]:
    return [renewal for key in OFFICIAL_KEYS.values() for renewal in key.renewals]


def find_official_key(address: ProviderAddress) -> OfficialKey | None:
    """Return the key that is expected to sign the provider, or None if neither publisher builds it."""
    host = address.hostname.ascii
    if host == OPENTOFU_REGISTRY and address.type in _REDIRECTED_BY_OPENTOFU:
        return None
    return OFFICIAL_KEYS.get((host, address.namespace))
