"""Load trusted CA certificates, and identify the issuer of an untrusted certificate."""

from __future__ import annotations

import asyncio
import os
import ssl
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lockwarden.core.values.errors import InputError

_MOST_FILES: Final = 4096
_LARGEST_FILE: Final = 16 * 1024 * 1024


_SEQUENCE: Final = 0x30
_SET: Final = 0x31
_VERSION: Final = 0xA0
_OBJECT_IDENTIFIER: Final = 0x06
_COMMON_NAME: Final = b"\x55\x04\x03"
_ORGANISATION: Final = b"\x55\x04\x0a"
_UNIT: Final = b"\x55\x04\x0b"
_TEXT_ENCODINGS: Final = {0x0C: "utf-8", 0x13: "ascii", 0x14: "latin-1", 0x16: "ascii", 0x1E: "utf-16-be"}
_LONGEST: Final = 200


def tls_context(*, ca_file: str = "", ca_folders: str = "") -> ssl.SSLContext:
    """Create a client context for TLS 1.2 or later that uses the system trust store.

    As in Terraform, `ca_file` (SSL_CERT_FILE) and `ca_directories` (SSL_CERT_DIR) each replace the corresponding system
    default. Raises InputError if they cannot be read.
    """
    if ca_file or ca_folders:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        defaults = ssl.get_default_verify_paths()
        if ca_file:
            _load_file(context, ca_file)
        elif defaults.cafile:
            context.load_verify_locations(cafile=defaults.cafile)
        if ca_folders:
            for directory in ca_folders.split(os.pathsep):
                _load_folder(context, Path(directory))
        elif defaults.capath:
            context.load_verify_locations(capath=defaults.capath)
    else:
        context = _system_context()
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    return context


def _system_context() -> ssl.SSLContext:
    import truststore  # not needed with custom CA certificates

    try:
        return truststore.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    except (ImportError, NotImplementedError, OSError):
        return ssl.create_default_context()


def _load_file(context: ssl.SSLContext, ca_file: str) -> None:
    try:
        context.load_verify_locations(cafile=ca_file)
    except (OSError, ValueError) as error:
        raise InputError(
            f"cannot load certificates from “{ca_file}” (`SSL_CERT_FILE`): {error}",
            hint="set `SSL_CERT_FILE` to a file of PEM certificates, or unset it",
        ) from error


def _load_folder(context: ssl.SSLContext, folder: Path) -> None:
    """Load certificates from every file regardless of its name, as Terraform does."""
    try:
        paths = sorted(folder.iterdir())[:_MOST_FILES] if str(folder) != "." else []
    except OSError as error:
        raise InputError(
            f"cannot read “{folder}” (`SSL_CERT_DIR`): {error.strerror}",
            hint="set `SSL_CERT_DIR` to a directory of PEM certificates, or unset it",
        ) from error
    seen: set[tuple[int, int]] = set()
    for path in paths:
        try:
            status = path.stat()
            file_id = (status.st_dev, status.st_ino)  # most systems also have a symlink to each file
            if stat.S_ISREG(status.st_mode) and status.st_size <= _LARGEST_FILE and file_id not in seen:
                seen.add(file_id)
                context.load_verify_locations(cafile=path)
        except (OSError, ValueError):
            continue  # like Terraform, ignore files that are not certificates


async def issuer_shown_by(host: str, port: int, *, seconds: float) -> str:
    """Return the issuer of a server's certificate, or an empty string on failure.

    This makes an unverified handshake and sends no data. Use the result only in messages.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    try:
        async with asyncio.timeout(seconds):
            _, writer = await asyncio.open_connection(host, port, ssl=context, server_hostname=host)
    except (OSError, ValueError):
        return ""
    try:
        connection = writer.get_extra_info("ssl_object")
        return issuer_name(connection.getpeercert(binary_form=True) or b"")
    finally:
        writer.transport.abort()


def issuer_name(certificate: bytes) -> str:
    """Return the issuer's common name, unit and organisation as untrusted text. Empty if they cannot be parsed."""
    try:
        (_, body), *_ = _elements(certificate)
        (_, signed), *_ = _elements(body)
        fields = [content for tag, content in _elements(signed) if tag != _VERSION]
        names = dict(_attributes(fields[2]))  # serial number, algorithm, issuer
    except (ValueError, IndexError):
        return ""
    parts = [names[identifier] for identifier in (_COMMON_NAME, _UNIT, _ORGANISATION) if names.get(identifier)]
    return ", ".join(dict.fromkeys(parts))[:_LONGEST]


def _attributes(name: bytes) -> Iterator[tuple[bytes, str]]:
    for set_tag, group in _elements(name):
        for tag, pair in _elements(group) if set_tag == _SET else ():
            (identifier_tag, identifier), (text_tag, text) = _elements(pair)
            if tag == _SEQUENCE and identifier_tag == _OBJECT_IDENTIFIER and text_tag in _TEXT_ENCODINGS:
                yield identifier, text.decode(_TEXT_ENCODINGS[text_tag], "replace")


def _elements(data: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield the tag and content of each DER element. Raises ValueError if one is truncated."""
    offset = 0
    while offset < len(data):
        tag = data[offset]
        length = data[offset + 1]
        offset += 2
        if length >= 0x80:
            size = length & 0x7F
            length = int.from_bytes(data[offset : offset + size], "big")
            offset += size
        if offset + length > len(data):
            raise ValueError("truncated DER element")
        yield tag, data[offset : offset + length]
        offset += length
