"""`lockwarden [PATH]...`: open the TUI, or print a report if there is no terminal."""

from __future__ import annotations

import os
from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from lockwarden.cli.interactive.launch import LaunchOptions, run_app
from lockwarden.cli.shared.evidence import apply_evidence
from lockwarden.cli.shared.output import is_interactive, print_diagnostic, print_load_errors, print_skipped_paths
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_settings, merge_options
from lockwarden.core.audit.options import AuditOptions, RawOptions
from lockwarden.core.audit.process_runtime import build_guarded_runtime, create_checking_loader
from lockwarden.core.lockfile.summaries import IN_CONFLICT
from lockwarden.core.review.changes.removal_rules import BLOCKING_REMOVAL_CODES
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, get_severity_exit_code, select_exit_code
from lockwarden.core.values.terminals import GlyphSet
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.lock_file_reading import locate_lock_file
from lockwarden.core.workspace.lock_files import (
    LoadedLockFile,
    attach_context,
    has_only_nested_lock_files,
    load_lock_file,
    load_removed_lock_files,
    search_lock_files,
)

if TYPE_CHECKING:
    from lockwarden.core.audit.evidence_replay import OpenedEvidence
    from lockwarden.core.registry_metadata.journal_lines import JournalLine
    from lockwarden.core.workspace.removed_lock_files import BaseFiles
    from lockwarden.tui.state.ports import ReviewSetup


_IN_CONFLICT: Final = frozenset(summary.code for summary in IN_CONFLICT)


def run_review(
    paths: Sequence[str],
    raw_options: RawOptions,
    *,
    recursive: bool = False,
    journals: tuple[str, ...] = (),
    read_only: bool = False,
    in_browser: bool = False,
) -> int:
    """Review the lock files and return the exit code. `in_browser` is set by `lockwarden serve`."""
    recursive = recursive or has_only_nested_lock_files(paths)
    if not is_interactive() and not in_browser:
        from lockwarden.cli.commands.check import run_check_command

        code = run_check_command(
            tuple(paths),
            raw_options,
            output_format="text",
            verbose=bool(journals),
            recursive=recursive,
            journals=journals,
        )
        print_diagnostic(
            "no terminal detected, so a report was printed instead of opening the TUI",
            hint="use `lockwarden check` in scripts",
            prefix="",
        )
        return code
    settings = load_settings(paths, recursive=recursive, insecure_http=raw_options.insecure_http)
    options = merge_options(settings, raw_options)
    runtime = build_command_runtime(options, paths, recursive=recursive)
    evidence, options, runtime = apply_evidence(raw_options, options, runtime)
    finder = create_checking_loader(options, runtime)
    journal = _load_journals(journals)
    targets = tuple(paths) or (".",)
    base_files = _open_base_files(finder, options.base)
    discovered = search_lock_files(targets, finder, base_files, recursive=recursive)
    print_skipped_paths(discovered.skipped)
    hidden = {file.path for file in discovered.removed if not file.kind.readable}
    visible = tuple(name for name in discovered.order if name not in hidden)
    readable, unreadable = _preload(visible, finder, options, evidence, load_all_contexts=bool(discovered.removed))
    removed = (
        {}
        if base_files is None
        else load_removed_lock_files(
            discovered.removed, base_files, readable, runtime.second_reader, client=options.client
        )
    )
    in_conflict = any(problem.code in _IN_CONFLICT for file in unreadable for problem in file.problems)
    if not readable and not in_conflict:
        print_load_errors(unreadable, options.repeated)
        return int(
            combine_exit_codes((_report_removed_files(removed.values()), select_exit_code(unusable=bool(unreadable))))
        )
    # An evidence bundle only covers the base it was created with.
    runtime_factory = (
        None if evidence is not None else partial(build_guarded_runtime, paths=targets, recursive=recursive)
    )
    code = run_app(
        LaunchOptions(
            paths=_deduplicate(visible),
            options=options,
            runtime=runtime,
            preloaded=readable[0].lock_file if readable else None,
            runtime_for=runtime_factory,
            journal=journal,
            settings=settings,
            adapt_setup=partial(_restrict_setup, read_only=read_only, in_browser=in_browser),
        )
    )
    if code not in set(ExitCode):
        return code
    codes = [ExitCode(code), _report_removed_files(removed.values())]
    if recursive:
        codes.append(_report_unlocked_roots(targets, discovered.order, finder, options.base))
    return int(combine_exit_codes(codes))


