"""The screen for choosing sources and platforms and re-running the audit."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar, Final

from textual import events, on
from textual.app import ComposeResult
from textual.binding import BindingType
from textual.containers import Horizontal, Vertical, VerticalScroll
from textual.content import Content
from textual.widgets import Button, Input, Label, OptionList, Static
from textual.widgets.option_list import Option

from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.evidence.source_answers import SourceKind
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.render.hints import on_screen
from lockwarden.tui.render.prose import QUIET, hanging
from lockwarden.tui.render.text import lines, plain, spaced
from lockwarden.tui.screens.base_screen import SpeakingScreen
from lockwarden.tui.screens.bindings import SOURCES_BINDINGS
from lockwarden.tui.screens.choice import Alternative, ChoiceScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.sources.repository_view import RepositoryView
from lockwarden.tui.sources.source_lines import drawn_source, source_lines
from lockwarden.tui.sources.type_ahead import TypingAhead
from lockwarden.tui.state.source_choice import PlatformMode, SourceChoice, known_platforms
from lockwarden.tui.widgets.footer import KeyLine
from lockwarden.tui.widgets.line_input import LineInput, said_lines
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.picker import Picker, VimList

_PLACES: Final = "direct, https://mirror/, oci://registry/{namespace}/{type} or a path"
_MIRRORS: Final = frozenset({SourceKind.NETWORK_MIRROR, SourceKind.FILESYSTEM_MIRROR, SourceKind.OCI_MIRROR})
_ASK: Final = Alternative("r", "Re-run audit")
_DISCARD: Final = Alternative("y", "Discard")
_EVERYWHERE: Final = "plus others needed to check all locked hashes"


class SourcesScreen(SpeakingScreen):
    """Edits a draft that takes effect when the audit is re-run."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = "#sources"
    BINDINGS: ClassVar[list[BindingType]] = list(SOURCES_BINDINGS)

    def __init__(self, choice: SourceChoice, selected: ProviderAddress | None = None) -> None:
        """Each source shows whether it serves the `selected` provider."""
        super().__init__()
        self._choice = self._in_use = choice
        self._selected = selected
        self._typing = TypingAhead(self, self._type)

    def compose(self) -> ComposeResult:
        with VerticalScroll(id="body", can_focus=False):
            with Vertical(id="source-box", classes="box"):
                yield VimList(id="sources", markup=False, compact=True)
                yield RepositoryView(
                    self.lockwarden.setup.list_repositories, self._addresses, self.lockwarden.show_fault
                )
                with Horizontal(classes="line"):
                    yield Label("Add ")
                    yield LineInput(id="new-source", placeholder=_PLACES, compact=True, select_on_focus=False)
                yield Static(id="source-problem", classes="problem", markup=False)
            with Vertical(id="platform-box", classes="box"):
                yield Picker(id="mode", one=True)
                yield Picker(id="ticks", one=False)
                with Horizontal(classes="line", id="other"):
                    yield Label("Other ")
                    yield LineInput(id="new-platform", placeholder="os_arch, such as linux_arm64", compact=True)
                yield Static(id="platform-problem", classes="problem", markup=False)
        with Horizontal(id="answers"):
            yield Button("Re-run audit", id="run")
            yield Button("Back", id="back")
        yield KeyLine()
        yield Notice()

    def _modes(self) -> Iterator[tuple[str, Content, bool]]:
        platform_names = ", ".join(sorted(str(platform) for platform in self._choice.named))
        descriptions = {
            PlatformMode.AUTO: f"{platform_names}, {_EVERYWHERE}",
            PlatformMode.CURRENT: f"{self._choice.current} only",
            PlatformMode.ALL: "every platform of each release",
            PlatformMode.CHOSEN: "the platforms selected below",
        }
        for mode in PlatformMode:
            text = spaced(Content.styled(f"{mode:<8}", "bold"), plain(descriptions[mode]), gap=1)
            yield mode, text, mode is self._choice.mode

    def on_mount(self) -> None:
        for field in self.query(Input):
            field.cursor_blink = False
        self.query_one("#source-box").border_title = Content("Sources")
        self.query_one("#platform-box").border_title = Content("Platforms")
        self.watch(self.app, "session", self._draw_sources, init=False)
        self._draw_platforms()

    def on_resize(self) -> None:
        self._draw_sources()

    def _draw_sources(self) -> None:
        session = self.lockwarden.session
        option_list = self.query_one("#sources", OptionList)
        index = option_list.highlighted
        width = max(20, self.size.width - 6)
        rows = source_lines(self._choice, session.sources, session.review, self._selected)
        name = "" if self._selected is None else f"{self._selected.namespace}/{self._selected.type}"
        option_list.set_options(Option(drawn_source(line, width, name)) for line in rows)
        if option_list.option_count:
            option_list.highlighted = min(index or 0, option_list.option_count - 1)
        self._show_repositories()

    def _addresses(self) -> tuple[ProviderAddress, ...]:
        review = self.lockwarden.session.review
        return () if review is None else tuple(provider.address for provider in review.providers)

    @property
    def _chosen(self) -> SourceSpec | None:
        index = self.query_one("#sources", OptionList).highlighted
        return self._choice.sources[index] if index is not None and index < len(self._choice.sources) else None

    @on(OptionList.OptionHighlighted, "#sources")
    def _show_repositories(self) -> None:
        self.query_one(RepositoryView).show_source(self._chosen)
        self.refresh_bindings()

    @on(OptionList.OptionSelected, "#sources")
    def _ask_again(self) -> None:
        self.query_one(RepositoryView).ask_again()

    def _draw_platforms(self) -> None:
        self.query_one("#mode", Picker).show(self._modes())
        platforms = known_platforms(self.lockwarden.session.review, self._choice)
        options = ((str(platform), plain(str(platform)), platform in self._choice.chosen) for platform in platforms)
        self.query_one("#ticks", Picker).show(options)
        is_manual = self._choice.mode is PlatformMode.CHOSEN
        self.query_one("#ticks").display = is_manual
        self.query_one("#other").display = is_manual

    def _show_problem(self, where: str, message: str, hint: str = "") -> None:
        rows = [*hanging(Content("✗ "), plain(on_screen(message), "$text-error"), max(20, self.size.width - 6))]
        rows += [*hanging(Content("  "), plain(on_screen(hint), QUIET), max(20, self.size.width - 6))] if hint else []
        problem = self.query_one(where, Static)
        problem.update(lines(*rows))
        problem.set_class(bool(message), "-shown")

    @on(Input.Submitted)
    def _typed(self, event: Input.Submitted) -> None:
        if event.input.id == "new-platform":
            self._take_platform(event.input)
        elif event.value.strip():
            self._take_source(event.input)

    def _take_source(self, line: Input) -> bool:
        """Add the entered source. If it is invalid, show an error and return False."""
        try:
            spec = self.lockwarden.setup.parse_source(line.value.strip())
        except InputError as error:
            self._show_problem("#source-problem", error.message, error.hint)
            return False
        is_duplicate = spec in self._choice.sources
        self._choice = self._choice.with_source(spec)
        self._show_problem("#source-problem", "this source is already listed" if is_duplicate else "")
        line.value = "" if not is_duplicate else line.value
        self._draw_sources()
        self.query_one("#sources", OptionList).highlighted = self._choice.sources.index(spec)
        return True

    def _take_platform(self, line: Input) -> bool:
        """Add the entered platform. If it is invalid, show an error and return False."""
        try:
            platform = Platform.parse(line.value.strip())
        except InputError as error:
            self._show_problem("#platform-problem", error.message, error.hint)
            return False
        self._show_problem("#platform-problem", "")
        self._choice = self._choice.with_chosen(self._choice.chosen | {platform})
        self._draw_platforms()
        line.value = ""
        return True

    @on(OptionList.OptionSelected, "#mode")
    def _mode_chosen(self, event: OptionList.OptionSelected) -> None:
        self._choice = self._choice.with_mode(PlatformMode(event.option_id or PlatformMode.AUTO))
        self._draw_platforms()

    @on(OptionList.OptionSelected, "#ticks")
    def _ticked(self, event: OptionList.OptionSelected) -> None:
        self._choice = self._choice.with_chosen(self._choice.chosen ^ {Platform.parse(event.option_id or "")})
        self._draw_platforms()

    @on(Button.Pressed, "#run")
    def action_run(self) -> None:
        """Run the audit with the draft, cancelling any running audit."""
        if self._choice.problem:
            self._show_problem(
                "#source-problem" if not self._choice.sources else "#platform-problem", self._choice.problem
            )
            return
        app = self.lockwarden
        running = app.session.progress.running
        self.dismiss(None)
        app.audits.start(self._choice.sources, self._choice.choice)
        app.say("cancelled the running audit and started a new one" if running else "re-running the audit")

    @property
    def _changed(self) -> bool:
        """Whether the draft differs from the last audit's sources and platforms."""
        applied, draft = self._in_use, self._choice
        has_input = any(field.value.strip() for field in self.query(Input))
        return has_input or (draft.sources, draft.choice) != (applied.sources, applied.choice)

    @on(Button.Pressed, "#back")
    def action_close(self) -> None:
        """Leave the focused input, or close the screen after prompting about unapplied changes."""
        if isinstance(self.focused, Input):
            self.query_one("#sources", OptionList).focus()
        elif self._changed:
            text = "You changed sources or platforms but have not re-run the audit."
            self.app.push_screen(
                ChoiceScreen("Apply your changes?", text, (_ASK, _DISCARD), stay="Keep editing"), self._left
            )
        else:
            self.dismiss(None)

    def _left(self, key: str | None) -> None:
        if key == _DISCARD.key:
            self.dismiss(None)
        elif key == _ASK.key:
            self._ask_with_what_is_typed()

    def _ask_with_what_is_typed(self) -> None:
        """Add any pending input and run the audit. Stay on the screen if an input is invalid."""
        source, platform = self.query_one("#new-source", Input), self.query_one("#new-platform", Input)
        if source.value.strip() and not self._take_source(source):
            source.focus()
        elif platform.value.strip() and not self._take_platform(platform):
            platform.focus()
        else:
            self.action_run()

    def on_paste(self, event: events.Paste) -> None:
        """Paste into the source input, even if it is not focused."""
        lines = said_lines(event.text)
        self._type("".join(lines[:1]))
        if len(lines) > 1:
            self.say(LineInput.LinesLeftOut(len(lines)).told)

    def takes(self, event: events.Key) -> bool:
        """Redirect typing from the source list to the source input."""
        in_list = self.focused is not None and self.focused.id == "sources"
        return self._typing.takes(event, self.lockwarden.reaction if in_list else None) or super().takes(event)

    def _type(self, text: str) -> None:
        field = self.query_one("#new-source", Input)
        self.set_focus(field)
        field.value += text
        field.cursor_position = len(field.value)

    def why_not(self, action: str) -> str:
        """Disable the trust action unless a mirror is selected."""
        source = self._chosen if action == "trust" and self.is_mounted else None
        mirror = source is not None and source.kind in _MIRRORS
        return "" if action != "trust" or mirror else "select a mirror first; only mirrors can be marked as trusted"

    def action_trust(self) -> None:
        """Trust the selected mirror in the policy."""
        if (source := self._chosen) is not None:
            self.lockwarden.standards.trust_mirror(source)

    def action_add(self) -> None:
        """Focus the source input."""
        self.set_focus(self.query_one("#new-source"))

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_remove(self) -> None:
        if (source := self._chosen) is not None:
            self._choice = self._choice.without_source(source)
            self._draw_sources()
