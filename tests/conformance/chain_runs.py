"""Recorded `init` runs with several installation methods, and equivalent sources to audit."""

import asyncio
import json
import re
import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, Final

from builders.run_results import locked
from conformance.recordings import DIRECTORY

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.scheduling.scheduler import AuditPlan, run_audit
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.coverage.chain import ChainVerdict, evaluate_install_chain
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.interface import SignatureVerifierPort, Source
from lockwarden.core.sources.local.mirror import FilesystemMirrorSource
from lockwarden.core.sources.network_mirror.source import NetworkMirrorSource
from lockwarden.core.sources.registry.source import RegistrySource
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site, write_packed
from lockwarden.demo.releases import DISCOVERY, Release, build_registry_sites
from lockwarden.demo.transport import WorldTransport
from lockwarden.demo.world import Response, World

ADDRESS: Final = ProviderAddress.parse("example.test/acme/widget")
MIRROR_HOST: Final = "mirror.example.test"
LINUX: Final = Platform("linux", "amd64")
RECORDED: Final[Mapping[str, Any]] = json.loads((DIRECTORY / "recorded_chain.json").read_bytes())
_RUN_NAME: Final = re.compile(r"(?P<methods>\S+) (?P<what>.+) lock=(?P<lock>\S+)(?P<flags>.*)")
_AVAILABILITY: Final = re.compile(r"mirror has (?P<mirror>\S+) direct has (?P<direct>\S+) folder has (?P<fs>\S+) .*")
_FAULT: Final = re.compile(r"(?P<method>mirror|direct|folder) (?P<document>\S+) ?(?P<answer>.*)")
_VERSIONS: Final = ("1.2.2", "1.2.3")


@dataclass(frozen=True, kw_only=True)
class ChainRun:
    """A recorded run. Its name encodes the scenario."""

    name: str

    def __str__(self) -> str:
        return self.name

    @cached_property
    def _parts(self) -> re.Match[str]:
        match = _RUN_NAME.fullmatch(self.name)
        assert match is not None
        return match

    @property
    def methods(self) -> tuple[str, ...]:
        """The installation methods (`direct`, `mirror`, `fs`) in configured order."""
        return tuple(self._parts["methods"].split("+"))

    @cached_property
    def versions(self) -> Mapping[str, tuple[str, ...]]:
        """The versions that each method has."""
        if match := _AVAILABILITY.fullmatch(self._parts["what"]):
            return {name: () if match[name] == "none" else (match[name],) for name in ("mirror", "direct", "fs")}
        return dict.fromkeys(("mirror", "direct", "fs"), ("1.2.3",))

    @property
    def version(self) -> str:
        """The version that `init` selects: the locked one, or the newest if unlocked or upgrading."""
        if self._parts["lock"] != "-" and "-upgrade" not in self._parts["flags"]:
            return self._parts["lock"]
        return max(version for method in self.methods for version in self.versions[method] or _VERSIONS[:1])

    @property
    def fault(self) -> re.Match[str] | None:
        """The method, document and response of the injected fault, if any."""
        return None if _AVAILABILITY.fullmatch(self._parts["what"]) else _FAULT.fullmatch(self._parts["what"])

    def recorded(self, client: Client) -> tuple[bool, str | None]:
        """Whether `init` succeeded, and which method the package came from."""
        result = RECORDED[self.name][client.value]
        return result["exit"] == 0, result["from"]


RUNS: Final = tuple(ChainRun(name=name) for name in RECORDED)


