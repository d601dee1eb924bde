"""`lockwarden [PATH]...`: open the TUI, or print a report if there is no terminal."""

from __future__ import annotations

import os
from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from lockwarden.cli.interactive.launch import ReviewOnScreen, run_app
from lockwarden.cli.shared.evidence import with_evidence
from lockwarden.cli.shared.output import complain, complain_of, on_terminal, tell_left_out
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.user_settings import options_with, settings_here
from lockwarden.core.audit.options import AuditOptions, GivenOptions
from lockwarden.core.audit.process_runtime import finder_for, guarded_runtime
from lockwarden.core.lockfile.summaries import IN_CONFLICT
from lockwarden.core.review.changes.removal_rules import OBJECTING_CODES
from lockwarden.core.review.exit_codes import ExitCode, code_for, code_of_finding, worst
from lockwarden.core.values.terminals import Signs
from lockwarden.core.workspace.context_finder import StandardsFinder
from lockwarden.core.workspace.files.lock_file_reading import file_of
from lockwarden.core.workspace.lock_files import Loaded, held, load, load_displaced, search

if TYPE_CHECKING:
    from lockwarden.core.audit.evidence_replay import OpenedEvidence
    from lockwarden.core.registry_metadata.journal_lines import JournalLine
    from lockwarden.core.workspace.removed_lock_files import BaseFiles
    from lockwarden.tui.state.ports import ReviewSetup


_IN_CONFLICT: Final = frozenset(summary.code for summary in IN_CONFLICT)


def review(
    paths: Sequence[str],
    given: GivenOptions,
    *,
    recursive: bool = False,
    journals: tuple[str, ...] = (),
    read_only: bool = False,
    in_browser: bool = False,
) -> int:
    """Review the lock files and return the exit code. `in_browser` is set by `lockwarden serve`."""
    if not on_terminal() and not in_browser:
        from lockwarden.cli.commands.check import check

        code = check(tuple(paths), given, form="text", verbose=bool(journals), recursive=recursive, journals=journals)
        complain(
            "no terminal detected, so a report was printed instead", hint="use `lockwarden check` in scripts", prefix=""
        )
        return code
    settings = settings_here(paths, recursive=recursive, insecure_http=given.insecure_http)
    options = options_with(settings, given)
    runtime = process_runtime(options, paths, recursive=recursive)
    evidence, options, runtime = with_evidence(given, options, runtime)
    finder = finder_for(options, runtime)
    journal = _journaled(journals)
    targets = tuple(paths) or (".",)
    base_files = _base_files(finder, options.base)
    discovered = search(targets, finder, base_files, recursive=recursive)
    tell_left_out(discovered.left_out)
    hidden = {file.path for file in discovered.displaced if not file.how.readable}
    visible = tuple(name for name in discovered.order if name not in hidden)
    readable, unreadable = _read(visible, finder, options, evidence, all_held=bool(discovered.displaced))
    removed = (
        {}
        if base_files is None
        else load_displaced(discovered.displaced, base_files, readable, runtime.second_reader, client=options.client)
    )
    in_conflict = any(problem.code in _IN_CONFLICT for file in unreadable for problem in file.problems)
    if not readable and not in_conflict:
        complain_of(unreadable)
        return int(worst((_tell_displaced(removed.values()), code_for(unusable=bool(unreadable)))))
    # An evidence bundle only covers the base it was created with.
    runtime_factory = None if evidence is not None else partial(guarded_runtime, paths=targets, recursive=recursive)
    code = run_app(
        ReviewOnScreen(
            paths=_each_once(visible),
            options=options,
            runtime=runtime,
            known=readable[0].lock_file if readable else None,
            runtime_for=runtime_factory,
            journal=journal,
            settings=settings,
            adapted=partial(_adapted, read_only=read_only, in_browser=in_browser),
        )
    )
    return int(worst((ExitCode(code), _tell_displaced(removed.values())))) if code in set(ExitCode) else code


def _journaled(journals: tuple[str, ...]) -> tuple[JournalLine, ...]:
    if not journals:
        return ()
    from lockwarden.cli.commands.check import journaled

    return journaled(journals)


def _base_files(finder: StandardsFinder, base: str) -> BaseFiles | None:
    if not base:
        return None
    from lockwarden.core.workspace.removed_lock_files import BaseFiles

    return BaseFiles(finder, base)


def _read(
    paths: Sequence[str],
    finder: StandardsFinder,
    options: AuditOptions,
    evidence: OpenedEvidence | None,
    *,
    all_held: bool,
) -> tuple[list[Loaded], list[Loaded]]:
    """Return readable and unreadable lock files before the TUI starts.

    The review context is loaded for the first readable file (or all of them), so that errors in it surface early.
    """
    readable: list[Loaded] = []
    unreadable: list[Loaded] = []
    for path in paths:
        loaded = load(path, finder.second_reader, client=options.client)
        if evidence is not None and loaded.lock_file is not None:
            evidence.hold([loaded.lock_file])
        if loaded.lock_file is None:
            unreadable.append(loaded)
        elif not readable or all_held:
            with_context = held(loaded, finder, base=options.base)
            (readable if with_context.lock_file is not None else unreadable).append(with_context)
    return readable, unreadable


def _tell_displaced(lost: Iterable[Loaded]) -> ExitCode:
    """Print findings for removed or hidden lock files, which the TUI cannot show. Return their exit code."""
    codes = []
    for file in lost:
        for problem in file.standards.problems:
            if problem.code in OBJECTING_CODES:
                complain(problem.message, hint=problem.hint, prefix=f"{file.path}: {problem.severity}: ")
                codes.append(code_of_finding(problem.severity))
    return worst(codes)


def _each_once(paths: Sequence[str]) -> tuple[Path, ...]:
    """Resolve paths to lock files and drop duplicates, including symlinks to the same file."""
    by_real_path: dict[str, Path] = {}
    for path in map(Path, paths):
        try:
            file = file_of(path)
            real_path = os.path.realpath(file)
        except (OSError, ValueError):  # Reported later, when the file is read.
            file, real_path = path, str(path)
        by_real_path.setdefault(real_path, file)
    return tuple(by_real_path.values())


def _adapted(setup: ReviewSetup, *, read_only: bool, in_browser: bool) -> ReviewSetup:
    """Disable external programs in a browser session, and writes in a read-only session."""
    from lockwarden.cli.interactive import read_only as restrictions

    if in_browser:
        setup = replace(setup, programs=None, look=replace(setup.look, signs=Signs.UNICODE))
    return restrictions.read_only(setup) if read_only else setup
