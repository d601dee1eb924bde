"""`lockwarden check`: the audit without a screen."""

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
"""What `--explain` is begun with for a module."""


def check(
    paths: tuple[str, ...],
    given: GivenOptions,
    *,
    form: str,
    verbose: bool,
    reports: tuple[str, ...] = (),
    explain: str | None = None,
    recursive: bool = False,
    with_modules: bool = False,
    journals: tuple[str, ...] = (),
) -> int:
    """Audit the lock files, write the report to stdout and return the exit code.

    Raises InputError for options, and for a policy, approvals, a base or a journal that cannot be used; SaveError for a
    report's file.
    """
    options = options_here(given, paths, recursive=recursive)
    wanted = tuple(report_file(report, REPORTS) for report in reports)
    if explain is not None:
        _check_explainable(explain, form, with_modules=with_modules)
    if journals and not verbose and explain is None:
        raise InputError("--journal is told of with --verbose or --explain alone", hint="add -v")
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
    forms = {form, *(file.form for file in wanted)}
    told_of = explain is not None or (verbose and not forms.isdisjoint({"text", "json"}))
    kept = _kept_packages(result, options, runtime, journal) if told_of else ()
    if explain is None:
        told = in_form(result, form, verbose=verbose, kept=kept)
    else:
        told = _explained(result, explain, form, kept)
    if form == "text":
        show(told, result)
    else:
        out(told)
    for file in wanted:
        file.write(in_form(result, file.form, verbose=verbose, kept=kept if verbose else ()))
    return int(result.exit_code)


def _print_load_problems(loaded: LoadedFiles) -> None:
    complain_of(loaded.files)
    tell_left_out(loaded.left_out)


def in_form(result: RunResult, form: str, *, verbose: bool, kept: Sequence[Rerelease] = ()) -> str:
    """The report in one of the forms; only the one that is asked for is imported."""
    match form:
        case "json":
            from lockwarden.core.reports.json.report import json_report

            return json_report(result, version=__version__, rereleases=kept, on_omitted=warn_truncated)
        case "markdown":
            from lockwarden.core.reports.markdown.report import markdown_report

            return markdown_report(result)
        case "sarif":
            from lockwarden.core.git.paths import folder_with_git
            from lockwarden.core.reports.sarif import rooted, sarif_report

            here = Path.cwd()
            # Whoever runs it from outside means the repository of what is named.
            found = (folder_with_git(here / each) for each in (LOCK_FILE_NAME, *(file.path for file in result.files)))
            root = next((path for path in found if path is not None), None)
            placed = (
                result
                if root is None
                else rooted(result, os.path.realpath(root), os.path.realpath(here), _without_links)
            )
            return sarif_report(placed, version=__version__)
        case "junit":
            from lockwarden.core.reports.junit import junit_report

            return junit_report(result)
        case _:
            return text_report(result, every_hash=verbose) + _told_of(kept)


def _without_links(path: str) -> str:
    """A path whose folders are those that its links lead to; what lies there may be a link itself, as git has it."""
    folder, name = os.path.split(path)
    return str(Path(os.path.realpath(folder), name)) if name.strip(".") else os.path.realpath(path)


def journaled(journals: tuple[str, ...]) -> tuple[JournalLine, ...]:
    """The lines of the journals that were named. Raises InputError for one that cannot be used."""
    if not journals:
        return ()
    from lockwarden.core.backfill.journals import journaled

    return journaled(tuple(map(Path, journals)))


def _kept_packages(
    result: RunResult, options: AuditOptions, runtime: Runtime, journal: Sequence[JournalLine]
) -> tuple[Rerelease, ...]:
    """The packages of earlier runs whose hashes are locked, and that nothing vouches for now."""
    if not any(row.objects for review in result.reviews for provider in review.providers for row in provider.rows):
        return ()
    from lockwarden.core.compare.rerelease_search import find_rereleases

    return run_to_end(find_rereleases(result.reviews, options, runtime, journal))


def _told_of(kept: Sequence[Rerelease]) -> str:
    if not kept:
        return ""
    from lockwarden.core.reports.text.rereleases import rerelease_lines

    return shown(["", *rerelease_lines(kept)])


def _explained(result: RunResult, text: str, form: str, kept: Sequence[Rerelease] = ()) -> str:
    """The whole reasoning about one provider or module, as lines, or about a provider as JSON.

    Raises InputError when not just one is meant.
    """
    if text.startswith(MODULE):
        return _explained_module(result, text.removeprefix(MODULE))
    from lockwarden.core.reports.json.explanation import json_explanation
    from lockwarden.core.reports.model.policy_lines import standards_line
    from lockwarden.core.reports.text.explain import explain as explained
    from lockwarden.core.reports.text.rereleases import rerelease_lines

    address = _meant(result, text)
    told: dict[str, list[str]] = {}
    for file in result.files:
        if file.review is not None and file.review.lock_file.entry(address) is not None:
            held = f"  Held against: {standards_line(file.review.standards)}"
            own = [
                rerelease
                for rerelease in kept
                if (rerelease.address, rerelease.version) == _release(file.review, address)
            ]
            anew = ["", *rerelease_lines(own)] if own else []
            told[file.path] = [*explained(file.review, address), *anew, held]
    if form == "json":
        return json_explanation(told, address, result.exit_code, version=__version__)
    lines: list[str] = []
    for path, of_file in told.items():
        lines += [*([""] if lines else []), f"{path}:", *of_file]
    return shown(lines)


def _release(review: Review, address: ProviderAddress) -> tuple[ProviderAddress, Version]:
    return address, review.provider(address).entry.version


def _check_explainable(text: str, form: str, *, with_modules: bool) -> None:
    """Raises InputError for what nothing can be told of, before anything is asked."""
    if not text.startswith(MODULE):
        ProviderAddress.parse(text)
    elif not with_modules or form == "json":
        raise InputError(
            f"“{text}” is a module, and those are explained with --modules, as text",
            hint="the JSON report has all of every call",
        )


def _explained_module(result: RunResult, key: str) -> str:
    from lockwarden.core.reports.model.module_lines import explained_calls

    lines = list(explained_calls(() if result.modules is None else result.modules.listings, key))
    if not lines:
        raise InputError(
            f"no configuration here calls a module “{key}”",
            hint="the name begins with those of the calls that lead there, as in module.network.subnets",
        )
    return shown(lines)


def _meant(result: RunResult, text: str) -> ProviderAddress:
    """The provider that an address, or its last parts, stands for among those of the lock files."""
    known = sorted(
        {provider.address for file in result.files if file.review for provider in file.review.providers}, key=str
    )
    full = ProviderAddress.parse(text)
    found = [full] if full in known else [address for address in known if f"/{address}".endswith(f"/{text}")]
    if len(found) == 1:
        return found[0]
    if found:
        raise InputError(f"“{text}” may be {' or '.join(map(str, found))}", hint="write the whole address")
    listed = ", ".join(map(str, known))
    raise InputError(
        f"no lock file here has {full}", hint=f"it has {listed}" if known else "it locks no provider at all"
    )
