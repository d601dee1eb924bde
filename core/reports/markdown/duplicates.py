"""What the Markdown report tells once for several lock files, and what of a file stands open in it."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping, Sequence
from typing import Final

from msgspec import Struct

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.markdown.tables import provider_row
from lockwarden.core.reports.model.failures import Waiting, in_several_files
from lockwarden.core.reports.model.findings import LocatedFinding, findings_of_file, loudest_first
from lockwarden.core.reports.model.grouping import in_several
from lockwarden.core.reports.model.incomplete_sources import collect_causes
from lockwarden.core.reports.model.pending import shared_problems
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

GROUPED: Final = frozenset({ProblemCode.UNCHECKED, ProblemCode.INCOMPLETE})
"""What is told of whole groups under “Not checked”."""
_Words = tuple[str, Hashable, tuple[str, ...]]


class AlikeFindings(Struct, frozen=True):
    """What is told once, each with the files that it is of."""

    rows: Mapping[str, tuple[str, ...]]
    """Rows of providers that changed."""
    told: Mapping[_Words, tuple[str, ...]]
    """Errors and warnings, by all that is said of each but for the line that it stands in."""
    examples: Mapping[_Words, LocatedFinding]
    """One of each."""
    failures: Mapping[Problem, tuple[Waiting, ...]]
    """Failures of sources that several files met."""

    @classmethod
    def of(cls, files: Sequence[FileResult]) -> AlikeFindings:
        """What several of these files have in common."""
        if len(files) < 2:
            return cls({}, {}, {}, {})
        reviews = [(file.path, file.review) for file in files if file.review is not None]
        rows = (
            (path, provider_row(review, provider)) for path, review in reviews for provider in changed_providers(review)
        )
        failures = in_several_files(files)
        told = [(file.path, one) for file in files for one in own_findings(file, failures) if stands_open(one)]
        words = ((path, _words_of(one)) for path, one in told if one.provider is not None)
        return cls(in_several(rows), in_several(words), {_words_of(one): one for _, one in reversed(told)}, failures)

    def without(self, told: Iterable[LocatedFinding]) -> list[LocatedFinding]:
        """What is not told once for several files."""
        return [each for each in told if _words_of(each) not in self.told]


def own_findings(file: FileResult, failures: Iterable[Problem]) -> list[LocatedFinding]:
    """What is told of a file by itself, without the failures that several of its providers, or other files, met."""
    own = () if file.review is None else shared_problems(loudest_first(file.review))
    shared = collect_causes((*own, *failures))
    return [each for each in findings_of_file(file) if each.finding.cause not in shared]


def changed_providers(review: Review) -> list[ProviderReview]:
    """The providers that the change touches, the loudest first."""
    return [provider for provider in loudest_first(review) if provider.changes]


def stands_open(told: LocatedFinding) -> bool:
    """Whether it is never folded away: an error, or a warning that no group tells of."""
    finding = told.finding
    return finding.severity is Severity.ERROR or (finding.severity is Severity.WARNING and finding.code not in GROUPED)


def _words_of(told: LocatedFinding) -> _Words:
    """All that is said of it but for the line that it stands in, which each file has its own of."""
    release = "" if told.provider is None else f"{told.provider.address} {told.provider.entry.version}"
    return release, told.finding.key, told.finding.lines
