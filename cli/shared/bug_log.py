"""Start the log for bug reports with the facts that every report needs."""

import platform
import shlex
import sys
from importlib import metadata
from typing import Final

from lockwarden.core import __version__
from lockwarden.core.system.log import LOG

_LIBRARIES: Final = ("httpx", "httpcore", "python-gnupg", "python-hcl2", "textual", "rich", "msgspec", "click")


def log_start() -> None:
    LOG.info("lockwarden %s, Python %s, %s", __version__, platform.python_version(), platform.platform())
    LOG.info("libraries: %s", ", ".join(f"{name} {_find_version(name)}" for name in _LIBRARIES))
    LOG.info("arguments: %s", shlex.join(sys.argv[1:]))


def _find_version(library: str) -> str:
    try:
        return metadata.version(library)
    except metadata.PackageNotFoundError:
        return "(not found)"
