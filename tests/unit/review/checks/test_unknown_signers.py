"""If the policy denies a key, a release whose signer is unknown is not known to be allowed."""

from pathlib import Path

import pytest

from lockwarden.core.authentication.evidence.observations import Document
from lockwarden.core.authentication.evidence.source_answers import (
    DIRECT,
    Audit,
    DocumentSignature,
    Outcome,
    SourceKind,
    SourceRef,
    SourceResult,
)
from lockwarden.core.authentication.keys.signing_keys import Conclusion, ConclusionKind
from lockwarden.core.review.checks.denials import check_denied_signers
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.problem import Problem

DENY = f'deny {{\n signing_key = "{"A" * 40}"\n reason = "leaked"\n}}\n'
PIN = f'signing_key "{"B" * 40}" {{\n providers = ["*/*/*"]\n}}\n'
BAD_SIGNATURE = Problem(code=ProblemCode.SIGNATURE_BAD, severity=Severity.ERROR, message="bad")


def is_unchecked(host: str = "registry.terraform.io", *, issuers=(), rules: str = DENY, **fields) -> bool:
    signature = DocumentSignature(
        document=Document(name="SHA256SUMS", url="", sha256=""),
        judgements=(),
        issuers=issuers,
        conclusion=Conclusion(kind=next(iter(ConclusionKind))),
    )
    source = SourceRef(id=DIRECT, kind=SourceKind.DIRECT, location="")
    origin = SourceResult(source=source, outcome=Outcome.ANSWERED, signatures=(signature,), **fields)
    audit = Audit(address=ProviderAddress.parse(f"{host}/a/b"), version=Version(1, 0, 0), source_answers=(origin,))
    policy = read_policy(rules.encode(), path="policy", folder=Path("/"))
    return [problem.code for problem in check_denied_signers(audit, policy)] == [ProblemCode.DENIED_KEY_UNCHECKED]


def test_unsigned_release_is_not_signed_by_the_key() -> None:
    assert not is_unchecked()


def test_provider_without_a_registry_is_unchecked() -> None:
    assert is_unchecked("terraform.local")


def test_unverified_signature_is_unchecked_unless_it_is_an_error_already() -> None:
    assert is_unchecked(issuers=("A" * 16,))
    assert not is_unchecked(issuers=("A" * 16,), problems=(BAD_SIGNATURE,))


@pytest.mark.parametrize(
    ("host", "rules", "expected"),
    [("registry.terraform.io", DENY, True), ("registry.terraform.io", DENY + PIN, False), ("acme.com", DENY, False)],
)
def test_proxy_for_a_public_registry_needs_a_pin(host: str, rules: str, expected: bool) -> None:
    assert is_unchecked(host, rules=rules, proxy="proxy.acme.com") is expected


def test_pin_for_another_provider_does_not_identify_a_proxys_signer() -> None:
    other_pin = PIN.replace("*/*/*", "registry.terraform.io/other/*")
    assert is_unchecked(rules=DENY + other_pin, proxy="proxy.example.test")
