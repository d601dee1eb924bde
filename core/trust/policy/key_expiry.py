"""Apply a policy's own copies of GPG keys, and its `unexpired_keys` requirement, to an audit."""

from collections.abc import Iterator, Sequence
from datetime import datetime

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.expired_keys import build_expiry_warning, describe_expiry
from lockwarden.core.authentication.evidence.observations import Observation, SignedBy
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult
from lockwarden.core.authentication.keys.copies import apply_key_copies, merge_key_copies, update_key
from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation, KeyValidity, SignatureState
from lockwarden.core.trust.policy.model import Policy, Rule
from lockwarden.core.trust.policy.pins import signers_by_document
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.problem import Problem


def apply_key_expiry(policy: Policy, audit: Audit, now: datetime) -> Audit:
    """Re-evaluate the accepted GPG signatures. Signatures that the audit rejected stay rejected."""
    copies = [part for key in policy.keys_for(audit.address) for part in key.validity]
    rule = next((block.rule for block in policy.requirements_for(audit.address) if block.unexpired_keys), None)
    if not copies and rule is None:
        return audit
    return replace(audit, source_answers=tuple(_update(result, copies, rule, now) for result in audit.source_answers))


def list_policy_copies(policy: Policy, address: ProviderAddress) -> list[KeyValidity]:
    """Return what the `public_key` files of every policy in force say about a provider's keys."""
    keys = (key for layer in policy.layers for key in layer.keys_for(address))
    return [part for key in keys for part in key.validity]


def merge_policy_keys(policy: Policy, audit: Audit, now: datetime) -> Audit:
    """Return the audit with the key validity that the policy's copies establish. For display, not for verdicts."""
    copies = list_policy_copies(policy, audit.address)
    if not copies:
        return audit
    note = (
        "the registry serves an outdated copy of this key, so expiry and revocation are read from the policy's "
        "`public_key`"
    )

    def merge(evaluation: KeyEvaluation) -> KeyEvaluation:
        return apply_key_copies(evaluation, copies, now, note)

    results = []
    for result in audit.source_answers:
        signatures = tuple(
            replace(signature, judgements=tuple(map(merge, signature.judgements))) for signature in result.signatures
        )
        keys = tuple(update_key(key, copies, now, note) for key in result.keys)
        results.append(replace(result, signatures=signatures, keys=keys))
    return replace(audit, source_answers=tuple(results))


def _update(result: SourceResult, copies: Sequence[KeyValidity], rule: Rule | None, now: datetime) -> SourceResult:
    signers = signers_by_document(result)
    evaluations = {
        (signature.document.sha256, evaluation.signing_fingerprint): merge_key_copies(evaluation, copies, now)
        for signature in result.signatures
        for evaluation in signature.judgements
        if evaluation.is_accepted and evaluation.fingerprint in signers.get(signature.document.sha256, ())
    }
    if not evaluations:
        return result

    def update_observation(observation: Observation) -> Observation:
        if not isinstance(observation, SignedBy) or not observation.vouches:
            return observation
        evaluation = evaluations[observation.document.sha256, observation.signing_fingerprint]
        forbidden = rule is not None and evaluation.state is not SignatureState.GOOD
        return replace(
            observation,
            state=evaluation.state,
            valid_when_signed=evaluation.valid_when_signed,
            signed_after_expiry=evaluation.signed_after_expiry,
            refused=f"{rule} requires an unexpired key" if forbidden else "",
        )

    updated = replace(
        result,
        observations=tuple((hash_, update_observation(observation)) for hash_, observation in result.observations),
    )
    rejected = signers_by_document(updated).keys() != signers.keys()
    severity = Severity.ERROR if rejected else Severity.WARNING
    problems = [
        problem
        for problem in result.problems
        if (problem.code, problem.severity) != (ProblemCode.SIGNING_KEY_EXPIRED, Severity.WARNING)
    ]
    for evaluation in evaluations.values():
        problems += _report(evaluation, rule, severity, result.source.id)
    updated = replace(updated, problems=tuple(dict.fromkeys(problems)))
    return _reject(updated) if rejected else updated


def _reject(result: SourceResult) -> SourceResult:
    """Withdraw all evidence of a registry whose checksums no longer have an accepted signature."""
    reason = "the policy rejects the signing key as expired or revoked"
    observations = tuple(
        (hash_, replace(observation, refused=observation.refused or reason))
        for hash_, observation in result.observations
    )
    return replace(result, observations=observations, lists=())


def _report(evaluation: KeyEvaluation, rule: Rule | None, severity: Severity, source: str) -> Iterator[Problem]:
    if evaluation.state is SignatureState.REVOKED:
        yield Problem(
            code=ProblemCode.SIGNING_KEY_REVOKED,
            severity=severity,
            message=f"signing key {evaluation.key_id} is revoked, according to the policy's `public_key` file",
            hint="upgrade to a release that is signed with the publisher's current key",
            source=source,
        )
    elif evaluation.state is not SignatureState.GOOD:
        problem = build_expiry_warning(evaluation, source=source)
        if rule is not None:
            message = f"{describe_expiry(evaluation)}. The policy requires unexpired keys ({rule})"
            problem = replace(problem, severity=severity, message=message, cause=None)
        yield problem
