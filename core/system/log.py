"""The log for bug reports. Every part of the program logs to `LOG`, and `write_log` sends that to a file."""

import logging
import os
import re
import shlex
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import Any, Final

from lockwarden.core.system.device_paths import is_device_directory
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.secret import hide_secrets, list_secret_values
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.urls.path_secrets import hide_path_secrets
from lockwarden.core.values.urls.source_redaction import has_secret_name, redact_source

LOG_VARIABLE: Final = "LOCKWARDEN_LOG"
LOG: Final = logging.getLogger("lockwarden")
LOG.addHandler(logging.NullHandler())

ONCE: Final = {"is_unique": True}
"""Pass this as `extra` for a fact that a run can come across many times."""

_FORMAT: Final = "%(asctime)s %(process)d %(module)s: %(message)s"
_URL: Final = re.compile(r"[A-Za-z][A-Za-z0-9+.:-]{0,30}://\S*[^\s'\"`>”),.:;\]]")
"""A password can contain any punctuation, so only what ends a quotation or a sentence is left out."""
_PASSWORD_IN_ADDRESS: Final = re.compile(r"(?:[^:/]*://)?[^:/]*:(?!//)(?P<password>.+)@", re.DOTALL)
_MIN_SECRET_LENGTH: Final = 4
"""Replacing a shorter value, such as `1`, would make the log unreadable."""
_MAX_CAUSES: Final = 10
_KNOWN_PROGRAMS: Final = frozenset({"git", "gpg", "gpg2", "ssh-keygen"})
"""We choose the arguments of these programs. Those of a credentials helper or an editor may be secret."""


@contextmanager
def write_log(environ: Mapping[str, str], arguments: Sequence[str] = ()) -> Iterator[None]:
    """Append to the file that LOCKWARDEN_LOG names. Raises InputError if it cannot be opened."""
    path = environ[LOG_VARIABLE]
    flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT
    # A change under review could add a symlink with the log's name. /dev/stderr is a symlink too.
    is_device = path.startswith("/dev/") and is_device_directory(Path(path).parent)
    if not is_device:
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
    handler.setFormatter(_RedactingFormatter({*_iter_environment_secrets(environ), *_iter_passwords(arguments)}))
    handler.addFilter(_RepetitionFilter())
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


def is_logging() -> bool:
    return LOG.isEnabledFor(logging.DEBUG)


def describe_error(error: BaseException) -> str:
    """Name an error and its innermost cause. HTTP libraries wrap the system's error several times."""
    cause = error
    for _ in range(_MAX_CAUSES):
        # An implicit context is not followed, because `from None` often hides one that quotes a secret.
        cause = cause.__cause__ or cause
    descriptions = (f"{type(item).__name__}: {item}".removesuffix(": ") for item in (error, cause))
    return ", caused by ".join(dict.fromkeys(descriptions))


def suggest_bug_report(environ: Mapping[str, str]) -> str:
    if path := environ.get(LOG_VARIABLE):
        return f"this is a bug. Please report it, and attach the log {path}"
    return (
        f"this is a bug. Please run the command again with {LOG_VARIABLE}=lockwarden.log, and report it with that file"
    )


class _QuietHandler(logging.StreamHandler):  # type: ignore[type-arg]
    def handleError(self, record: logging.LogRecord) -> None:  # noqa: N802 - named by the standard library
        """Ignore a full disk. The default would print an unredacted traceback over the TUI."""


class _RepetitionFilter(logging.Filter):
    def __init__(self) -> None:
        super().__init__()
        self._seen: set[str] = set()

    def filter(self, record: logging.LogRecord) -> bool:
        if not getattr(record, "is_unique", False):
            return True
        message = record.getMessage()
        is_new = message not in self._seen
        self._seen.add(message)
        return is_new


class _RedactingFormatter(logging.Formatter):
    """Redacts the finished text, because an exception's message can quote a URL or a header."""

    def __init__(self, secrets: set[str]) -> None:
        super().__init__(_FORMAT)
        self._secrets = secrets

    def format(self, record: logging.LogRecord) -> str:
        secrets = (secret for secret in self._secrets | list_secret_values() if len(secret) >= _MIN_SECRET_LENGTH)
        text = hide_secrets(super().format(record), secrets)
        text = _URL.sub(lambda match: redact_source(match[0]), text)
        # Later lines are indented, so that outside text cannot pass for a record.
        return "\n    ".join(map(escape_controls, hide_path_secrets(text).split("\n")))


def _iter_environment_secrets(environ: Mapping[str, str]) -> Iterator[str]:
    for name, value in environ.items():
        if has_secret_name(name):
            yield value.strip()
        elif name.lower().endswith("_proxy"):
            yield from _iter_passwords([value])


def _iter_passwords(addresses: Iterable[str]) -> Iterator[str]:
    """An error can quote an address that is too malformed to be recognized as a URL."""
    for address in addresses:
        if match := _PASSWORD_IN_ADDRESS.match(address):
            yield match["password"]
            yield repr(match["password"])[1:-1]


@cache  # An audit hook cannot be removed, so it is added only once.
def _watch_subprocesses() -> None:
    sys.addaudithook(_log_subprocess)


def _log_subprocess(event: str, arguments: tuple[Any, ...]) -> None:
    if event == "subprocess.Popen" and is_logging():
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
