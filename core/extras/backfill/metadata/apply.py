"""Work out which journal values to write into a metadata file.

A journal line applies to every target with the same URL and checksum, whatever its provider, version or platform. A
target whose URL or checksum has changed no longer matches.
"""

from collections.abc import Iterator, Mapping

from msgspec import Struct

from lockwarden.core.extras.backfill.metadata.editing import Fill
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine
from lockwarden.core.extras.backfill.metadata.model import ProviderMetadata, Target


class Conflict(Struct, frozen=True, kw_only=True):
    """A target whose existing hash or size differs from the computed value."""

    version: str
    platform: str
    existing: str
    computed: str


class FillPlan(Struct, frozen=True, kw_only=True):
    """The edits and conflicts for one file."""

    fills: tuple[Fill, ...]
    conflicts: tuple[Conflict, ...]
    withheld: int = 0
    """Targets skipped because their version would remain incomplete."""


def plan_fills(
    metadata: ProviderMetadata, journal: Mapping[str, JournalLine], *, whole_versions: bool = False
) -> FillPlan:
    """Plan the edits to a file. `whole_versions` skips versions that would remain incomplete."""
    fills: list[Fill] = []
    conflicts: list[Conflict] = []
    withheld = 0
    for version_index, version in enumerate(metadata.listed_versions):
        version_fills: list[Fill] = []
        for target_index, target in enumerate(version.packages):
            line = None if target.is_filled else journal.get(target.key)
            if line is None or not line.has_evidence:
                continue
            mismatches = tuple(_find_mismatches(target, line))
            if mismatches:
                conflicts += (
                    Conflict(version=version.version, platform=target.platform, existing=existing, computed=computed)
                    for existing, computed in mismatches
                )
            else:
                version_fills.append(
                    Fill(version=version_index, target=target_index, h1=line.h1_archive, size=line.size)
                )
        if whole_versions and len(version_fills) < sum(not package.is_filled for package in version.packages):
            withheld += len(version_fills)
        else:
            fills += version_fills
    return FillPlan(fills=tuple(fills), conflicts=tuple(conflicts), withheld=withheld)


def _find_mismatches(target: Target, line: JournalLine) -> Iterator[tuple[str, str]]:
    if target.h1 and target.h1 != line.h1_archive:
        yield target.h1, line.h1_archive
    if target.size and target.size != line.size:
        yield f"{target.size} bytes", f"{line.size} bytes"
