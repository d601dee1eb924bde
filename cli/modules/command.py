"""`lockwarden modules`: list module calls and optionally resolve, lock or compare their sources."""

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
    """Print the module calls and return the exit code.

    Raises InputError for invalid options or an unreadable module lock. Errors from saving the lock propagate.
    """
    options = options_here(given, paths)
    if lock and options.base:
        raise InputError("`--lock` cannot be combined with `--base`", hint="omit `--base` to lock the working tree")
    listings = list_modules(paths, environment())
    needs_network = resolve or lock or compare or diff
    runtime = process_runtime(options, paths) if needs_network or options.base else None
    if needs_network and runtime is not None:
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
    lines = [*module_lines(listings), *diff_lines(diffs)]
    if form == "json":
        out(modules_json(listings, code, diffs=diffs, on_omitted=warn_truncated))
    else:
        show(shown(lines))
    return int(code)


def _finder_of_files() -> StandardsFinder:
    return StandardsFinder(environ=environment(), directory=Path.cwd(), now=clock, second_reader=SecondReader())


def complain_of_problems(listings: Iterable[ModuleListing]) -> None:
    for problem in (reading_problem for listing in listings for reading_problem in listing.problems):
        location = f"{problem.path}:{problem.line}" if problem.line else problem.path
        complain(problem.message, prefix=f"{location}: error: ")


def _lock(listings: Sequence[ModuleListing], finder: StandardsFinder) -> None:
    """Add missing sources to each module lock and report the added and skipped ones."""
    for listing in listings:
        module_lock = find_lock_in(listing.path, finder)
        update = lock_modules([listing], module_lock, environ=environment(), now=clock())
        for entry in update.added:
            complain(f"{module_lock.path}: added {redacted_source(entry.source)}", prefix="lockwarden: note: ")
        for listed, reason in update.left_out:
            complain(f"module not locked: {reason}", prefix=f"{listed.call.path}:{listed.call.line}: warning: ")


def held(listing: ModuleListing, base: str, finder: StandardsFinder) -> ModuleListing:
    """Compare the listing with the applicable module lock, if any."""
    module_lock = find_lock_in(listing.path, finder, base=base)
    if module_lock.changed:
        complain(
            f"{module_lock.path} has changed. Using the version from {module_lock.at_base}", prefix="lockwarden: note: "
        )
    if module_lock.lock is None and not module_lock.changes:
        return listing
    return compared(listing, module_lock.lock or ModuleLock(), module_lock.changes)
