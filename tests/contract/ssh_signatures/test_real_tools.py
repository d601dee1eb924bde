"""Signature interoperability tests with OpenSSH, minisign and signify."""

import shutil
import subprocess
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.document_signing import NAMESPACE, Minisigner, Signer, all_signers, ed25519, security_key
from tiers import report_missing_tool

from lockwarden.core.authentication.ssh.allowed_signers import read_allowed_signers
from lockwarden.core.authentication.ssh.minisign import read_minisign_key, read_minisign_signature
from lockwarden.core.authentication.ssh.ssh_keys import parse_ssh_key
from lockwarden.core.authentication.ssh.ssh_signature import read_ssh_signature
from lockwarden.core.authentication.ssh.verification import is_good_minisign, is_good_ssh

DOCUMENT = b'approval "registry.example.test/acme/widget" {}\n'


def require_tool(name: str) -> str:
    path = shutil.which(name)
    if path is None:
        report_missing_tool(name)
    return path


def run(*args: str | Path, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
    return subprocess.run([str(arg) for arg in args], input=stdin, capture_output=True)


def write_private_key(directory: Path, signer: Signer) -> Path:
    path = directory / "key"
    path.write_bytes(signer.private)
    path.chmod(0o600)
    return path


def ssh_keygen_verifies(directory: Path, line: str, signature: str, *options: str) -> bool:
    (directory / "allowed").write_text(line + "\n")
    (directory / "signature").write_text(signature)
    args = ("-Y", "verify", "-f", str(directory / "allowed"), "-I", "ada@example.test", "-n", NAMESPACE, *options)
    return run(require_tool("ssh-keygen"), *args, "-s", directory / "signature", stdin=DOCUMENT).returncode == 0


@pytest.mark.parametrize("signer", all_signers(), ids=lambda signer: signer.name)
def test_ssh_keygen_interoperability(tmp_path: Path, signer: Signer) -> None:
    keygen = require_tool("ssh-keygen")
    assert ssh_keygen_verifies(tmp_path, f"ada@example.test {signer.public}", signer.over(DOCUMENT))
    if not signer.private:
        return  # signing would need the hardware key
    result = run(keygen, "-Y", "sign", "-f", write_private_key(tmp_path, signer), "-n", NAMESPACE, stdin=DOCUMENT)
    signature = read_ssh_signature(result.stdout.decode())
    assert (signature.key.fingerprint, signature.namespace) == (signer.fingerprint, NAMESPACE)
    assert is_good_ssh(signature, DOCUMENT)
    assert not is_good_ssh(signature, DOCUMENT + b" ")


def test_git_signature_has_different_namespace(tmp_path: Path) -> None:
    result = run(
        require_tool("ssh-keygen"),
        "-Y",
        "sign",
        "-f",
        write_private_key(tmp_path, ed25519()),
        "-n",
        "git",
        stdin=DOCUMENT,
    )
    signature = read_ssh_signature(result.stdout.decode())
    assert signature.namespace == "git"
    assert is_good_ssh(signature, DOCUMENT), "good, and not for what we ask"


@pytest.mark.parametrize(
    ("principals", "options", "at"),
    [
        ("ada@example.test", "", ""),
        ("bob@example.test", "", ""),
        ("*@example.test", "", ""),
        ("ADA@example.test", "", ""),
        ("*@example.test,!ada@*", "", ""),
        ("!bob@*,?da@example.test", "", ""),
        ('"ada@example.test"', "", ""),
        ("ada@example.test", 'namespaces="git"', ""),
        ("ada@example.test", f'namespaces="git,{NAMESPACE}"', ""),
        ("ada@example.test", 'namespaces="*@lockwarden"', ""),
        ("ada@example.test", "cert-authority", ""),
        ("ada@example.test", 'what="this"', ""),
        ("ada@example.test", 'namespaces="git', ""),
        ("ada@example.test", 'valid-after="20260101Z"', "20251231235959Z"),
        ("ada@example.test", 'valid-after="20260101Z"', "20260101000000Z"),
        ("ada@example.test", 'valid-before="20270101Z"', "20270101000000Z"),
        ("ada@example.test", 'valid-before="20270101Z"', "20270101000001Z"),
        ("ada@example.test", 'valid-before="20270101Z",valid-after="20270101Z"', "20270101000000Z"),
    ],
)
def test_allowed_signers_matching_agrees_with_ssh_keygen(
    tmp_path: Path, principals: str, options: str, at: str
) -> None:
    """Lockwarden requires `namespaces`. This test waives that rule in order to compare the other options."""
    signer = ed25519()
    line = f"{principals} {options} {signer.public}"
    theirs = ssh_keygen_verifies(tmp_path, line, signer.over(DOCUMENT), *(["-O", f"verify-time={at}"] if at else []))
    now = datetime.strptime(at, "%Y%m%d%H%M%SZ").replace(tzinfo=UTC) if at else None
    entries = read_allowed_signers(line.encode(), path="allowed").find_by_key(parse_ssh_key(signer.blob))
    ours = any(
        allowed_signer.matches_principal("ada@example.test")
        and (not allowed_signer.namespaces or allowed_signer.allows_namespace(NAMESPACE))
        and (now is None or not (allowed_signer.is_not_yet_valid(now) or allowed_signer.has_expired(now)))
        for allowed_signer in entries
    )
    assert ours is theirs


def test_ssh_keygen_accepts_signature_without_user_presence(tmp_path: Path) -> None:
    signer = security_key("sk-ssh-ed25519@openssh.com", flags=0)
    assert ssh_keygen_verifies(tmp_path, f"ada@example.test {signer.public}", signer.over(DOCUMENT)) is True


def test_minisign_interoperability(tmp_path: Path) -> None:
    minisign = require_tool("minisign")
    document = tmp_path / "document"
    document.write_bytes(DOCUMENT)
    ours = Minisigner()
    for hashed in (True, False):
        (tmp_path / "ours.minisig").write_text(ours.over(DOCUMENT, hashed=hashed))
        verify = ("-V", "-m", document, "-x", tmp_path / "ours.minisig")
        assert run(minisign, *verify, "-P", ours.public).returncode == 0
    keys = ("-p", tmp_path / "pub", "-s", tmp_path / "sec")
    assert run(minisign, "-G", "-W", *keys).returncode == 0
    assert run(minisign, "-S", "-s", tmp_path / "sec", "-m", document, "-t", "serial 7").returncode == 0
    key = read_minisign_key((tmp_path / "pub").read_text().split("\n")[1])
    signature = read_minisign_signature((tmp_path / "document.minisig").read_text())
    assert (signature.comment, signature.hashed) == ("serial 7", True)
    assert is_good_minisign(signature, DOCUMENT, key)
    assert not is_good_minisign(signature, DOCUMENT + b" ", key)


def test_signify_interoperability(tmp_path: Path) -> None:
    signify = require_tool("signify-openbsd")
    document = tmp_path / "document"
    document.write_bytes(DOCUMENT)
    ours = Minisigner()
    (tmp_path / "ours.pub").write_text(f"untrusted comment: ours\n{ours.public}\n")
    (tmp_path / "ours.sig").write_text(ours.by_signify(DOCUMENT))
    verify = ("-V", "-q", "-p", tmp_path / "ours.pub", "-x", tmp_path / "ours.sig", "-m", document)
    assert run(signify, *verify).returncode == 0
    assert run(signify, "-G", "-n", "-p", tmp_path / "a.pub", "-s", tmp_path / "a.sec").returncode == 0
    assert run(signify, "-S", "-s", tmp_path / "a.sec", "-m", document, "-x", tmp_path / "a.sig").returncode == 0
    key = read_minisign_key((tmp_path / "a.pub").read_text().split("\n")[1])
    signature = read_minisign_signature((tmp_path / "a.sig").read_text())
    assert signature.scheme == "signify"
    assert is_good_minisign(signature, DOCUMENT, key)
    assert not is_good_minisign(signature, DOCUMENT + b" ", key)
