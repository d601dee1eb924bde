"""The review's status line, with clickable counts that apply a filter or open details."""

from collections.abc import Sequence

from msgspec import Struct
from textual import events
from textual.content import Content
from textual.message import Message
from textual.reactive import reactive
from textual.style import Style
from textual.widget import Widget

from lockwarden.tui.render.counts import INLINE_VARIANTS, Count, Counts, build_count_variants
from lockwarden.tui.render.styles import STYLES, ColorRole
from lockwarden.tui.render.text import join_spaced, measure_width
from lockwarden.tui.state.filters import NO_FILTER, Filter, parse_filter

_META_FILTER = "filter"
_META_ACTION = "opens"
_GAP = 2


class StatusText(Struct, frozen=True):
    label: str = "Reading the lock file"
    color: ColorRole = ColorRole.MUTED
    counts: Counts = ()
    active_filter: Filter = NO_FILTER


class StatusLine(Widget):
    """Uses a second line on a narrow screen rather than truncating a verdict."""

    answer: reactive[StatusText] = reactive(StatusText())

    class CountChosen(Message):
        """The user clicked a count that applies a filter."""

        def __init__(self, row_filter: Filter) -> None:
            super().__init__()
            self.row_filter = row_filter

    class CountOpened(Message):
        """The user clicked a count that runs an action."""

        def __init__(self, action: str) -> None:
            super().__init__()
            self.action = action

    def render(self) -> Content:
        """Render the status, followed by the longest variant of the counts that fits."""
        width = self.size.width - 2
        label = Content.styled(self.answer.label, f"bold {STYLES[self.answer.color]}".strip())
        variants = build_count_variants(self.answer.counts)
        for variant in variants[:INLINE_VARIANTS]:
            if label.cell_length + _GAP + measure_counts(variant) <= width:
                return join_spaced(label, self._render_counts(variant), gap=_GAP)
        complete = variants[:INLINE_VARIANTS]
        fitting = next((variant for variant in complete if measure_counts(variant) <= width), None)
        if fitting is not None:
            return Content("\n").join([label, self._render_counts(fitting)])
        return Content("\n").join([label, self._render_partial_counts(complete[-1], variants[INLINE_VARIANTS:], width)])

    def _render_partial_counts(self, complete: Counts, variants: Sequence[Counts], width: int) -> Content:
        """Render the longest partial variant that fits, with an ellipsis if there is room for one."""
        fitting = next((variant for variant in variants if measure_counts(variant) <= width), variants[-1])
        ellipsis = Content.styled("…", "$text-muted") if len(fitting) < len(complete) else Content("")
        gap = min(_GAP, width - measure_counts(fitting) - 1)
        return join_spaced(self._render_counts(fitting), ellipsis, gap=gap) if gap > 0 else self._render_counts(fitting)

    def watch_answer(self) -> None:
        """Request a layout only if the number of lines changes."""
        if self.render().plain.count("\n") + 1 != self.size.height:
            self.refresh(layout=True)

    def _render_counts(self, variant: Counts) -> Content:
        return join_spaced(*(_render_count(count, self.answer.active_filter) for count in variant), gap=_GAP)

    def on_click(self, event: events.Click) -> None:
        """Post the clicked count's filter or action."""
        if query := event.style.meta.get(_META_FILTER):
            self.post_message(self.CountChosen(parse_filter(query)))
        elif action := event.style.meta.get(_META_ACTION):
            self.post_message(self.CountOpened(action))


def measure_counts(variant: Counts) -> int:
    """Return the total width of the counts in cells."""
    return sum(measure_width(count.text) + _GAP for count in variant) - (_GAP if variant else 0)


def _render_count(count: Count, active_filter: Filter) -> Content:
    """Render a clickable count, in reverse video while its filter is active."""
    if not count.filter:
        content = Content.styled(count.text, count.indicator.style)
        return content.stylize(Style.from_meta({_META_ACTION: count.action})) if count.action else content
    count_filter = parse_filter(count.filter)
    content = Content.styled(
        count.text, f"{count.indicator.style} {'reverse' if active_filter.is_within(count_filter) else ''}".strip()
    )
    return content.stylize(Style.from_meta({_META_FILTER: count.filter}))
