"""Tell an in-house provider's made-up host from a private registry that is unreachable.

A package can be approved without a comparison only if there is no registry to compare it with.
"""

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.outages.failed_requests import has_no_registry_host
from lockwarden.core.review.own_builds.publisher_or_stranger import was_approved_as_in_house
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.clients import is_placeholder_host
from lockwarden.core.values.hashes import ZH


def has_made_up_host(entry: LockedProvider, audit: Audit, context: ReviewContext) -> bool:
    address = entry.address
    if not has_no_registry_host(audit):
        return False

    # 1. A host that asks for a token may well be a registry.
    causes = (result.cause for result in audit.source_answers if result.cause is not None)
    if any(cause.code is ProblemCode.CREDENTIALS_REQUIRED for cause in causes):
        return False

    # 2. The policy expects a registry there.
    if context.policy.adds_origin(address) or context.policy.keys_for(address):
        return False

    # 3. An earlier approval says that no registry has the provider.
    if was_approved_as_in_house(address, context):
        return True

    # 4. A `zh` that the mirror does not explain probably came from a registry's checksums.
    if any(hash_.scheme == ZH and hash_ not in audit.observations for hash_ in entry.hash_set):
        return False

    # 5. Outside its VPN, a real registry does not resolve either. Only a reserved name tells the two apart.
    return is_placeholder_host(address.hostname.ascii)
