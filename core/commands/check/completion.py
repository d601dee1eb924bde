"""The steps after the audit. `check`, the hooks and the TUI all call `complete_result`, so add a new step here.

The TUI calls it again after each reload, with reviews that it has completed before. So a step must be safe to repeat.
If it adds a finding to a review's context, list the code in `late_findings.py`.
"""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.check.check_run import CheckRun
from lockwarden.core.commands.check.late_findings import remove_late_findings
from lockwarden.core.commands.loading.state import LoadedState
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.system.on_demand import is_supplying
from lockwarden.core.values.errors import UnknownRevisionError
from lockwarden.core.workspace.git.model import BaseKind

if TYPE_CHECKING:
    from lockwarden.core.workspace.context_finder import ContextFinder


def complete_result(
    result: RunResult,
    state: LoadedState,
    finder: ContextFinder,
    options: AuditOptions,
    run: CheckRun,
    *,
    is_interactive: bool = False,
) -> RunResult:
    """Add the findings that need a finished audit. Blocks, and raises like `run_check`.

    `is_interactive` says that the user can go on to pin or approve, even if the result passes.
    """
    steps = _Steps(state=state, finder=finder, options=options, run=run, is_interactive=is_interactive)
    result = replace(result, files=tuple(map(_forget_earlier_run, result.files)))

    # 1. Apply the `deny` blocks to the changed directories that may be roots.
    result = steps.add_possible_roots(result)

    # 2. Give the hints the facts from Git's history.
    result = steps.advise_from_git(result)

    # 3. Compare the added packages with the other lock files.
    result = steps.compare_added_packages(result)

    # 4. Report the sources that the change edits, if they confirm the added hashes.
    result = steps.report_edited_sources(result)
    result = steps.report_branch_packages(result)

    # 5. Warn if the base is a guess, and its rules may have had no review.
    result = steps.report_environment_base(result)

    # 6. If the change edits the rules, check the roots that they govern under the old and the new rules.
    return steps.compare_rules(result)


class _Steps(Struct, frozen=True, kw_only=True):
    """Most checks need few of the steps, so each one imports its code only once it has work to do."""

    state: LoadedState
    finder: ContextFinder
    options: AuditOptions
    run: CheckRun
    is_interactive: bool

    def add_possible_roots(self, result: RunResult) -> RunResult:
        if self.state.affected is None or not self.state.selection.recursive:
            return result
        from lockwarden.core.commands.check.possible_roots import check_possible_roots, load_possible_roots

        roots = load_possible_roots(self.state, self.finder)
        if not roots:
            return result
        warned = self.run.run_step(partial(check_possible_roots, roots, self.options), self.run.runtime)
        by_path = {root.path: root for root in (*result.unlocked_roots, *warned)}
        return replace(result, unlocked_roots=tuple(by_path.values()))

    def advise_from_git(self, result: RunResult) -> RunResult:
        if result.exit_code is ExitCode.OK and not self.is_interactive:
            return replace(result, files=self._advise_on_passing(result))
        from lockwarden.core.commands.advice.run import add_advice

        files = add_advice(result.files, self.finder)
        if self.finder.base:
            from lockwarden.core.commands.check.restored_entries import note_restored_entries

            files = tuple(note_restored_entries(file, self.finder) for file in files)
        return replace(result, files=files)

    def _advise_on_passing(self, result: RunResult) -> tuple[FileResult, ...]:
        """A check without findings or approvals runs no further Git command."""
        files = result.files
        # A warning's command must also name every root that reads the constraint.
        if any(review.offers_constraint_edit(provider) for review in result.reviews for provider in review.providers):
            from lockwarden.core.commands.repair_plans.constraints.edit_survey import review_edit_offers

            files = tuple(review_edit_offers(files, self.finder))
        if not any(review.context.approvals.records for review in result.reviews):
            return files
        from lockwarden.core.commands.advice.unmerged_approvals import mark_unmerged_approvals

        return mark_unmerged_approvals(files, self.finder)

    def compare_added_packages(self, result: RunResult) -> RunResult:
        if not _adds_hashes(result):
            return result
        from lockwarden.core.commands.check.added_replacements import check_added_packages

        def compare_at(finder: ContextFinder) -> RunResult:
            step = partial(check_added_packages, result.files, finder, self.options)
            return replace(result, files=self.run.run_step(step, self.run.runtime))

        if self.finder.base:
            return compare_at(self.finder)
        # Without a base, the TUI shows the hashes that HEAD lacks.
        with suppress(UnknownRevisionError):  # There is no commit yet.
            return compare_at(self.finder.with_base("HEAD"))
        return result

    def report_edited_sources(self, result: RunResult) -> RunResult:
        base = self.options.automatic_base
        if base is None or not self.finder.has_automatic_base or not _adds_hashes(result):
            return result
        from lockwarden.core.commands.check.edited_sources import report_edited_sources

        return report_edited_sources(result, base, self.finder)

    def report_branch_packages(self, result: RunResult) -> RunResult:
        if not is_supplying():
            return result
        from lockwarden.core.commands.check.branch_mirrors import report_branch_packages

        return report_branch_packages(result)

    def report_environment_base(self, result: RunResult) -> RunResult:
        base = self.options.automatic_base
        if base is None or not self.finder.has_automatic_base or not result.reviews:
            return result
        is_guess = base.kind is BaseKind.BRANCH or base.is_for_branch
        if not is_guess:
            return result
        from lockwarden.core.commands.check.environment_base import report_environment_base

        return report_environment_base(result, base, self.finder)

    def compare_rules(self, result: RunResult) -> RunResult:
        if result.rules is None:
            return result
        from lockwarden.core.commands.check.rule_comparison import add_outcomes

        step = partial(add_outcomes, result.rules, self.state.selection, self.finder, self.options)
        return replace(result, rules=self.run.run_step(step, self.run.runtime))


def _forget_earlier_run(file: FileResult) -> FileResult:
    """Such a finding may no longer hold, as after the user has turned off the source that it is about."""
    if file.review is None:
        return file
    context = remove_late_findings(file.review.context)
    return file if context is file.review.context else replace(file, review=replace(file.review, context=context))


def _adds_hashes(result: RunResult) -> bool:
    return any(review.adds_hashes for review in result.reviews)