def _report_unlocked_roots(
    paths: Sequence[str], lock_files: Sequence[str], finder: ContextFinder, base: str
) -> ExitCode:
    """Print the roots without a lock file, which the TUI cannot show. Return their exit code."""
    from lockwarden.core.reports.model.grouping import truncate_paths
    from lockwarden.core.workspace.unlocked_roots import check_unlocked_roots

    roots = check_unlocked_roots(paths, lock_files, finder, base=base)
    for problem in dict.fromkeys(problem for root in roots for problem in root.problems):
        names = ", ".join(truncate_paths([str(Path(root.path).parent) for root in roots if problem in root.problems]))
        print_diagnostic(f"{names}: {problem.message}", hint=problem.hint, prefix=f"{problem.severity}: ")
    return combine_exit_codes(root.exit_code for root in roots)


def _load_journals(journals: tuple[str, ...]) -> tuple[JournalLine, ...]:
    if not journals:
        return ()
    from lockwarden.cli.commands.check import load_journal_files

    return load_journal_files(journals)


def _open_base_files(finder: ContextFinder, base: str) -> BaseFiles | None:
    if not base:
        return None
    from lockwarden.core.workspace.removed_lock_files import BaseFiles

    return BaseFiles(finder, base)


def _preload(
    paths: Sequence[str],
    finder: ContextFinder,
    options: AuditOptions,
    evidence: OpenedEvidence | None,
    *,
    load_all_contexts: bool,
) -> tuple[list[LoadedLockFile], list[LoadedLockFile]]:
    """Return readable and unreadable lock files before the TUI starts.

    The review context is loaded for the first readable file (or all of them), so that errors in it surface early.
    """
    readable: list[LoadedLockFile] = []
    unreadable: list[LoadedLockFile] = []
    for path in paths:
        loaded = load_lock_file(path, finder.second_reader, client=options.client)
        if evidence is not None and loaded.lock_file is not None:
            evidence.check_lock_files([loaded.lock_file])
        if loaded.lock_file is None:
            unreadable.append(loaded)
        elif not readable or load_all_contexts:
            with_context = attach_context(loaded, finder, base=options.base)
            (readable if with_context.lock_file is not None else unreadable).append(with_context)
        if readable and evidence is None and not load_all_contexts:
            break  # The TUI reads the others while it is already on the screen.
    return readable, unreadable


def _report_removed_files(removed: Iterable[LoadedLockFile]) -> ExitCode:
    """Print findings for removed or hidden lock files, which the TUI cannot show. Return their exit code."""
    codes = []
    for file in removed:
        for problem in file.context.problems:
            if problem.code in BLOCKING_REMOVAL_CODES:
                print_diagnostic(problem.message, hint=problem.hint, prefix=f"{file.path}: {problem.severity}: ")
                codes.append(get_severity_exit_code(problem.severity))
    return combine_exit_codes(codes)


def _deduplicate(paths: Sequence[str]) -> tuple[Path, ...]:
    """Resolve paths to lock files and drop duplicates, including symlinks to the same file."""
    by_real_path: dict[str, Path] = {}
    for path in map(Path, paths):
        try:
            file = locate_lock_file(path)
            real_path = os.path.realpath(file)
        except (OSError, ValueError):  # Reported later, when the file is read.
            file, real_path = path, str(path)
        by_real_path.setdefault(real_path, file)
    return tuple(by_real_path.values())


def _restrict_setup(setup: ReviewSetup, *, read_only: bool, in_browser: bool) -> ReviewSetup:
    """Disable external programs in a browser session, and writes in a read-only session."""
    from lockwarden.cli.interactive import read_only as restrictions

    if in_browser:
        setup = replace(setup, programs=None, appearance=replace(setup.appearance, glyphs=GlyphSet.UNICODE))
    return restrictions.make_read_only(setup) if read_only else setup
