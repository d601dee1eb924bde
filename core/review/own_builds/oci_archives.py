"""Let the approval of an OCI mirror's package cover its `zh`.

OpenTofu installs such a package only if its `zh` is locked, and the publisher never signs that of another archive.
Any other source needs only the `h1`, so a `zh` that the signed checksums lack stays disowned there.
"""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedProvider


def admit_oci_archives(
    rows: Iterable[HashRow], entry: LockedProvider, audit: Audit, context: ReviewContext
) -> Iterator[HashRow]:
    """Change such a `zh` from disowned to unexplained. Like the package's `h1`, it then needs a valid approval."""
    for row in rows:
        if row.verdict is Verdict.DISOWNED and _is_approved_archive(row, entry, audit, context):
            yield replace(row, verdict=Verdict.UNEXPLAINED)
        else:
            yield row


def _is_approved_archive(row: HashRow, entry: LockedProvider, audit: Audit, context: ReviewContext) -> bool:
    queried = [result for result in audit.source_answers if result.source.kind.traits.is_content_addressed]
    if not queried and not context.policy.saves_oci_mirror(entry.address):
        return False

    # With an expired or proposed record, the hash still fails. Its hint then says to renew or to merge that record.
    approval = (
        context.find_approval(entry, row.hash, row.platforms)
        or context.find_proposed_approval(entry, row.hash, row.platforms)
        or context.find_expired_approval(entry, row.hash, row.platforms)
    )
    if approval is None:
        return False

    # If the verdict does not say that the hash is a mirror's package, the mirror must show it.
    is_served = any(package.zh == row.hash for result in queried for package in result.packages)
    return approval.verdict.is_of_mirror_archive or is_served
