"""Warn about a release in an official namespace that the official key did not sign."""

from collections.abc import Iterator

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.official import find_official_key
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.trust.policy.pins import signers_by_document
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem


def find_unofficial_signers(audit: Audit) -> frozenset[str]:
    """Return the keys that signed the release in place of its official key. Empty if it has no official key."""
    official = find_official_key(audit.address)
    if official is None or audit.origin is None:
        return frozenset()
    documents = signers_by_document(audit.origin).values()
    return frozenset(signer for signers in documents if official.fingerprint not in signers for signer in signers)


def check_official_signer(audit: Audit, policy: Policy) -> Iterator[Problem]:
    """Yield one warning per unexpected key. Its text names no release, because one key usually signs many."""
    official = find_official_key(audit.address)
    # A pin is the user's own decision about who may sign, so it replaces the built-in expectation.
    if official is None or audit.origin is None or policy.keys_for(audit.address):
        return
    for fingerprint in sorted(find_unofficial_signers(audit)):
        yield Problem(
            code=ProblemCode.UNOFFICIAL_KEY,
            severity=Severity.WARNING,
            message=f"signing key {fingerprint} is not {official.publisher}'s official key, {official.fingerprint}",
            hint=f"look for the new fingerprint on {official.publisher}'s website. If it is there, or if your own "
            "proxy signs with this key, pin it with `lockwarden pin`",
            subject=fingerprint,
            source=audit.origin.source.id,
            cause=Cause(code=ProblemCode.UNOFFICIAL_KEY, subject=f"{official.publisher} {fingerprint}"),
        )
