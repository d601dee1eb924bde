"""Tell a busy host of an implied origin from a firewall, whose block page may have status 503 too."""

from collections.abc import Iterable
from urllib.parse import urlsplit

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.values.causes import Cause


def list_checksum_hosts(audit: Audit) -> set[str]:
    """Return the hosts at which a request for the origin's checksums has succeeded, so that no firewall blocks them."""
    origin = audit.origin or audit.left_out_response
    lists = () if origin is None else origin.lists
    return {urlsplit(document.url).netloc for listed in lists for document in listed.documents}


def find_busy_cause(audit: Audit, compared: Iterable[Audit]) -> Cause | None:
    """Return a failure that waiting can end. A host's real response may be for one of the `compared` releases."""
    if audit.busy_host is not None or audit.checksums_error is None:
        return audit.busy_host
    cause = audit.checksums_error
    has_responded = any((cause.redirected_from or cause.host) in list_checksum_hosts(other) for other in compared)
    return cause if has_responded else None
