"""Trace an h1 hash to the signed archive that it was computed from."""

from collections.abc import Iterable

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.hashes import H1


def find_archive_signers(row: HashRow, rows: Iterable[HashRow]) -> tuple[str, ...]:
    """Return the signers of an h1's archive, given all rows of its provider. An h1 that is only listed has none."""
    # A pin of another key refuses the observations. The dispositions still say what was computed, and who signed it.
    if row.hash.scheme != H1 or row.verdict is Verdict.UNCHECKED or not row.disposition.verified_locally:
        return ()
    archives = {observation.package_zh for observation in row.observations if isinstance(observation, ComputedLocally)}
    dispositions = [
        archive.disposition for archive in rows if archive.hash in archives and archive.disposition.verified_locally
    ]
    key_ids = {key_id for disposition in dispositions for key_id in disposition.signed_by_gpg_key_ids}
    return tuple(sorted(key_ids))
