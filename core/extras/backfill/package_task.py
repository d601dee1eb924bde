"""Download and hash one backfill package.

The only output is a journal line, so the task can be repeated on any machine.
"""

from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from typing import Final

import httpx
from msgspec import Struct

from lockwarden.core import __version__
from lockwarden.core.authentication.archives.facts import ArchiveFacts
from lockwarden.core.authentication.archives.oddities import OddityCode
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State
from lockwarden.core.extras.backfill.metadata.model import EMPTY_H1
from lockwarden.core.extras.backfill.metadata.plan import PlannedPackage
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.package_streams import ResponseSummary
from lockwarden.core.sources.package_task import PackageTask, fetch_package_evidence
from lockwarden.core.values import Hash, ProblemCode
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.urls.parsing import get_url_host

_MISSING_STATUSES: Final = frozenset({404, 410})
_FORBIDDEN_STATUSES: Final = frozenset({401, 403})
_LIMIT_ANOMALIES: Final = frozenset({OddityCode.TOO_LARGE, OddityCode.TOO_MANY_MEMBERS, OddityCode.RATIO})
_TRANSIENT_ERRORS: Final = frozenset({ArchiveFault.NOT_A_FILE, ArchiveFault.STOPPED, ArchiveFault.UNREADABLE})


class WorkOutcome(Struct, frozen=True, kw_only=True):
    """The result of a download, with archive details if the checksum matched."""

    state: State
    reason: str = ""
    zh: str = ""
    size: int = 0
    facts: ArchiveFacts | None = None


async def process_backfill_package(
    http: HttpClient,
    store: PackageStore,
    package: PlannedPackage,
    *,
    now: Callable[[], float],
    run_id: str,
    worker: str,
) -> JournalLine:
    """Download and hash a package. Server errors are recorded in the returned line. `now` returns Unix time."""
    started = _format_timestamp(now())
    heads: list[ResponseSummary] = []
    outcome = await _download_with_retry(http, store, package, heads)
    last = heads[-1] if heads else None
    facts = outcome.facts
    return JournalLine(
        key=package.key,
        url=package.url,
        zh_expected=package.shasum,
        state=outcome.state,
        reason=outcome.reason,
        zh=outcome.zh,
        size=outcome.size,
        h1_archive="" if facts is None or facts.h1_archive is None else facts.h1_archive.text,
        h1_dir="" if facts is None or facts.h1_directory is None else facts.h1_directory.text,
        entries=0 if facts is None else facts.members,
        unpacked=0 if facts is None else facts.unpacked_size,
        dir_entries=0 if facts is None else facts.folders,
        duplicates=0 if facts is None else facts.repeated,
        oddities=() if facts is None else tuple(str(anomaly.code) for anomaly in facts.oddities),
        redirects=() if last is None else last.redirects,
        final_host="" if last is None else _parse_host(last.url),
        status=0 if last is None else last.status,
        content_type="" if last is None else last.content_type,
        etag="" if last is None else last.etag,
        last_modified="" if last is None else last.last_modified,
        started=started,
        finished=_format_timestamp(now()),
        attempt=len(heads),
        subjects=package.subjects,
        tool_version=__version__,
        run_id=run_id,
        worker=worker,
    )


async def _download_with_retry(
    http: HttpClient, store: PackageStore, package: PlannedPackage, heads: list[ResponseSummary]
) -> WorkOutcome:
    expected_zh = Hash(f"{ZH}:{package.shasum}")
    work = PackageTask(url=package.url, zh=expected_zh)
    for last_try in (False, True):
        try:
            evidence = await fetch_package_evidence(http, store, work, keep=False, on_response=heads.append)
        except SourceError as error:
            last = heads[-1] if heads else None
            # A redirect URL may expire before it is used. Retrying gets a new one.
            if (
                last_try
                or last is None
                or not (last.redirects and last.status in _FORBIDDEN_STATUSES and not last.limited)
            ):
                return _classify_error(error, last)
        else:
            # An error page or truncated body may be transient, so retry a mismatch once.
            if last_try or evidence.package.zh == expected_zh:
                return _classify_download(evidence.package, expected_zh, package, heads[-1])
    raise AssertionError("unreachable")


def _classify_error(error: SourceError, response: ResponseSummary | None) -> WorkOutcome:
    state = State.FAILED
    if error.code == ProblemCode.TOO_LARGE:
        state = State.TOO_LARGE
    elif error.code == ProblemCode.HOST_PAUSED or (response is not None and response.limited):
        state = State.THROTTLED
    elif error.code == ProblemCode.HTTP_STATUS and response is not None and response.status in _MISSING_STATUSES:
        state = State.MISSING
    elif error.code == ProblemCode.HTTP_STATUS and response is not None and response.status in _FORBIDDEN_STATUSES:
        state = State.FORBIDDEN
    elif (
        error.code in {ProblemCode.SHORT_BODY, ProblemCode.LONG_BODY}
        and response is not None
        and response.status == 200
    ):
        return WorkOutcome(
            state=State.CHANGED, reason=f"{error.message} (the server sent content type “{response.content_type}”)"
        )
    return WorkOutcome(state=state, reason=error.message)


def _classify_download(
    download: InspectedPackage, expected_zh: Hash, package: PlannedPackage, response: ResponseSummary
) -> WorkOutcome:
    zh, size, facts = download.zh.value, download.size, download.facts
    if download.zh != expected_zh:
        reason = (
            "the download does not match `shasum` in the registry metadata, even after a retry (the server "
            f"sent content type “{response.content_type}”)"
        )
        return WorkOutcome(state=State.CHANGED, reason=reason, zh=zh, size=size)
    if facts is None or facts.h1_archive is None:
        state, reason = _explain_missing_h1(download)
        return WorkOutcome(state=state, reason=reason, zh=zh, size=size, facts=facts)
    if facts.h1_archive.text == EMPTY_H1:
        return WorkOutcome(
            state=State.CORRUPT, reason="the package archive contains no files", zh=zh, size=size, facts=facts
        )
    conflicts = "; ".join(_describe_conflicts(package, facts.h1_archive.text, size))
    state = State.CONFLICT if conflicts else State.DONE
    return WorkOutcome(state=state, reason=conflicts, zh=zh, size=size, facts=facts)


def _explain_missing_h1(download: InspectedPackage) -> tuple[State, str]:
    error = download.archive_error
    if error is not None:
        return (State.FAILED if error.code in _TRANSIENT_ERRORS else State.CORRUPT), error.message
    fatal = [anomaly for anomaly in download.facts.oddities if anomaly.fatal] if download.facts is not None else []
    state = State.TOO_LARGE if fatal and fatal[0].code in _LIMIT_ANOMALIES else State.CORRUPT
    return state, fatal[0].message if fatal else "cannot compute an h1 hash from the package archive"


def _describe_conflicts(package: PlannedPackage, h1: str, size: int) -> Iterator[str]:
    for claimed_h1, claimed_size in package.claims:
        if claimed_h1 and claimed_h1 != h1:
            yield f"the metadata lists {claimed_h1}, but the downloaded package hashes to {h1}"
        if claimed_size and claimed_size != size:
            yield f"the metadata lists {claimed_size} bytes, but the package has {size}"


def _format_timestamp(seconds: float) -> str:
    return datetime.fromtimestamp(int(seconds), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def _parse_host(url: str) -> str:
    try:
        return get_url_host(httpx.URL(url))
    except httpx.InvalidURL, ValueError:
        return ""
