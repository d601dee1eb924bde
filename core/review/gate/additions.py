"""The gate's rules for each hash that a write adds."""

from collections.abc import Iterator
from collections.abc import Set as AbstractSet
from typing import Final

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.gate.model import Addition, Merge, Refusal, RefusalKind, Repair, Ruling
from lockwarden.core.review.gate.old_entries import find_explained_hashes
from lockwarden.core.review.gate.responses import has_missing_response, is_at_origin
from lockwarden.core.review.gate.signers import check_same_signer
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_rules import find_suspect_hashes
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.manifests import is_manifest_hash
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.core.values.remedies import REPLACEMENT_HINT

_MAX_NAMED_PLATFORMS: Final = 3


def find_withheld_hashes(proposal: Addition | Merge | Repair) -> dict[Hash, Refusal]:
    """Return the proposed hashes that must not be added, each with the reason."""
    if isinstance(proposal, Merge):
        return dict(_check_merged_hashes(proposal))
    if isinstance(proposal, Repair):
        return dict(_check_new_hashes(proposal, proposal.draft, has_consent=False))
    return dict(_check_new_hashes(proposal, proposal.current, has_consent=proposal.accepts_unmatched_mirror))


def _check_new_hashes(
    proposal: Addition | Repair, old: ProviderReview, *, has_consent: bool
) -> Iterator[tuple[Hash, Refusal]]:
    added = proposal.entry.hash_set - old.entry.hash_set
    replacements = find_possible_replacements(old, proposal.rules)
    for row in old.rows:
        # The user has vouched for the mirror's packages. That overrides neither the policy nor the origin registry.
        if row.hash not in added or (has_consent and row.needs_consent):
            continue
        if refusal := _explain_restriction(row) or replacements.get(row.hash):
            yield row.hash, refusal
        elif row.needs_download and has_missing_response(old):
            # A registry's `h1` is not signed. Withholding the package must not be a way to get a false one locked.
            message = "the package was not downloaded, so its h1 is not verified"
            yield row.hash, Refusal(message, "try again when the package is available", RefusalKind.INCOMPLETE)


def _check_merged_hashes(merge: Merge) -> Iterator[tuple[Hash, Refusal]]:
    """A hash that only some sides have is an addition to the others."""
    added = merge.entry.hash_set
    if len(merge.sides) > 1:
        added -= frozenset.intersection(*(side.entry.hash_set for side in merge.sides))
    same_release = [side for side in merge.sides if side.entry.version == merge.entry.version]
    approved = {row.hash for side in same_release for row in side.rows if row.approval is not None}

    for side in same_release:
        replacements = find_possible_replacements(side, merge.rules, explained=find_explained_hashes(merge))
        for row in side.rows:
            is_approved_on_other_side = row.hash in approved and not row.locked
            if row.hash not in added or is_approved_on_other_side:
                continue
            if refusal := _explain_restriction(row) or replacements.get(row.hash):
                yield row.hash, refusal


def _explain_restriction(row: HashRow) -> Refusal | None:
    if row.restriction is None:
        return None
    return Refusal(row.restriction.reason, row.restriction.hint)


def find_possible_replacements(
    old: ProviderReview, rules: ReviewContext, explained: AbstractSet[Hash] = frozenset()
) -> dict[Hash, Refusal]:
    """Return the hashes that the entry lacks and whose package may have replaced a locked one.

    `explained` has the locked hashes that are known not to be those of a replaced package.
    """
    doubt = _find_doubt(old, rules, explained)
    if doubt is None or old.audit is None:
        return {}

    # Another hash of a package that is already locked lets `init` install nothing new.
    harmless = set(old.entry.hash_set)
    for result in old.audit.source_answers:
        for package in result.packages:
            if package.hashes & old.entry.hash_set:
                harmless |= package.hashes

    replacements = {}
    for row in old.rows:
        is_approved = rules.find_approval(old.entry, row.hash, row.platforms) is not None
        if row.hash not in harmless and not is_manifest_hash(row.hash) and not is_approved:
            replacements[row.hash] = doubt
    return replacements


def _find_doubt(old: ProviderReview, rules: ReviewContext, explained: AbstractSet[Hash]) -> Refusal | None:
    """Return why a package that no locked hash matches may be more than a new platform."""
    version = old.entry.version

    # 1. A bad hash names no platform, so any other package may be its replacement.
    if find_suspect_hashes(old) - explained:
        message = f"a locked hash matches no published package, so version {version} may have been replaced"
        return Refusal(message, REPLACEMENT_HINT, RefusalKind.REPLACED)

    # 2. An unchecked hash may be a bad one, so an outage must not lift rule 1. A mirror that merely lacks some
    #    platforms also leaves hashes unchecked. `addition_rules.py` restricts its packages.
    unchecked = {row.hash for row in old.rows if row.verdict is Verdict.UNCHECKED and not row.is_accepted}
    is_unchecked = any(hash_.usable for hash_ in unchecked - explained)
    if is_unchecked and (is_at_origin(old) or has_missing_response(old)):
        message = f"a locked hash could not be checked, so another package of version {version} may have replaced it"
        return Refusal(message, "try again when every locked hash can be checked", RefusalKind.INCOMPLETE)

    # 3. Whoever signed the release again may have added the package.
    return next(check_same_signer(old, rules), None)


def report_withheld_hashes(ruling: Ruling, provider: ProviderReview) -> Iterator[Problem]:
    """Yield one warning for each reason."""
    for refusal in dict.fromkeys(ruling.withheld.values()):
        rows = [row for row in provider.rows if ruling.withheld.get(row.hash) == refusal]
        subject = format_count(len(rows), "hash", "hashes")
        if platforms := sorted({str(platform) for row in rows for platform in row.platforms}):
            subject += f" for {summarize_names(platforms, _MAX_NAMED_PLATFORMS)}"
        yield Problem(
            code=ProblemCode.HASHES_WITHHELD,
            severity=Severity.WARNING,
            message=f"did not add {subject}: {refusal.message}",
            hint=refusal.hint,
        )
