"""The state of the merge conflict screen and its pure transitions."""

from __future__ import annotations

from pathlib import Path

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.conflicts.merge import Choices, ResolvedProvider
from lockwarden.core.conflicts.resolution import ResolvedFile
from lockwarden.core.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.review.review import Review
from lockwarden.core.values.errors import LockFileInvalidError, LockwardenError
from lockwarden.core.values.versions import Version
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind

_KEYS = (("⟨read conflict again⟩", "reload"), ("⟨resolving back⟩", "go back"))


class ResolvingState(Struct, frozen=True, kw_only=True):
    """A conflicted lock file and the user's choices."""

    path: Path = Path()
    conflict: ConflictedLockFile | None = None
    reviews: tuple[Review, ...] = ()
    """One review per side. Empty until the audit finishes."""
    choices: Choices = msgspec.field(default_factory=Choices)
    made: ResolvedFile | None = None
    """The result of the current choices. None until the audit finishes."""
    placeholder: Placeholder | None = None
    """Shown instead of the providers, if set."""
    selected: int = 0

    @property
    def providers(self) -> tuple[ResolvedProvider, ...]:
        """The conflicting providers."""
        return () if self.made is None else self.made.resolution.providers

    @property
    def provider(self) -> ResolvedProvider | None:
        """The selected provider."""
        return self.providers[self.selected] if self.selected < len(self.providers) else None


def begun(path: Path) -> ResolvingState:
    return ResolvingState(path=path, placeholder=_loading(f"Reading {path}"))


def found(now: ResolvingState, conflict: ConflictedLockFile | None) -> ResolvingState:
    """Store the conflict and show that it is being audited. None means that the file has no conflict."""
    if conflict is None:
        placeholder = Placeholder(
            kind=PlaceholderKind.EMPTY,
            title=f"{now.path} has no merge conflict",
            rows=(("There is nothing to resolve.", "go back and reload the lock file"),),
            keys=(("⟨resolving back⟩", "go back"),),
        )
        return replace(now, conflict=None, placeholder=placeholder)
    names = " and ".join(side.name for side in conflict.sides)
    return replace(now, conflict=conflict, placeholder=_loading(f"Auditing {names}"))


def audited(now: ResolvingState, reviews: tuple[Review, ...], made: ResolvedFile) -> ResolvingState:
    """Store the audit results and select the first provider."""
    return replace(now, reviews=reviews, made=made, placeholder=None, selected=0)


def chosen(now: ResolvingState, choices: Choices, made: ResolvedFile) -> ResolvingState:
    """Store new version choices, keeping the selection."""
    return replace(now, choices=choices, made=made)


def failed(now: ResolvingState, error: LockwardenError) -> ResolvingState:
    """Show a failure to read, audit or resolve the file."""
    rows: tuple[tuple[str, str], ...] = ((error.message, error.hint),)
    if isinstance(error, LockFileInvalidError):
        rows = tuple((str(diagnostic), diagnostic.hint) for diagnostic in error.diagnostics)
    placeholder = Placeholder(
        kind=PlaceholderKind.FAILED, title=f"{now.path} cannot be resolved", rows=rows, keys=_KEYS
    )
    return replace(now, placeholder=placeholder)


def with_selected(now: ResolvingState, place: int) -> ResolvingState:
    return replace(now, selected=place)


def next_version(now: ResolvingState, provider: ResolvedProvider) -> Choices:
    """Return the choices with the provider's next candidate version, wrapping around."""
    versions = versions_of(provider)
    index = (versions.index(provider.version) + 1) % len(versions)
    return now.choices.with_one(provider.address, versions[index])


def versions_of(provider: ResolvedProvider) -> list[Version]:
    """Return the versions that the sides lock, highest first."""
    versions = {candidate.entry.version for candidate in provider.candidates}
    return sorted(versions, key=lambda version: (version.order_key, version.metadata), reverse=True)


def _loading(title: str) -> Placeholder:
    return Placeholder(kind=PlaceholderKind.LOADING, title=title)
