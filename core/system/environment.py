"""The single point of access to the process environment, clock, proxies and user directories.

Lower layers receive these values as arguments.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from pathlib import Path

_NAME: Final = "lockwarden"
_NO_HOME: Final = "/nonexistent"
"""The conventional home of an account that has none. Containers often run with such a user ID."""


def get_environ() -> Mapping[str, str]:
    """Return a live view of the environment variables."""
    return os.environ


@contextmanager
def replace_environ(variables: Mapping[str, str]) -> Iterator[None]:
    """Give the whole process only these variables for a while. They also decide the user directories."""
    original = dict(os.environ)
    try:
        os.environ.clear()
        os.environ.update(variables)
        yield
    finally:
        os.environ.clear()
        os.environ.update(original)


def is_on_path(program: str) -> bool:
    import shutil

    return shutil.which(program, path=os.environ.get("PATH", "")) is not None


def get_utc_now() -> datetime:
    return datetime.now(UTC)


def get_proxies() -> Mapping[str, str]:
    """Return the proxy variables by prefix (`no` for NO_PROXY). As in Go, the upper-case name takes precedence."""
    return {
        prefix: value
        for prefix in ("https", "http", "all", "no")
        if (value := os.environ.get(f"{prefix.upper()}_PROXY") or os.environ.get(f"{prefix}_proxy"))
    }


def _find_directory(kind: str) -> Path:
    """Return one of the user's directories. Without a home directory, return one that cannot be created."""
    # Even `--help` reads the environment, and these imports would double its time.
    from pathlib import Path

    import platformdirs

    finders = {
        "cache": platformdirs.user_cache_path,
        "state": platformdirs.user_state_path,
        "config": platformdirs.user_config_path,
    }
    try:
        directory = finders[kind](_NAME)
    except RuntimeError:
        return Path(_NO_HOME, _NAME)
    # Older versions of platformdirs leave `~` unexpanded, which would put the directory into the checkout.
    if directory.parts[0] == "~":
        return Path(_NO_HOME, _NAME)
    return directory


def expand_home(word: str) -> str:
    """Replace a leading `~`, as a shell does."""
    return os.path.expanduser(word)  # noqa: PTH111 - pathlib raises for an unknown user


def get_cache_dir() -> Path:
    """Return the user's directory for cached packages and metadata."""
    return _find_directory("cache")


def get_state_dir() -> Path:
    """Return the directory that stores the user's cache authentication key."""
    return _find_directory("state")


def get_settings_path() -> Path:
    """Return the path of the user's settings file, which may not exist."""
    return _find_directory("config") / "settings.toml"
