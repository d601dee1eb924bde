"""The dialogs of a commit."""

from collections.abc import Callable, Iterable
from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical, VerticalScroll
from textual.content import Content
from textual.widgets import Button, Input, Label, Static, TextArea

from lockwarden.core.commands.committing.branches import explain_unusable_name
from lockwarden.core.commands.committing.model import CommitChoices, CommitPlan, Message
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.commits.render import has_folded_files, render_preview
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.lifecycle import GuardedDialog
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.widgets.line_input import LineInput
from lockwarden.tui.widgets.paging import scroll_page
from lockwarden.tui.widgets.prose_view import ProseView


class _TextDialog[Result](GuardedDialog[Result]):
    """A text that scrolls, above buttons whose IDs are the names of their actions."""

    CSS_PATH = "screens.tcss"
    AUTO_FOCUS = "#back"
    DEFAULT_CLASSES = "commit-dialog"
    BINDINGS: ClassVar[list[BindingType]] = [
        bind_help("commit", show=False),
        Binding("escape", "back", "Back", id="commit.back", tooltip="Close this dialog"),
        Binding("left,h", "app.focus_previous", "Previous", show=False),
        Binding("right,l", "app.focus_next", "Next", show=False),
        Binding("down,j", "scroll(1)", "Down", show=False),
        Binding("up,k", "scroll(-1)", "Up", show=False),
        Binding("pagedown", "page(1)", "Page down", show=False),
        Binding("pageup", "page(-1)", "Page up", show=False),
    ]

    def _compose_dialog(self, *buttons: Button) -> ComposeResult:
        with Vertical(id="question"):
            with VerticalScroll(can_focus=False):
                yield ProseView()
            yield Horizontal(*buttons, id="answers")

    def _show(self, title: str, render: Callable[[int], Iterable[Content]]) -> None:
        self.query_one("#question").border_title = render_plain(title, "bold")
        self.query_one(ProseView).show(lambda width: tuple(render(width)))

    @on(Button.Pressed)
    async def _handle_button(self, event: Button.Pressed) -> None:
        await self.run_action(event.button.id or "back")

    def action_scroll(self, lines: int) -> None:
        self.query_one(VerticalScroll).scroll_relative(y=lines, animate=False)

    def action_page(self, direction: int) -> None:
        scroll_page(self.query_one(VerticalScroll), direction)

    def action_back(self) -> None:
        self.dismiss(None)


class CommitScreen(_TextDialog[bool]):
    """Returns True if the user confirms the plan. The user's edits go into `choices`, and so outlast the dialog."""

    ANSWERS = frozenset({"confirm", "press"})
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("y", "confirm", "Commit", id="commit.confirm", tooltip="Make these commits with your own Git"),
        Binding("e", "edit", "Edit", id="commit.edit", tooltip="Edit the messages and the name of the new branch"),
        Binding("b", "branch", "Branch", id="commit.branch", tooltip="Commit on a new branch, or on the current one"),
        Binding("f", "unfold", "Files", id="commit.unfold", tooltip="List or fold the lock files"),
    ]

    def __init__(self, plan: CommitPlan, choices: CommitChoices, notice: str = "") -> None:
        super().__init__()
        self._suggested, self._choices, self._notice = plan, choices, notice
        self._is_unfolded = False

    @property
    def plan(self) -> CommitPlan:
        return self._choices.apply(self._suggested)

    def cancel_if_risky(self) -> None:
        self.dismiss(None)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool:  # noqa: ARG002
        if action == "branch":
            return bool(self._suggested.new_branch and self._suggested.branch)
        return action != "unfold" or has_folded_files(self._suggested)

    def compose(self) -> ComposeResult:
        labels = {
            "back": "Back (esc)",
            "confirm": "Commit (y)",
            "edit": "Edit (e)",
            "branch": "",
            "unfold": "Files (f)",
        }
        buttons = (Button(label, id=action) for action, label in labels.items() if self.check_action(action, ()))
        yield from self._compose_dialog(*buttons)

    def on_mount(self) -> None:
        self._draw()

    def _draw(self) -> None:
        plan = self.plan
        count = len(plan.commits) + (plan.rules_branch is not None and not plan.rules_branch.exists)
        title = "Make this commit?" if count <= 1 else f"Make these {format_count(count, 'commit')}?"
        self._show(title, lambda width: render_preview(plan, self._notice, width, is_unfolded=self._is_unfolded))
        for button in self.query("#branch").results(Button):
            button.label = "No new branch (b)" if plan.new_branch else "New branch (b)"
            button.refresh(layout=True)

    def action_confirm(self) -> None:
        self.dismiss(True)

    def action_edit(self) -> None:
        self.app.push_screen(CommitForm(self._suggested, self._choices), lambda _: self._draw())

    def action_branch(self) -> None:
        self._choices.stays_on_branch = not self._choices.stays_on_branch
        self._draw()

    def action_unfold(self) -> None:
        self._is_unfolded = not self._is_unfolded
        self._draw()


