"""`lockwarden check`: run a non-interactive audit."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final

from lockwarden.cli.shared.audits import run_watched
from lockwarden.cli.shared.evidence import with_evidence
from lockwarden.cli.shared.options import REPORTS
from lockwarden.cli.shared.output import complain_of, out, show, tell_left_out
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.report_files import report_file, warn_truncated
from lockwarden.cli.shared.signals import run_to_end
from lockwarden.cli.shared.user_settings import options_here
from lockwarden.core import __version__
from lockwarden.core.audit.options import AuditOptions, GivenOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.commands.check import run_check
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.report import shown, text_report
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.lock_files import LoadedFiles

if TYPE_CHECKING:
    from lockwarden.core.registry_metadata.journal_lines import JournalLine
    from lockwarden.core.review.rereleases.model import Rerelease
    from lockwarden.core.review.review import Review
    from lockwarden.core.values.versions import Version

MODULE: Final = "module."
"""Prefix of an `--explain` argument that names a module call."""


def check(
    paths: tuple[str, ...],
    given: GivenOptions,
    *,
    form: str,
    verbose: bool,
    quiet: bool = False,
    reports: tuple[str, ...] = (),
    explain: str | None = None,
    recursive: bool = False,
    with_modules: bool = False,
    journals: tuple[str, ...] = (),
) -> int:
    """Audit the lock files, print the report and return the exit code.

    Raises InputError for invalid options, policy, approvals, base or journal, and SaveError if a report file cannot be
    written.
    """
    options = options_here(given, paths, recursive=recursive)
    report_files = tuple(report_file(report, REPORTS) for report in reports)
    if explain is not None:
        _check_explainable(explain, form, with_modules=with_modules)
    if journals and not verbose and explain is None:
        raise InputError("`--journal` requires `--verbose` or `--explain`", hint="add `-v`")
    journal = journaled(journals)
    runtime = process_runtime(options, paths, recursive=recursive)
    _, options, runtime = with_evidence(given, options, runtime, with_modules=with_modules)
    result = run_check(
        paths,
        options,
        runtime,
        recursive=recursive,
        with_modules=with_modules,
        on_loaded=_print_load_problems,
        run_step=run_watched,
    )
    formats = {form, *(file.form for file in report_files)}
    show_rereleases = explain is not None or (verbose and not formats.isdisjoint({"text", "json"}))
    rereleases = _kept_packages(result, options, runtime, journal) if show_rereleases else ()
    if explain is None:
        output = in_form(result, form, verbose=verbose, quiet=quiet, kept=rereleases)
    else:
        output = _explained(result, explain, form, rereleases)
    if form == "text":
        show(output)
    else:
        out(output)
    for file in report_files:
        file.write(in_form(result, file.form, verbose=verbose, kept=rereleases if verbose else ()))
    return int(result.exit_code)


def _print_load_problems(loaded: LoadedFiles) -> None:
    complain_of(loaded.files)
    tell_left_out(loaded.left_out)


def in_form(result: RunResult, form: str, *, verbose: bool, quiet: bool = False, kept: Sequence[Rerelease] = ()) -> str:
    """Render the report, importing only the requested renderer."""
    match form:
        case "json":
            from lockwarden.core.reports.json.report import json_report

            return json_report(result, version=__version__, rereleases=kept, on_omitted=warn_truncated)
        case "markdown":
            from lockwarden.core.reports.markdown.report import markdown_report

            return markdown_report(result, verbose=verbose, quiet=quiet)
        case "sarif":
            from lockwarden.core.git.paths import folder_with_git
            from lockwarden.core.reports.sarif import rooted, sarif_report

            cwd = Path.cwd()
            # When run outside a repository, use the repository that contains the lock files.
            roots = (folder_with_git(cwd / name) for name in (LOCK_FILE_NAME, *(file.path for file in result.files)))
            root = next((path for path in roots if path is not None), None)
            relative_result = (
                result
                if root is None
                else rooted(result, os.path.realpath(root), os.path.realpath(cwd), _without_links)
            )
            return sarif_report(relative_result, version=__version__)
        case "junit":
            from lockwarden.core.reports.junit import junit_report

            return junit_report(result)
        case _:
            return text_report(result, every_hash=verbose, quiet=quiet, rereleases=kept)


def _without_links(path: str) -> str:
    """Resolve symlinks in the parent directories only, because Git tracks a final symlink as a file."""
    directory, name = os.path.split(path)
    return str(Path(os.path.realpath(directory), name)) if name.strip(".") else os.path.realpath(path)


def journaled(journals: tuple[str, ...]) -> tuple[JournalLine, ...]:
    """Read backfill journals. Raises InputError for an invalid one."""
    if not journals:
        return ()
    from lockwarden.core.backfill.journals import journaled

    return journaled(tuple(map(Path, journals)))


def _kept_packages(
    result: RunResult, options: AuditOptions, runtime: Runtime, journal: Sequence[JournalLine]
) -> tuple[Rerelease, ...]:
    """Find previously seen packages that match locked hashes which no source confirms now."""
    if not any(row.objects for review in result.reviews for provider in review.providers for row in provider.rows):
        return ()
    from lockwarden.core.compare.rerelease_search import find_rereleases

    return run_to_end(find_rereleases(result.reviews, options, runtime, journal))


def _explained(result: RunResult, text: str, form: str, kept: Sequence[Rerelease] = ()) -> str:
    """Render `--explain` for a provider (text or JSON) or a module (text).

    Raises InputError if the name is unknown or ambiguous.
    """
    if text.startswith(MODULE):
        return _explained_module(result, text.removeprefix(MODULE))
    from lockwarden.core.reports.json.explanation import json_explanation
    from lockwarden.core.reports.model.policy_lines import standards_line
    from lockwarden.core.reports.text.explain import explain as explained
    from lockwarden.core.reports.text.rereleases import rerelease_lines

    address = _meant(result, text)
    lines_by_path: dict[str, list[str]] = {}
    for file in result.files:
        if file.review is not None and file.review.lock_file.entry(address) is not None:
            policy_line = f"  Policy: {standards_line(file.review.standards)}"
            matching = [
                rerelease
                for rerelease in kept
                if (rerelease.address, rerelease.version) == _release(file.review, address)
            ]
            history = ["", *rerelease_lines(matching)] if matching else []
            lines_by_path[file.path] = [*explained(file.review, address), *history, policy_line]
    if form == "json":
        return json_explanation(lines_by_path, address, result.exit_code, version=__version__)
    lines: list[str] = []
    for path, file_lines in lines_by_path.items():
        lines += [*([""] if lines else []), f"{path}:", *file_lines]
    return shown(lines)


def _release(review: Review, address: ProviderAddress) -> tuple[ProviderAddress, Version]:
    return address, review.provider(address).entry.version


def _check_explainable(text: str, form: str, *, with_modules: bool) -> None:
    """Raise InputError for an invalid `--explain` argument, before any network request."""
    if not text.startswith(MODULE):
        ProviderAddress.parse(text)
    elif not with_modules or form == "json":
        raise InputError(
            f"explaining the module “{text}” requires `--modules` and text output",
            hint="use `--modules --format text`, or omit `--explain` to get every module call in the JSON report",
        )


def _explained_module(result: RunResult, key: str) -> str:
    from lockwarden.core.reports.model.module_lines import explained_calls

    lines = list(explained_calls(() if result.modules is None else result.modules.listings, key))
    if not lines:
        raise InputError(
            f"no module call named “{key}” was found",
            hint="for a nested module, include its parent calls, for example `module.network.subnets`",
        )
    return shown(lines)


def _meant(result: RunResult, text: str) -> ProviderAddress:
    """Resolve a full or abbreviated address to one of the locked providers."""
    locked = sorted(
        {provider.address for file in result.files if file.review for provider in file.review.providers}, key=str
    )
    full = ProviderAddress.parse(text)
    matches = [full] if full in locked else [address for address in locked if f"/{address}".endswith(f"/{text}")]
    if len(matches) == 1:
        return matches[0]
    if matches:
        raise InputError(f"“{text}” is ambiguous: {' or '.join(map(str, matches))}", hint="use the full address")
    listed = ", ".join(map(str, locked))
    raise InputError(
        f"{full} is not in any lock file", hint=f"choose one of {listed}" if locked else "no providers are locked"
    )
