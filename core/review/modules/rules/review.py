"""The combined result of a module check."""

import dataclasses
from collections.abc import Callable, Iterable, Iterator
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, get_severity_exit_code
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import LockChange, LockChangeKind
from lockwarden.core.review.modules.rules.findings import (
    ModuleFinding,
    build_relock_finding,
    compute_module_exit_code,
    suggest_reviewing_relock,
)
from lockwarden.core.values import ProblemCode, Severity

_NESTED_CALL_HINT: Final = (
    "the entry's call may be in a root that was not checked, or nested in an unchanged module that the hook does not "
    "download. If `check --modules --recursive` passes with the same `--base`, you can skip the hook"
)


class LockReview(Struct, frozen=True, kw_only=True):
    """A module lock used in the check, with the changed entries that no checked call uses."""

    path: str
    """The display path."""
    digest: str = ""
    """SHA-256 of the applied lock. Empty if there is none."""
    revision: str = ""
    """The base revision it was read from. Empty for the working tree."""
    commit: str = ""
    changes: tuple[LockChange, ...] = ()

    @property
    def findings(self) -> tuple[tuple[int, LockChange, ModuleFinding], ...]:
        """The findings for `changes`, each with its line number (0 for a removed entry)."""
        return tuple(_check_unused_entries(self.changes))


class ModuleReview(Struct, frozen=True, kw_only=True):
    """The checked configurations, in argument order."""

    listings: tuple[ModuleListing, ...]
    locks: tuple[LockReview, ...] = ()

    @property
    def exit_code(self) -> ExitCode:
        lock_codes = (
            get_severity_exit_code(finding.severity) for lock in self.locks for _, _, finding in lock.findings
        )
        return combine_exit_codes((compute_module_exit_code(self.listings), *lock_codes))


def _check_unused_entries(changes: Iterable[LockChange]) -> Iterator[tuple[int, LockChange, ModuleFinding]]:
    for change in changes:
        line = 0 if change.after is None else change.after.line
        if change.kind is LockChangeKind.RELOCKED:
            hint = f"{_NESTED_CALL_HINT}. Otherwise, " + suggest_reviewing_relock(change)
            yield line, change, build_relock_finding(change, hint)
        elif change.kind is LockChangeKind.ADDED:
            finding = ModuleFinding(
                code=ProblemCode.MODULE_LOCK_UNCHECKED,
                severity=Severity.NOTE if change.is_trusted else Severity.WARNING,
                message="the new entry in the module lock file was not verified because no `module` block in the "
                "checked directories has the same `source`",
                hint=f"if the entry is unused, remove it from .lockwarden/modules.hcl. Otherwise, {_NESTED_CALL_HINT}",
            )
            yield line, change, finding


def map_module_paths(review: ModuleReview, map_path: Callable[[str], str]) -> ModuleReview:
    return replace(
        review,
        listings=tuple(
            replace(
                listing,
                path=map_path(listing.path),
                calls=tuple(_map_call_path(call, map_path) for call in listing.calls),
                problems=tuple(replace(problem, path=map_path(problem.path)) for problem in listing.problems),
            )
            for listing in review.listings
        ),
        locks=tuple(replace(lock, path=map_path(lock.path)) for lock in review.locks),
    )


def _map_call_path(listed: ListedCall, map_path: Callable[[str], str]) -> ListedCall:
    call = dataclasses.replace(listed.call, path=map_path(listed.call.path))
    return replace(listed, call=call)
