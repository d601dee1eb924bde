"""Worker tasks that download and hash packages for an audit. Workers persist nothing."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.bundles.model import ErrorRecord
from lockwarden.core.extras.backfill.cluster.worker_resources import ResourcePool
from lockwarden.core.extras.backfill.settings import WorkRuntime
from lockwarden.core.sources.cache.package_metadata import InspectedPackage, PackageRecord
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.remote_workers import RemotePackageRequest
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.package_task import PackageTask, fetch_package_evidence
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import SourceError, ToolError
from lockwarden.core.values.json_depth import check_json_depth


class AuditWorkerSettings(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Download settings sent to the workers of one audit."""

    http: HttpSettings
    here: bool
    """True for local workers, which inherit the coordinator's certificates and proxies."""
    run: str
    """A unique ID, so that runs never share results."""


class _WorkerResponse(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The hashes of one package, or the error that prevented hashing."""

    asked: RemotePackageRequest
    package: PackageRecord | None = None
    failure: ErrorRecord | None = None
    # Details of the failed HTTP response. Reports group failures by them.
    host: str = ""
    status: int | None = None
    server_message: str = ""


_SETTINGS_DECODER: Final = msgspec.json.Decoder(AuditWorkerSettings)
_REQUEST_DECODER: Final = msgspec.json.Decoder(RemotePackageRequest)
_RESPONSE_DECODER: Final = msgspec.json.Decoder(_WorkerResponse)
"""Created at import time: msgspec crashes if two threads race to decode a type for the first time."""


class _Resources(Struct, frozen=True):
    http: HttpClient
    store: PackageStore


AUDIT_RESOURCES: Final[ResourcePool[_Resources]] = ResourcePool()


def hash_package_on_worker(settings: bytes, encoded_request: bytes, runtime: WorkRuntime) -> bytes:
    """Download and hash one package, and return the encoded response. Blocks."""
    request = _REQUEST_DECODER.decode(encoded_request)
    return AUDIT_RESOURCES.run(
        settings,
        lambda: _open_resources(_SETTINGS_DECODER.decode(settings), runtime),
        lambda resources: _hash_package(resources, request),
    )


def close_audit(settings: bytes) -> None:
    """Release the resources of a finished audit. Blocks."""
    AUDIT_RESOURCES.close(settings)


@asynccontextmanager
async def _open_resources(work: AuditWorkerSettings, runtime: WorkRuntime) -> AsyncIterator[_Resources]:
    settings = work.http
    if not work.here:
        worker_settings = HttpSettings.from_environment(runtime.environ, proxies=runtime.proxies())
        settings = replace(
            settings,
            ca_file=worker_settings.ca_file,
            ca_folders=worker_settings.ca_folders,
            client_certificate=worker_settings.client_certificate,
            client_key=worker_settings.client_key,
            proxies=worker_settings.proxies,
        )
    client = HttpClient(settings, now=runtime.now, transport=runtime.transport)
    async with client as http, PackageStore(runtime.scratch, now=runtime.now) as store:
        yield _Resources(http, store)


async def _hash_package(resources: _Resources, request: RemotePackageRequest) -> bytes:
    http = resources.http.with_package_retries(request.retries)
    work = PackageTask(url=request.url, zh=request.zh, size=request.size)
    try:
        evidence = await fetch_package_evidence(http, resources.store, work, keep=False)
    except SourceError as error:
        failure = ErrorRecord.from_error(error, error.message, error.hint)
        return msgspec.json.encode(
            _WorkerResponse(
                asked=request,
                failure=failure,
                host=error.host,
                status=error.status,
                server_message=error.server_message,
            )
        )
    return msgspec.json.encode(_WorkerResponse(asked=request, package=PackageRecord.from_package(evidence.package)))


def decode_worker_response(data: bytes, request: RemotePackageRequest) -> InspectedPackage:
    """Decode and validate a worker's response to `request`.

    Re-raises the worker's SourceError. Raises ToolError if the response is invalid or belongs to another request.
    """
    try:
        check_json_depth(data)
        response = _RESPONSE_DECODER.decode(data)
        package = None if response.package is None else response.package.to_package()
    except (msgspec.MsgspecError, RecursionError, TypeError, ValueError, OverflowError) as error:
        raise _build_response_error(f"malformed data: {error}") from error
    if response.asked != request:
        raise _build_response_error("the result is for a different package than the one requested")
    failure = response.failure
    if failure is not None and response.package is None:
        raise failure.to_error().with_response(
            status=response.status, host=response.host, server_message=response.server_message
        )
    if package is None or failure is not None:
        raise _build_response_error("expected either the package's hashes or an error, but received both or neither")
    claimed = () if package.facts is None else (package.facts.h1_archive, package.facts.h1_directory)
    if package.size < 0 or not all(hash_ is None or Hash(hash_.text).usable for hash_ in (package.zh, *claimed)):
        raise _build_response_error("the package's hash or size is invalid")
    return replace(package, computed_on=None, givers={})


def _build_response_error(reason: str) -> ToolError:
    return ToolError(
        f"invalid response from a Dask worker: {reason}",
        hint="check that all workers run the same Lockwarden version and that only trusted hosts can reach the "
        "scheduler",
    )
