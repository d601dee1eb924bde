"""The state of the modules screen and its pure transitions."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.review.modules.rules.acceptance import can_accept_in_bulk
from lockwarden.core.review.modules.rules.findings import collect_module_findings
from lockwarden.core.review.modules.rules.pin_plan import find_pin_blocker
from lockwarden.core.values.errors import LockwardenError, OwnFileError
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind

if TYPE_CHECKING:
    from lockwarden.core.audit.modules.files import RootModuleState

_KEYS = (("⟨query modules⟩", "reload"), ("⟨modules back⟩", "go back"))


class ModulesState(Struct, frozen=True, kw_only=True):
    """The module calls in one lock file's directory."""

    directory: Path = Path()
    base: str = ""
    loaded: RootModuleState | None = None
    placeholder: Placeholder | None = None
    """Shown instead of the calls, if set."""
    query_progress: tuple[int, int] | None = None
    """The numbers of completed and total queries, or None if none are running."""
    fetching: bool = False
    """Whether packages are being downloaded for a diff."""
    selected: int = 0
    """An index into `entries`."""

    @property
    def listing(self) -> ModuleListing | None:
        """The calls, or None until they are loaded."""
        return None if self.loaded is None else self.loaded.listing

    @property
    def entries(self) -> tuple[ReadingProblem | ListedCall, ...]:
        """Read errors, followed by the calls."""
        listing = self.listing
        return () if listing is None else (*listing.problems, *listing.calls)

    @property
    def entry(self) -> ReadingProblem | ListedCall | None:
        entries = self.entries
        return entries[self.selected] if self.selected < len(entries) else None

    @property
    def call(self) -> ListedCall | None:
        """The selected entry, if it is a call."""
        return self.entry if isinstance(self.entry, ListedCall) else None


class BulkTargets(Struct, frozen=True, kw_only=True):
    """The calls that bulk actions apply to, computed once per listing."""

    acceptable: tuple[ListedCall, ...] = ()
    pinnable: tuple[ListedCall, ...] = ()
    finding_indexes: tuple[int, ...] = ()


def find_bulk_targets(state: ModulesState) -> BulkTargets:
    calls = [entry for entry in state.entries if isinstance(entry, ListedCall)]
    return BulkTargets(
        acceptable=tuple(call for call in calls if can_accept_in_bulk(call)),
        pinnable=tuple(call for call in calls if not find_pin_blocker(call)),
        finding_indexes=tuple(
            index
            for index, entry in enumerate(state.entries)
            if isinstance(entry, ReadingProblem) or collect_module_findings(entry)
        ),
    )


def start_loading(directory: Path, base: str) -> ModulesState:
    """Return the initial state. `base` is a revision or an empty string."""
    placeholder = Placeholder(kind=PlaceholderKind.LOADING, title=f"Reading the module calls in {directory}")
    return ModulesState(directory=directory, base=base, placeholder=placeholder)


def apply_loaded(state: ModulesState, loaded: RootModuleState) -> ModulesState:
    """Store newly loaded calls, keeping the selection."""
    return replace(
        _restore_selection(state, loaded), placeholder=_build_empty_placeholder(loaded.listing), query_progress=None
    )


def _restore_selection(state: ModulesState, loaded: RootModuleState) -> ModulesState:
    after = replace(state, loaded=loaded)
    selected = state.entry
    if not isinstance(selected, ListedCall):
        return replace(after, selected=0)
    keys = [entry.key if isinstance(entry, ListedCall) else "" for entry in after.entries]
    return replace(after, selected=keys.index(selected.key) if selected.key in keys else 0)


def _build_empty_placeholder(listing: ModuleListing) -> Placeholder | None:
    if listing.calls or listing.problems:
        return None
    return Placeholder(
        kind=PlaceholderKind.EMPTY,
        title=f"No module calls in {listing.path}",
        rows=(("There is nothing to review.", "module calls are read from *.tf and *.tf.json files"),),
        keys=_KEYS,
    )


def apply_error(state: ModulesState, error: LockwardenError) -> ModulesState:
    """Show a failure to read the calls or the module lock file."""
    rows: tuple[tuple[str, str], ...] = ((error.message, error.hint),)
    if isinstance(error, OwnFileError):
        rows = tuple((str(diagnostic), diagnostic.hint) for diagnostic in error.diagnostics)
    placeholder = Placeholder(kind=PlaceholderKind.FAILED, title="Cannot check the modules", rows=rows, keys=_KEYS)
    return replace(state, loaded=None, placeholder=placeholder, query_progress=None)


def apply_resolutions(state: ModulesState, listing: ModuleListing) -> ModulesState:
    """Store query results, unless the calls are no longer loaded."""
    if state.loaded is None:
        return state
    queried = replace(state, loaded=replace(state.loaded, listing=listing), query_progress=None)
    # Another query can find fewer nested calls.
    return replace(queried, selected=min(state.selected, len(queried.entries) - 1))


def select_next_finding(state: ModulesState, finding_indexes: Sequence[int], step: int) -> ModulesState:
    """Select the next or previous entry with a finding, wrapping around."""
    upcoming = [index for index in finding_indexes if (index - state.selected) * step > 0]
    candidates = upcoming or list(finding_indexes)
    return replace(state, selected=candidates[0] if step > 0 else candidates[-1]) if candidates else state


def with_query_progress(state: ModulesState, completed: int, total: int) -> ModulesState:
    return replace(state, query_progress=(completed, total))


def clear_query_progress(state: ModulesState) -> ModulesState:
    """Mark the queries as stopped, keeping results so far."""
    return replace(state, query_progress=None)


def with_selected(state: ModulesState, index: int) -> ModulesState:
    return replace(state, selected=index)


def with_fetching(state: ModulesState, *, fetching: bool) -> ModulesState:
    return replace(state, fetching=fetching)
