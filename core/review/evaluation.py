"""Evaluate one lock file entry against its audit and every applicable policy."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from types import MappingProxyType
from typing import Final

from msgspec.structs import replace

from lockwarden.core.approvals.model import Approval
from lockwarden.core.evidence.selection import recorded
from lockwarden.core.evidence.source_answers import Audit, Problem
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.policy.default_host import find_default_host_misses
from lockwarden.core.review.addition_rules import report_withheld, restrict_rows
from lockwarden.core.review.changes.other_versions import LockedElsewhere, another_versions, settled
from lockwarden.core.review.changes.registry_moves import moved_problems
from lockwarden.core.review.changes.similar_names import foreign_letters
from lockwarden.core.review.combined_policies import strictest
from lockwarden.core.review.context import NO_STANDARDS, Standards, evidence_under
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.requirements import entry_problems, place_problems
from lockwarden.core.review.rows import first_lines, held_against, rows_of, waiting_rows
from lockwarden.core.review.verdicts.contradictions import contradictions
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

_LETTERS: Final = "check the spelling. Letters from other alphabets can look like ASCII letters"


def review_provider(
    entry: LockedProvider,
    audit: Audit | None,
    *,
    settings: ClientSettings,
    platforms: frozenset[Platform],
    standards: Standards = NO_STANDARDS,
) -> ProviderReview:
    """Evaluate an entry. If several policies apply, the strictest result wins.

    Without an audit, the locked hashes are listed as pending.
    """
    review = strictest(
        tuple(
            _judged(entry, audit, settings=settings, platforms=platforms, standards=policy_context)
            for policy_context in standards.each
        )
    )
    if standards.proposed is None:
        return review
    proposed = review_provider(entry, audit, settings=settings, platforms=platforms, standards=standards.proposed)
    return replace(review, proposed=proposed)


def _judged(
    entry: LockedProvider,
    audit: Audit | None,
    *,
    settings: ClientSettings,
    platforms: frozenset[Platform],
    standards: Standards,
) -> ProviderReview:
    locked = first_lines(entry)
    requirements = standards.policy.requirements_for(entry.address)
    static_problems = (
        *_about_the_entry(entry),
        *place_problems(entry.address, requirements),
        *find_default_host_misses(standards.policy, entry.address),
    )
    foreign = standards.of_another_version(entry)
    if audit is None:
        changes = standards.changes(entry, None)
        rows = waiting_rows(locked)
        problems = (*_other_versions(entry, foreign), *(change.problem for change in changes), *static_problems)
        key_changed = False
    else:
        applied_policy = standards.applied_policy(audit)
        audit = applied_policy.before_policy
        evidence = evidence_under(applied_policy, platforms)
        foreign = {hash_: record for hash_, record in foreign.items() if not evidence.confirms(hash_)}
        changes = standards.changes(entry, evidence)
        recordable = recorded(applied_policy.audit, settings=settings, platforms=platforms)
        rows = rows_of(locked, evidence, recordable, standards.removed(entry))
        foreign = settled(foreign, {row.hash for row in rows if row.verdict.is_finding})

        def find_approval(hash_: Hash) -> Approval | None:
            return standards.approval(entry, hash_, evidence.platforms_of(hash_))

        rows = tuple(restrict_rows(rows, entry, evidence, requirements, find_approval))
        violations = entry_problems(entry, evidence, requirements, approved=find_approval)
        source_problems = (problem for result in applied_policy.audit.source_answers for problem in result.problems)
        problems = (
            *applied_policy.problems,
            *_other_versions(entry, foreign),
            *(change.problem for change in changes),
            *static_problems,
            *violations,
            *audit.problems,
            *contradictions(evidence),
            *source_problems,
        )
        problems = report_withheld(problems, rows, entry, evidence)
        key_changed = applied_policy.alarmed
    rows = held_against(rows, entry, standards, foreign)
    counts = MappingProxyType(dict(Counter(row.verdict for row in rows)))
    return ProviderReview(
        entry=entry, audit=audit, rows=rows, problems=problems, counts=counts, changes=changes, alarmed=key_changed
    )


def _other_versions(entry: LockedProvider, foreign: Mapping[Hash, LockedElsewhere]) -> Iterator[Problem]:
    problem = another_versions(entry, foreign)
    if problem is not None:
        yield problem


def _about_the_entry(entry: LockedProvider) -> Iterator[Problem]:
    """Yield the problems that can be detected without querying a source."""
    host = entry.address.hostname
    if host.international:
        yield Problem(
            code=ProblemCode.INTERNATIONAL_HOST,
            severity=Severity.NOTE,
            message=f"the hostname {host.display} ({host.ascii}) contains non-ASCII letters: "
            f"{'; '.join(foreign_letters(host.display))}",
            hint=_LETTERS,
        )
    name = f"{entry.address.namespace}/{entry.address.type}"
    if foreign := foreign_letters(name):
        yield Problem(
            code=ProblemCode.INTERNATIONAL_NAME,
            severity=Severity.NOTE,
            message=f"the name {name} contains non-ASCII letters: {'; '.join(foreign)}",
            hint=_LETTERS,
        )
    yield from moved_problems(entry)
    if entry.moved_from is not None:
        return
    if not entry.protects:
        yield Problem(
            code=ProblemCode.ACCEPTS_ANY_PACKAGE,
            severity=Severity.ERROR,
            message=f"{entry.address} has no h1 or zh hash, so `init` will accept any package",
            hint="add the provider's hashes, or remove the entry if the provider is unused",
        )
    elif not any(hash_.usable for hash_ in entry.hash_set):
        yield Problem(
            code=ProblemCode.REFUSES_EVERY_ARCHIVE,
            severity=Severity.ERROR,
            message=f"{entry.address} has no valid hash, so `init` will reject every archive",
            hint=Hint(
                "remove the invalid hashes and run `lockwarden lock`",
                Action.REPLACE_HASHES,
            ),
        )
