"""Report the modified packages in a root's `.terraform/providers`. Such a copy never confirms a hash."""

from collections.abc import Collection
from pathlib import PurePath

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import InstalledCopy
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone
from lockwarden.core.values import Action, ProblemCode, Severity
from lockwarden.core.values.hints import suggest_fix, suggests
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import RemoveHash


def report_installed_copies(provider: ProviderReview, providers_directories: Collection[str]) -> ProviderReview:
    """Add a warning for each modified copy of the provider in the root, and explain a hash that came from it."""
    audit = provider.audit
    if audit is None:
        return provider
    # All roots that lock a release share its audit.
    for copy in audit.installed_copies:
        if copy.providers_directory in providers_directories:
            provider = _report_copy(provider, copy)
    for directory, problem in audit.unstartable_copies:
        if directory in providers_directories:
            provider = replace(provider, problems=(*provider.problems, problem))
    return provider


def _report_copy(provider: ProviderReview, copy: InstalledCopy) -> ProviderReview:
    # The user has accepted this package, for example as their own build.
    row = next((row for row in provider.rows if row.locked and row.hash == copy.h1), None)
    is_accepted = row is not None and row.is_accepted
    if is_accepted:
        return provider

    consequence = "Commands fail with “Required plugins are not installed”, and `init` may lock the copy's hash"
    if row is not None:
        consequence = "The lock file has this copy's hash, and `init` adds it again as long as the copy exists"
    # Removing the hash must not let `init` install a package that the lock file now keeps out.
    served = (other for other in provider.rows if other.is_accepted or other.is_published)
    platforms = {str(platform) for other in served for platform in other.platforms}
    may_be_original = row is not None and PurePath(copy.path).name not in platforms
    hint = _suggest_reinstalling(copy, row)
    if may_be_original:
        hint = (
            "this copy may be the original of a package that the registry or mirror has replaced. Keep the copy and "
            f"its hash until you know. If you built or changed it yourself, delete {copy.path}. Then restore the "
            f"entry from Git or remove {copy.h1} from it, and run `init`"
        )
    problem = Problem(
        code=ProblemCode.INSTALLED_PROVIDER_MODIFIED,
        severity=Severity.WARNING,
        message=f"the copy in {copy.path} differs from the published package: {copy.difference}. {consequence}",
        hint=hint,
    )
    rows = provider.rows
    if not may_be_original:
        rows = tuple(_explain_hash(other, hint) if other is row else other for other in rows)
    return replace(provider, rows=rows, problems=(*provider.problems, problem))


def _suggest_reinstalling(copy: InstalledCopy, row: HashRow | None) -> str:
    delete = f"delete {copy.path}"
    if copy.link_target:
        delete += f" and, if it is in a plugin cache, its target {copy.link_target}"
    if row is None:
        return f"{delete}. Then run `init` to install the package again"
    if any(suggests(reason.text, Action.FIX) for reason in row.reasons):
        return f"{delete}. Then " + suggest_fix("remove the hash") + ", and run `init`"
    return f"{delete}. Then " + RemoveHash(str(row.hash)).offer() + " from the lock file, and run `init`"


def _explain_hash(row: HashRow, hint: str) -> HashRow:
    """Replace the other hints. Removing the hash alone would not last."""
    reasons = [reason for reason in row.reasons if reason.kind is not ReasonKind.HINT]
    advice = "this is the hash of a modified installed copy, so " + hint
    return replace(row, reasons=(*reasons, Reason(kind=ReasonKind.HINT, tone=Tone.ADVICE, text=advice)))
