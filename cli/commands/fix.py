"""`lockwarden fix`: repair or create lock files without prompting."""

from collections.abc import Iterator

from msgspec.structs import replace

from lockwarden.cli.shared.hook_base import find_hook_base
from lockwarden.cli.shared.output import print_skipped_paths, print_styled, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.progress import show_progress
from lockwarden.cli.shared.signals import defer_signals, run_interruptible
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.options import RawOptions
from lockwarden.core.commands.fix import fix_lock_files, save_fixes
from lockwarden.core.commands.hooks import FixHook
from lockwarden.core.fix.model import FixedFile, FixResult
from lockwarden.core.fix.summary import (
    count_outcomes,
    describe_fixes,
    describe_holds,
    describe_lags,
    describe_next_steps,
    describe_skipped_versions,
    summarize_fixes,
    summarize_warnings,
)
from lockwarden.core.reports.model.diffs import Sign, compute_diff
from lockwarden.core.reports.model.grouping import abbreviate_providers
from lockwarden.core.reports.model.suggested_commands import RepeatedOptions
from lockwarden.core.reports.text.report import join_escaped, render_text_report
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.amounts import format_count


def run_fix(
    paths: tuple[str, ...],
    raw_options: RawOptions,
    *,
    recursive: bool,
    dry_run: bool,
    quiet: bool,
    verbose: bool,
    changed_only: bool,
    upgrade: tuple[str, ...],
    upgrade_all: bool,
    drop_platforms: tuple[str, ...],
    prune: bool,
    requires_modules: bool,
    is_hook: bool,
) -> int:
    """Fix the lock files, print the changes and return the exit code for the fixed files."""
    options = load_options(raw_options, paths, recursive=recursive)
    runtime = build_command_runtime(options, paths, recursive=recursive)
    hook = None
    if is_hook:
        hook = FixHook(paths, options, runtime, base=options.base or find_hook_base(paths) or "")
        if not hook.has_change():
            return 0
        paths = hook.select_lock_files()
        if not paths:
            return int(_report_missing_lock_files(hook))
    with show_progress() as report:
        work = fix_lock_files(
            paths,
            options,
            runtime,
            report,
            recursive=recursive,
            changed_only=changed_only,
            upgrade=upgrade,
            upgrade_all=upgrade_all,
            drop_platforms=drop_platforms,
            prune=prune,
            requires_modules=requires_modules,
            dry_run=True,
        )
        result = planned = run_interruptible(work)
    print_skipped_paths(result.run.left_out)
    # Once the first file is written, the user must learn which files changed, even after Ctrl-C.
    with defer_signals() as signals:
        if not dry_run:
            result = save_fixes(planned, lambda: bool(signals))
        if signals or len(result.changed) < len(planned.changed):
            write_stdout(join_escaped(_list_written(result, planned, is_interrupted=bool(signals))))
        if not signals:
            _print_result(result, dry_run=dry_run, quiet=quiet, verbose=verbose)
            if not dry_run and not quiet:
                write_stdout(join_escaped(describe_next_steps(result.changed, has_named_sources=bool(options.sources))))
    exit_code = result.run.exit_code
    if hook is not None and exit_code is ExitCode.OK and not dry_run:
        exit_code = _report_missing_lock_files(hook)
    return int(exit_code)


def _report_missing_lock_files(hook: FixHook) -> ExitCode:
    """pre-commit does not notice a new file, so it would let the commit go ahead without it."""
    run = hook.check_missing_lock_files()
    if run.unlocked_roots:
        print_styled(render_text_report(run, every_hash=False))
    return run.exit_code


def _list_written(result: FixResult, planned: FixResult, *, is_interrupted: bool) -> Iterator[str]:
    reason = "Interrupted" if is_interrupted else "Some lock files could not be written"
    yield f"{reason}. Changed {len(result.changed)} of {format_count(len(planned.changed), 'lock file')}."
    yield from (f"  {file.result.path}" for file in result.changed)


def _print_result(result: FixResult, *, dry_run: bool, quiet: bool, verbose: bool) -> None:
    """Print the changes, then the check of the fixed files, then what happened."""
    changed, names = result.changed, abbreviate_providers(result.run)
    warnings = list(summarize_warnings(changed, names, result.run.options))
    if quiet:
        lines = warnings
    elif dry_run or verbose or len(changed) == 1:
        lines = [line for file in changed for line in _format_file(file, result.run.options)]
    else:
        lines = [*summarize_fixes(changed, names), *warnings, ""] if changed else []
    if holds := [
        *describe_skipped_versions(result.files, names),
        *describe_holds(result.files, names, verbose=verbose),
        *describe_lags(result.files, names, result.run.options),
    ]:
        lines += [*holds, ""]
    if dry_run and changed:
        lines += ["After the changes, the check would report:", ""]
    write_stdout(join_escaped(lines))
    if result.files or result.run.unlocked_roots:
        run = replace(result.run, left_out=())  # The skipped paths were reported on stderr.
        print_styled(render_text_report(run, every_hash=verbose, quiet=quiet))
    write_stdout(f"{_describe_outcome(result, dry_run=dry_run)}\n")


def _describe_outcome(result: FixResult, *, dry_run: bool) -> str:
    count = format_count(len(result.changed), "lock file")
    if not result.changed:
        status = "No lock file was changed."
    elif dry_run:
        status = f"Would change {count}. Nothing was written."
    else:
        status = f"Changed {count}."
    if len(result.files) > 1:
        return f"{status} Of the {len(result.files)} checked: {count_outcomes(result.files)}."
    return status


def _format_file(file: FixedFile, options: RepeatedOptions) -> Iterator[str]:
    yield f"{file.result.path}{' (new file)' if file.before is None else ''}"
    for line in compute_diff(file.before or b"", file.after or b""):
        yield line.text if line.sign is Sign.HUNK else f"{line.sign}{line.text}"
    yield ""
    yield from describe_fixes(file, options)
    yield ""
