"""Why one hash is locked: the facts that `lockwarden why` and the TUI's details of a hash show.

Each fact comes from the evidence that the check has accepted. An unchecked hash has none.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import ComputedLocally, OtherSignature, SignedBy
from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.reports.model.findings import Finding, collect_provider_findings, convert_to_finding, rank_finding
from lockwarden.core.reports.model.hash_results import HashResult, get_hash_result
from lockwarden.core.review.hints.newer_pins import name_branch_with_pin
from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.review.runs.one_release import concerns_providers
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.review.signers.trusted_keys import KeyKind, KeyStanding, get_key_standing, get_locked_standing
from lockwarden.core.review.verdicts.reasons import ReasonKind, Tone
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.trust.policy.model import Rule
from lockwarden.core.trust.policy.pin_comments import PinComment, read_pin_comment
from lockwarden.core.values import Hash, Platform, ProblemCode, ProviderAddress, Severity, Version

_APPROVAL_NOTES: Final = frozenset(
    {ReasonKind.APPROVAL_NOT_CURRENT, ReasonKind.APPROVAL_OVERRULED, ReasonKind.APPROVAL_PROPOSED}
)
_LIMITING_NOTES: Final = frozenset({ProblemCode.REGISTRY_PROXIED})
"""These notes limit what "confirmed" means."""


class Status(StrEnum):
    CONFIRMED = "confirmed"
    APPROVED = "approved"
    FAILED = "failed"
    UNCHECKED = "unchecked"


class SigningKey(Struct, frozen=True, kw_only=True):
    fingerprint: str
    standing: KeyStanding
    pin: Rule | None = None
    comment: PinComment | None = None
    pinned_on_branch: str = ""
    """The branch that has the pin that this one lacks."""
    is_from_policy: bool = False
    """Whether the pin's `public_key` has verified the signature, because the registry has no key."""


class PackageEvidence(Struct, frozen=True, kw_only=True):
    served_by: tuple[str, ...] = ()
    """The sources whose package has this hash."""
    is_cached: bool = False
    is_recorded: bool = False
    """Whether only the creator of an evidence bundle has hashed the package."""
    signed_hash: Hash | None = None
    """The hash in the signed checksums: this one, or the `zh` of the archive that it was computed from."""


class OtherFinding(Struct, frozen=True, kw_only=True):
    code: ProblemCode
    severity: Severity
    message: str
    is_about_hash: bool = False


class Provenance(Struct, frozen=True, kw_only=True):
    """It has nothing of its root's own, so that roots with the same answer are equal."""

    hash: Hash
    address: ProviderAddress
    version: Version
    platforms: frozenset[Platform]
    label: str
    """The platforms, or what else the hash belongs to."""
    result: HashResult
    status: Status
    sources: tuple[str, ...]
    """The sources that confirm the hash."""
    has_origin: bool
    """Whether the origin registry, or its proxy, is one of them."""
    package: PackageEvidence
    keys: tuple[SigningKey, ...]
    other_signers: tuple[str, ...]
    approval: Approval | None
    causes: tuple[str, ...]
    """Why the hash fails, or is unchecked."""
    hints: tuple[str, ...]
    findings: tuple[OtherFinding, ...]
    """The other errors and warnings of the release and its lock file."""


class LockedIn(Struct, frozen=True, kw_only=True):
    path: str
    line: int | None
    commit: HashCommit | None
    """None if the hash is not committed, or the history is missing."""


class Answer(Struct, frozen=True, kw_only=True):
    provenance: Provenance
    lock_files: tuple[LockedIn, ...]


def collect_answers(
    reviews: Iterable[Review], hash_: Hash, commits: Mapping[tuple[str, ProviderAddress], HashCommit]
) -> list[Answer]:
    """Return one answer for the roots that agree, the worst first. `commits` are by lock file and provider."""
    by_provenance: defaultdict[Provenance, list[LockedIn]] = defaultdict(list)
    for review in reviews:
        path = review.lock_file.path
        for provider in review.providers:
            for row in (row for row in provider.rows if row.locked and row.hash == hash_):
                locked_in = LockedIn(path=path, line=row.line, commit=commits.get((path, provider.address)))
                by_provenance[trace_hash(review, provider, row)].append(locked_in)
    answers = (Answer(provenance=item, lock_files=tuple(files)) for item, files in by_provenance.items())
    return sorted(answers, key=_rank)


def _rank(answer: Answer) -> tuple[bool, bool, bool]:
    provenance = answer.provenance
    return provenance.status is not Status.FAILED, provenance.status is not Status.UNCHECKED, not provenance.findings


def trace_hash(review: Review, provider: ProviderReview, row: HashRow) -> Provenance:
    """`row` must be locked."""
    result = get_hash_result(provider, row)
    status = _get_status(result, provider, row)
    has_passed = status in {Status.CONFIRMED, Status.APPROVED}
    confirming = _list_confirming_sources(provider, row) if status is Status.CONFIRMED else []
    signed = None if status is Status.UNCHECKED else _find_signed_row(provider, row)
    other_signatures = (item for item in row.observations if isinstance(item, OtherSignature) and item.vouches)
    return Provenance(
        hash=row.hash,
        address=provider.address,
        version=provider.entry.version,
        platforms=row.platforms,
        label=row.display_label,
        result=result,
        status=status,
        sources=tuple(dict.fromkeys(source.describe_source(provider.address) for source in confirming)),
        has_origin=any(source.source.is_origin for source in confirming),
        package=_describe_package(provider, row, signed),
        keys=() if signed is None else tuple(_iter_keys(review, provider, signed)),
        other_signers=tuple(
            dict.fromkeys(
                f"{item.signature.signer.label} ({item.signature.signer.scheme})" for item in other_signatures
            )
        ),
        approval=None if row.is_blocking else row.approval,
        causes=() if has_passed else tuple(_iter_causes(row)),
        hints=() if has_passed else tuple(_iter_hints(row)),
        findings=tuple(_iter_other_findings(review, provider, row)),
    )


