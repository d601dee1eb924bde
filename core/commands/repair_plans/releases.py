"""Audits and version lists that all lock files of a fix share."""

from collections.abc import Hashable, Iterable, Sequence
from typing import NamedTuple, Self

from msgspec.structs import replace

from lockwarden.core.audit.batch import LockedRelease, index_by_release
from lockwarden.core.audit.other_releases import add_alternatives
from lockwarden.core.audit.release_scope.approved_hashes import ApprovedHashes
from lockwarden.core.audit.release_scope.installed_copies import Installation
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, RegistryTrust, ReleasePlan
from lockwarden.core.audit.replacements.hash_search import Sources
from lockwarden.core.audit.runner import AuditRunner
from lockwarden.core.audit.scheduling.scheduler import OpenedOrigins
from lockwarden.core.audit.source_selection.configured_sources import select_hiding_mirrors, select_serving_sources
from lockwarden.core.audit.source_selection.source_specs import SourceSpec, name_sources
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceKind
from lockwarden.core.commands.repair_plans.model import FixIncompleteError
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.own_builds.locked_builds import ApprovedBuilds
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ClientSettings, Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.errors import SourceError


class AuditRequest(NamedTuple):
    """Explain an entry's hashes, and hash the packages of the chosen platforms."""

    entry: LockedProvider
    choice: PlatformChoice = PlatformChoice(requested=frozenset())
    trust: RegistryTrust | None = None
    """None if the request works with whatever the release's other requests decide."""
    needs_date: bool = False
    installed_providers: tuple[str, ...] = ()
    """The directories in which to look for a modified copy of the release."""
    approved: ApprovedBuilds = ApprovedBuilds()
    approved_hashes: ApprovedHashes = ApprovedHashes()

    @classmethod
    def for_metadata(cls, entry: LockedProvider) -> Self:
        """Request the release's checksums and signatures, but no package."""
        return cls(replace(entry, hashes=()))

    @classmethod
    def for_cached(cls, entry: LockedProvider) -> Self:
        """Request the metadata, and explain the entry's hashes as far as the cache can."""
        return cls(entry, PlatformChoice(requested=frozenset(), cached_only=True))


class _Scope(NamedTuple):
    """All that was requested for one release."""

    hashes: frozenset[Hash] = frozenset()
    choice: PlatformChoice = PlatformChoice(requested=frozenset(), cached_only=True)
    trust: RegistryTrust | None = None
    needs_date: bool = False
    installed_providers: frozenset[str] = frozenset()
    approved: ApprovedBuilds = ApprovedBuilds()
    approved_hashes: ApprovedHashes = ApprovedHashes()

    def extend(self, request: AuditRequest) -> _Scope:
        requested = self.choice.requested | request.choice.requested
        choice = PlatformChoice(
            requested=requested,
            inherited=requested - self.choice.required - request.choice.required,
            all_platforms=self.choice.all_platforms or request.choice.all_platforms,
            explain=True,
            cached_only=self.choice.cached_only and request.choice.cached_only,
        )
        # The files share one audit, so it must satisfy the strictest policy.
        trust = min((item for item in (self.trust, request.trust) if item is not None), default=None)
        needs_date = self.needs_date or request.needs_date
        directories = self.installed_providers.union(request.installed_providers)
        approved = self.approved | request.approved
        approved_hashes = self.approved_hashes | request.approved_hashes
        hashes = self.hashes | request.entry.hash_set
        return _Scope(hashes, choice, trust, needs_date, directories, approved, approved_hashes)


