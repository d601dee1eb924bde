"""Give the hints the facts that take further Git commands. Every command and the TUI end their audit here."""

from collections.abc import Iterable
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.advice.unmerged_approvals import mark_unmerged_approvals
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.repairs.repair_rules import find_suspect_hashes
from lockwarden.core.workspace.context_finder import ContextFinder


def add_advice(results: Iterable[FileResult], finder: ContextFinder) -> tuple[FileResult, ...]:
    """A file without findings costs no Git command."""
    files = tuple(_add_committed_entries(file, finder) for file in results)
    reviews = [file.review for file in files if file.review is not None]
    failing = (review for review in reviews if any(provider.has_failed for provider in review.providers))
    if any(finder.repositories.find_root(Path(review.lock_file.path)) for review in failing):
        from lockwarden.core.commands.advice.hash_commits import add_hash_commits

        files = add_hash_commits(files, finder)
    if any(review.needs_new_rule for review in reviews):
        from lockwarden.core.commands.advice.target_rules import TargetAdvisor

        files = tuple(map(TargetAdvisor(finder).advise, files))
    if any(review.offers_constraint_edit(provider) for review in reviews for provider in review.providers):
        from lockwarden.core.commands.repair_plans.constraints.edit_survey import review_edit_offers

        files = tuple(review_edit_offers(files, finder))
    return mark_unmerged_approvals(files, finder)


def _add_committed_entries(file: FileResult, finder: ContextFinder) -> FileResult:
    """Look up bad hashes in the history, so that no hint suggests a `fix` that this history makes it refuse."""
    review = file.review
    if review is None:
        return file
    committed = []
    for provider in review.providers:
        if provider.has_failed and (suspects := find_suspect_hashes(provider)):
            committed += finder.history.list_committed_entries(Path(review.lock_file.path), provider.address, suspects)
    if not committed:
        return file
    return replace(file, review=review.with_hint_facts(committed_entries=tuple(committed)))