def _get_status(result: HashResult, provider: ProviderReview, row: HashRow) -> Status:
    if result in {HashResult.UNCHECKED, HashResult.PENDING}:
        return Status.UNCHECKED
    if result is HashResult.APPROVED:
        return Status.APPROVED
    if result not in {HashResult.CONFIRMED, HashResult.REPORTED}:
        return Status.FAILED
    # An in-house provider has no publisher to confirm it. It passes because of its approval.
    return Status.APPROVED if provider.is_in_house and row.approval is not None else Status.CONFIRMED


def _list_confirming_sources(provider: ProviderReview, row: HashRow) -> list[SourceResult]:
    vouching = {observation.source for observation in row.observations if observation.vouches}
    results = () if provider.audit is None else provider.audit.source_answers
    return [result for result in results if result.source.id in vouching]


def _find_signed_row(provider: ProviderReview, row: HashRow) -> HashRow | None:
    """Return the row that an accepted GPG signature covers. An `h1` that is only listed is covered by none."""
    if row.disposition.signed_by_fingerprints:
        return row
    if not row.disposition.verified_locally:
        return None
    archives = {item.package_zh for item in row.observations if isinstance(item, ComputedLocally)}
    verified = (other for other in provider.rows if other.hash in archives and other.disposition.verified_locally)
    return next((other for other in verified if other.disposition.signed_by_fingerprints), None)


def _describe_package(provider: ProviderReview, row: HashRow, signed: HashRow | None) -> PackageEvidence:
    computed = [item for item in row.observations if isinstance(item, ComputedLocally)]
    signed_hash = None if signed is None else signed.hash
    if provider.audit is None or not computed:
        return PackageEvidence(signed_hash=signed_hash)
    return PackageEvidence(
        served_by=tuple(dict.fromkeys(provider.audit.name_source(item.source) for item in computed)),
        is_cached=all(item.computed_on is not None for item in computed),
        is_recorded=all(item.recorded for item in computed),
        signed_hash=signed_hash,
    )


def _iter_keys(review: Review, provider: ProviderReview, signed: HashRow) -> Iterator[SigningKey]:
    context, address = review.context, provider.address
    uses = {use.key.fingerprint: use for use in collect_key_uses(filter(None, [provider.audit]))}
    from_policy = {
        item.fingerprint for item in signed.observations if isinstance(item, SignedBy) and item.is_key_from_policy
    }
    for fingerprint in sorted(signed.disposition.signed_by_fingerprints):
        standing = get_key_standing(context.policy, address, fingerprint, context.proposed_policy)
        if use := uses.get(fingerprint):
            standing = get_locked_standing(
                context.policy, address, provider.entry.version, use, context.proposed_policy
            )
        if standing.kind is KeyKind.PINNED:
            pins = ((layer, key) for layer in context.policy.layers for key in layer.keys_for(address))
            layer, pin = next((layer, key) for layer, key in pins if key.fingerprint == fingerprint)
            comment = read_pin_comment(layer.data, pin)
            yield SigningKey(
                fingerprint=fingerprint,
                standing=standing,
                pin=pin.rule,
                comment=comment,
                is_from_policy=fingerprint in from_policy,
            )
        elif standing.kind is KeyKind.NOT_PINNED:
            branch = name_branch_with_pin([context], address, fingerprint)
            yield SigningKey(fingerprint=fingerprint, standing=standing, pinned_on_branch=branch)
        else:
            yield SigningKey(fingerprint=fingerprint, standing=standing)


def _iter_causes(row: HashRow) -> Iterator[str]:
    for reason in row.reasons:
        if reason.tone in {Tone.AGAINST, Tone.OPEN} or reason.kind in _APPROVAL_NOTES:
            yield reason.text


def _iter_hints(row: HashRow) -> Iterator[str]:
    yield from (reason.text for reason in row.reasons if reason.tone is Tone.ADVICE)
    if row.needs_in_house_approval and row.restriction is not None:
        yield row.restriction.hint


def _iter_other_findings(review: Review, provider: ProviderReview, row: HashRow) -> Iterator[OtherFinding]:
    """A confirmed hash can belong to a denied release, or have a planted neighbour."""
    of_file = (
        problem for problem in review.problems if concerns_providers(problem, review.lock_file, {provider.address})
    )
    findings = [*collect_provider_findings(provider), *map(convert_to_finding, of_file)]
    for finding in sorted(filter(_is_reported, findings), key=rank_finding):
        is_about_hash = bool(finding.all_reasons)
        is_own = is_about_hash and finding.subject == row.hash.text
        repeats_approval = (
            finding.is_approved and row.approval is not None and finding.topic in set(map(str, row.platforms))
        )
        if not is_own and not repeats_approval:
            yield OtherFinding(
                code=finding.code, severity=finding.severity, message=finding.message, is_about_hash=is_about_hash
            )


def _is_reported(finding: Finding) -> bool:
    is_relevant = finding.severity is not Severity.NOTE or finding.code in _LIMITING_NOTES
    return is_relevant and finding.ignored_by is None
