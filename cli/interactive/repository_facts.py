"""Give the TUI the facts that `lock` gets from the rest of the repository and from its history."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path

from lockwarden.core.audit.plan import apply_session_choice
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.review.review import Review, SelectPackages
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import Hash, ProviderAddress


class RepositoryOnDisk:
    """Each call reads the files again, so that it sees an edit to a root that is not open."""

    def __init__(self, options: AuditOptions, runtime: Runtime, downloads: DownloadedModules) -> None:
        self._options, self._runtime = options, runtime
        self._create_finder = partial(create_checking_loader, runtime=runtime, downloads=downloads)

    def read_evidence(
        self, reviews: Sequence[Review], select: SelectPackages, opened: Sequence[LockFile]
    ) -> list[Review] | None:
        from lockwarden.core.audit.replacements.release_evidence import EvidenceCollector, read_evidence

        collector = EvidenceCollector(self._create_finder(self._options), opened)
        results = []
        for review in reviews:
            result = read_evidence(review, select, collector)
            if result is None:
                return None
            results.append(result)
        return results

    async def search_evidence(
        self,
        reviews: Sequence[Review],
        select: SelectPackages,
        opened: Sequence[LockFile],
        sources: tuple[SourceSpec, ...],
    ) -> list[Review]:
        from lockwarden.core.audit.replacements.release_evidence import EvidenceCollector, add_evidence

        collector = EvidenceCollector(self._create_finder(self._options), opened)
        return await add_evidence(reviews, select, collector, self._choose(sources), self._runtime, ignore_event)

    def find_adding_commit(self, lock_file: Path, address: ProviderAddress, hash_: Hash) -> HashCommit | None:
        from lockwarden.core.commands.advice.hash_commits import LockedHash, find_adding_commits

        wanted = LockedHash(str(lock_file), address, hash_)
        return find_adding_commits([wanted], self._create_finder(self._options)).get(wanted)

    def _choose(self, sources: tuple[SourceSpec, ...]) -> AuditOptions:
        return apply_session_choice(self._options, self._runtime, sources, self._options.platforms)
