"""The immutable draft edited on the sources screen."""

from __future__ import annotations

from collections.abc import Iterable
from enum import StrEnum
from typing import Self, assert_never

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.review.review import Review
from lockwarden.core.values.platforms import POPULARITY, Platform, by_popularity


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
    chosen: frozenset[Platform]
    current: Platform
    named: frozenset[Platform]
    """The platforms that `auto` mode always includes."""

    @classmethod
    def of(cls, sources: tuple[SourceSpec, ...], choice: PlatformChoice, current: Platform) -> Self:
        """Create a draft from the sources and platforms in use."""
        if choice.every:
            mode = PlatformMode.ALL
        elif choice.explain:
            mode = PlatformMode.AUTO
        else:
            mode = PlatformMode.CURRENT if choice.wanted == {current} else PlatformMode.CHOSEN
        auto_platforms = choice.wanted if choice.explain else frozenset({current})
        return cls(sources=sources, mode=mode, chosen=choice.wanted, current=current, named=auto_platforms)

    @property
    def choice(self) -> PlatformChoice:
        """The platform selection to pass to the audit."""
        match self.mode:
            case PlatformMode.AUTO:
                return PlatformChoice(wanted=self.named, explain=True)
            case PlatformMode.CURRENT:
                return PlatformChoice(wanted=frozenset({self.current}))
            case PlatformMode.ALL:
                return PlatformChoice(wanted=frozenset({self.current}), every=True)
            case PlatformMode.CHOSEN:
                return PlatformChoice(wanted=self.chosen)
            case _:
                assert_never(self.mode)

    @property
    def problem(self) -> str:
        """Why the draft is invalid, or an empty string."""
        if not self.sources:
            return "add at least one source"
        if self.mode is PlatformMode.CHOSEN and not self.chosen:
            return "choose at least one platform"
        return ""

    def with_source(self, spec: SourceSpec) -> SourceChoice:
        """Append a source unless it is already listed."""
        return self if spec in self.sources else replace(self, sources=(*self.sources, spec))

    def without_source(self, spec: SourceSpec) -> SourceChoice:
        return replace(self, sources=tuple(source for source in self.sources if source != spec))

    def with_mode(self, mode: PlatformMode) -> SourceChoice:
        return replace(self, mode=mode)

    def with_chosen(self, platforms: Iterable[Platform]) -> SourceChoice:
        return replace(self, chosen=frozenset(platforms))


def known_platforms(review: Review | None, choice: SourceChoice) -> tuple[Platform, ...]:
    """Return the common platforms, those listed by a source and those already selected."""
    platforms = {Platform.parse(name) for name in POPULARITY} | choice.chosen | choice.named
    for provider in review.providers if review is not None else ():
        for result in provider.audit.source_answers if provider.audit is not None else ():
            platforms |= result.platforms or frozenset()
    return tuple(sorted(platforms, key=by_popularity))
