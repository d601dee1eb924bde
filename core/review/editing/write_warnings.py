"""Warn about the consequences of pending decisions before they are written.

Each edited entry is evaluated with the normal rules, and every regression becomes a warning. Removing a provider's
protection needs a separate confirmation.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from enum import StrEnum
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.coverage.matrix import CoverageMatrix, collect_release_platforms
from lockwarden.core.coverage.outcomes import Coverage, CoverageOutcome, Installability
from lockwarden.core.evidence.observations import OtherSignature
from lockwarden.core.evidence.source_answers import Audit, Problem, format_source
from lockwarden.core.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.review.changes.kinds import ChangeContext
from lockwarden.core.review.changes.model import BaseSide, EntryChange
from lockwarden.core.review.changes.protection_rules import find_removed_protection
from lockwarden.core.review.lock_hints import correct_cell_hints
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import NOT_A_PACKAGE, HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, Platform, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.platforms import by_popularity

_HEAD_FAILS: Final = "a check against HEAD would fail"
_WORKS: Final = frozenset({Installability.WORKS, Installability.NEEDS_WRITING, Installability.ANYTHING})
_LIKELY: Final = frozenset({CoverageOutcome.ACCEPTED, CoverageOutcome.ACCEPTS_ANYTHING})
_REDUNDANT_CODES: Final = frozenset({ProblemCode.ACCEPTS_ANY_PACKAGE, ProblemCode.CHANGE_PROTECTION_REMOVED})
"""Problems that would repeat the NO_PROTECTION warning."""


class Consequence(StrEnum):
    """Effects of a write, worst first."""

    NO_PROTECTION = "no protection"
    ONLY_UNVERIFIED = "only unvouched"
    INIT_FAILS = "init fails"
    RULE_BROKEN = "rule broken"
    FAILS_AGAINST_HEAD = "fails against HEAD"
    STILL_FAILS = "still fails"
    """An error that the review already shows and the write does not fix."""
    NOT_AUDITED = "not audited"
    SIGNED_OTHERWISE = "signed otherwise"
    """Informational: shows who signed the added hashes."""


class WriteWarning(Struct, frozen=True, kw_only=True):
    consequence: Consequence
    provider: ProviderAddress
    text: str
    """Shown after the provider's name, without a full stop. May contain untrusted text."""

    @property
    def removes_protection(self) -> bool:
        """Whether the write needs a separate confirmation."""
        return self.consequence in {Consequence.NO_PROTECTION, Consequence.ONLY_UNVERIFIED}


def collect_write_warnings(review: Review) -> tuple[WriteWarning, ...]:
    """Return warnings for the pending decisions, by severity and then in file order."""
    changed = (provider for provider in review.providers if review.compute_change(provider) is not None)
    return _build_warnings(review, ((provider, apply_decisions(review, provider)) for provider in changed))


def collect_revert_warnings(review: Review, entries: Iterable[LockedProvider]) -> tuple[WriteWarning, ...]:
    """Return warnings for restoring `entries` when the last write is undone, worst first.

    These need no separate confirmation: the user is reverting their own edit to an already reviewed state, and needless
    prompts train users to dismiss the important ones.
    """
    before = {(entry.address, entry.version): entry for entry in entries}
    pairs = ((provider, before.get((provider.address, provider.entry.version))) for provider in review.providers)
    changed = (
        (provider, entry)
        for provider, entry in pairs
        if entry is not None and entry.hash_set != provider.entry.hash_set
    )
    return _build_warnings(review, changed)


def _build_warnings(
    review: Review, changed: Iterable[tuple[ProviderReview, LockedProvider]]
) -> tuple[WriteWarning, ...]:
    order = list(Consequence)
    edits = tuple(changed)
    warnings = [
        WriteWarning(consequence=consequence, provider=provider.address, text=text)
        for provider, after in edits
        for consequence, text in _check_edit(review, provider, after)
    ]
    entries = {provider.address: after for provider, after in edits}
    warnings += (
        WriteWarning(consequence=consequence, provider=provider.address, text=text)
        for provider in review.providers
        for consequence, text in _check_against_head(review, provider, entries.get(provider.address, provider.entry))
    )
    return tuple(sorted(warnings, key=lambda warning: order.index(warning.consequence)))


def list_unprotected_providers(warnings: tuple[WriteWarning, ...]) -> tuple[ProviderAddress, ...]:
    return tuple(dict.fromkeys(warning.provider for warning in warnings if warning.removes_protection))


