"""Warn before an approval that an entry still needs expires."""

from collections.abc import Iterable, Iterator
from datetime import date

from lockwarden.core.authentication.evidence.source_answers import SourceRef
from lockwarden.core.authentication.keys.schemes import DOCUMENT_SCHEMES
from lockwarden.core.review.checks.requirements import find_unsigned_hashes
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.repairs.locked_platforms import format_platforms
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.package_approvals import (
    DownloadedPackage,
    find_last_approval,
    list_downloaded_packages,
)
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.trust.policy.in_house import list_requirements
from lockwarden.core.values import Hash, Platform, ProblemCode, Severity
from lockwarden.core.values.approval_remedies import RENEW_HASH_HINT, RenewApproval
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count


def check_expiring_approvals(
    entry: LockedProvider, rows: Iterable[HashRow], evidence: Evidence, context: ReviewContext
) -> Iterator[Problem]:
    # The change that renews an approval needs no reminder, although the renewal applies only once it is merged.
    rules, today = context.proposed or context, context.today
    if not any(record.is_due_for_renewal(today) for record in rules.approvals.list_for(entry.address, entry.version)):
        return
    needed = {row.hash for row in rows if _needs_approval(row, entry, evidence, context)}

    # 1. The mirror review renews whole packages. After the expiry, the warning explains the new mismatch.
    by_mirror: dict[SourceRef, dict[Platform, Approval]] = {}
    reported: set[Hash] = set()
    for package in list_downloaded_packages(evidence.before_policy):
        approval = find_last_approval(package, rules.approvals, today)
        if approval and approval.is_due_for_renewal(today) and _rests_on_approval(package, needed, evidence):
            by_mirror.setdefault(package.source, {})[package.platform] = approval
            reported |= package.facts.hashes
    for mirror, approvals in by_mirror.items():
        hint = RenewApproval(mirror.id, frozenset(approvals)).offer()
        subject = f"{evidence.release} ({format_platforms(approvals)}) on {mirror.name}"
        yield _report(subject, approvals.values(), hint, today)

    # 2. Any other hash is renewed on its own. After the expiry, its verdict has the explanation.
    valid = (rules.find_approval(entry, hash_, evidence.get_platforms(hash_)) for hash_ in needed - reported)
    if due := [approval for approval in valid if approval and approval.is_due_for_renewal(today)]:
        subject = f"{format_count(len(due), 'hash', 'hashes')} of {evidence.release}"
        yield _report(subject, due, RENEW_HASH_HINT, today)


def _needs_approval(row: HashRow, entry: LockedProvider, evidence: Evidence, context: ReviewContext) -> bool:
    if not row.locked or row.verdict is Verdict.DISOWNED:
        return False
    # An untrusted mirror confirms whatever it serves of an in-house provider, so only the approval vouches for that.
    if row.verdict is not Verdict.CONFIRMED or not evidence.has_authority:
        return True
    requirements = list_requirements(context.policy, entry.address, is_in_house=evidence.audit.is_in_house)
    if any(rule.signatures & DOCUMENT_SCHEMES for rule in requirements):
        return True
    return any(rule.signed for rule in requirements) and row.hash in find_unsigned_hashes(entry, evidence)


def _rests_on_approval(package: DownloadedPackage, needed: set[Hash], evidence: Evidence) -> bool:
    source, hashes = package.source, package.facts.hashes
    if not source.kind.traits.is_mirror:
        return False
    # A mismatch fails the check even in a root that locks only the publisher's hashes.
    is_mismatch = any(
        evidence.find_contradiction(hash_, observation)
        for hash_ in hashes
        for observation in evidence.get_observations(hash_)
        if observation.source == source.id
    )
    if is_mismatch and source.id not in evidence.trusted_mirrors:
        return True
    # The mirror review records nothing for a copy of the publisher's package.
    is_published = evidence.origin_is_authority and not is_mismatch and all(map(evidence.confirms, hashes))
    return bool(hashes & needed) and not is_published


def _report(subject: str, approvals: Iterable[Approval], hint: str, today: date) -> Problem:
    last_day = min(approval.expires_on for approval in approvals)
    verb = "expires"
    if last_day < today:
        verb = "expired"
    return Problem(
        code=ProblemCode.APPROVAL_EXPIRING,
        severity=Severity.WARNING,
        message=f"the approval of {subject} {verb} after {last_day}",
        hint=hint,
    )
