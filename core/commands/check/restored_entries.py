"""Help a reviewer decide on a revert that cannot be verified. The notes change no verdict and no exit code."""

from collections.abc import Iterator
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.changes.model import EntryChange
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.workspace.baseline.history import iter_earlier_versions
from lockwarden.core.workspace.context_finder import ContextFinder

_SHORT_ID_LENGTH: Final = 12


def note_restored_entries(file: FileResult, finder: ContextFinder) -> FileResult:
    """Add a note to each changed, unverified entry that the same lock file had earlier in the base's history."""
    review = file.review
    if review is None:
        return file
    # Only an entry whose hashes were locked before is worth a search of this file's history.
    unverified = []
    for provider in review.providers:
        was_locked = not provider.entry.hash_set.isdisjoint(
            review.context.change.find_previously_locked(provider.entry)
        )
        is_noted = any(problem.code is ProblemCode.ENTRY_RESTORED for problem in provider.problems)
        if was_locked and not is_noted and provider.exit_code is ExitCode.INCOMPLETE:
            unverified.append(provider)
    if not unverified:
        return file
    path = Path(review.lock_file.path)
    try:
        baseline = finder.history.find_baselines(path, finder.base)[-1]
    except GitError:
        return file
    history = list(iter_earlier_versions(baseline, review.lock_file, finder.second_reader))

    providers = {provider.address: provider for provider in review.providers}
    for provider in unverified:
        for commit, past in history:
            if EntryChange.between(past.provider(provider.address), provider.entry) is None:
                note = _build_note(provider, finder.base, commit)
                providers[provider.address] = replace(provider, problems=(*provider.problems, note))
                break
    return replace(file, review=replace(review, providers=tuple(providers.values())))


def _build_note(provider: ProviderReview, base: str, commit: str) -> Problem:
    history = f"this entry is exactly the one that {base} had at commit {commit[:_SHORT_ID_LENGTH]}"
    matches = list(_describe_mirror_matches(provider)) or ["No mirror's package was matched with its hashes"]
    return Problem(code=ProblemCode.ENTRY_RESTORED, severity=Severity.NOTE, message=". ".join([history, *matches]))


def _describe_mirror_matches(provider: ProviderReview) -> Iterator[str]:
    if provider.audit is None:
        return
    locked = provider.entry.hash_set
    for result in provider.audit.source_answers:
        matching = {package.platform: package.hashes & locked for package in result.packages if package.hashes & locked}
        if result.source.is_origin or not matching:
            continue
        names = []
        for platform, hashes in matching.items():
            schemes = " and ".join(sorted({hash_.scheme for hash_ in hashes}))
            names.append(f"{schemes} for {platform}")
        count = len(frozenset[Hash]().union(*matching.values()))
        total = format_count(len(locked), "hash", "hashes")
        yield f"The packages on {result.source.name} match {count} of its {total} ({', '.join(names)})"
