"""Serve each recorded fault under its own host name and audit it."""

import asyncio
import dataclasses
import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from conformance.recordings import DIRECTORY, Result, Run
from conformance.site import LINUX, AuditRunner, SourceDependencies, build_review, make_lock_file
from servers.faults import OTHER_HOST, STAGES, with_fault
from servers.golden import GoldenWorld
from servers.https import Respond
from servers.journal import Request

from lockwarden.core.review.review import Review
from lockwarden.core.sources.interface import Source
from lockwarden.core.sources.network_mirror.source import NetworkMirrorSource
from lockwarden.core.sources.registry.source import RegistrySource
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.demo.world import Response

MIRROR_STAGES: Final = frozenset({"index", "archives", "mirrorpackage"})
"""Network mirror stages. All other stages belong to the origin registry."""
SETTINGS: Final = ClientSettings(client=Client.OPENTOFU)
CONNECTION_FAULTS: Final = frozenset({"truncated", "reset", "redirectother", "redirecthttp", "s500"})
"""Faults that need a real connection, plus one error status. The others do not depend on the transport."""
_DOMAIN: Final = "example.test"
_REDIRECT_PREFIX: Final = "elsewhere-"
_MOVED: Final = "/moved"
_CONCURRENCY: Final = 12


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """A recorded fault and how OpenTofu handled it."""

    stage: str
    fault: str
    succeeded: bool
    requests: int
    """The number of requests made at this stage."""
    token_sent_to: frozenset[str]
    """Scheme and host of every server that saw a bearer token."""

    def __str__(self) -> str:
        return f"{self.stage}, {self.fault}"

    @property
    def host(self) -> str:
        """The host that serves this fault. It is `localhost` in the recording."""
        return f"{self.stage}-{self.fault}.{_DOMAIN}"

    @property
    def redirect_host(self) -> str:
        return f"{_REDIRECT_PREFIX}{self.host}"

    @property
    def address(self) -> str:
        """The provider that is audited."""
        return f"{_DOMAIN if self.at_mirror else self.host}/acme/plain"

    @property
    def at_mirror(self) -> bool:
        """Whether the fault is in a network mirror rather than the origin registry."""
        return self.stage in MIRROR_STAGES

    @property
    def is_survived(self) -> bool:
        """Whether Lockwarden must succeed. Unlike OpenTofu, it also retries a mirror's listings."""
        return self.succeeded or self.fault in {"s429once", "s503once"}

    @property
    def run(self) -> Run:
        """The fault as a `Run`, for lookups in the table of differences."""
        result = Result(
            succeeded=self.succeeded, hashes=(), summary="", key_id="", crashed=False, changed=self.succeeded
        )
        return Run(client=Client.OPENTOFU, case=self.stage, name=self.fault, result=result)


FAULTS: Final = tuple(
    Fault(
        stage=stage,
        fault=fault,
        succeeded=result["exit"] == 0,
        requests=result["requests"],
        token_sent_to=frozenset(result["token_sent_to"]),
    )
    for stage, faults in json.loads((DIRECTORY / "recorded_faults.json").read_bytes())["faults"].items()
    for fault, result in faults.items()
)


def faulty_world() -> Respond:
    """Return a handler that selects the fault by host name."""
    healthy = GoldenWorld().respond
    faulty = {fault.host: with_fault(healthy, stage=fault.stage, fault=fault.fault) for fault in FAULTS}

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        fault_host = host.removeprefix(_REDIRECT_PREFIX)
        response = faulty[fault_host](host, path, headers)
        rewritten = tuple(
            (name, value.replace(OTHER_HOST, f"{_REDIRECT_PREFIX}{fault_host}")) for name, value in response.headers
        )
        return dataclasses.replace(response, headers=rewritten)

    return respond


def host_token(host: str) -> str:
    """Return a token that is unique to the host."""
    return f"token-of-{host}"


async def audit_faults(world: AuditRunner, faults: Iterable[Fault]) -> dict[Fault, Review]:
    """Audit an entry without hashes against each fault, concurrently."""
    slots = asyncio.Semaphore(_CONCURRENCY)

    async def audit_fault(fault: Fault) -> Review:
        empty = make_lock_file({fault.address: ()}, client=SETTINGS.client)

        def source(tools: SourceDependencies) -> Source:
            if fault.at_mirror:
                return NetworkMirrorSource(tools.http, tools.store, f"https://{fault.host}/mirror/both/", SETTINGS)
            return RegistrySource(tools.http, tools.store, tools.verifier, SETTINGS)

        async with slots:
            audits = await world.run_audits(empty, source, settings=SETTINGS, credentials=host_token)
        return build_review(empty, audits, settings=SETTINGS, platforms=[LINUX])

    async with asyncio.TaskGroup() as group:
        tasks = {fault: group.create_task(audit_fault(fault)) for fault in faults}
    return {fault: task.result() for fault, task in tasks.items()}


def group_by_fault(journal: Iterable[Request]) -> dict[Fault, tuple[Request, ...]]:
    """Group requests by fault, including redirects. Raises KeyError for an unknown host."""
    fault_by_host = {host: fault for fault in FAULTS for host in (fault.host, fault.redirect_host)}
    grouped: dict[Fault, list[Request]] = {fault: [] for fault in FAULTS}
    for request in journal:
        grouped[fault_by_host[request.host]].append(request)
    return {fault: tuple(requests) for fault, requests in grouped.items()}


def count_stage_requests(fault: Fault, requests: tuple[Request, ...]) -> int:
    """Count the requests at the fault's stage for the platform that the client used."""
    paths = [request.path.partition("?")[0].removeprefix(_MOVED) for request in requests]
    return sum(bool(STAGES[fault.stage].search(path)) for path in paths if not _is_other_platform(path))


def _is_other_platform(path: str) -> bool:
    return "/download/" in path and not path.endswith("/linux/amd64")
