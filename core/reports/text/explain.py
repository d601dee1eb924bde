"""Format the evidence and reasoning for one provider (`check --explain`)."""

from collections import Counter
from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import format_source
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.entry_summaries import summarize_entry
from lockwarden.core.reports.model.findings import collect_provider_findings, convert_to_finding, format_problem_message
from lockwarden.core.reports.model.reason_lines import format_hash_row, format_reasons
from lockwarden.core.reports.text.changes import describe_base, describe_unreadable_base, format_changes
from lockwarden.core.reports.text.coverage import format_coverage
from lockwarden.core.reports.text.hash_table import format_decision, format_source_result
from lockwarden.core.reports.text.keys import collect_locked_hashes, describe_signed_hashes, summarize_key
from lockwarden.core.review.exit_codes import ExitCode, describe_exit_code
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import collect_key_uses, find_unknown_issuers
from lockwarden.core.review.signers.trusted_keys import get_key_standing
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.trust.policy.in_house import list_requirements
from lockwarden.core.trust.policy.require_settings import describe_settings
from lockwarden.core.values import ProviderAddress, Severity
from lockwarden.core.values.text.amounts import format_count

_EXIT_CODES: Final = {
    Attention.FAILED: ExitCode.FINDINGS,
    Attention.INCOMPLETE: ExitCode.INCOMPLETE,
    Attention.PENDING: ExitCode.INCOMPLETE,
}


def explain_provider(review: Review, address: ProviderAddress) -> Iterator[str]:
    """Yield unescaped lines. Raises KeyError if the provider is not in the current lock file."""
    provider = review.get_provider(address)
    code = _EXIT_CODES.get(summarize_entry(review, provider).attention, ExitCode.OK)
    yield f"{provider.address} {provider.entry.version}: {describe_exit_code(code)}"
    parts = {
        "Entry": _describe_entry(provider),
        f"Changes from {describe_base(review.context.sides)}": _describe_changes(review, provider),
        "Policy": _describe_policy(review, provider),
        "Sources": _describe_sources(provider),
        "Keys": _describe_keys(review, provider),
        "Hashes": _describe_hashes(review, provider),
        "Findings": _describe_problems(review, provider),
        "Installation": format_coverage(review, provider),
        "Exit code": _explain_exit_code(review, provider, code),
    }
    for title, lines in parts.items():
        body = list(lines)
        if body:
            yield from ("", title, *(f"  {line}" for line in body))


def _describe_entry(provider: ProviderReview) -> Iterator[str]:
    entry = provider.entry
    yield f"line {entry.line}, version {entry.version}, constraints {entry.constraints or 'none'}"
    schemes = Counter(hash_.scheme for hash_ in entry.hash_set)
    counts = ", ".join(f"{number} {scheme}" for scheme, number in sorted(schemes.items()))
    yield f"{format_count(len(entry.hash_set), 'hash', 'hashes')}{f': {counts}' if counts else ''}"
    if not entry.protects:
        yield "no h1 or zh hash is locked, so `init` accepts any package"


def _describe_changes(review: Review, provider: ProviderReview) -> Iterator[str]:
    sides = review.context.sides
    if not sides:
        return
    for side in sides:
        if side.unreadable:
            yield describe_unreadable_base(side)
            continue
        before = side.get_previous_entry(provider.address)
        previous = (
            "not locked"
            if before is None
            else f"version {before.version}, {format_count(len(before.hash_set), 'hash', 'hashes')}"
        )
        yield f"{previous} at {side.name}"
    if review.context.change.can_compare:
        yield from format_changes(provider.changes) if provider.changes else ("nothing changed",)


def _describe_policy(review: Review, provider: ProviderReview) -> Iterator[str]:
    policy = review.context.policy
    for key in policy.keys_for(provider.address):
        yield f"{key.rule}: pins signing key {key.fingerprint}{f' ({key.owner})' if key.owner else ''}"
    for mirror in policy.mirrors_for(provider.address):
        yield f"{mirror.rule}: {mirror.location} is {'trusted' if mirror.trusted else 'not trusted'}"
    for required in list_requirements(policy, provider.address, is_in_house=provider.is_in_house):
        yield f"{required.rule}: requires {'; '.join(describe_settings(required)) or 'nothing'}"


