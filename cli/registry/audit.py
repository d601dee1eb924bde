"""`lockwarden registry audit`: validate registry metadata and verify a sample of packages."""

from __future__ import annotations

import os
import secrets
from contextlib import AsyncExitStack
from pathlib import Path

from msgspec import Struct

from lockwarden.cli.commands.check import in_form
from lockwarden.cli.registry.backfill import limits_of
from lockwarden.cli.shared.options import REPORTS
from lockwarden.cli.shared.output import out
from lockwarden.cli.shared.report_files import report_file
from lockwarden.cli.shared.signals import run_to_end
from lockwarden.core.backfill.audit import MetadataAudit, packages_of
from lockwarden.core.backfill.remote_metadata import fetched_metadata, is_url
from lockwarden.core.backfill.settings import WorkRuntime, WorkSettings
from lockwarden.core.registry_metadata.journal_lines import JournalLine
from lockwarden.core.registry_metadata.sampling import Sampler
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.signatures.verify import SignatureVerifier, find_gpg
from lockwarden.core.system.environment import clock, environment, proxies
from lockwarden.core.values.errors import ToolError


class MetadataAuditOptions(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Unvalidated command-line options."""

    form: str = "text"
    reports: tuple[str, ...] = ()
    sample: int | None = None
    seed: str | None = None
    host_requests: int = 8
    host_starts: float = 5.0


def audit(place: str, options: MetadataAuditOptions) -> int:
    """Audit metadata, write the report to stdout and return the exit code. Raises InputError, SaveError."""
    report_files = tuple(report_file(report, REPORTS) for report in options.reports)
    settings = WorkSettings(run_id="audit", hosts=limits_of(options.host_requests, options.host_starts))
    result = run_to_end(_audited(place, options, settings))
    out(in_form(result, options.form, verbose=False))
    for file in report_files:
        file.write(in_form(result, file.form, verbose=False))
    return int(result.exit_code)


async def _audited(place: str, options: MetadataAuditOptions, settings: WorkSettings) -> RunResult:
    runtime = WorkRuntime(
        environ=environment(),
        now=lambda: clock().timestamp(),
        worker=f"{os.uname().nodename}:{os.getpid()}",
        proxies=proxies,
    )
    seed = secrets.token_hex(4) if options.seed is None else options.seed
    sampler = None if options.sample is None else Sampler(options.sample, seed)
    async with AsyncExitStack() as stack:
        directory = Path(place)
        if is_url(place):
            directory = await stack.enter_async_context(fetched_metadata(place, settings, runtime))
        audit = MetadataAudit(directory, shown=place, now=clock(), sampler=sampler)
        audit.check(_verifier())
        if sampler is not None:
            await _sampled(audit, sampler, seed, settings, runtime)
    return audit.result()


async def _sampled(
    audit: MetadataAudit, sampler: Sampler, seed: str, settings: WorkSettings, place: WorkRuntime
) -> None:
    from lockwarden.core.backfill.pipeline import opened_pipeline

    sample = sampler.drawn()
    lines: dict[str, JournalLine] = {}
    async with opened_pipeline(settings, place) as pipeline:
        await pipeline.run(packages_of(sample), lambda line: lines.update({line.key: line}))
    audit.add_sample(sample, lines, seed)


def _verifier() -> SignatureVerifier | None:
    try:
        return SignatureVerifier(find_gpg(environment()), clock=clock, lax_armor=True)
    except ToolError:
        return None
