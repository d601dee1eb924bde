"""The single point of access to the process environment, clock, proxies and user directories.

Lower layers receive these values as arguments.
"""

import os
import shutil
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import platformdirs

_NAME: Final = "lockwarden"
_NO_HOME: Final = Path("/nonexistent")
"""The conventional home of an account that has none. Containers often run with such a user ID."""


def get_environ() -> Mapping[str, str]:
    """Return a live view of the environment variables."""
    return os.environ


def is_on_path(program: str) -> bool:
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


def _find_directory(find: Callable[[str], Path]) -> Path:
    """Return one of the user's directories. Without a home directory, return one that cannot be created."""
    try:
        directory = find(_NAME)
    except RuntimeError:
        return _NO_HOME / _NAME
    # Older versions of platformdirs leave `~` unexpanded, which would put the directory into the checkout.
    return _NO_HOME / _NAME if directory.parts[0] == "~" else directory


def get_cache_dir() -> Path:
    """Return the user's directory for cached packages and metadata."""
    return _find_directory(platformdirs.user_cache_path)


def get_state_dir() -> Path:
    """Return the directory that stores the user's cache authentication key."""
    return _find_directory(platformdirs.user_state_path)


def get_settings_path() -> Path:
    """Return the path of the user's settings file, which may not exist."""
    return _find_directory(platformdirs.user_config_path) / "settings.toml"
