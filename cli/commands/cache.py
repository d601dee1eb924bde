"""`lockwarden cache`: show or clear the package cache."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lockwarden.cli.shared.output import complain, show
from lockwarden.cli.shared.user_settings import settings_here
from lockwarden.core.cache.hcl_tables import remove_tables
from lockwarden.core.cache.maintenance import Kept, clear_facts, kept_facts, kept_packages, kept_releases
from lockwarden.core.cache.maintenance import clear_packages as remove_packages
from lockwarden.core.cache.user_key import KEY_FILE
from lockwarden.core.reports.text.report import shown
from lockwarden.core.system.environment import cache_folder, state_folder

_UNITS: Final = ((1_000_000_000, "GB"), (1_000_000, "MB"), (1_000, "kB"))


def cache(*, clear: bool, clear_packages: bool) -> int:
    """Clear the cache if requested and print its size. Return 2 if a file could not be removed."""
    settings_here()
    return _cache(cache_folder(), state_folder() / KEY_FILE, everything=clear, packages=clear_packages)


def _cache(folder: Path, key_file: Path, *, everything: bool, packages: bool) -> int:
    if everything or packages:
        remove_packages(folder)
    if everything:
        clear_facts(folder)
        remove_tables(folder)
    show(shown(_lines(folder, key_file)))
    metadata_files = kept_facts(folder).files + kept_releases(folder).files
    remaining = kept_packages(folder).files * (everything or packages) + metadata_files * everything
    if remaining:
        complain(
            f"{remaining} file{'s'[: remaining != 1]} could not be removed", hint=f"check the permissions of {folder}"
        )
    return 2 if remaining else 0


def _lines(folder: Path, key_file: Path) -> Iterator[str]:
    yield f"{folder}"
    yield f"  packages  {_amount(kept_packages(folder))}"
    yield f"  metadata  {_amount(kept_facts(folder))}"
    yield f"  releases  {_amount(kept_releases(folder))}"
    yield f"Cache authentication key: {key_file}" if key_file.exists() else "Cache authentication key: not created yet"


def _amount(kept: Kept) -> str:
    return f"{kept.files} ({_size(kept.size)})" if kept.files else "none"


def _size(size: int) -> str:
    for unit, name in _UNITS:
        if size >= unit:
            return f"{size / unit:.1f} {name}"
    return f"{size} bytes"
