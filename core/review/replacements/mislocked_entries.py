"""Tell an entry that was locked wrongly from one whose release was replaced. Only hints depend on this.

A damaged plugin cache, or hashes that were copied from the other registry, look just like a replacement. The
difference shows only at the base, where another root may lock the release as it is published today.
"""

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.repairs.repair_rules import find_suspect_hashes, was_published
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.remedies import LockAgain


def suggest_locking_again(provider: ProviderReview, context: ReviewContext, committed: LockFile | None = None) -> str:
    """Return a hint only if locking the entry again would erase no evidence of a replaced package.

    A write may have no base to compare with, so it passes the `committed` lock file.
    """
    entry, audit, base_locks = provider.entry, provider.audit, context.change.base_locks
    suspects = find_suspect_hashes(provider)
    if not suspects or base_locks is None or audit is None or audit.origin is None or not audit.origin.platforms:
        return ""

    # 1. A bad hash that the base has accepted, or that the registry once published, is such evidence.
    if suspects & context.change.find_accepted_hashes(entry) or was_published(provider, suspects, context):
        return ""

    # 2. A package that a source serves needs a review. Locking the entry again would drop it unseen.
    if any(row.observations for row in provider.rows if row.hash in suspects):
        return ""

    # 3. This root had the release without the bad hashes, so they may be the ones from before a replacement.
    earlier = [side.get_entry(entry.address) for side in context.sides]
    earlier.append(None if committed is None else committed.provider(entry.address))
    if any(old is not None and old.version == entry.version and not suspects <= old.hash_set for old in earlier):
        return ""

    # 4. One root must vouch for every platform. The bad hash could be that of any platform that it lacks.
    evidence = Evidence(audit)
    intact: list[str] = []
    for hashes, paths in base_locks.iter_entries(entry.address, entry.version):
        checksums = [hash_ for hash_ in hashes if hash_.scheme == ZH]
        platforms = {platform for hash_ in checksums for platform in evidence.get_platforms(hash_)}
        # The user may copy these hashes, so a bad one among them must not spread.
        if audit.origin.platforms <= platforms and all(map(evidence.confirms, checksums)):
            intact += paths
    return LockAgain(min(intact)).offer() if intact else ""
