"""`lockwarden cache`: show or clear the package cache."""

from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lockwarden.cli.shared.output import print_diagnostic, print_styled
from lockwarden.cli.shared.user_settings import load_settings
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.sources.cache.hcl_tables import remove_parser_tables
from lockwarden.core.sources.cache.maintenance import (
    CacheUsage,
    clear_metadata,
    measure_metadata,
    measure_modules,
    measure_packages,
    measure_releases,
)
from lockwarden.core.sources.cache.maintenance import clear_packages as remove_packages
from lockwarden.core.sources.cache.size_limit import read_cache_size
from lockwarden.core.sources.cache.user_key import KEY_FILE, diagnose_key
from lockwarden.core.system.environment import get_cache_dir, get_environ, get_state_dir

_UNITS: Final = ((1_000_000_000, "GB"), (1_000_000, "MB"), (1_000, "kB"))


def run_cache(*, clear: bool, clear_packages: bool) -> int:
    """Clear the cache if requested and print its size. Return 2 if a file could not be removed."""
    limit = read_cache_size(get_environ(), load_settings().cache_size)
    key_file = get_state_dir() / KEY_FILE
    return _clear_and_show(get_cache_dir(), key_file, limit, everything=clear, packages=clear_packages)


def _clear_and_show(directory: Path, key_file: Path, limit: int, *, everything: bool, packages: bool) -> int:
    # Count the failures, because another job may already have cached new files.
    remaining = 0
    if everything or packages:
        remaining += remove_packages(directory)
    if everything:
        remaining += clear_metadata(directory)
        remove_parser_tables(directory)
    warning = diagnose_key(key_file, create=False)
    key = _format_key(key_file, is_usable=warning is None)
    print_styled(join_escaped(_format_cache(directory, key, limit)))
    if warning is not None:
        print_diagnostic(warning.message, hint=warning.hint, prefix="lockwarden: warning: ")
    if remaining:
        print_diagnostic(
            f"{remaining} file{'s'[: remaining != 1]} could not be removed from the cache",
            hint=f"make {directory} writable, then run the command again",
        )
    return 2 if remaining else 0


def _format_cache(directory: Path, key: str, limit: int) -> Iterator[str]:
    yield f"{directory}"
    yield f"  packages  {_format_usage(measure_packages(directory))}"
    yield f"  metadata  {_format_usage(measure_metadata(directory))}"
    yield f"  releases  {_format_usage(measure_releases(directory))}"
    yield f"  modules   {_format_usage(measure_modules(directory))}"
    yield f"Key for detecting cache tampering: {key}"
    yield f"Size limit for packages: {_format_size(limit)}"


def _format_key(key_file: Path, *, is_usable: bool) -> str:
    if not is_usable:
        return f"{key_file} (unusable)"
    if not key_file.exists():
        return "not created yet"
    return str(key_file)


def _format_usage(usage: CacheUsage) -> str:
    return f"{usage.files} ({_format_size(usage.size)})" if usage.files else "none"


def _format_size(size: int) -> str:
    for unit, name in _UNITS:
        if size >= unit:
            return f"{size / unit:.1f} {name}"
    return f"{size} bytes"