class ChainWorld:
    """Recreates the servers and filesystem mirror of a recorded run."""

    def __init__(self, releases: Sequence[Release], verifier: SignatureVerifierPort) -> None:
        self.releases = {release.version: release for release in releases}
        self._verifier = verifier

    def verdicts(self, runs: Iterable[ChainRun], client: Client, directory: Path) -> dict[ChainRun, ChainVerdict]:
        """Evaluate each run's installation chain for linux_amd64, using one subdirectory per run."""

        async def evaluate_all() -> dict[ChainRun, ChainVerdict]:
            return {run: await self._verdict(run, client, directory / str(i)) for i, run in enumerate(runs)}

        return asyncio.run(evaluate_all())

    async def _verdict(self, run: ChainRun, client: Client, directory: Path) -> ChainVerdict:
        entry = locked(
            *(Hash(text) for package in self.releases[run.version].packages.values() for text in package.hashes)
        )
        audit = await self._audit(run, client, directory)
        (verdict,) = evaluate_install_chain(entry, audit, settings=ClientSettings(client=client), platforms=[LINUX])
        return verdict

    async def _audit(self, run: ChainRun, client: Client, directory: Path) -> Audit:
        """Query every installation method of the run."""
        settings = ClientSettings(client=client)
        self._write_mirror(run, directory)
        transport = WorldTransport(self._world(run))
        async with (
            HttpClient(HttpSettings(), transport=transport, sleep=_no_wait, now=time.time) as http,
            PackageStore(None, now=time.time) as store,
        ):
            sources: dict[str, Source] = {
                "direct": RegistrySource(http, store, self._verifier, settings),
                "mirror": NetworkMirrorSource(http, store, f"https://{MIRROR_HOST}/", settings, id="mirror"),
                "fs": FilesystemMirrorSource(directory, store, id="fs"),
            }
            release = ReleasePlan(
                address=ADDRESS, version=Version.parse(run.version), locked=frozenset(), chain=run.methods
            )
            plan = AuditPlan(
                releases=(release,),
                sources=tuple(sources[method] for method in run.methods),
                platforms=PlatformChoice(requested=frozenset({LINUX})),
            )
            (audit,) = await run_audit(plan, ignore_event)
            return audit

    def _world(self, run: ChainRun) -> World:
        direct = tuple(self.releases[version] for version in run.versions["direct"])
        mirror = [_mirrored(self.releases[version]) for version in run.versions["mirror"]]
        site = build_mirror_site(f"https://{MIRROR_HOST}/", mirror) if mirror else (MIRROR_HOST, {})
        world = World.from_sites([*build_registry_sites(direct), site])
        fault = run.fault
        if fault is None or fault["method"] == "folder":
            return world
        host = MIRROR_HOST if fault["method"] == "mirror" else ADDRESS.hostname.ascii
        return world.with_responses(host, self._fault_responses(fault))

    def _fault_responses(self, fault: re.Match[str]) -> Mapping[str, Response]:
        release = self.releases["1.2.3"]
        prefix = f"/{ADDRESS}/"
        paths: dict[tuple[str, str], Iterable[str]] = {
            ("direct", "discovery"): [DISCOVERY],
            ("direct", "versions"): [release.versions_path],
            ("direct", "no"): [release.versions_path],
            ("direct", "download"): [release.metadata_path("linux_amd64")],
            ("direct", "sums"): [release.sums_path],
            ("direct", "signature"): [release.signature_path],
            ("direct", "package"): [release.package_path("linux_amd64")],
            ("mirror", "index"): [f"{prefix}index.json"],
            ("mirror", "version"): [f"{prefix}1.2.3.json"],
            ("mirror", "package"): [f"{prefix}terraform-provider-widget_1.2.3_linux_amd64.zip"],
        }
        return dict.fromkeys(paths[fault["method"], fault["document"]], _make_response(fault["answer"]))

    def _write_mirror(self, run: ChainRun, directory: Path) -> None:
        fault = run.fault
        kind = fault["document"] if fault is not None and fault["method"] == "folder" else ""
        if kind == "empty":
            return
        directory.mkdir()
        versions = ("1.2.2",) if kind == "older" else run.versions["fs"]
        for version in versions:
            mirrored = _mirrored(self.releases[version])
            packages = {
                name: package for name, package in mirrored.packages.items() if kind != "other" or name != str(LINUX)
            }
            write_packed(directory, [MirroredRelease(address=str(ADDRESS), version=version, packages=packages)])
        if kind == "junk":
            for archive in directory.rglob("*.zip"):
                archive.write_bytes(b"this is no archive")


def _make_response(text: str) -> Response:
    match text:
        case "html":
            return Response(headers=(("Content-Type", "text/html"),), body=b"<html>Please log in</html>")
        case "junk":
            return Response.from_bytes(b"this is no archive")
        case "no versions":
            # Null suits both protocols: a registry uses a list and a mirror uses an object.
            return Response.from_json({"versions": None})
        case "no archives":
            return Response.from_json({"archives": {}})
        case _:
            return Response.from_status(int(text), text="no\n")


def _mirrored(release: Release) -> MirroredRelease:
    return MirroredRelease(address=release.address, version=release.version, packages=release.packages)


async def _no_wait(seconds: float) -> None:
    await asyncio.sleep(0)
