"""The requests and results of the checks for the list of branches. These values pass between processes."""

from enum import IntEnum, auto

from msgspec import Struct

from lockwarden.core.values import Severity
from lockwarden.core.workspace.git.model import Commit


class BranchJob(Struct, frozen=True, kw_only=True):
    ref: str
    name: str
    commit: str
    """The job is void if the branch has moved, because the user has agreed only to this commit's downloads."""
    is_full: bool = False
    """Whether the user has asked for the packages and the modules too."""


class Standing(IntEnum):
    """The most urgent is the smallest."""

    FAILED = auto()
    CONFLICT = auto()
    INCOMPLETE = auto()
    WARNING = auto()
    UNVERIFIED = auto()
    """Nothing was found, but packages or modules were left out."""
    PASSED = auto()
    """The whole check has passed without a warning."""


class Depth(IntEnum):
    """How much of the check a result rests on."""

    NONE = auto()
    """The branch could not be read, or a request has failed."""
    METADATA = auto()
    WHOLE = auto()


class BranchFinding(Struct, frozen=True, kw_only=True):
    """The texts are untrusted."""

    severity: Severity
    message: str
    notes: tuple[str, ...] = ()
    hints: tuple[str, ...] = ()


class LeftOut(Struct, frozen=True, kw_only=True):
    """The requests that the check skipped, and that a full verification would send."""

    packages: frozenset[str] = frozenset()
    """One name for each package that it is expected to download. Branches that need the same one use the same name."""
    hosts: frozenset[str] = frozenset()
    """Those of the packages."""
    new_providers: tuple[str, ...] = ()
    new_hosts: frozenset[str] = frozenset()
    """The new providers' registries from which the target locks nothing."""
    has_modules: bool = False

    @property
    def is_empty(self) -> bool:
        return self == LeftOut()


class BranchResult(Struct, frozen=True, kw_only=True):
    """The texts are untrusted."""

    standing: Standing
    depth: Depth
    reason: str
    """A few words for the branch's row."""
    note: str = ""
    """Continues the reason if there is room. It starts with its own space or comma."""
    findings: tuple[BranchFinding, ...] = ()
    left_out: LeftOut = LeftOut()
    markdown: str = ""
    """Empty if there is no report, or if it would pass only because the modules were left out."""
    base: Commit | None = None
    """None if the branch could not be opened."""
    is_behind: bool = False


class NothingToMerge(Struct, frozen=True):
    """The branch's merge changes nothing."""


class BranchMoved(Struct, frozen=True):
    """The branch is no longer at the job's commit."""


class JobProgress(Struct, frozen=True, kw_only=True):
    packages: int = 0
    """How many have been hashed."""
    received: int = 0
    """In bytes."""


type JobOutcome = BranchResult | NothingToMerge | BranchMoved


def report_unjudged(message: str, hint: str = "") -> BranchResult:
    """Return the result of a branch that could not be checked."""
    finding = BranchFinding(severity=Severity.WARNING, message=message, hints=(hint,) if hint else ())
    return BranchResult(standing=Standing.INCOMPLETE, depth=Depth.NONE, reason=message, findings=(finding,))
