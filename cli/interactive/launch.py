"""The app of a review on this process's terminal, from its first question to what is told after its end."""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec import Struct

from lockwarden.cli.shared.output import complain
from lockwarden.cli.shared.process_tuning import collect_rarely
from lockwarden.cli.shared.signals import run_to_end
from lockwarden.cli.shared.terminal_background import BackgroundQuestion
from lockwarden.cli.shared.theme_choice import theme_said
from lockwarden.cli.shared.user_settings import NO_SETTINGS
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.user_settings import UserSettings
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.exit_codes import ExitCode

if TYPE_CHECKING:
    from lockwarden.cli.interactive.review_setup import RuntimeFor
    from lockwarden.core.registry_metadata.journal_lines import JournalLine
    from lockwarden.tui.app import LockwardenApp
    from lockwarden.tui.state.ports import ReviewSetup

Adapted = Callable[["ReviewSetup"], "ReviewSetup"]
"""Changes what the app is given."""


class ReviewOnScreen(Struct, frozen=True, kw_only=True):
    """What a person reviews on the screen, and how."""

    paths: tuple[Path, ...]
    options: AuditOptions
    runtime: Runtime
    title: str = ""
    """What the screen calls the one file; its path if empty."""
    known: LockFile | None = None
    """One of the lock files that was read just now."""
    runtime_for: RuntimeFor | None = None
    """Makes the runtime for a base that is chosen on the screen; without it, no other base can be chosen there."""
    journal: tuple[JournalLine, ...] = ()
    settings: UserSettings = NO_SETTINGS
    adapted: Adapted | None = None
    """Has the last word about what the app is given."""


def run_app(review: ReviewOnScreen) -> int:
    """Run the app on lock files until it is left.

    However it ends before a person has left it, that is no answer, and the decisions that were not written are named.
    """
    with BackgroundQuestion(wanted=not any(theme_said(review.settings))) as question:
        app = app_for(review, question)
    collect_rarely(on_screen=True)
    answer: int | None = None
    try:
        answer = run_to_end(app.run_async())
    finally:
        if answer is None:
            _tell_unfinished(app)
    return int(ExitCode.UNUSABLE_INPUT) if answer is None else answer


def _tell_unfinished(app: LockwardenApp) -> None:
    from lockwarden.tui.render.crash_report import lost_decisions

    with contextlib.suppress(OSError):  # the terminal may be what is gone
        if app.fault:
            complain(f"the review ended early: {app.fault}", hint="if this is a bug, please report it")
        if lost := tuple(lost_decisions(app.files)):
            complain("what was decided is not in the lock file:")
            for each in lost:
                complain(each, prefix="  ")


def app_for(review: ReviewOnScreen, question: BackgroundQuestion | None = None) -> LockwardenApp:
    """The app on lock files; `question` is put to the terminal meanwhile.

    Raises InputError for a theme or a key that there is not.
    """
    from lockwarden.cli.interactive.review_setup import ReviewRun
    from lockwarden.cli.shared.appearance import look_here
    from lockwarden.core.workspace.files.client_lock_files import read_for_client
    from lockwarden.tui.app import LockwardenApp

    just_read = {} if review.known is None else {review.known.path: review.known}

    def read_once(path: Path) -> LockFile:
        """Read a lock file, unless it was read just now; what it is when it is asked for again is read anew."""
        known = just_read.pop(str(path), None)
        return known or read_for_client(path, review.runtime.second_reader, client=review.options.client)

    run = ReviewRun(
        paths=review.paths,
        options=review.options,
        runtime=review.runtime,
        load=read_once,
        look=look_here(review.settings, question or BackgroundQuestion(wanted=False)),
        settings=review.settings,
        title=review.title,
        runtime_for=review.runtime_for,
        journal=review.journal,
    )
    setup = run.setup()
    return LockwardenApp(setup if review.adapted is None else review.adapted(setup))
