"""Find the directories in which `init` installs a root's providers, or finds vendored ones."""

import base64
import hashlib
import os
from collections import deque
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.system.on_demand import demand
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import ProviderAddress

VENDORED_MIRROR: Final = Path("terraform.d", "plugins")
TERRAGRUNT_CACHE: Final = ".terragrunt-cache"
_MANIFEST: Final = ".terragrunt-module-manifest"
"""Terragrunt rewrites this file in its working directory on every run."""
_MAX_DIRECTORIES: Final = 2_000
"""Limit on the search in one downloaded source, which can be a large repository."""


def locate_installed_providers(root: Path, environ: Mapping[str, str]) -> tuple[Path, ...]:
    """Return the root's own directory, which may not exist, and then the one that Terragrunt has used last, if any."""
    providers = Path(environ.get("TF_DATA_DIR") or ".terraform", "providers")
    if providers.is_absolute():
        return (providers,)
    found = (_find_working_directory(source, providers) for source in iter_downloaded_sources(root, environ))
    # Terragrunt keeps the copies of a unit's earlier sources, but no command reads them any more.
    latest = max(filter(None, found), key=_read_last_use, default=None)
    if latest is None:
        return (root / providers,)
    return (root / providers, latest / providers)


def find_vendored_providers(lock_file: LockFile, working_directory: Path) -> frozenset[ProviderAddress]:
    """Return the locked providers that have a directory in `terraform.d/plugins`. No package is opened."""
    mirrors = (directory / VENDORED_MIRROR for directory in (Path(lock_file.path).parent, working_directory))
    vendored: set[ProviderAddress] = set()
    for mirror in filter(_exists, mirrors):
        vendored.update(entry.address for entry in lock_file.entries if _exists(mirror / str(entry.address)))
    return frozenset(vendored)


def _exists(path: Path) -> bool:
    demand(path)
    return os.path.lexists(path)


def iter_downloaded_sources(
    unit: Path, environ: Mapping[str, str], download_directory: str | None = None
) -> Iterator[Path]:
    """Terragrunt copies a source to CACHE/UNIT/SOURCE, where the last two names are hashes."""
    if shared_cache := environ.get("TG_DOWNLOAD_DIR") or environ.get("TERRAGRUNT_DOWNLOAD") or download_directory:
        # The repository can name any `download_dir`, but the hash of the unit's path leads only to its own copies.
        for path in _list_spellings(unit, environ):
            digest = hashlib.sha1(os.fsencode(path), usedforsecurity=False).digest()
            name = base64.urlsafe_b64encode(digest).decode().rstrip("=")
            yield from _list_directories(Path(os.path.normpath(path / shared_cache), name))
        return
    # In a container, the unit has another path and so another hash.
    for directory in _list_directories(unit / TERRAGRUNT_CACHE):
        yield from _list_directories(directory)


def _list_spellings(unit: Path, environ: Mapping[str, str]) -> list[Path]:
    """Return the unit's real path, and its paths through the symlinks in the shell's working directory.

    Terragrunt hashes the path that the shell shows, without resolving symlinks.
    """
    real_unit = Path(os.path.realpath(unit))
    spellings = [real_unit]
    shown = Path(os.path.normpath(environ.get("PWD", "")))
    if shown.is_absolute():
        for directory in (shown, *shown.parents):
            real_directory = os.path.realpath(directory)
            if real_unit.is_relative_to(real_directory):
                spellings.append(directory / real_unit.relative_to(real_directory))
    return list(dict.fromkeys(spellings))


def _find_working_directory(source: Path, providers: Path) -> Path | None:
    """The client runs in the subdirectory that follows `//` in the unit's `source`."""
    pending = deque([source])
    for _ in range(_MAX_DIRECTORIES):
        if not pending:
            break
        directory = pending.popleft()
        if os.path.lexists(directory / providers):
            return directory
        pending += (child for child in _list_directories(directory) if child.name != ".git")
    return None


def _list_directories(directory: Path) -> list[Path]:
    """Symlinks are not followed, because a repository could commit one that points anywhere."""
    try:
        if directory.is_symlink():
            return []
        with os.scandir(directory) as entries:
            return sorted(directory / entry.name for entry in entries if entry.is_dir(follow_symlinks=False))
    except OSError, ValueError:
        return []


def _read_last_use(working_directory: Path) -> int:
    try:
        return (working_directory / _MANIFEST).lstat().st_mtime_ns
    except OSError:
        return 0
