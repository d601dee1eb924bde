"""Find a provider's packages in a local directory, as in OpenTofu's `getproviders/filesystem_search.go`.

The unpacked layout is `HOST/NAMESPACE/TYPE/VERSION/OS_ARCH`, and the packed layout is
`HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_OS_ARCH.zip`. Names are normalised like addresses. Symlinks are
followed only for the base directory and the package itself. Unlike OpenTofu, this enters only the provider's own
directories. It never writes.
"""

import os
import stat
from collections.abc import Callable, Iterator
from contextlib import suppress
from enum import Enum, auto
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.system.on_demand import demand, demand_directory, list_offered_names
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import (
    InvalidAddressError,
    InvalidPlatformError,
    InvalidVersionError,
    NoAnswerError,
    NotThereError,
    Stage,
)

MAX_ENTRIES: Final = 100_000
"""Maximum entries scanned per provider. The largest mirrors have a few thousand."""

_SUFFIX: Final = ".zip"
_SYMLINK_REASON: Final = "`init` does not follow symlinks for hostname, namespace, type or version directories"
_INVALID_NAME_REASON: Final = "invalid version or platform in the file or directory name"


class _Kind(Enum):
    """The type of a directory entry."""

    DIRECTORY = auto()
    SYMLINK_TO_DIRECTORY = auto()
    FILE = auto()
    """Any other existing entry, after following symlinks."""
    INACCESSIBLE = auto()
    """A broken symlink, or an entry that cannot be accessed."""


def _classify(path: Path) -> _Kind:
    try:
        if stat.S_ISDIR(path.stat().st_mode):
            return _Kind.SYMLINK_TO_DIRECTORY if path.is_symlink() else _Kind.DIRECTORY
    except OSError:
        return _Kind.INACCESSIBLE
    return _Kind.FILE


class LocalPackage(Struct, frozen=True, kw_only=True):
    """A package identified by its path. Its content has not been read."""

    version: Version
    platform: Platform
    path: Path
    packed: bool
    """True for an archive, False for a directory."""


class LocalProvider(Struct, frozen=True, kw_only=True):
    """The entries that a directory has for one provider."""

    packages: tuple[LocalPackage, ...]
    """In Terraform's search order. It uses the first match for a version and platform."""
    folders: tuple[Path, ...]
    """The provider's directories. There are several if their names differ only in case or Unicode normalisation."""
    ignored: tuple[str, ...]
    """Relative paths that resemble packages but that Terraform ignores, each with the reason."""

    def select_version(self, version: Version) -> tuple[LocalPackage, ...]:
        """Return the packages of an exact version, including build metadata, in search order."""
        return tuple(package for package in self.packages if package.version == version)

    def index_platforms(self) -> dict[Version, frozenset[Platform]]:
        platforms: dict[Version, frozenset[Platform]] = {}
        for package in self.packages:
            platforms[package.version] = platforms.get(package.version, frozenset()) | {package.platform}
        return platforms


def find_provider(
    base: Path, address: ProviderAddress, *, packed: bool = True, limit: int = MAX_ENTRIES
) -> LocalProvider:
    """Search `base` for a provider's packages, including archives only if `packed`. This blocks.

    Raises NotThereError if `base` is not a directory, which Terraform treats as empty. Raises NoAnswerError if it is
    missing or unreadable, or if the search exceeds `limit` entries.
    """
    demand(base)
    if _is_non_directory(base):
        raise _make_non_directory_error(base)
    search = _Search(address, packed, limit)
    packages: list[LocalPackage] = []
    directories: list[Path] = []
    for host in search.iter_directories(base, search.is_host):
        for namespace in search.iter_directories(host, search.is_namespace):
            for directory in search.iter_directories(namespace, search.is_type):
                directories.append(directory)
                demand_directory(directory)
                packages += search.iter_packages(directory)
    ignored = tuple(f"{format_relative_path(base, path)}: {reason}" for path, reason in search.ignored)
    return LocalProvider(packages=tuple(packages), folders=tuple(directories), ignored=ignored)


def _is_non_directory(base: Path) -> bool:
    """Check for a file, or a symlink that does not resolve to a directory."""
    try:
        return base.is_symlink() if _classify(base) is _Kind.INACCESSIBLE else _classify(base) is _Kind.FILE
    except OSError, ValueError:
        return False


