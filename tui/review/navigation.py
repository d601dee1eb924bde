"""Open secondary screens from the review or the file list.

Screens are imported on first use to keep startup fast.
"""

from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Final

from lockwarden.core.audit.added_sources import add_origin
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.values import ProviderAddress
from lockwarden.tui.render.checked_sources import is_proxy_only
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.state.files import iter_reviews

_NO_MODULES: Final = "cannot list modules: the TUI was started without a Terraform configuration"


def explain_fetch_disabled(screen: BaseScreen) -> str:
    if screen.lockwarden.setup.fetch_modules is None:
        return "this session does not use the network or the configuration, so it cannot download modules"
    return ""


def explain_modules_disabled(screen: BaseScreen) -> str:
    """Return why the modules screen is unavailable, or an empty string."""
    return _NO_MODULES if screen.lockwarden.setup.modules is None else ""


def open_modules(screen: BaseScreen) -> None:
    """Show the module calls in the selected lock file's directory."""
    from lockwarden.tui.modules.screen import ModulesScreen

    screen.lockwarden.modules_controller.open()
    screen.app.push_screen(ModulesScreen())


def open_conflict(screen: BaseScreen) -> None:
    """Show the merge conflict in the selected lock file."""
    from lockwarden.tui.conflicts.screen import ConflictScreen

    screen.lockwarden.conflict_controller.open()
    screen.app.push_screen(ConflictScreen())


def open_sources(screen: BaseScreen, provider: ProviderAddress | None = None) -> None:
    """Open the sources screen, showing which sources serve `provider`."""
    from lockwarden.tui.sources.screen import SourcesScreen
    from lockwarden.tui.state.source_choice import SourceChoice

    session, setup = screen.lockwarden.session, screen.lockwarden.setup
    draft = SourceChoice.from_current(session.sources, session.platforms, setup.current_platform)
    screen.app.push_screen(SourcesScreen(draft, provider))


def open_coverage(screen: BaseScreen, entries: Sequence[tuple[tuple[Path, ...], ProviderAddress]]) -> None:
    """Show the platform coverage of each provider in its lock files."""
    from lockwarden.tui.review.coverage_screen import CoverageScreen

    screen.app.push_screen(CoverageScreen(entries))


def open_bases(screen: BaseScreen, lock_file: LockFile, *, all_files: bool = False) -> None:
    """Prompt for a base revision and apply it if it changed."""
    from lockwarden.tui.screens.base_picker import BasePickerScreen

    app = screen.lockwarden

    def on_dismiss(base: str | None) -> None:
        if base is not None and base != app.session.base:
            app.policy_controller.compare_with(base, all_files=all_files)

    screen.app.push_screen(BasePickerScreen(lock_file, app.session.base), on_dismiss)


def open_export(screen: BaseScreen, subject: str, paths: Callable[[], Iterable[Path]]) -> None:
    """Prompt for a file name and export the reviews of `paths`. `subject` appears in the dialog title."""
    from lockwarden.tui.screens.export import ExportScreen

    def on_dismiss(name: str | None) -> None:
        if name:
            screen.lockwarden.launcher.export(Path(name), paths())

    screen.app.push_screen(ExportScreen(subject), on_dismiss)


def audit_with_origin(screen: BaseScreen) -> None:
    """Add the origin registry to the sources and run the audit again."""
    app = screen.lockwarden
    sources = add_origin(app.session.sources)
    is_proxied = any(is_proxy_only(review) for review in iter_reviews(app.files))
    if len(sources) == len(app.session.sources) and not is_proxied:
        app.show_message("the audit already checks the origin registry")
    else:
        app.audits.start(sources)
        app.show_message("re-running the audit with the origin registry included")
