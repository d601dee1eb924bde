"""`init` proposes the signer of the approvals file as a commented-out rule."""

from pathlib import Path

from builders.audits import h1
from builders.review_contexts import approval
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme
from lockwarden.core.review.signers.signers_proposal import propose_approval_signers
from lockwarden.core.trust.approvals.model import Approvals, DocumentVerdict
from lockwarden.core.trust.policy.read import read_policy

FINGERPRINT = "SHA256:lbmsoA0yIEcEiVDRnMWuzm+nV+3ZEEpVIURqFoeSspg"
UNKNOWN_KEY = DocumentVerdict(state=EvidenceState.NO_KNOWN_KEY, scheme=SignatureScheme.SSHSIG, signer=FINGERPRINT)
APPROVALS = Approvals(path=".lockwarden/approvals.hcl", records=(approval(h1("a")),), signer="ada@example.test")


def test_proposal_takes_effect_only_when_uncommented() -> None:
    text = propose_approval_signers(APPROVALS, (UNKNOWN_KEY, None, UNKNOWN_KEY)).decode()
    assert all(line.startswith("#") for line in text.splitlines())
    assert "under the name ada@example.test" in text
    commented = read_policy(text.encode(), path="p", folder=Path("/srv"))
    assert (commented.other_keys, commented.keys) == ((), ())
    block = text[text.index("# signing_key") :].replace("# ", "").replace("#", "")
    (key,) = read_policy(block.encode(), path="p", folder=Path("/srv")).other_keys
    assert (key.fingerprint, key.owner) == (FINGERPRINT, "ada@example.test")
    assert [provider.text for provider in key.providers] == [str(APPROVALS.records[0].address)]


def test_empty_file_proposes_all_providers_and_no_owner() -> None:
    text = propose_approval_signers(replace(APPROVALS, records=(), signer=""), (UNKNOWN_KEY,)).decode()
    assert 'providers = ["*/*/*"]' in text
    assert "owner=" not in text.replace(" ", "")


@table(
    "verdict",
    [
        None,
        replace(UNKNOWN_KEY, state=EvidenceState.BAD),
        replace(UNKNOWN_KEY, state=EvidenceState.GOOD),
        replace(UNKNOWN_KEY, scheme=SignatureScheme.MINISIGN),
    ],
)
def test_only_unknown_ssh_signers_are_proposed(verdict: DocumentVerdict | None) -> None:
    assert propose_approval_signers(APPROVALS, (verdict,)) == b""
