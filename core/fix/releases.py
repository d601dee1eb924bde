"""Audits and version lists that all lock files of a fix share."""

from collections import defaultdict
from collections.abc import Iterable, Sequence

from lockwarden.core.audit.batch import LockedRelease, index_by_release
from lockwarden.core.audit.runner import AuditRunner
from lockwarden.core.audit.scheduler import PlatformChoice, ReleasePlan
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.fix.model import FixIncompleteError
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.batch_evaluation import BatchEvaluator
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.values import ClientSettings, Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.errors import SourceError

AuditRequest = tuple[LockedProvider, PlatformChoice]


class Releases:
    """Audits a release again only if more hashes or platforms are needed. No package is downloaded twice."""

    def __init__(self, runner: AuditRunner, specs: Sequence[SourceSpec], settings: ClientSettings) -> None:
        self._runner, self._specs, self.settings = runner, specs, settings
        self.evaluator = BatchEvaluator(settings)
        self.audits: dict[LockedRelease, Audit] = {}
        self._scopes: dict[LockedRelease, tuple[frozenset[Hash], PlatformChoice]] = {}
        self._versions: dict[ProviderAddress, frozenset[Version] | SourceError] = {}

    async def audit(self, requests: Iterable[AuditRequest]) -> None:
        """Extend `audits` to cover each entry's hashes and the chosen platforms."""
        before = dict(self._scopes)
        for entry, choice in requests:
            hashes, known = self._scopes.get((entry.address, entry.version), (entry.hash_set, choice))
            combined = PlatformChoice(
                requested=known.requested | choice.requested,
                all_platforms=known.all_platforms or choice.all_platforms,
                explain=True,
            )
            self._scopes[entry.address, entry.version] = hashes | entry.hash_set, combined
        groups: defaultdict[PlatformChoice, list[ReleasePlan]] = defaultdict(list)
        for (address, version), (hashes, choice) in self._scopes.items():
            if before.get((address, version)) != (hashes, choice):
                groups[choice].append(ReleasePlan(address=address, version=version, locked=hashes))
        for choice, plans in groups.items():
            audits = await self._runner.audit(plans, specs=self._specs, platforms=choice, settings=self.settings)
            self.audits |= index_by_release(audits)

    def get_audit(self, entry: LockedProvider) -> Audit:
        return self.audits[entry.address, entry.version]

    def review(
        self, entry: LockedProvider, context: ReviewContext, platforms: frozenset[Platform] = frozenset()
    ) -> ProviderReview:
        """Evaluate an entry whose release has been audited."""
        return self.evaluator.review(entry, self.get_audit(entry), platforms=platforms, context=context)

    async def list_versions(self, address: ProviderAddress) -> list[Version]:
        """Return the available versions, newest first. Raises FixIncompleteError if any source fails."""
        if address not in self._versions:
            try:
                self._versions[address] = await self._runner.list_versions(address, self._specs, self.settings)
            except SourceError as error:
                self._versions[address] = error
        versions = self._versions[address]
        if isinstance(versions, SourceError):
            raise FixIncompleteError(
                f"the provider's versions could not be listed ({versions.message})", hint=versions.hint
            )
        return sorted(versions, key=lambda version: (version.order_key, version.metadata), reverse=True)
