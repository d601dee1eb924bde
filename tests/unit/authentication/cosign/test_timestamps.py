"""Signing times from RFC 3161 timestamps, generated with OpenSSL.

OpenSSL uses the system clock, so the certificates are issued for the current time.
"""

import base64
import shutil
import subprocess
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from builders.cosign import DIGEST, b64, text
from builders.sigstore import Json, SigstoreWorld, decode_b64
from builders.tables import table
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from lockwarden.core.authentication.cosign import keyless
from lockwarden.core.authentication.cosign.bundle_parts import BundleParts
from lockwarden.core.authentication.keys.schemes import EvidenceState

_CONFIGURATION = """[ tsa ]
default_tsa = tsa1
[ tsa1 ]
serial = {folder}/serial
signer_cert = {folder}/tsa.pem
signer_key = {folder}/tsa.key
certs = {folder}/tsa.pem
signer_digest = sha256
default_policy = 1.2.3.4
digests = sha256
ess_cert_id_alg = sha256
"""


class TimeStamper:
    """A timestamp authority backed by `openssl ts`."""

    def __init__(self, folder: Path, now: datetime) -> None:
        self.folder = folder
        root, tsa_key = (ec.derive_private_key(n, ec.SECP256R1()) for n in (31, 32))
        root_name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "time root")])
        name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "time")])

        def issue(subject: x509.Name, key: ec.EllipticCurvePrivateKey, *, ca: bool) -> x509.Certificate:
            builder = (
                x509.CertificateBuilder().subject_name(subject).issuer_name(root_name).public_key(key.public_key())
            )
            builder = builder.serial_number(9 if ca else 10).not_valid_before(now - timedelta(days=1))
            builder = builder.not_valid_after(now + timedelta(days=1))
            builder = builder.add_extension(x509.BasicConstraints(ca=ca, path_length=None), critical=True)
            if not ca:
                usages = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.TIME_STAMPING])
                builder = builder.add_extension(usages, critical=True)
            return builder.sign(root, hashes.SHA256())

        self.chain = [issue(name, tsa_key, ca=False), issue(root_name, root, ca=True)]
        (folder / "tsa.pem").write_bytes(self.chain[0].public_bytes(Encoding.PEM))
        (folder / "tsa.key").write_bytes(tsa_key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        (folder / "tsa.cnf").write_text(_CONFIGURATION.format(folder=folder))
        (folder / "serial").write_text("01\n")

    def token(self, data: bytes) -> str:
        (self.folder / "data").write_bytes(data)
        query = ["ts", "-query", "-data", "data", "-sha256", "-cert", "-out", "query"]
        reply = ["ts", "-reply", "-config", "tsa.cnf", "-queryfile", "query", "-out", "reply"]
        for command in (query, reply):
            subprocess.run(["openssl", *command], cwd=self.folder, check=True, capture_output=True, timeout=60)
        return base64.b64encode((self.folder / "reply").read_bytes()).decode()

    def as_root_entry(self) -> Json:
        certificates = [{"rawBytes": b64(certificate.public_bytes(Encoding.DER))} for certificate in self.chain]
        return {
            "subject": {"organization": "tests", "commonName": "time"},
            "uri": "https://time.example.test",
            "certChain": {"certificates": certificates},
            "validFor": {"start": "2026-01-01T00:00:00Z"},
        }


def test_only_valid_trusted_timestamp_proves_signing_time(tmp_path: Path) -> None:
    if shutil.which("openssl") is None:
        pytest.skip("openssl is not installed, so time-stamps were NOT tested against a real authority")
    now = datetime.now(UTC)
    stamper = TimeStamper(tmp_path, now)
    world = SigstoreWorld(at=now, not_before=now - timedelta(minutes=1))
    bundle = world.bundle()
    signature = decode_b64(bundle["dsseEnvelope"]["signatures"][0]["sig"])
    right, other = stamper.token(signature), stamper.token(b"other bytes")
    root = {**world.trusted_root(), "timestampAuthorities": [stamper.as_root_entry()]}

    def outcome(*tokens: str, root: Json = root, promised: bool = False) -> keyless.IdentityOutcome:
        stamped = {**bundle, "verificationMaterial": {**bundle["verificationMaterial"]}}
        (entry,) = stamped["verificationMaterial"]["tlogEntries"]
        omitted = set() if promised else {"inclusionPromise", "integratedTime"}
        stamped["verificationMaterial"]["tlogEntries"] = [{k: v for k, v in entry.items() if k not in omitted}]
        stamps = [{"signedTimestamp": token} for token in tokens]
        stamped["verificationMaterial"]["timestampVerificationData"] = {"rfc3161Timestamps": stamps}
        return keyless._verify_bundle(text(stamped), text(root), DIGEST)

    good = outcome(right)
    assert (good.state, good.detail) == (EvidenceState.GOOD, "")
    assert good.signed_at is not None
    assert abs(good.signed_at - now) < timedelta(minutes=9)
    assert outcome(right, promised=True).signed_at == now.replace(microsecond=0)
    assert outcome(other).state is EvidenceState.LOG_PROOF_MISSING
    assert outcome(right, right).state is EvidenceState.BAD
    assert outcome(right, stamper.token(signature)).state is EvidenceState.UNSUPPORTED
    assert outcome(right, root=world.trusted_root()).state is EvidenceState.LOG_UNKNOWN
    expired = {**stamper.as_root_entry(), "validFor": {"end": "2026-02-01T00:00:00Z", "start": "2026-01-01T00:00:00Z"}}
    assert outcome(right, root={**root, "timestampAuthorities": [expired]}).state is not EvidenceState.GOOD


@table(
    ("message", "state"),
    [
        ("invalid signing cert: expired at time of signing, time via x", EvidenceState.CERTIFICATE_NOT_VALID),
        ("Invalid Timestamp Response", EvidenceState.MALFORMED),
        ("not enough sources of verified time", EvidenceState.LOG_PROOF_MISSING),
        ("no Timestamp Authorities have been provided to validate this", EvidenceState.LOG_UNKNOWN),
        ("whatever it says next year", EvidenceState.BAD),
    ],
)
def test_classify_sigstore_error(message: str, state: EvidenceState) -> None:
    assert keyless._classify_error(message) is state


@pytest.mark.parametrize(("count", "known"), [(1, True), (2, False)])
def test_signing_time_requires_single_timestamp(count: int, known: bool) -> None:
    when = datetime(2026, 6, 1, tzinfo=UTC)
    stamps = [SimpleNamespace(tst_info=SimpleNamespace(gen_time=when))] * count
    data = SimpleNamespace(rfc3161_timestamps=stamps)
    bundle: Any = SimpleNamespace(verification_material=SimpleNamespace(timestamp_verification_data=data))
    assert keyless._get_signing_time(bundle, BundleParts()) == (when if known else None)


def test_multiple_timestamps_need_inclusion_promise(monkeypatch: pytest.MonkeyPatch) -> None:
    stub: Callable[..., keyless.IdentityOutcome] = lambda *_: keyless.IdentityOutcome(state=EvidenceState.GOOD)  # noqa: E731
    monkeypatch.setattr(keyless, "_run_sigstore", stub)
    outcome = keyless._verify_at_signing_time(b"", b"", {}, BundleParts(), DIGEST)
    assert (outcome.state, "multiple timestamps" in outcome.detail) == (EvidenceState.UNSUPPORTED, True)


@pytest.mark.parametrize("end", ["never", 7, "2026-13-01T00:00:00Z"])
def test_authority_with_unparsable_dates_is_invalid(end: object) -> None:
    when = datetime(2026, 6, 1, tzinfo=UTC)
    assert not keyless._is_valid_at({"validFor": {"end": end}}, when)
    assert keyless._is_valid_at({"validFor": {"end": "2026-06-02T00:00:00"}}, when)
    assert keyless._is_valid_at({"publicKey": {"validFor": 7}}, when)
