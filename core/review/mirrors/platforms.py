"""Decide which platforms `fill-mirror` copies for a lock file entry."""

from msgspec import Struct

from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.package_approvals import find_approved_packages
from lockwarden.core.values import Platform
from lockwarden.core.values.hashes import H1


class MirrorPlatforms(Struct, frozen=True, kw_only=True):
    """The user's choice of platforms."""

    named: frozenset[Platform] = frozenset()
    all_platforms: bool = False
    this_machine: Platform | None = None
    """None if the user named the platforms, so that no optional ones are added."""

    def list_optional(self, review: Review) -> frozenset[Platform]:
        """Return the platforms to copy for every entry of a lock file, where a locked hash covers the package.

        Many lock files have an `h1` only for their author's machine, and a `zh` for every platform. A root can install
        on a platform only if the mirror has all its providers for that platform.
        """
        if self.this_machine is None:
            return frozenset()
        of_entries = (list_required_platforms(review, provider, self.named) for provider in review.providers)
        return frozenset({self.this_machine}).union(*of_entries)


def list_required_platforms(
    review: Review, provider: ProviderReview, named: frozenset[Platform], *, all_platforms: bool = False
) -> frozenset[Platform]:
    """Return the platforms that have a locked `h1`, and those that the user or the policy names."""
    audit = provider.audit
    assert audit is not None  # noqa: S101 - packages are selected after the audit
    rules = review.context.policy.requirements_for(provider.address)
    platforms = set(named).union(*(rule.platforms for rule in rules))
    for row in provider.rows:
        if row.locked and row.hash.scheme == H1:
            platforms |= row.platforms
            if row.approval is not None and row.approval.platform is not None:
                platforms.add(row.approval.platform)
    # An approved stand-in, such as the Intel archive on Apple silicon, has the `h1` of another platform.
    for build in find_approved_packages(audit, review.context.approvals, review.context.today):
        if build.facts.h1s & provider.entry.hash_set:
            platforms.add(build.platform)
    if all_platforms:
        platforms.update(*((result.platforms or frozenset()) - result.absent for result in audit.source_answers))
    return frozenset(platforms)
