"""Check that each TLS failure reports its reason, any certificate issuer, and a hint."""

import asyncio
import re
import socket
import ssl
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import trustme
from builders.tables import table
from contract.faulty_server import faulty_server
from contract.http_world import OK
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.errors import describe_handshake_error
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.values.errors import NoAnswerError, SourceError, Stage

FAR_PAST = datetime(2020, 1, 1, tzinfo=UTC)
FAR_FUTURE = datetime(2120, 1, 1, tzinfo=UTC)
TLS_VERSIONS = [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3]


@dataclass(frozen=True, kw_only=True)
class Corp:
    """A private certificate authority."""

    authority: trustme.CA
    ca_file: Path

    def server(self, *names: str, not_before: datetime | None = None, expires: datetime = FAR_FUTURE) -> ssl.SSLContext:
        """Create a server context with a certificate from this authority."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        issued = self.authority.issue_cert(*names or ("localhost",), not_before=not_before, not_after=expires)
        issued.configure_cert(context)
        return context


@pytest.fixture(scope="module")
def corp(tmp_path_factory: pytest.TempPathFactory) -> Corp:
    authority = trustme.CA(organization_name="Corp Inc.", organization_unit_name="Gateway 7")
    ca_file = tmp_path_factory.mktemp("corp") / "ca.pem"
    authority.cert_pem.write_to_path(str(ca_file))
    return Corp(authority=authority, ca_file=ca_file)


def make_self_signed_context(directory: Path) -> ssl.SSLContext:
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "Box in the corner")])
    builder = x509.CertificateBuilder(name, name, key.public_key(), 7, FAR_PAST, FAR_FUTURE)
    names = x509.SubjectAlternativeName([x509.DNSName("localhost")])
    certificate = builder.add_extension(names, critical=False).sign(key, hashes.SHA256())
    (directory / "own.pem").write_bytes(
        key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        + certificate.public_bytes(serialization.Encoding.PEM)
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(directory / "own.pem")
    return context


@contextmanager
def serve_handshakes(context: ssl.SSLContext) -> Iterator[int]:
    """Run a server that only performs TLS handshakes, and yield its port."""

    def serve(listener: socket.socket) -> None:
        with suppress(OSError):
            while True:
                client = listener.accept()[0]
                with context.wrap_socket(client, server_side=True, do_handshake_on_connect=False) as connection:
                    with suppress(ssl.SSLError):
                        connection.do_handshake()
                    # Drain the raw socket so that a TCP reset does not discard the final TLS alert.
                    with suppress(OSError):
                        while socket.socket.recv(connection, 4096):
                            pass

    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = threading.Thread(target=serve, args=(listener,), daemon=True)
        thread.start()
        try:
            yield listener.getsockname()[1]
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()


def expect_error(context: ssl.SSLContext, *, host: str = "localhost", **settings: str) -> tuple[SourceError, int]:
    """Connect to a server that uses `context`, and return the error and the port."""

    async def main(port: int) -> SourceError:
        async with HttpClient(HttpSettings(**settings), now=time.time) as client:  # type: ignore[arg-type]
            with pytest.raises(NoAnswerError) as caught:
                await client.get_document(f"https://{host}:{port}/a", stage=Stage.INDEX, limit=1000, retries=0)
            return caught.value

    with serve_handshakes(context) as port:
        return asyncio.run(main(port)), port


def test_unknown_issuer_is_reported_with_trust_hint(corp: Corp) -> None:
    error, port = expect_error(corp.server())
    assert error.code == "tls-certificate"
    assert f"localhost:{port}" in error.message
    assert "unknown authority" in error.message
    assert "Gateway 7, Corp Inc." in error.message
    assert "SSL_CERT_FILE" in error.hint
    assert "proxy" in error.hint


def test_untrusted_root_in_chain_is_reported(corp: Corp, tmp_path: Path) -> None:
    chain = tmp_path / "chain.pem"
    issued = corp.authority.issue_cert("localhost")
    chain.write_bytes(issued.private_key_and_cert_chain_pem.bytes() + corp.authority.cert_pem.bytes())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(chain)
    error, _ = expect_error(context)
    assert "self-signed certificate in the chain" in error.message
    assert "Gateway 7, Corp Inc." in error.message
    assert "SSL_CERT_FILE" in error.hint


def test_expired_certificate_error_names_issuer(corp: Corp) -> None:
    error, _ = expect_error(corp.server(expires=FAR_PAST), ca_file=str(corp.ca_file))
    assert "expired" in error.message
    assert "Gateway 7, Corp Inc." in error.message
    assert "clock" in error.hint
    assert "SSL_CERT_FILE" not in error.hint


def test_not_yet_valid_certificate_error_names_issuer(corp: Corp) -> None:
    tomorrow = datetime.now(UTC) + timedelta(days=1)
    error, _ = expect_error(corp.server(not_before=tomorrow), ca_file=str(corp.ca_file))
    assert "not valid yet" in error.message
    assert "Gateway 7, Corp Inc." in error.message
    assert "clock" in error.hint


@pytest.mark.parametrize("host", ["localhost", "127.0.0.1"])
def test_hostname_mismatch_error_names_issuer(corp: Corp, host: str) -> None:
    error, port = expect_error(corp.server("mirror.example.test"), host=host, ca_file=str(corp.ca_file))
    assert f"{host}:{port}" in error.message
    assert "hostname" in error.message
    assert "Gateway 7, Corp Inc." in error.message
    assert "URL" in error.hint


def test_self_signed_certificate_error_names_subject(tmp_path: Path) -> None:
    error, _ = expect_error(make_self_signed_context(tmp_path))
    assert "is self-signed" in error.message
    assert "Box in the corner" in error.message
    assert "SSL_CERT_FILE" in error.hint


def test_self_signed_certificate_can_be_trusted(tmp_path: Path) -> None:
    context = make_self_signed_context(tmp_path)

    async def main() -> int:
        settings = HttpSettings(ca_file=str(tmp_path / "own.pem"))
        async with faulty_server(context) as server, HttpClient(settings, now=time.time) as client:
            return (await client.get_document(server.on("/a", OK), stage=Stage.INDEX, limit=1000)).status

    assert asyncio.run(main()) == 200


def test_old_tls_error_lists_supported_versions(corp: Corp) -> None:
    context = corp.server()
    context.set_ciphers("ALL:@SECLEVEL=0")
    with pytest.warns(DeprecationWarning, match="TLSv1"):
        context.minimum_version = context.maximum_version = ssl.TLSVersion.TLSv1_1
    error, port = expect_error(context, ca_file=str(corp.ca_file))
    assert error.code == "tls-failure"
    assert f"localhost:{port}" in error.message
    assert "TLS 1.2 and TLS 1.3" in error.message
    assert "TLS 1.2" in error.hint


@pytest.mark.parametrize("version", TLS_VERSIONS)
def test_missing_client_certificate_hint_names_variables(corp: Corp, version: ssl.TLSVersion) -> None:
    context = corp.server()
    context.minimum_version = context.maximum_version = version
    corp.authority.configure_trust(context)
    context.verify_mode = ssl.CERT_REQUIRED
    error, port = expect_error(context, ca_file=str(corp.ca_file))
    assert f"localhost:{port}" in error.message
    assert "client certificate" in f"{error.message} {error.hint}"
    assert "LOCKWARDEN_CLIENT_CERT" in error.hint
    assert "LOCKWARDEN_CLIENT_KEY" in error.hint
    if version is ssl.TLSVersion.TLSv1_3:
        assert error.code == "tls-client-certificate"
        assert f"localhost:{port} requires" in error.message


def test_aborted_handshake_suggests_client_certificate(corp: Corp) -> None:
    context = corp.server()
    corp.authority.configure_trust(context)
    context.verify_mode = ssl.CERT_REQUIRED

    async def main() -> SourceError:
        settings = HttpSettings(ca_file=str(corp.ca_file))
        async with faulty_server(context) as server, HttpClient(settings, now=time.time) as client:
            with pytest.raises(NoAnswerError) as caught:
                await client.get_document(server.url("/a"), stage=Stage.INDEX, limit=1000, retries=0)
            return caught.value

    error = asyncio.run(main())
    assert error.code in {"connection-reset", "tls-failure", "tls-client-certificate"}
    assert "LOCKWARDEN_CLIENT_CERT" in error.hint


@pytest.mark.parametrize("version", TLS_VERSIONS)
def test_untrusted_client_certificate_is_reported(corp: Corp, tmp_path: Path, version: ssl.TLSVersion) -> None:
    context = corp.server()
    context.minimum_version = context.maximum_version = version
    corp.authority.configure_trust(context)
    context.verify_mode = ssl.CERT_REQUIRED
    certificate = tmp_path / "client.pem"
    trustme.CA().issue_cert("someone@example.test").private_key_and_cert_chain_pem.write_to_path(str(certificate))
    error, port = expect_error(context, ca_file=str(corp.ca_file), client_certificate=str(certificate))
    assert error.code == "tls-client-certificate"
    assert f"localhost:{port} rejected" in error.message
    assert "authority" in error.message
    assert "LOCKWARDEN_CLIENT_CERT" in error.hint


@table(
    ("reason", "code", "message"),
    [
        ("WRONG_VERSION_NUMBER", "tls-failure", "did not respond with TLS"),
        ("UNSUPPORTED_PROTOCOL", "tls-failure", "TLS 1.1"),
        ("SSLV3_ALERT_CERTIFICATE_EXPIRED", "tls-client-certificate", "rejected .* expired"),
        ("INTERNAL_ERROR", "tls-failure", "INTERNAL_ERROR"),
        (None, "tls-failure", "the handshake failed"),
    ],
)
def test_other_handshake_errors_have_message_and_hint(reason: str | None, code: str, message: str) -> None:
    error = ssl.SSLError(1, "x")
    error.reason = reason  # type: ignore[assignment]
    description = describe_handshake_error(error, "mirror.example.test")
    assert description.code == code
    assert "mirror.example.test" in description.message
    assert re.search(message, description.message)
    assert description.hint
