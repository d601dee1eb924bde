"""The causes for which a mirror's package cannot be approved."""

from enum import Enum, auto

from lockwarden.core.authentication.evidence.source_answers import PackageFacts
from lockwarden.core.review.gate.model import Refusal, RefusalKind
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.trust.policy.applied_policy import AppliedPolicy


class Rejection(Enum):
    INIT_FAILS = auto()
    KEY_NOT_PINNED = auto()
    NO_ACCEPTED_SIGNATURE = auto()
    """The policy needs a signature that is missing, or whose key it no longer accepts."""
    REQUIREMENT = auto()
    """The package does not meet a `require` block."""
    REPLACEMENT = auto()
    """The origin registry has the same package, but it may have replaced the one that was first published."""
    OTHER_SIGNER = auto()
    """An earlier run saw the release with another signer."""


def classify_key_fault(policy: AppliedPolicy) -> Rejection:
    """Return why the policy does not accept the release's signature."""
    if policy.alarmed:
        return Rejection.KEY_NOT_PINNED
    return Rejection.NO_ACCEPTED_SIGNATURE


def classify_violation(package: PackageFacts, evidence: Evidence, policy: AppliedPolicy) -> Rejection:
    """Return why the policy forbids a package that has the origin's files."""
    # The origin's copy confirms the files, unless the policy has refused its signature.
    if any(map(evidence.confirms, package.hashes)):
        return Rejection.REQUIREMENT
    return classify_key_fault(policy)


def classify_refusal(refusal: Refusal) -> Rejection:
    """Return why the gate would not add the hash of a package that has the origin's files."""
    if refusal.kind is RefusalKind.REPLACED:
        return Rejection.REPLACEMENT
    return Rejection.OTHER_SIGNER
