"""Problem codes and severities for signatures on the approvals file."""

from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme
from lockwarden.core.authentication.ssh.allowed_signers import AllowedSigners, IgnoredLine
from lockwarden.core.trust.approvals.model import Approvals, DocumentVerdict
from lockwarden.core.trust.approvals.signature_problems import (
    report_approval_signature,
    report_signed_approvals,
    report_unsigned_approvals,
)
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values.severity import Severity

APPROVALS = Approvals(path="approvals.hcl")
GOOD = DocumentVerdict(
    state=EvidenceState.GOOD, scheme=SignatureScheme.SSHSIG, signer="SHA256:lbms", owner="Ada", serial=7
)
PLAIN = Policy(path=".lockwarden.hcl")


def list_problems(verdict: DocumentVerdict, policy: Policy = PLAIN) -> list[tuple[str, Severity]]:
    return [(problem.code, problem.severity) for problem in report_approval_signature(verdict, APPROVALS, policy)]


def test_good_signature_reports_only_replay_and_unknown_age() -> None:
    assert list_problems(GOOD) == []
    assert list_problems(replace(GOOD, replayed="its serial number is not higher")) == [
        ("approvals-replayed", Severity.ERROR)
    ]
    assert list_problems(replace(GOOD, age_unknown="nobody knows")) == [("approvals-age-unknown", Severity.WARNING)]


@table(
    ("state", "code", "severity"),
    [
        (EvidenceState.BAD, "approvals-signature-bad", Severity.ERROR),
        (EvidenceState.MALFORMED, "approvals-signature-unusable", Severity.ERROR),
        (EvidenceState.SOMETHING_ELSE, "approvals-signature-unusable", Severity.ERROR),
        (EvidenceState.UNSUPPORTED, "approvals-signature-unsupported", Severity.WARNING),
        (EvidenceState.NO_KNOWN_KEY, "approvals-signer-unknown", Severity.NOTE),
        (EvidenceState.KEY_REVOKED, "approvals-signer-not-valid", Severity.ERROR),
        (EvidenceState.KEY_EXPIRED, "approvals-signer-not-valid", Severity.WARNING),
        (EvidenceState.KEY_NOT_YET_VALID, "approvals-signer-not-valid", Severity.WARNING),
    ],
)
def test_signature_state_determines_code_and_severity(state: EvidenceState, code: str, severity: Severity) -> None:
    (problem,) = report_approval_signature(replace(GOOD, state=state, detail="so it is"), APPROVALS, PLAIN)
    assert (problem.code, problem.severity) == (code, severity)
    assert "approvals.hcl" in problem.message
    assert "Ada (SHA256:lbms)" in problem.message
    assert "so it is" in problem.message
    anonymous = DocumentVerdict(state=state, detail="so it is")
    (problem,) = report_approval_signature(anonymous, Approvals(), PLAIN)
    assert problem.message.endswith(".lockwarden/approvals.hcl: so it is")


def test_ignored_signer_lines_are_reported_for_unknown_key() -> None:
    ignored = tuple(IgnoredLine(line, "it has no key") for line in range(1, 6))
    policy = Policy(path="p", allowed_signers=AllowedSigners(path="keys/allowed", ignored=ignored))
    assert list_problems(GOOD, policy) == []
    *_, problem = report_approval_signature(replace(GOOD, state=EvidenceState.NO_KNOWN_KEY), APPROVALS, policy)
    assert problem.code == "allowed-signers-void"
    assert "line 3: it has no key; and 2 more" in problem.message
    single = replace(policy, allowed_signers=AllowedSigners(path="keys/allowed", ignored=ignored[:1]))
    *_, problem = report_approval_signature(replace(GOOD, state=EvidenceState.NO_KNOWN_KEY), APPROVALS, single)
    assert problem.message.endswith("line 1: it has no key")


def test_applied_and_ignored_approvals_are_reported() -> None:
    note = report_signed_approvals(replace(GOOD, owner=""), APPROVALS, "main")
    assert note.code == "approvals-signed"
    assert all(detail in note.message for detail in ("SHA256:lbms", "serial = 7", "main"))
    strict = Policy(path="strict.hcl", approvals_signed=True)
    for policy in (strict, replace(PLAIN, also=(strict,))):
        problem = report_unsigned_approvals(APPROVALS, 2, policy)
        assert problem.code == "approvals-not-signed"
        assert all(detail in problem.message for detail in ("2 approvals", "approvals.hcl", "strict.hcl"))
    assert "1 approval in" in report_unsigned_approvals(APPROVALS, 1, strict).message
