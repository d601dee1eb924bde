"""Give the TUI the facts that `lock` and `check` get from the rest of the repository and from its history."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from lockwarden.core.audit.plan import apply_session_choice
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.review import Review, SelectPackages
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.errors import UnknownRevisionError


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

    async def advise(self, reviews: Sequence[Review], sources: tuple[SourceSpec, ...], base: str) -> list[Review]:
        from lockwarden.core.commands.advice.run import add_advice

        options = self._choose(sources).with_base(base)
        finder = self._create_finder(options)
        results = (FileResult(path=review.lock_file.path, review=review) for review in reviews)
        files = await asyncio.to_thread(add_advice, results, finder)
        if any(review.adds_hashes for review in reviews):
            from lockwarden.core.commands.check.added_replacements import check_added_packages

            with suppress(UnknownRevisionError):  # There is no commit yet.
                files = await check_added_packages(files, finder.with_base(base or "HEAD"), options, self._runtime)
        return [file.review for file in files if file.review is not None]

    def _choose(self, sources: tuple[SourceSpec, ...]) -> AuditOptions:
        return apply_session_choice(self._options, self._runtime, sources, self._options.platforms)
