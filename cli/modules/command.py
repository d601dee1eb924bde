"""`lockwarden modules`: every module call of configurations, with what it is and how far it pins.

It asks servers only with `--resolve`: what each source means today.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path

from lockwarden.cli.shared.audits import run_watched
from lockwarden.cli.shared.output import complain, out, show
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.report_files import warn_truncated
from lockwarden.cli.shared.user_settings import options_here
from lockwarden.core.audit.options import GivenOptions
from lockwarden.core.audit.process_runtime import finder_for
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.module_audit.compare import compare_copies
from lockwarden.core.module_audit.diff import diff_packages
from lockwarden.core.module_audit.listing import list_modules
from lockwarden.core.module_audit.lock_store import compared, find_lock_in, lock_modules
from lockwarden.core.module_audit.resolve import resolve_modules
from lockwarden.core.modules.model.listing import ModuleListing
from lockwarden.core.modules.model.module_lock import ModuleLock
from lockwarden.core.modules.rules.findings import exit_code_of
from lockwarden.core.reports.model.module_lines import module_lines
from lockwarden.core.reports.modules.json_listing import modules_json
from lockwarden.core.reports.modules.text_package_diff import diff_lines
from lockwarden.core.reports.text.report import shown
from lockwarden.core.system.environment import clock, environment
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.source_redaction import redacted_source
from lockwarden.core.workspace.context_finder import StandardsFinder


def modules(
    paths: tuple[str, ...],
    given: GivenOptions,
    *,
    form: str,
    resolve: bool,
    lock: bool,
    compare: bool = False,
    diff: bool = False,
) -> int:
    """Print the calls and return the exit code; what cannot be read is told on stderr.

    Raises InputError, also for a module lock that cannot be read, and what saving one raises.
    """
    options = options_here(given, paths)
    if lock and options.base:
        raise InputError("--lock and --base exclude each other", hint="what is locked is what lies here")
    listings = list_modules(paths, environment())
    asks = resolve or lock or compare or diff
    runtime = process_runtime(options, paths) if asks or options.base else None
    if asks and runtime is not None:
        listings = run_watched(partial(resolve_modules, listings, options), runtime)
    finder = _finder_of_files() if runtime is None else finder_for(options, runtime)
    if lock:
        _lock(listings, finder)
    listings = tuple(held(listing, options.base, finder) for listing in listings)
    if compare and runtime is not None:
        listings = run_watched(partial(compare_copies, listings, options), runtime)
    diffs = run_watched(partial(diff_packages, listings, options), runtime) if diff and runtime is not None else None
    complain_of_problems(listings)
    code = exit_code_of(listings)
    told = [*module_lines(listings), *diff_lines(diffs)]
    if form == "json":
        out(modules_json(listings, code, diffs=diffs, on_omitted=warn_truncated))
    else:
        show(shown(told))
    return int(code)


def _finder_of_files() -> StandardsFinder:
    """What finds module locks where nothing is asked, and there is no base."""
    return StandardsFinder(environ=environment(), directory=Path.cwd(), now=clock, second_reader=SecondReader())


def complain_of_problems(listings: Iterable[ModuleListing]) -> None:
    """Tell on stderr what could not be read."""
    for problem in (reading_problem for listing in listings for reading_problem in listing.problems):
        place = f"{problem.path}:{problem.line}" if problem.line else problem.path
        complain(problem.message, prefix=f"{place}: error: ")


def _lock(listings: Sequence[ModuleListing], finder: StandardsFinder) -> None:
    """Add what is missing to the module lock of each repository, and tell what was added and what was not."""
    for listing in listings:
        found = find_lock_in(listing.path, finder)
        done = lock_modules([listing], found, environ=environment(), now=clock())
        for entry in done.added:
            complain(f"{found.path}: added {redacted_source(entry.source)}", prefix="lockwarden: note: ")
        for listed, why in done.left_out:
            complain(f"it is not locked: {why}", prefix=f"{listed.call.path}:{listed.call.line}: warning: ")


def held(listing: ModuleListing, base: str, finder: StandardsFinder) -> ModuleListing:
    """The listing beside the module lock that counts, where there is one."""
    found = find_lock_in(listing.path, finder, base=base)
    if found.changed:
        complain(
            f"{found.path} is not that of {found.at_base}, which is the one that counts", prefix="lockwarden: note: "
        )
    if found.lock is None and not found.changes:
        return listing
    return compared(listing, found.lock or ModuleLock(), found.changes)
