"""The provider list, with each provider's findings or progress."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from msgspec import Struct
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.message import Message

from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.printable import reveal
from lockwarden.tui.render.provider_lines import describe_findings, of_provider
from lockwarden.tui.render.styles import REMOVED, STYLES, Hue, Look
from lockwarden.tui.render.text import cells, plain, shorten, shorten_start
from lockwarden.tui.state.progress import Progress
from lockwarden.tui.widgets.line_list import LineList
from lockwarden.tui.widgets.titles import retitle

_ONE_LINE = 48


class ProviderListing(Struct, frozen=True, kw_only=True):
    """The contents of the provider list."""

    providers: tuple[ProviderReview, ...] = ()
    removed: tuple[LockedProvider, ...] = ()
    """Providers removed since the base revision. They are listed but cannot be selected."""
    sides: tuple[BaseSide, ...] = ()
    title: str = ""
    subtitle: str = ""


class _LaidOut(Struct, frozen=True):
    """The cache key for a provider's row."""

    provider: ProviderReview
    sides: tuple[BaseSide, ...]
    said: str
    width: int
    longest: int

    def is_same(self, other: _LaidOut) -> bool:
        """Compare reviews by identity, so that a re-evaluated provider is always redrawn."""
        return (
            self.provider is other.provider
            and self.sides is other.sides
            and (self.said, self.width, self.longest) == (other.said, other.width, other.longest)
        )


class ProviderList(LineList[ProviderAddress]):
    """A list keyed by provider address, so the cursor follows its provider when the order changes."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "open", "Hashes", show=False)]

    class ProviderChosen(Message):
        """The user moved to a provider. `opened` is true if they asked to see its hashes."""

        def __init__(self, address: ProviderAddress, *, opened: bool) -> None:
            super().__init__()
            self.address = address
            self.opened = opened

    def __init__(self) -> None:
        super().__init__(id="providers")
        self._drawn: dict[ProviderAddress, tuple[_LaidOut, Content]] = {}
        """Each provider's last rendered row, with its inputs."""
        self._gone: dict[ProviderAddress, tuple[int, Content]] = {}
        """Each removed provider's last rendered row, with its width."""
        self._listing = ProviderListing()
        self._providers: dict[ProviderAddress, ProviderReview] = {}
        self._removed: dict[ProviderAddress, LockedProvider] = {}
        self._progress = Progress()
        self._longest = 0

    def show(self, listing: ProviderListing, progress: Progress, selected: ProviderAddress | None) -> None:
        """Show the providers in order, redrawing only changed rows."""
        self._listing, self._progress = listing, progress
        providers = {provider.address: provider for provider in listing.providers}
        removed = {provider.address: provider for provider in listing.removed}
        if providers.keys() != self._providers.keys() or removed.keys() != self._removed.keys():
            self._longest = max((cells(address.short) for address in (*providers, *removed)), default=0)
            self._gone.clear()
        self._providers, self._removed = providers, removed
        retitle(self, Content(listing.title), Content(listing.subtitle))
        self.show_entries(tuple(providers), selected, fixed=tuple(removed))

    @property
    def entry_height(self) -> int:
        """One line if the pane is wide enough, otherwise two."""
        return 1 if self.line_width > _ONE_LINE else 2

    def content_of(self, key: ProviderAddress, width: int) -> Content:
        """Render a provider, leaving a one-cell margin."""
        width = max(1, width - 1)
        if (entry := self._removed.get(key)) is not None:
            if self._gone.get(key, (0,))[0] != width:
                self._gone[key] = (width, self._draw_removed(entry, width))
            return self._gone[key][1]
        provider = self._providers[key]
        activity = self._progress.of(key).summary if provider.waiting and self._progress.running else ""
        inputs = _LaidOut(provider, self._listing.sides, activity, width, self._longest)
        cached = self._drawn.get(key)
        if cached is None or not inputs.is_same(cached[0]):
            self._drawn[key] = cached = (inputs, self._draw(provider, activity, width))
        return cached[1]

    def tell(self, key: ProviderAddress, *, opened: bool) -> None:
        self.post_message(self.ProviderChosen(key, opened=opened))

    def clicked(self, key: ProviderAddress) -> None:
        self.tell(key, opened=True)

    def _draw(self, provider: ProviderReview, said: str, width: int) -> Content:
        indicator = of_provider(provider)
        text = said or ("not audited" if provider.waiting else "")
        name_style = "bold" if provider.objected else ""

        def format_status(available: int) -> str:
            return shorten(text or describe_findings(provider, self._listing.sides, width=max(1, available)), available)

        return self._laid_out(indicator, provider.entry, name_style, format_status, width)

    def _draw_removed(self, entry: LockedProvider, width: int) -> Content:
        def format_status(available: int) -> str:
            return shorten("removed", available)

        return self._laid_out(REMOVED, entry, STYLES[Hue.QUIET], format_status, width)

    def _laid_out(
        self, look: Look, entry: LockedProvider, name_style: str, found: Callable[[int], str], width: int
    ) -> Content:
        address, version = entry.address, str(entry.version)
        version = shorten(version, max(6, width // 3))
        if self.entry_height == 1:
            name_width = min(34, width // 2 - 2, self._longest)
            return _one_line(look, address, version, name_style, found, width, name_width)
        name = fitting_name(address, width - len(version) - 3)
        gap = " " * (width - 2 - Content(name).cell_length - len(version))
        first = Content.assemble((look.glyph, look.style), " ", (name, name_style), gap, (version, STYLES[Hue.QUIET]))
        return Content("\n").join([first, Content("  ") + plain(found(max(1, width - 2)), look.style)])


def _one_line(
    look: Look,
    address: ProviderAddress,
    version: str,
    name_style: str,
    found: Callable[[int], str],
    width: int,
    name_width: int,
) -> Content:
    name = Content.styled(fitting_name(address, name_width), name_style)
    head = Content.assemble(
        (look.glyph, look.style),
        " ",
        name.pad_right(name_width - name.cell_length + 2),
        plain(f"{version:<8}  ", STYLES[Hue.QUIET]),
    )
    return head + plain(found(max(1, width - head.cell_length)), look.style)


def fitting_name(address: ProviderAddress, width: int) -> str:
    """Fit an address in `width` cells, dropping the host if necessary. The hash pane shows the full address."""
    if cells(address.short) <= width:
        return reveal(address.short)
    return shorten_start(f"…/{address.namespace}/{address.type}", width)
