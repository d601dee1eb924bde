"""Find the release notes of a provider version. A link that might be wrong is worse than none."""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.text.late_patterns import LazyPattern

_GITHUB_DOWNLOAD: Final = LazyPattern(
    r"https://github\.com/(?P<repository>[A-Za-z0-9-]{1,39}/[A-Za-z0-9_][A-Za-z0-9_.-]{0,99})"
    r"/releases/download/(?P<tag>[A-Za-z0-9][A-Za-z0-9_.+-]{0,99})/[^/]+"
)
_HASHICORP_PROVIDERS: Final = frozenset(
    {
        *("ad", "archive", "assert", "aws", "awscc", "azuread", "azurerm", "azurestack", "boundary", "cloudinit"),
        *("consul", "dns", "external", "google", "google-beta", "googleworkspace", "hcp", "helm", "http"),
        *("kubernetes", "local", "nomad", "null", "random", "template", "tfe", "time", "tls", "vault"),
    }
)
"""Each is developed in github.com/hashicorp/terraform-provider-TYPE. Others in the namespace have moved elsewhere."""


def find_release_notes(audit: Audit) -> str:
    """Return the URL of the release's page on GitHub, or an empty string."""
    address = audit.address
    # OpenTofu serves its own builds of these, but only the original repository has notes.
    is_official = address.hostname.ascii in DEFAULT_REGISTRIES and address.namespace == "hashicorp"
    if is_official and address.type in _HASHICORP_PROVIDERS:
        return f"https://github.com/hashicorp/terraform-provider-{address.type}/releases/tag/v{audit.version}"
    for url in _iter_origin_urls(audit):
        if match := _GITHUB_DOWNLOAD.fullmatch(url):
            return f"https://github.com/{match['repository']}/releases/tag/{match['tag']}"
    return ""


def _iter_origin_urls(audit: Audit) -> Iterator[str]:
    """A mirror or a proxy could point to any repository."""
    origin = audit.origin
    if origin is None or origin.proxy:
        return
    yield from (package.location for package in origin.packages)
    yield from (signature.document.url for signature in origin.signatures)
