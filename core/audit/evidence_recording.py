"""Record an audit as an evidence bundle."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final

from lockwarden.core.audit.configured_sources import repository_names
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.scheduler import PlatformChoice, ReleasePlan
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.bundles.directories import RecordingFolder
from lockwarden.core.bundles.model import PlatformsRecord, ReleaseRecord, SourceRecord, lock_file_digest
from lockwarden.core.bundles.recording import Recorder
from lockwarden.core.bundles.redaction import bare
from lockwarden.core.cli_config.parser.settings import NetworkMirror
from lockwarden.core.evidence.source_answers import SourceKind, SourceRef
from lockwarden.core.sources.local.reading import FolderReading
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.oci_templates import repository_of
from lockwarden.core.workspace.lock_files import Loaded

_FOLDERS: Final = frozenset({SourceKind.FILESYSTEM_MIRROR, SourceKind.PLUGIN_CACHE, SourceKind.INSTALLED})
_HOMES: Final = ("HOME", "TMPDIR", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME")


def recorder_for(options: AuditOptions, runtime: Runtime, directory: Path) -> Recorder:
    """Create a recorder that redacts local paths from the bundle."""
    directories = (str(path) for path in (directory, runtime.cache_folder, runtime.state_folder) if path is not None)
    source_directories = (spec.location for spec in runtime.sources_for(options) if spec.kind in _FOLDERS)
    roots = (*directories, *source_directories, *(runtime.environ.get(name, "") for name in _HOMES))
    return Recorder(now=runtime.now, roots=tuple(root.rstrip("/") for root in roots if root.rstrip("/")))


class RecordedPlan:
    """Records the audited releases and the sources that serve them."""

    def __init__(self, recorder: Recorder) -> None:
        self._recorder = recorder
        self._names: dict[str, str] = {}

    def sources(self, refs: Iterable[SourceRef], specs: Mapping[str, SourceSpec]) -> None:
        """Record the sources, omitting the paths of local directories."""
        for ref in refs:
            name = self._name(ref)
            mirror = specs[ref.id].method
            self._recorder.sources.setdefault(
                name,
                SourceRecord(
                    id=name,
                    kind=ref.kind,
                    location=name if ref.kind in _FOLDERS else bare(ref.location),
                    trusted=isinstance(mirror, NetworkMirror) and mirror.trust_all_hashes,
                ),
            )

    def releases(
        self,
        releases: Sequence[ReleasePlan],
        refs: Sequence[SourceRef],
        specs: Mapping[str, SourceSpec],
        client: Client,
    ) -> None:
        """Record which sources serve each release."""
        for release in releases:
            served = [ref for ref in refs if release.sources is None or ref.id in release.sources]
            for ref in served:
                if ref.kind is SourceKind.OCI_MIRROR:
                    self._note_repository(ref, specs[ref.id], release.address)
            record = ReleaseRecord(
                address=str(release.address),
                version=str(release.version),
                sources=sorted(map(self._name, served)),
                chain=[self._names.get(source_id, source_id) for source_id in release.chain],
            )
            self._recorder.plan(client, record)

    def reading(self, ref: SourceRef, reading: FolderReading) -> FolderReading:
        """Wrap a directory reader so that its results are recorded."""
        return RecordingFolder(reading, self._recorder, self._name(ref))

    def _name(self, ref: SourceRef) -> str:
        """Return the source's ID, or a placeholder if the ID is a local path."""
        if ref.id not in self._names:
            is_safe = ref.kind not in _FOLDERS or not Path(ref.id).is_absolute()
            self._names[ref.id] = ref.id if is_safe else f"folder {len(self._names) + 1}"
        return self._names[ref.id]

    def _note_repository(self, ref: SourceRef, spec: SourceSpec, address: ProviderAddress) -> None:
        try:
            repository = repository_of(repository_names(ref.location, spec.method), address)
        except InputError:
            return  # The provider has no repository during replay either.
        self._recorder.sources[self._name(ref)].repositories[str(address)] = str(repository)


def made_bundle(
    recorder: Recorder, loaded: Iterable[Loaded], choice: PlatformChoice, runtime: Runtime, *, tool: str
) -> bytes:
    """Serialize the recorded audit as a bundle. Raises BundleTooLargeError."""
    lock_files = [file.lock_file for file in loaded if file.lock_file is not None]
    runtimes = {file.client: runtime.select_client(file.client) for file in lock_files}
    services = {
        client: configured.services(client)
        for client in Client
        if (configured := runtimes.get(client, runtime).configured) is not None
    }
    return recorder.bundle(
        tool=tool,
        lock_files=[lock_file_digest(file.data) for file in lock_files],
        platforms=PlatformsRecord(wanted=sorted(map(str, choice.wanted)), explain=choice.explain, every=choice.every),
        services=services,
    )
