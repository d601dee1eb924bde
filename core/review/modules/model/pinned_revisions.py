"""Extract the revision from an immutable source, without network access."""

from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.oci_sources import parse_oci_module_source
from lockwarden.core.review.modules.model.pinning import Pinning, classify_module_source
from lockwarden.core.review.modules.model.resolution import Resolved
from lockwarden.core.review.modules.model.sources import Getter, ModuleSource, RemoteSource
from lockwarden.core.values.errors import ModuleSourceError

_SHA256_HEX_LENGTH = 64


def get_pinned_revision(call: ModuleCall, default_registry: str) -> Resolved | None:
    """Return the commit ID or digest written in a call's source, if there is one."""
    try:
        source = call.parse_source(default_registry)
    except ModuleSourceError:
        return None
    revision = extract_pinned_revision(source)
    if not revision:
        return None
    return Resolved(
        revision=revision, description="the revision is pinned in the module's `source` and was not checked upstream"
    )


def extract_pinned_revision(source: ModuleSource) -> str:
    """Return the commit ID or digest of an immutable source, or an empty string."""
    if not isinstance(source, RemoteSource) or classify_module_source(source).pinning is not Pinning.IMMUTABLE:
        return ""
    if source.getter is Getter.OCI:
        return str(parse_oci_module_source(source).digest)
    if source.getter is Getter.GIT:
        return source.url.first("ref").lower()
    checksum = source.url.first("checksum").rpartition(":")[2].lower()
    return f"sha256:{checksum}" if len(checksum) == _SHA256_HEX_LENGTH else ""
