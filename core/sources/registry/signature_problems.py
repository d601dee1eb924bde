"""Report problems with the signature of a SHA256SUMS file."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from lockwarden.core.evidence.expired_keys import build_expiry_warning, describe_expiry
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.values.clients import CLIENT_NAMES
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.signing_keys import DOES_NOT_FIT, ConclusionKind, KeyJudgement, SignatureState

WEAK_DIGESTS: Final = frozenset({"md5", "sha1", "ripemd160"})
"""Digest algorithms with inadequate collision resistance."""

_EXPIRED: Final = frozenset({SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE})
_SHOWN: Final = 4


def signature_problems(listed: SignedSums, *, source: str) -> Iterator[Problem]:
    """Report a file's signature problems. A valid signature that `init` accepts has none."""
    for code, severity, message, hint in _problems(listed):
        yield Problem(code=code, severity=severity, message=message, hint=hint, source=source)
    expired = [evaluation for evaluation in listed.report.judgements if evaluation.state in _EXPIRED]
    for evaluation in expired[:_SHOWN]:
        yield _report_expiry(listed, evaluation, source)


_Told = tuple[ProblemCode, Severity, str, str]


def _problems(listed: SignedSums) -> Iterator[_Told]:
    if not listed.report.judgements:
        yield _no_key(listed)
        return
    severity = Severity.WARNING if listed.signers else Severity.ERROR
    by_state: dict[SignatureState, list[KeyJudgement]] = {}
    for evaluation in listed.report.judgements:
        by_state.setdefault(evaluation.state, []).append(evaluation)
    if SignatureState.BAD in by_state:
        yield _bad(listed, by_state[SignatureState.BAD][0], severity)
    for evaluation in by_state.get(SignatureState.REVOKED, ())[:_SHOWN]:
        yield _revoked(listed, evaluation, severity)
    if SignatureState.UNDECODABLE_SIGNATURE in by_state:
        yield _undecodable_signature(listed, by_state[SignatureState.UNDECODABLE_SIGNATURE][0], severity)
    if SignatureState.UNDECODABLE_KEY in by_state:
        yield _undecodable_keys(listed, by_state[SignatureState.UNDECODABLE_KEY])
    if set(by_state) <= {SignatureState.UNKNOWN_ISSUER, SignatureState.UNDECODABLE_KEY}:
        yield _unknown_issuer(listed)
    yield from _beyond_the_states(listed)


def _beyond_the_states(listed: SignedSums) -> Iterator[_Told]:
    weak = sorted(WEAK_DIGESTS & {algorithm.lower() for algorithm in listed.report.digest_algorithms})
    if weak:
        yield (
            ProblemCode.SIGNATURE_WEAK_DIGEST,
            Severity.WARNING,
            (
                f"a signature on {listed.document.name} uses a weak digest algorithm ({' and '.join(weak)}) and "
                "could be forged"
            ),
            "ask the publisher to sign with SHA-256 or stronger",
        )
    if listed.signers and listed.conclusion.kind is ConclusionKind.REFUSED:
        yield (
            ProblemCode.CLIENT_REFUSES_SIGNATURE,
            Severity.WARNING,
            (
                f"{CLIENT_NAMES[listed.settings.client]} rejects this release because "
                f"{listed.conclusion.reason}, although another of the registry's keys verifies the signature"
            ),
            "ask the registry's administrator to remove the failing key",
        )


def _no_key(listed: SignedSums) -> _Told:
    host = listed.address.hostname.display
    if listed.conclusion.kind is ConclusionKind.SKIPPED:
        return (
            ProblemCode.SIGNING_SKIPPED,
            Severity.WARNING,
            f"{host} has no signing key for this provider, so {listed.document.name} is not authenticated",
            (
                "compare with a registry that has the publisher's key. To reject unsigned providers, set "
                "`OPENTOFU_ENFORCE_GPG_VALIDATION=true`"
            ),
        )
    return (
        ProblemCode.SIGNING_KEY_MISSING,
        Severity.ERROR,
        f"{host} has no signing key for this provider, so {CLIENT_NAMES[listed.settings.client]} rejects it",
        "ask the registry's administrator to add the publisher's public key",
    )


