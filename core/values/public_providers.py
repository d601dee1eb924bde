"""Providers that everyone knows to be public, so that sending their names to a public registry reveals no secret.

Add a name only after you have seen it in a public registry. A namespace is never enough: an in-house provider without
a `source` is `hashicorp/NAME`, and a company that publishes one provider may keep another to itself.
"""

from functools import cache
from typing import Final

from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import DEFAULT_REGISTRIES, TERRAFORM_REGISTRY

_HASHICORP_TYPES: Final = """
    ad archive assert aws awscc azuread azurerm azurestack boundary cloudinit consul dns external google google-beta
    googleworkspace hcp hcs helm http kubernetes local nomad null opc oraclepaas random salesforce template tfe time tls
    vault vsphere
"""
_OTHER_PROVIDERS: Final = """
    1password/onepassword aiven/aiven akamai/akamai alekc/kubectl aliyun/alicloud aminueza/minio argoproj-labs/argocd
    auth0/auth0 aviatrixsystems/aviatrix azure/azapi bpg/proxmox buildkite/buildkite carlpett/sops checkly/checkly
    ciscodevnet/aci cloudamqp/cloudamqp cloudflare/cloudflare cloudfoundry-community/cloudfoundry cloudposse/utils
    confluentinc/confluent cyrilgdn/postgresql cyrilgdn/rabbitmq databricks/databricks datadog/datadog datadrivers/nexus
    digitalocean/digitalocean dmacvicar/libvirt dnsimple/dnsimple dopplerhq/doppler drfaust92/bitbucket elastic/ec
    elastic/elasticstack equinix/equinix exoscale/exoscale f5networks/bigip fastly/fastly fluxcd/flux
    fortinetdev/fortios gavinbunney/kubectl gitlabhq/gitlab goharbor/harbor grafana/grafana heroku/heroku
    hetznercloud/hcloud huaweicloud/huaweicloud ibm-cloud/ibm infobloxopen/infoblox integrations/github
    jfrog/artifactory jfrog/project jianyuan/sentry keycloak/keycloak kreuzwerker/docker launchdarkly/launchdarkly
    linode/linode loafoe/htpasswd loafoe/ssh microsoft/azuredevops mongey/kafka mongey/kafka-connect
    mongodb/mongodbatlas newrelic/newrelic ns1-terraform/ns1 nutanix/nutanix oboukili/argocd okta/okta
    opensearch-project/opensearch opentelekomcloud/opentelekomcloud opsgenie/opsgenie oracle/oci ovh/ovh
    pablovarela/slack pagerduty/pagerduty petoju/mysql phillbaker/elasticsearch poseidon/ct rancher/rancher2
    rootlyhq/rootly sap/btp scaleway/scaleway scottwinkler/shell siderolabs/talos snowflake-labs/snowflake
    snowflakedb/snowflake spacelift-io/spacelift splunk-terraform/signalfx spotinst/spotinst statuscakedev/statuscake
    sumologic/sumologic sysdiglabs/sysdig tailscale/tailscale telmate/proxmox temporalio/temporalcloud
    tencentcloudstack/tencentcloud terraform-provider-openstack/openstack vancluever/acme venafi/venafi vmware/avi
    vmware/nsxt vmware/vcd vmware/vsphere vultr/vultr
"""
_ONLY_FOR_TERRAFORM: Final = ("yandex-cloud/yandex",)
"""OpenTofu's registry does not have these."""


@cache
def list_well_known_providers() -> frozenset[ProviderAddress]:
    """Return each provider's address in the public registries that have it."""
    names = [*(f"hashicorp/{name}" for name in _HASHICORP_TYPES.split()), *_OTHER_PROVIDERS.split()]
    addresses = [f"{host}/{name}" for host in DEFAULT_REGISTRIES for name in names]
    addresses += (f"{TERRAFORM_REGISTRY}/{name}" for name in _ONLY_FOR_TERRAFORM)
    return frozenset(map(ProviderAddress.parse, addresses))
