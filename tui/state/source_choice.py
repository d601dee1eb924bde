"""The immutable draft edited on the sources screen."""

from collections.abc import Iterable
from enum import StrEnum
from typing import Final, Self, assert_never

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.review.review import Review
from lockwarden.core.values import Platform
from lockwarden.core.values.platforms import POPULARITY, by_popularity

MIRROR_KINDS: Final = frozenset(kind for kind in SourceKind if kind.traits.is_mirror)


class PlatformMode(StrEnum):
    """How the platforms are chosen."""

    AUTO = "auto"
    CURRENT = "current"
    ALL = "all"
    CHOSEN = "chosen"


class SourceChoice(Struct, frozen=True, kw_only=True):
    """Sources and platforms that have not been applied yet."""

    sources: tuple[SourceSpec, ...]
    mode: PlatformMode
    selected_platforms: frozenset[Platform]
    current: Platform
    auto_platforms: frozenset[Platform]
    """The platforms that `auto` mode always includes."""
    trusts_registry_hashes: bool = False

    @classmethod
    def from_current(cls, sources: tuple[SourceSpec, ...], choice: PlatformChoice, current: Platform) -> Self:
        """Create a draft from the sources and platforms in use."""
        if choice.all_platforms:
            mode = PlatformMode.ALL
        elif choice.is_automatic:
            mode = PlatformMode.AUTO
        else:
            mode = PlatformMode.CURRENT if choice.requested == {current} else PlatformMode.CHOSEN
        auto_platforms = choice.requested if choice.is_automatic else frozenset({current})
        return cls(
            sources=sources,
            mode=mode,
            selected_platforms=choice.requested,
            current=current,
            auto_platforms=auto_platforms,
            trusts_registry_hashes=choice.trust_registry_hashes,
        )

    @property
    def choice(self) -> PlatformChoice:
        """The platform selection to pass to the audit."""
        return replace(self._select_platforms(), trust_registry_hashes=self.trusts_registry_hashes)

    def _select_platforms(self) -> PlatformChoice:
        match self.mode:
            case PlatformMode.AUTO:
                return PlatformChoice(requested=self.auto_platforms, explain=True)
            case PlatformMode.CURRENT:
                return PlatformChoice(requested=frozenset({self.current}))
            case PlatformMode.ALL:
                return PlatformChoice(requested=frozenset({self.current}), all_platforms=True)
            case PlatformMode.CHOSEN:
                return PlatformChoice(requested=self.selected_platforms)
            case _:
                assert_never(self.mode)

    @property
    def problem(self) -> str:
        """Why the draft is invalid, or an empty string."""
        if not self.sources:
            return "add at least one source"
        if self.mode is PlatformMode.CHOSEN and not self.selected_platforms:
            return "choose at least one platform"
        return ""

    def with_source(self, spec: SourceSpec) -> SourceChoice:
        """Append a source unless it is already listed."""
        return self if spec in self.sources else replace(self, sources=(*self.sources, spec))

    def without_source(self, spec: SourceSpec) -> SourceChoice:
        return replace(self, sources=tuple(source for source in self.sources if source != spec))

    def with_mode(self, mode: PlatformMode) -> SourceChoice:
        return replace(self, mode=mode)

    def with_platforms(self, platforms: Iterable[Platform]) -> SourceChoice:
        return replace(self, selected_platforms=frozenset(platforms))


def list_platform_options(review: Review | None, choice: SourceChoice) -> tuple[Platform, ...]:
    """Return the common platforms, those listed by a source and those already selected."""
    platforms = {Platform.parse(name) for name in POPULARITY} | choice.selected_platforms | choice.auto_platforms
    for provider in review.providers if review is not None else ():
        for result in provider.audit.source_answers if provider.audit is not None else ():
            platforms |= result.platforms or frozenset()
    return tuple(sorted(platforms, key=by_popularity))
