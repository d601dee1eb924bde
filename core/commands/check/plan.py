"""The plans of a check's evaluations. `defaults.py` has already chosen the base, if the user named none.

Three values in a plan's options say what it does: `comparison` has the base, `scope` the roots, and `modules` the
module hosts. No step changes them.
"""

from __future__ import annotations

import os

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.settings.change_plan import CheckScope
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.loading.state import Selection
from lockwarden.core.values.errors import (
    GitError,
    InputError,
    ModuleLockError,
    OutsideRepositoryError,
    UnknownRevisionError,
)
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.workspace.git.model import AutomaticBase, BaseKind


class CheckPlan(Struct, frozen=True, kw_only=True):
    """The input of one evaluation. Its methods return the plans of the others."""

    paths: tuple[str, ...]
    recursive: bool
    options: AuditOptions
    missing_base: AutomaticBase | None = None
    """The chosen base, if the report must warn that nothing could be compared with it."""
    is_trial: bool = False
    """Whether only the exit code is used, so that the evaluation must not say that it has skipped roots."""

    @property
    def chosen_base(self) -> AutomaticBase | None:
        """The base of this evaluation, unless it has none or the user has named it."""
        return self.options.automatic_base if self.options.base else None

    @property
    def compares_no_commit(self) -> bool:
        """Whether no base but HEAD was chosen or named. A missing base is a problem of its own."""
        return self.options.base in {"", "HEAD"} and self.missing_base is None

    @property
    def selection(self) -> Selection:
        options = self.options
        return Selection(
            paths=self.paths, recursive=self.recursive, base=options.base, affected_only=options.affected_only
        )

    def for_checkout(self) -> CheckPlan:
        """Check all the files as they are, under their own rules."""
        options = replace(
            self.options,
            comparison=self.options.comparison.without_revision(),
            scope=CheckScope.EVERYTHING,
            modules=self.options.modules.without_base(),
        )
        # A hook also selects the lock files that the change deletes. A path that the user names must exist.
        paths = tuple(filter(os.path.lexists, self.paths)) if options.is_hook else self.paths
        return replace(self, paths=paths, options=options)

    @property
    def has_checkout(self) -> bool:
        """False if a hook has selected only deleted lock files."""
        return not self.paths or bool(self.for_checkout().paths)

    def for_affected_roots(self) -> CheckPlan:
        return replace(self, options=replace(self.options, scope=CheckScope.AFFECTED_ROOTS), is_trial=True)

    def find_fallback(self, error: InputError) -> CheckPlan | None:
        """Return the plan to try if the chosen base may have caused the error. If not, that plan raises it again."""
        base = self.chosen_base
        # A stranger's branch must never get a result under only its own rules.
        if base is None or base.is_for_branch:
            return None

        # 1. If the rules on disk apply, only an error of Git can be due to the base.
        if not base.applies_rules and not isinstance(error, GitError):
            return None

        # 2. The checkout's own module lock is no fault of the base, and the next plan would not read it again.
        if isinstance(error, ModuleLockError) and error.path == MODULE_LOCK:
            return None

        # 3. With HEAD as the base, no commit was under review.
        if base.kind is BaseKind.HEAD:
            return self.for_checkout()

        # 4. The result must say that the commits were not reviewed, as when a partial clone lacks the base's files.
        is_outside = isinstance(error, UnknownRevisionError) or (
            isinstance(error, GitError) and error.code == "not-a-repository"
        )
        remedy = error.hint
        if is_outside and base.remedy:
            remedy = base.remedy
        elif isinstance(error, OutsideRepositoryError):
            remedy = "check that path in a run of its own"  # The user has named no base that could be omitted.
        return replace(self.for_checkout(), missing_base=replace(base, failure=error.message, remedy=remedy))


def plan_check(paths: tuple[str, ...], options: AuditOptions, *, recursive: bool) -> CheckPlan:
    plan = CheckPlan(paths=paths, recursive=recursive, options=options)
    base = options.automatic_base
    if base is not None and not base.revision:
        return replace(plan.for_checkout(), missing_base=base)
    return plan
