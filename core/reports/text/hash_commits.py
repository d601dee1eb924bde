"""Say which commits added the bad hashes of a diagnostic."""

from collections import defaultdict
from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.reports.model.findings import LocatedFinding
from lockwarden.core.reports.model.report import ReportDiagnostic
from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.values import Hash
from lockwarden.core.values.text.amounts import format_count, summarize_names

_MAX_COMMITS: Final = 5
_MAX_LOCATIONS: Final = 3


def note_hash_commits(diagnostic: ReportDiagnostic, *, verbose: bool) -> ReportDiagnostic:
    hashes = [located for located in diagnostic.findings if located.finding.all_reasons]
    notes = _describe_commits(hashes, verbose=verbose)
    return replace(diagnostic, notes=(*diagnostic.notes, *notes)) if notes else diagnostic


def _describe_commits(hashes: Sequence[LocatedFinding], *, verbose: bool) -> list[str]:
    """Return a note for each commit. It names its locations, unless that commit added every hash."""
    locations: defaultdict[HashCommit, list[str]] = defaultdict(list)
    for located in hashes:
        review, provider, finding = located.file.review, located.provider, located.finding
        if review and provider and (commit := review.get_hash_commit(provider, Hash(finding.subject))):
            locations[commit].append(f"{located.path}:{finding.line}")

    notes = []
    for commit, places in locations.items():
        names = summarize_names(places, None if verbose else _MAX_LOCATIONS)
        prefix = "" if len(places) == len(hashes) else f"{names}: "
        notes.append(f"{prefix}added in {commit.describe()}")
    if verbose or len(notes) <= _MAX_COMMITS:
        return notes
    return [*notes[:_MAX_COMMITS], f"`-v` shows {format_count(len(notes) - _MAX_COMMITS, 'more commit')}"]
