"""Recognise a release that will probably fail, from its metadata alone. This only orders the downloads."""

from collections.abc import Mapping

from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.values import Hash, Platform, Severity
from lockwarden.core.values.hashes import H1, ZH


def is_suspicious(locked: frozenset[Hash], result: SourceResult, claims: Mapping[Platform, frozenset[Hash]]) -> bool:
    """Return whether a source reports an error, or lists every hash of a scheme but not a locked one."""
    if any(problem.severity is Severity.ERROR for problem in result.problems):
        return True

    locked_zh = {hash_ for hash_ in locked if hash_.scheme == ZH}
    complete_lists = (hash_list for hash_list in result.lists if hash_list.scheme == ZH and hash_list.complete)
    if any(not locked_zh <= hash_list.hashes for hash_list in complete_lists):
        return True

    # OpenTofu's registry and most mirrors list an unsigned `h1` for each package.
    claimed_h1 = {hash_ for hashes in claims.values() for hash_ in hashes if hash_.scheme == H1}
    return bool(claimed_h1) and any(hash_.scheme == H1 and hash_ not in claimed_h1 for hash_ in locked)
