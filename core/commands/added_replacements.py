"""Warn if a change adds a package that another lock file at the base shows to be replaced."""

from collections.abc import Sequence

from msgspec.structs import replace

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.release_evidence import EvidenceCollector, add_evidence
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.gate.new_packages import select_changed
from lockwarden.core.review.gate.replacement_messages import warn_about_added_replacement
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.replacements.model import NewPackages
from lockwarden.core.review.replacements.rules import judge_packages
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode
from lockwarden.core.workspace.context_finder import ContextFinder


async def warn_about_replacements(
    files: Sequence[FileResult], finder: ContextFinder, options: AuditOptions, runtime: Runtime
) -> tuple[FileResult, ...]:
    """The finder must have a base. A file without a new warning is returned as it is."""
    collector = EvidenceCollector(finder, at_base=True)
    results = []
    for file in files:
        result = file
        if file.review is not None:
            (review,) = await add_evidence([file.review], _select_added, collector, options, runtime, runtime.report)
            providers = tuple(_add_warning(review, provider) for provider in review.providers)
            if providers != review.providers:
                result = replace(file, review=replace(file.review, providers=providers))
        results.append(result)
    return tuple(results)


def _select_added(review: Review, provider: ProviderReview) -> NewPackages | None:
    added = review.context.change.find_added_hashes(provider.entry)
    # The TUI advises again after each reload.
    has_warning = any(problem.code is ProblemCode.REPLACEMENT_ADDED for problem in provider.problems)
    if not added or provider.is_pending or has_warning:
        return None
    return select_changed(added, provider, review.context, review.context.sides[0].get_entry(provider.address))


def _add_warning(review: Review, provider: ProviderReview) -> ProviderReview:
    new = _select_added(review, provider)
    if new is None:
        return provider
    for warning in warn_about_added_replacement(judge_packages(new, review.evidence[provider.address]), provider):
        marked = review.context.ignores.mark(warning, [provider.address])
        provider = replace(provider, problems=(*provider.problems, marked))
    return provider
