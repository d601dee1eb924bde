"""Verify a release's signature with a pin's `public_key`, if the registry serves no key at all.

This is the only rule by which a pin adds evidence. Policies share an audit, so the rule always starts from the result
as the registry served it, and never builds on what another policy has verified.
"""

from collections.abc import Hashable, Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    KeylessRelease,
    Outcome,
    PolicyVerification,
    SourceResult,
)
from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation, SignatureState
from lockwarden.core.trust.policy.model import GpgKeyFile, Policy, Rule, TrustedKey
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import Stage, ToolError
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.provider_patterns import ProviderPattern

KEY_FROM_POLICY: Final = "the registry has no key, so this key is from the policy's `public_key` file"


def verify_with_policy_keys(policy: Policy, audit: Audit) -> Audit:
    """Return the audit as if the registry had served the pinned keys. What `init` would do stays the same."""
    origin = audit.origin
    if origin is None or origin.keyless is None:
        return audit
    pins = tuple(pin for pin in policy.keys_for(audit.address) if pin.verifier is not None)
    verifiers = frozenset((pin.fingerprint, pin.verifier) for pin in pins)
    if origin.verification is not None and origin.verification.keys == verifiers:
        return audit
    served = audit.as_served
    if not pins:
        return served

    def verify(result: SourceResult) -> SourceResult:
        if result.keyless is None:
            return result
        verified = _add_signatures(result, result.keyless, pins, verifiers, audit)
        return replace(verified, verification=PolicyVerification(served=result, keys=verifiers))

    return replace(served, source_answers=tuple(map(verify, served.source_answers)))


def _add_signatures(
    result: SourceResult, keyless: KeylessRelease, pins: Sequence[TrustedKey], verifiers: Hashable, audit: Audit
) -> SourceResult:
    """Every rule must see the same result, even if gpg fails only once. The next audit tries again."""
    if verifiers not in keyless.gpg_failures:
        try:
            return keyless.add_signatures(result, [tuple(_evaluate(*files, pins)) for files in keyless.files])
        except ToolError as error:
            keyless.gpg_failures[verifiers] = error
    return _report_unchecked_signature(result, audit, keyless.gpg_failures[verifiers])


def _report_unchecked_signature(result: SourceResult, audit: Audit, error: ToolError) -> SourceResult:
    """As with a registry's own key, the checksums then neither confirm nor contradict a hash."""
    message = f"the signature of SHA256SUMS could not be checked with the policy's `public_key`: {error.message}"
    source = result.source.id
    cause = Cause(
        code=ProblemCode.SIGNATURE_NOT_CHECKED,
        source=source,
        stage=Stage.SIGNATURE,
        subject=f"{audit.address} {audit.version}",
    )
    problem = Problem(
        code=cause.code, severity=Severity.WARNING, message=message, hint=error.hint, source=source, cause=cause
    )
    return SourceResult(
        source=result.source,
        outcome=Outcome.NO_ANSWER,
        detail=message,
        hint=error.hint,
        cause=cause,
        ended_at=Stage.SIGNATURE,
        problems=(problem,),
        proxy=result.proxy,
        keyless=result.keyless,
    )


def with_trial_key(policy: Policy, address: ProviderAddress, fingerprint: str, key_file: GpgKeyFile) -> Policy:
    """Return a policy that only serves to find out what a key has signed, before that key is pinned."""
    patterns = (ProviderPattern.for_address(address),)
    pin = TrustedKey(rule=Rule("", 0), fingerprint=fingerprint, owner="", providers=patterns)
    return replace(policy, keys=(*policy.keys, pin.with_key_file(key_file)))


def list_missing_keys(result: SourceResult | None) -> list[str]:
    """Return the fingerprints or key IDs that unverified signatures name, if the registry serves no key at all."""
    if result is None or any(signature.judgements for signature in result.signatures):
        return []
    return sorted({issuer for signature in result.signatures for issuer in signature.issuers})


def can_supply_key(audit: Audit | None) -> bool:
    """Return whether a pin's `public_key` could verify a signature that is not verified yet."""
    origin = None if audit is None else audit.origin
    return origin is not None and origin.keyless is not None and bool(list_missing_keys(origin))


def _evaluate(document: bytes, signature: bytes, pins: Sequence[TrustedKey]) -> Iterator[KeyEvaluation]:
    """Yield one result for each pinned key that the signature names."""
    copies: dict[str, list[KeyEvaluation]] = {}
    for pin in pins:
        assert pin.verifier is not None  # noqa: S101 - the caller selects these pins
        # A file may have other keys too, and the pin says nothing about them.
        own = (item for item in pin.verifier.verify(document, signature) if item.fingerprint == pin.fingerprint)
        copies.setdefault(pin.fingerprint, []).extend(own)

    for evaluations in filter(None, copies.values()):
        # A revocation in any copy applies.
        deciding = max(evaluations, key=lambda item: (item.state is SignatureState.REVOKED, item.is_accepted))
        key = deciding.keys[0]
        yield replace(deciding, position=0, keys=(replace(key, notes=(*key.notes, KEY_FROM_POLICY)),))
