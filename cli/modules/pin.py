"""`lockwarden modules --pin`: replace mutable module sources with immutable ones."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from lockwarden.cli.modules.command import complain_of_problems, held
from lockwarden.cli.shared.audits import run_watched
from lockwarden.cli.shared.output import complain, out
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.user_settings import options_here
from lockwarden.core.audit.options import GivenOptions
from lockwarden.core.audit.process_runtime import finder_for
from lockwarden.core.module_audit.listing import list_modules
from lockwarden.core.module_audit.pin import is_module_address, pin_calls, save_pins, wanted_calls
from lockwarden.core.module_audit.resolve import resolve_modules
from lockwarden.core.modules.model.pins import PinnedFile
from lockwarden.core.modules.rules.findings import exit_code_of
from lockwarden.core.reports.model.diffs import Sign, difference
from lockwarden.core.reports.text.report import shown
from lockwarden.core.review.exit_codes import code_for, worst
from lockwarden.core.system.environment import environment
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.errors import InputError, LockwardenError


def pin_modules(
    arguments: tuple[str, ...], given: GivenOptions, *, form: str, others: bool, pin: bool, write: bool
) -> int:
    """Print or apply the diff and return the exit code of the original calls.

    The code is nonzero if a requested or mutable call could not be pinned. Raises InputError for invalid options or an
    unreadable module lock.
    """
    if not pin or others or form == "json":
        raise InputError(
            "`--write` requires `--pin`, and `--pin` cannot be combined with `--lock`, `--compare`, "
            "`--diff` or JSON output",
            hint="run `lockwarden modules --pin --write`, then `lockwarden modules --lock`",
        )
    options = options_here(given, arguments)
    addresses = tuple(filter(is_module_address, arguments))
    paths = tuple(argument for argument in arguments if argument not in addresses)
    listings = list_modules(paths, environment())
    wanted_calls(listings, addresses)  # Validate the names before any network request.
    runtime = process_runtime(options, paths)
    listings = run_watched(partial(resolve_modules, listings, options), runtime)
    listings = tuple(held(listing, options.base, finder_for(options, runtime)) for listing in listings)
    complain_of_problems(listings)
    pinnings = pin_calls(wanted_calls(listings, addresses))
    for listed, reason in pinnings.left_out:
        complain(f"module not pinned: {reason}", prefix=f"{listed.call.path}:{listed.call.line}: warning: ")
    write_failed = False
    for file in pinnings.files:
        if write:
            write_failed |= not _written(file)
        else:
            out(shown(_difference(file)))
    if not pinnings.files:
        out(shown(["Nothing to pin"]))
    return int(worst([exit_code_of(listings), code_for(unusable=write_failed, incomplete=bool(pinnings.left_out))]))


def _written(pinned: PinnedFile) -> bool:
    try:
        save_pins(pinned)
    except LockwardenError as error:
        complain(error.message, hint=error.hint)
        return False
    summary = f"{pinned.path}: written, {counted(len(pinned.calls), 'source')} pinned"
    out(shown([summary, "  reinstall the modules, then run `lockwarden modules --lock` to lock the new sources"]))
    return True


def _difference(pinned: PinnedFile) -> Iterator[str]:
    yield f"{pinned.path}: {counted(len(pinned.calls), 'source')} to pin"
    for line in difference(pinned.shown_before, pinned.shown_after, around=0):
        yield f"  {line.text}" if line.sign is Sign.PLACE else f"  {line.sign}{line.text}"
