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
            f"a signature of {listed.document.name} rests on {' and '.join(weak)}, for which forgeries can be computed",
            "ask the provider's author to sign with SHA-256 or better",
        )
    if listed.signers and listed.conclusion.kind is ConclusionKind.REFUSED:
        yield (
            ProblemCode.CLIENT_REFUSES_SIGNATURE,
            Severity.WARNING,
            (
                f"{CLIENT_NAMES[listed.settings.client]} refuses this release because {listed.conclusion.reason}, "
                "though another offered key stands behind it"
            ),
            "ask who runs the registry to remove the key that is in the way",
        )


def _no_key(listed: SignedSums) -> _Told:
    host = listed.address.hostname.display
    if listed.conclusion.kind is ConclusionKind.SKIPPED:
        return (
            ProblemCode.SIGNING_SKIPPED,
            Severity.WARNING,
            f"{host} offers no signing key for this provider, so nobody vouches for {listed.document.name}",
            "compare with a registry that has the author's key, and set OPENTOFU_ENFORCE_GPG_VALIDATION=true to refuse",
        )
    return (
        ProblemCode.SIGNING_KEY_MISSING,
        Severity.ERROR,
        f"{host} offers no signing key for this provider, and {CLIENT_NAMES[listed.settings.client]} refuses that",
        "ask who runs the registry to add the author's public key",
    )


def _bad(listed: SignedSums, judgement: KeyJudgement, weight: Severity) -> _Told:
    name = listed.document.name
    if judgement.detail not in {"", DOES_NOT_FIT}:
        return (
            ProblemCode.SIGNATURE_BAD,
            weight,
            f"the signature of {name} by {judgement.key_id} is bad: {judgement.detail}",
            "the clients refuse it as well; ask the author to sign the list again",
        )
    signature_line = next((line for line in listed.sums.lines if line.file_name.endswith("SHA256SUMS.sig")), None)
    if signature_line is not None:
        return (
            ProblemCode.SIGNATURE_BAD,
            weight,
            (
                f"the signature of {name} by {judgement.key_id} is bad; line {signature_line.number} lists the signature itself, "
                "so the list was changed after it was signed"
            ),
            "some release tools are known to add that line; ask the author to sign the list again",
        )
    return (
        ProblemCode.SIGNATURE_BAD,
        weight,
        f"the signature of {name} by {judgement.key_id} is bad: it was made over another document",
        "the list was changed after it was signed, or is of another version; do not use it before that is explained",
    )


def _revoked(listed: SignedSums, judgement: KeyJudgement, weight: Severity) -> _Told:
    detail = f" ({judgement.detail})" if judgement.detail else ""
    return (
        ProblemCode.SIGNING_KEY_REVOKED,
        weight,
        f"{listed.document.name} is signed with {judgement.key_id}, a key that its holder revoked{detail}",
        "ask the author for a release that is signed with their current key",
    )


def _report_expiry(listed: SignedSums, judgement: KeyJudgement, source: str) -> Problem:
    if not judgement.vouches:
        code = ProblemCode.SIGNED_OUTSIDE_VALIDITY
        consequence = f"The signature of {listed.document.name} is not accepted."
        hint = "Check this machine's clock. If it is correct, ask the publisher to sign the release again."
    elif listed.enforced_against(judgement):
        code = ProblemCode.SIGNING_KEY_EXPIRED
        consequence = "OPENTOFU_ENFORCE_GPG_EXPIRATION rejects the signature."
        hint = "Ask the publisher to upload the renewed key to the registry, or unset the variable."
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
        "it has to be a binary OpenPGP signature, detached from the document",
    )


def _undecodable_keys(listed: SignedSums, judgements: list[KeyJudgement]) -> _Told:
    positions = ", ".join(f"{evaluation.position + 1}" for evaluation in judgements[:_SHOWN])
    more = ", …" if len(judgements) > _SHOWN else ""
    detail = f": {judgements[0].detail}" if judgements[0].detail else ""
    is_rejected = listed.conclusion.kind is ConclusionKind.REFUSED
    return (
        ProblemCode.SIGNING_KEY_UNDECODABLE,
        Severity.ERROR if is_rejected else Severity.WARNING,
        f"of the {len(listed.report.judgements)} signing keys offered, number {positions}{more} cannot be decoded{detail}",
        "the clients give up at such a key when no earlier one fits; ask who runs the registry to replace it",
    )


def _unknown_issuer(listed: SignedSums) -> _Told:
    issuers = " and ".join(listed.report.issuers[:_SHOWN]) or "a key that it does not name"
    offered = [key.fingerprint for evaluation in listed.report.judgements for key in evaluation.keys]
    unique = list(dict.fromkeys(offered))
    more = ", …" if len(unique) > _SHOWN else ""
    offered_keys = f"offers {', '.join(unique[:_SHOWN])}{more}" if unique else "offers no key that can be read"
    return (
        ProblemCode.SIGNATURE_UNKNOWN_ISSUER,
        Severity.ERROR,
        f"{listed.document.name} is signed by {issuers}, while {listed.address.hostname.display} {offered_keys}",
        "the author may have changed keys, or somebody else made the release; ask the author for the fingerprint",
    )
