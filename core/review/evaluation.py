"""Evaluate one lock file entry against its audit and every applicable policy."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from types import MappingProxyType
from typing import Final

from msgspec.structs import replace

from lockwarden.core.approvals.model import Approval
from lockwarden.core.evidence.selection import predict_recorded_hashes
from lockwarden.core.evidence.source_answers import Audit, Problem
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.policy.default_host import find_default_host_misses
from lockwarden.core.review.addition_rules import report_withheld, restrict_rows
from lockwarden.core.review.branch_advice import (
    advise_on_proposed_pins,
    advise_on_several_policies,
    advise_on_unseen_bans,
    keep_outdated_objections,
)
from lockwarden.core.review.changes.client_changes import reject_unsigned_additions
from lockwarden.core.review.changes.other_versions import (
    VersionHashes,
    report_other_version_hashes,
    resolve_ambiguous_hashes,
    select_reportable_hashes,
)
from lockwarden.core.review.changes.registry_moves import check_implicit_migration
from lockwarden.core.review.changes.similar_names import describe_non_ascii_letters
from lockwarden.core.review.checks.denials import (
    DENIAL_CODES,
    check_denied_release,
    check_denied_signers,
    check_enclosing_denials,
    remove_advice_to_pin,
)
from lockwarden.core.review.checks.install_rules import check_required_platforms
from lockwarden.core.review.checks.mirror_checks import (
    check_manifest_only,
    check_mirror_only,
    check_pinned_signers,
    check_registry_proxy,
)
from lockwarden.core.review.checks.official_signers import check_official_signer
from lockwarden.core.review.checks.release_age import check_release_age
from lockwarden.core.review.checks.requirements import check_allowed_address, check_entry_requirements
from lockwarden.core.review.combined_policies import merge_strictest
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext, build_evidence
from lockwarden.core.review.ignores import Ignores
from lockwarden.core.review.installed_copies import report_installed_copies
from lockwarden.core.review.other_releases import advise_on_release
from lockwarden.core.review.own_builds import advise_on_own_builds
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_rules import add_fix_hints
from lockwarden.core.review.rows import (
    annotate_rows,
    attribute_to_key_change,
    build_hash_rows,
    build_pending_rows,
    index_hash_lines,
)
from lockwarden.core.review.unmirrored_hashes import excuse_unmirrored_hashes
from lockwarden.core.review.verdicts.contradictions import find_contradictions
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.pending_checks import list_source_problems
from lockwarden.core.review.version_advice import advise_from_configuration
from lockwarden.core.values import Action, ClientSettings, Hash, Hint, Platform, ProblemCode, Severity

_HOMOGLYPH_HINT: Final = (
    "check the spelling of the provider address. Letters from other alphabets can look like ASCII letters"
)


def review_provider(
    entry: LockedProvider,
    audit: Audit | None,
    *,
    settings: ClientSettings,
    platforms: frozenset[Platform],
    context: ReviewContext = EMPTY_CONTEXT,
) -> ProviderReview:
    """Evaluate an entry. If several policies apply, the strictest result wins.

    Without an audit, the locked hashes are listed as pending.
    """
    evaluate = partial(_evaluate_with_policy, entry, audit, settings=settings, platforms=platforms)
    current = [layer for layer in context.per_policy if not layer.policy.superseded_on]
    outdated = [layer for layer in context.per_policy if layer.policy.superseded_on]
    if not current:  # The base has deleted its policy, so only the merge base's applies.
        current, outdated = outdated, []
    review = add_fix_hints(merge_strictest(tuple(evaluate(context=layer) for layer in current)))
    review = advise_on_several_policies(review, context.policy)
    for layer in outdated:
        objections = keep_outdated_objections(evaluate(context=layer), review, layer.policy.superseded_on)
        review = merge_strictest((review, objections))

    if context.proposed is None:
        return review
    proposed = review_provider(entry, audit, settings=settings, platforms=platforms, context=context.proposed)
    return replace(advise_on_proposed_pins(review, context.proposed.policy), proposed=proposed)


def adapt_to_root(provider: ProviderReview, context: ReviewContext) -> ProviderReview:
    """Add what depends on one root's directory and configuration. It changes no verdict, so roots share the rest."""
    provider = report_installed_copies(provider, context.installed_providers)
    provider = advise_on_release(advise_on_unseen_bans(provider, context), context)
    provider = advise_from_configuration(provider, context)
    return _mark_ignored(provider, context.ignores)


def _mark_ignored(provider: ProviderReview, ignores: Ignores) -> ProviderReview:
    if not ignores:
        return provider
    problems = []
    for problem in provider.problems:
        explains_exit_code = provider.incomplete and problem.cause is not None
        if explains_exit_code:
            problems.append(problem)
        else:
            problems.append(ignores.mark(problem, (provider.address,)))
    return replace(provider, problems=tuple(problems), ignores=ignores)


