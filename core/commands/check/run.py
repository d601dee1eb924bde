"""The steps of a check. `lockwarden check`, the hooks and `lockwarden.api.check` all start here.

`core/workspace/context_finder.py` says whose rules judge a change, and `core/audit/settings/module_plan.py` which
module hosts a check may contact.
"""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.check.check_run import CheckRun, StepRunner, run_silently
from lockwarden.core.commands.check.evaluation import evaluate
from lockwarden.core.commands.check.plan import CheckPlan, plan_check
from lockwarden.core.commands.check.watched_audit import CheckObserver
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.discovery.lock_files import LoadedFiles
from lockwarden.core.workspace.git.pull_request_jobs import is_ci


def run_check(
    paths: tuple[str, ...],
    options: AuditOptions,
    runtime: Runtime,
    *,
    recursive: bool = False,
    on_loaded: Callable[[LoadedFiles], None] | None = None,
    run_step: StepRunner = run_silently,
    observer: CheckObserver | None = None,
    reads: SharedReads | None = None,
) -> RunResult:
    """Verify the lock files at `paths`. They are read first, so that invalid input fails before any request.

    Unreadable lock files and unreachable sources are reported in the result. Raises InputError for an unusable policy,
    approvals file, base revision or evidence bundle, and ToolError if git or gpg is needed but missing.
    `reads` has what a hook has already read to select the paths.
    """
    # 1. Plan what is compared, which roots are checked, and what happens to the modules.
    plan = plan_check(paths, options, recursive=recursive)

    # 2. Let all evaluations share the responses of the sources.
    run = CheckRun(
        runtime=runtime.with_shared_responses(), run_step=run_step, on_loaded=on_loaded, observer=observer, reads=reads
    )

    # 3. Evaluate the change. In a pull request, the target's policy and approvals apply.
    plan, change = _evaluate_change(plan, run)

    # 4. If the check has chosen its own base, the checkout's rules have a say too.
    result = weigh_change(change, plan, run)

    # 5. People take a job's pass for a review of its commits, so say if there was none.
    return replace(result, is_uncompared_job=plan.compares_no_commit and is_ci(runtime.environ))


def _evaluate_change(plan: CheckPlan, run: CheckRun) -> tuple[CheckPlan, RunResult]:
    """Return the result with the plan that gave it. Any step may find that a chosen base is unusable."""
    while True:
        try:
            return plan, evaluate(plan, run)
        except InputError as error:
            fallback = plan.find_fallback(error)
            if fallback is None:
                raise
            plan = fallback


def weigh_change(change: RunResult, plan: CheckPlan, run: CheckRun) -> RunResult:
    """Return the result that counts, given that of `plan`. `core/review/runs/weighing.py` has the rules."""
    if plan.options.automatic_base is None:
        return change
    from lockwarden.core.commands.check import base_results
    from lockwarden.core.review.runs.weighing import needs_affected, needs_checkout, weigh_rules

    base = plan.chosen_base
    if base is None:
        return change if plan.missing_base is None else base_results.report_missing_base(change, plan.missing_base)
    change_facts = base_results.describe_change(change, base, changed_only=plan.options.changed_only)

    # 1. Evaluate the checkout under its own rules, if that can change the answer. It gets the base's sources.
    checkout, checkout_facts = None, None
    if needs_checkout(change_facts) and plan.has_checkout:
        from lockwarden.core.commands.check.withheld_sources import adopt_withheld_names, skip_entries_of_new_mirrors

        checkout = skip_entries_of_new_mirrors(evaluate(plan.for_checkout(), run), change)
        checkout = adopt_withheld_names(checkout, change)
        checkout_facts = base_results.describe_checkout(checkout, change)

    # 2. Before a failing root is excused, or `--affected-only` is advised, evaluate only what the change affects.
    affected = None
    if needs_affected(change_facts, checkout_facts):
        affected = evaluate(plan.for_affected_roots(), run).exit_code

    # 3. Weigh the results.
    answer = weigh_rules(change_facts, checkout_facts, affected)
    return base_results.build_result(answer, change, checkout, base)
