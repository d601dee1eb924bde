"""The review of a lock file: its audits, verdicts and the user's decisions."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Audit, Problem
from lockwarden.core.lockfile.model import LockedProvider, LockFile
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.review.changes.model import removed_entries
from lockwarden.core.review.context import NO_STANDARDS, Standards
from lockwarden.core.review.decisions import Decision, Decisions, HashKey, default_decision
from lockwarden.core.review.evaluation import review_provider
from lockwarden.core.review.exit_codes import ExitCode, code_for, worst
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.status import Answer
from lockwarden.core.review.verdicts.incomplete_codes import OPEN_CODES, OPEN_STANDARDS
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

if TYPE_CHECKING:
    from lockwarden.core.lockfile.edit import HashChange

_OPEN: Final = OPEN_CODES | OPEN_STANDARDS
"""Context problems that make the review incomplete."""


class Review(Struct, frozen=True, kw_only=True):
    """Immutable review state of one lock file."""

    lock_file: LockFile
    settings: ClientSettings
    platforms: frozenset[Platform]
    """The requested platforms. Others are inspected only to explain locked hashes."""
    providers: tuple[ProviderReview, ...]
    """In file order, followed by the entries that OpenTofu derives."""
    decisions: Decisions = msgspec.field(default_factory=Decisions)
    standards: Standards = NO_STANDARDS

    @classmethod
    def start(
        cls,
        lock_file: LockFile,
        *,
        settings: ClientSettings,
        platforms: Iterable[Platform],
        standards: Standards = NO_STANDARDS,
    ) -> Review:
        """Create a review in which every audit is pending."""
        requested = frozenset(platforms)
        pending = tuple(
            review_provider(entry, None, settings=settings, platforms=requested, standards=standards)
            for entry in lock_file.entries
        )
        return cls(lock_file=lock_file, settings=settings, platforms=requested, providers=pending, standards=standards)

    def with_audit(self, audit: Audit) -> Review:
        """Return a copy with one provider evaluated against its finished audit."""
        return replace(
            self,
            providers=tuple(
                self._judged(provider.entry, audit) if provider.address == audit.address else provider
                for provider in self.providers
            ),
        )

    def with_standards(self, standards: Standards) -> Review:
        """Return a copy with every provider re-evaluated in `context`."""
        updated = replace(self, standards=standards)
        return replace(
            updated, providers=tuple(updated._judged(provider.entry, provider.audit) for provider in self.providers)
        )

    def _judged(self, entry: LockedProvider, audit: Audit | None) -> ProviderReview:
        return review_provider(entry, audit, settings=self.settings, platforms=self.platforms, standards=self.standards)

    def with_decisions(self, decisions: Decisions) -> Review:
        return replace(self, decisions=decisions)

    def provider(self, address: ProviderAddress) -> ProviderReview:
        """Return a provider's review. Raises KeyError if it is not in the lock file."""
        for provider in self.providers:
            if provider.address == address:
                return provider
        raise KeyError(str(address))

    def decision(self, provider: ProviderReview, row: HashRow) -> Decision:
        """Return the user's decision for a row, or the default."""
        explicit = self.decisions.of(HashKey.of(provider.address, row.hash))
        return (
            explicit if explicit is not None and _fits(explicit, locked=row.locked) else default_decision(row.verdict)
        )

    def suggested(self, providers: Iterable[ProviderReview]) -> tuple[tuple[HashKey, Decision], ...]:
        """Return the decisions for a bulk approval. Findings and already decided hashes are excluded."""
        return tuple(
            (HashKey.of(provider.address, row.hash), suggested_decision)
            for provider in providers
            for row, suggested_decision in provider.suggested
            if self.decision(provider, row) is Decision.UNDECIDED
        )

    @property
    def changes(self) -> Mapping[ProviderAddress, HashChange]:
        """Pending edits by provider. Unchanged providers are omitted."""
        pairs = ((provider.address, self.change(provider)) for provider in self.providers)
        return MappingProxyType({address: change for address, change in pairs if change is not None})

    def change(self, provider: ProviderReview) -> HashChange | None:
        """Return the provider's pending edit, or None."""
        from lockwarden.core.lockfile.edit import HashChange

        by_decision = {decision: frozenset(self._decided(provider, decision)) for decision in Decision}
        add, drop = by_decision[Decision.ADD], by_decision[Decision.DROP]
        return HashChange(add=add, drop=drop) if add or drop else None

    def judged(self, provider: ProviderReview, entry: LockedProvider) -> ProviderReview:
        """Evaluate a different entry with the provider's audit and this review's context."""
        return self._judged(entry, provider.audit)

    def _decided(self, provider: ProviderReview, decision: Decision) -> Iterable[Hash]:
        return (row.hash for row in provider.rows if self.decision(provider, row) is decision)

    def next_lock_file(self, second_reader: SecondReader) -> bytes:
        """Return the lock file with the decisions applied. All other bytes are preserved."""
        from lockwarden.core.lockfile.edit import edited

        return edited(self.lock_file, self.changes, second_reader)

    @property
    def problems(self) -> tuple[Problem, ...]:
        """Problems with the policy, approvals and base."""
        proposed = self._proposed
        return self.standards.problems if proposed is None else (*self.standards.problems, proposed)

    @property
    def _proposed(self) -> Problem | None:
        """A note with the exit code under the proposed context, once all audits finish."""
        proposed_reviews = [provider.proposed for provider in self.providers]
        if self.standards.proposed is None or any(provider.waiting for provider in self.providers):
            return None
        code = _code_of(
            [provider for provider in proposed_reviews if provider is not None], self.standards.proposed.problems
        )
        actual = _code_of(self.providers, self.standards.problems)
        comparison = "as well" if code is actual else f"instead of {int(actual)}"
        return Problem(
            code=ProblemCode.PROPOSED_STANDARDS,
            severity=Severity.NOTE,
            message=f"with the policy and approvals proposed in this change, the exit code would be {int(code)} "
            f"{comparison}",
            hint="merge the policy and approval changes into the base branch for them to apply",
        )

    @property
    def removed(self) -> tuple[LockedProvider, ...]:
        """Entries removed since the base, except those that moved to another registry."""
        moved = {entry.address for side in self.standards.sides for entry in side.moved.values()}
        return tuple(
            provider
            for provider in removed_entries(self.lock_file, self.standards.sides)
            if provider.address not in moved
        )

    @property
    def changed(self) -> bool:
        """Whether the file was added, renamed or modified since the base. False without a base."""
        sides = self.standards.sides
        if any(side.lock_file is None or side.renamed_from for side in sides):
            return True
        return bool(sides) and (any(provider.changes for provider in self.providers) or bool(self.removed))

    @property
    def loudest(self) -> tuple[ProviderReview, Problem] | None:
        """The most important error and its provider. A changed signing key comes first."""
        for provider in sorted(self.providers, key=lambda review: (review.weight, review.address.sort_key)):
            for problem in provider.problems:
                if problem.severity is Severity.ERROR:
                    return provider, problem
        return None

    @property
    def counts(self) -> Mapping[Verdict, int]:
        """Number of hashes per verdict, excluding pending audits."""
        return Counter(row.verdict for provider in self.providers if not provider.waiting for row in provider.rows)

    @property
    def exit_code(self) -> ExitCode:
        return _code_of(self.providers, self.standards.problems)

    @property
    def answer(self) -> Answer:
        """The status, assuming that pending audits are still running."""
        return self.answer_while(running=True)

    def answer_while(self, *, running: bool) -> Answer:
        """Return the status. If audits are no longer `running`, pending providers make it INCOMPLETE."""
        if self.exit_code is ExitCode.FINDINGS:
            return Answer.FINDINGS
        if running and any(provider.waiting for provider in self.providers):
            return Answer.CHECKING
        return Answer.INCOMPLETE if self.exit_code is ExitCode.INCOMPLETE else Answer.GOOD


def _code_of(providers: Iterable[ProviderReview], problems: Iterable[Problem]) -> ExitCode:
    context_problems = tuple(problems)
    context_code = code_for(
        objected=any(problem.severity is Severity.ERROR for problem in context_problems),
        incomplete=any(problem.code in _OPEN for problem in context_problems),
    )
    return worst((context_code, *(provider.exit_code for provider in providers)))


def _fits(decision: Decision, *, locked: bool) -> bool:
    """Return whether a decision still applies. The file may have been written since it was made."""
    return decision is not Decision.ADD if locked else decision in {Decision.ADD, Decision.UNDECIDED}
