"""Apply a backfill journal to registry metadata files. Idempotent and offline."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final

from lockwarden.core.extras.backfill.metadata.apply import FillPlan, plan_fills
from lockwarden.core.extras.backfill.metadata.editing import fill_metadata
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine
from lockwarden.core.extras.backfill.metadata.model import read_metadata
from lockwarden.core.extras.backfill.metadata_files import MetadataPath, read_metadata_bytes, replace_metadata_file
from lockwarden.core.review.exit_codes import ExitCode, select_exit_code
from lockwarden.core.values.errors import FileChangedError, LockwardenError, MetadataEditError, MetadataError

_MAX_ATTEMPTS: Final = 5
"""Attempts to update a file that is being modified concurrently."""


@dataclass(kw_only=True)
class ApplyResult:
    """The changes made, or those that a dry run would make."""

    updated_files: list[str] = field(default_factory=list)
    targets: int = 0
    withheld: int = 0
    conflicts: list[str] = field(default_factory=list)
    errors: list[LockwardenError] = field(default_factory=list)

    @property
    def exit_code(self) -> ExitCode:
        return select_exit_code(unusable=bool(self.errors), failed=bool(self.conflicts))


def apply_journal(
    files: Iterable[MetadataPath],
    journal: Mapping[str, JournalLine],
    *,
    every_target: bool = False,
    whole_versions: bool = False,
    dry_run: bool = False,
) -> ApplyResult:
    """Write the journal's hashes and sizes into each metadata file.

    A concurrently modified file is re-read. A file that cannot be edited is skipped and reported in `errors`.
    `whole_versions` skips versions that would remain incomplete. See `fill_metadata` for `every_target`. Raises
    SaveError if a write fails.
    """
    applied = ApplyResult()
    for file in files:
        try:
            _apply_to_file(
                file, journal, applied, every_target=every_target, whole_versions=whole_versions, dry_run=dry_run
            )
        except (MetadataError, MetadataEditError, FileChangedError) as error:
            applied.errors.append(error)
    return applied


def _apply_to_file(
    file: MetadataPath,
    journal: Mapping[str, JournalLine],
    applied: ApplyResult,
    *,
    every_target: bool,
    whole_versions: bool,
    dry_run: bool,
) -> None:
    for attempts_left in reversed(range(_MAX_ATTEMPTS)):
        data = read_metadata_bytes(file.path)
        fill_plan = plan_fills(read_metadata(data, file.display_path), journal, whole_versions=whole_versions)
        updated = data
        if fill_plan.fills:
            updated = fill_metadata(data, fill_plan.fills, path=file.display_path, every_target=every_target)
        try:
            if updated != data and not dry_run:
                replace_metadata_file(file.path, updated, expected=data)
        except FileChangedError:
            if not attempts_left:
                raise
            continue
        _record_changes(file, fill_plan, applied)
        return


def _record_changes(file: MetadataPath, fill_plan: FillPlan, applied: ApplyResult) -> None:
    applied.targets += len(fill_plan.fills)
    applied.withheld += fill_plan.withheld
    if fill_plan.fills:
        applied.updated_files.append(file.display_path)
    for conflict in fill_plan.conflicts:
        applied.conflicts.append(
            f"{file.display_path}: the metadata for {conflict.version} {conflict.platform} lists "
            f"{conflict.existing}, but the downloaded package has {conflict.computed}"
        )
