"""`lockwarden organisation`: audit many repositories and produce one report."""

from collections.abc import Sequence
from datetime import UTC, datetime
from importlib import resources
from pathlib import Path

from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.cluster_options import build_worker_factory, parse_cluster_options
from lockwarden.cli.shared.options import ORGANISATION_REPORTS
from lockwarden.cli.shared.output import print_diagnostic, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.report_files import parse_report_option, warn_truncated
from lockwarden.core import __version__
from lockwarden.core.audit.release_history import CachedReleaseHistory
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions, RawOptions, parse_audit_options
from lockwarden.core.extras.organisation.committed_context import OrganisationPolicy
from lockwarden.core.extras.organisation.committed_lock_files import HEAD, LockFileReader, StateReader
from lockwarden.core.extras.organisation.reports.builder import build_organisation_report
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables
from lockwarden.core.extras.organisation.repositories import find_repositories
from lockwarden.core.extras.organisation.run import (
    assemble_result,
    list_loaded_files,
    prepare_states,
    read_repositories,
)
from lockwarden.core.reports.markdown.report import render_markdown
from lockwarden.core.reports.text.report import render_text
from lockwarden.core.review.model.context import RequiredPlatforms
from lockwarden.core.values import Severity
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.workspace.files.disk_tree import DiskTree
from lockwarden.core.workspace.files.policy_files import get_explicit_policy, select_policies
from lockwarden.core.workspace.files.rule_files import RuleFile


def run_organisation(
    arguments: Sequence[str],
    raw_options: RawOptions,
    *,
    output_format: str,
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
    cluster = parse_cluster_options(workers, scheduler)
    directory = Path.cwd()
    options = parse_audit_options(raw_options, directory=directory, current=current_platform())
    report_files = tuple(parse_report_option(report, ORGANISATION_REPORTS) for report in reports)
    trusted = standards_at or HEAD
    repositories = find_repositories(
        arguments, directory=directory, clones=None if clones is None else directory / clones
    )
    # As with --base, ignore configuration inside the working trees under review.
    directories = [str(ref.directory) for ref in repositories if ref.directory is not None]
    runtime = build_command_runtime(options.with_base(trusted), directories, compares_commits=False)
    runtime = replace(runtime, workers=build_worker_factory(cluster, options.jobs))
    policy = OrganisationPolicy(_load_policy(options, runtime, directory))
    now = runtime.now()
    reader = StateReader(
        environ=runtime.environ,
        files=LockFileReader(runtime.second_reader, options.client),
        policy=policy,
        now=now.astimezone(UTC),
        standards_at=trusted,
        read_configuration=options.read_configuration,
        required_platforms=RequiredPlatforms(options.named_platforms, options.platforms.all_platforms),
    )
    today = now.astimezone(UTC).date()
    states = prepare_states(
        read_repositories(repositories, reader), today=today, seen=CachedReleaseHistory.open_for_run(options, runtime)
    )
    for state in states:
        for problem in state.problems:
            if problem.severity is Severity.ERROR and output_format != "text":  # The text report shows these itself.
                print_diagnostic(problem.message, hint=problem.hint, prefix=f"{state.ref.name}: error: ")
    run = run_audits(list_loaded_files(states), options, runtime)
    result = assemble_result(states, run, policy_files=policy.files, standards_at=trusted)
    tables = OrganisationTables(result=result)
    write_stdout(render_organisation_report(tables, output_format, generated_at=now))
    for file in report_files:
        file.write(render_organisation_report(tables, file.output_format, generated_at=now))
    return int(result.exit_code)


def render_organisation_report(
    tables: OrganisationTables, output_format: str, *, generated_at: datetime | None = None
) -> str:
    match output_format:
        case "json":
            from lockwarden.core.extras.organisation.reports.json_report import render_organisation_json

            return render_organisation_json(tables, version=__version__, on_omitted=warn_truncated)
        case "markdown":
            return render_markdown(build_organisation_report(tables, full=True))
        case "html":
            from lockwarden.core.extras.organisation.reports.html_page import render_organisation_html

            style, script = (_read_asset(name) for name in ("organisation.css", "organisation.js"))
            return render_organisation_html(
                tables, style=style, script=script, version=__version__, generated_at=generated_at
            )
        case _:
            return render_text(build_organisation_report(tables))


def _read_asset(name: str) -> str:
    return (resources.files("lockwarden.cli") / name).read_text("utf-8")


def _load_policy(options: AuditOptions, runtime: Runtime, directory: Path) -> RuleFile | None:
    """Load the organisation-wide policy, if one is set. Raises PolicyError or InputError."""
    explicit = get_explicit_policy(options.policy, runtime.environ, directory)
    if explicit is None:
        return None
    if runtime.untrusted.locate(explicit.path, directory) is not None:
        raise InputError(
            f"{explicit.chosen_by}: {explicit.text} is inside an audited repository, where contributors could "
            "modify it",
            hint="move the organisation policy outside the audited repositories",
        )
    return select_policies(DiskTree(None, runtime.environ), directory, explicit).nearest
