"""Tell whether a bad hash may be that of a mirror's own build, which a failed request hides."""

from collections.abc import Set as AbstractSet

from lockwarden.core.authentication.evidence.open_requests import OpenRequest, find_timeout, iter_source_requests
from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, Platform


def find_own_build_failure(provider: ProviderReview) -> OpenRequest | None:
    """Return such a request. A lasting failure counts too, because only a person may give up a team's build."""
    audit = provider.audit
    verdicts = {row.verdict for row in provider.rows if row.is_blocking and row.hash.usable}
    if audit is None or not verdicts:
        return None
    published = set[Hash]()
    if audit.origin is not None:
        published = {hash_ for hash_, _ in audit.origin.observations}

    for result in audit.source_answers:
        # `init` needs an own build's `h1`. Only for an OCI mirror does it need the `zh`, which is disowned.
        may_need_hash = Verdict.UNEXPLAINED in verdicts or result.source.kind.traits.is_content_addressed
        if result.source.is_origin or not may_need_hash:
            continue
        for request in iter_source_requests(result, audit.address):
            if not _lists_published_package(result, request.platform, published):
                return request
        if timeout := find_timeout(audit):
            return timeout
    return None


def _lists_published_package(mirror: SourceResult, platform: Platform | None, published: AbstractSet[Hash]) -> bool:
    """`init` rejects a package that differs from the mirror's listing, so that listing can rule out an own build."""
    listed = {hash_ for hash_, observation in mirror.observations if observation.platform == platform}
    return platform is not None and bool(listed) and listed <= published
