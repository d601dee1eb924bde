"""The rules of `approve`, which reviews local archives instead of a mirror's packages."""

from collections.abc import Collection, Iterable
from datetime import date

from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.trust.approvals.approver_verdicts import VerdictKind
from lockwarden.core.trust.approvals.model import Approval, Approvals
from lockwarden.core.values import Client, ProviderAddress
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.hashes import ZH


def may_query_origin(
    address: ProviderAddress, lock_files: Iterable[LockFile], sources: Collection[SourceKind], context: ReviewContext
) -> bool:
    """Return whether a comparison is sure not to reveal an in-house provider's name to a public registry.

    `sources` are those that a check would query for the provider.
    """
    # 1. The comparison queries no public registry.
    if address.hostname.ascii not in DEFAULT_REGISTRIES or context.policy.find_in_house_rule(address) is not None:
        return True

    # 2. Every check sends the name anyway.
    if SourceKind.DIRECT in sources:
        return True

    # 3. An earlier review has found the publisher's package.
    records = [record for record in context.approvals.records if record.address == address]
    if any(record.verdict.kind in {VerdictKind.DIFFERENT, VerdictKind.REPACKAGED} for record in records):
        return True

    # 4. Terraform records a `zh` only from a registry. OpenTofu records a mirror's too.
    entries = (lock_file.entry(address) for lock_file in lock_files if lock_file.client is Client.TERRAFORM)
    return any(hash_.scheme == ZH for entry in entries if entry is not None for hash_ in entry.hash_set)


def find_refusal(package: MirrorPackage) -> str:
    """Return why the archive can never be approved, or an empty string. An outage at the origin is no such reason."""
    is_broken = package.on_mirror is None or package.on_mirror.h1_directory is None
    if is_broken or package.status is MirrorStatus.REJECTED:
        return package.detail
    return package.denial


def find_record(new: Approval, approvals: Approvals, today: date) -> Approval | None:
    """Return the record that makes a new one pointless. One is renewed if it expires soon, or before a named date."""
    for old in reversed(approvals.list_for(new.address, new.version)):
        covers_archive = old.platform == new.platform and new.hashes <= old.hashes and old.is_valid_on(today)
        may_be_extended = new.until is not None or old.is_due_for_renewal(today)
        would_be_renewed = may_be_extended and new.expires_on > old.expires_on
        if covers_archive and not would_be_renewed:
            return old
    return None
