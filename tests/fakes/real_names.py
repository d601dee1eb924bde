"""A change to 60 roots with 15 providers, whose names are as long as real ones."""

from itertools import product

from fakes.audit_runner import PreparedAudit
from fakes.lock_files import HOST, PLANTED
from fakes.many_files import PerPathStore, files_app, join_entries
from fakes.releases import Release, audit, origin, release
from fakes.repositories import AMD, ARM, NEW_KEY, entry, lock_path
from lockwarden.tui.app import LockwardenApp

WITH_NEW_KEY, WITH_PLANTED_HASH = "mongodb/mongodbatlas", "gavinbunney/kubectl"
_VERSIONS = {
    "datadog/datadog": ("3.57.0", "3.58.0"),
    "cloudflare/cloudflare": ("4.52.0", "5.1.0"),
    "integrations/github": ("6.5.0", "6.6.0"),
    WITH_NEW_KEY: ("1.28.0", "1.29.0"),
    "confluentinc/confluent": ("2.19.0", "2.20.0"),
    WITH_PLANTED_HASH: ("1.19.0",),
    "pagerduty/pagerduty": ("3.21.1", "3.22.0"),
    "grafana/grafana": ("3.20.0", "3.22.0"),
    "launchdarkly/launchdarkly": ("2.23.1", "2.24.0"),
    "cyrilgdn/postgresql": ("1.25.0",),
    "snowflakedb/snowflake": ("1.0.4",),
    "elastic/elasticstack": ("0.11.13",),
    "digitalocean/digitalocean": ("2.49.1",),
    "tailscale/tailscale": ("0.18.0",),
    "okta/okta": ("4.14.1",),
}
_STAGES = ("dev", "staging", "prod")
_REGIONS = ("eu-west-1", "eu-central-1", "us-east-1", "ap-southeast-2")
_SERVICES = ("kafka", "network", "database", "observability", "identity")


def _make_release(name: str, version: str, **options) -> Release:
    return release(f"{HOST}/{name}", version, platforms=(AMD, ARM), **options)


def build_real_names_app() -> LockwardenApp:
    """The change upgrades all stages but `prod`. It has a planted hash and a new signing key."""
    old = {name: _make_release(name, versions[0]) for name, versions in _VERSIONS.items()}
    new = {name: _make_release(name, versions[-1]) for name, versions in _VERSIONS.items()}
    new[WITH_NEW_KEY] = _make_release(WITH_NEW_KEY, _VERSIONS[WITH_NEW_KEY][-1], signing=NEW_KEY)

    before, after = {}, {}
    for stage, region, service in product(_STAGES, _REGIONS, _SERVICES):
        path = lock_path(f"live/{stage}/{region}/{service}")
        names = sorted({"datadog/datadog", *list(_VERSIONS)[_SERVICES.index(service) :: len(_SERVICES)]})
        before[path] = after[path] = join_entries(*(entry(old[name]) for name in names))
        entries = {name: entry(new[name]) for name in names}
        if path == lock_path("live/dev/eu-west-1/kafka"):
            entries[WITH_PLANTED_HASH] = entry(new[WITH_PLANTED_HASH], PLANTED)
        if stage != "prod":
            after[path] = join_entries(*entries.values())

    releases = dict.fromkeys((*old.values(), *new.values()))
    audits = tuple(audit(item, origin(item, downloaded=[AMD, ARM])) for item in releases)
    return files_app(after, audit=PreparedAudit(audits, earlier=audits), keeper=PerPathStore(before), base="main")
