"""Report results that rest on a mirror alone, and pinned signers that no rule enforces."""

from collections.abc import Iterator, Sequence

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.review.checks.requirements import is_signed_with
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.pending_checks import WITH_ORIGIN_HINT, suggest_origin_check
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.model import Policy, PolicyRequirement, Rule
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

_TRUST_MIRROR_HINT = "if you trust the mirror, add a `mirror` block with `trusted = true` to the policy"


def check_mirror_only(
    entry: LockedProvider, evidence: Evidence, requirements: Sequence[PolicyRequirement]
) -> Iterator[Problem]:
    """Report confirmed hashes that were compared with neither the origin nor a mirror that the policy trusts."""
    if evidence.has_authority:
        return
    matches = [
        (hash_, observation.source)
        for hash_ in entry.hash_set
        for observation in evidence.get_observations(hash_)
        if evidence.is_sufficient(hash_, observation)
    ]
    mirrors = " and ".join(sorted({evidence.audit.name_source(source) for _, source in matches}))
    rule = next((requirement.rule for requirement in requirements if requirement.origin), None)
    can_add_origin = evidence.origin is None and not evidence.audit.is_in_house
    left_out = evidence.audit.left_out_origin
    origin_status = "The origin registry and its signatures were not checked"
    if left_out is not None:
        origin_status = f"The origin registry was left out, because {left_out.label}"
    if matches and rule is not None:
        yield Problem(
            code=ProblemCode.ORIGIN_REQUIRED,
            severity=Severity.ERROR,
            message=f"the hashes were confirmed only against {mirrors}, but {rule} requires confirmation by the "
            "origin registry",
            hint=suggest_origin_check(evidence.audit) if evidence.origin is None else _TRUST_MIRROR_HINT,
        )
    elif can_add_origin and not all(
        any(is_signed_with(scheme, hash_, evidence) for scheme in SignatureScheme) for hash_, _ in matches
    ):
        yield Problem(
            code=ProblemCode.MIRROR_ONLY,
            severity=Severity.WARNING,
            message=f"the hashes were confirmed only against {mirrors}. {origin_status}",
            subject=left_out or "",
            hint=suggest_origin_check(evidence.audit),
        )


def check_registry_proxy(evidence: Evidence, requirements: Sequence[PolicyRequirement]) -> Iterator[Problem]:
    """Report a result that rests on a proxy for a public registry."""
    if not evidence.rests_on_proxy:
        return
    registry = evidence.audit.address.hostname.display
    rule = next((requirement.rule for requirement in requirements if requirement.origin), None)
    if rule is None:
        yield Problem(
            code=ProblemCode.REGISTRY_PROXIED,
            severity=Severity.NOTE,
            message=f"the checksums and signing key came from {evidence.origin_name}. {registry} was not contacted",
            hint=WITH_ORIGIN_HINT,
        )
    else:
        yield Problem(
            code=ProblemCode.ORIGIN_REQUIRED,
            severity=Severity.ERROR,
            message=f"the hashes were checked only against {evidence.origin_name}, but {rule} requires confirmation "
            "by the origin registry",
            hint=WITH_ORIGIN_HINT + ", or pin the provider's signing key in the policy",
        )


def check_manifest_only(entry: LockedProvider, evidence: Evidence) -> Iterator[Problem]:
    """Fail an entry whose only hash is confirmed, but belongs to no package."""
    hashes = [hash_ for hash_ in entry.hash_set if hash_.usable]
    if hashes and all(map(evidence.locks_no_package, hashes)):
        yield Problem(
            code=ProblemCode.INSTALL_FAILS,
            severity=Severity.ERROR,
            message="the only locked hash is the checksum of the release's manifest.json, so no package can match",
            hint="restore this provider's hashes from Git, or lock them from the origin registry",
        )


def check_pinned_signers(audit: Audit, policy: Policy) -> Iterator[Problem]:
    """Warn about OCI mirrors that lack a signature by a pinned cosign key or identity, unless a rule requires one."""
    address = audit.address
    pins: list[tuple[Rule, SignatureScheme]] = [
        (key.rule, key.scheme) for key in policy.other_keys_for(address) if key.scheme is SignatureScheme.COSIGN_KEY
    ]
    pins += [(identity.rule, SignatureScheme.SIGSTORE) for identity in policy.identities_for(address)]
    required = {scheme for requirement in policy.requirements_for(address) for scheme in requirement.signatures}
    if not pins or any(scheme in required for _, scheme in pins):
        return
    rule, scheme = pins[0]
    for result in audit.source_answers:
        is_conclusive = result.outcome is Outcome.ANSWERED and not result.signature_gaps
        is_signed = any(signature.counts for signature in result.other_signatures)
        if result.source.kind.traits.has_signed_indexes and is_conclusive and not is_signed:
            yield Problem(
                code=ProblemCode.SIGNER_NOT_ENFORCED,
                severity=Severity.WARNING,
                message=f"the release's OCI index on {result.source.id} has no valid signature by the signer pinned "
                f"in {rule}. This is only a warning, because no `require` block makes the signature mandatory",
                hint=f'to make the signature mandatory, add a `require` block with `providers = ["{address}"]` '
                f'and `signatures = ["{scheme}"]` to the policy',
                source=result.source.id,
            )
