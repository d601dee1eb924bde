"""Report problems with the signature of a SHA256SUMS file."""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.authentication.evidence.expired_keys import build_expiry_warning, describe_expiry
from lockwarden.core.authentication.keys.signing_keys import (
    DOCUMENT_MISMATCH,
    ConclusionKind,
    KeyEvaluation,
    SignatureState,
)
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.clients import CLIENT_NAMES
from lockwarden.core.values.problem import Problem

WEAK_DIGESTS: Final = frozenset({"md5", "sha1", "ripemd160"})
"""Digest algorithms with inadequate collision resistance."""

_EXPIRED: Final = frozenset({SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE})
_MAX_EXAMPLES: Final = 4


def find_signature_problems(checksums: SignedSums, *, source: str) -> Iterator[Problem]:
    """Report a file's signature problems. A valid signature that `init` accepts has none."""
    for code, severity, message, hint in _iter_problems(checksums):
        yield Problem(code=code, severity=severity, message=message, hint=hint, source=source)
    expired = [evaluation for evaluation in checksums.report.judgements if evaluation.state in _EXPIRED]
    for evaluation in expired[:_MAX_EXAMPLES]:
        yield _report_expiry(checksums, evaluation, source)


_ProblemFields = tuple[ProblemCode, Severity, str, str]


def _iter_problems(checksums: SignedSums) -> Iterator[_ProblemFields]:
    if not checksums.report.judgements:
        yield _report_missing_key(checksums)
        return
    severity = Severity.WARNING if checksums.signers else Severity.ERROR
    by_state: dict[SignatureState, list[KeyEvaluation]] = {}
    for evaluation in checksums.report.judgements:
        by_state.setdefault(evaluation.state, []).append(evaluation)
    if SignatureState.BAD in by_state:
        yield _report_bad_signature(checksums, by_state[SignatureState.BAD][0], severity)
    for evaluation in by_state.get(SignatureState.REVOKED, ())[:_MAX_EXAMPLES]:
        yield _report_revoked_key(checksums, evaluation, severity)
    if SignatureState.UNDECODABLE_SIGNATURE in by_state:
        yield _report_undecodable_signature(checksums, by_state[SignatureState.UNDECODABLE_SIGNATURE][0], severity)
    if SignatureState.UNDECODABLE_KEY in by_state:
        yield _report_undecodable_keys(checksums, by_state[SignatureState.UNDECODABLE_KEY])
    if set(by_state) <= {SignatureState.UNKNOWN_ISSUER, SignatureState.UNDECODABLE_KEY}:
        yield _report_unknown_issuer(checksums)
    yield from _check_digest_and_client(checksums)


def _check_digest_and_client(checksums: SignedSums) -> Iterator[_ProblemFields]:
    weak = sorted(WEAK_DIGESTS & {algorithm.lower() for algorithm in checksums.report.digest_algorithms})
    if weak:
        yield (
            ProblemCode.SIGNATURE_WEAK_DIGEST,
            Severity.WARNING,
            (
                f"a signature on {checksums.document.name} uses a weak digest algorithm ({' and '.join(weak)}) and "
                "could be forged"
            ),
            "ask the publisher to sign with SHA-256 or stronger",
        )
    if checksums.signers and checksums.conclusion.kind is ConclusionKind.REFUSED:
        hint = "ask the registry's administrator to list only the key that signed this release"
        if any(signer.client_state is SignatureState.EXPIRED_KEY for signer in checksums.signers):
            hint = "ask the registry's administrator to serve only the renewed copy of the signing key"
        yield (
            ProblemCode.CLIENT_REFUSES_SIGNATURE,
            Severity.WARNING,
            (
                "the signature is valid for one of the registry's keys, but "
                f"{CLIENT_NAMES[checksums.settings.client]} rejects this release because "
                f"{checksums.conclusion.reason}"
            ),
            hint,
        )


def _report_missing_key(checksums: SignedSums) -> _ProblemFields:
    host = checksums.address.hostname.display
    if checksums.conclusion.kind is ConclusionKind.SKIPPED:
        return (
            ProblemCode.SIGNING_SKIPPED,
            Severity.WARNING,
            f"{host} has no signing key for this provider, so {checksums.document.name} is not authenticated",
            (
                "check whether another registry publishes the same hashes with a signature. "
                "To reject unsigned providers, set `OPENTOFU_ENFORCE_GPG_VALIDATION=true`"
            ),
        )
    return (
        ProblemCode.SIGNING_KEY_MISSING,
        Severity.ERROR,
        f"{host} has no signing key for this provider, so {CLIENT_NAMES[checksums.settings.client]} rejects it",
        "ask the registry's administrator to add the publisher's public key",
    )