def _describe_sources(provider: ProviderReview) -> Iterator[str]:
    if provider.audit is None:
        yield "the audit has not finished"
        return
    for result in provider.audit.source_answers:
        yield from format_source_result(result, provider.address)
        for hash_list in result.lists:
            complete = "complete" if hash_list.complete else "not complete"
            signers = ", ".join(sorted(signer[-16:] for signer in hash_list.signers))
            authentication = f"signed by {signers}" if hash_list.authenticated else "no accepted signature"
            hashes = format_count(len(hash_list.hashes), f"{hash_list.scheme} hash", f"{hash_list.scheme} hashes")
            yield f"  list of {hashes}, {complete}, {authentication}"
    if provider.audit.summary is not None:
        yield f"overall: {provider.audit.summary.label}"


def _describe_keys(review: Review, provider: ProviderReview) -> Iterator[str]:
    """Describe each published key, its signatures and its trust, then signatures by unknown keys."""
    audits = [] if provider.audit is None else [provider.audit]
    for use in collect_key_uses(map(review.context.merge_keys, audits)):
        yield summarize_key(use.key)
        yield f"  {get_key_standing(review.context.policy, provider.address, use.key.fingerprint).text}"
        for signing in use.signings:
            coverage = "not signed by this key"
            if signing.is_issuer:
                coverage = describe_signed_hashes(signing, collect_locked_hashes([provider.entry]))
            detail = f" ({signing.detail})" if signing.detail else ""
            source = format_source(signing.source, provider.address)
            yield f"  {signing.document} from {source}: {signing.state.label}{detail}, {coverage}"
    for issuer in find_unknown_issuers(audits):
        source = format_source(issuer.source, provider.address)
        yield f"{issuer.document} from {source} claims to be signed by unknown key {', '.join(issuer.issuers)}"


def _describe_hashes(review: Review, provider: ProviderReview) -> Iterator[str]:
    for row in provider.rows:
        if row.verdict.is_finding and row.is_accepted:
            yield format_hash_row(row)
            # The approval has settled these, so they are no longer faults.
            reasons = [replace(item, tone=Tone.NOTE) if item.tone is Tone.AGAINST else item for item in row.reasons]
        else:
            yield f"{format_hash_row(row)}, {format_decision(review.get_decision(provider, row), row)}"
            reasons = list(row.reasons)
        yield from (f"  {line}" for line in format_reasons(reasons))


def _describe_problems(review: Review, provider: ProviderReview) -> Iterator[str]:
    changes = {change.problem for change in provider.changes}
    for problem in (*review.get_configuration_problems(provider), *provider.problems):
        if problem in changes:
            continue
        yield f"{problem.severity}: {format_problem_message(problem, provider.address)}"
        if problem.ignored_by is not None:
            yield f"  {problem.ignored_by}"
        if problem.path:
            yield f"  at {problem.path}:{problem.line}"
        if problem.hint:
            yield f"  → {problem.hint}"


def _explain_exit_code(review: Review, provider: ProviderReview, code: ExitCode) -> Iterator[str]:
    """Yield the provider's exit code with its causes, then the lock file's exit code."""
    yield f"{int(code)} for this provider: {describe_exit_code(code)}"
    in_configuration = map(convert_to_finding, review.get_configuration_problems(provider))
    for finding in (*in_configuration, *collect_provider_findings(provider)):
        if finding.severity is Severity.ERROR:
            yield f"  ✗ {finding.name}: {finding.message}"
        elif finding.is_incomplete and code is ExitCode.INCOMPLETE:
            yield f"  ? {finding.name}: {finding.message}"
    if provider.approved_count:
        count = provider.approved_count
        yield f"  ✓ {count} {'hashes are' if count > 1 else 'hash is'} approved"
    yield f"{int(review.exit_code)} for the lock file: {describe_exit_code(review.exit_code)}"
