"""Take a plan from its preview to its result."""

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Final

from msgspec.structs import replace
from textual.app import App
from textual.widgets import Input

from lockwarden.core.commands.committing.branches import list_pushes
from lockwarden.core.commands.committing.model import CommitChoices, CommitPlan, Progress
from lockwarden.core.commands.committing.running import UnexpectedCommitError, run_plan
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.user_git import UserGit
from lockwarden.tui.commits.render import list_next_steps, render_commands, render_failure, render_pushes
from lockwarden.tui.commits.screens import CommitResultScreen, CommitScreen
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker

CHANGED: Final = "The index, HEAD or a file has changed since the last preview. This is what would be committed now."
INTERRUPTED: Final = "nothing was committed, because you had moved on while the commit was prepared"
_GROUP: Final = "commit"
_REVIEW_SCREEN_DEPTH: Final = 2
"""The review screen is on top of Textual's default screen."""

type Commands = Sequence[Sequence[str]]
type Prepare = Callable[[], Awaitable[tuple[CommitPlan, Commands]]]
"""Returns the plan for the repository as it is now, and the commands that would make its ordinary commits."""


class CommitFlow:
    def __init__(self, host: App[int], app: ReviewApp) -> None:
        self._host, self._app = host, app
        self._choices = CommitChoices()
        self._rules_pushes: dict[str, str] = {}
        """The branches that a failed attempt has made. The attempt that succeeds shows their pushes too."""
        self._is_busy = False

    def start(self, prepare: Prepare) -> None:
        self._continue(prepare, None)

    def _continue(self, prepare: Prepare, confirmed: CommitPlan | None) -> None:
        # No key may cancel Git, and a second one must not open a second preview.
        if not self._is_busy:
            self._is_busy = True
            step = partial(self._take_step, prepare, confirmed)
            run_in_worker(self._host, step, group=_GROUP, exclusive=False)

    async def _take_step(self, prepare: Prepare, confirmed: CommitPlan | None) -> None:
        try:
            plan, commands = await prepare()
            # A preview that waited would open as the user turns to the next action, and take a `y` meant to copy.
            if len(self._host.screen_stack) > _REVIEW_SCREEN_DEPTH or isinstance(self._host.focused, Input):
                self._app.show_message(INTERRUPTED)
            elif plan == confirmed:
                await self._run(plan, commands)
            else:
                self._preview(prepare, plan, commands, "" if confirmed is None else CHANGED)
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Nothing was committed", error))
        finally:
            self._is_busy = False

    def _preview(self, prepare: Prepare, plan: CommitPlan, commands: Commands, notice: str) -> None:
        def on_dismiss(is_confirmed: bool | None) -> None:
            if is_confirmed:
                self._continue(prepare, plan)

        if plan.unread_files and (plan.rules_branch is None or plan.rules_branch.exists):
            self._show_commands(plan, commands)
        else:
            self._host.push_screen(CommitScreen(_drop_hooked_commits(plan), self._choices, notice), on_dismiss)

    def _show_commands(self, plan: CommitPlan, commands: Commands) -> None:
        commands = commands or [["git commit"]]  # The user has staged what the commit takes.
        render = partial(render_commands, plan, commands)
        self._host.push_screen(CommitResultScreen("Commit in a shell", render, map(" ".join, commands)))

    async def _run(self, suggested: CommitPlan, commands: Commands) -> None:
        plan, progress = self._choices.apply(_drop_hooked_commits(suggested)), Progress()
        pushes = self._rules_pushes | list_pushes(plan)

        def run(git: UserGit) -> None:
            run_plan(git, plan, progress)
            # These lines are still in the terminal after the TUI has closed.
            for text, command in list_next_steps(plan, pushes):
                git.announce(f"{text} {command}".strip())

        try:
            await self._app.launcher.run_git(plan.top, run)
        except LockwardenError as error:
            if plan.rules_branch is not None and progress.done:
                self._rules_pushes[plan.rules_branch.name] = pushes[plan.rules_branch.name]
            title = _name_failure(error, progress)
            result = CommitResultScreen(title, partial(render_failure, error, progress))
        else:
            self._choices, self._rules_pushes = CommitChoices(), {}
            result = CommitResultScreen("Committed", partial(render_pushes, plan, progress, pushes), pushes.values())
            if plan.unread_files:
                self._show_commands(plan, commands)
        self._host.push_screen(result)
        if plan.commits:
            self._app.loader.reload()


def _drop_hooked_commits(plan: CommitPlan) -> CommitPlan:
    """Only the branch for the rules is built without hooks."""
    return replace(plan, commits=(), new_branch="") if plan.unread_files else plan


def _name_failure(error: LockwardenError, progress: Progress) -> str:
    if isinstance(error, UnexpectedCommitError):
        return "Check the commit before you push"
    return "Stopped before the end" if progress.done else "Nothing was committed"
