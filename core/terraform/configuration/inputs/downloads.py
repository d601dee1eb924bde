"""Present downloaded modules as directories that do not exist on disk, so nothing is written into the checkout."""

from collections.abc import Mapping
from enum import Enum, auto
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.configuration.parsing.files import (
    ConfigurationFiles,
    ConfigurationLimits,
    DirectoryListing,
    ReadBudget,
    parse_configuration,
)
from lockwarden.core.terraform.configuration.parsing.syntax import Body, UnreadableProblem
from lockwarden.core.values import Client
from lockwarden.core.values.urls.source_redaction import redact_committed_source

type PackageFiles = Mapping[str, bytes | None]
"""A package's configuration files by relative path. None marks a file that could not be read."""

_MOUNT: Final = Path("/<downloaded modules>")
"""Each package appears as a numbered directory below this path, which does not exist on disk."""


class RemoteCall(Struct, frozen=True, kw_only=True):
    """The module that a `module` block or a Terragrunt unit requests. `source` may contain secrets."""

    source: str
    """Empty if it is not a constant."""
    version: str | None = ""
    """None if it is not a constant."""
    client: Client
    """Selects the registry for a source without a host."""
    backend_host: str = ""
    """For a source on localterraform.com, the host that this name stands for."""

    def __str__(self) -> str:
        if not self.source:
            return "a module with a computed `source`"
        return f"{redact_committed_source(self.source)} {self.version or ''}".rstrip()


class UnreadCause(Enum):
    """Why the module of a call was not read."""

    NOT_FETCHED = auto()
    """The run did not try to download the module."""
    DOWNLOAD_FAILED = auto()
    """The host was unreachable, denied access, or did not serve the module."""
    UNSUPPORTED = auto()
    """Lockwarden cannot download this kind of source, such as S3. Another attempt would not help."""
    COMPUTED = auto()
    """The `source` or `version` is known only at run time, for example through `run_cmd`."""


class CallFailure(Struct, frozen=True, kw_only=True):
    """Why a module could not be read, although it may have been tried."""

    cause: UnreadCause
    reason: str
    hint: str = ""
    host: str = ""
    status: int | None = None
    """The HTTP status, if there was a response."""
    is_host_down: bool = False
    is_outage: bool = False
    """Whether the host was unavailable or rejected the login. HTTP 403 is an outage only as a rate limit."""
    is_host_busy: bool = False
    """Whether the host was reached, but failed or dropped the connection. A later run can then read the module."""


class MountedFiles:
    """The files of all downloaded packages. Each is loaded from its package when it is read."""

    def __init__(self) -> None:
        self.packages: dict[Path, PackageFiles] = {}

    def get(self, path: Path) -> bytes | None:
        """Return a file's contents, or None if it is missing or unreadable."""
        package = find_package(path)
        if package is None or package not in self.packages:
            return None
        return self.packages[package].get(str(path.relative_to(package)))


class DownloadedModules:
    """The results of a run's module downloads."""

    def __init__(self, skipped_copies: frozenset[tuple[Path, str]] = frozenset()) -> None:
        self.skipped_copies = skipped_copies
        """The installed modules that count as not installed, each by its root and its key."""
        self.replace_floating = False
        """Whether to download the installed modules whose call follows the latest version, as a fresh `init` does."""
        self.replace_installed = False
        """Whether to download those with an exact version or a tag too, because its owner can move it."""
        self.directories: dict[RemoteCall, Path] = {}
        self.failures: dict[RemoteCall, CallFailure] = {}
        self.files = MountedFiles()
        self.listings: dict[Path, set[str]] = {}

    @property
    def has_results(self) -> bool:
        return bool(self.directories or self.failures)

    def skips_copy(self, root: Path, key: str) -> bool:
        """Return whether an installed module is skipped, or is nested in one that is."""
        return any(root == other and f"{key}.".startswith(f"{parent}.") for other, parent in self.skipped_copies)

    def add_package(self, files: PackageFiles) -> Path:
        """Add a package and return its directory."""
        package = _MOUNT / str(len(self.files.packages) + 1)
        self.files.packages[package] = files
        for name in files:
            path = package / name
            while path != package:
                self.listings.setdefault(path.parent, set()).add(path.name)
                path = path.parent
        return package

    def find_subdirectory(self, package: Path, pattern: str) -> Path | None:
        """Return the only directory that matches the part of a source after `//`, which may contain `*`."""
        matches = [package]
        for part in Path(pattern).parts:
            matches = [
                parent / name
                for parent in matches
                for name in self.listings.get(parent, ())
                if fnmatchcase(name, part) and parent / name in self.listings
            ]
        return matches[0] if len(matches) == 1 else None

    def is_unreadable(self, package: Path, subdirectory: str) -> bool:
        """Return whether a directory is in a part of the package that was not copied, such as a Git submodule."""
        files = self.files.packages[package]
        path = Path(subdirectory)
        return any(files.get(str(part), b"") is None for part in (path, *path.parents))


def find_package(path: Path) -> Path | None:
    """Return the directory of the downloaded package that contains `path`, if any."""
    return Path(*path.parts[:3]) if path.parts[:2] == _MOUNT.parts else None


class FilesWithDownloads:
    """Implements `ConfigurationFiles` for a checkout together with the downloaded packages."""

    def __init__(self, checkout: ConfigurationFiles, downloads: DownloadedModules, limits: ConfigurationLimits) -> None:
        self.within = checkout.within
        self._checkout = checkout
        self._downloads = downloads
        self._budget = ReadBudget(limits)

    def list_directory(self, path: Path) -> DirectoryListing | None:
        if find_package(path) is None:
            return self._checkout.list_directory(path)
        return DirectoryListing(path=path, names=tuple(self._downloads.listings.get(path, ())), complete=True)

    def parse_file(self, path: Path, *, outline: bool = False) -> Body | None:
        if find_package(path) is None:
            return self._checkout.parse_file(path, outline=outline)
        data = self.read(path)
        return None if data is None else parse_configuration(data, path.name, outline=outline)

    def read(self, path: Path) -> bytes | None:
        if find_package(path) is None:
            return self._checkout.read(path)
        if path in self._downloads.listings:
            return None
        data = self._downloads.files.get(path)
        if data is None:
            raise UnreadableProblem("the file is too large, or is a symlink that leaves the module's package")
        self._budget.count_file()
        return self._budget.count_bytes(data)

    def is_ignored(self, path: Path) -> bool | None:
        if find_package(path) is None:
            return self._checkout.is_ignored(path)
        return False