def _check_edit(review: Review, provider: ProviderReview, after: LockedProvider) -> Iterator[tuple[Consequence, str]]:
    unprotected = provider.entry.protects and not after.protects
    if unprotected:
        yield Consequence.NO_PROTECTION, "no h1 or zh hash would remain, so `init` would accept any package"
    audit = provider.audit
    if audit is None:
        yield Consequence.NOT_AUDITED, "the audit has not finished, so the effect of this change is unknown"
        return
    change = review.compute_change(provider)
    for message in describe_signed_additions(provider, change.add if change is not None else ()):
        yield Consequence.SIGNED_OTHERWISE, message
    old, new = review.evaluate_entry(provider, provider.entry), review.evaluate_entry(provider, after)
    package_hashes = sum(1 for _ in _iter_package_rows(new))
    if after.protects and package_hashes and _count_accepted(old) and not _count_accepted(new):
        yield (
            Consequence.ONLY_UNVERIFIED,
            f"only {format_count(package_hashes, 'unverified hash', 'unverified hashes')} would remain",
        )
    yield from _find_install_regressions(
        build_audit_matrix(review, audit, provider.entry), build_audit_matrix(review, audit, after)
    )
    for message in () if unprotected else _find_lost_schemes(review, provider.entry, after):
        yield Consequence.RULE_BROKEN, message
    for problem in _find_new_problems(old, new):
        if not (unprotected and problem.code in _REDUNDANT_CODES):
            yield Consequence.RULE_BROKEN, problem.message


def _check_against_head(
    review: Review, provider: ProviderReview, after: LockedProvider
) -> Iterator[tuple[Consequence, str]]:
    """Yield the reasons for `check --base HEAD` to reject the entry, except those that `_check_edit` reports."""
    committed = review.context.committed
    if committed is None or provider.audit is None or (provider.entry.protects and not after.protects):
        return
    at_head = replace(review, context=committed.with_audits_from(review.context)).evaluate_entry(provider, after)
    current = review.evaluate_entry(provider, after)
    errors, shown = _index_errors(at_head), _index_errors(current)
    for key, problem in errors.items():
        if key not in shown:
            yield Consequence.FAILS_AGAINST_HEAD, f"{_HEAD_FAILS}: {problem.message}"
    blocking = {row.hash for row in current.rows if row.is_blocking}
    if count := sum(row.is_blocking and row.hash not in blocking for row in at_head.rows):
        hashes = format_count(count, "hash", "hashes")
        yield (
            Consequence.FAILS_AGAINST_HEAD,
            f"{_HEAD_FAILS}: only uncommitted changes to the policy or approvals allow {hashes}",
        )
    if codes := {code for code, _ in errors.keys() & shown.keys() & _index_errors(provider).keys()}:
        noun = "error code" if len(codes) == 1 else "error codes"
        names = ", ".join(f"`{code}`" for code in sorted(codes))
        yield Consequence.STILL_FAILS, f"the check would still fail with {noun} {names}"


def _index_errors(provider: ProviderReview) -> dict[tuple[ProblemCode, object], Problem]:
    errors = (problem for problem in provider.problems if problem.severity is Severity.ERROR)
    return {(problem.code, problem.subject): problem for problem in errors}


def _find_lost_schemes(review: Review, before: LockedProvider, after: LockedProvider) -> Iterator[str]:
    """Apply the rule for removed protection to the file on disk, if no revision locks this version."""
    context = review.context
    sides = (*context.sides, *(context.committed or context).sides)
    if any((entry := side.get_entry(before.address)) and entry.version == before.version for side in sides):
        return
    on_disk = ChangeContext(side=BaseSide(name="", commit="", lock_file=review.lock_file), evidence=None)
    for change in find_removed_protection(before, after, EntryChange(before=before, after=after), on_disk):
        yield change.message


def _count_accepted(provider: ProviderReview) -> int:
    """Count the locked package hashes that are confirmed or approved."""
    return sum(
        row.verdict is Verdict.CONFIRMED or (row.verdict.is_finding and not row.is_blocking)
        for row in _iter_package_rows(provider)
    )


def _iter_package_rows(provider: ProviderReview) -> Iterator[HashRow]:
    """Yield the locked rows except manifests and similar files, which are signed but match no package."""
    return (row for row in provider.rows if row.locked and row.label != NOT_A_PACKAGE)


def _find_new_problems(old: ProviderReview, new: ProviderReview) -> Iterator[Problem]:
    """Yield the errors and unchecked requirements that the edit introduces."""
    existing = {(problem.code, problem.subject) for problem in old.problems}
    for problem in new.problems:
        blocking = problem.severity is Severity.ERROR or problem.code is ProblemCode.PLATFORM_UNCHECKED
        if blocking and (problem.code, problem.subject) not in existing:
            yield problem


