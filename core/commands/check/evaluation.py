"""Load, audit and evaluate the files under one set of rules."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from lockwarden.core.audit.audit_log import log_run_problems
from lockwarden.core.audit.batch import collect_audits
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.release_scope.requested_platforms import reject_misspelled_platforms
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.module_plan import LockCheck
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.check.check_run import CheckRun, StepRunner
from lockwarden.core.commands.check.completion import complete_result
from lockwarden.core.commands.check.plan import CheckPlan
from lockwarden.core.commands.check.watched_audit import WatchedAudit
from lockwarden.core.commands.loading.state import (
    LoadedState,
    Selection,
    list_roots_needing_modules,
    load_state,
    mark_other_registries,
    open_change,
)
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.runs.one_release import drop_other_providers
from lockwarden.core.review.runs.skipped_entries import skip_inherited_entries
from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.values import Hash
from lockwarden.core.workspace.discovery.lock_files import LoadedFiles, LoadedLockFile
from lockwarden.core.workspace.files.lock_file_reading import is_directory

if TYPE_CHECKING:
    from lockwarden.core.audit.modules.downloads import FetchedModules
    from lockwarden.core.audit.modules.loading import LoadedModules
    from lockwarden.core.review.model.rule_comparison import RuleComparison
    from lockwarden.core.workspace.context_finder import ContextFinder


def evaluate(plan: CheckPlan, run: CheckRun) -> RunResult:
    """Return the result of one plan. Raises like `run_check`."""
    result = _run_steps(plan, run, skipped_copies=frozenset())
    if result.modules is None or plan.options.modules.lock_check is LockCheck.REQUESTED:
        return result
    from lockwarden.core.commands.check import module_warnings

    # An installed copy that is wrong says nothing about its module, so everything is loaded again without it.
    bad_copies = module_warnings.list_bad_copies(result.modules, plan.options.modules, run.runtime.environ)
    if bad_copies:
        result = _run_steps(plan, run, skipped_copies=module_warnings.locate_copies(bad_copies))
    return module_warnings.add_module_warnings(result, bad_copies, plan)


def _run_steps(plan: CheckPlan, run: CheckRun, *, skipped_copies: frozenset[tuple[Path, str]]) -> RunResult:
    options, selection, runtime, run_step = plan.options, plan.selection, run.runtime, run.run_step
    finder = _create_finder(plan, run, skipped_copies)

    # 1. Read each lock file with its policy, approvals and base revision.
    state, modules = _load_input(selection, finder, options)
    if not plan.is_trial:
        run.report_loaded(state)
    rules = _find_rule_edits(state, finder, options)

    # 2. Download the remote modules. Their requirements count too, so the files are then loaded again.
    fetched = _download_modules(state, finder, options, runtime, run_step)
    if fetched is not None and finder.get_model().downloads.has_results:
        state, modules = _load_input(selection, finder, options)

    # 3. Query the sources once per provider release, and give each hash a verdict.
    if options.changed_only:
        state = mark_other_registries(state, finder)
    if target := _find_unused_target(plan):
        from lockwarden.core.commands.check.target_sources import use_target_sources

        state = use_target_sources(state, finder.with_base(target))
    holds_errors = bool(target) or plan.is_trial or _may_be_excused(plan, state, rules)
    audit = WatchedAudit(state, finder, options, runtime, run.observer, holds_errors=holds_errors)
    result = run_step(audit.run, runtime)
    reject_misspelled_platforms(options.platforms, collect_audits(*result.reviews).values())

    # 4. Compare each lock file with its configuration, and look for roots that have none.
    result = _add_configurations(result, audit.compare_configurations())
    if options.only_hash is not None:
        result = replace(result, files=tuple(_drop_other_providers(file, options.only_hash) for file in result.files))

    # 5. Resolve the module sources and compare them with the module locks.
    if modules is not None:
        from lockwarden.core.audit.modules.check import check_modules
        from lockwarden.core.commands.check.source_lines import read_error_lines

        review = run_step(partial(check_modules, modules, fetched, options), runtime)
        result = replace(result, modules=review, error_lines=read_error_lines(review.listings))

    # 6. Add the findings that need the finished audit, and compare the edited rules. The TUI takes this step too.
    if rules is not None:
        result = result.with_rules(rules)
    result = complete_result(result, state, finder, options, run)
    log_run_problems(result)
    return result


def _find_unused_target(plan: CheckPlan) -> str:
    """Return the base whose rules another evaluation has applied, if this one applies the checkout's instead."""
    base = plan.options.automatic_base
    is_second_opinion = not plan.options.base and plan.missing_base is None
    return base.revision if base is not None and base.applies_rules and is_second_opinion else ""


