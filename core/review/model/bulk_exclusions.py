"""Exclude findings and providers with a changed signing key from bulk approval.

One keypress can approve a provider, file or range, so it must not include hashes that need individual review.
"""

from lockwarden.core.review.model.decisions import Decision
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict


def suggest_decision(verdict: Verdict, *, usable: bool, key_changed: bool) -> Decision | None:
    """Return the decision that a bulk approval would make, or None. Only usable `new` hashes are added."""
    return Decision.ADD if verdict is Verdict.NEW and usable and not key_changed else None


def find_range_exclusion(row: HashRow, decision: Decision, *, key_changed: bool) -> str:
    """Return why a hash is excluded from a decision on a range, or an empty string.

    Removing a hash or clearing its decision is always allowed, because it cannot help an attacker.
    """
    if row.is_blocking and decision is Decision.KEEP:
        return "hashes that fail the check must be reviewed one by one"
    if key_changed and decision in {Decision.KEEP, Decision.ADD}:
        return "the signing key changed, so hashes must be approved individually"
    if row.restriction is not None and decision is Decision.ADD and not row.locked:
        return (
            "not allowed by the policy"
            if row.violates_policy
            else "unconfirmed hashes from a mirror must be added one by one"
        )
    return ""
