"""Read a package's download history from backfill journals.

Journals are unauthenticated and do not show who built a package, so they never affect a verdict.
"""

from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from typing import Final

from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State
from lockwarden.core.review.rereleases.download_records import DownloadOutcome, DownloadRecord
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.urls.parsing import redact_url

MAX_DOWNLOAD_RECORDS: Final = 10
"""Per package. The earliest and latest records are retained."""


_OUTCOMES: Final = {State.CHANGED: DownloadOutcome.MISMATCH, State.MISSING: DownloadOutcome.MISSING}


def find_download_records(
    lines: Iterable[JournalLine], package: Hash, address: ProviderAddress, version: Version
) -> tuple[DownloadRecord, ...]:
    """Return the journal records for the package with this `zh`, oldest first."""
    records = sorted(
        {record for line in lines if (record := _parse_record(line, package, address, version)) is not None},
        key=_get_sort_key,
    )
    return tuple(
        records
        if len(records) <= MAX_DOWNLOAD_RECORDS
        else (*records[: MAX_DOWNLOAD_RECORDS // 2], *records[-MAX_DOWNLOAD_RECORDS // 2 :])
    )


def _parse_record(
    line: JournalLine, package: Hash, address: ProviderAddress, version: Version
) -> DownloadRecord | None:
    outcome = DownloadOutcome.MATCH if line.has_evidence else _OUTCOMES.get(line.state)
    finished_at = _parse_timestamp(line.finished)
    if outcome is None or finished_at is None or f"{ZH}:{line.zh_expected}" != package.text:
        return None
    provider = f"{address.namespace}/{address.type}".lower()
    actual_zh = Hash(f"{ZH}:{line.zh}") if outcome is DownloadOutcome.MISMATCH else None
    return DownloadRecord(
        on=finished_at,
        url=redact_url(line.url),
        outcome=outcome,
        actual_zh=actual_zh if actual_zh is not None and actual_zh.usable else None,
        same_version=any((subject.provider, subject.version) == (provider, str(version)) for subject in line.subjects),
    )


def _get_sort_key(record: DownloadRecord) -> tuple[datetime, str, str]:
    return record.on, record.url, record.outcome


def _parse_timestamp(text: str) -> datetime | None:
    try:
        timestamp = datetime.fromisoformat(text)
        return timestamp.astimezone(UTC) if timestamp.tzinfo is not None else None
    except ValueError, OverflowError:
        return None


def find_journaled_packages(lines: Iterable[JournalLine], hashes: frozenset[Hash]) -> Mapping[Hash, tuple[Hash, ...]]:
    """Map each `h1` to the `zh` hashes of the journaled packages that have it."""
    by_h1: dict[Hash, set[Hash]] = {}
    for line in lines:
        if line.has_evidence:
            for h1 in {Hash(line.h1_archive), Hash(line.h1_dir)} & hashes:
                by_h1.setdefault(h1, set()).add(Hash(f"{ZH}:{line.zh}"))
    return {h1: tuple(sorted(archives)) for h1, archives in by_h1.items()}
