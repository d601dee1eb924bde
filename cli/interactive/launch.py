"""Start the TUI and report unsaved decisions if it exits abnormally."""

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


class ReviewOnScreen(Struct, frozen=True, kw_only=True):
    """Inputs of a TUI session."""

    paths: tuple[Path, ...]
    options: AuditOptions
    runtime: Runtime
    title: str = ""
    """Display name of a single lock file. Defaults to its path."""
    known: LockFile | None = None
    runtime_for: RuntimeFor | None = None
    """Builds the runtime for a new base. If None, the TUI cannot change the base."""
    journal: tuple[JournalLine, ...] = ()
    settings: UserSettings = NO_SETTINGS
    adapted: Adapted | None = None
    """Applied to the setup just before the app starts."""


def run_app(review: ReviewOnScreen) -> int:
    """Run the TUI and return its exit code.

    An exit that the user did not request is an error, and any unsaved decisions are printed.
    """
    with BackgroundQuestion(wanted=not any(theme_said(review.settings))) as query:
        app = app_for(review, query)
    collect_rarely(on_screen=True)
    exit_code: int | None = None
    try:
        exit_code = run_to_end(app.run_async())
    finally:
        if exit_code is None:
            _tell_unfinished(app)
    return int(ExitCode.UNUSABLE_INPUT) if exit_code is None else exit_code


def _tell_unfinished(app: LockwardenApp) -> None:
    from lockwarden.tui.render.crash_report import lost_decisions

    with contextlib.suppress(OSError):  # The terminal may have closed.
        if app.fault:
            complain(f"the TUI exited unexpectedly: {app.fault}", hint="if this is a bug, please report it")
        if lost := tuple(lost_decisions(app.files)):
            complain("these decisions were not saved:")
            for decision in lost:
                complain(decision, prefix="  ")


def app_for(review: ReviewOnScreen, question: BackgroundQuestion | None = None) -> LockwardenApp:
    """Build the app while the terminal responds to the background colour query.

    Raises InputError for an unknown theme or key binding.
    """
    from lockwarden.cli.interactive.review_setup import ReviewRun
    from lockwarden.cli.shared.appearance import look_here
    from lockwarden.core.workspace.files.client_lock_files import read_for_client
    from lockwarden.tui.app import LockwardenApp

    preloaded = {} if review.known is None else {review.known.path: review.known}

    def read_once(path: Path) -> LockFile:
        """Use a preloaded lock file on the first call, and read from disk afterwards."""
        cached = preloaded.pop(str(path), None)
        return cached or read_for_client(path, review.runtime.second_reader, client=review.options.client)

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