def _may_be_excused(plan: CheckPlan, state: LoadedState, rules: RuleComparison | None) -> bool:
    """Return whether the weighing may yet pass a root that fails in this evaluation."""
    base = plan.chosen_base
    if base is None or not base.applies_rules or plan.options.changed_only:
        return False
    from lockwarden.core.commands.check.base_results import has_other_rules

    return rules is not None or any(has_other_rules(file.context) for file in state.files)


def _create_finder(plan: CheckPlan, run: CheckRun, skipped_copies: frozenset[tuple[Path, str]]) -> ContextFinder:
    options, reads = plan.options, run.reads or SharedReads()
    if options.affected_only and plan.recursive and not options.is_hook:
        from lockwarden.core.workspace.discovery.unrelated_directories import skip_unrelated_directories

        skip_unrelated_directories(reads, run.runtime.environ, list(filter(is_directory, plan.paths or (".",))))
    downloads = None
    if skipped_copies:
        from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules

        downloads = DownloadedModules(skipped_copies)
    # Before CI, a failed download makes only a new or changed call incomplete.
    return create_checking_loader(
        options, run.runtime, fetches_by_default=options.modules.precedes_ci, downloads=downloads, reads=reads
    )


def _load_input(
    selection: Selection, finder: ContextFinder, options: AuditOptions
) -> tuple[LoadedState, LoadedModules | None]:
    if not options.modules.checks_lock:
        return load_state(selection, finder, defer_configurations=True), None
    from lockwarden.core.audit.modules.loading import load_modules
    from lockwarden.core.audit.modules.roots import PathArguments, allow_missing_lock_files, classify_path_arguments

    # With `--modules`, a path can also name a configuration file or a module lock.
    targets = PathArguments(lock_files=selection.paths)
    if not options.modules.is_lock_check_implied:
        targets = classify_path_arguments(selection.paths)
    state = LoadedState(selection=selection, files=(), affected=open_change(selection, finder))
    if targets.lock_files is not None:
        state = load_state(replace(selection, paths=targets.lock_files), finder, defer_configurations=True)
    loaded = LoadedFiles(files=state.files, skipped=state.skipped)
    if not options.modules.is_lock_check_implied:
        loaded, targets = allow_missing_lock_files(loaded, targets, finder, recursive=selection.recursive)
    modules = load_modules(
        targets,
        loaded.files,
        finder,
        recursive=selection.recursive,
        is_selected=state.is_selected_for_modules,
        keeps_to_directories=options.modules.precedes_ci,
        keeps_retired=options.modules.is_lock_check_implied,
    )
    return replace(state, selection=selection, files=loaded.files, skipped=loaded.skipped), modules


def _find_rule_edits(state: LoadedState, finder: ContextFinder, options: AuditOptions) -> RuleComparison | None:
    # A hook compares the rules itself, because they also govern roots that it does not select.
    if state.affected is None or options.is_hook or finder.trusts_working_tree:
        return None
    from lockwarden.core.commands.loading.rule_edits import find_rule_edits

    lock_files = (file.path for file in state.files)
    return find_rule_edits(lock_files, state.selection.searched_paths, finder, state.affected.find_governing_files)


def _download_modules(
    state: LoadedState, finder: ContextFinder, options: AuditOptions, runtime: Runtime, run_step: StepRunner
) -> FetchedModules | None:
    if not options.modules.fetches_any or options.offline or finder.configurations is None:
        return None
    changed_only = options.changed_only or not options.modules.fetches_all
    roots = list_roots_needing_modules(state, finder, changed_only=changed_only)
    model = finder.configurations.model
    # Most plain checks have nothing to download, and then need not load the code for it.
    readings = (model.read(root, client) for root, client in roots)
    pending = (required.list_pending_calls(model.downloads) for required in readings)
    if not options.modules.fetches_all and not any(pending):
        return None
    from lockwarden.core.audit.modules.downloads import download_modules

    return run_step(partial(download_modules, model, roots, options), runtime)


def _add_configurations(result: RunResult, state: LoadedState) -> RunResult:
    files = tuple(map(partial(_apply_context, state), result.files, state.files, strict=True))
    result = replace(result, files=files, unlocked_roots=state.unlocked_roots).with_left_out(state.skipped)
    if state.affected is None:
        return result
    skipped_roots = len(state.affected.skipped)
    return replace(result, skipped_roots=skipped_roots, is_partial=skipped_roots > 0)


def _drop_other_providers(file: FileResult, hash_: Hash) -> FileResult:
    if file.review is None:
        return file
    context = drop_other_providers(file.review.context, file.review.lock_file, hash_)
    return replace(file, review=replace(file.review, context=context))


def _apply_context(state: LoadedState, file: FileResult, loaded: LoadedLockFile) -> FileResult:
    """Give an audited file the problems of its configuration. They do not change the verdicts."""
    file = replace(file, is_unaffected=loaded.path in state.unaffected)
    if file.review is None:
        return file
    context = loaded.context.with_audits_from(file.review.context)
    return replace(file, review=skip_inherited_entries(file.review.with_configuration(context)))