class Releases:
    """Audits a release again only if more hashes or platforms are needed. No package is downloaded twice."""

    def __init__(self, runner: AuditRunner, specs: Sequence[SourceSpec], settings: ClientSettings) -> None:
        self._runner, self._specs, self.settings = runner, specs, settings
        self.sources = Sources(runner, specs, settings)
        self.evaluator = BatchEvaluator(settings)
        self.audits: dict[LockedRelease, Audit] = {}
        self._scopes: dict[LockedRelease, _Scope] = {}
        self._reviews: dict[Hashable, tuple[ProviderReview, Audit, ReviewContext]] = {}
        """Each keeps its audit and its context alive, so that their `id` is not reused."""
        self._origins: OpenedOrigins = {}
        self._behind_mirror: dict[ProviderAddress, bool] = {}
        self._versions: dict[ProviderAddress, list[Version] | SourceError] = {}

    async def audit(self, requests: Iterable[AuditRequest]) -> None:
        """Extend `audits` to cover the requests. The releases are audited concurrently."""
        before = dict(self._scopes)
        for request in requests:
            release = request.entry.address, request.entry.version
            self._scopes[release] = self._scopes.get(release, _Scope()).extend(request)
        plans = [
            ReleasePlan(
                address=address,
                version=version,
                locked=scope.hashes,
                approved=scope.approved,
                approved_hashes=scope.approved_hashes,
                platforms=scope.choice,
                registry_trust=scope.trust or RegistryTrust.UNAVAILABLE,
                needs_date=scope.needs_date,
                installations=tuple(Installation(path, scope.hashes) for path in sorted(scope.installed_providers)),
            )
            for (address, version), scope in self._scopes.items()
            if before.get((address, version)) != scope
        ]
        if plans:
            unused = PlatformChoice(requested=frozenset())  # Each plan has its own choice.
            audits = await self._runner.audit(
                plans, specs=self._specs, platforms=unused, settings=self.settings, origins=self._origins
            )
            self.audits |= index_by_release(audits)

    async def add_alternatives(self, entries: Iterable[tuple[LockedProvider, ReviewContext]]) -> None:
        """Look for other versions of the entries whose audited release is broken or denied."""
        self.audits |= await add_alternatives(
            entries, self.audits, self._runner, self._specs, self.settings, may_download=True
        )

    def get_audit(self, entry: LockedProvider) -> Audit:
        return self.audits[entry.address, entry.version]

    def review(
        self, entry: LockedProvider, context: ReviewContext, platforms: frozenset[Platform] = frozenset()
    ) -> ProviderReview:
        """Evaluate an entry whose release has been audited. Several steps ask for the same review."""
        audit = self.get_audit(entry)
        key = entry, platforms, id(audit), id(context)
        if key not in self._reviews:
            review = self.evaluator.review(entry, audit, platforms=platforms, context=context)
            self._reviews[key] = review, audit, context
        return self._reviews[key][0]

    async def list_versions(self, address: ProviderAddress) -> list[Version]:
        """Return the available versions, newest first. Raises FixIncompleteError if any source fails."""
        if address not in self._versions:
            try:
                listed = await self._runner.list_versions(address, self._specs, self.settings)
                self._versions[address] = _sort_newest_first(listed)
            except SourceError as error:
                self._versions[address] = error
        versions = self._versions[address]
        if isinstance(versions, SourceError):
            raise FixIncompleteError(
                f"the provider's versions could not be listed ({versions.message})", hint=versions.hint
            )
        return list(versions)

    def list_version_errors(self) -> list[SourceError]:
        """Return the failures of `list_versions` so far."""
        return [result for result in self._versions.values() if isinstance(result, SourceError)]

    def list_installation_sources(self, address: ProviderAddress) -> list[SourceSpec]:
        """Return the sources that `init` would install the provider from."""
        return [spec for spec in self._select_sources(address).values() if not spec.added]

    def list_hiding_mirrors(self, address: ProviderAddress) -> list[SourceSpec]:
        """Return the implied mirrors whose copy of the provider keeps `init` from querying the registry."""
        return list(select_hiding_mirrors(address, self._select_sources(address)).values())

    def _select_sources(self, address: ProviderAddress) -> dict[str, SourceSpec]:
        by_id = {ref.id: spec for ref, spec in zip(name_sources(self._specs), self._specs, strict=True)}
        return select_serving_sources(address, by_id, reader=self.settings.reader)

    def has_listed(self, address: ProviderAddress) -> bool:
        """Return whether `list_versions` has found any version."""
        versions = self._versions.get(address)
        return isinstance(versions, list) and bool(versions)

    def queries_origin(self, address: ProviderAddress) -> bool:
        specs = self._select_sources(address).values()
        return any(spec.kind is SourceKind.DIRECT and not spec.is_implied for spec in specs)

    def is_behind_mirror(self, address: ProviderAddress) -> bool:
        if address not in self._behind_mirror:
            self._behind_mirror[address] = self._runner.is_behind_mirror(address, self.settings)
        return self._behind_mirror[address]

    def list_hidden_versions(self, address: ProviderAddress) -> dict[str, list[Version]]:
        """Return the versions, newest first, in each plugin directory that `provider_installation` turns off."""
        hidden = self._runner.list_hidden_versions(address)
        return {directory: _sort_newest_first(versions) for directory, versions in hidden.items()}

    async def list_origin_versions(self, address: ProviderAddress) -> list[Version] | None:
        """Return the versions at an origin registry that `--with-origin` added, or None if they are unknown."""
        origins = [replace(spec, added=False) for spec in self._specs if spec.added and spec.kind is SourceKind.DIRECT]
        try:
            versions = await self._runner.list_versions(address, origins, self.settings)
        except SourceError:
            return None
        return _sort_newest_first(versions) or None


def _sort_newest_first(versions: Iterable[Version]) -> list[Version]:
    return sorted(versions, key=lambda version: (version.order_key, version.metadata), reverse=True)