def _report_bad_signature(checksums: SignedSums, evaluation: KeyEvaluation, severity: Severity) -> _ProblemFields:
    name = checksums.document.name
    if evaluation.detail not in {"", DOCUMENT_MISMATCH}:
        is_skipped = checksums.conclusion.kind is ConclusionKind.SKIPPED
        client = "" if is_skipped else ". `init` also rejects this signature"
        return (
            ProblemCode.SIGNATURE_BAD,
            severity,
            f"bad signature on {name} from key {evaluation.key_id}: {evaluation.detail}",
            f"ask the publisher to sign the checksums again{client}",
        )
    signature_line = next((line for line in checksums.sums.lines if line.file_name.endswith("SHA256SUMS.sig")), None)
    if signature_line is not None:
        return (
            ProblemCode.SIGNATURE_BAD,
            severity,
            (
                f"bad signature on {name} from key {evaluation.key_id}. The file was changed after signing: "
                f"its line {signature_line.number} lists the signature file, which cannot exist before "
                "signing"
            ),
            (
                "ask the publisher to remove the `SHA256SUMS.sig` line and sign the checksums again. Some "
                "release tools add that line by mistake"
            ),
        )
    return (
        ProblemCode.SIGNATURE_BAD,
        severity,
        f"bad signature on {name} from key {evaluation.key_id}: the signature does not match the file",
        (
            "do not use this release until its publisher has explained the bad signature. SHA256SUMS may "
            "have been changed after signing"
        ),
    )


def _report_revoked_key(checksums: SignedSums, evaluation: KeyEvaluation, severity: Severity) -> _ProblemFields:
    detail = f" ({evaluation.detail})" if evaluation.detail else ""
    return (
        ProblemCode.SIGNING_KEY_REVOKED,
        severity,
        f"{checksums.document.name} is signed with revoked key {evaluation.key_id}{detail}",
        "ask the publisher for a release signed with their current key",
    )


def _report_expiry(checksums: SignedSums, evaluation: KeyEvaluation, source: str) -> Problem:
    if not evaluation.is_accepted:
        code = ProblemCode.SIGNED_OUTSIDE_VALIDITY
        consequence = f"As a result, the signature of {checksums.document.name} is not accepted"
        hint = "check the system clock. If it is correct, ask the publisher to sign the release again"
    elif checksums.get_expiry_rejection(evaluation):
        code = ProblemCode.SIGNING_KEY_EXPIRED
        consequence = "The signature is rejected because `OPENTOFU_ENFORCE_GPG_EXPIRATION` is set"
        hint = "ask the publisher to upload the renewed key to the registry, or unset `OPENTOFU_ENFORCE_GPG_EXPIRATION`"
    else:
        return build_expiry_warning(evaluation, source=source)
    severity = Severity.WARNING if checksums.signers else Severity.ERROR
    message = f"{describe_expiry(evaluation)}. {consequence}"
    return Problem(code=code, severity=severity, message=message, hint=hint, source=source)


def _report_undecodable_signature(
    checksums: SignedSums, evaluation: KeyEvaluation, severity: Severity
) -> _ProblemFields:
    detail = f": {evaluation.detail}" if evaluation.detail else ""
    return (
        ProblemCode.SIGNATURE_UNDECODABLE,
        severity,
        f"the signature of {checksums.document.name} cannot be decoded{detail}",
        "ask the publisher for a binary (not ASCII-armored) detached signature of SHA256SUMS",
    )


def _report_undecodable_keys(checksums: SignedSums, evaluations: list[KeyEvaluation]) -> _ProblemFields:
    positions = ", ".join(f"{evaluation.position + 1}" for evaluation in evaluations[:_MAX_EXAMPLES])
    more = ", …" if len(evaluations) > _MAX_EXAMPLES else ""
    detail = f": {evaluations[0].detail}" if evaluations[0].detail else ""
    is_rejected = checksums.conclusion.kind is ConclusionKind.REFUSED
    return (
        ProblemCode.SIGNING_KEY_UNDECODABLE,
        Severity.ERROR if is_rejected else Severity.WARNING,
        (
            f"cannot decode the registry's signing key (position {positions}{more} in its list of "
            f"{len(checksums.report.judgements)}){detail}"
        ),
        (
            "ask the registry's administrator to replace the unreadable signing key. `init` tries the keys "
            "in order and fails if it reaches this one"
        ),
    )


def _report_unknown_issuer(checksums: SignedSums) -> _ProblemFields:
    issuers = " and ".join(checksums.report.issuers[:_MAX_EXAMPLES]) or "an unidentified key"
    offered = [key.fingerprint for evaluation in checksums.report.judgements for key in evaluation.keys]
    unique = list(dict.fromkeys(offered))
    more = ", …" if len(unique) > _MAX_EXAMPLES else ""
    offered_keys = (
        f"publishes only these keys: {', '.join(unique[:_MAX_EXAMPLES])}{more}"
        if unique
        else "publishes no readable signing key"
    )
    return (
        ProblemCode.SIGNATURE_UNKNOWN_ISSUER,
        Severity.ERROR,
        f"{checksums.document.name} is signed by {issuers}, but {checksums.address.hostname.display} {offered_keys}",
        (
            "confirm the signing key's fingerprint with the publisher. The key may have been rotated, or "
            "someone else may have signed this release"
        ),
    )
