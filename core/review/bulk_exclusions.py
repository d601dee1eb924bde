"""Exclude findings and providers with a changed signing key from bulk approval.

One keypress can approve a provider, file or range, so it must not include hashes that need individual review.
"""

from __future__ import annotations

from lockwarden.core.review.decisions import Decision
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict


def suggestion(verdict: Verdict, *, usable: bool, alarmed: bool) -> Decision | None:
    """Return the decision that a bulk approval would make, or None. Only usable `new` hashes are added."""
    return Decision.ADD if verdict is Verdict.NEW and usable and not alarmed else None


def refusal_in_range(row: HashRow, chosen: Decision, *, alarmed: bool) -> str:
    """Return why a hash is excluded from a decision on a range, or an empty string.

    Removing a hash or clearing its decision is always allowed, because it cannot help an attacker.
    """
    if row.objects and chosen is Decision.KEEP:
        return "findings must be kept individually"
    if alarmed and chosen in {Decision.KEEP, Decision.ADD}:
        return "the signing key changed, so hashes must be approved individually"
    if row.restriction is not None and chosen is Decision.ADD and not row.locked:
        return "not allowed by the policy" if row.violates_policy else "unmatched mirror package, add hashes one by one"
    return ""
