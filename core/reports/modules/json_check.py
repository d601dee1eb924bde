"""JSON models for the module section of the check report. Secrets in sources are redacted."""

from __future__ import annotations

from typing import Self

from msgspec import Struct

from lockwarden.core.modules.rules.review import LockReview, ModuleReview
from lockwarden.core.reports.model.limits import Room
from lockwarden.core.reports.modules.json_listing import LockChangeJson, ModuleProblemJson, RootModuleJson
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.status import Answer, answer_for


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
    """SHA-256 of the applied lock. Null if there is none."""
    revision: str | None
    """The base revision it was read from. Null for the working tree."""
    commit: str | None
    uncalled: list[UncalledEntryJson]

    @classmethod
    def of(cls, lock: LockReview, room: Room) -> Self:
        uncalled = (
            UncalledEntryJson(
                line=line or None, change=LockChangeJson.of(change), problem=ModuleProblemJson.of(finding)
            )
            for line, change, finding in lock.findings
        )
        return cls(
            path=lock.path,
            sha256=lock.digest or None,
            revision=lock.revision or None,
            commit=lock.commit or None,
            uncalled=room.taken("uncalled", uncalled),
        )


class ModuleCheckJson(Struct, frozen=True, kw_only=True):
    """The module results for all configurations in a run."""

    answer: Answer
    """The review status of the modules."""
    exit_code: ExitCode
    """The exit code for the modules alone."""
    locks: list[ModuleLockJson]
    configurations: list[RootModuleJson]

    @classmethod
    def of(cls, review: ModuleReview, room: Room) -> Self:
        return cls(
            answer=answer_for(review.exit_code),
            exit_code=review.exit_code,
            locks=[ModuleLockJson.of(lock, room) for lock in review.locks],
            configurations=[RootModuleJson.of(listing, room) for listing in review.listings],
        )