def _bad(listed: SignedSums, judgement: KeyJudgement, weight: Severity) -> _Told:
    name = listed.document.name
    if judgement.detail not in {"", DOES_NOT_FIT}:
        return (
            ProblemCode.SIGNATURE_BAD,
            weight,
            f"bad signature on {name} from key {judgement.key_id}: {judgement.detail}",
            "ask the publisher to sign the checksums again. `init` also rejects this signature",
        )
    signature_line = next((line for line in listed.sums.lines if line.file_name.endswith("SHA256SUMS.sig")), None)
    if signature_line is not None:
        return (
            ProblemCode.SIGNATURE_BAD,
            weight,
            (
                f"bad signature on {name} from key {judgement.key_id}. Line {signature_line.number} lists the "
                "signature file itself, so the checksums were changed after signing"
            ),
            "ask the publisher to sign the checksums again. Some release tools append this line by mistake",
        )
    return (
        ProblemCode.SIGNATURE_BAD,
        weight,
        f"bad signature on {name} from key {judgement.key_id}: the signature does not match the file",
        (
            "do not use this release until you know the cause. The file was changed after signing or belongs to "
            "another version"
        ),
    )


def _revoked(listed: SignedSums, judgement: KeyJudgement, weight: Severity) -> _Told:
    detail = f" ({judgement.detail})" if judgement.detail else ""
    return (
        ProblemCode.SIGNING_KEY_REVOKED,
        weight,
        f"{listed.document.name} is signed with revoked key {judgement.key_id}{detail}",
        "ask the publisher for a release signed with their current key",
    )


def _report_expiry(listed: SignedSums, judgement: KeyJudgement, source: str) -> Problem:
    if not judgement.vouches:
        code = ProblemCode.SIGNED_OUTSIDE_VALIDITY
        consequence = f"The signature of {listed.document.name} is not accepted"
        hint = "check the system clock. If it is correct, ask the publisher to sign the release again"
    elif listed.enforced_against(judgement):
        code = ProblemCode.SIGNING_KEY_EXPIRED
        consequence = "`OPENTOFU_ENFORCE_GPG_EXPIRATION` rejects the signature"
        hint = "ask the publisher to upload the renewed key to the registry, or unset the variable"
    else:
        return build_expiry_warning(judgement, source=source)
    severity = Severity.WARNING if listed.signers else Severity.ERROR
    message = f"{describe_expiry(judgement)} {consequence}"
    return Problem(code=code, severity=severity, message=message, hint=hint, source=source)


def _undecodable_signature(listed: SignedSums, judgement: KeyJudgement, weight: Severity) -> _Told:
    detail = f": {judgement.detail}" if judgement.detail else ""
    return (
        ProblemCode.SIGNATURE_UNDECODABLE,
        weight,
        f"the signature of {listed.document.name} cannot be decoded{detail}",
        "ask the publisher for a detached binary OpenPGP signature",
    )


def _undecodable_keys(listed: SignedSums, judgements: list[KeyJudgement]) -> _Told:
    positions = ", ".join(f"{evaluation.position + 1}" for evaluation in judgements[:_SHOWN])
    more = ", …" if len(judgements) > _SHOWN else ""
    detail = f": {judgements[0].detail}" if judgements[0].detail else ""
    is_rejected = listed.conclusion.kind is ConclusionKind.REFUSED
    return (
        ProblemCode.SIGNING_KEY_UNDECODABLE,
        Severity.ERROR if is_rejected else Severity.WARNING,
        f"cannot decode the registry's signing key {positions}{more} (of {len(listed.report.judgements)}){detail}",
        "ask the registry's administrator to replace the key. `init` fails on it unless an earlier key matches",
    )


def _unknown_issuer(listed: SignedSums) -> _Told:
    issuers = " and ".join(listed.report.issuers[:_SHOWN]) or "an unidentified key"
    offered = [key.fingerprint for evaluation in listed.report.judgements for key in evaluation.keys]
    unique = list(dict.fromkeys(offered))
    more = ", …" if len(unique) > _SHOWN else ""
    offered_keys = f"offers {', '.join(unique[:_SHOWN])}{more}" if unique else "offers no readable key"
    return (
        ProblemCode.SIGNATURE_UNKNOWN_ISSUER,
        Severity.ERROR,
        f"{listed.document.name} is signed by {issuers}, but {listed.address.hostname.display} {offered_keys}",
        (
            "confirm the fingerprint with the publisher. They may have rotated their key, or someone else may "
            "have signed this release"
        ),
    )
