"""The key that commits a change once it is ready."""

from __future__ import annotations

import asyncio
from functools import cached_property
from typing import TYPE_CHECKING, Final

from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.state.commit_offer import HALF_SWITCHED, NO_SESSION, CommitOffer, decide_offer
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.write_status import BEING_WRITTEN

if TYPE_CHECKING:  # Most of the code is imported when the user presses the key.
    from lockwarden.core.commands.committing.model import CommitPlan, CommitRequest
    from lockwarden.tui.commits.flow import Commands, CommitFlow

_WAIT_SECONDS: Final = 0.05
_MAX_ATTEMPTS: Final = 3


class Committer:
    def __init__(self, screen: BaseScreen) -> None:
        self._screen = screen
        self._latest: tuple[tuple[object, ...], CommitOffer] | None = None

    @cached_property
    def flow(self) -> CommitFlow:
        from lockwarden.tui.commits.flow import CommitFlow

        return CommitFlow(self._screen.app, self._screen.lockwarden)

    def find_offer(self, files: Files) -> CommitOffer:
        app = self._screen.lockwarden
        if app.setup.is_read_only or app.setup.programs is None:
            return CommitOffer(refusal=NO_SESSION)
        if app.setup.branches is not None and app.setup.branches.is_half_switched:
            return CommitOffer(refusal=HALF_SWITCHED)
        # Textual asks about every binding several times per key press.
        overview = app.overviews.build(files)
        inputs = (overview, files.freshness, files.progress.running)
        if self._latest is None or self._latest[0] != inputs:
            self._latest = inputs, decide_offer(files, overview)
        return self._latest[1]

    def explain_disabled(self, files: Files) -> str:
        return BEING_WRITTEN if self._screen.lockwarden.write_status is not None else self.find_offer(files).refusal

    def start(self) -> None:
        self.flow.start(self._prepare)

    async def _prepare(self) -> tuple[CommitPlan, Commands]:
        """Return a plan for exactly the files that the review has passed. Raises LockwardenError."""
        from lockwarden.core.commands.commit_preview.commit_steps import list_git_commands

        app = self._screen.lockwarden
        for _ in range(_MAX_ATTEMPTS):
            await app.loader.poll(may_ask=False)
            while (offer := self.find_offer(app.files)).is_undecided:  # noqa: ASYNC110 - several workers end the check
                await asyncio.sleep(_WAIT_SECONDS)
            if offer.request is None:
                raise LockwardenError("the change is no longer ready to commit", hint=expand_keys(offer.refusal))
            reviewed = app.files
            plan = await asyncio.to_thread(self._plan, offer.request)

            # The plan must not have read an edit that the review has not seen.
            await app.loader.poll(may_ask=False)
            if app.files.sessions is reviewed.sessions and self.find_offer(app.files).request is not None:
                return plan, list_git_commands(offer.request.commit, needs_rules_first=offer.request.needs_rules_first)
        raise LockwardenError("the files keep changing on disk", hint="wait until the other program has finished")

    def _plan(self, request: CommitRequest) -> CommitPlan:
        """Blocks."""
        from lockwarden.core.commands.committing.planning import plan_commits

        setup = self._screen.lockwarden.setup
        assert setup.programs is not None  # noqa: S101 - there is no offer without them
        with setup.programs.open_git(request.work.top) as git:
            return plan_commits(request, git.guarded_environ, setup.second_reader)
