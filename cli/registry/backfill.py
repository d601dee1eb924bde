"""`lockwarden registry backfill`: add missing hashes and sizes to registry metadata."""

import os
import secrets
import time
from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.cli.registry.backfill_progress import show_backfill_progress
from lockwarden.cli.registry.backfill_summary import format_apply_summary, format_plan_summary, format_run_summary
from lockwarden.cli.shared.cluster_options import parse_cluster_options
from lockwarden.cli.shared.interruption import report_written_paths
from lockwarden.cli.shared.output import print_diagnostic, write_stdout
from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.core.extras.backfill.apply import apply_journal
from lockwarden.core.extras.backfill.journals import (
    JournalWriter,
    clear_scratch,
    create_journal,
    read_journals,
    reject_tracked_journal,
    require_journals,
)
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State
from lockwarden.core.extras.backfill.metadata.model import read_metadata
from lockwarden.core.extras.backfill.metadata.plan import FillCounts, Plan, Planner, parse_shard
from lockwarden.core.extras.backfill.metadata_files import MetadataPath, find_metadata_files, read_metadata_bytes
from lockwarden.core.extras.backfill.runner import BackfillProgress, RunBudget
from lockwarden.core.extras.backfill.settings import WorkRuntime, WorkSettings
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, select_exit_code
from lockwarden.core.sources.http.rate_limits import HostLimits
from lockwarden.core.system.environment import get_environ, get_proxies, get_utc_now
from lockwarden.core.values.errors import InputError, MetadataError
from lockwarden.core.values.urls.parsing import normalise_host

STEPS: Final = ("plan", "run", "apply")
MODES: Final = ("minimal", "canonical")
DEFAULT_JOURNAL: Final = "lockwarden-backfill.jsonl"
_MAX_JOBS: Final = 64
_MAX_HOST_REQUESTS: Final = 30
"""The per-host concurrency limit that the registry's own tools use."""
_MAX_HOST_STARTS: Final = 1000
_UNITS: Final = {"": 1, "k": 1000, "m": 1000**2, "g": 1000**3, "t": 1000**4}


