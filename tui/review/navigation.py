"""Open secondary screens from the review or the file list.

Screens are imported on first use to keep startup fast.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Final

from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.tui.screens.base_screen import SpeakingScreen
from lockwarden.tui.state.review_state import ReviewState

_NO_MODULES: Final = "no configuration is available to read modules from"


def why_no_modules(screen: SpeakingScreen) -> str:
    """Return why the modules screen is unavailable, or an empty string."""
    return _NO_MODULES if screen.lockwarden.setup.modules is None else ""


def open_modules(screen: SpeakingScreen) -> None:
    """Show the module calls in the selected lock file's directory."""
    from lockwarden.tui.modules.screen import ModulesScreen

    screen.lockwarden.module_work.open()
    screen.app.push_screen(ModulesScreen())


def open_conflict(screen: SpeakingScreen) -> None:
    """Show the merge conflict in the selected lock file."""
    from lockwarden.tui.conflicts.screen import ResolvingScreen

    screen.lockwarden.resolving_work.open()
    screen.app.push_screen(ResolvingScreen())


def open_sources(screen: SpeakingScreen, provider: ProviderAddress | None = None) -> None:
    """Open the sources screen, showing which sources serve `provider`."""
    from lockwarden.tui.sources.screen import SourcesScreen
    from lockwarden.tui.state.source_choice import SourceChoice

    session, setup = screen.lockwarden.session, screen.lockwarden.setup
    draft = SourceChoice.of(session.sources, session.platforms, setup.current_platform)
    screen.app.push_screen(SourcesScreen(draft, provider))


def open_coverage(screen: SpeakingScreen, state: ReviewState) -> None:
    """Show platform coverage, starting with the selected provider."""
    from lockwarden.tui.review.coverage_screen import CoverageScreen

    first = () if state.provider is None else (state.provider,)
    screen.app.push_screen(CoverageScreen(tuple(dict.fromkeys((*first, *state.order)))))


def open_bases(screen: SpeakingScreen, lock_file: LockFile) -> None:
    """Prompt for a base revision and apply it if it changed."""
    from lockwarden.tui.screens.base_picker import BasesScreen

    app = screen.lockwarden

    def on_dismiss(base: str | None) -> None:
        if base is not None and base != app.session.base:
            app.standards.compare_with(base)

    screen.app.push_screen(BasesScreen(lock_file, app.session.base), on_dismiss)


def open_export(screen: SpeakingScreen, what: str, paths: Callable[[], Iterable[Path]]) -> None:
    """Prompt for a file name and export the reviews of `paths`. `subject` appears in the dialog title."""
    from lockwarden.tui.screens.export import ExportScreen

    def on_dismiss(name: str | None) -> None:
        if name:
            screen.lockwarden.outside.export(Path(name), paths())

    screen.app.push_screen(ExportScreen(what), on_dismiss)
