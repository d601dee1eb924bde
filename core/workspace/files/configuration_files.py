"""Read Terraform configuration files from disk, within size limits and a root directory.

Symlinks are followed if they stay inside the root, as is common for a shared `versions.tf`.
"""

import os
from collections.abc import Callable, Mapping
from itertools import islice
from pathlib import Path

from lockwarden.core.system.on_demand import demand, list_offered_names
from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.system.shared_reads import NOT_SHARED, SharedReads
from lockwarden.core.system.watching import note_directory, note_file
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.terraform.configuration.module_tree.module_files import ModuleCache
from lockwarden.core.terraform.configuration.parsing.files import (
    ConfigurationFiles,
    ConfigurationLimits,
    DirectoryListing,
    ReadBudget,
    parse_configuration,
)
from lockwarden.core.terraform.configuration.parsing.syntax import Body, UnreadableProblem
from lockwarden.core.terraform.configuration.reading import InstalledFinder, read_requirements
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.configuration.terragrunt_model.placements import Placement
from lockwarden.core.values import Client

type IgnoreTest = Callable[[Path], bool | None]
"""See `ConfigurationFiles.is_ignored`."""
type OpenFiles = Callable[[Path, ConfigurationLimits, IgnoreTest], ConfigurationFiles]


def assume_no_git(_path: Path) -> None:
    return None


def read_requirements_from_disk(
    directory: Path,
    *,
    within: Path,
    client: Client,
    limits: ConfigurationLimits | None = None,
    environ: Mapping[str, str] | None = None,
    cache: ModuleCache | None = None,
    downloads: DownloadedModules | None = None,
    is_ignored: IgnoreTest = assume_no_git,
    placement: Placement | None = None,
    open_files: OpenFiles | None = None,
) -> ConfigurationRequirements:
    """Return a root module's provider requirements under a client's rules. Blocks, and never raises.

    `within` is the repository root, as an absolute path without symlinks.
    """
    limits = limits or ConfigurationLimits()
    data_directory = (environ or {}).get("TF_DATA_DIR", "")
    root = Path(os.path.realpath(directory))

    def load_installed(files: ConfigurationFiles) -> InstalledFinder:
        from lockwarden.core.review.modules.model.installed_copies import (
            load_installed_finder,  # Only for remote modules.
        )

        return load_installed_finder(root, files.read, data_directory, client)

    return read_requirements(
        root,
        (open_files or DirectoryFiles)(within, limits, is_ignored),
        client=client,
        limits=limits,
        load_installed=load_installed,
        cache=cache,
        downloads=downloads,
        environ=environ,
        placement=placement,
    )


class DirectoryFiles:
    """Implements `ConfigurationFiles` for a directory on disk."""

    def __init__(
        self,
        within: Path,
        limits: ConfigurationLimits,
        is_ignored: IgnoreTest = assume_no_git,
        *,
        reads: SharedReads = NOT_SHARED,
    ) -> None:
        """`within` must be an absolute path without symlinks."""
        self.within = within
        self._limits = limits
        self._is_ignored = is_ignored
        self._reads = reads
        self._budget = ReadBudget(limits)
        self._regular_files: set[str] = set()
        """Listed files that are not symlinks, so their paths need not be resolved again."""

    def resolve(self, path: Path) -> Path:
        """Normalize a path and then resolve symlinks, as the clients do. An invalid path is only normalized."""
        clean = os.path.normpath(path)
        try:
            return Path(os.path.realpath(clean))
        except ValueError:  # A NUL or a lone surrogate.
            return Path(clean)

    def exists(self, path: Path) -> bool:
        """Return whether the path exists, even as a broken symlink."""
        note_file(path)
        return os.path.lexists(path)

    def list_directory(self, path: Path) -> DirectoryListing | None:
        """List a directory, or return None if it is missing. Raises UnreadableProblem."""
        demand(path)
        note_directory(path)
        # Every Terragrunt unit lists its parents, which can hold hundreds of other units.
        key = DirectoryListing, str(path), self.within, self._limits.names
        listing, regular_files = self._reads.read_once(key, lambda: self._scan(path))
        self._regular_files.update(regular_files)
        return listing

    def _scan(self, path: Path) -> tuple[DirectoryListing | None, list[str]]:
        """Return the listing, and the paths of its regular files."""
        try:
            real = Path(os.path.realpath(path))
            if not self._contains(real):
                if os.path.lexists(path):
                    raise UnreadableProblem(f"the directory {path.name} is outside the repository and was not read")
                return None, []
            with os.scandir(real) as entries:
                listed = list(islice(entries, self._limits.names + 1))
            all_names = dict.fromkeys([*(entry.name for entry in listed), *list_offered_names(real)])
            names = list(islice(all_names, self._limits.names + 1))
            regular_files = [entry.path for entry in listed if entry.is_file(follow_symlinks=False)]
        except FileNotFoundError, NotADirectoryError:
            return None, []
        except (OSError, ValueError) as error:
            raise UnreadableProblem(f"cannot list the directory {path.name}: {error}") from error
        return DirectoryListing(path=real, names=tuple(names), complete=len(names) <= self._limits.names), regular_files

    def parse_file(self, path: Path, *, outline: bool = False) -> Body | None:
        """Parse a file. Return None for a directory, which the clients skip. Raises UnreadableProblem."""
        data = self.read(path)
        return None if data is None else parse_configuration(data, path.name, outline=outline)

    def read(self, path: Path) -> bytes | None:
        """Return a file's contents, or None for a directory. Raises UnreadableProblem."""
        note_file(path)
        try:
            return self._read(path)
        except OSError as error:
            raise UnreadableProblem(error.strerror or str(error)) from error
        except ValueError as error:  # A NUL or a lone surrogate.
            raise UnreadableProblem("invalid path") from error

    def is_ignored(self, path: Path) -> bool | None:
        return self._is_ignored(path)

    def _contains(self, path: Path) -> bool:
        return path.parts[: len(self.within.parts)] == self.within.parts

    def _read(self, path: Path) -> bytes | None:
        real = path
        if str(path) not in self._regular_files:
            real = Path(os.path.realpath(path))
            if not self._contains(real):
                raise UnreadableProblem("the symlink points outside the repository")
            if real.is_dir():
                return None
        self._budget.count_file()
        data = read_regular_file(real, follow=False, max_bytes=self._limits.file_bytes + 1)
        if data is None:
            raise UnreadableProblem("not a regular file")
        return self._budget.count_bytes(data)


class EditedFiles(DirectoryFiles):
    """The files on disk, as they will be after an edit that is not written yet."""

    def __init__(
        self, contents: Mapping[Path, bytes], within: Path, limits: ConfigurationLimits, is_ignored: IgnoreTest
    ) -> None:
        """`contents` has the edited files by their real paths."""
        super().__init__(within, limits, is_ignored)
        self._contents = contents

    def read(self, path: Path) -> bytes | None:
        return self._contents.get(self.resolve(path)) or super().read(path)
