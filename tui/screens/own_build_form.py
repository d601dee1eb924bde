"""The approval dialogs' optional field for the archives that the user's pipeline has built."""

import asyncio
from collections.abc import Callable, Collection, Iterator
from datetime import date
from threading import Event
from typing import Final

from textual import on, work
from textual.app import ComposeResult
from textual.containers import Horizontal
from textual.content import Content
from textual.widgets import Input, Label

from lockwarden.core.review.mirrors.own_archives import BuildMatch, BuildName, OwnBuilds
from lockwarden.core.system.typed_paths import split_typed_paths
from lockwarden.core.values import Severity
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.prose import render_message
from lockwarden.tui.render.styles import SEVERITIES, WAITING
from lockwarden.tui.screens.approval import ApprovalForm, ApprovalScreen
from lockwarden.tui.widgets.line_input import TYPING_PAUSE_SECONDS, LineInput

MARKS: Final = {
    BuildMatch.DIFFERENT: ("✗", "different from your build", "$text-error"),
    BuildMatch.NOT_COMPARED: ("?", "not compared", "$text-warning"),
    BuildMatch.SAME: ("✓", "same as your build", "$text-success"),
}


class OwnBuildScreen(ApprovalScreen):
    """Hashes the named archives off the event loop. A subclass compares them with what it approves."""

    CSS_PATH = "approval.tcss"

    def __init__(
        self,
        render_body: Callable[[int], Iterator[Content]],
        *,
        today: date,
        get_identity: Callable[[], str],
        title: str,
        form: ApprovalForm,
    ) -> None:
        super().__init__(render_body, today=today, get_identity=get_identity, title=title, form=form)
        self._builds: OwnBuilds | LockwardenError | None = None
        """The result for the text in `form.own_build`. None while that is empty or being hashed."""
        self._awaits_builds = False
        """Whether the user has pressed enter before the result was there."""

    def list_wanted_builds(self) -> Collection[BuildName]:
        raise NotImplementedError

    def is_all_same(self, builds: OwnBuilds) -> bool:
        raise NotImplementedError

    def explain_refusal(self, builds: OwnBuilds) -> str:
        """Return why the comparison allows no approval, or an empty string."""
        raise NotImplementedError

    def render_marks(self, builds: OwnBuilds, width: int) -> Iterator[Content]:
        raise NotImplementedError

    def compose_options(self) -> ComposeResult:
        with Horizontal(classes="line"):
            yield Label("Your build")
            hint = "optional: your pipeline's zip files, or their directory"
            yield LineInput(self._form.own_build, id="own-build", placeholder=hint, compact=True)

    @on(Input.Changed, "#own-build")
    def _start_comparison(self, event: Input.Changed) -> None:
        self._form.own_build, self._builds, self._awaits_builds = event.value, None, False
        self.query_one("#problem").display = False
        self.redraw()
        self._compare_builds()

    @work(group="own builds", exclusive=True)
    async def _compare_builds(self) -> None:
        from lockwarden.core.commands.mirrors.own_archives import hash_own_archives

        text, cancelled = self._form.own_build, Event()
        if not text.strip():
            return
        await asyncio.sleep(TYPING_PAUSE_SECONDS)
        wanted = self.list_wanted_builds()
        try:
            builds = await asyncio.to_thread(
                lambda: hash_own_archives(split_typed_paths(text), wanted, cancelled.is_set)
            )
        except LockwardenError as error:
            self._builds = error
        else:
            self._builds = builds
            # Any other result is news, which the user must see before going on.
            if self._awaits_builds and self.is_all_same(builds):
                self._finish()
        finally:
            cancelled.set()
        self.redraw()

    def confirm_options(self) -> bool:
        text = self.query_one("#own-build", Input).value
        # The message about the last typed character may still be queued.
        is_current = text == self._form.own_build
        if not text.strip() and is_current:
            return True
        if self._builds is None or not is_current:
            self._awaits_builds = True
        elif isinstance(self._builds, LockwardenError):
            self._show_error(self._builds.hint, "#own-build")
        elif refusal := self.explain_refusal(self._builds):
            self._show_error(refusal, "#own-build")
        else:
            return True
        return False

    def render_comparison(self, width: int) -> Iterator[Content]:
        if isinstance(self._builds, LockwardenError):
            yield from render_message(SEVERITIES[Severity.ERROR], self._builds.message, width)
        elif self._builds is not None:
            yield from self.render_marks(self._builds, width)
        elif self._form.own_build.strip():
            yield from render_message(WAITING, "comparing the packages with your build", width)
