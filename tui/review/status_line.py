"""The review's status line, with clickable counts that apply a filter or open details."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import Struct
from textual import events
from textual.content import Content
from textual.message import Message
from textual.reactive import reactive
from textual.style import Style
from textual.widget import Widget

from lockwarden.tui.render.counts import ON_ONE_LINE, Count, Form, forms
from lockwarden.tui.render.styles import STYLES, Hue
from lockwarden.tui.render.text import cells, spaced
from lockwarden.tui.state.filters import NO_FILTER, Filter, parse_filter

_CHOSEN = "filter"
_OPENED = "opens"
_GAP = 2


class AnswerText(Struct, frozen=True):
    """The contents of the status line."""

    words: str = "Reading the lock file"
    hue: Hue = Hue.QUIET
    counts: Form = ()
    chosen: Filter = NO_FILTER


class AnswerLine(Widget):
    """Uses a second line on a narrow screen rather than truncating a verdict."""

    answer: reactive[AnswerText] = reactive(AnswerText())

    class CountChosen(Message):
        """The user clicked a count that applies a filter."""

        def __init__(self, chosen: Filter) -> None:
            super().__init__()
            self.chosen = chosen

    class CountOpened(Message):
        """The user clicked a count that runs an action."""

        def __init__(self, action: str) -> None:
            super().__init__()
            self.action = action

    def render(self) -> Content:
        """Render the status, followed by the longest variant of the counts that fits."""
        width = self.size.width - 2
        label = Content.styled(self.answer.words, f"bold {STYLES[self.answer.hue]}".strip())
        variants = forms(self.answer.counts)
        for variant in variants[:ON_ONE_LINE]:
            if label.cell_length + _GAP + width_of(variant) <= width:
                return spaced(label, self._render_counts(variant), gap=_GAP)
        complete = variants[:ON_ONE_LINE]
        fitting = next((variant for variant in complete if width_of(variant) <= width), None)
        if fitting is not None:
            return Content("\n").join([label, self._render_counts(fitting)])
        return Content("\n").join([label, self._render_most(complete[-1], variants[ON_ONE_LINE:], width)])

    def _render_most(self, whole: Form, shorter: Sequence[Form], width: int) -> Content:
        """Render the longest partial variant that fits, with an ellipsis if there is room for one."""
        fitting = next((variant for variant in shorter if width_of(variant) <= width), shorter[-1])
        ellipsis = Content.styled("…", "$text-muted") if len(fitting) < len(whole) else Content("")
        gap = min(_GAP, width - width_of(fitting) - 1)
        return spaced(self._render_counts(fitting), ellipsis, gap=gap) if gap > 0 else self._render_counts(fitting)

    def watch_answer(self) -> None:
        """Request a layout only if the number of lines changes."""
        if self.render().plain.count("\n") + 1 != self.size.height:
            self.refresh(layout=True)

    def _render_counts(self, form: Form) -> Content:
        return spaced(*(_render_count(count, self.answer.chosen) for count in form), gap=_GAP)

    def on_click(self, event: events.Click) -> None:
        """Post the clicked count's filter or action."""
        if query := event.style.meta.get(_CHOSEN):
            self.post_message(self.CountChosen(parse_filter(query)))
        elif action := event.style.meta.get(_OPENED):
            self.post_message(self.CountOpened(action))


def width_of(form: Form) -> int:
    """Return the total width of the counts in cells."""
    return sum(cells(count.text) + _GAP for count in form) - (_GAP if form else 0)


def _render_count(count: Count, chosen: Filter) -> Content:
    """Render a clickable count, in reverse video while its filter is active."""
    if not count.filter:
        content = Content.styled(count.text, count.look.style)
        return content.stylize(Style.from_meta({_OPENED: count.opens})) if count.opens else content
    count_filter = parse_filter(count.filter)
    content = Content.styled(
        count.text, f"{count.look.style} {'reverse' if chosen.is_within(count_filter) else ''}".strip()
    )
    return content.stylize(Style.from_meta({_CHOSEN: count.filter}))