class _Search:
    """A search for one provider, with a limit on the entries scanned."""

    def __init__(self, address: ProviderAddress, packed: bool, limit: int) -> None:
        self.address = address
        self.packed = packed
        self.limit = limit
        self.entry_count = 0
        self.ignored: list[tuple[Path, str]] = []

    def is_host(self, name: str) -> bool:
        try:
            return Hostname.parse(name) == self.address.hostname
        except InvalidAddressError:
            return False

    def is_namespace(self, name: str) -> bool:
        host = self.address.hostname.display
        return self._matches_address(f"{host}/{name}/{self.address.type}")

    def is_type(self, name: str) -> bool:
        host = self.address.hostname.display
        return self._matches_address(f"{host}/{self.address.namespace}/{name}")

    def _matches_address(self, text: str) -> bool:
        try:
            return ProviderAddress.parse(text) == self.address
        except InvalidAddressError:
            return False

    def iter_directories(self, parent: Path, matches: Callable[[str], bool]) -> Iterator[Path]:
        with suppress(ValueError):  # The listing below reports an invalid path.
            for name in filter(matches, list_offered_names(Path(os.path.realpath(parent)))):
                demand(parent / name)
        for path in self._list_entries(parent):
            if not matches(path.name):
                continue
            match _classify(path):
                case _Kind.DIRECTORY:
                    yield path
                case _Kind.SYMLINK_TO_DIRECTORY:
                    self.ignored.append((path, _SYMLINK_REASON))
                case _:
                    pass

    def iter_packages(self, directory: Path) -> Iterator[LocalPackage]:
        for path in self._list_entries(directory):
            match _classify(path):
                case _Kind.DIRECTORY:
                    yield from self._iter_unpacked(path)
                case _Kind.SYMLINK_TO_DIRECTORY if _parse_version(path.name) is not None:
                    self.ignored.append((path, _SYMLINK_REASON))
                case _Kind.FILE if self.packed and self._is_archive_name(path.name):
                    yield from self._iter_packed(path)
                case _:
                    pass

    def _iter_unpacked(self, directory: Path) -> Iterator[LocalPackage]:
        version = _parse_version(directory.name)
        for path in self._list_entries(directory):
            if _classify(path) not in {_Kind.DIRECTORY, _Kind.SYMLINK_TO_DIRECTORY}:
                continue
            platform = _parse_platform(path.name)
            if version is None or platform is None:
                self.ignored.append((path, _INVALID_NAME_REASON))
            else:
                yield LocalPackage(version=version, platform=platform, path=path, packed=False)

    def _is_archive_name(self, name: str) -> bool:
        lowered = _lower_like_go(name)
        return lowered.startswith(_get_prefix(self.address)) and lowered.endswith(_SUFFIX)

    def _iter_packed(self, path: Path) -> Iterator[LocalPackage]:
        version, platform = parse_archive_name(path.name, self.address)
        if version is None or platform is None:
            self.ignored.append((path, _INVALID_NAME_REASON))
        else:
            yield LocalPackage(version=version, platform=platform, path=path, packed=True)

    def _list_entries(self, directory: Path) -> list[Path]:
        """List a directory in byte order, as Terraform does."""
        names: list[str] = []
        try:
            with os.scandir(directory) as scan:
                for entry in scan:
                    self.entry_count += 1
                    if self.entry_count > self.limit:
                        raise _make_limit_error(directory, self.limit)
                    names.append(entry.name)
        except (OSError, ValueError) as error:
            raise _make_read_error(directory, error) from error
        return [directory / name for name in sorted(names, key=os.fsencode)]


def parse_archive_name(name: str, address: ProviderAddress) -> tuple[Version | None, Platform | None]:
    """Read the file name of a provider's archive as `init` does. An invalid part is None."""
    lowered, prefix = _lower_like_go(name), _get_prefix(address)
    if not (lowered.startswith(prefix) and lowered.endswith(_SUFFIX)):
        return None, None
    parts = lowered[len(prefix) : -len(_SUFFIX)].split("_")
    platform = _parse_platform("_".join(parts[1:3])) if len(parts) >= 3 else None
    return _parse_version(parts[0]), platform


def _get_prefix(address: ProviderAddress) -> str:
    return f"terraform-provider-{address.type}_"


def _parse_version(text: str) -> Version | None:
    try:
        return Version.parse(text)
    except InvalidVersionError:
        return None


def _parse_platform(text: str) -> Platform | None:
    # An unprintable name cannot be a requested platform or be written to a report.
    if not text.isprintable():
        return None
    try:
        return Platform.parse(text)
    except InvalidPlatformError:
        return None


def format_relative_path(base: Path, path: Path) -> str:
    """Return `path` relative to `base`, escaping undecodable bytes."""
    return str(path.relative_to(base)).encode("utf-8", "backslashreplace").decode()


def _lower_like_go(name: str) -> str:
    """Lower-case each character independently, without expanding any into two."""
    return "".join(char.lower()[0] for char in name)


def _make_read_error(directory: Path, error: OSError | ValueError) -> NoAnswerError:
    reason = error.strerror if isinstance(error, OSError) else "invalid path"
    return NoAnswerError(
        f"cannot read directory {directory}: {reason or error}",
        stage=Stage.FOLDER,
        code=ProblemCode.FOLDER_UNREADABLE,
        hint="check that the directory exists and is readable",
    )


def _make_non_directory_error(base: Path) -> NotThereError:
    reason = "the symlink does not point to a directory" if base.is_symlink() else "the path is not a directory"
    return NotThereError(
        f"`init` will find no providers in {base}: {reason}",
        stage=Stage.FOLDER,
        code=ProblemCode.FOLDER_UNREADABLE,
        hint="use the mirror's root directory, which has subdirectories such as `registry.terraform.io`",
    )


def _make_limit_error(directory: Path, limit: int) -> NoAnswerError:
    return NoAnswerError(
        f"stopped searching {directory} after {limit} files and directories, the limit for one provider",
        stage=Stage.FOLDER,
        code=ProblemCode.FOLDER_TOO_LARGE,
        hint="use the mirror's root directory, which has subdirectories such as `registry.terraform.io`",
    )
