"""Find a provider's packages in a local directory, as in OpenTofu's `getproviders/filesystem_search.go`.

The unpacked layout is `HOST/NAMESPACE/TYPE/VERSION/OS_ARCH`, and the packed layout is
`HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_OS_ARCH.zip`. Names are normalised like addresses. Symlinks are
followed only for the base directory and the package itself. Unlike OpenTofu, this enters only the provider's own
directories. It never writes.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Callable, Iterator
from enum import Enum, auto
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.values.addresses import Hostname, ProviderAddress
from lockwarden.core.values.errors import (
    InvalidAddressError,
    InvalidPlatformError,
    InvalidVersionError,
    NoAnswerError,
    NotThereError,
    Stage,
)
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.versions import Version

MAX_ENTRIES: Final = 100_000
"""Maximum entries scanned per provider. The largest mirrors have a few thousand."""

_SUFFIX: Final = ".zip"
_LINK: Final = "symlinks are not followed at this level"
_NAME: Final = "invalid version or platform in the name"


class _Kind(Enum):
    """The type of a directory entry."""

    FOLDER = auto()
    LINK_TO_FOLDER = auto()
    FILE = auto()
    """Any other existing entry, after following symlinks."""
    NOTHING = auto()
    """A broken symlink, or an entry that cannot be accessed."""


def _kind(path: Path) -> _Kind:
    try:
        if stat.S_ISDIR(path.stat().st_mode):
            return _Kind.LINK_TO_FOLDER if path.is_symlink() else _Kind.FOLDER
    except OSError:
        return _Kind.NOTHING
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

    def of_version(self, version: Version) -> tuple[LocalPackage, ...]:
        """Return the packages of an exact version, including build metadata, in search order."""
        return tuple(package for package in self.packages if package.version == version)


def find_provider(
    base: Path, address: ProviderAddress, *, packed: bool = True, limit: int = MAX_ENTRIES
) -> LocalProvider:
    """Search `base` for a provider's packages, including archives only if `packed`. This blocks.

    Raises NotThereError if `base` is not a directory, which Terraform treats as empty. Raises NoAnswerError if it is
    missing or unreadable, or if the search exceeds `limit` entries.
    """
    if _is_no_folder(base):
        raise _no_folder(base)
    search = _Search(address, packed, limit)
    packages: list[LocalPackage] = []
    directories: list[Path] = []
    for host in search.folders(base, search.is_host):
        for namespace in search.folders(host, search.is_namespace):
            for directory in search.folders(namespace, search.is_type):
                directories.append(directory)
                packages += search.packages(directory)
    ignored = tuple(f"{below(base, path)}: {reason}" for path, reason in search.ignored)
    return LocalProvider(packages=tuple(packages), folders=tuple(directories), ignored=ignored)


def _is_no_folder(base: Path) -> bool:
    """Check for a file, or a symlink that does not resolve to a directory."""
    try:
        return base.is_symlink() if _kind(base) is _Kind.NOTHING else _kind(base) is _Kind.FILE
    except (OSError, ValueError):
        return False


class _Search:
    """A search for one provider, with a limit on the entries scanned."""

    def __init__(self, address: ProviderAddress, packed: bool, limit: int) -> None:
        self.address = address
        self.packed = packed
        self.limit = limit
        self.seen = 0
        self.ignored: list[tuple[Path, str]] = []

    def is_host(self, name: str) -> bool:
        try:
            return Hostname.parse(name) == self.address.hostname
        except InvalidAddressError:
            return False

    def is_namespace(self, name: str) -> bool:
        host = self.address.hostname.display
        return self._same(f"{host}/{name}/{self.address.type}")

    def is_type(self, name: str) -> bool:
        host = self.address.hostname.display
        return self._same(f"{host}/{self.address.namespace}/{name}")

    def _same(self, text: str) -> bool:
        try:
            return ProviderAddress.parse(text) == self.address
        except InvalidAddressError:
            return False

    def folders(self, parent: Path, wanted: Callable[[str], bool]) -> Iterator[Path]:
        for path in self._entries(parent):
            if not wanted(path.name):
                continue
            match _kind(path):
                case _Kind.FOLDER:
                    yield path
                case _Kind.LINK_TO_FOLDER:
                    self.ignored.append((path, _LINK))
                case _:
                    pass

    def packages(self, folder: Path) -> Iterator[LocalPackage]:
        for path in self._entries(folder):
            match _kind(path):
                case _Kind.FOLDER:
                    yield from self._unpacked(path)
                case _Kind.LINK_TO_FOLDER if _version(path.name) is not None:
                    self.ignored.append((path, _LINK))
                case _Kind.FILE if self.packed and self._names_an_archive(path.name):
                    yield from self._packed(path)
                case _:
                    pass

    def _unpacked(self, folder: Path) -> Iterator[LocalPackage]:
        version = _version(folder.name)
        for path in self._entries(folder):
            if _kind(path) not in {_Kind.FOLDER, _Kind.LINK_TO_FOLDER}:
                continue
            platform = _platform(path.name)
            if version is None or platform is None:
                self.ignored.append((path, _NAME))
            else:
                yield LocalPackage(version=version, platform=platform, path=path, packed=False)

    def _names_an_archive(self, name: str) -> bool:
        lowered = _lowered(name)
        return lowered.startswith(self._prefix) and lowered.endswith(_SUFFIX)

    def _packed(self, path: Path) -> Iterator[LocalPackage]:
        parts = _lowered(path.name)[len(self._prefix) : -len(_SUFFIX)].split("_")
        version = _version(parts[0])
        platform = _platform("_".join(parts[1:3])) if len(parts) >= 3 else None
        if version is None or platform is None:
            self.ignored.append((path, _NAME))
        else:
            yield LocalPackage(version=version, platform=platform, path=path, packed=True)

    @property
    def _prefix(self) -> str:
        return f"terraform-provider-{self.address.type}_"

    def _entries(self, folder: Path) -> list[Path]:
        """List a directory in byte order, as Terraform does."""
        names: list[str] = []
        try:
            with os.scandir(folder) as scan:
                for entry in scan:
                    self.seen += 1
                    if self.seen > self.limit:
                        raise _too_many(folder, self.limit)
                    names.append(entry.name)
        except (OSError, ValueError) as error:
            raise _unreadable(folder, error) from error
        return [folder / name for name in sorted(names, key=os.fsencode)]


def _version(text: str) -> Version | None:
    try:
        return Version.parse(text)
    except InvalidVersionError:
        return None


def _platform(text: str) -> Platform | None:
    # An unprintable name cannot be a requested platform or be written to a report.
    if not text.isprintable():
        return None
    try:
        return Platform.parse(text)
    except InvalidPlatformError:
        return None


def below(base: Path, path: Path) -> str:
    """Return `path` relative to `base`, escaping undecodable bytes."""
    return str(path.relative_to(base)).encode("utf-8", "backslashreplace").decode()


def _lowered(name: str) -> str:
    """Lower-case each character independently, without expanding any into two."""
    return "".join(char.lower()[0] for char in name)


def _unreadable(folder: Path, error: OSError | ValueError) -> NoAnswerError:
    reason = error.strerror if isinstance(error, OSError) else "invalid path"
    return NoAnswerError(
        f"cannot read directory {folder}: {reason or error}",
        stage=Stage.FOLDER,
        code=ProblemCode.FOLDER_UNREADABLE,
        hint="check that the directory exists and is readable",
    )


def _no_folder(base: Path) -> NotThereError:
    description = "a symlink that does not point to a directory" if base.is_symlink() else "not a directory"
    return NotThereError(
        f"{base} is {description}, so `init` will find no providers there",
        stage=Stage.FOLDER,
        code=ProblemCode.FOLDER_UNREADABLE,
        hint="use the mirror's root directory, which has subdirectories such as `registry.terraform.io`",
    )


def _too_many(folder: Path, limit: int) -> NoAnswerError:
    return NoAnswerError(
        f"stopped searching {folder}: more than {limit} entries were scanned for one provider",
        stage=Stage.FOLDER,
        code=ProblemCode.FOLDER_TOO_LARGE,
        hint="use the mirror's root directory, which has subdirectories such as `registry.terraform.io`",
    )