def _find_install_regressions(before: CoverageMatrix, after: CoverageMatrix) -> Iterator[tuple[Consequence, str]]:
    """Yield the platforms on which `init` would certainly, or probably, start to fail."""
    certain: dict[Platform, list[str]] = {}
    likely: dict[Platform, list[str]] = {}
    chains = {verdict.platform: verdict.installability for verdict in after.chain}
    for old in before.chain:
        if old.installability in _WORKS and chains[old.platform] is Installability.FAILS:
            certain[old.platform] = []
    for key, cell in after.cells.items():
        # Use individual sources only if the combined result of the installation methods is unknown.
        if chains.get(cell.platform, Installability.OPEN) is Installability.OPEN and _is_expected_to_work(
            before.cells[key]
        ):
            if cell.installability is Installability.FAILS:
                certain.setdefault(cell.platform, []).append(cell.source)
            elif cell.installability is Installability.OPEN and cell.expected not in _LIKELY:
                likely.setdefault(cell.platform, []).append(cell.source)
    if certain:
        yield Consequence.INIT_FAILS, f"`init` would start to fail on {_format_targets(certain)}"
    if likely:
        message = (
            f"`init` may fail on {_format_targets(likely)}: the lock file would have none of the hashes "
            "published for the package"
        )
        yield Consequence.INIT_FAILS, message


def _is_expected_to_work(cell: Coverage) -> bool:
    return cell.installability in _WORKS or (cell.installability is Installability.OPEN and cell.expected in _LIKELY)


def _format_targets(sources_by_platform: Mapping[Platform, list[str]]) -> str:
    """Format platforms grouped by their sources. An empty source list means the whole chain."""
    by_sources: dict[tuple[str, ...], list[str]] = {}
    for platform in sorted(sources_by_platform, key=by_popularity):
        by_sources.setdefault(tuple(sources_by_platform[platform]), []).append(str(platform))
    return "; ".join(
        f"{', '.join(platforms)} from {' and '.join(map(format_source, sources))}" if sources else ", ".join(platforms)
        for sources, platforms in by_sources.items()
    )


def describe_signed_additions(provider: ProviderReview, added: Collection[Hash]) -> Iterator[str]:
    """Yield one message per non-GPG signer of the added hashes, so that the user can check the key."""
    signed: defaultdict[str, list[HashRow]] = defaultdict(list)
    for row in provider.rows:
        for signer in dict.fromkeys(_describe_signers(row)) if row.hash in added else ():
            signed[signer].append(row)
    for signer, rows in signed.items():
        extra = sum(row.policy_signer_only for row in rows)
        suffix = f" (`init` would not add {extra} of these hashes)" if extra else ""
        yield f"{format_count(len(rows), 'hash', 'hashes')} signed by {signer}{suffix}"


def _describe_signers(row: HashRow) -> Iterator[str]:
    for observation in row.observations:
        if isinstance(observation, OtherSignature) and observation.vouches:
            signature = observation.signature
            yield f"{signature.signer.label} ({signature.scheme}), trusted by {signature.rule}"


def apply_decisions(review: Review, provider: ProviderReview) -> LockedProvider:
    """Return the edited entry, or the same object if nothing changes. Added hashes get the entry's line."""
    change = review.compute_change(provider)
    if change is None:
        return provider.entry
    retained = tuple(hash_ for hash_ in provider.entry.hashes if hash_.hash not in change.drop)
    added = tuple(LockedHash(hash=hash_, line=provider.entry.line) for hash_ in sorted(change.add))
    return replace(provider.entry, hashes=(*retained, *added))


def build_provider_matrix(review: Review, provider: ProviderReview, entry: LockedProvider) -> CoverageMatrix | None:
    """Return the coverage of `entry`, or None until the provider's audit finishes."""
    if provider.audit is None:
        return None
    matrix = build_audit_matrix(review, provider.audit, entry)
    rows = tuple(correct_cell_hints(cells, provider.rows) for cells in matrix.rows)
    return replace(matrix, rows=rows, chain=correct_cell_hints(matrix.chain, provider.rows))


def build_audit_matrix(review: Review, audit: Audit, entry: LockedProvider) -> CoverageMatrix:
    """Return the coverage of `entry` for the requested platforms and all that a source lists."""
    platforms = collect_release_platforms(audit, review.platforms)
    return CoverageMatrix.from_audit(entry, audit, settings=review.settings, platforms=platforms)
