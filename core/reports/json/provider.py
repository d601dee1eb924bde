"""JSON models for a provider, its hashes and its platform coverage."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated, Self

from msgspec import UNSET, Meta, Struct, UnsetType

from lockwarden.core.coverage.cells import coverage_of
from lockwarden.core.coverage.chain import ChainVerdict, chain_of
from lockwarden.core.coverage.matrix import named_platforms
from lockwarden.core.coverage.outcomes import Coverage, CoverageOutcome, Installability
from lockwarden.core.evidence.dispositions import Summary
from lockwarden.core.reports.json.context import ApprovalJson, ChangeJson
from lockwarden.core.reports.json.keys import KeyJson
from lockwarden.core.reports.json.observations import ObservationJson, observation_json
from lockwarden.core.reports.json.signatures import FoundSignatureJson, SignerJson
from lockwarden.core.reports.json.source_results import FindingJson
from lockwarden.core.reports.model.json_values import HexDigits, ProblemJson, SourceId, hash_json, platforms_json
from lockwarden.core.reports.model.limits import Room
from lockwarden.core.review.decisions import Decision
from lockwarden.core.review.lock_hints import correct_remedies
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow, Moved
from lockwarden.core.review.signers.key_use import key_uses
from lockwarden.core.review.signers.other_signatures import signings_of
from lockwarden.core.review.signers.trusted_keys import key_trust
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.signature_schemes import SignatureScheme

Installed = Annotated[CoverageOutcome, Meta(extra_json_schema={"enum": ["accepted", "refused", "accepts anything"]})]


class CoverageJson(Struct, frozen=True, kw_only=True):
    """Whether a first install on a platform, from this source alone, would succeed."""

    platform: str
    source: SourceId
    outcome: CoverageOutcome
    """The result of `init`, with or without -lockfile=readonly. Only inspected packages are reported as accepted."""
    runtime: Installed | None
    """Whether commands such as `plan` accept the package if the lock file is not updated."""
    expected: Installed | None
    """The outcome for an uninspected package, assuming that it matches the source's metadata."""
    completing_h1: str | None
    """The h1 that `init` adds to a writable lock file so that later commands succeed."""
    reason: str
    remedy: str
    """The suggested action. May be empty."""

    @classmethod
    def of(cls, coverage: Coverage) -> Self:
        return cls(
            platform=str(coverage.platform),
            source=coverage.source,
            outcome=coverage.outcome,
            runtime=coverage.runtime,
            expected=coverage.expected,
            completing_h1=hash_json(coverage.completing_h1),
            reason=coverage.reason,
            remedy=coverage.remedy,
        )


class ChainJson(Struct, frozen=True, kw_only=True):
    """The result of a first `init` on a platform, trying the installation methods in order."""

    platform: str
    source: str | None
    """The ID of the method that determines the outcome, if any."""
    standing: Installability
    outcome: str
    """The outcome as text."""
    reason: str
    remedy: str
    """The suggested action. May be empty."""

    @classmethod
    def of(cls, verdict: ChainVerdict) -> Self:
        return cls(
            platform=str(verdict.platform),
            source=verdict.source or None,
            standing=verdict.standing,
            outcome=verdict.word,
            reason=verdict.reason,
            remedy=verdict.remedy,
        )


class HashJson(Struct, frozen=True, kw_only=True):
    """A locked or observed hash and its evidence."""

    hash: str
    """SCHEME:VALUE."""
    locked: bool
    line: int | None
    """The line in the lock file, counting from 1. Null if the hash is not locked."""
    verdict: Verdict
    decision: Decision
    moved: Moved | None
    """The change since the base. Null if there is no change or no base."""
    approval: ApprovalJson | None
    """Null if the hash has no approval."""
    reasons: list[str]
    """The reasons for the verdict, decisive ones first."""
    platforms: list[str]
    signed_by_gpg_key_ids: list[HexDigits]
    signed_by_fingerprints: list[HexDigits]
    signed_by: list[SignerJson]
    """All accepted signers, of any scheme. GPG signers are identified by primary key fingerprint."""
    reported_by_registry: bool
    reported_by_trusted_mirror: bool
    verified_locally: bool
    observations: list[ObservationJson]

    @classmethod
    def of(cls, review: Review, provider: ProviderReview, row: HashRow) -> Self:
        disposition = row.disposition
        return cls(
            hash=row.hash.text,
            locked=row.locked,
            line=row.line,
            verdict=row.verdict,
            decision=review.decision(provider, row),
            moved=row.moved,
            approval=None if row.approval is None else ApprovalJson.of(row.approval),
            reasons=[reason.text for reason in row.reasons],
            platforms=platforms_json(row.platforms),
            signed_by_gpg_key_ids=sorted(disposition.signed_by_gpg_key_ids),
            signed_by_fingerprints=sorted(disposition.signed_by_fingerprints),
            signed_by=[
                *(
                    SignerJson(scheme=SignatureScheme.GPG, signer=fingerprint)
                    for fingerprint in sorted(disposition.signed_by_fingerprints)
                ),
                *map(SignerJson.of, sorted(disposition.signed_otherwise_by)),
            ],
            reported_by_registry=disposition.reported_by_registry,
            reported_by_trusted_mirror=disposition.reported_by_trusted_mirror,
            verified_locally=disposition.verified_locally,
            observations=[observation_json(observation) for observation in row.observations],
        )


