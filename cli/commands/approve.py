"""`lockwarden approve`: record the approval of archives that a pipeline has built."""

import os
from collections.abc import Iterator, Sequence
from datetime import date
from functools import partial
from pathlib import Path
from typing import Final

from lockwarden.cli.shared.audits import run_with_progress
from lockwarden.cli.shared.interruption import report_written_paths
from lockwarden.cli.shared.output import print_diagnostic, print_load_errors, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.settings.options import RawOptions
from lockwarden.core.commands.mirrors.approve_archives import (
    ComparedArchive,
    RecordedArchive,
    compare_archives,
    record_archives,
)
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.mirrors.comparison import MirrorStatus
from lockwarden.core.review.own_builds.builds_to_approve import find_other_approved_build
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.workspace.discovery.lock_files import load_lock_files
from lockwarden.core.workspace.layout.recursion import should_recurse

_NEEDS_PUBLISHED_PACKAGE: Final = (
    "if the origin registry could not be reached, try again on a machine that reaches it. If its release is broken, "
    "base your build on another version of the provider"
)


def run_approve(release: str, archives: Sequence[str], *, reason: str, until: date | None) -> int:
    """Approve all of the archives or none. Return 3 if one could not be compared with the publisher's package.

    Raises InputError, ToolError, OwnFileEditError, FileChangedError or SaveError.
    """
    reason = reason.strip()
    if not reason:
        raise InputError("`--reason` is empty", hint="say why you trust this build, so that others can review it")
    recursive = should_recurse(())
    options = load_options(RawOptions(), recursive=recursive)
    runtime = build_command_runtime(options, recursive=recursive)
    today = runtime.now().date()
    if until is not None and until < today:
        raise InputError(f"`--until` is in the past (today is {today} in UTC)", hint="name the last valid day")

    finder = create_context_loader(options, runtime)
    files = load_lock_files((), finder, recursive=recursive, client=options.client).files
    # An unreadable root may deny the release. A repository needs no lock file before its first approval.
    if unreadable := [file for file in files if file.lock_file is None and Path(file.path).is_file()]:
        print_load_errors(unreadable)
        return int(ExitCode.UNUSABLE_INPUT)

    paths = list(map(Path, archives))
    compared = run_with_progress(partial(compare_archives, release, paths, files, finder, options), runtime)
    for archive in compared:
        if archive.package.status is MirrorStatus.UNCHECKED:
            print_diagnostic(
                f"nothing was approved, because {archive.path} could not be compared: {archive.package.detail}",
                hint=archive.package.hint or _NEEDS_PUBLISHED_PACKAGE,
            )
            return int(ExitCode.INCOMPLETE)

    recorded = record_archives(compared, finder, reason=reason, until=until)
    with report_written_paths(dict.fromkeys(os.path.relpath(item.approvals_path) for item in recorded if item.is_new)):
        write_stdout(join_escaped(_describe(compared, recorded)))
    return int(ExitCode.OK)


def _describe(compared: Sequence[ComparedArchive], recorded: Sequence[RecordedArchive]) -> Iterator[str]:
    for archive in compared:
        if archive.package.status is MirrorStatus.IDENTICAL:
            yield f"{archive.path}: needs no approval, because {archive.package.detail}"
    for item in recorded:
        yield from _describe_record(item)

    added = [item.approvals_path for item in recorded if item.is_new]
    for path in dict.fromkeys(added):
        yield f"{os.path.relpath(path)}: added {format_count(added.count(path), 'approval')}."
    if added:
        yield "Merge the approvals before the lock files, or sign them with `lockwarden approve-sign`."


def _describe_record(item: RecordedArchive) -> Iterator[str]:
    record, package = item.record, item.archive.package
    state = "approved" if item.is_new else "already approved"
    yield f"{item.archive.path}: {state} as “{record.verdict.text}” until {record.expires_on}"
    yield from (f"  {hash_}" for hash_ in sorted(record.hashes))
    if item.is_new and package.may_be_withdrawn:
        yield "  The registry lists only other versions. This approval also ends the error `version-withdrawn`."
    review, _ = package.uses[0]
    earlier = review.context.rules.editable_approvals.list_for(record.address, record.version)
    if other := find_other_approved_build(earlier, record.platform, record.hashes):
        yield f"  Another build is approved too ({other})."
        yield "  If this build replaces it, run `fix` and merge the result."
        yield "  In a later change, delete that approval, and its hashes from the lock files."
