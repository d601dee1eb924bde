"""Worker tasks that download and hash packages for an audit. Workers persist nothing."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.backfill.cluster.worker_resources import HeldOpen
from lockwarden.core.backfill.settings import WorkRuntime
from lockwarden.core.bundles.model import ErrorRecord
from lockwarden.core.cache.package_metadata import KnownPackage, WrittenPackage
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.http.client import HttpClient
from lockwarden.core.http.remote_workers import AskedPackage
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.core.sources.package_task import PackageWork, package_evidence
from lockwarden.core.values.errors import SourceError, ToolError
from lockwarden.core.values.hashes import Hash


class AuditWork(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Download settings sent to the workers of one audit."""

    http: HttpSettings
    here: bool
    """True for local workers, which inherit the coordinator's certificates and proxies."""
    run: str
    """A unique ID, so that runs never share results."""


class _Answer(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The hashes of one package, or the error that prevented hashing."""

    asked: AskedPackage
    package: WrittenPackage | None = None
    failure: ErrorRecord | None = None


_WORK: Final = msgspec.json.Decoder(AuditWork)
_ASKED: Final = msgspec.json.Decoder(AskedPackage)
_ANSWER: Final = msgspec.json.Decoder(_Answer)
"""Created at import time: msgspec crashes if two threads race to decode a type for the first time."""


class _Open(Struct, frozen=True):
    http: HttpClient
    store: PackageStore


OPEN: Final[HeldOpen[_Open]] = HeldOpen()


def look_at(settings: bytes, asked: bytes, place: WorkRuntime) -> bytes:
    """Download and hash one package, and return the encoded response. Blocks."""
    request = _ASKED.decode(asked)
    return OPEN.run(
        settings, lambda: _opened(_WORK.decode(settings), place), lambda resources: _looked(resources, request)
    )


def close_audit(settings: bytes) -> None:
    """Release the resources of a finished audit. Blocks."""
    OPEN.close(settings)


@asynccontextmanager
async def _opened(work: AuditWork, place: WorkRuntime) -> AsyncIterator[_Open]:
    settings = work.http
    if not work.here:
        worker_settings = HttpSettings.from_environment(place.environ, proxies=place.proxies())
        settings = replace(
            settings,
            ca_file=worker_settings.ca_file,
            ca_folders=worker_settings.ca_folders,
            client_certificate=worker_settings.client_certificate,
            client_key=worker_settings.client_key,
            proxies=worker_settings.proxies,
        )
    client = HttpClient(settings, now=place.now, transport=place.transport)
    async with client as http, PackageStore(place.scratch, now=place.now) as store:
        yield _Open(http, store)


async def _looked(opened: _Open, asked: AskedPackage) -> bytes:
    http = opened.http.with_package_retries(asked.retries)
    work = PackageWork(url=asked.url, zh=asked.zh, size=asked.size)
    try:
        evidence = await package_evidence(http, opened.store, work, keep=False)
    except SourceError as error:
        failure = ErrorRecord.of(error, error.message, error.hint)
        return msgspec.json.encode(_Answer(asked=asked, failure=failure))
    return msgspec.json.encode(_Answer(asked=asked, package=WrittenPackage.of(evidence.package)))


def package_of(answer: bytes, asked: AskedPackage) -> KnownPackage:
    """Decode and validate a worker's response to `request`.

    Re-raises the worker's SourceError. Raises ToolError if the response is invalid or belongs to another request.
    """
    try:
        response = _ANSWER.decode(answer)
        package = None if response.package is None else response.package.known()
    except (msgspec.MsgspecError, RecursionError, TypeError, ValueError, OverflowError) as error:
        raise _unbelievable(f"malformed data: {error}") from error
    if response.asked != asked:
        raise _unbelievable("it describes a different package")
    failure = response.failure
    if failure is not None and response.package is None:
        raise failure.error()
    if package is None or failure is not None:
        raise _unbelievable("expected either a package or an error")
    claimed = () if package.facts is None else (package.facts.h1_archive, package.facts.h1_directory)
    if package.size < 0 or not all(hash_ is None or Hash(hash_.text).usable for hash_ in (package.zh, *claimed)):
        raise _unbelievable("invalid hash or size")
    return replace(package, computed_on=None, givers={})


def _unbelievable(why: str) -> ToolError:
    return ToolError(
        f"invalid response from a worker: {why}",
        hint="check that all workers run the same Lockwarden version and that only trusted hosts can reach the "
        "scheduler",
    )
