"""JSON models for the module section of the check report. Secrets in sources are redacted."""

from typing import Self

from msgspec import Struct

from lockwarden.core.reports.model.limits import SizeBudget
from lockwarden.core.reports.modules.json_listing import LockChangeJson, ModuleProblemJson, RootModuleJson
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.status import ReviewStatus, get_status_for_exit_code
from lockwarden.core.review.modules.rules.before_ci import ModuleWarning
from lockwarden.core.review.modules.rules.review import LockReview, ModuleReview
from lockwarden.core.values import ProblemCode


class UncalledEntryJson(Struct, frozen=True, kw_only=True):
    """A changed module lock entry that no checked module call uses."""

    line: int | None
    """The line in the changed module lock. Null for a removed entry."""
    change: LockChangeJson
    problem: ModuleProblemJson


class ModuleLockJson(Struct, frozen=True, kw_only=True):
    """A module lock used in the check."""

    path: str
    sha256: str | None
    """SHA-256 of the module lock file. Null if the file does not exist."""
    revision: str | None
    """The base revision that the module lock was read from. Null for the working tree."""
    commit: str | None
    uncalled: list[UncalledEntryJson]

    @classmethod
    def from_model(cls, lock: LockReview, budget: SizeBudget) -> Self:
        uncalled = (
            UncalledEntryJson(
                line=line or None,
                change=LockChangeJson.from_model(change),
                problem=ModuleProblemJson.from_model(finding),
            )
            for line, change, finding in lock.findings
        )
        return cls(
            path=lock.path,
            sha256=lock.digest or None,
            revision=lock.revision or None,
            commit=lock.commit or None,
            uncalled=budget.take("uncalled", uncalled),
        )


class ModuleWarningJson(Struct, frozen=True, kw_only=True):
    """A module that was not verified, or whose installed copy differs from the module lock."""

    code: ProblemCode
    message: str
    root: str
    """The directory of the root module."""
    path: str
    """The file that has the module call."""
    line: int

    @classmethod
    def from_model(cls, warning: ModuleWarning) -> Self:
        call = warning.listed.call
        return cls(code=warning.code, message=warning.message, root=warning.root, path=call.path, line=call.line)


class ModuleCheckJson(Struct, frozen=True, kw_only=True):
    """The results of checking the module calls of every root module."""

    answer: ReviewStatus
    """The overall result of the module check."""
    exit_code: ExitCode
    """The exit code for the modules alone."""
    locks: list[ModuleLockJson]
    configurations: list[RootModuleJson]

    @classmethod
    def from_model(cls, review: ModuleReview, budget: SizeBudget) -> Self:
        return cls(
            answer=get_status_for_exit_code(review.exit_code),
            exit_code=review.exit_code,
            locks=[ModuleLockJson.from_model(lock, budget) for lock in review.locks],
            configurations=[RootModuleJson.from_model(listing, budget) for listing in review.listings],
        )
