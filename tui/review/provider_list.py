"""The provider list, with each provider's findings or progress."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import ClassVar

from msgspec import Struct
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.message import Message

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.reports.model.grouping import ProviderNames, abbreviate_addresses
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.printable import escape_controls
from lockwarden.tui.render.provider_lines import describe_findings, get_provider_indicator
from lockwarden.tui.render.styles import REMOVED, STYLES, ColorRole, Indicator
from lockwarden.tui.render.text import measure_width, render_plain, shorten, shorten_start
from lockwarden.tui.state.progress import Progress
from lockwarden.tui.widgets.line_list import LineList
from lockwarden.tui.widgets.titles import retitle

_SINGLE_LINE_WIDTH = 48


class ProviderListing(Struct, frozen=True, kw_only=True):
    providers: tuple[ProviderReview, ...] = ()
    removed: tuple[LockedProvider, ...] = ()
    """Providers removed since the base revision. They are listed but cannot be selected."""
    sides: tuple[BaseSide, ...] = ()
    problems: Mapping[ProviderAddress, tuple[Problem, ...]] = {}
    """The conflicts between each entry and the configuration."""
    title: str = ""
    subtitle: str = ""


class _RowInputs(Struct, frozen=True):
    """The cache key for a provider's row."""

    provider: ProviderReview
    sides: tuple[BaseSide, ...]
    problems: tuple[Problem, ...]
    activity: str
    width: int
    longest: int

    def is_same(self, other: _RowInputs) -> bool:
        """Compare reviews by identity, so that a re-evaluated provider is always redrawn."""
        return (
            self.provider is other.provider
            and self.sides is other.sides
            and self.problems == other.problems
            and (self.activity, self.width, self.longest) == (other.activity, other.width, other.longest)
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
        self._row_cache: dict[ProviderAddress, tuple[_RowInputs, Content]] = {}
        """Each provider's last rendered row, with its inputs."""
        self._removed_row_cache: dict[ProviderAddress, tuple[int, Content]] = {}
        """Each removed provider's last rendered row, with its width."""
        self._listing = ProviderListing()
        self._providers: dict[ProviderAddress, ProviderReview] = {}
        self._removed: dict[ProviderAddress, LockedProvider] = {}
        self._progress = Progress()
        self._names: ProviderNames = {}
        self._max_name_width = 0

    def show(self, listing: ProviderListing, progress: Progress, selected: ProviderAddress | None) -> None:
        """Show the providers in order, redrawing only changed rows."""
        self._listing, self._progress = listing, progress
        providers = {provider.address: provider for provider in listing.providers}
        removed = {provider.address: provider for provider in listing.removed}
        if providers.keys() != self._providers.keys() or removed.keys() != self._removed.keys():
            self._names = abbreviate_addresses((*providers, *removed))
            self._max_name_width = max((measure_width(self._get_name(address)) for address in self._names), default=0)
            self._row_cache.clear()
            self._removed_row_cache.clear()
        self._providers, self._removed = providers, removed
        retitle(self, Content(listing.title), Content(listing.subtitle))
        self.show_entries(tuple(providers), selected, fixed=tuple(removed))

    @property
    def entry_height(self) -> int:
        """One line if the pane is wide enough, otherwise two."""
        return 1 if self.line_width > _SINGLE_LINE_WIDTH else 2

    def render_entry(self, key: ProviderAddress, width: int) -> Content:
        """Render a provider, leaving a one-cell margin."""
        width = max(1, width - 1)
        if (entry := self._removed.get(key)) is not None:
            if self._removed_row_cache.get(key, (0,))[0] != width:
                self._removed_row_cache[key] = (width, self._draw_removed(entry, width))
            return self._removed_row_cache[key][1]
        provider = self._providers[key]
        activity = self._progress.get_provider(key).summary if provider.is_pending and self._progress.running else ""
        problems = self._listing.problems.get(key, ())
        inputs = _RowInputs(provider, self._listing.sides, problems, activity, width, self._max_name_width)
        cached = self._row_cache.get(key)
        if cached is None or not inputs.is_same(cached[0]):
            self._row_cache[key] = cached = (inputs, self._draw(provider, activity, width))
        return cached[1]

    def post_selection(self, key: ProviderAddress, *, opened: bool) -> None:
        self.post_message(self.ProviderChosen(key, opened=opened))

    def handle_entry_click(self, key: ProviderAddress) -> None:
        self.post_selection(key, opened=True)

    def _get_name(self, address: ProviderAddress) -> str:
        return min(self._names[address], address.short, key=len)

    def _draw(self, provider: ProviderReview, activity: str, width: int) -> Content:
        problems, sides = self._listing.problems.get(provider.address, ()), self._listing.sides
        indicator = get_provider_indicator(provider, problems)
        text = activity or ("not audited" if provider.is_pending else "")
        name_style = "bold" if indicator.color is ColorRole.ERROR else ""

        def format_status(available: int) -> str:
            return shorten(
                text or describe_findings(provider, sides, problems=problems, width=max(1, available)), available
            )

        return self._lay_out_row(indicator, provider.entry, name_style, format_status, width)

    def _draw_removed(self, entry: LockedProvider, width: int) -> Content:
        def format_status(available: int) -> str:
            return shorten("removed", available)

        return self._lay_out_row(REMOVED, entry, STYLES[ColorRole.MUTED], format_status, width)

    def _lay_out_row(
        self,
        indicator: Indicator,
        entry: LockedProvider,
        name_style: str,
        format_status: Callable[[int], str],
        width: int,
    ) -> Content:
        address, version = entry.address, str(entry.version)
        version = shorten(version, max(6, width // 3))
        if self.entry_height == 1:
            name_width = min(34, width // 2 - 2, self._max_name_width)
            name = shorten_provider_name(address, name_width, self._get_name(address))
            return _lay_out_single_line(indicator, name, version, name_style, format_status, width, name_width)
        name = shorten_provider_name(address, width - len(version) - 3, self._get_name(address))
        gap = " " * (width - 2 - Content(name).cell_length - len(version))
        first = Content.assemble(
            (indicator.glyph, indicator.style), " ", (name, name_style), gap, (version, STYLES[ColorRole.MUTED])
        )
        return Content("\n").join(
            [first, Content("  ") + render_plain(format_status(max(1, width - 2)), indicator.style)]
        )


def _lay_out_single_line(
    indicator: Indicator,
    label: str,
    version: str,
    name_style: str,
    format_status: Callable[[int], str],
    width: int,
    name_width: int,
) -> Content:
    name = Content.styled(label, name_style)
    head = Content.assemble(
        (indicator.glyph, indicator.style),
        " ",
        name.pad_right(name_width - name.cell_length + 2),
        render_plain(f"{version:<8}  ", STYLES[ColorRole.MUTED]),
    )
    return head + render_plain(format_status(max(1, width - head.cell_length)), indicator.style)


def shorten_provider_name(address: ProviderAddress, width: int, abbreviation: str = "") -> str:
    """Fit an address in `width` cells, dropping the host if necessary. The hash pane shows the full address."""
    name = abbreviation or address.short
    if measure_width(name) <= width:
        return escape_controls(name)
    return shorten_start(f"…/{address.namespace}/{address.type}", width)
