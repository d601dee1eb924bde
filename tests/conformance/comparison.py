"""Compare a review with the recorded result of Terraform or OpenTofu."""

from collections.abc import Iterable, Mapping, Sequence

from conformance.deviations import Aspect
from conformance.recordings import Result

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.rules import Verdict


def installable(review: ProviderReview) -> bool:
    """Return whether the audit predicts that `init` can install a package from any source."""
    assert review.audit is not None
    packages = [package for result in review.audit.source_answers for package in result.packages]
    return any(package.outcome is Outcome.ANSWERED and not package.client_refusal for package in packages)


def differences(
    review: ProviderReview, written: Sequence[str], result: Result, names: Mapping[str, str]
) -> dict[Aspect, str]:
    """Return how the review and the hashes it would write differ from the client's result."""
    assert review.audit is not None
    diffs: dict[Aspect, str] = {}
    if hashes := hash_difference(written, result.hashes, names):
        diffs[Aspect.HASHES] = hashes
    if installable(review) != result.succeeded:
        diffs[Aspect.REFUSAL] = "installed" if installable(review) else "refused"
    if not result.succeeded:
        return diffs
    if review.audit.summary != result.summary:
        diffs[Aspect.SUMMARY] = str(review.audit.summary)
    ids = {key_id for disposition in review.audit.dispositions.values() for key_id in disposition.signed_by_gpg_key_ids}
    if ", ".join(sorted(ids)) != result.key_id:
        diffs[Aspect.KEYS] = ", ".join(sorted(ids))
    return diffs


def hash_difference(ours: Sequence[str], theirs: Sequence[str], names: Mapping[str, str]) -> str:
    """Describe how two hash lists differ in content or order. Empty if they are equal."""
    parts = []
    if extra := set(ours) - set(theirs):
        parts.append(f"more: {_format_hashes(extra, names)}")
    if missing := set(theirs) - set(ours):
        parts.append(f"fewer: {_format_hashes(missing, names)}")
    if not parts and list(ours) != list(theirs):
        parts.append("in another order")
    return "; ".join(parts)


def verdict_difference(review: ProviderReview, result: Result, names: Mapping[str, str]) -> str:
    """List locked hashes that are unconfirmed although the client succeeded, or confirmed although it failed."""
    wrong = {
        row.hash.text: row.verdict.value
        for row in review.rows
        if row.locked and (row.verdict is Verdict.CONFIRMED) != result.succeeded
    }
    return ", ".join(sorted(f"{names.get(hash_, hash_)} {verdict}" for hash_, verdict in wrong.items()))


def _format_hashes(hashes: Iterable[str], names: Mapping[str, str]) -> str:
    return ", ".join(sorted(names.get(hash_, hash_) for hash_ in hashes))
