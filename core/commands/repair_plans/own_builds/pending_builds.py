"""Let a fix wait for the approval of a mirror's packages, and plan it again as if they were approved.

The second plan passes the whole gate, so an approval lifts only the refusals that a merged one would lift.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, SourceRef
from lockwarden.core.authentication.keys.schemes import DOCUMENT_SCHEMES
from lockwarden.core.commands.repair_plans.model import EntryFix, FixedFile, FixResult, FixTarget
from lockwarden.core.review.own_builds.builds_to_approve import list_unapproved_builds, list_unapproved_successors
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.package_approvals import DownloadedPackage
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.model import Approval, ApprovalSignature
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.approval_remedies import ApproveVersion, Route
from lockwarden.core.values.hints import find_remedy

type AssumedApprovals = Mapping[str, Sequence[Approval]]
"""By the lock file's path."""
type _Release = tuple[ProviderAddress, Version]


class PendingBuilds(NamedTuple):
    mirror: SourceRef
    drafts: Sequence[Review]
    """One for each lock file. It has only the new releases, without hashes, and cannot be written."""

    def select_fixes(self, file: FixedFile) -> list[EntryFix]:
        """Return the file's fixes that lock one of the new releases."""
        drafts = (draft.lock_file for draft in self.drafts if draft.lock_file.path == file.result.path)
        releases = {(entry.address, entry.version) for draft in drafts for entry in draft.providers}
        return [fix for fix in file.fixes if (fix.after.address, fix.after.version) in releases]


def find_pending_builds(result: FixResult, addresses: Collection[str] = ()) -> PendingBuilds | None:
    """Return the releases that need an approval on the first such mirror. `addresses` limits the providers."""
    pending = [
        (review, build)
        for file in result.files
        if (review := file.result.review) is not None
        for build in _iter_pending(file, review)
    ]
    if addresses:
        pending = [(review, build) for review, build in pending if str(build.address) in addresses]
    if not pending:
        return None

    mirror = pending[0][1].source
    on_mirror = ((review, build) for review, build in pending if build.source.location == mirror.location)
    by_file: dict[str, tuple[Review, dict[ProviderAddress, Version]]] = {}
    for review, build in on_mirror:
        _, versions = by_file.setdefault(review.lock_file.path, (review, {}))
        versions[build.address] = build.version
    audits = (audit for file in result.files for audit in _index_audits(file).values())
    implied = {(audit.address, audit.version) for audit in audits if audit.has_implied_response}
    return PendingBuilds(mirror, [_build_draft(review, versions, implied) for review, versions in by_file.values()])


def _build_draft(review: Review, versions: Mapping[ProviderAddress, Version], implied: Collection[_Release]) -> Review:
    entries = (
        LockedProvider(address=address, version=version, constraints="", hashes=(), line=0)
        for address, version in versions.items()
    )
    lock_file = replace(review.lock_file, providers=tuple(entries), moved=())
    return replace(
        review,
        lock_file=lock_file,
        providers=(),
        skipped=(),
        context=replace(review.context, problems=()),
        implied_origins=frozenset(address for address, version in versions.items() if (address, version) in implied),
    )


def _index_audits(file: FixedFile) -> dict[_Release, Audit]:
    review = file.result.review
    in_file = (provider.audit for provider in review.providers) if review is not None else ()
    return {(audit.address, audit.version): audit for audit in (*file.other_audits, *in_file) if audit is not None}


def _iter_pending(file: FixedFile, review: Review) -> Iterator[DownloadedPackage]:
    audits = _index_audits(file)
    for problem in review.problems:
        remedy = find_remedy(problem.hint, ApproveVersion)
        if remedy is not None and remedy.route is not Route.LOCKED:
            yield from list_unapproved_builds(audits[remedy.address, remedy.version], review.context)
    for fix in file.fixes:
        if fix.previous is not None:
            audit = audits[fix.after.address, fix.after.version]
            yield from list_unapproved_successors(fix.previous, fix.after, audit, review.context)


def assume_approvals(assumed: AssumedApprovals, target: FixTarget) -> FixTarget:
    """Return the target as it will be once the approvals are merged or signed. Only a preview may use this."""
    rules = target.context.rules
    records = [_assume_signature(record, rules.policy) for record in assumed.get(target.lock_file.path, ())]
    approvals = replace(rules.approvals, records=(*rules.approvals.records, *records))
    rules = replace(rules, approvals=approvals, approvals_on_disk=rules.editable_approvals)
    return replace(target, context=replace(target.context, rules=rules))


def _assume_signature(record: Approval, policy: Policy) -> Approval:
    """The file can be signed only after the write. Until then, `check` reports the missing signature."""
    required = {scheme for rule in policy.requirements_for(record.address) for scheme in rule.signatures}
    if schemes := required & DOCUMENT_SCHEMES:
        signature = ApprovalSignature(scheme=min(schemes), signer="", owner="", serial=0, rules=())
        return replace(record, signature=signature)
    return record
