"""Hide the `default` entry of `.netrc` from Git.

Git always lets curl read `$HOME/.netrc`, and has no setting for it. Git therefore gets another home directory, with
symlinks to everything else, because credential helpers and certificates are also found there.
"""

import os
import pwd
import re
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

from lockwarden.core.system.processes import get_temp_dir
from lockwarden.core.system.safe_open import read_regular_file

_NETRC: Final = ".netrc"
_MAX_BYTES: Final = 1024 * 1024
_TOKEN: Final = re.compile(
    rb'#[^\n]*|(?P<keyword>machine|login|password)\s+(?P<value>"(?:\\.|[^"\\])*"|\S+)|\S+', re.IGNORECASE
)
_DEFAULT: Final = re.compile(rb"\bdefault\b", re.IGNORECASE)
"""Matches anywhere, because versions of curl disagree about comments and quotes. A false match does no harm."""


def has_default_entry(environ: Mapping[str, str]) -> bool:
    return _DEFAULT.search(_read_netrc_files(environ)) is not None


@contextmanager
def hide_default_entry(environ: Mapping[str, str]) -> Iterator[dict[str, str]]:
    """Yield the variables with which Git finds only the `machine` entries."""
    if not has_default_entry(environ):
        yield {}
        return
    with tempfile.TemporaryDirectory(prefix="lockwarden-", dir=get_temp_dir()) as name:
        home = Path(name)
        (home / _NETRC).write_bytes(b"".join(_iter_machine_lines(_read_netrc_files(environ))))
        with suppress(OSError):
            for entry in _find_home(environ).iterdir():
                if entry.name not in (_NETRC, "_netrc"):
                    (home / entry.name).symlink_to(entry)
        yield {"HOME": name, "NETRC": str(home / _NETRC)}


def _iter_machine_lines(data: bytes) -> Iterator[bytes]:
    is_machine = False
    for token in _TOKEN.finditer(data):
        keyword = (token["keyword"] or b"").lower()
        if keyword == b"machine":
            is_machine = True
        elif token[0].strip(b'"').lower() == b"default":
            is_machine = False
        if keyword and is_machine:
            yield b"%s %s\n" % (keyword, token["value"])


def _read_netrc_files(environ: Mapping[str, str]) -> bytes:
    """Only recent versions of curl read the file that `NETRC` names, so either file may apply."""
    contents = []
    for path in filter(None, (environ.get("NETRC"), str(_find_home(environ) / _NETRC))):
        with suppress(OSError):
            contents.append(read_regular_file(path, follow=True, max_bytes=_MAX_BYTES) or b"")
    return b"\n".join(contents)


def _find_home(environ: Mapping[str, str]) -> Path:
    if home := environ.get("HOME"):
        return Path(home).absolute()
    try:
        return Path(pwd.getpwuid(os.geteuid()).pw_dir)
    except KeyError:  # A container can run with a user ID that has no account.
        return Path(os.devnull)
