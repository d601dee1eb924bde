"""Check a branch out once the user has agreed, and open its writable review."""

import asyncio
from functools import partial
from typing import Any, NamedTuple, Self

from textual.screen import Screen

from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.user_git import GitCommandError, UserGit
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen, build_error_dialog
from lockwarden.tui.screens.review_app import ReviewApp, get_review_app
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.branch_queue import BranchQueue, OpenBranch, Switched, SwitchPlan
from lockwarden.tui.state.write_status import BEING_WRITTEN


class SwitchTarget(NamedTuple):
    revision: str
    name: str
    commit: str
    base: str
    is_behind: bool

    @classmethod
    def from_open(cls, opened: OpenBranch) -> Self:
        branch = opened.branch
        return cls(branch.name, branch.name, branch.commit, opened.base.name, branch.is_behind)


def explain_unsaved(app: ReviewApp) -> str:
    """Return why this app must not give way to another one, or an empty string."""
    if app.write_status is not None:
        return BEING_WRITTEN
    if app.files.unwritten:
        return "write or undo your unsaved changes before opening a branch"
    return ""


def offer_switch(screen: Screen[Any], queue: BranchQueue, target: SwitchTarget, *, reason: str = "") -> None:
    """`reason` says why the user is asked, if they have pressed another key."""
    run_in_worker(screen.app, partial(_switch, screen, queue, target, reason), group="switch")


async def _switch(screen: Screen[Any], queue: BranchQueue, target: SwitchTarget, reason: str) -> None:
    host, app = screen.app, get_review_app(screen)
    plan_switch = partial(asyncio.to_thread, queue.access.plan_switch, target.revision, target.commit)
    try:
        await plan_switch()
        if not await host.push_screen_wait(ConfirmScreen(_build_question(target, reason))):
            return
        # The branch or the checkout may have changed while the question was open.
        plan = await plan_switch()
        await app.launcher.run_git(plan.directory, partial(_run_switch, queue, plan))
    except LockwardenError as error:
        host.push_screen(build_error_dialog(f"{reason} Cannot switch to {target.name}".lstrip(), error))
        return
    queue.request = Switched(target.base)
    await host.run_action("app.quit")


def _run_switch(queue: BranchQueue, plan: SwitchPlan, git: UserGit) -> None:
    """Blocks. If a filter fails or the disk is full, Git keeps the files that it has written so far."""
    before = plan.identify_files()
    try:
        git.run(*plan.arguments)
    except GitCommandError as error:
        if plan.identify_files() != before:
            queue.is_half_switched = True
            error.hint = (
                "Git has left files of the branch in your checkout, and they could be hooks. "
                "Run `git status --ignored`, and restore or delete them before you commit"
            )
        raise


def _build_question(target: SwitchTarget, reason: str) -> Confirmation:
    rows = [
        "The branch's files will be in your checkout, where `init`, your editor and your shell can run its code.",
        "The switch itself runs no hook, and overwrites no ignored file.",
        f"You can then edit the branch. Its review has {target.base} as its base.",
    ]
    if target.is_behind:
        rows.append(
            f"The branch is behind {target.base}. The result that you saw is that of their merge, so the review of "
            "the branch's own files can differ."
        )
    return Confirmation(
        title=f"{reason} Switch to {target.name}?".lstrip(),
        rows=tuple((text, "") for text in rows),
        safe="Back",
        risky="Switch",
    )
