"""Searchable help with keyboard shortcuts and a glossary.

Shortcuts are read from the bindings, so they cannot go out of date.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import Any, ClassVar, Final

from msgspec import Struct
from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.screen import Screen
from textual.widgets import Input

from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.tui.render.glossary import iter_glossary_sections
from lockwarden.tui.render.prose import render_heading, wrap_hanging
from lockwarden.tui.render.styles import APPROVED, VERDICTS
from lockwarden.tui.screens.base_screen import apply_width_class
from lockwarden.tui.screens.bindings import (
    GROUPS,
    MIRROR,
    MIRROR_BINDINGS,
    MODULES,
    MODULES_BINDINGS,
    RESOLVING,
    RESOLVING_BINDINGS,
    REVIEW_BINDINGS,
    SIGNING_KEY_BINDINGS,
    SIGNING_KEYS,
    SOURCES,
    SOURCES_BINDINGS,
)
from lockwarden.tui.screens.lifecycle import GuardedDialog
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.prose_view import ProseView

VERDICT_DEFINITIONS: Final = {
    Verdict.DISOWNED: "the locked hash is not in the origin registry's complete, signed checksum list",
    Verdict.UNEXPLAINED: "the registry or mirrors responded, but none confirms the locked hash",
    Verdict.UNCHECKED: "a source that could confirm the locked hash was not queried or did not respond",
    Verdict.CONFIRMED: "a source confirms the locked hash; this does not mean that the package is safe",
    Verdict.NEW: "the hash is not locked yet, and can be added automatically",
    Verdict.OFFERED: "a registry or mirror has this hash, but Lockwarden locks it only if you add it yourself",
}
_APPROVED: Final = "a reviewer approved the hash in .lockwarden/approvals.hcl; no source confirms it"
_TERM_WIDTH: Final = 15
_CACHE_SIZE: Final = 1_000
"""Large enough to hold every entry at two widths."""
_BUILTIN_KEYS: Final = (
    ("tab", "Move from pane to pane"),
    ("↑ ↓ j k", "Move in a list or scroll text"),
    ("g G", "Go to the top or bottom of a list (also home and end)"),
    ("ctrl+p", "Open the command palette to run an action or change the theme"),
)


class _Entry(Struct, frozen=True, kw_only=True):
    """A key or glossary term with its description."""

    section: str
    term: str
    text: str
    style: str = "bold $text-accent"
    is_current: bool = False
    """Whether this is a verdict, or a key of the screen below. Only a search shows the other entries."""

    def matches(self, terms: Sequence[str]) -> bool:
        """Return True if the entry contains all of the lower-case terms."""
        haystack = f"{self.section}\n{self.term}\n{self.text}".lower()
        return all(term in haystack for term in terms)


class HelpScreen(GuardedDialog[None]):
    """A scrollable, searchable help dialog."""

    CSS_PATH = "help.tcss"
    AUTO_FOCUS = "#help"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("j", "scroll(1)", "Down", show=False, id="help.down"),
        Binding("k", "scroll(-1)", "Up", show=False, id="help.up"),
        Binding("slash", "search", "Search", id="help.search", tooltip="Search the help"),
        Binding("escape", "back", "Close", id="help.back", tooltip="Clear the search, or go back"),
        Binding("q,question_mark,f1", "close", "Close", id="help.close", tooltip="Go back"),
    ]

    def __init__(self, opener: Screen[Any]) -> None:
        """List the keys as they are bound on `opener`, with that screen's keys first."""
        super().__init__()
        apply_width_class(self)
        self._opener = opener
        self._search_terms: tuple[str, ...] = ()
        self._entries: tuple[_Entry, ...] = ()

    def compose(self) -> ComposeResult:
        """Compose without the search input, which would double the opening time and is mounted on demand."""
        with Vertical(id="help-box"), VerticalScroll(id="help"):
            yield ProseView()

    def on_mount(self) -> None:
        self.query_one("#help-box").border_title = Content("Help")
        self._entries = tuple(self._iter_entries())
        self._show()

    def _show(self) -> None:
        matches = [entry for entry in self._entries if entry.matches(self._search_terms)]
        if not self._search_terms:
            matches = [entry for entry in matches if entry.is_current]
        self.query_one("#help-box").border_subtitle = Content(self._describe_keys(len(matches)))
        for line in self.query(FilterLine):
            line.show(" ".join(self._search_terms), Content(""))
        self.query_one(ProseView).show(lambda width: tuple(_render_entries(matches, width))[1:])

    def _describe_keys(self, match_count: int) -> str:
        if not self._search_terms:
            return "/ to search all keys and terms, esc to close"
        count = f"{match_count} of {len(self._entries)} entries"
        if isinstance(self.focused, Input):
            return f"{count}, enter to keep, esc to show all"
        return f"{count}, esc to show all"

    def _iter_entries(self) -> Iterator[_Entry]:
        yield from self._iter_key_entries()
        for verdict, definition in VERDICT_DEFINITIONS.items():
            indicator = VERDICTS[verdict]
            yield _Entry(
                section="Verdicts",
                term=f"{indicator.glyph} {verdict}",
                text=definition,
                style=indicator.style,
                is_current=True,
            )
        yield _Entry(section="Verdicts", term=f"{APPROVED.glyph} approved", text=_APPROVED, style=APPROVED.style)
        for title, definitions in iter_glossary_sections():
            for term, text in definitions:
                yield _Entry(section=title, term=term, text=text)

    def _iter_key_entries(self) -> Iterator[_Entry]:
        all_bindings = (
            *REVIEW_BINDINGS,
            *SIGNING_KEY_BINDINGS,
            *SOURCES_BINDINGS,
            *MIRROR_BINDINGS,
            *MODULES_BINDINGS,
            *RESOLVING_BINDINGS,
        )
        active = [candidate.binding for candidate in self._opener.active_bindings.values()]
        active_groups = {binding.group for binding in active}
        ungrouped_ids = dict.fromkeys(
            candidate.id for candidate in active if candidate.group is None and candidate.id and candidate.tooltip
        )
        for name in ungrouped_ids:
            binding = next(candidate for candidate in active if candidate.id == name)
            yield _Entry(
                section="On this screen", term=self._format_keys(binding, active), text=binding.tooltip, is_current=True
            )
        first_group = SIGNING_KEYS if SIGNING_KEYS in active_groups else None  # The review's keys also work in its tab.
        for group in sorted(
            (*GROUPS, SIGNING_KEYS, SOURCES, MIRROR, MODULES, RESOLVING),
            key=lambda candidate: (candidate not in active_groups, candidate is not first_group),
        ):
            for binding in all_bindings:
                if binding.group == group and binding.tooltip:
                    yield _Entry(
                        section=group.description,
                        term=self._format_keys(binding, active),
                        text=binding.tooltip,
                        is_current=group in active_groups,
                    )
            extra = _BUILTIN_KEYS if group is GROUPS[0] else ()
            for term, text in extra:
                yield _Entry(section=group.description, term=term, text=text, is_current=True)

    def _format_keys(self, binding: Binding, active: Iterable[Binding]) -> str:
        """Return the keys currently bound to an action, including keymap overrides."""
        matching = [candidate for candidate in active if candidate.id == binding.id]
        labels = dict.fromkeys(
            self.app.get_key_display(candidate)
            for candidate in matching
            if candidate.action.removeprefix("screen.") == binding.action
        )
        return " ".join(
            labels or (self.app.get_key_display(candidate) for candidate in Binding.make_bindings([binding]))
        )

    async def action_search(self) -> None:
        """Open the search input. The app awaits this before handling the next key."""
        if not self.query(FilterLine):
            await self.query_one("#help-box").mount(FilterLine("search for a term, such as mismatch"))
        self.query_one(FilterLine).open()

    @on(Input.Changed, "#filter")
    def _update_search(self, event: Input.Changed) -> None:
        self._search_terms = tuple(event.value.lower().split())
        self._show()
        self.query_one("#help", VerticalScroll).scroll_home(animate=False)

    @on(Input.Submitted, "#filter")
    def _handle_submit(self) -> None:
        self.set_focus(self.query_one("#help"))
        self._show()
        self.query_one(FilterLine).set_shown(shown=bool(self._search_terms))

    def action_scroll(self, step: int) -> None:
        self.query_one("#help", VerticalScroll).scroll_relative(y=step, animate=False)

    def action_back(self) -> None:
        """Clear the search, or close the help if there is none."""
        if self._search_terms or isinstance(self.focused, Input):
            self.query_one(FilterLine).clear()
            self._search_terms = ()
            self._handle_submit()
        else:
            self.action_close()

    def action_close(self) -> None:
        self.dismiss(None)


def _render_entries(entries: Sequence[_Entry], width: int) -> Iterator[Content]:
    if not entries:
        yield Content("")
        yield Content("No matches.")
    section = ""
    for entry in entries:
        if entry.section != section:
            section = entry.section
            yield from render_heading(section, width)
        yield from _wrap_entry(entry, width)


@lru_cache(maxsize=_CACHE_SIZE)
def _wrap_entry(entry: _Entry, width: int) -> tuple[Content, ...]:
    """Wrap an entry. Cached to avoid rewrapping on every keystroke of a search."""
    return tuple(wrap_hanging(Content.styled(_pad_term(entry.term), entry.style), Content(entry.text), width))


def _pad_term(term: str) -> str:
    return f"{term:<{_TERM_WIDTH}}" if len(term) < _TERM_WIDTH else f"{term}  "
