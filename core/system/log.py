"""The log for bug reports. Every part of the program logs to `LOG`, and `write_log` sends that to a file."""

import logging
import os
import re
import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from typing import Any, Final

from lockwarden.core.values.errors import InputError
from lockwarden.core.values.path_secrets import hide_path_secrets
from lockwarden.core.values.printable import escape_controls
from lockwarden.core.values.secret import SECRET_PLACEHOLDER, list_secret_values
from lockwarden.core.values.source_redaction import has_secret_name, redact_source

LOG_VARIABLE: Final = "LOCKWARDEN_LOG"
LOG: Final = logging.getLogger("lockwarden")
LOG.addHandler(logging.NullHandler())

_FORMAT: Final = "%(asctime)s %(process)d %(module)s: %(message)s"
_URL: Final = re.compile(r"[A-Za-z][A-Za-z0-9+.:-]{0,30}://[^\s'\"<>]+")
_PASSWORD_IN_ADDRESS: Final = re.compile(r"(?:[a-z0-9]+://)?[^:/@]*:(?P<password>.+)@")
_MIN_SECRET_LENGTH: Final = 4
"""Replacing a shorter value, such as `1`, would make the log unreadable."""
_KNOWN_PROGRAMS: Final = frozenset({"git", "gpg", "gpg2", "ssh-keygen"})
"""We choose the arguments of these programs. Those of a credentials helper or an editor may be secret."""


@contextmanager
def write_log(environ: Mapping[str, str]) -> Iterator[None]:
    """Append to the file that LOCKWARDEN_LOG names. Raises InputError if it cannot be opened."""
    path = environ[LOG_VARIABLE]
    flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT
    # A change under review could add a symlink with the log's name. /dev/stderr is a symlink too.
    if not path.startswith("/dev/"):
        flags |= os.O_NOFOLLOW
    try:
        descriptor = os.open(path, flags, 0o600)
    except OSError as error:
        raise InputError(
            f"cannot write the log to {path}: {error.strerror}",
            hint=f"set {LOG_VARIABLE} to a writable file that is not a symlink, or unset it",
        ) from error

    stream = os.fdopen(descriptor, "a", encoding="utf-8")
    handler = _QuietHandler(stream)
    handler.setFormatter(_RedactingFormatter(environ))
    LOG.addHandler(handler)
    LOG.setLevel(logging.DEBUG)
    _watch_subprocesses()
    try:
        yield
    finally:
        LOG.setLevel(logging.NOTSET)
        LOG.removeHandler(handler)
        with suppress(OSError):  # A full disk must not change the command's result.
            stream.close()


def suggest_bug_report(environ: Mapping[str, str]) -> str:
    if path := environ.get(LOG_VARIABLE):
        return f"this is a bug. Please report it, and attach the log {path}"
    return (
        f"this is a bug. Please run the command again with {LOG_VARIABLE}=lockwarden.log, and report it with that file"
    )


class _QuietHandler(logging.StreamHandler):  # type: ignore[type-arg]
    def handleError(self, record: logging.LogRecord) -> None:  # noqa: N802 - named by the standard library
        """Ignore a full disk. The default would print an unredacted traceback over the TUI."""


class _RedactingFormatter(logging.Formatter):
    """Redacts the finished text, because an exception's message can quote a URL or a header."""

    def __init__(self, environ: Mapping[str, str]) -> None:
        super().__init__(_FORMAT)
        self._environment_secrets = frozenset(_iter_environment_secrets(environ))

    def format(self, record: logging.LogRecord) -> str:
        text = super().format(record)
        # The longest come first, so that a secret that contains another one is hidden completely.
        for secret in sorted(self._environment_secrets | list_secret_values(), key=len, reverse=True):
            if len(secret) >= _MIN_SECRET_LENGTH:
                text = text.replace(secret, SECRET_PLACEHOLDER)
        text = _URL.sub(lambda match: redact_source(match[0]), text)
        # Later lines are indented, so that outside text cannot pass for a record.
        return "\n    ".join(map(escape_controls, hide_path_secrets(text).split("\n")))


def _iter_environment_secrets(environ: Mapping[str, str]) -> Iterator[str]:
    for name, value in environ.items():
        if has_secret_name(name):
            yield value.strip()
        elif name.lower().endswith("_proxy") and (match := _PASSWORD_IN_ADDRESS.match(value)):
            yield match["password"]


@cache  # An audit hook cannot be removed, so it is added only once.
def _watch_subprocesses() -> None:
    sys.addaudithook(_log_subprocess)


def _log_subprocess(event: str, arguments: tuple[Any, ...]) -> None:
    if event == "subprocess.Popen" and LOG.isEnabledFor(logging.DEBUG):
        _, command, directory, _ = arguments
        LOG.debug("starting %s in %s", _describe_command(list(map(os.fsdecode, command))), directory or ".")


def _describe_command(command: Sequence[str]) -> str:
    program, *arguments = command
    if os.path.basename(program) not in _KNOWN_PROGRAMS:  # noqa: PTH119
        return program
    # Git's `-c` settings are many, and can include the user's own, such as an HTTP header.
    pairs = zip(command, arguments, strict=False)
    shown = (argument for previous, argument in pairs if "-c" not in (previous, argument))
    return shlex.join((program, *shown))
