"""List a provider's sources, keys and hashes for verbose reports."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from lockwarden.core.evidence.dispositions import HashDisposition
from lockwarden.core.evidence.source_answers import SourceAnswer
from lockwarden.core.reports.model.report import Item
from lockwarden.core.reports.text.keys import key_line, other_line
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.signers.key_use import key_uses
from lockwarden.core.review.signers.oci_chains import steps_of, token_words
from lockwarden.core.review.signers.other_signatures import signings_of

_HEADINGS: Final = ("Verdict", "Platform", "Hash", "Signed by", "Registry", "Local", "Decision", "Line")
_YES: Final = "yes"
_NO: Final = "-"


def build_hash_table(review: Review, provider: ProviderReview) -> Item:
    constraints = f" ({provider.entry.constraints})" if provider.entry.constraints else ""
    audit = provider.audit
    summary = f", {audit.summary.label}" if audit is not None and audit.summary is not None else ""
    details: list[str] = []
    if audit is not None:
        details += (line for result in audit.source_answers for line in finding_lines(result))
        details += (f"key {key_line(use.key)}" for use in key_uses([audit]))
        details += (f"signature: {other_line(signing)}" for signing in signings_of(review.standards, audit))
    table = (_HEADINGS, *(_cells(review, provider, row) for row in provider.rows))
    return Item(
        f"{provider.address} {provider.entry.version}{constraints}{summary}", details=tuple(details), table=table
    )


def finding_lines(answer: SourceAnswer) -> Iterator[str]:
    """Describe a source's response, its packages and their OCI manifest chains."""
    yield _source_line(answer)
    yield from (f"  {line}" for line in _chain_lines(answer))


def _source_line(answer: SourceAnswer) -> str:
    detail = f": {answer.detail}" if answer.detail else ""
    packages = ", ".join(f"{package.platform} {package.outcome.label}" for package in answer.packages)
    source = answer.source
    kind = "" if source.kind == source.id else f" ({source.kind.label})"
    return f"{source.id}{kind} {answer.outcome.label}{detail}{f'; {packages}' if packages else ''}"


def _chain_lines(answer: SourceAnswer) -> Iterator[str]:
    if answer.token_hosts:
        yield f"token sent to {token_words(answer)}"
    for chain in answer.chains:
        yield "chain" if chain.platform is None else f"chain to {chain.platform}"
        yield from (f"  {name} {value}" for name, value in steps_of(answer, chain))


def _cells(review: Review, provider: ProviderReview, row: HashRow) -> tuple[str, ...]:
    disposition = row.disposition
    return (
        "waiting" if provider.waiting else row.verdict.value,
        row.label,
        row.hash.text,
        _signers(disposition) or _NO,
        _YES if disposition.reported_by_registry else _NO,
        _YES if disposition.verified_locally else _NO,
        review.decision(provider, row).value,
        _NO if row.line is None else str(row.line),
    )


def _signers(disposition: HashDisposition) -> str:
    others = (f"{signer.scheme} {signer.name}" for signer in sorted(disposition.signed_otherwise_by))
    return ", ".join((*sorted(disposition.signed_by_gpg_key_ids), *others))
