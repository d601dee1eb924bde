"""Look up bad hashes in the Git history, so that no hint suggests a `fix` that this history makes it refuse."""

from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.repair_rules import find_suspect_hashes
from lockwarden.core.workspace.context_finder import ContextFinder


def add_committed_entries(file: FileResult, finder: ContextFinder) -> FileResult:
    review = file.review
    if review is None:
        return file
    committed = []
    for provider in review.providers:
        if provider.has_failed and (suspects := find_suspect_hashes(provider)):
            committed += finder.list_committed_entries(Path(review.lock_file.path), provider.address, suspects)
    if not committed:
        return file
    return replace(file, review=review.with_hint_facts(committed_entries=tuple(committed)))
