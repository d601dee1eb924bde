"""A configuration's module calls and their audit results."""

from msgspec import Struct

from lockwarden.core.review.contents.package_diff import PackageDiff
from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.comparison import CopyComparison
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.lock_changes import LockChange, LockedFilesStatus
from lockwarden.core.review.modules.model.module_lock import LockComparison, LockedModule
from lockwarden.core.review.modules.model.pinning import SourceClassification
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.values import Client


class ReadingProblem(Struct, frozen=True, kw_only=True):
    """A part of the configuration that could not be read."""

    path: str
    message: str
    line: int = 0
    empty_directory: str = ""
    """If the client found no configuration files in a directory, that directory's display path."""


class ListedCall(Struct, frozen=True, kw_only=True):
    """A module call with its classification, installation state and check results."""

    key: str
    """The dotted call path, such as `network.subnets`."""
    call: ModuleCall
    classification: SourceClassification
    installed: InstalledState | None = None
    """None for local modules and calls that cannot be installed."""
    is_editable: bool = True
    """True if the call is in the user's configuration, not in a downloaded module."""
    directory: str = ""
    """The module's display path. Empty if unknown."""
    version: str = ""
    """The installed version of a registry module."""
    package: str = ""
    """The absolute path of the installed package's root, or an empty string."""
    lock_comparison: LockComparison | None = None
    """None if there is no module lock or the call is not lockable."""
    resolution: Resolved | Unresolved | None = None
    """None if resolution was not requested or does not apply."""
    lock_change: LockChange | None = None
    """The change to the call's lock entry. None if it is unchanged or there is no base."""
    locked_files: LockedFilesStatus = LockedFilesStatus.NONE
    """Whether the files in a newly added lock entry match the upstream package."""
    comparison: CopyComparison | None = None
    """The installed copy compared with upstream. None if not requested."""
    is_downloaded: bool = False
    """Whether the module's nested calls were read from its upstream package."""
    download_failure: str = ""
    """Why the nested calls could not be read from the upstream package."""
    is_package_unavailable: bool = False
    """Whether `download_failure` is an outage or a refusal, rather than a fault of the package."""
    is_upgrade_unknown: bool = False
    """Whether an outage stopped the search for another release that has a locked revision."""
    overlapping_entries: tuple[LockedModule, ...] = ()
    """For an added entry: those of the base that may lock the same release at another revision."""
    is_retired: bool = False
    """Whether the call has no entry because the base has deleted it since the branch left it."""

    @property
    def entry_key(self) -> tuple[str, str]:
        """The key of the call's entry in the module lock."""
        return self.call.source, self.call.version

    @property
    def is_in_download(self) -> bool:
        """Whether the call was read from its parent's upstream package, and so has no file on disk."""
        return not self.call.file

    @property
    def upgrade(self) -> str:
        """The locked and the current version, if a new release explains the changed revision."""
        resolution = self.resolution
        if not isinstance(resolution, Resolved) or not resolution.upgraded_from:
            return ""
        return f"{resolution.upgraded_from} → {resolution.version}"

    @property
    def new_entry(self) -> LockedModule | None:
        """The lock entry that the change under review adds, or updates to a new release."""
        change = self.lock_change
        if change is None or change.after is None:
            return None
        is_current = isinstance(self.resolution, Resolved) and self.resolution.revision == change.after.revision
        return change.after if change.before is None or (self.upgrade and is_current) else None


class DiffedCall(Struct, frozen=True, kw_only=True):
    """A call with its package diff, or the reason that none is available."""

    listed: ListedCall
    diff: PackageDiff | Unresolved


class ModuleListing(Struct, frozen=True, kw_only=True):
    path: str
    """The directory as given by the user."""
    client: Client
    """The client whose file selection rules were used."""
    calls: tuple[ListedCall, ...]
    problems: tuple[ReadingProblem, ...]
    other_files: bool = False
    """Whether Terraform and OpenTofu would read different files."""
    includes: tuple[str, ...] = ()
    """The absolute paths of the files that a Terragrunt unit includes."""
    backend_host: str = ""
    """The host of the root's `cloud` block or `remote` backend, which localterraform.com stands for."""

    @property
    def not_installed(self) -> int:
        """The number of uninstalled modules whose nested calls could not be listed."""
        return sum(call.installed is InstalledState.NOT_INSTALLED and not call.is_downloaded for call in self.calls)