class BackfillOptions(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Unvalidated command-line options."""

    step: tuple[str, ...] = ()
    journal: tuple[str, ...] = ()
    dry_run: bool = False
    shard: str = "1/1"
    reopen: tuple[str, ...] = ()
    host: tuple[str, ...] = ()
    max_packages: int | None = None
    max_bytes: str | None = None
    max_seconds: float | None = None
    host_requests: int = HostLimits().running
    host_starts: float = HostLimits().starts
    jobs: int = WorkSettings(run_id="").jobs
    max_package_size: str | None = None
    mode: str = MODES[0]
    whole_versions: bool = False
    workers: int | None = None
    scheduler: str | None = None

    @property
    def journals(self) -> tuple[Path, ...]:
        """The journal paths. New results are written to the first."""
        return tuple(map(Path, self.journal)) or (Path(DEFAULT_JOURNAL),)

    @property
    def hosts(self) -> frozenset[str]:
        """The allowed hosts, normalized. Raises InputError."""
        return frozenset(map(normalise_host, self.host))

    @property
    def settings(self) -> WorkSettings:
        """The validated worker settings. Raises InputError."""
        if not 1 <= self.jobs <= _MAX_JOBS:
            raise InputError(
                f"--jobs: {self.jobs} is not a number from 1 to {_MAX_JOBS}",
                hint="omit `--jobs` to use the default of 16",
            )
        default_limit = WorkSettings(run_id="").max_package
        return WorkSettings(
            run_id=f"{get_utc_now():%Y%m%dT%H%M%SZ}-{secrets.token_hex(4)}",
            hosts=build_host_limits(self.host_requests, self.host_starts),
            allowed_hosts=self.hosts,
            jobs=self.jobs,
            max_package=default_limit
            if self.max_package_size is None
            else read_size("--max-package-size", self.max_package_size),
        )


def build_host_limits(requests: int, starts: float) -> HostLimits:
    """Validate the per-host rate limits. Raises InputError."""
    if not 1 <= requests <= _MAX_HOST_REQUESTS or not 0 < starts <= _MAX_HOST_STARTS:
        raise InputError(
            f"invalid request limit: `--host-requests` must be from 1 to {_MAX_HOST_REQUESTS}, and "
            f"`--host-starts` must be above 0 and at most {_MAX_HOST_STARTS:,}",
            hint="omit `--host-requests` and `--host-starts` to allow 8 concurrent requests and 5 new requests "
            "per second per host",
        )
    return HostLimits(running=requests, starts=starts)


def run_backfill_command(directory: str, options: BackfillOptions) -> int:
    """Run the selected steps and print a summary of each.

    Raises InputError (also for a corrupt or locked journal), SaveError, or ToolError if the cluster is unavailable.
    """
    steps = tuple(step for step in STEPS if not options.step or step in options.step)
    parse_cluster_options(options.workers, options.scheduler)
    files = find_metadata_files(Path(directory))
    if not options.journal:
        reject_tracked_journal(Path(DEFAULT_JOURNAL), get_environ())
    journal = read_journals(options.journals)
    # Only the `run` step creates a journal. Without that step, a missing one is a typo or a job's lost result.
    if options.journal and "apply" in steps and "run" not in steps:
        require_journals(options.journals)
    codes: list[ExitCode] = []
    unreadable: set[str] = set()
    if "plan" in steps or "run" in steps:
        plan, unreadable = _plan(files, journal, options)
        codes.append(select_exit_code(unusable=bool(unreadable)))
        write_stdout(join_escaped(format_plan_summary(plan)))
        if "run" in steps and not options.dry_run and plan.packages:
            codes.append(_run(plan, options))
            journal = read_journals(options.journals)
        elif "run" in steps and not options.dry_run:
            clear_scratch(options.journals[0])
            # A later `apply` step needs the journal of every job, even of one that had nothing to download.
            if options.journal:
                create_journal(options.journals[0])
    if "apply" in steps:
        applied = apply_journal(
            files,
            journal,
            every_target=options.mode == "canonical",
            whole_versions=options.whole_versions,
            dry_run=options.dry_run,
        )
        for error in applied.errors:
            if error.message not in unreadable:  # already printed while planning
                print_diagnostic(error.message, hint=error.hint)
        summary = format_apply_summary(applied, _count_targets(files), dry_run=options.dry_run)
        with report_written_paths([] if options.dry_run else applied.updated_files):
            write_stdout(join_escaped(summary))
        codes.append(applied.exit_code)
    failures = [line for line in journal.values() if line.state.needs_attention] if "run" in steps else []
    codes.append(select_exit_code(failed=bool(failures)))
    return int(combine_exit_codes(codes))


def _plan(
    files: Iterable[MetadataPath], journal: Mapping[str, JournalLine], options: BackfillOptions
) -> tuple[Plan, set[str]]:
    """Return the plan and the errors printed for unreadable files."""
    planner = Planner(
        journal, reopened=_parse_states(options.reopen), allowed_hosts=options.hosts, shard=parse_shard(options.shard)
    )
    unreadable: set[str] = set()
    for file in files:
        try:
            planner.add(file.provider, read_metadata(read_metadata_bytes(file.path), file.display_path))
        except MetadataError as error:
            unreadable.add(error.message)
            print_diagnostic(error.message, hint=error.hint)
    return planner.plan(), unreadable


def _parse_states(names: Collection[str]) -> frozenset[State]:
    return frozenset(State(name) for name in names)


def _count_targets(files: Iterable[MetadataPath]) -> FillCounts:
    counts = FillCounts()
    for file in files:
        try:
            counts.add(read_metadata(read_metadata_bytes(file.path), file.display_path))
        except MetadataError:
            continue
    return counts


def _run(plan: Plan, options: BackfillOptions) -> ExitCode:
    settings = options.settings
    budget = RunBudget(
        packages=options.max_packages,
        bytes=None if options.max_bytes is None else read_size("--max-bytes", options.max_bytes),
        seconds=options.max_seconds,
    )
    progress = BackfillProgress(plan=plan, clock=time.monotonic, started_at=time.monotonic())
    with JournalWriter(options.journals[0]) as journal, journal.create_scratch_directory() as scratch:
        runtime = WorkRuntime(
            environ=get_environ(),
            now=lambda: get_utc_now().timestamp(),
            worker=f"{os.uname().nodename}:{os.getpid()}",
            scratch=scratch,
            proxies=get_proxies,
        )
        if journal.dropped:
            print_diagnostic(
                f"discarded an incomplete last line in {journal.path}. The package on that line will be "
                "processed again",
                prefix="lockwarden: note: ",
            )
        try:
            with show_backfill_progress() as report:
                run_interruptible(_process_packages(settings, runtime, options, progress, journal, budget, report))
        finally:
            with report_written_paths([journal.path]):
                write_stdout(join_escaped(format_run_summary(progress)))
    return progress.exit_code


async def _process_packages(
    settings: WorkSettings,
    runtime: WorkRuntime,
    options: BackfillOptions,
    progress: BackfillProgress,
    journal: JournalWriter,
    budget: RunBudget,
    report: Callable[[BackfillProgress], None],
) -> None:
    from lockwarden.core.extras.backfill.pipeline import open_pipeline
    from lockwarden.core.extras.backfill.runner import run_backfill

    cluster = parse_cluster_options(options.workers, options.scheduler)
    if cluster is None:
        async with open_pipeline(settings, runtime) as engine:
            await run_backfill(engine, progress, journal, budget, report)
        return
    from lockwarden.cli.shared.cluster_tasks import TASKS
    from lockwarden.core.extras.backfill.cluster.connection import open_backfill_cluster

    async with open_backfill_cluster(settings, TASKS, replace(cluster, scratch=runtime.scratch)) as engine:
        await run_backfill(engine, progress, journal, budget, report)


def read_size(option: str, text: str) -> int:
    """Parse a size such as `500000`, `500k` or `1.5GB` into bytes. Raises InputError."""
    value = text.strip().lower().removesuffix("b")
    unit = value[-1:] if value[-1:] in _UNITS else ""
    try:
        size = int(float(value.removesuffix(unit)) * _UNITS[unit])
    except ValueError, OverflowError:
        size = 0
    if size <= 0:
        raise InputError(f"{option}: “{text}” is not a valid size", hint="use a value such as 500MB or 20GB")
    return size