def _evaluate_with_policy(
    entry: LockedProvider,
    audit: Audit | None,
    *,
    settings: ClientSettings,
    platforms: frozenset[Platform],
    context: ReviewContext,
) -> ProviderReview:
    locked = index_hash_lines(entry)
    requirements = context.policy.requirements_for(entry.address)
    denials = tuple(
        check_denied_release(entry.address, entry.version, context.policy, has_state=not context.is_new_root)
    )
    static_problems = (
        *_check_entry(entry),
        *check_allowed_address(entry.address, requirements),
        *find_default_host_misses(context.policy, entry.address),
    )
    foreign = context.find_foreign_hashes(entry)
    if audit is None:
        changes = context.classify_changes(entry, None)
        rows = build_pending_rows(locked)
        problems = (
            *denials,
            *_check_other_versions(entry, foreign),
            *(change.problem for change in changes),
            *static_problems,
        )
        key_changed = False
    else:
        applied_policy = context.apply_policy_to(audit)
        audit = applied_policy.before_policy
        evidence = build_evidence(applied_policy, platforms)
        foreign = {hash_: record for hash_, record in foreign.items() if not evidence.confirms(hash_)}
        changes = context.classify_changes(entry, evidence)
        recordable = predict_recorded_hashes(applied_policy.audit, settings=settings, platforms=platforms)
        rows = build_hash_rows(locked, evidence, recordable, context.find_removed_hashes(entry))
        foreign = resolve_ambiguous_hashes(foreign, {row.hash for row in rows if row.verdict.is_finding})

        def find_approval(hash_: Hash) -> Approval | None:
            return context.find_approval(entry, hash_, evidence.get_platforms(hash_))

        denials += tuple(check_denied_signers(applied_policy.audit, context.policy))
        rows = tuple(restrict_rows(rows, entry, evidence, requirements, find_approval, denials))
        rows = tuple(advise_on_own_builds(rows, evidence, context.policy))
        violations = check_entry_requirements(entry, evidence, requirements, approved=find_approval)
        problems = (
            *denials,
            *applied_policy.problems,
            *_check_other_versions(entry, foreign),
            *(change.problem for change in changes),
            *static_problems,
            *violations,
            *check_release_age(applied_policy.audit, context.policy, context.now),
            *audit.problems,
            *find_contradictions(evidence, find_approval),
            *list_source_problems(applied_policy.audit),
            *check_pinned_signers(applied_policy.audit, context.policy),
            *check_official_signer(applied_policy.audit, context.policy),
            *check_manifest_only(entry, evidence),
            *check_mirror_only(entry, evidence, requirements),
            *check_registry_proxy(evidence, requirements),
        )
        if settings.is_moving_to_opentofu:
            problems = tuple(reject_unsigned_additions(problems, entry, context.sides, evidence))
        problems = report_withheld(remove_advice_to_pin(problems), rows, entry, evidence)
        required = _select_required_platforms(audit, context, problems)
        problems = (*problems, *check_required_platforms(entry, audit, rows, settings, required))
        key_changed = applied_policy.alarmed
        if key_changed:
            hint = next(problem.hint for problem in problems if problem.code is ProblemCode.KEY_CHANGED)
            rows = attribute_to_key_change(rows, Evidence(audit), hint)
    if DENIAL_CODES.isdisjoint(denial.code for denial in denials):
        problems = (*problems, *check_enclosing_denials(entry, audit, context.policy))
    rows = annotate_rows(rows, entry, context, foreign)
    # The checksum of a manifest that two releases share does not count as copied.
    has_copied_hashes = bool(select_reportable_hashes(foreign))
    if audit is not None and not has_copied_hashes:
        rows = excuse_unmirrored_hashes(rows, entry, evidence, context)
    counts = MappingProxyType(dict(Counter(row.verdict for row in rows)))
    return ProviderReview(
        entry=entry, audit=audit, rows=rows, problems=problems, counts=counts, changes=changes, key_changed=key_changed
    )


def _select_required_platforms(audit: Audit, context: ReviewContext, problems: Iterable[Problem]) -> set[Platform]:
    """Return the platforms on which `init` must work, except those already reported as policy violations."""
    required = context.required_platforms
    if required is None:
        return set()
    platforms = required.named.union(*(rule.platforms for rule in context.policy.requirements_for(audit.address)))
    if required.all_published:
        platforms |= {
            package.platform for result in audit.source_answers for package in result.packages if package.hashes
        }
    reported = {
        problem.subject.rpartition(":")[2] for problem in problems if problem.code is ProblemCode.PLATFORM_REQUIRED
    }
    return {platform for platform in platforms if str(platform) not in reported}


def _check_other_versions(entry: LockedProvider, foreign: Mapping[Hash, VersionHashes]) -> Iterator[Problem]:
    problem = report_other_version_hashes(entry, foreign)
    if problem is not None:
        yield problem


def _check_entry(entry: LockedProvider) -> Iterator[Problem]:
    """Yield the problems that can be detected without querying a source."""
    host = entry.address.hostname
    if host.international:
        yield Problem(
            code=ProblemCode.INTERNATIONAL_HOST,
            severity=Severity.NOTE,
            message=f"the hostname {host.display} ({host.ascii}) contains non-ASCII letters: "
            f"{'; '.join(describe_non_ascii_letters(host.display))}",
            hint=_HOMOGLYPH_HINT,
        )
    name = f"{entry.address.namespace}/{entry.address.type}"
    if foreign := describe_non_ascii_letters(name):
        yield Problem(
            code=ProblemCode.INTERNATIONAL_NAME,
            severity=Severity.NOTE,
            message=f"the name {name} contains non-ASCII letters: {'; '.join(foreign)}",
            hint=_HOMOGLYPH_HINT,
        )
    yield from check_implicit_migration(entry)
    if entry.moved_from is not None:
        return
    if not entry.protects:
        yield Problem(
            code=ProblemCode.ACCEPTS_ANY_PACKAGE,
            severity=Severity.ERROR,
            message="no h1 or zh hash is locked for this provider, so `init` will accept any package",
            hint="add the provider's hashes, or remove the entry if the provider is unused",
        )
    elif not any(hash_.usable for hash_ in entry.hash_set):
        yield Problem(
            code=ProblemCode.REFUSES_EVERY_ARCHIVE,
            severity=Severity.ERROR,
            message="no valid hash is locked for this provider, so `init` will reject every package archive",
            hint=Hint("remove the invalid hashes and run `lockwarden lock`", Action.REPLACE_HASHES),
        )
