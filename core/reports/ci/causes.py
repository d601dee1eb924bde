"""Find the findings behind a diagnostic, and name a few of their roots.

A diagnostic lists only some of its locations, and the text report names every root that has an error.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from typing import Final

from lockwarden.core.reports.ci.selection import needs_review
from lockwarden.core.reports.model.findings import LocatedFinding
from lockwarden.core.reports.model.problems import ProblemKey, group_problems
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.model.report import Location, ReportDiagnostic
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.amounts import format_count

MAX_ROOTS: Final = 3
_ROOTS_NOTE: Final = re.compile(r"affects (?P<count>[\d,]+) roots: (?P<names>.*)", re.DOTALL)
_OMITTED_LOCATIONS_NOTE: Final = re.compile(r"occurs at \d+ locations in .*")
_Place = tuple[ProblemCode | None, Severity, str, int | None]


class Causes:
    def __init__(self, result: RunResult) -> None:
        self._findings: defaultdict[_Place, list[LocatedFinding]] = defaultdict(list)
        self._problems: defaultdict[_Place, set[ProblemKey]] = defaultdict(set)
        self._members: defaultdict[ProblemKey, list[LocatedFinding]] = defaultdict(list)
        for problem, findings in group_problems((*result.files, *result.unlocked_roots), folds=True).items():
            for located in findings:
                if not needs_review(located, result):
                    continue
                place = (located.finding.code, located.finding.severity, located.path, located.finding.line)
                self._findings[place].append(located)
                self._problems[place].add(problem)
                self._members[problem].append(located)

    def list_findings(self, diagnostic: ReportDiagnostic) -> list[LocatedFinding]:
        """Return the findings at the locations that the diagnostic lists. A module's diagnostic has none."""
        places = (_identify(diagnostic, location) for location in diagnostic.locations)
        return [located for place in places for located in self._findings[place]]

    def list_notes(self, diagnostic: ReportDiagnostic) -> list[str]:
        """Return the diagnostic's notes. If several roots have the cause, the first note names and counts them."""
        notes = [note for note in diagnostic.notes if not _OMITTED_LOCATIONS_NOTE.fullmatch(note)]
        for note in notes:
            if match := _ROOTS_NOTE.fullmatch(note):
                notes.remove(note)
                return [_shorten_roots_note(match, diagnostic.severity), *notes]

        roots = _list_roots(self.list_findings(diagnostic))
        lists_every_location = len(notes) == len(diagnostic.notes)
        if not lists_every_location:
            roots = self._find_all_roots(diagnostic)
        if len(roots) <= 1:
            return list(diagnostic.notes)
        return [f"affects {format_count(len(roots), 'root')}: {summarize_roots(roots, MAX_ROOTS)}", *notes]

    def _find_all_roots(self, diagnostic: ReportDiagnostic) -> tuple[str, ...]:
        """Return nothing if the listed locations fit several problems that have different roots."""
        candidates = (self._problems[_identify(diagnostic, location)] for location in diagnostic.locations)
        alternatives = {_list_roots(self._members[problem]) for problem in set.intersection(*candidates)}
        if len(alternatives) != 1:
            return ()
        return alternatives.pop()


def _identify(diagnostic: ReportDiagnostic, location: Location) -> _Place:
    return diagnostic.code, diagnostic.severity, location.path, location.line


def _list_roots(findings: Iterable[LocatedFinding]) -> tuple[str, ...]:
    affected_first = sorted(findings, key=lambda located: located.file.is_unaffected)
    return tuple(dict.fromkeys(located.file.lock_path for located in affected_first))


def _shorten_roots_note(note: re.Match[str], severity: Severity) -> str:
    omitted = int(note["count"].replace(",", "")) - MAX_ROOTS
    # The note of a warning is short already.
    if severity is not Severity.ERROR or omitted <= 0:
        return note[0]
    names = ", ".join(note["names"].split(", ")[:MAX_ROOTS])
    return f"affects {note['count']} roots: {names} and {omitted} more"
