"""Run audits against the selected sources. The TUI and the commands share `AuditRunner`."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from pathlib import Path
from typing import TYPE_CHECKING, assert_never

from msgspec.structs import replace

from lockwarden.core.audit.configured_sources import are_the_clients, overridden, repository_names, with_sources
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.release_history import SeenReleases
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import AuditPlan, PlatformChoice, ReleasePlan, run_audit
from lockwarden.core.audit.source_specs import SourceSpec, name_sources
from lockwarden.core.cache.package_files import RELEASES
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.cache.releases import KnownReleases
from lockwarden.core.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.cli_config.parser.settings import Method
from lockwarden.core.evidence.events import Report
from lockwarden.core.evidence.source_answers import Audit, SourceKind, SourceRef
from lockwarden.core.sources.interface import Source
from lockwarden.core.system.budget import AuditLimits
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.problem_codes import ProblemCode

if TYPE_CHECKING:
    from lockwarden.core.audit.evidence_recording import RecordedPlan
    from lockwarden.core.audit.network import Network
    from lockwarden.core.sources.local.reading import FolderReading
    from lockwarden.core.values.oci_references import OciRepository
    from lockwarden.core.values.oci_templates import RepositoryNames


class AuditRunner:
    """Runs audits with one HTTP client and one package store, so nothing is downloaded twice."""

    def __init__(
        self,
        *,
        options: AuditOptions,
        runtime: Runtime,
        network: Network | None,
        store: PackageStore,
        report: Report,
        seen: SeenReleases | None = None,
    ) -> None:
        """`network` is None when offline. `history` is None when caching is disabled."""
        self._seen = seen
        self._options = options
        self._place = runtime
        self._report = report
        self._asked = network
        self._store = store
        self._recorded: RecordedPlan | None = None
        if runtime.recorder is not None:
            from lockwarden.core.audit.evidence_recording import RecordedPlan

            self._recorded = RecordedPlan(runtime.recorder)

    async def audit(
        self,
        releases: Sequence[ReleasePlan],
        *,
        specs: Sequence[SourceSpec],
        platforms: PlatformChoice,
        settings: ClientSettings,
        report: Report | None = None,
    ) -> tuple[Audit, ...]:
        """Audit the releases and return the results in the same order.

        `report` overrides the runner's event callback. Raises ToolError if a source needs gpg and it is missing.
        """
        refs = name_sources(specs)
        specs_by_id = {ref.id: spec for ref, spec in zip(refs, specs, strict=True)}
        planned = await asyncio.to_thread(self._served, releases, specs_by_id, settings)
        if self._recorded is not None:
            self._recorded.sources(refs, specs_by_id)
            self._recorded.releases(planned, refs, specs_by_id, settings.client)
        plan = AuditPlan(
            releases=planned,
            sources=tuple(self._source(ref, specs_by_id[ref.id].method, settings) for ref in refs),
            platforms=platforms,
            jobs=self._options.jobs,
            limits=AuditLimits(seconds=self._options.timeout),
            bundles=self._options.attestations,
        )
        evidence = self._place.evidence
        if evidence is not None:
            from lockwarden.core.audit.evidence_replay import run_recorded

            return await run_recorded(plan, report or self._report, evidence.recorded)
        audits = await run_audit(plan, report or self._report)
        if self._seen is not None:
            await asyncio.to_thread(self._seen.keep, audits, now=self._place.now().timestamp())
        return audits

    async def repositories(self, names: RepositoryNames) -> tuple[OciRepository, ...]:
        """List the OCI repositories that match a mirror's template.

        Raises a SourceError if the registry has no catalog, is unreachable or returns an invalid response.
        """
        return await self._network.repositories(names)

    def _served(
        self, releases: Sequence[ReleasePlan], specs: Mapping[str, SourceSpec], settings: ClientSettings
    ) -> tuple[ReleasePlan, ...]:
        """Attach to each release the sources that serve it. Performs blocking I/O."""
        if self._place.evidence is not None:
            recorded = self._place.evidence.replayer.plan.served
            from lockwarden.core.audit.evidence_replay import as_planned

            return tuple(
                as_planned(release, recorded.get((settings.client, release.address, release.version)))
                for release in releases
            )
        configured = self._place.configured
        chained = (
            configured is not None
            and not configured.passed_over
            and tuple(replace(spec, id="") for spec in specs.values()) == configured.sources
            and are_the_clients(configured.installation, configured.surroundings)
        )
        planned = (with_sources(release, specs, chained=chained, reader=settings.reader) for release in releases)
        if configured is None or self._options.sources:
            return tuple(planned)
        return tuple(overridden(release, configured.installation) for release in planned)

    @property
    def _network(self) -> Network:
        if self._asked is None:
            raise NoAnswerError(
                "network access is disabled by `--offline`", stage=Stage.DISCOVERY, code=ProblemCode.OFFLINE
            )
        return self._asked

    def _source(self, ref: SourceRef, method: Method | None, settings: ClientSettings) -> Source:
        evidence = self._place.evidence
        match ref.kind:
            case SourceKind.DIRECT | SourceKind.NETWORK_MIRROR | SourceKind.OCI_MIRROR if self._options.offline:
                from lockwarden.core.sources.offline import OfflineSource

                return OfflineSource(ref)
            case SourceKind.DIRECT:
                return self._network.registry(ref, method, settings)
            case SourceKind.NETWORK_MIRROR:
                return self._network.network_mirror(ref, method, settings)
            case SourceKind.FILESYSTEM_MIRROR:
                from lockwarden.core.sources.local.mirror import FilesystemMirrorSource
                from lockwarden.core.sources.local.reading import OnDisk

                reader = self._reading(ref, OnDisk(Path(ref.location), self._store))
                return FilesystemMirrorSource(Path(ref.location), self._store, id=ref.id, reading=reader)
            case SourceKind.PLUGIN_CACHE | SourceKind.INSTALLED:
                from lockwarden.core.sources.local.reading import OnDisk
                from lockwarden.core.sources.local.unpacked import UnpackedProvidersSource

                reader = self._reading(ref, OnDisk(Path(ref.location)))
                return UnpackedProvidersSource(Path(ref.location), kind=ref.kind, id=ref.id, reading=reader)
            case SourceKind.OCI_MIRROR:
                names = repository_names(ref.location, method) if evidence is None else evidence.names(ref)
                return self._network.oci_mirror(ref, names, settings)
            case _:
                assert_never(ref.kind)

    def _reading(self, ref: SourceRef, folder: FolderReading) -> FolderReading:
        """Return the live, recording or replaying reader for a directory source."""
        if self._place.evidence is not None:
            return self._place.evidence.folder(ref)
        return folder if self._recorded is None else self._recorded.reading(ref, folder)


@asynccontextmanager
async def audit_runner(options: AuditOptions, runtime: Runtime, report: Report) -> AsyncIterator[AuditRunner]:
    """Yield a runner, then close its connections and remove its temporary files."""
    store_type = PackageStore
    if options.fresh:
        from lockwarden.core.cache.fresh_packages import FreshPackageStore

        store_type = FreshPackageStore
    cache_dir = runtime.cache_folder if options.keep_cache else None
    key = None if cache_dir is None or runtime.state_folder is None else UserKey.at(runtime.state_folder / KEY_FILE)
    async with store_type(cache_dir, key=key, now=lambda: runtime.now().timestamp()) as store:
        if options.offline:
            yield AuditRunner(options=options, runtime=runtime, network=None, store=store, report=report)
            return
        # Imported lazily so that offline runs do not load the HTTP stack.
        from lockwarden.core.audit.network import opened_network

        history = None if key is None or cache_dir is None else SeenReleases(KnownReleases(cache_dir / RELEASES, key))
        async with opened_network(options, runtime, store, report) as network:
            yield AuditRunner(
                options=options, runtime=runtime, network=network, store=store, report=report, seen=history
            )
