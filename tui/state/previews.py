"""Review an edit that is not written yet, so that its preview can use the main screen's facts and diff."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.reports.model.release_groups import RootEntry
from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.registry_moves import find_registry_moves
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.model.decisions import Decisions
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.terraform.lockfile.read import parse_lock_file
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.tui.state.entry_diffs import EntryDiff, list_entry_diffs
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.overview import Overview, OverviewBuilder
from lockwarden.tui.state.session import Session


class ProposedFile(NamedTuple):
    before: LockFile
    after: bytes
    review: Review
    """A review of either version. It supplies the rules and the audits."""
    other_audits: Sequence[Audit] = ()


class Preview(NamedTuple):
    overview: Overview
    diffs: Sequence[EntryDiff]
    entries: Sequence[Sequence[RootEntry]]
    """The edited entries, in the order of their files. Those with the same edit and result are grouped."""


def build_preview(proposed: Iterable[ProposedFile], files: Files, second_reader: SecondReader) -> Preview:
    """Blocks for many files. Raises LockwardenError if an edit is not a valid lock file."""
    blank = Session(sources=files.session.sources, platforms=files.session.platforms)
    get_evaluator = cache(BatchEvaluator)
    sessions = {}
    for file in proposed:
        review = _review_edit(file, get_evaluator(file.review.settings), second_reader)
        sessions[Path(file.before.path)] = replace(blank, review=review)
    overview = OverviewBuilder().build(Files(sessions=sessions, root_count=files.root_count))
    _, diffs = list_entry_diffs(overview, sessions, ())

    groups: defaultdict[Hashable, list[RootEntry]] = defaultdict(list)
    for root in overview.roots.values():
        for entry in root.entries:
            old = entry.review.context.sides[0].get_entry(entry.key.address)
            groups[entry.key, entry.summary, old and old.hash_set].append(entry)
    return Preview(overview, diffs, list(groups.values()))


def compare_with_file(review: Review, before: LockFile, audits: Iterable[Audit]) -> Review:
    """Make the lock file as it is now the base of a review."""
    moved = find_registry_moves(before, review.lock_file)
    side = BaseSide(name="", commit="", lock_file=before, moved=moved, audits=tuple(audits))
    change = Comparison(sides=(side,), view_only=True)
    context = replace(review.context, change=change, problems=(), committed=None, proposed_rules=None)
    return replace(review, context=context)


def _review_edit(file: ProposedFile, evaluator: BatchEvaluator, second_reader: SecondReader) -> Review:
    """Return a review of the edited entries alone."""
    after = file.review.lock_file
    if after.data != file.after:
        after = parse_lock_file(file.after, path=after.path, second_reader=second_reader, client=after.client)
    review = replace(file.review, lock_file=after, decisions=Decisions())
    review = compare_with_file(review, file.before, file.other_audits)
    audits = {provider.address: provider.audit for provider in file.review.providers}
    providers = []
    for entry in filter(review.context.change.has_changed, after.providers):
        provider = evaluator.review(
            entry, audits.get(entry.address), platforms=review.platforms, context=review.context
        )
        # The preview has its own warnings about the edit. A repair must not look like a suspicious change.
        change_codes = {change.kind.code for change in provider.changes}
        problems = tuple(problem for problem in provider.problems if problem.code not in change_codes)
        providers.append(replace(provider, problems=problems))
    return replace(review, providers=tuple(providers))
