"""Trace an h1 hash to the signed archive that it was computed from."""

from collections.abc import Iterable

from lockwarden.core.evidence.observations import ComputedLocally
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.hashes import H1


def find_archive_signers(row: HashRow, rows: Iterable[HashRow]) -> tuple[str, ...]:
    """Return the signers of an h1's archive, given all rows of its provider. An h1 that is only listed has none."""
    if row.hash.scheme != H1 or row.verdict.is_finding or row.verdict is Verdict.UNCHECKED:
        return ()
    archives = {
        observation.package_zh
        for observation in row.observations
        if isinstance(observation, ComputedLocally) and observation.vouches
    }
    dispositions = [
        archive.disposition for archive in rows if archive.hash in archives and not archive.verdict.is_finding
    ]
    key_ids = {key_id for disposition in dispositions for key_id in disposition.signed_by_gpg_key_ids}
    return tuple(sorted(key_ids))
