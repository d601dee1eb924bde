"""Preview and apply `lockwarden fix` in the TUI."""

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from lockwarden.core.fix.model import FixedFile, FixResult
from lockwarden.core.fix.summary import describe_fixes, describe_skipped_versions, summarize_fixes
from lockwarden.core.reports.model.diffs import compute_file_diffs
from lockwarden.core.reports.model.findings import iter_file_level_findings
from lockwarden.core.reports.model.grouping import abbreviate_providers
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.review.repair_rules import can_fix
from lockwarden.core.review.review import Review
from lockwarden.core.values import Action, ProblemCode
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.hints import suggests
from lockwarden.tui.file_edits import FileEdit, save_edits
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.ports import Fixes


def explain_fix_disabled(screen: BaseScreen) -> str:
    if screen.lockwarden.setup.fixes is None:
        return "fixing needs live registry data, but this session uses an evidence bundle"
    return "write or undo your unsaved changes before fixing the lock file" if screen.lockwarden.files.unwritten else ""


def has_fix(review: Review) -> bool:
    """Return whether `fix` repairs a kind of problem that the review has."""
    if any(suggests(problem.hint, Action.FIX) for problem in review.context.problems):
        return True
    return any(
        can_fix(provider, provider.problems)
        for provider in review.providers
        if provider.problems or provider.has_failed
    )


def open_fix(screen: BaseScreen, paths: Sequence[Path]) -> None:
    """Compute the fixes in the background, then show them for confirmation."""
    screen.lockwarden.show_message("looking for fixes; this may download packages…")
    run_in_worker(screen.app, partial(_preview, screen, paths), group="fix")


async def _preview(screen: BaseScreen, paths: Sequence[Path]) -> None:
    app = screen.lockwarden
    fixes = app.setup.fixes
    assert fixes is not None  # noqa: S101 - the action is disabled otherwise
    try:
        result = await fixes.preview(paths, app.session.sources, app.session.platforms)
    except LockwardenError as error:
        _show_dialog(screen, "Cannot fix the lock file", ((error.message, error.hint),))
        return
    changed, refusals = [file for file in result.files if file.after is not None], _list_refusals(result)

    async def save() -> None:
        edits = [
            FileEdit(Path(file.result.path), file.before or b"", file.after or b"", partial(_save, fixes, file))
            for file in changed
        ]
        try:
            await asyncio.to_thread(save_edits, edits)
            app.show_message(f"fixed {format_count(len(changed), 'lock file')}")
        except LockwardenError as error:
            _show_dialog(screen, "Cannot write the lock file", ((error.message, error.hint),))
        app.audits.open(paths)

    def on_dismiss(confirmed: bool | None) -> None:
        if confirmed:
            run_in_worker(screen.app, save, group="write")

    if not screen.is_on_top or app.files.unwritten:
        app.show_message("the fix was cancelled because you switched screens or have unsaved changes")
    elif changed:
        screen.app.push_screen(_build_diff_screen(result, refusals), on_dismiss)
    elif refusals:
        _show_dialog(screen, "Cannot fix the lock file", refusals)
    else:
        app.show_message("nothing to fix automatically")


def _save(fixes: Fixes, file: FixedFile, _: bytes) -> None:
    fixes.save(file)


def _list_refusals(result: FixResult) -> tuple[tuple[str, str], ...]:
    """Return each distinct refusal with its roots, and its hint."""
    paths: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    for file in result.run.files:
        for finding in iter_file_level_findings(file):
            if file.unreadable or finding.code in {ProblemCode.FIX_REFUSED, ProblemCode.FIX_INCOMPLETE}:
                paths[finding.message, finding.hint].append(file.path)
    if len(result.run.files) == 1:
        return tuple(paths)
    return tuple((f"{summarize_roots(roots, 3)}: {message}", hint) for (message, hint), roots in paths.items())


def _build_diff_screen(result: FixResult, refusals: Sequence[tuple[str, str]]) -> FileDiffScreen:
    changed = result.changed
    changes = describe_fixes(changed[0])
    names = abbreviate_providers(result.run)
    if len(result.files) > 1:
        changes = summarize_fixes(changed, names)
    skipped = describe_skipped_versions(result.files, names)
    return FileDiffScreen(
        compute_file_diffs((file.result.path, file.before or b"", file.after or b"") for file in changed),
        title=f"Fix {format_count(len(changed), 'lock file')}",
        notes=(*(message for message, _ in refusals), *dict.fromkeys(changes), *skipped),
    )


def _show_dialog(screen: BaseScreen, title: str, rows: tuple[tuple[str, str], ...]) -> None:
    screen.app.push_screen(ConfirmScreen(Confirmation(title=title, rows=rows, safe="Back")))
