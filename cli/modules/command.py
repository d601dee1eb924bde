"""`lockwarden modules`: list module calls and optionally resolve, lock or compare their sources."""

from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path

from lockwarden.cli.shared.audits import run_with_progress
from lockwarden.cli.shared.output import print_diagnostic, print_styled, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.report_files import warn_truncated
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.options import RawOptions
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.module_audit.compare import compare_copies
from lockwarden.core.module_audit.diff import diff_packages
from lockwarden.core.module_audit.listing import list_modules
from lockwarden.core.module_audit.lock_store import compare_with_module_lock, load_module_lock, lock_modules
from lockwarden.core.module_audit.resolve import resolve_modules
from lockwarden.core.modules.model.listing import ModuleListing
from lockwarden.core.modules.model.module_lock import ModuleLock
from lockwarden.core.modules.rules.findings import compute_module_exit_code
from lockwarden.core.reports.model.module_lines import format_module_listings
from lockwarden.core.reports.modules.json_listing import render_modules_json
from lockwarden.core.reports.modules.text_package_diff import render_module_diffs
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.system.environment import get_environ, get_utc_now
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.source_redaction import redact_source
from lockwarden.core.workspace.context_finder import ContextFinder


def run_modules(
    paths: tuple[str, ...],
    raw_options: RawOptions,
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
    options = load_options(raw_options, paths)
    if lock and options.base:
        raise InputError("`--lock` cannot be combined with `--base`", hint="omit `--base` to lock the working tree")
    listings = list_modules(paths, get_environ())
    needs_network = resolve or lock or compare or diff
    runtime = build_command_runtime(options, paths) if needs_network or options.base else None
    if needs_network and runtime is not None:
        listings = run_with_progress(partial(resolve_modules, listings, options), runtime)
    finder = _build_offline_finder() if runtime is None else create_context_loader(options, runtime)
    if lock:
        _lock(listings, finder)
    listings = tuple(apply_module_lock(listing, options.base, finder) for listing in listings)
    if compare and runtime is not None:
        listings = run_with_progress(partial(compare_copies, listings, options), runtime)
    diffs = (
        run_with_progress(partial(diff_packages, listings, options), runtime) if diff and runtime is not None else None
    )
    print_module_errors(listings)
    code = compute_module_exit_code(listings)
    lines = [*format_module_listings(listings), *render_module_diffs(diffs)]
    if form == "json":
        write_stdout(render_modules_json(listings, code, diffs=diffs, on_omitted=warn_truncated))
    else:
        print_styled(join_escaped(lines))
    return int(code)


def _build_offline_finder() -> ContextFinder:
    return ContextFinder(environ=get_environ(), directory=Path.cwd(), now=get_utc_now, second_reader=SecondReader())


def print_module_errors(listings: Iterable[ModuleListing]) -> None:
    for problem in (reading_problem for listing in listings for reading_problem in listing.problems):
        location = f"{problem.path}:{problem.line}" if problem.line else problem.path
        print_diagnostic(problem.message, prefix=f"{location}: error: ")


def _lock(listings: Sequence[ModuleListing], finder: ContextFinder) -> None:
    """Add missing sources to each module lock and report the added and skipped ones."""
    for listing in listings:
        module_lock = load_module_lock(listing.path, finder)
        update = lock_modules([listing], module_lock, environ=get_environ(), now=get_utc_now())
        for entry in update.added:
            print_diagnostic(f"{module_lock.path}: added {redact_source(entry.source)}", prefix="lockwarden: note: ")
        for listed, reason in update.skipped:
            print_diagnostic(f"module not locked: {reason}", prefix=f"{listed.call.path}:{listed.call.line}: warning: ")


def apply_module_lock(listing: ModuleListing, base: str, finder: ContextFinder) -> ModuleListing:
    """Compare the listing with the applicable module lock, if any."""
    module_lock = load_module_lock(listing.path, finder, base=base)
    if module_lock.changed:
        print_diagnostic(
            f"{module_lock.path} has changed. Using the version from {module_lock.base_revision}",
            prefix="lockwarden: note: ",
        )
    if module_lock.lock is None and not module_lock.changes:
        return listing
    return compare_with_module_lock(listing, module_lock.lock or ModuleLock(), module_lock.changes)
