"""Load the client certificate for mutual TLS."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Final

from lockwarden.core.values.errors import InputError

if TYPE_CHECKING:
    import ssl

CLIENT_CERT_VARIABLE: Final = "LOCKWARDEN_CLIENT_CERT"
"""Points to a PEM file with the certificate, any intermediates and optionally the key."""
CLIENT_KEY_VARIABLE: Final = "LOCKWARDEN_CLIENT_KEY"
"""Points to a PEM file with the private key, if it is stored separately."""
_MAX_FILE_SIZE: Final = 1024 * 1024
_HINT: Final = f"set `{CLIENT_CERT_VARIABLE}` and `{CLIENT_KEY_VARIABLE}` to PEM files, or unset both"


def load_client_certificate(context: ssl.SSLContext, *, certificate: str, key: str) -> None:
    """Add the client certificate, if configured, to `context`. Without `key`, its file must include the key.

    Raises InputError if a file is unreadable, or if the key is encrypted or does not match the certificate.
    """
    if not certificate:
        if key:
            raise InputError(
                f"`{CLIENT_KEY_VARIABLE}` is set to “{key}”, but `{CLIENT_CERT_VARIABLE}` is not set", hint=_HINT
            )
        return
    _read_pem(
        certificate, variable=CLIENT_CERT_VARIABLE, marker=b"-----BEGIN CERTIFICATE-----", description="certificate"
    )
    key_path, variable = (key, CLIENT_KEY_VARIABLE) if key else (certificate, CLIENT_CERT_VARIABLE)
    content = _read_pem(key_path, variable=variable, marker=b"PRIVATE KEY-----", description="private key")
    if b"ENCRYPTED" in content:
        raise InputError(
            f"the private key in “{key_path}” (`{variable}`) is protected by a passphrase",
            hint="use an unencrypted private key, because Lockwarden cannot prompt for the passphrase",
        )
    try:
        context.load_cert_chain(certificate, key or None, password=_get_empty_password)
    except (OSError, ValueError) as error:
        raise InputError(_describe_load_error(error, certificate, key_path), hint=_HINT) from error


def _get_empty_password() -> bytes:
    """Prevent OpenSSL from prompting on the terminal."""
    return b""


def _read_pem(path: str, *, variable: str, marker: bytes, description: str) -> bytes:
    """Read a PEM file and check that it contains `marker`."""
    try:
        if not Path(path).is_file():
            raise InputError(f"“{path}” (`{variable}`) is not a file", hint=_HINT)
        with Path(path).open("rb") as file:
            content = file.read(_MAX_FILE_SIZE + 1)
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or error
        raise InputError(f"cannot read “{path}” (`{variable}`): {reason}", hint=_HINT) from error
    if len(content) > _MAX_FILE_SIZE:
        raise InputError(f"“{path}” (`{variable}`) exceeds the limit of {_MAX_FILE_SIZE} bytes", hint=_HINT)
    if marker not in content:
        raise InputError(f"“{path}” (`{variable}`) does not contain a PEM {description}", hint=_HINT)
    return content


def _describe_load_error(error: Exception, certificate: str, key: str) -> str:
    if getattr(error, "reason", None) in {"KEY_VALUES_MISMATCH", "KEY_TYPE_MISMATCH"}:
        return f"the private key in “{key}” does not match the certificate in “{certificate}”"
    files = f"“{certificate}”" if key == certificate else f"“{certificate}” and “{key}”"
    return f"cannot load the client certificate from {files}: the certificate or private key is corrupt"
