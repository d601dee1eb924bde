"""The report model that the text, Markdown and HTML formats render. Renderers must escape every string."""

from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.reports.model.findings import LocatedFinding
from lockwarden.core.values import ProblemCode, Severity


class Mark(StrEnum):
    """A status symbol. It also selects the colour."""

    PASSED = "✓"
    FAILED = "✗"
    WARNING = "▲"
    UNCHECKED = "?"
    NOTE = "·"


OLD_PROBLEMS_TITLE: Final = "Already present at the base, in roots that this change does not affect"
SEVERITY_MARKS: Final = {Severity.ERROR: Mark.FAILED, Severity.WARNING: Mark.WARNING, Severity.NOTE: Mark.NOTE}


class Location(Struct, frozen=True):
    path: str
    line: int | None = None
    source_line: str = ""

    def __str__(self) -> str:
        return self.path if self.line is None else f"{self.path}:{self.line}"


class ReportDiagnostic(Struct, frozen=True, kw_only=True):
    """One problem, with the locations that it affects."""

    severity: Severity
    code: ProblemCode | None
    message: str
    locations: tuple[Location, ...] = ()
    notes: tuple[str, ...] = ()
    hints: tuple[str, ...] = ()
    snippet: tuple[str, ...] = ()
    """Lines to paste, which the last hint introduces. Only a hook's text report has them."""
    from_loading: bool = False
    """Commands print these to stderr before the audit starts, so the text on stdout does not repeat them."""
    is_old: bool = False
    """Whether only roots that the change does not affect have the problem."""
    is_checklist: bool = False
    """Whether the reviewer has to read every note, so that a format should show as many as it can."""
    is_ignored: bool = False
    """Whether an `ignore` block hides the problem. Only a verbose report shows it, among the notes."""
    findings: tuple[LocatedFinding, ...] = ()
    """All findings of the lock files that this stands for. `locations` lists only some of them."""
    root_notes: tuple[str, ...] = ()
    """The `notes` that name or count the roots and the locations. A format with less room replaces them."""

    @property
    def label(self) -> str:
        if self.is_ignored:
            return f"ignored[{self.code}]"
        return self.severity if self.code is None else f"{self.severity}[{self.code}]"

    @property
    def footnotes(self) -> tuple[tuple[str, str], ...]:
        """The notes and hints as `(label, text)`."""
        return (*(("note", note) for note in self.notes), *(("help", hint) for hint in self.hints))


class Item(Struct, frozen=True):
    """A list entry, such as a provider or a lock file."""

    name: str
    columns: tuple[str, ...] = ()
    mark: Mark | None = None
    details: tuple[str, ...] = ()
    table: tuple[tuple[str, ...], ...] = ()
    """The first row is the header."""
    link: str = ""
    """The URL of the release notes."""
    is_sentence: bool = False
    """Whether `name` is text, and not an identifier."""
    is_routine: bool = False
    """Whether it is a passing upgrade with nothing to review, which a failing report may only count."""


class Section(Struct, frozen=True):
    title: str
    items: tuple[Item, ...]
    collapsed: bool = False
    """Whether a format may hide the items until the reader expands them."""
    header: tuple[str, ...] = ()
    """If set, Markdown shows a table with these headings for each item's name, columns and details."""


class Conclusion(Struct, frozen=True):
    """The last line of a report."""

    mark: Mark
    label: str
    text: str


class Report(Struct, frozen=True, kw_only=True):
    """The parts of a report, in display order, except that the errors precede the overview."""

    headline: str = ""
    """The most urgent problem, or what was confirmed. It is the title of a Markdown or HTML report."""
    edits: Section | None = None
    """What a command that writes has changed."""
    overview: tuple[Section, ...] = ()
    diagnostics: tuple[ReportDiagnostic, ...]
    details: tuple[Section, ...] = ()
    context: tuple[str, ...] = ()
    """The policy, approvals, evidence bundle and CLI configuration that were used."""
    conclusion: Conclusion

    def select_diagnostics(self, *severities: Severity) -> list[ReportDiagnostic]:
        """Return the diagnostics of these severities that the change may have caused."""
        new = (diagnostic for diagnostic in self.diagnostics if not diagnostic.is_old)
        return [diagnostic for diagnostic in new if diagnostic.severity in severities]

    @property
    def old_diagnostics(self) -> list[ReportDiagnostic]:
        return [diagnostic for diagnostic in self.diagnostics if diagnostic.is_old]
