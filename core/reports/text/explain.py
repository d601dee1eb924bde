"""Format the evidence and reasoning for one provider (`check --explain`)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from lockwarden.core.policy.model import PolicyRequirement
from lockwarden.core.reports.model.findings import finding_message, provider_findings
from lockwarden.core.reports.model.reason_lines import reason_lines, row_line
from lockwarden.core.reports.text.changes import base_name, lines_of_changes, unreadable_line
from lockwarden.core.reports.text.coverage import coverage_lines
from lockwarden.core.reports.text.hash_table import finding_lines
from lockwarden.core.reports.text.keys import key_line
from lockwarden.core.review.exit_codes import ExitCode, in_words
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import key_uses, unknown_issuers
from lockwarden.core.review.signers.trusted_keys import key_trust, trust_in_words
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.severity import Severity


def explain(review: Review, address: ProviderAddress) -> Iterator[str]:
    """Yield unescaped lines. Raises KeyError if the provider is not in the current lock file."""
    provider = review.provider(address)
    yield f"{provider.address} {provider.entry.version}: {in_words(provider.exit_code)}"
    parts = {
        "Entry": _entry(provider),
        f"Changes from {base_name(review.standards.sides)}": _changes(review, provider),
        "Policy": _policy(review, provider),
        "Sources": _sources(provider),
        "Keys": _keys(review, provider),
        "Hashes": _hashes(review, provider),
        "Problems": _problems(provider),
        "Installation": coverage_lines(review, provider),
        "Exit code": _why(review, provider),
    }
    for title, lines in parts.items():
        body = list(lines)
        if body:
            yield from ("", title, *(f"  {line}" for line in body))


def _entry(provider: ProviderReview) -> Iterator[str]:
    entry = provider.entry
    yield f"line {entry.line}, version {entry.version}, constraints {entry.constraints or 'none'}"
    schemes = Counter(hash_.scheme for hash_ in entry.hash_set)
    counts = ", ".join(f"{number} {scheme}" for scheme, number in sorted(schemes.items()))
    yield f"{len(entry.hash_set)} hashes{f': {counts}' if counts else ''}"
    if not entry.protects:
        yield "no hash uses a known scheme, so `init` accepts any package"


def _changes(review: Review, provider: ProviderReview) -> Iterator[str]:
    sides = review.standards.sides
    if not sides:
        return
    for side in sides:
        if side.unreadable:
            yield unreadable_line(side)
            continue
        before = side.before(provider.address)
        previous = "not locked" if before is None else f"version {before.version}, {len(before.hash_set)} hashes"
        yield f"{previous} at {side.name}"
    if review.standards.compares:
        yield from lines_of_changes(provider.changes) if provider.changes else ("nothing changed",)


def _policy(review: Review, provider: ProviderReview) -> Iterator[str]:
    policy = review.standards.policy
    for key in policy.keys_for(provider.address):
        yield f"{key.rule}: signed by {key.fingerprint}{f' ({key.owner})' if key.owner else ''}"
    for mirror in policy.mirrors_for(provider.address):
        yield f"{mirror.rule}: {mirror.location} is {'trusted' if mirror.trusted else 'not trusted'}"
    for required in policy.requirements_for(provider.address):
        yield f"{required.rule}: requires {'; '.join(_required(required)) or 'nothing'}"


def _required(requirement: PolicyRequirement) -> Iterator[str]:
    if requirement.signed:
        yield "signatures"
    for label, names in (
        ("platforms", (str(platform) for platform in requirement.platforms)),
        ("schemes", requirement.schemes),
        ("a host among", requirement.hosts or ()),
        ("a namespace among", requirement.namespaces or ()),
    ):
        if listed := ", ".join(sorted(names)):
            yield f"{label} {listed}"


def _sources(provider: ProviderReview) -> Iterator[str]:
    if provider.audit is None:
        yield "the audit has not finished"
        return
    for result in provider.audit.source_answers:
        yield from finding_lines(result)
        for hash_list in result.lists:
            complete = "complete" if hash_list.complete else "not complete"
            signers = ", ".join(sorted(signer[-16:] for signer in hash_list.signers))
            authentication = f"signed by {signers}" if hash_list.authenticated else "not authenticated"
            yield f"  list of {len(hash_list.hashes)} {hash_list.scheme} hashes, {complete}, {authentication}"
    if provider.audit.summary is not None:
        yield f"overall: {provider.audit.summary.label}"


def _keys(review: Review, provider: ProviderReview) -> Iterator[str]:
    """Describe each published key, its signatures and its trust, then signatures by unknown keys."""
    audits = [] if provider.audit is None else [provider.audit]
    for use in key_uses(audits):
        yield key_line(use.key)
        trust = key_trust(review.standards.policy, provider.address, use.key.fingerprint)
        yield f"  {trust_in_words(trust) or 'no keys are pinned for this provider'}"
        for signing in use.signings:
            coverage = f"covers {len(signing.hashes)} hashes" if signing.made_here else "did not sign it"
            detail = f" ({signing.detail})" if signing.detail else ""
            yield f"  {signing.document} of {signing.source}: {signing.state.label}{detail}, {coverage}"
    for issuer in unknown_issuers(audits):
        yield (f"{issuer.document} from {issuer.source} claims to be signed by unknown key {', '.join(issuer.issuers)}")


def _hashes(review: Review, provider: ProviderReview) -> Iterator[str]:
    for row in provider.rows:
        yield f"{row_line(row)}, {review.decision(provider, row)}"
        yield from (f"  {line}" for line in reason_lines(row.reasons))


def _problems(provider: ProviderReview) -> Iterator[str]:
    changes = {change.problem for change in provider.changes}
    for problem in provider.problems:
        if problem in changes:
            continue
        yield f"{problem.severity}: {finding_message(problem)}"
        if problem.hint:
            yield f"  → {problem.hint}"


def _why(review: Review, provider: ProviderReview) -> Iterator[str]:
    """Yield the provider's exit code with its causes, then the lock file's exit code."""
    code = provider.exit_code
    yield f"{int(code)} for this provider: {in_words(code)}"
    for finding in provider_findings(provider):
        if finding.severity is Severity.ERROR:
            yield f"  ✗ {finding.name}: {finding.message}"
        elif finding.is_open and code is ExitCode.INCOMPLETE:
            yield f"  ? {finding.name}: {finding.message}"
    if provider.approved:
        count = provider.approved
        yield f"  ✓ {count} unexplained {'hashes are' if count > 1 else 'hash is'} approved"
    yield f"{int(review.exit_code)} for the lock file: {in_words(review.exit_code)}"
