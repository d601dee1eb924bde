"""Find the approvals that are not merged yet, so that a run without a base does not report them as settled."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, Approval, normalize_approval
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.context_finder import ContextFinder

if TYPE_CHECKING:
    from lockwarden.core.workspace.git.repository import Repository


def mark_unmerged_approvals(files: tuple[FileResult, ...], finder: ContextFinder) -> tuple[FileResult, ...]:
    """A run without an approved warning costs no Git command."""
    providers = (provider for file in files if file.review is not None for provider in file.review.providers)
    has_approved = any(problem.is_approved for provider in providers for problem in provider.problems)
    if not finder.trusts_working_tree or not has_approved:
        return files
    return tuple(map(_Marker(finder).mark, files))


class _Marker:
    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder
        self._merged: dict[Path, set[Approval]] = {}

    def mark(self, file: FileResult) -> FileResult:
        review = file.review
        if review is None or not review.context.approvals.records:
            return file
        repository = self._finder.repositories.find(Path(review.lock_file.path))
        # Outside Git, there is no merge to wait for.
        if repository is None:
            return file
        if repository.root not in self._merged:
            self._merged[repository.root] = _read_merged_approvals(repository)

        unmerged = set()
        for provider in review.providers:
            records = review.context.approvals.list_for(provider.address, provider.entry.version)
            if not self._merged[repository.root].issuperset(map(normalize_approval, records)):
                unmerged.add(provider.address)
        return replace(file, review=replace(review, unmerged_approvals=frozenset(unmerged)))


def _read_merged_approvals(repository: Repository) -> set[Approval]:
    from lockwarden.core.trust.approvals.read import read_approvals
    from lockwarden.core.workspace.git.branches import list_long_lived_branches

    merged: set[Approval] = set()
    try:
        # A checkout in CI may have no branches.
        for tip in list_long_lived_branches(repository.git) or [repository.resolve_commit("HEAD")]:
            if data := repository.read_regular_file(tip, APPROVALS_FILE):
                merged.update(map(normalize_approval, read_approvals(data, path=APPROVALS_FILE).records))
    except LockwardenError:
        return set()  # The warnings stay open.
    return merged
