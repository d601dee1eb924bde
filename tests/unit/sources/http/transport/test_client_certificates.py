"""Invalid client certificate files raise an input error that names the path."""

import ssl
from pathlib import Path

import pytest
import trustme
from cryptography.hazmat.primitives import serialization

from lockwarden.core.sources.http.transport.client_certificates import load_client_certificate
from lockwarden.core.values.errors import InputError

PEM = serialization.Encoding.PEM
PASSWORD = serialization.BestAvailableEncryption(b"secret")
KEY_FORMATS = [serialization.PrivateFormat.PKCS8, serialization.PrivateFormat.TraditionalOpenSSL]


@pytest.fixture(scope="module")
def leaf_cert() -> trustme.LeafCert:
    return trustme.CA().issue_cert("someone@example.test")


@pytest.fixture
def certificate(leaf_cert: trustme.LeafCert, tmp_path: Path) -> Path:
    path = tmp_path / "client.crt"
    path.write_bytes(leaf_cert.cert_chain_pems[0].bytes())
    return path


def get_load_error(certificate: Path | str, key: Path | str = "") -> InputError:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    with pytest.raises(InputError) as caught:
        load_client_certificate(context, certificate=str(certificate), key=str(key))
    assert caught.value.hint
    return caught.value


def test_empty_paths_load_no_certificate(monkeypatch: pytest.MonkeyPatch) -> None:
    loaded: list[object] = []
    monkeypatch.setattr(ssl.SSLContext, "load_cert_chain", lambda _, *paths: loaded.append(paths))
    load_client_certificate(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), certificate="", key="")
    assert not loaded


def test_key_without_certificate_is_rejected(tmp_path: Path) -> None:
    assert str(tmp_path) in get_load_error("", tmp_path).message


@pytest.mark.parametrize("name", ["nothing.pem", ".", "x\0y"])
def test_path_must_be_a_file(certificate: Path, tmp_path: Path, name: str) -> None:
    path = tmp_path / name
    assert f"“{path}” (`LOCKWARDEN_CLIENT_CERT`)" in get_load_error(path).message
    assert f"“{path}” (`LOCKWARDEN_CLIENT_KEY`)" in get_load_error(certificate, path).message


def test_unreadable_file_is_reported(certificate: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def denied(self: Path, *_: object) -> None:
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr(Path, "open", denied)
    message = get_load_error(certificate).message
    assert str(certificate) in message
    assert "Permission denied" in message


def test_file_must_contain_a_certificate(tmp_path: Path) -> None:
    path = tmp_path / "notes.txt"
    path.write_text("a certificate would stand here")
    assert all(
        part in get_load_error(path).message for part in (str(path), "LOCKWARDEN_CLIENT_CERT", "PEM certificate")
    )


def test_certificate_without_key_is_rejected(certificate: Path) -> None:
    assert "PEM private key" in get_load_error(certificate).message


def test_oversized_file_is_rejected(certificate: Path, tmp_path: Path) -> None:
    path = tmp_path / "large.pem"
    path.write_bytes(bytes(1024 * 1024 + 1))
    assert "1048576 bytes" in get_load_error(certificate, path).message


def test_mismatched_key_is_rejected(certificate: Path, tmp_path: Path) -> None:
    path = tmp_path / "other.key"
    path.write_bytes(trustme.CA().issue_cert("other@example.test").private_key_pem.bytes())
    message = get_load_error(certificate, path).message
    assert all(part in message for part in (str(path), str(certificate), "not match"))


@pytest.mark.parametrize("fmt", KEY_FORMATS)
def test_encrypted_key_is_rejected_without_prompt(
    leaf_cert: trustme.LeafCert, certificate: Path, tmp_path: Path, fmt: serialization.PrivateFormat
) -> None:
    key = serialization.load_pem_private_key(leaf_cert.private_key_pem.bytes(), None)
    path = tmp_path / "locked.key"
    path.write_bytes(key.private_bytes(PEM, fmt, PASSWORD))
    message = get_load_error(certificate, path).message
    assert str(path) in message
    assert " passphrase" in message


@pytest.mark.parametrize("damaged", ["client.crt", "client.key"])
def test_damaged_files_are_named(leaf_cert: trustme.LeafCert, certificate: Path, tmp_path: Path, damaged: str) -> None:
    key = tmp_path / "client.key"
    key.write_bytes(leaf_cert.private_key_pem.bytes())
    path = tmp_path / damaged
    lines = path.read_bytes().splitlines(keepends=True)
    path.write_bytes(b"".join([lines[0], *lines[2:]]))
    message = get_load_error(certificate, key).message
    assert str(certificate) in message
    assert str(key) in message
    assert "damaged" in message


def test_encrypted_certificate_is_rejected_without_prompt(
    leaf_cert: trustme.LeafCert, certificate: Path, tmp_path: Path
) -> None:
    key = tmp_path / "client.key"
    key.write_bytes(leaf_cert.private_key_pem.bytes())
    first, *rest = certificate.read_bytes().splitlines(keepends=True)
    headers = b"Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC," + b"0" * 32 + b"\n\n"
    certificate.write_bytes(b"".join([first, headers, *rest]))
    assert str(certificate) in get_load_error(certificate, key).message
