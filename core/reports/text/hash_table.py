"""List a provider's sources, keys and hashes for verbose reports."""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.authentication.evidence.dispositions import HashDisposition
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult, format_source
from lockwarden.core.reports.model.hash_facts import collect_listed_schemes, get_listed, get_verified
from lockwarden.core.reports.model.report import Item
from lockwarden.core.reports.text.keys import collect_locked_hashes, summarize_key, summarize_other_signature
from lockwarden.core.review.model.decisions import Decision
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.archive_signers import find_archive_signers
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.review.signers.oci_chains import describe_chain_steps, format_token_hosts
from lockwarden.core.review.signers.other_signatures import collect_other_signings
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.text.mentions import mentions

_HEADINGS: Final = ("Verdict", "Platform", "Hash", "Signed by", "Listed", "Verified", "Decision", "Line")
_NONE: Final = "-"


def build_hash_table(review: Review, provider: ProviderReview) -> Item:
    constraints = f" ({provider.entry.constraints})" if provider.entry.constraints else ""
    audit = provider.audit
    summary = f", {audit.summary.label}" if audit is not None and audit.summary is not None else ""
    details: list[str] = []
    if audit is not None:
        details += (line for result in audit.source_answers for line in format_source_result(result, provider.address))
        details += (f"key {summarize_key(use.key)}" for use in collect_key_uses([review.context.merge_keys(audit)]))
        details += (
            f"signature: {summarize_other_signature(signing, collect_locked_hashes([provider.entry]))}"
            for signing in collect_other_signings(review.context, audit)
        )
    listed_schemes = collect_listed_schemes(provider.rows)
    table = (_HEADINGS, *(_build_cells(review, provider, row, listed_schemes) for row in provider.rows))
    return Item(
        f"{provider.address} {provider.entry.version}{constraints}{summary}", details=tuple(details), table=table
    )


def format_source_result(result: SourceResult, address: ProviderAddress) -> Iterator[str]:
    """Describe a source's response, its packages and their OCI manifest chains."""
    yield _format_outcome(result, address)
    yield from (f"  {line}" for line in _format_chains(result))


def _format_outcome(result: SourceResult, address: ProviderAddress) -> str:
    detail = f": {result.detail}" if result.detail else ""
    packages = ", ".join(f"{package.platform} {package.outcome.label}" for package in result.packages)
    name, kind = format_source(result.source.id, address), result.source.kind.label
    # Many error messages already name the source.
    subject = kind if mentions(result.detail, name) else f"{name} ({kind})"
    outcome = "" if detail and result.outcome is Outcome.NOT_THERE else f" {result.outcome.label}"
    return f"{subject}{outcome}{detail}{f'; {packages}' if packages else ''}"


def _format_chains(result: SourceResult) -> Iterator[str]:
    if result.token_hosts:
        yield f"token sent to {format_token_hosts(result)}"
    for chain in result.chains:
        yield "OCI digests" if chain.platform is None else f"OCI digests for {chain.platform}"
        yield from (f"  {name} {value}" for name, value in describe_chain_steps(result, chain))


def _build_cells(
    review: Review, provider: ProviderReview, row: HashRow, listed_schemes: frozenset[str]
) -> tuple[str, ...]:
    disposition = row.disposition
    indirect = ", ".join(f"via {key_id}" for key_id in find_archive_signers(row, provider.rows))
    return (
        "waiting" if provider.is_pending else row.verdict.value,
        row.display_label,
        row.hash.text,
        _format_signers(disposition) or indirect or _NONE,
        get_listed(provider, row, listed_schemes).value,
        get_verified(provider, row).value,
        format_decision(review.get_decision(provider, row), row),
        _NONE if row.line is None else str(row.line),
    )


def format_decision(decision: Decision, row: HashRow) -> str:
    # An approval leaves nothing to decide, unless the hash is disowned.
    if decision is Decision.UNDECIDED and row.approval is not None and not row.is_blocking:
        return "approved"
    return decision.value


def _format_signers(disposition: HashDisposition) -> str:
    others = (f"{signer.scheme} {signer.label}" for signer in sorted(disposition.signed_otherwise_by))
    return ", ".join((*sorted(disposition.signed_by_gpg_key_ids), *others))
