"""Decide which warnings an earlier approval has settled. The TUI and the reports for people do not count those."""

from collections import defaultdict

from lockwarden.core.reports.model.concerns import Concern
from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.package_approvals import find_approved_packages, list_downloaded_packages
from lockwarden.core.trust.approvals.model import Approval, normalize_approval
from lockwarden.core.values import Platform, ProblemCode
from lockwarden.core.values.platforms import current_platform


def has_merged_approvals(review: Review, provider: ProviderReview) -> bool:
    """Return whether the entry passes, and neither it nor its approvals are part of the change under review."""
    # A reviewer must see what a change starts to rely on.
    if provider.changes or not passes_with_merged_approvals(review, provider):
        return False
    head = review.context.committed
    return _is_compared_with_base(review.context) or head is None or not head.change.has_changed(provider.entry)


def passes_with_merged_approvals(review: Review, provider: ProviderReview) -> bool:
    """Return whether the entry passes, and none of its approvals is part of the change under review."""
    context = review.context
    if not context.approvals.records or provider.is_pending or provider.exit_code is not ExitCode.OK:
        return False
    if _is_compared_with_base(context):
        return all(file.commit for file in context.rules.approval_files)
    if provider.address in review.unmerged_approvals:
        return False

    # The TUI also compares the working tree with HEAD, and does so before it has read the branches.
    head = context.committed
    return head is None or _list_approvals(provider, context) <= _list_approvals(provider, head)


def _is_compared_with_base(context: ReviewContext) -> bool:
    return context.has_base and not context.change.view_only


def _list_approvals(provider: ProviderReview, context: ReviewContext) -> set[Approval]:
    return set(map(normalize_approval, context.approvals.list_for(provider.address, provider.entry.version)))


def is_fully_approved(warning: Finding | Concern, provider: ProviderReview, context: ReviewContext) -> bool:
    if not warning.is_approved or provider.audit is None:
        return False
    if not locks_approved_builds(provider, context):
        return False
    if warning.code is not ProblemCode.NOT_AT_ORIGIN:
        return True

    # An own version needs approvals only for its locked hashes. The mirror may serve other packages too.
    approved = find_approved_packages(provider.audit, context.approvals, context.today)
    return bool(approved) and all(package in approved for package in list_downloaded_packages(provider.audit))


def locks_approved_builds(provider: ProviderReview, context: ReviewContext) -> bool:
    """Return whether the entry accepts the approved builds that it needs. Otherwise `init` from the mirror fails."""
    is_locked = _index_approved_platforms(provider, context)
    needed: set[Platform | None] = {current_platform()}
    needed.update(*(rule.platforms for rule in context.policy.requirements_for(provider.address)))
    if required := context.required_platforms:
        needed |= required.named
        if required.all_published:
            needed.update(filter(None, is_locked))
    return any(is_locked.values()) and all(is_locked[platform] for platform in needed.intersection(is_locked))


def _index_approved_platforms(provider: ProviderReview, context: ReviewContext) -> dict[Platform | None, bool]:
    """Return whether the entry locks an approved build for each platform. None stands for an unnamed platform."""
    locked = provider.entry.hash_set
    is_locked: defaultdict[Platform | None, bool] = defaultdict(bool)
    for record in context.approvals.list_for(provider.address, provider.entry.version):
        if record.is_valid_on(context.today):
            is_locked[record.platform] |= not record.hashes.isdisjoint(locked)

    # An approval may omit its package's platform, or one of its hashes. A download shows both.
    if provider.audit is not None:
        for package in find_approved_packages(provider.audit, context.approvals, context.today):
            if package.source.kind.traits.is_mirror:
                is_locked[package.platform] |= package.is_locked_by(locked)
    return is_locked
