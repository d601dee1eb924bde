"""The state of the merge conflict screen and its pure transitions."""

from pathlib import Path

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.extras.conflicts.merge import MergeChoices, ResolvedProvider
from lockwarden.core.extras.conflicts.resolution import ResolvedFile
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.values import Version
from lockwarden.core.values.errors import LockFileInvalidError, LockwardenError
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind

_KEYS = (("⟨reload conflict⟩", "reload"), ("⟨resolving back⟩", "go back"))


class ConflictState(Struct, frozen=True, kw_only=True):
    path: Path = Path()
    others: tuple[Path, ...] = ()
    """The other conflicted lock files of the selected row. The same choices resolve them."""
    conflict: ConflictedLockFile | None = None
    reviews: tuple[Review, ...] = ()
    """One review per side. Empty until the audit finishes."""
    choices: MergeChoices = msgspec.field(default_factory=MergeChoices)
    resolved_file: ResolvedFile | None = None
    """The result of the current choices. None until the audit finishes."""
    placeholder: Placeholder | None = None
    """Shown instead of the providers, if set."""
    selected: int = 0

    @property
    def providers(self) -> tuple[ResolvedProvider, ...]:
        return () if self.resolved_file is None else self.resolved_file.resolution.providers

    @property
    def provider(self) -> ResolvedProvider | None:
        return self.providers[self.selected] if self.selected < len(self.providers) else None


def start_loading(path: Path, others: tuple[Path, ...] = ()) -> ConflictState:
    return ConflictState(path=path, others=others, placeholder=_build_loading_placeholder(f"Reading {path}"))


def apply_conflict(state: ConflictState, conflict: ConflictedLockFile | None) -> ConflictState:
    """Store the conflict and show that it is being audited. None means that the file has no conflict."""
    if conflict is None:
        placeholder = Placeholder(
            kind=PlaceholderKind.EMPTY,
            title=f"{state.path} has no merge conflict",
            rows=(("There is nothing to resolve.", "go back and reload the lock file"),),
            keys=(("⟨resolving back⟩", "go back"),),
        )
        return replace(state, conflict=None, placeholder=placeholder)
    names = " and ".join(side.name for side in conflict.sides)
    return replace(state, conflict=conflict, placeholder=_build_loading_placeholder(f"Auditing {names}"))


def apply_reviews(state: ConflictState, reviews: tuple[Review, ...], resolved_file: ResolvedFile) -> ConflictState:
    """Store the audit results and select the first provider."""
    return replace(state, reviews=reviews, resolved_file=resolved_file, placeholder=None, selected=0)


def apply_choices(state: ConflictState, choices: MergeChoices, resolved_file: ResolvedFile) -> ConflictState:
    """Store new version choices, keeping the selection."""
    return replace(state, choices=choices, resolved_file=resolved_file)


def apply_error(state: ConflictState, error: LockwardenError) -> ConflictState:
    """Show a failure to read, audit or resolve the file."""
    rows: tuple[tuple[str, str], ...] = ((error.message, error.hint),)
    if isinstance(error, LockFileInvalidError):
        rows = tuple((str(diagnostic), diagnostic.hint) for diagnostic in error.diagnostics)
    placeholder = Placeholder(
        kind=PlaceholderKind.FAILED, title=f"Cannot resolve the conflict in {state.path}", rows=rows, keys=_KEYS
    )
    return replace(state, placeholder=placeholder)


def with_selected(state: ConflictState, index: int) -> ConflictState:
    return replace(state, selected=index)


def cycle_version(state: ConflictState, provider: ResolvedProvider) -> MergeChoices:
    """Return the choices with the provider's next candidate version, wrapping around."""
    versions = list_candidate_versions(provider)
    index = (versions.index(provider.version) + 1) % len(versions)
    return state.choices.with_choice(provider.address, versions[index])


def list_candidate_versions(provider: ResolvedProvider) -> list[Version]:
    """Return the versions that the sides lock, highest first."""
    versions = {candidate.entry.version for candidate in provider.candidates}
    return sorted(versions, key=lambda version: (version.order_key, version.metadata), reverse=True)


def _build_loading_placeholder(title: str) -> Placeholder:
    return Placeholder(kind=PlaceholderKind.LOADING, title=title)
