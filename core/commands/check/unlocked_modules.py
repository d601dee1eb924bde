"""The part of the module lock's check that needs no download. The TUI runs it with every load."""

from collections.abc import Iterator
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.modules.loading import load_modules
from lockwarden.core.audit.modules.roots import PathArguments
from lockwarden.core.commands.loading.state import LoadedState
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.rules.findings import collect_module_findings
from lockwarden.core.review.modules.rules.review import ModuleReview
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values import Action, Hint, ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.context_finder import ContextFinder


def find_unlocked_modules(state: LoadedState, finder: ContextFinder) -> ModuleReview | None:
    """Return the calls that have no entry in the module lock, or None if all have one. Raises like `load_modules`."""
    modules = load_modules(
        PathArguments(lock_files=state.selection.paths),
        state.files,
        finder,
        recursive=state.selection.recursive,
        is_selected=state.is_selected_for_modules,
        keeps_retired=True,
    )
    modules = replace(modules, listings=tuple(map(_ignore_installed_copies, modules.listings)))

    narrowed = map(_keep_unlocked_calls, modules.compare_with_locks())
    listings = tuple(listing for listing in narrowed if listing.calls)
    return ModuleReview(listings=listings) if listings else None


def list_problems_by_root(review: ModuleReview) -> dict[Path, tuple[Problem, ...]]:
    """Return the errors of each root by the path of its lock file, which need not exist."""
    return {Path(listing.path, LOCK_FILE_NAME): tuple(_iter_errors(listing)) for listing in review.listings}


def _iter_errors(listing: ModuleListing) -> Iterator[Problem]:
    hint = Hint("review the module, then run `lockwarden modules --lock`", Action.OPEN_MODULES)
    for call in listing.calls:
        errors = (finding for finding in collect_module_findings(call) if finding.severity is Severity.ERROR)
        for error in errors:
            message = f"module.{call.key}: {error.message}"
            yield Problem(code=error.code, severity=error.severity, message=message, hint=hint)


def _ignore_installed_copies(listing: ModuleListing) -> ModuleListing:
    """A copy may be left from another branch, so only a download can tell which modules it calls."""
    own_calls = (call for call in listing.calls if call.is_editable)
    calls = (
        call if call.installed is None else replace(call, installed=InstalledState.NOT_INSTALLED) for call in own_calls
    )
    return replace(listing, calls=tuple(calls))


def _keep_unlocked_calls(listing: ModuleListing) -> ModuleListing:
    return replace(listing, calls=tuple(filter(_is_unlocked, listing.calls)), problems=())


def _is_unlocked(call: ListedCall) -> bool:
    return any(finding.code is ProblemCode.MODULE_NOT_LOCKED for finding in collect_module_findings(call))
