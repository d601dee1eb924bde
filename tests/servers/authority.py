"""A per-session certificate authority, and the server certificate shared by all test hosts."""

import ssl
from dataclasses import dataclass
from pathlib import Path

import trustme

NAMES = (
    "registry.opentofu.org",
    "registry.terraform.io",
    "example.test",
    "*.example.test",
    "localhost",
    "127.0.0.1",
)
"""The hostnames that the shared certificate covers."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Authority:
    """The CA certificate file for SSL_CERT_FILE, and TLS contexts for servers and clients."""

    ca_file: Path
    server_context: ssl.SSLContext

    @classmethod
    def make(cls, folder: Path, *more_names: str) -> Authority:
        """Create the CA and the server certificate. Only the CA certificate is written to `folder`."""
        authority = trustme.CA(organization_name="Lockwarden tests")
        ca_file = folder / "test-ca.pem"
        authority.cert_pem.write_to_path(str(ca_file))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.set_alpn_protocols(["http/1.1"])
        authority.issue_cert(*NAMES, *more_names).configure_cert(context)
        return cls(ca_file=ca_file, server_context=context)

    def client_context(self) -> ssl.SSLContext:
        """Return a client context that trusts only this CA."""
        return ssl.create_default_context(cafile=str(self.ca_file))
