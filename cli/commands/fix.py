"""`lockwarden fix`: repair or create lock files without prompting."""

from collections.abc import Iterator

from lockwarden.cli.shared.output import print_skipped_paths, print_styled, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.progress import show_progress
from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.options import RawOptions
from lockwarden.core.commands.fix import fix_lock_files
from lockwarden.core.fix.model import FixedFile
from lockwarden.core.fix.summary import describe_fixes
from lockwarden.core.reports.model.diffs import Sign, compute_diff
from lockwarden.core.reports.text.report import join_escaped, render_text_report
from lockwarden.core.values.amounts import format_count


def run_fix(
    paths: tuple[str, ...], raw_options: RawOptions, *, recursive: bool, dry_run: bool, upgrade: tuple[str, ...]
) -> int:
    """Fix the lock files, print the changes and return the exit code for the fixed files."""
    options = load_options(raw_options, paths, recursive=recursive)
    runtime = build_command_runtime(options, paths, recursive=recursive)
    with show_progress() as report:
        result = run_interruptible(
            fix_lock_files(paths, options, runtime, report, recursive=recursive, upgrade=upgrade, dry_run=dry_run)
        )
    print_skipped_paths(result.run.left_out)
    changed = [file for file in result.files if file.after is not None]
    for file in changed:
        write_stdout(join_escaped(_format_file(file)))
    count = format_count(len(changed), "lock file", "lock files")
    status = (
        f"Would change {count}. Nothing was written. After the changes, the check would report:"
        if dry_run
        else f"Changed {count}."
    )
    write_stdout(f"{status if changed else 'No lock file was changed.'}\n")
    if result.files:
        write_stdout("\n")
        print_styled(render_text_report(result.run))
    return int(result.run.exit_code)


def _format_file(file: FixedFile) -> Iterator[str]:
    yield f"{file.result.path}{' (new file)' if file.before is None else ''}"
    for line in compute_diff(file.before or b"", file.after or b""):
        yield line.text if line.sign is Sign.HUNK else f"{line.sign}{line.text}"
    yield ""
    yield from describe_fixes(file)
    yield ""
