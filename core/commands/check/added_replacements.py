"""Compare the packages that a change adds with the other lock files at the base, and with their history."""

import asyncio
from collections.abc import Sequence

from msgspec.structs import replace

from lockwarden.core.audit.replacements.release_evidence import EvidenceCollector, add_evidence
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.gate.added_replacements import report_added_replacement
from lockwarden.core.review.gate.new_packages import select_changed
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.replacements.model import NewPackages
from lockwarden.core.review.replacements.rules import judge_packages
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode
from lockwarden.core.workspace.context_finder import ContextFinder


async def check_added_packages(
    files: Sequence[FileResult], finder: ContextFinder, options: AuditOptions, runtime: Runtime
) -> tuple[FileResult, ...]:
    """The finder must have a base. A file without a new problem is returned as it is."""
    collector = EvidenceCollector(finder, at_base=True)
    results = []
    for file in files:
        await asyncio.sleep(0)  # Most files need no request, and the TUI must handle keys in between.
        result = file
        if file.review is not None:
            (review,) = await add_evidence([file.review], _select_added, collector, options, runtime, runtime.report)
            providers = tuple(_add_problem(review, provider) for provider in review.providers)
            if providers != review.providers:
                result = replace(file, review=replace(file.review, providers=providers))
        results.append(result)
    return tuple(results)


def _select_added(review: Review, provider: ProviderReview) -> NewPackages | None:
    added = review.context.change.find_added_hashes(provider.entry)
    # The TUI advises again after each reload.
    is_reported = any(problem.code is ProblemCode.REPLACEMENT_ADDED for problem in provider.problems)
    if not added or provider.is_pending or is_reported:
        return None
    return select_changed(added, provider, review.context, review.context.sides[0].get_entry(provider.address))


def _add_problem(review: Review, provider: ProviderReview) -> ProviderReview:
    new = _select_added(review, provider)
    if new is None:
        return provider
    judgements = judge_packages(new, review.evidence[provider.address])
    problem = report_added_replacement(judgements.values(), provider, review.context)
    if problem is None:
        return provider
    return replace(provider, problems=(*provider.problems, problem))
