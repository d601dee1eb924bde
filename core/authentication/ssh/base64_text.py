"""Strict decoding of canonical base64: padded, without whitespace and with unused bits set to zero."""

import base64
import binascii

from lockwarden.core.authentication.ssh.errors import MalformedError


def decode_canonical_base64(text: str, subject: str) -> bytes:
    """Decode base64. Raises MalformedError, naming `subject`, unless the encoding is canonical."""
    try:
        data = base64.b64decode(text.encode("ascii"), validate=True)
    except (UnicodeEncodeError, binascii.Error) as error:
        raise MalformedError(f"{subject} is not valid base64") from error
    if base64.b64encode(data).decode("ascii") != text:
        raise MalformedError(f"{subject} is malformed: its base64 encoding is non-canonical")
    return data
