"""Key expiry, revocation and subkeys in the TUI, using real signatures and a fixed clock."""

import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.gpg_keyring import DOCUMENT, NOW, GpgKeyring, Key
from fakes.releases import DIRECT, audit, release
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, DocumentSignature, Outcome, SourceResult
from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import Conclusion, ConclusionKind
from lockwarden.core.review.signers.key_use import collect_key_uses, find_unknown_issuers
from lockwarden.tui.keys.render import render_key_detail, render_unknown_issuer_detail

RELEASE = release("registry.opentofu.org/acme/widget", "1.0.0")


@pytest.fixture(scope="module")
def workshop() -> Iterator[GpgKeyring]:
    gpg = shutil.which("gpg")
    assert gpg, "gpg is needed for these tests"
    home = Path(tempfile.mkdtemp(prefix="lw-"))
    try:
        yield GpgKeyring(gpg, home)
    finally:
        subprocess.run(["gpgconf", "--homedir", str(home), "--kill", "all"], capture_output=True)
        shutil.rmtree(home, ignore_errors=True)


def audit_signature(workshop: GpgKeyring, directory: Path, signature: bytes, *offered: str) -> Audit:
    """Return the audit of a registry that serves this signature and these keys."""
    verifier = SignatureVerifier(Path(workshop.gpg), clock=lambda: NOW, folder=directory)
    report = verify_now(verifier, document=DOCUMENT, signature=signature, offered=offered)
    keys = tuple(dict.fromkeys(key for evaluation in report.judgements for key in evaluation.keys))
    verified = DocumentSignature(
        document=RELEASE.sums,
        judgements=report.judgements,
        issuers=report.issuers,
        conclusion=Conclusion(kind=ConclusionKind.ACCEPTED),
    )
    return audit(RELEASE, SourceResult(source=DIRECT, outcome=Outcome.ANSWERED, signatures=(verified,), keys=keys))


def render_key(key: Key, result: Audit) -> str:
    uses = collect_key_uses([result])
    use = next(candidate for candidate in uses if candidate.key.fingerprint == key.fingerprint)
    return render_key_detail(use, uses, (), 120).plain


def test_key_details_show_expiry_revocation_and_subkeys(workshop: GpgKeyring, tmp_path: Path) -> None:
    expiring = workshop.make("Old <old@widget.example>", expires="20251231T000000")
    text = render_key(expiring, audit_signature(workshop, tmp_path, workshop.sign(expiring), workshop.armor(expiring)))
    assert "expires             2025-12-31" in text
    assert "valid now           ! no, expired: the key expired on 2025-12-31" in text
    assert "signed on 2025-03-01, key valid at signing time" in text

    compromised = workshop.make("Lost <lost@widget.example>")
    signature = workshop.sign(compromised)
    workshop.revoke(compromised, reason=1, when="20250401T000000")
    text = render_key(compromised, audit_signature(workshop, tmp_path, signature, workshop.armor(compromised)))
    assert "valid now           ✗ no, revoked: " in text
    assert "compromised" in text
    assert "✗ acme/widget 1.0.0: revoked key, " in text

    offline = workshop.add_subkey(workshop.make("Offline <offline@widget.example>", usage="cert"))
    subkey = offline.subkeys[0]
    by_subkey = workshop.sign(subkey)
    both = (workshop.armor(expiring), workshop.armor(offline))
    result = audit_signature(workshop, tmp_path, by_subkey, *both)
    grouped = " ".join(subkey[start : start + 4] for start in range(0, 40, 4))
    text = render_key(offline, result)
    assert f"signing subkey      {grouped}" in text
    assert f"signed with subkey {grouped}" in text
    assert "valid now           ✓ yes" in text
    assert "in the registry, but did not sign SHA256SUMS from " in render_key(expiring, result)

    unknown = audit_signature(workshop, tmp_path, by_subkey, workshop.armor(expiring))
    (issuer,) = find_unknown_issuers([unknown])
    text = render_unknown_issuer_detail(issuer, 120).plain
    assert f"claimed signer      {grouped}" in text
    assert "published key       " in text
    assert replace(issuer, offered=()).issuers == (subkey,)
