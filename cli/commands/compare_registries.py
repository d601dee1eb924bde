"""`lockwarden compare-registries`: compare locked releases between two origin registries."""

from collections.abc import Sequence

from lockwarden.cli.shared.output import print_load_errors, print_skipped_paths, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.progress import show_progress
from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core import __version__
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.settings.options import RawOptions
from lockwarden.core.extras.compare.registry_comparison import ComparedFile
from lockwarden.core.extras.compare.registry_queries import compare_files, parse_registries
from lockwarden.core.extras.compare.report import build_comparison_report
from lockwarden.core.reports.markdown.report import render_markdown
from lockwarden.core.reports.text.report import render_text
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, select_exit_code
from lockwarden.core.workspace.discovery.lock_files import (
    LoadedLockFile,
    check_hash_limit,
    convert_lock_file_error,
    load_lock_file,
    search_lock_files,
)


def run_compare_registries(
    paths: tuple[str, ...],
    raw_options: RawOptions,
    *,
    hosts: Sequence[str],
    output_format: str,
    recursive: bool = False,
) -> int:
    """Print the comparison and return the exit code. Raises InputError for an invalid host or policy."""
    options = load_options(raw_options, paths, recursive=recursive)
    registries = parse_registries(hosts)
    runtime = build_command_runtime(options, paths, recursive=recursive)
    finder = create_context_loader(options, runtime)
    discovered = search_lock_files(paths, finder, None, recursive=recursive)
    print_skipped_paths(discovered.skipped)
    loaded = [
        load_lock_file(entry, runtime.second_reader)
        if isinstance(entry, str)
        else LoadedLockFile(path=entry.path, lock_file=None, problems=convert_lock_file_error(entry))
        for entry in discovered.present
    ]
    print_load_errors(loaded)
    check_hash_limit(loaded)
    lock_files = (entry.lock_file for entry in loaded if entry.lock_file is not None)
    readable = [(lock_file, finder.load_rules(lock_file)) for lock_file in lock_files]
    with show_progress() as report:
        compared = run_interruptible(compare_files(readable, registries, options, runtime, report))
    load_code = select_exit_code(unusable=any(entry.lock_file is None for entry in loaded))
    code = combine_exit_codes((load_code, *(file.exit_code for file in compared)))
    write_stdout(_render_report(loaded, compared, code, output_format))
    return int(code)


def _render_report(
    loaded: Sequence[LoadedLockFile], compared: Sequence[ComparedFile], code: ExitCode, output_format: str
) -> str:
    if output_format == "json":
        from lockwarden.core.extras.compare.json_report import ComparedFileJson, render_registries_json

        unreadable = [
            ComparedFileJson.from_file(ComparedFile(path=file.path, comparisons=(), skipped=()), file.problems)
            for file in loaded
            if file.lock_file is None
        ]
        return render_registries_json(
            (*map(ComparedFileJson.from_file, compared), *unreadable), code, version=__version__
        )
    report = build_comparison_report(compared, code)
    return render_markdown(report) if output_format == "markdown" else render_text(report)
