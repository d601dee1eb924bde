"""`lockwarden organisation`: audit many repositories and produce one report."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime
from importlib import resources
from pathlib import Path

from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.cluster_options import audit_workers, cluster_place
from lockwarden.cli.shared.options import ORGANISATION_REPORTS
from lockwarden.cli.shared.output import complain, out
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.report_files import report_file, warn_truncated
from lockwarden.core import __version__
from lockwarden.core.audit.options import AuditOptions, GivenOptions, read_options
from lockwarden.core.audit.release_history import SeenReleases
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.organisation.committed_context import OrganisationPolicy
from lockwarden.core.organisation.committed_lock_files import HEAD, LockFileReader, StateReader
from lockwarden.core.organisation.reports.rows import OrganisationTables
from lockwarden.core.organisation.repositories import places_of
from lockwarden.core.organisation.run import put_together, read_all, ready, to_audit
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.files.policy_files import FoundPolicy, named_from, named_policy, not_there, read_named


def organisation(
    words: Sequence[str],
    given: GivenOptions,
    *,
    form: str,
    reports: tuple[str, ...] = (),
    clones: str | None = None,
    standards_at: str | None = None,
    workers: int | None = None,
    scheduler: str | None = None,
) -> int:
    """Audit the repositories, print the report and return the exit code.

    Raises InputError for invalid options, lists or policy, ToolError if the cluster is unavailable, and SaveError if a
    report file cannot be written.
    """
    cluster = cluster_place(workers, scheduler)
    directory = Path.cwd()
    options = read_options(given, directory=directory, current=current_platform())
    report_files = tuple(report_file(report, ORGANISATION_REPORTS) for report in reports)
    trusted = standards_at or HEAD
    repositories = places_of(words, directory=directory, clones=None if clones is None else directory / clones)
    # As with --base, ignore configuration inside the working trees under review.
    directories = [str(ref.folder) for ref in repositories if ref.folder is not None]
    runtime = process_runtime(replace(options, base=trusted), directories)
    runtime = replace(runtime, workers=audit_workers(cluster, options.jobs))
    policy = OrganisationPolicy(_policy(options, runtime, directory))
    now = runtime.now()
    reader = StateReader(
        environ=runtime.environ,
        files=LockFileReader(runtime.second_reader, options.client),
        policy=policy,
        now=now.astimezone(UTC),
        standards_at=trusted,
    )
    today = now.astimezone(UTC).date()
    states = ready(read_all(repositories, reader), today=today, seen=SeenReleases.of_run(options, runtime))
    for state in states:
        for problem in state.problems:
            if problem.severity is Severity.ERROR and form != "text":  # The text report shows these itself.
                complain(problem.message, hint=problem.hint, prefix=f"{state.place.name}: error: ")
    run = run_audits(to_audit(states), options, runtime)
    result = put_together(states, run, policy_files=policy.files, standards_at=trusted)
    tables = OrganisationTables(result=result)
    out(in_form(tables, form, made=now))
    for file in report_files:
        file.write(in_form(tables, file.form, made=now))
    return int(result.exit_code)


def in_form(tables: OrganisationTables, form: str, *, made: datetime | None = None) -> str:
    """Render the report, importing only the requested renderer."""
    match form:
        case "json":
            from lockwarden.core.organisation.reports.json_report import json_organisation

            return json_organisation(tables, version=__version__, on_omitted=warn_truncated)
        case "markdown":
            from lockwarden.core.organisation.reports.markdown import markdown_organisation

            return markdown_organisation(tables)
        case "html":
            from lockwarden.core.organisation.reports.html_page import html_organisation

            style, script = (_asset(name) for name in ("organisation.css", "organisation.js"))
            return html_organisation(tables, style=style, script=script, version=__version__, made=made)
        case _:
            from lockwarden.core.organisation.reports.text import text_organisation

            return text_organisation(tables)


def _asset(name: str) -> str:
    return (resources.files("lockwarden.cli") / name).read_text("utf-8")


def _policy(options: AuditOptions, runtime: Runtime, directory: Path) -> FoundPolicy | None:
    """Load the organisation-wide policy, if one is set. Raises PolicyError or InputError."""
    named = named_policy(options.policy, runtime.environ)
    if named is None:
        return None
    text, chosen_by = named
    path = named_from(directory, text)
    if runtime.reach.entered(path, directory) is not None:
        raise InputError(
            f"{chosen_by}: {text} is inside an audited repository, where contributors could modify it",
            hint="move the organisation policy outside the clones",
        )
    policy = read_named(path, text, chosen_by, in_reach=False)
    if policy is None:
        raise not_there(text, chosen_by)
    return policy
