"""A source for OpenTofu's "Provider mirrors in OCI registries", where versions are tags.

Digests identify packages but do not authenticate them.
"""

from collections.abc import Sequence

from lockwarden.core.authentication.evidence.events import EventCallback, LookupStarted
from lockwarden.core.authentication.evidence.source_answers import SourceKind, SourceRef
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.interface import OpenRelease
from lockwarden.core.sources.missing_release import AbsentRelease
from lockwarden.core.sources.oci.registry import OciClient
from lockwarden.core.sources.oci.tags import TagList, list_tags
from lockwarden.core.sources.oci_mirror.lookup import OciReleaseLookup
from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.values import ClientSettings, Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.errors import InputError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.oci_templates import RepositoryNames, expand_repository


class OciMirrorSource:
    """An OCI mirror whose repositories are derived from the `names` template."""

    def __init__(
        self,
        registries: OciClient,
        store: PackageStore,
        names: RepositoryNames,
        settings: ClientSettings,
        *,
        id: str = "",  # noqa: A002 - matches SourceRef.id
    ) -> None:
        """`id` defaults to the template up to its first slash."""
        self.ref = SourceRef(
            id=id or names.text.partition("/")[0], kind=SourceKind.OCI_MIRROR, location=f"oci://{names.text}"
        )
        self._registries = registries
        self._store = store
        self._names = names
        self._settings = settings
        self._tags: SingleFlight[OciRepository, TagList] = SingleFlight()

    async def list_versions(self, address: ProviderAddress) -> frozenset[Version]:
        access = self._registries.get_pull_auth(self._resolve_repository(address))
        return frozenset((await list_tags(self._registries, access)).versions)

    async def open(
        self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
    ) -> OpenRelease:
        """Resolve the version's tag and read its manifests, without downloading packages."""
        report(LookupStarted(address=address, version=version, source=self.ref.id))
        try:
            repository = self._resolve_repository(address)
        except SourceError as error:
            return AbsentRelease.from_error(self.ref, error, address=address, version=version)
        lookup = OciReleaseLookup(
            source=self.ref,
            address=address,
            version=version,
            settings=self._settings,
            registries=self._registries,
            access=self._registries.get_pull_auth(repository),
            store=self._store,
            preferred_platforms=tuple(platforms),
            report=report,
        )
        try:
            lookup.check_listed(await self._tags.get(repository, lambda: list_tags(self._registries, lookup.access)))
            return await lookup.open_release()
        except SourceError as error:
            return lookup.build_failed_release(error)

    def _resolve_repository(self, address: ProviderAddress) -> OciRepository:
        try:
            return expand_repository(self._names, address)
        except InputError as error:
            raise NoAnswerError(
                f"cannot build the OCI repository address for {address}: {error.message}",
                stage=Stage.DISCOVERY,
                code=ProblemCode.OCI_REPOSITORY_ADDRESS,
                hint="add this provider to `exclude` in the `oci_mirror` block, because its address does not map "
                "to a valid OCI repository name",
            ) from error