class OmittedJson(Struct, frozen=True, kw_only=True):
    """The number of items omitted from each field because of the size limit."""

    changes: int | UnsetType = UNSET
    problems: int | UnsetType = UNSET
    hashes: int | UnsetType = UNSET
    keys: int | UnsetType = UNSET
    other_signatures: int | UnsetType = UNSET
    coverage: int | UnsetType = UNSET
    chain: int | UnsetType = UNSET
    findings: int | UnsetType = UNSET


class ProviderJson(Struct, frozen=True, kw_only=True):
    """A provider entry in the lock file."""

    address: str
    """HOSTNAME/NAMESPACE/TYPE."""
    version: str
    constraints: str
    line: int
    """The first line of the block, counting from 1."""
    summary: Summary | None
    """The authentication result that OpenTofu would print. Null if the audit is unfinished or no source responded."""
    changes: list[ChangeJson]
    """Changes since the base, most severe first."""
    alarmed: bool
    """Whether the release is signed by a key other than those pinned in the policy."""
    keys: list[KeyJson]
    other_signatures: list[FoundSignatureJson]
    """Non-GPG signatures, including invalid and untrusted ones."""
    problems: list[ProblemJson]
    coverage: list[CoverageJson]
    """One item per source for each requested or listed platform."""
    chain: list[ChainJson]
    """One item per requested platform if several installation methods match the provider. Otherwise empty."""
    findings: list[FindingJson]
    hashes: list[HashJson]
    moved_from: str | UnsetType = UNSET
    """The lock file entry that OpenTofu migrates to this address. Absent if the provider has its own block."""
    omitted: OmittedJson | UnsetType = UNSET
    """Absent if nothing was omitted."""

    @classmethod
    def of(cls, review: Review, provider: ProviderReview, room: Room) -> Self:
        """Convert a provider within the size budget, giving priority to the fields that determine the result."""
        audit = provider.audit
        results = () if audit is None else audit.source_answers
        changes = room.taken("changes", map(ChangeJson.of, provider.changes))
        problems = room.taken("problems", map(ProblemJson.of, provider.problems))
        hashes = _hashes(review, provider, room)
        keys = room.taken("keys", _keys(review, provider))
        other_signatures = room.taken("other_signatures", _other_signatures(review, provider))
        coverage = room.taken("coverage", map(CoverageJson.of, _coverage(review, provider)))
        chain = room.taken("chain", map(ChainJson.of, _chain(review, provider)))
        findings = room.taken("findings", map(FindingJson.of, results))
        return cls(
            address=str(provider.address),
            version=str(provider.entry.version),
            constraints=provider.entry.constraints,
            line=provider.entry.line,
            summary=None if audit is None else audit.summary,
            changes=changes,
            alarmed=provider.alarmed,
            keys=keys,
            other_signatures=other_signatures,
            problems=problems,
            coverage=coverage,
            chain=chain,
            findings=findings,
            hashes=hashes,
            moved_from=UNSET if provider.entry.moved_from is None else str(provider.entry.moved_from),
            omitted=OmittedJson(**room.omitted) if room.omitted else UNSET,
        )


def _hashes(review: Review, provider: ProviderReview, room: Room) -> list[HashJson]:
    """Convert hashes in their original order, omitting the least important ones if they do not fit."""
    order = sorted(range(len(provider.rows)), key=lambda index: _weight(provider.rows[index]))
    included = room.taken("hashes", (HashJson.of(review, provider, provider.rows[index]) for index in order))
    return [item for _, item in sorted(zip(order, included, strict=False), key=lambda pair: pair[0])]


def _weight(row: HashRow) -> tuple[bool, bool, bool]:
    return (not row.objects, row.verdict is not Verdict.UNCHECKED, not row.locked)


def _keys(review: Review, provider: ProviderReview) -> Iterator[KeyJson]:
    for use in () if provider.audit is None else key_uses([provider.audit]):
        yield KeyJson.of(use, key_trust(review.standards.policy, provider.address, use.key.fingerprint))


def _other_signatures(review: Review, provider: ProviderReview) -> Iterator[FoundSignatureJson]:
    for signing in () if provider.audit is None else signings_of(review.standards, provider.audit):
        yield FoundSignatureJson.of_signing(signing)


def _coverage(review: Review, provider: ProviderReview) -> tuple[Coverage, ...]:
    """Compute coverage for every platform that a source lists, including uninspected ones."""
    if provider.audit is None:
        return ()
    platforms = named_platforms(provider.audit, review.platforms)
    return correct_remedies(
        coverage_of(provider.entry, provider.audit, settings=review.settings, platforms=platforms), provider.rows
    )


def _chain(review: Review, provider: ProviderReview) -> tuple[ChainVerdict, ...]:
    if provider.audit is None:
        return ()
    return correct_remedies(
        chain_of(provider.entry, provider.audit, settings=review.settings, platforms=review.platforms), provider.rows
    )
