"""Read download credentials from a netrc file.

The standard library's parser is not used because it differs from the clients. They keep quotes and backslashes in
passwords, and use the first entry for a host.
"""

import base64
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

from msgspec import Struct

from lockwarden.core.sources.cli_config.parser.files import ConfigFiles
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment, locate_netrc
from lockwarden.core.terraform.hcl.syntax import SyntaxProblem
from lockwarden.core.values.secret import Secret

_DEFAULT: Final = ""
_TOKEN: Final = rb"(?s)#[^\n]*|macdef\s.*?(?:\n\r?\n|\Z)|(machine|login|password|account)\s+(\S+)|\S+"


class Netrc(Struct, frozen=True):
    """Base64-encoded `login:password` pairs by host."""

    logins: Mapping[str, Secret]
    path: str = ""
    """Empty if no file was read."""

    def without_default(self) -> Netrc:
        """Return only the entries that name a machine."""
        return Netrc({host: login for host, login in self.logins.items() if host != _DEFAULT}, self.path)

    def find_login(self, url: str) -> Secret | None:
        """Return the credentials for a URL. As in the clients, a port in the URL is part of the machine name."""
        try:
            host = urlsplit(url).netloc
        except ValueError:
            return None
        return self.logins.get(host, self.logins.get(_DEFAULT))


def parse_netrc(data: bytes, *, allow_default: bool) -> Netrc:
    """Parse a netrc file, skipping comments, macros and unknown words."""
    entries: dict[str, dict[bytes, bytes]] = {}
    fields: dict[bytes, bytes] = {}
    for token in re.finditer(_TOKEN, data):
        if token[1] == b"machine":
            fields = {}
            entries.setdefault(token[2].decode(errors="replace"), fields)
        elif token[1]:
            fields.setdefault(token[1], token[2])
        elif not token[0].startswith((b"#", b"macdef")):
            # An unknown word also ends the entry: after a misspelled "machine", the password is another host's.
            fields = {}
            if allow_default and token[0] == b"default":
                entries.setdefault(_DEFAULT, fields)
    return Netrc({host: _encode_login(entry) for host, entry in entries.items()})


def load_netrc(client_env: ClientEnvironment, files: ConfigFiles, *, allow_default: bool) -> Netrc:
    """Read the user's netrc file. A missing or unreadable file provides no credentials."""
    path = locate_netrc(client_env)
    try:
        data = b"" if path is None else files.read(Path(path))
    except OSError, ValueError, SyntaxProblem:
        data = b""
    return Netrc(parse_netrc(data, allow_default=allow_default).logins, str(path) if data else "")


def _encode_login(fields: Mapping[bytes, bytes]) -> Secret:
    return Secret(base64.b64encode(fields.get(b"login", b"") + b":" + fields.get(b"password", b"")).decode())
