"""Find the approved builds that an entry still has to lock."""

from collections.abc import Collection, Iterator

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, PackageFacts
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.package_approvals import find_approved_packages
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, Platform


def iter_approved_builds(
    provider: ProviderReview, context: ReviewContext, own_platforms: Collection[Platform] = ()
) -> Iterator[HashRow]:
    """Yield the `h1` of each such build, and on an OCI mirror its `zh`. `init` needs them, and `check` accepts them.

    On `own_platforms`, the root is known to use approved builds, whichever source this machine installs from.
    """
    audit = provider.audit
    if audit is None or not context.approvals.records:
        return
    installed = _list_installed_packages(audit)
    required = {platform for rule in context.policy.requirements_for(audit.address) for platform in rule.platforms}
    needed: set[Hash] = set()
    for package in find_approved_packages(audit, context.approvals, context.today):
        # A root that installs the publisher's package must not start to accept another build.
        is_in_use = package.facts in installed or package.platform in own_platforms
        is_only_choice = package.platform in required and audit.is_unpublished(package.platform)
        if is_in_use or is_only_choice:
            needed |= package.required_hashes
    for row in provider.rows:
        # An approval lifts no ban, and not every requirement of the policy.
        may_be_added = row.verdict is Verdict.OFFERED and row.restriction is None
        # If an approval names only the archive, `check` would reject its `h1`.
        if may_be_added and row.hash in needed and context.find_approval(provider.entry, row.hash, row.platforms):
            yield row


def _list_installed_packages(audit: Audit) -> list[PackageFacts]:
    """Return the package of each platform, from the first source in `init`'s order that has it."""
    results = {result.source.id: result for result in audit.source_answers}
    first: dict[Platform, PackageFacts] = {}
    for source in audit.chain or results:
        for package in results[source].packages:
            if package.outcome is not Outcome.NOT_THERE:
                first.setdefault(package.platform, package)
    return list(first.values())
