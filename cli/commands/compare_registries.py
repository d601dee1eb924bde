"""`lockwarden compare-registries`: compare locked releases between two origin registries."""

from __future__ import annotations

from collections.abc import Sequence

from lockwarden.cli.shared.output import complain_of, out, tell_left_out
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.progress import progress
from lockwarden.cli.shared.signals import run_to_end
from lockwarden.cli.shared.user_settings import options_here
from lockwarden.core import __version__
from lockwarden.core.audit.options import GivenOptions
from lockwarden.core.audit.process_runtime import finder_for
from lockwarden.core.compare.registry_comparison import ComparedFile
from lockwarden.core.compare.registry_queries import compare_files, registries_from
from lockwarden.core.reports.text.report import shown
from lockwarden.core.review.exit_codes import ExitCode, code_for, worst
from lockwarden.core.workspace.lock_files import Loaded, load, problems_of, search, within_limits


def compare_registries(
    paths: tuple[str, ...], given: GivenOptions, *, hosts: Sequence[str], form: str, recursive: bool = False
) -> int:
    """Print the comparison and return the exit code. Raises InputError for an invalid host."""
    options = options_here(given, paths, recursive=recursive)
    registries = registries_from(hosts)
    runtime = process_runtime(options, paths, recursive=recursive)
    discovered = search(paths, finder_for(options, runtime), None, recursive=recursive)
    tell_left_out(discovered.left_out)
    loaded = [
        load(entry, runtime.second_reader)
        if isinstance(entry, str)
        else Loaded(path=entry.path, lock_file=None, problems=problems_of(entry))
        for entry in discovered.in_sight
    ]
    complain_of(loaded)
    within_limits(loaded)
    with progress() as report:
        readable = [entry.lock_file for entry in loaded if entry.lock_file is not None]
        compared = run_to_end(compare_files(readable, registries, options, runtime, report))
    load_code = code_for(unusable=any(entry.lock_file is None for entry in loaded))
    code = worst((load_code, *(file.exit_code for file in compared)))
    out(_in_form(loaded, compared, code, form))
    return int(code)


def _in_form(loaded: Sequence[Loaded], compared: Sequence[ComparedFile], code: ExitCode, form: str) -> str:
    if form == "json":
        from lockwarden.core.compare.json_report import ComparedFileJson, json_registries

        unreadable = [
            ComparedFileJson.of(ComparedFile(path=file.path, comparisons=(), passed_over=()), file.problems)
            for file in loaded
            if file.lock_file is None
        ]
        return json_registries((*map(ComparedFileJson.of, compared), *unreadable), code, version=__version__)
    if form == "markdown":
        from lockwarden.core.compare.markdown_report import markdown_registries

        return markdown_registries(compared)
    from lockwarden.core.compare.text_report import registry_lines

    return shown(registry_lines(compared))
