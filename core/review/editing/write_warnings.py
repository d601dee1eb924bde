"""Warn about the consequences of an edit before it is written to a lock file.

There are no separate rules for edits. The entry is evaluated before and after the edit with the rules of `check`, and
whatever gets worse becomes a warning:

- `_check_edit` compares the edited entry with the one on disk.
- `_check_against_head` predicts `check --base HEAD`, which is how CI will see the commit.

A warning never prevents a write. One that `removes_protection` makes the TUI ask for a separate confirmation.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from enum import StrEnum
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import OtherSignature
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.kinds import ChangeContext
from lockwarden.core.review.changes.model import BaseSide, EntryChange
from lockwarden.core.review.changes.protection_rules import find_removed_protection
from lockwarden.core.review.coverage.matrix import CoverageMatrix, collect_release_platforms
from lockwarden.core.review.editing.install_regressions import describe_install_regressions
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.hints.planner import plan_cells
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import NOT_A_PACKAGE, HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.values import Hash, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count

_HEAD_FAILS: Final = "a check against HEAD would fail"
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


class _Edit(Struct, frozen=True):
    provider: ProviderReview
    """The review of the entry on disk."""
    after: LockedProvider
    """The entry that would be written."""

    @property
    def removes_all_hashes(self) -> bool:
        """Whether the entry would lose its last `h1` or `zh`."""
        return self.provider.entry.protects and not self.after.protects

    def warn(self, consequence: Consequence, text: str) -> WriteWarning:
        return WriteWarning(consequence=consequence, provider=self.provider.address, text=text)


def collect_write_warnings(review: Review, shared: BatchEvaluator | None = None) -> tuple[WriteWarning, ...]:
    """Return warnings for the pending decisions, by severity. Among equals, those about an edit come first."""
    edits = [
        _Edit(provider, apply_decisions(review, provider))
        for provider in review.providers
        if review.compute_change(provider) is not None
    ]
    return _build_warnings(review, edits, shared)


def collect_revert_warnings(review: Review, entries: Iterable[LockedProvider]) -> tuple[WriteWarning, ...]:
    """Return warnings for restoring `entries` when the last write is undone, worst first.

    These need no separate confirmation: the user is reverting their own edit to an already reviewed state, and needless
    prompts train users to dismiss the important ones.
    """
    entries_by_release = {(entry.address, entry.version): entry for entry in entries}
    edits = []
    for provider in review.providers:
        # The audit covers only the locked version, so an entry of another version cannot be evaluated.
        restored = entries_by_release.get((provider.address, provider.entry.version))
        if restored is not None and restored.hash_set != provider.entry.hash_set:
            edits.append(_Edit(provider, restored))
    return _build_warnings(review, edits, None)


def list_unprotected_providers(warnings: tuple[WriteWarning, ...]) -> tuple[ProviderAddress, ...]:
    """Return the providers whose edit needs a separate confirmation."""
    return tuple(dict.fromkeys(warning.provider for warning in warnings if warning.removes_protection))


def _build_warnings(review: Review, edits: Sequence[_Edit], shared: BatchEvaluator | None) -> tuple[WriteWarning, ...]:
    warnings: list[WriteWarning] = []
    for edit in edits:
        warnings += _check_edit(review, edit, shared)

    # The whole file gets committed, so the entries without an edit must pass too.
    # They come last, so that their errors do not push the effect of an edit off the screen.
    edited = {edit.provider.address for edit in edits}
    unchanged = (_Edit(provider, provider.entry) for provider in review.providers if provider.address not in edited)
    for edit in (*edits, *unchanged):
        warnings += _check_against_head(review, edit, shared)

    worst_first = list(Consequence)
    return tuple(sorted(warnings, key=lambda warning: worst_first.index(warning.consequence)))


def _check_edit(review: Review, edit: _Edit, shared: BatchEvaluator | None) -> Iterator[WriteWarning]:
    """Yield what the edit makes worse, compared with the entry on disk."""
    provider, audit = edit.provider, edit.provider.audit

    # 1. Without any hash, `init` stops verifying the provider. No audit is needed to know this.
    if edit.removes_all_hashes:
        yield edit.warn(Consequence.NO_PROTECTION, "no h1 or zh hash would remain, so `init` would accept any package")

    # 2. Every other check needs the audit. Silence would suggest that the edit is harmless.
    if audit is None:
        yield edit.warn(Consequence.NOT_AUDITED, "the audit has not finished, so the effect of this change is unknown")
        return

    # 3. The clients never check a non-GPG signature, so this is the user's only chance to see its signer.
    change = review.compute_change(provider)
    if change is not None:
        for message in describe_signed_additions(provider, change.add):
            yield edit.warn(Consequence.SIGNED_OTHERWISE, message)

    # 4. If only unverified hashes remain, the entry looks protected but admits only packages of unknown origin.
    old = review.evaluate_entry(provider, provider.entry, shared)
    new = review.evaluate_entry(provider, edit.after, shared)
    remaining = _list_package_rows(new)
    loses_last_accepted_hash = _has_accepted_hash(old) and not _has_accepted_hash(new)
    if edit.after.protects and remaining and loses_last_accepted_hash:
        hashes = format_count(len(remaining), "unverified hash", "unverified hashes")
        yield edit.warn(Consequence.ONLY_UNVERIFIED, f"only {hashes} would remain")

    # 5. A removed hash may be the one that a colleague's platform needs.
    coverage_before = build_audit_matrix(review, audit, provider.entry)
    coverage_after = build_audit_matrix(review, audit, edit.after)
    for message in describe_install_regressions(coverage_before, coverage_after):
        yield edit.warn(Consequence.INIT_FAILS, message)

    # 6. Report the rules that the edit breaks, without repeating step 1.
    if not edit.removes_all_hashes:
        for message in _find_lost_schemes(review, provider.entry, edit.after):
            yield edit.warn(Consequence.RULE_BROKEN, message)
    for problem in _find_new_problems(old, new):
        repeats_step_1 = edit.removes_all_hashes and problem.code in _REDUNDANT_CODES
        if not repeats_step_1:
            yield edit.warn(Consequence.RULE_BROKEN, problem.message)


def _list_package_rows(provider: ProviderReview) -> list[HashRow]:
    """Return the locked rows except manifests and similar files, which are signed but match no package."""
    return [row for row in provider.rows if row.locked and row.label != NOT_A_PACKAGE]


def _has_accepted_hash(provider: ProviderReview) -> bool:
    """Return whether any locked package hash is confirmed or approved."""
    for row in _list_package_rows(provider):
        is_approved = row.verdict.is_finding and not row.is_blocking
        if row.verdict is Verdict.CONFIRMED or is_approved:
            return True
    return False


def _find_lost_schemes(review: Review, before: LockedProvider, after: LockedProvider) -> Iterator[str]:
    """Yield a message if the edit removes every hash of one scheme, such as all `zh` hashes.

    `check` finds this by comparing with a Git revision. If no revision locks this version, the file on disk is used.
    """
    revisions = list(review.context.sides)
    if review.context.committed is not None:
        revisions += review.context.committed.sides
    for revision in revisions:
        entry = revision.get_entry(before.address)
        if entry is not None and entry.version == before.version:
            return  # The comparison with that revision reports the loss.

    on_disk = ChangeContext(side=BaseSide(name="", commit="", lock_file=review.lock_file), evidence=None)
    for change in find_removed_protection(before, after, EntryChange(before=before, after=after), on_disk):
        yield change.message


def _find_new_problems(old: ProviderReview, new: ProviderReview) -> Iterator[Problem]:
    """Yield the problems that the edit introduces and that keep a check from passing."""
    existing = {(problem.code, problem.subject) for problem in old.problems}
    for problem in new.problems:
        # An unchecked platform is only a warning, but it makes the check incomplete.
        prevents_passing = problem.severity is Severity.ERROR or problem.code is ProblemCode.PLATFORM_UNCHECKED
        is_new = (problem.code, problem.subject) not in existing
        if prevents_passing and is_new:
            yield problem


def _check_against_head(review: Review, edit: _Edit, shared: BatchEvaluator | None) -> Iterator[WriteWarning]:
    """Yield the reasons for `check --base HEAD` to reject the entry, except those that `_check_edit` reports."""
    provider, committed = edit.provider, review.context.committed
    if committed is None or provider.audit is None:
        return
    if edit.removes_all_hashes:
        return  # The NO_PROTECTION warning is the worst one, and more would distract from it.

    # The review uses the working tree's policy and approvals. CI uses the committed ones.
    review_at_head = replace(review, context=committed.with_audits_from(review.context))
    at_head = review_at_head.evaluate_entry(provider, edit.after, shared)
    in_review = review.evaluate_entry(provider, edit.after, shared)
    errors_at_head, errors_in_review = _index_errors(at_head), _index_errors(in_review)

    # 1. Errors that the review does not show.
    for key, problem in errors_at_head.items():
        if key not in errors_in_review:
            yield edit.warn(Consequence.FAILS_AGAINST_HEAD, f"{_HEAD_FAILS}: {problem.message}")

    # 2. Hashes that block only at HEAD. A change cannot approve its own hashes.
    blocking_at_head = {row.hash for row in at_head.rows if row.is_blocking}
    blocking_in_review = {row.hash for row in in_review.rows if row.is_blocking}
    if hidden := blocking_at_head - blocking_in_review:
        hashes = format_count(len(hidden), "hash", "hashes")
        text = f"{_HEAD_FAILS}: only uncommitted changes to the policy or approvals allow {hashes}"
        yield edit.warn(Consequence.FAILS_AGAINST_HEAD, text)

    # 3. Errors that the entry already has and that the edit does not fix.
    unfixed = errors_at_head.keys() & errors_in_review.keys() & _index_errors(provider).keys()
    if codes := sorted({code for code, _ in unfixed}):
        noun = "error code" if len(codes) == 1 else "error codes"
        names = ", ".join(f"`{code}`" for code in codes)
        yield edit.warn(Consequence.STILL_FAILS, f"the check would still fail with {noun} {names}")


def _index_errors(provider: ProviderReview) -> dict[tuple[ProblemCode, str], Problem]:
    """Return the errors by code and subject, which identify a problem across evaluations."""
    errors = (problem for problem in provider.problems if problem.severity is Severity.ERROR)
    return {(problem.code, problem.subject): problem for problem in errors}


def describe_signed_additions(provider: ProviderReview, added: Collection[Hash]) -> Iterator[str]:
    """Yield one message per non-GPG signer of the added hashes, so that the user can check the key."""
    rows_by_signer: defaultdict[str, list[HashRow]] = defaultdict(list)
    for row in provider.rows:
        if row.hash in added:
            for signer in dict.fromkeys(_describe_signers(row)):
                rows_by_signer[signer].append(row)
    for signer, rows in rows_by_signer.items():
        message = f"{format_count(len(rows), 'hash', 'hashes')} signed by {signer}"
        if unknown_to_init := sum(row.policy_signer_only for row in rows):
            message += f" (`init` would not add {unknown_to_init} of these hashes)"
        yield message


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
    rows = tuple(plan_cells(cells, provider, review.context) for cells in matrix.rows)
    return replace(matrix, rows=rows, chain=plan_cells(matrix.chain, provider, review.context))


def build_audit_matrix(review: Review, audit: Audit, entry: LockedProvider) -> CoverageMatrix:
    """Return the coverage of `entry` for the requested platforms and all that a source lists."""
    platforms = collect_release_platforms(audit, review.platforms)
    return CoverageMatrix.from_audit(entry, audit, settings=review.settings, platforms=platforms)
