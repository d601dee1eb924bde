"""Load the client certificate for mutual TLS."""

from __future__ import annotations

import ssl
from pathlib import Path
from typing import Final

from lockwarden.core.values.errors import InputError

CERTIFICATE: Final = "LOCKWARDEN_CLIENT_CERT"
"""Points to a PEM file with the certificate, any intermediates and optionally the key."""
KEY: Final = "LOCKWARDEN_CLIENT_KEY"
"""Points to a PEM file with the private key, if it is stored separately."""
_LARGEST_FILE: Final = 1024 * 1024
_HINT: Final = f"set `{CERTIFICATE}` and `{KEY}` to PEM files, or unset both"


def load_client_certificate(context: ssl.SSLContext, *, certificate: str, key: str) -> None:
    """Add the client certificate, if configured, to `context`. Without `key`, its file must include the key.

    Raises InputError if a file is unreadable, or if the key is encrypted or does not match the certificate.
    """
    if not certificate:
        if key:
            raise InputError(f"`{KEY}` is set to “{key}”, but `{CERTIFICATE}` is not set", hint=_HINT)
        return
    _require(certificate, variable=CERTIFICATE, mark=b"-----BEGIN CERTIFICATE-----", what="certificate")
    key_path, variable = (key, KEY) if key else (certificate, CERTIFICATE)
    content = _require(key_path, variable=variable, mark=b"PRIVATE KEY-----", what="private key")
    if b"ENCRYPTED" in content:
        raise InputError(
            f"the private key in “{key_path}” (`{variable}`) is protected by a passphrase",
            hint="use an unencrypted key. Lockwarden cannot prompt for the passphrase",
        )
    try:
        context.load_cert_chain(certificate, key or None, password=_no_password)
    except (OSError, ValueError) as error:
        raise InputError(_refusal(error, certificate, key_path), hint=_HINT) from error


def _no_password() -> bytes:
    """Prevent OpenSSL from prompting on the terminal."""
    return b""


def _require(path: str, *, variable: str, mark: bytes, what: str) -> bytes:
    """Read a PEM file and check that it contains `marker`."""
    try:
        if not Path(path).is_file():
            raise InputError(f"“{path}” (`{variable}`) is not a file", hint=_HINT)
        with Path(path).open("rb") as file:
            content = file.read(_LARGEST_FILE + 1)
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or error
        raise InputError(f"cannot read “{path}” (`{variable}`): {reason}", hint=_HINT) from error
    if len(content) > _LARGEST_FILE:
        raise InputError(f"“{path}” (`{variable}`) exceeds the limit of {_LARGEST_FILE} bytes", hint=_HINT)
    if mark not in content:
        raise InputError(f"“{path}” (`{variable}`) does not contain a PEM {what}", hint=_HINT)
    return content


def _refusal(error: Exception, certificate: str, key: str) -> str:
    if getattr(error, "reason", None) in {"KEY_VALUES_MISMATCH", "KEY_TYPE_MISMATCH"}:
        return f"the private key in “{key}” does not match the certificate in “{certificate}”"
    files = f"“{certificate}”" if key == certificate else f"“{certificate}” and “{key}”"
    return f"cannot load the client certificate from {files}: the certificate or private key is corrupt"
