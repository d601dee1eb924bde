"""Start the log for bug reports with the facts that every report needs."""

import platform
import shlex
from collections.abc import Sequence
from importlib import metadata
from typing import Final

from lockwarden.core import __version__
from lockwarden.core.system.log import LOG
from lockwarden.core.values.urls.source_redaction import redact_source

_LIBRARIES: Final = ("httpx", "httpcore", "python-gnupg", "python-hcl2", "textual", "rich", "msgspec", "click")


def log_start(arguments: Sequence[str]) -> None:
    # `platform.platform()` would run the `uname` on PATH, before a run has removed the untrusted directories.
    system = f"{platform.system()}-{platform.release()}-{platform.machine()}"
    LOG.info("lockwarden %s, Python %s, %s", __version__, platform.python_version(), system)
    LOG.info("libraries: %s", ", ".join(f"{name} {_find_version(name)}" for name in _LIBRARIES))
    LOG.info("arguments: %s", shlex.join(map(_redact_argument, arguments)))


def _redact_argument(argument: str) -> str:
    """Redact before quoting, because the quotes would split a password that contains one."""
    option = ""
    if argument.startswith("--") and "=" in argument:
        name, _, argument = argument.partition("=")
        option = f"{name}="
    # Without a colon, `@` belongs to a version or a revision, as in `aws@5.0.0` or `@{upstream}`.
    if ":" in argument:
        argument = redact_source(argument)
    return option + argument


def _find_version(library: str) -> str:
    try:
        return metadata.version(library)
    except metadata.PackageNotFoundError:
        return "(not found)"