class CommitForm(GuardedDialog[None]):
    """Edits the messages and the name of the new branch in `choices`."""

    CSS_PATH = "screens.tcss"
    AUTO_FOCUS = "#subject-0"
    DEFAULT_CLASSES = "commit-dialog"
    IS_FORM = True
    BINDINGS: ClassVar[list[BindingType]] = [
        bind_help("commit_form", show=False),
        Binding("escape", "cancel", "Back", id="commit_form.back", tooltip="Go back without these edits"),
    ]

    def __init__(self, suggested: CommitPlan, choices: CommitChoices) -> None:
        super().__init__()
        self._suggested, self._choices, self._plan = suggested, choices, choices.apply(suggested)

    def compose(self) -> ComposeResult:
        with Vertical(id="question") as dialog:
            dialog.border_title = render_plain("Edit the commit", "bold")
            with VerticalScroll(can_focus=False):
                for number, suggested in enumerate(self._suggested.messages):
                    message = self._choices.messages.get(suggested, suggested)
                    subject = LineInput(message.subject, id=f"subject-{number}", compact=True, select_on_focus=False)
                    body = TextArea(message.body, id=f"body-{number}", compact=True, highlight_cursor_line=False)
                    yield Horizontal(Label("Subject"), subject, classes="line")
                    yield Horizontal(Label("Body"), body, classes="line body")
                if self._plan.new_branch:
                    name = LineInput(self._plan.new_branch, id="name", compact=True, select_on_focus=False)
                    yield Horizontal(Label("Branch"), name, classes="line")
            yield Static(id="problem", markup=False)
            with Horizontal(id="answers"):
                yield Button("Cancel (esc)", id="cancel")
                yield Button("Preview (enter)", id="look")

    def on_mount(self) -> None:
        for field in (*self.query(Input), *self.query(TextArea)):
            field.cursor_blink = False
        self.query_one("#problem").display = False

    @on(Input.Submitted)
    def _finish(self) -> None:
        messages = {}
        for number, suggested in enumerate(self._suggested.messages):
            subject = self.query_one(f"#subject-{number}", Input)
            if not subject.value.strip():
                self._reject(subject, "enter a subject")
                return
            messages[suggested] = Message(
                subject.value.strip(), self.query_one(f"#body-{number}", TextArea).text.strip()
            )
        for field in self.query("#name").results(Input):
            name = field.value.strip()
            if problem := explain_unusable_name(name, self._plan.reserved_names):
                self._reject(field, problem)
                return
            self._choices.branch_names[self._suggested.new_branch] = name
        self._choices.messages.update(messages)
        self.dismiss(None)

    def _reject(self, field: Input, problem: str) -> None:
        line = self.query_one("#problem", Static)
        line.update(render_plain(problem))
        line.display = True
        field.focus()

    @on(Button.Pressed)
    def _handle_button(self, event: Button.Pressed) -> None:
        if event.button.id == "look":
            self._finish()
        else:
            self.action_cancel()

    def action_cancel(self) -> None:
        self.dismiss(None)


class CommitResultScreen(_TextDialog[None]):
    """Says what was done, and offers to copy the commands that follow."""

    ANSWERS = frozenset({"press"})
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("c", "copy", "Copy", id="commit.copy", tooltip="Copy the commands to the clipboard")
    ]

    def __init__(self, title: str, render: Callable[[int], Iterable[Content]], commands: Iterable[str] = ()) -> None:
        super().__init__()
        self._heading, self._render_text = title, render
        self.commands = tuple(filter(None, commands))

    def compose(self) -> ComposeResult:
        copy = [Button("Copy (c)", id="copy")] if self.commands else []
        yield from self._compose_dialog(Button("Back (esc)", id="back"), *copy)

    def on_mount(self) -> None:
        self._show(self._heading, self._render_text)

    def action_copy(self) -> None:
        if self.commands:
            get_review_app(self).launcher.copy(" && ".join(self.commands))
