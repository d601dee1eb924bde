"""Find the roots that need no repair although a change edits them.

Most changes edit only resources. The check passes those without a network, and so must `fix`.
"""

import os
from collections.abc import Iterator
from pathlib import Path

from lockwarden.core.audit.plan import plan_audit
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.loading.state import may_change_result
from lockwarden.core.reports.model.result import SkippedPaths
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.runs.skipped_entries import find_skipped_providers
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import Severity
from lockwarden.core.values.errors import GitError, PolicyError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.changes.affected_roots import AffectedRoots
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import attach_context, load_lock_file


class UnchangedRoots:
    """For `fix --affected-only`, which must still repair every error that `check --affected-only` reports."""

    def __init__(self, affected: AffectedRoots, finder: ContextFinder, options: AuditOptions, runtime: Runtime) -> None:
        self._affected = affected
        self._finder = finder.with_base(finder.base or HEAD)
        self._options = options
        self._runtime = runtime
        self._is_skipped: dict[Path, bool] = {}

    def skip(self, path: Path) -> bool:
        """Return whether an affected lock file needs no repair, and count it as skipped if so."""
        if path not in self._is_skipped:
            self._is_skipped[path] = os.path.lexists(path) and self._needs_no_repair(path)
        return self._is_skipped[path]

    @property
    def skipped(self) -> list[Path]:
        return [path for path, is_skipped in self._is_skipped.items() if is_skipped]

    def describe_skipped(self) -> Iterator[SkippedPaths]:
        if count := len(self.skipped):
            roots = format_count(count, "root")
            message = f"skipped {roots} with the same requirements and lock file as at {self._finder.base}"
            yield SkippedPaths(count=count, message=message)

    def _needs_no_repair(self, path: Path) -> bool:
        finder = self._finder
        try:
            loaded = load_lock_file(str(path), finder.second_reader, client=finder.client)
            loaded = attach_context(loaded, finder)
        except GitError, PolicyError:
            return False  # There is no commit yet, or it lacks the `--policy` file.
        if loaded.lock_file is None or may_change_result(loaded, self._affected, finder):
            return False
        return self._passes_offline(loaded.lock_file, loaded.context)

    def _passes_offline(self, lock_file: LockFile, context: ReviewContext) -> bool:
        if any(problem.severity is Severity.ERROR for problem in context.problems):
            return False
        (group,) = plan_audit([(lock_file, context)], self._options, self._runtime)
        skippable = find_skipped_providers(lock_file, context, BatchEvaluator(group.settings))
        return all(entry.address in skippable for entry in lock_file.entries)
