"""Apply a backfill journal to registry metadata files. Idempotent and offline."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final

from lockwarden.core.backfill.metadata_files import FoundMetadataFile, read_file, replace_file
from lockwarden.core.registry_metadata.apply import Filling, filling_of
from lockwarden.core.registry_metadata.editing import filled
from lockwarden.core.registry_metadata.journal_lines import JournalLine
from lockwarden.core.registry_metadata.model import read_metadata
from lockwarden.core.review.exit_codes import ExitCode, code_for
from lockwarden.core.values.errors import FileChangedError, LockwardenError, MetadataEditError, MetadataError

_TRIES: Final = 5
"""Attempts to update a file that is being modified concurrently."""


@dataclass(kw_only=True)
class Applied:
    """The changes made, or those that a dry run would make."""

    written: list[str] = field(default_factory=list)
    targets: int = 0
    withheld: int = 0
    conflicts: list[str] = field(default_factory=list)
    refused: list[LockwardenError] = field(default_factory=list)

    @property
    def exit_code(self) -> ExitCode:
        return code_for(unusable=bool(self.refused), objected=bool(self.conflicts))


def apply_journal(
    files: Iterable[FoundMetadataFile],
    journal: Mapping[str, JournalLine],
    *,
    every_target: bool = False,
    whole_versions: bool = False,
    dry_run: bool = False,
) -> Applied:
    """Write the journal's hashes and sizes into each metadata file.

    A concurrently modified file is re-read. A file that cannot be edited is skipped and reported in `errors`.
    `whole_versions` skips versions that would remain incomplete. See `fill_metadata` for `every_target`. Raises
    SaveError if a write fails.
    """
    applied = Applied()
    for file in files:
        try:
            _apply(file, journal, applied, every_target=every_target, whole_versions=whole_versions, dry_run=dry_run)
        except (MetadataError, MetadataEditError, FileChangedError) as error:
            applied.refused.append(error)
    return applied


def _apply(
    file: FoundMetadataFile,
    journal: Mapping[str, JournalLine],
    applied: Applied,
    *,
    every_target: bool,
    whole_versions: bool,
    dry_run: bool,
) -> None:
    for attempts_left in reversed(range(_TRIES)):
        data = read_file(file.path)
        fill_plan = filling_of(read_metadata(data, file.shown), journal, whole_versions=whole_versions)
        updated = data
        if fill_plan.fills:
            updated = filled(data, fill_plan.fills, path=file.shown, every_target=every_target)
        try:
            if updated != data and not dry_run:
                replace_file(file.path, updated, expected=data)
        except FileChangedError:
            if not attempts_left:
                raise
            continue
        _note(file, fill_plan, applied)
        return


def _note(file: FoundMetadataFile, filling: Filling, applied: Applied) -> None:
    applied.targets += len(filling.fills)
    applied.withheld += filling.withheld
    if filling.fills:
        applied.written.append(file.shown)
    for conflict in filling.conflicts:
        applied.conflicts.append(
            f"{file.shown}: {conflict.version} {conflict.platform} lists {conflict.there}, but the package "
            f"has {conflict.computed}"
        )
