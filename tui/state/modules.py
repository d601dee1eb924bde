"""The state of the modules screen and its pure transitions."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.modules.rules.acceptance import accepted_in_bulk
from lockwarden.core.modules.rules.findings import findings_of
from lockwarden.core.modules.rules.pin_plan import why_not_pinned
from lockwarden.core.values.errors import LockwardenError, OwnFileError
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind

if TYPE_CHECKING:
    from lockwarden.core.module_audit.files import FoundModules

_KEYS = (("⟨ask modules⟩", "reload"), ("⟨modules back⟩", "go back"))


class ModulesState(Struct, frozen=True, kw_only=True):
    """The module calls in one lock file's directory."""

    folder: Path = Path()
    base: str = ""
    found: FoundModules | None = None
    placeholder: Placeholder | None = None
    """Shown instead of the calls, if set."""
    asking: tuple[int, int] | None = None
    """The numbers of completed and total queries, or None if none are running."""
    fetching: bool = False
    """Whether packages are being downloaded for a diff."""
    selected: int = 0
    """An index into `entries`."""

    @property
    def listing(self) -> ModuleListing | None:
        """The calls, or None until they are loaded."""
        return None if self.found is None else self.found.listing

    @property
    def entries(self) -> tuple[ReadingProblem | ListedCall, ...]:
        """Read errors, followed by the calls."""
        listing = self.listing
        return () if listing is None else (*listing.problems, *listing.calls)

    @property
    def entry(self) -> ReadingProblem | ListedCall | None:
        """The selected entry."""
        entries = self.entries
        return entries[self.selected] if self.selected < len(entries) else None

    @property
    def call(self) -> ListedCall | None:
        """The selected entry, if it is a call."""
        return self.entry if isinstance(self.entry, ListedCall) else None


class Doable(Struct, frozen=True, kw_only=True):
    """The calls that bulk actions apply to, computed once per listing."""

    acceptable: tuple[ListedCall, ...] = ()
    pinnable: tuple[ListedCall, ...] = ()
    objected: tuple[int, ...] = ()


def doable(now: ModulesState) -> Doable:
    calls = [entry for entry in now.entries if isinstance(entry, ListedCall)]
    return Doable(
        acceptable=tuple(call for call in calls if accepted_in_bulk(call)),
        pinnable=tuple(call for call in calls if not why_not_pinned(call)),
        objected=tuple(
            index for index, entry in enumerate(now.entries) if isinstance(entry, ReadingProblem) or findings_of(entry)
        ),
    )


def begun(folder: Path, base: str) -> ModulesState:
    """Return the initial state. `base` is a revision or an empty string."""
    placeholder = Placeholder(kind=PlaceholderKind.LOADING, title=f"Reading the module calls in {folder}")
    return ModulesState(folder=folder, base=base, placeholder=placeholder)


def read(now: ModulesState, found: FoundModules) -> ModulesState:
    """Store newly loaded calls, keeping the selection and the resolutions of unchanged calls."""
    resolutions = {_same(call): call.resolution for call in (now.listing.calls if now.listing else ())}
    calls = tuple(replace(call, resolution=resolutions.get(_same(call))) for call in found.listing.calls)
    found = replace(found, listing=replace(found.listing, calls=calls))
    return replace(_selecting_again(now, found), placeholder=_empty(found.listing), asking=None)


def _same(listed: ListedCall) -> tuple[str, str, str, str]:
    return (listed.key, listed.call.file, listed.call.source, listed.call.version)


def _selecting_again(now: ModulesState, found: FoundModules) -> ModulesState:
    after = replace(now, found=found)
    selected = now.entry
    if not isinstance(selected, ListedCall):
        return replace(after, selected=0)
    keys = [entry.key if isinstance(entry, ListedCall) else "" for entry in after.entries]
    return replace(after, selected=keys.index(selected.key) if selected.key in keys else 0)


def _empty(listing: ModuleListing) -> Placeholder | None:
    if listing.calls or listing.problems:
        return None
    return Placeholder(
        kind=PlaceholderKind.EMPTY,
        title=f"No module calls in {listing.path}",
        rows=(("There is nothing to review.", "module calls are read from *.tf and *.tf.json files"),),
        keys=_KEYS,
    )


def unreadable(now: ModulesState, error: LockwardenError) -> ModulesState:
    """Show a failure to read the calls or the module lock file."""
    rows: tuple[tuple[str, str], ...] = ((error.message, error.hint),)
    if isinstance(error, OwnFileError):
        rows = tuple((str(diagnostic), diagnostic.hint) for diagnostic in error.diagnostics)
    placeholder = Placeholder(kind=PlaceholderKind.FAILED, title="Cannot check the modules", rows=rows, keys=_KEYS)
    return replace(now, found=None, placeholder=placeholder, asking=None)


def resolved(now: ModulesState, listing: ModuleListing) -> ModulesState:
    """Store query results, unless the calls are no longer loaded."""
    if now.found is None:
        return now
    return replace(now, found=replace(now.found, listing=listing), asking=None)


def next_finding(now: ModulesState, objected: Sequence[int], step: int) -> ModulesState:
    """Select the next or previous entry with a finding, wrapping around."""
    upcoming = [index for index in objected if (index - now.selected) * step > 0]
    candidates = upcoming or list(objected)
    return replace(now, selected=candidates[0] if step > 0 else candidates[-1]) if candidates else now


def asking(now: ModulesState, answered: int, of: int) -> ModulesState:
    return replace(now, asking=(answered, of))


def not_asking(now: ModulesState) -> ModulesState:
    """Mark the queries as stopped, keeping results so far."""
    return replace(now, asking=None)


def with_selected(now: ModulesState, place: int) -> ModulesState:
    return replace(now, selected=place)


def fetching(now: ModulesState, *, fetching: bool) -> ModulesState:
    return replace(now, fetching=fetching)
