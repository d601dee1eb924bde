"""`lockwarden check` as a Git hook. `core/commands/hooks/check_hook.py` selects what is checked."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING, NamedTuple, override

from msgspec.structs import replace

from lockwarden.cli.commands.check import Reporter, ReportOptions, check_with_progress
from lockwarden.cli.shared.audits import run_with_progress
from lockwarden.cli.shared.evidence import apply_evidence
from lockwarden.cli.shared.hook_warnings import print_hook_warnings
from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.cli.shared.plain_hooks import report_partly_staged, report_staged_copies
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.settings.module_plan import LockCheck
from lockwarden.core.audit.settings.options import AuditOptions, RawOptions
from lockwarden.core.commands.hooks.check_hook import run_check_hook
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.workspace.discovery.unrelated_directories import skip_unrelated_directories
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

if TYPE_CHECKING:
    from lockwarden.core.review.rereleases.model import Rerelease
    from lockwarden.core.workspace.git.model import PushSides


class Deferral(NamedTuple):
    is_possible: bool
    """Whether CI is still to come."""
    is_wanted: bool
    """Whether `--defer-other-platforms` is set."""


def run_hook_command(
    names: tuple[str, ...],
    raw_options: RawOptions,
    report: ReportOptions,
    *,
    recursive: bool,
    push: PushSides | None,
    deferral: Deferral,
) -> int:
    """Check what the commit or the push affects, and return the exit code. Raises like `run_check_command`."""
    # 1. Prepare the run. Even at a branch's first commit, which has no base, no program in the checkout may run.
    options = load_options(raw_options, names, recursive=recursive).for_hook(push)
    reporter = _HookReporter(report, options, recursive=recursive)
    checkout = UntrustedPaths.from_paths(["."])
    runtime = build_command_runtime(
        options, names, recursive=recursive, compares_commits=False, untrusted_programs=checkout
    )
    _, options, runtime = apply_evidence(raw_options, options, runtime)
    options = _leave_to_ci(options, deferral, with_modules=bool(raw_options.with_modules))
    reads = SharedReads()
    skip_unrelated_directories(reads, runtime.environ)

    # 2. The check reads the working tree, so the commit must not have other content.
    staging_code = report_staged_copies(names, runtime.environ) or report_partly_staged(names, options, runtime, reads)

    # 3. Check the affected roots.
    run_step = partial(run_with_progress, offers_deferral=deferral.is_possible and not deferral.is_wanted)
    check = partial(
        check_with_progress,
        runtime=runtime,
        recursive=recursive,
        output_format=report.output_format,
        run_step=run_step,
        reads=reads,
    )
    result = run_check_hook(
        names, options, runtime, check, recursive=recursive, run_step=run_step, warn=print_hook_warnings, reads=reads
    )
    if result is None:
        return int(staging_code)

    # 4. Report.
    reporter.is_refused = staging_code is not ExitCode.OK
    reporter.publish(result, options, runtime)
    if push is not None and _may_need_corrected_rules(result):
        print_diagnostic(
            "the rules from before this push apply",
            hint="if you are correcting rules that only this branch has, push that commit first",
            prefix="lockwarden: note: ",
        )
    return int(result.exit_code or staging_code)


def _leave_to_ci(options: AuditOptions, deferral: Deferral, *, with_modules: bool) -> AuditOptions:
    platforms = replace(options.platforms, defers_others=deferral.is_possible and deferral.is_wanted)
    options = replace(options, platforms=platforms)
    # In a first commit, every entry and every call is the author's own change.
    if with_modules and deferral.is_possible and options.base:
        return options.with_lock_check(LockCheck.BEFORE_CI)
    return options


class _HookReporter(Reporter):
    is_refused = False
    """Whether the commit is refused for what is staged. The report then must not end in a pass."""

    @override
    def render_text(self, result: RunResult, rereleases: Sequence[Rerelease]) -> str:
        from lockwarden.core.reports.text.report import remove_conclusion, render_hook_report, render_text_report

        if not self._report.verbose:
            quiet = self._report.quiet
            return render_hook_report(result, quiet=quiet, omit_load_problems=True, is_refused=self.is_refused)
        text = render_text_report(result, every_hash=True, rereleases=rereleases, omit_load_problems=True)
        return remove_conclusion(text) if self.is_refused and result.exit_code is ExitCode.OK else text


def _may_need_corrected_rules(result: RunResult) -> bool:
    if result.exit_code is ExitCode.OK or result.rules is None or result.rules.is_merged:
        return False
    return any(edit.old_error or any(change.is_weaker for change in edit.changes) for edit in result.rules.edits)
