"""Load trusted CA certificates, and identify the issuer of an untrusted certificate."""

import asyncio
import os
import ssl
import stat
import sys
import warnings
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from lockwarden.core.values.errors import InputError

_MAX_FILES: Final = 4096
_MAX_FILE_SIZE: Final = 16 * 1024 * 1024
_MAX_ISSUER_LENGTH: Final = 200


def create_tls_context(*, ca_file: str = "", ca_directories: str = "") -> ssl.SSLContext:
    """Create a client context for TLS 1.2 or later that uses the system trust store.

    As in Terraform, `ca_file` (SSL_CERT_FILE) and `ca_directories` (SSL_CERT_DIR) each replace the corresponding system
    default. On macOS, the clients ignore both and always use the Keychain, so there they add to it. Raises InputError
    if they cannot be read.
    """
    if sys.platform == "darwin":
        context = _create_system_context()
        if ca_file:
            _load_file(context, ca_file)
        for directory in ca_directories.split(os.pathsep):
            _load_directory(context, Path(directory))
    elif ca_file or ca_directories:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        defaults = ssl.get_default_verify_paths()
        if ca_file:
            _load_file(context, ca_file)
        elif defaults.cafile:
            context.load_verify_locations(cafile=defaults.cafile)
        if ca_directories:
            for directory in ca_directories.split(os.pathsep):
                _load_directory(context, Path(directory))
        elif defaults.capath:
            context.load_verify_locations(capath=defaults.capath)
    else:
        context = _create_system_context()
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    # Like Go and curl, trust a configured certificate even if it is not a root, such as a proxy's intermediate CA.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    return context


def _create_system_context() -> ssl.SSLContext:
    if sys.platform == "linux" and ssl.get_default_verify_paths().cafile:
        # truststore would use the same certificates, but parse them again for every connection.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.set_default_verify_paths()
        return context
    import truststore  # not needed with custom CA certificates

    try:
        return truststore.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    except ImportError, NotImplementedError, OSError:
        return ssl.create_default_context()


def _load_file(context: ssl.SSLContext, ca_file: str) -> None:
    try:
        context.load_verify_locations(cafile=ca_file)
    except (OSError, ValueError) as error:
        raise InputError(
            f"cannot load certificates from “{ca_file}” (`SSL_CERT_FILE`): {error}",
            hint="set `SSL_CERT_FILE` to a file of PEM certificates, or unset it",
        ) from error


def _load_directory(context: ssl.SSLContext, directory: Path) -> None:
    """Load certificates from every file regardless of its name, as Terraform does."""
    try:
        paths = sorted(directory.iterdir())[:_MAX_FILES] if str(directory) != "." else []
    except OSError as error:
        raise InputError(
            f"cannot read “{directory}” (`SSL_CERT_DIR`): {error.strerror}",
            hint="set `SSL_CERT_DIR` to a directory of PEM certificates, or unset it",
        ) from error
    # A system's directory has each certificate in a bundle, in a file of its own and behind symlinks. Parsing is slow,
    # so start with the largest file, and skip the files that it contains.
    bundle = b""
    for path in _list_distinct_files(paths):
        try:
            content = path.read_bytes()
            if content.strip() not in bundle:
                context.load_verify_locations(cafile=path)
                bundle = bundle or content
        except OSError, ValueError:
            continue  # like Terraform, ignore files that are not certificates


def _list_distinct_files(paths: Iterable[Path]) -> list[Path]:
    """Return one path for each regular file within the size limit, largest first."""
    files: dict[tuple[int, int], tuple[int, Path]] = {}
    for path in paths:
        try:
            status = path.stat()
        except OSError:
            continue
        if stat.S_ISREG(status.st_mode) and status.st_size <= _MAX_FILE_SIZE:
            files.setdefault((status.st_dev, status.st_ino), (status.st_size, path))
    return [path for _, path in sorted(files.values(), reverse=True)]


async def fetch_certificate_issuer(host: str, port: int, *, seconds: float) -> str:
    """Return the issuer of a server's certificate, or an empty string on failure.

    This makes an unverified handshake and sends no data. Use the result only in messages.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    try:
        async with asyncio.timeout(seconds):
            _, writer = await asyncio.open_connection(host, port, ssl=context, server_hostname=host)
    except OSError, ValueError:
        return ""
    try:
        connection = writer.get_extra_info("ssl_object")
        return parse_issuer_name(connection.getpeercert(binary_form=True) or b"")
    finally:
        writer.transport.abort()


def parse_issuer_name(certificate: bytes) -> str:
    """Return the issuer's common name, unit and organisation as untrusted text. Empty if they cannot be parsed."""
    from cryptography import x509  # slow to import, and needed only for this error

    try:
        # A proxy's certificate often breaks a rule, such as that for serial numbers, which is no concern here.
        with warnings.catch_warnings(action="ignore"):
            issuer = x509.load_der_x509_certificate(certificate).issuer
    except ValueError, TypeError, x509.InvalidVersion:
        return ""
    kinds = x509.NameOID.COMMON_NAME, x509.NameOID.ORGANIZATIONAL_UNIT_NAME, x509.NameOID.ORGANIZATION_NAME
    names = (str(attribute.value) for kind in kinds for attribute in issuer.get_attributes_for_oid(kind))
    return ", ".join(dict.fromkeys(filter(None, names)))[:_MAX_ISSUER_LENGTH]
