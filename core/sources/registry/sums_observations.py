"""Turn checksums entries into observations of who signed and reported each hash.

If a file name has conflicting hashes, none is accepted. They all remain in the hash list so that they are not reported
as disowned. If a release has signed checksums, unsigned ones cannot add hashes.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.authentication.evidence.observations import ListShape, Observation, ReportedByRegistry, SignedBy
from lockwarden.core.authentication.evidence.source_answers import HashList
from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation, SignatureState
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.problem import Problem

MAX_SIGNED_LINES: Final = 50_000
"""Maximum signature observations per release (lines times signers)."""
ONLY_IN_UNSIGNED_SUMS: Final = (
    "the registry serves both signed and unsigned SHA256SUMS files for this release, and only an unsigned "
    "one lists the hash"
)


def select_authoritative_sums(lists: Sequence[SignedSums]) -> tuple[SignedSums, ...]:
    """Return the accepted checksums files, limited to the signed ones if there are any."""
    accepted = tuple(checksums for checksums in lists if not checksums.rejection)
    return tuple(checksums for checksums in accepted if checksums.authenticated) or accepted


def find_conflicting_files(lists: Sequence[SignedSums]) -> frozenset[str]:
    """Return the file names that have several hashes in the authoritative checksums."""
    hashes_by_name: defaultdict[str, set[Hash]] = defaultdict(set)
    for checksums in select_authoritative_sums(lists):
        for name, hashes in checksums.sums.by_name.items():
            hashes_by_name[name] |= hashes
    return frozenset(name for name, hashes in hashes_by_name.items() if len(hashes) > 1)


def iter_sums_observations(
    lists: Sequence[SignedSums], *, source: str, conflicts: frozenset[str]
) -> Iterator[tuple[Hash, Observation]]:
    """For each line, yield one observation per signing key and one for the registry."""
    authoritative = select_authoritative_sums(lists)
    authoritative_hashes = frozenset().union(*(candidate.hashes for candidate in authoritative))
    signer_limit = compute_signer_limit(lists)
    for checksums in lists:
        evaluations = _list_unique_signers(checksums)[:signer_limit]
        unsigned_reason = "" if any(checksums is candidate for candidate in authoritative) else ONLY_IN_UNSIGNED_SUMS
        for line in checksums.sums.lines:
            conflict = f"the registry lists conflicting checksums for {line.file_name}"
            line_rejection = checksums.describe_foreign_line(line) or (conflict if line.file_name in conflicts else "")
            unsigned_rejection = unsigned_reason if line.hash not in authoritative_hashes else ""
            platform = checksums.get_label(line).platform
            for evaluation in evaluations:
                yield (
                    line.hash,
                    SignedBy(
                        source=source,
                        document=checksums.document,
                        line=line.number,
                        file_name=line.file_name,
                        platform=platform,
                        fingerprint=evaluation.fingerprint,
                        signing_fingerprint=evaluation.signing_fingerprint,
                        state=evaluation.state,
                        valid_when_signed=evaluation.valid_when_signed,
                        signed_after_expiry=evaluation.signed_after_expiry,
                        signed_at=evaluation.signed_at,
                        refused=checksums.release_mismatch
                        or line_rejection
                        or checksums.get_expiry_rejection(evaluation),
                    ),
                )
            yield (
                line.hash,
                ReportedByRegistry(
                    source=source,
                    document=checksums.document,
                    shape=ListShape.SUMS,
                    line=line.number,
                    file_name=line.file_name,
                    platform=platform,
                    refused=checksums.rejection or line_rejection or unsigned_rejection,
                ),
            )


def _list_unique_signers(checksums: SignedSums) -> tuple[KeyEvaluation, ...]:
    """Return one evaluation for each key that matches the signature's issuer.

    Valid signers come first, because the list is truncated for very long files.
    """
    unique: dict[tuple[str, str, SignatureState], KeyEvaluation] = {}
    for evaluation in checksums.report.judgements:
        if evaluation.fingerprint:
            unique.setdefault((evaluation.fingerprint, evaluation.signing_fingerprint, evaluation.state), evaluation)
    return tuple(sorted(unique.values(), key=lambda evaluation: not evaluation.is_accepted))


def compute_signer_limit(lists: Sequence[SignedSums]) -> int:
    """Return how many signers per file fit within MAX_SIGNED_LINES."""
    return max(1, MAX_SIGNED_LINES // max(1, sum(len(checksums.sums.lines) for checksums in lists)))


def report_omitted_signers(lists: Sequence[SignedSums], *, source: str) -> Iterator[Problem]:
    """Warn about files that exceed the signer limit."""
    signer_limit = compute_signer_limit(lists)
    for checksums in lists:
        omitted = len(_list_unique_signers(checksums)) - signer_limit
        if omitted > 0:
            yield Problem(
                code=ProblemCode.TOO_MANY_SIGNERS,
                severity=Severity.WARNING,
                message=f"{checksums.document.name} is signed by too many keys, so the report omits {omitted} of "
                "them from each hash's signers",
                hint="ask the registry's administrator why this release has so many signing keys",
                source=source,
            )


def build_zh_list(lists: Sequence[SignedSums], *, complete: bool) -> HashList | None:
    """Merge the authoritative checksums files, or return None if there are none."""
    accepted = select_authoritative_sums(lists)
    if not accepted:
        return None
    return HashList(
        scheme=ZH,
        documents=tuple({checksums.document: None for checksums in accepted}),
        hashes=frozenset().union(*(checksums.hashes for checksums in accepted)),
        complete=complete,
        authenticated=all(checksums.authenticated for checksums in accepted),
        signers=frozenset(signer.fingerprint for checksums in accepted for signer in checksums.signers),
    )
