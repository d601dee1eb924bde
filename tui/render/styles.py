"""Glyphs, labels and styles for verdicts, reasons, outcomes and statuses.

Styles use theme variables rather than literal colours. For accessibility, a glyph is always paired with a label.
"""

from collections.abc import Mapping
from enum import StrEnum
from types import MappingProxyType
from typing import Final

from msgspec import Struct
from textual.content import Content

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.authentication.keys.signing_keys import KeyState
from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.hash_results import HashResult
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.signers.trusted_keys import KeyKind
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Severity
from lockwarden.core.values.problem_codes import ProblemCode

DASH: Final = "\N{EN DASH}"
"""An empty table cell."""


class ColorRole(StrEnum):
    ERROR = "error"
    WARNING = "warning"
    SUCCESS = "success"
    ACCENT = "accent"
    MUTED = "muted"
    PLAIN = "plain"


STYLES: Final = MappingProxyType(
    {
        ColorRole.ERROR: "$text-error",
        ColorRole.WARNING: "$text-warning",
        ColorRole.SUCCESS: "$text-success",
        ColorRole.ACCENT: "$text-accent",
        ColorRole.MUTED: "$text-muted",
        ColorRole.PLAIN: "",
    }
)


class Indicator(Struct, frozen=True):
    glyph: str
    color: ColorRole

    @property
    def style(self) -> str:
        return STYLES[self.color]


VERDICTS: Final = MappingProxyType(
    {
        Verdict.DISOWNED: Indicator("✗", ColorRole.ERROR),
        Verdict.UNEXPLAINED: Indicator("✗", ColorRole.ERROR),
        Verdict.UNCHECKED: Indicator("?", ColorRole.WARNING),
        Verdict.CONFIRMED: Indicator("✓", ColorRole.SUCCESS),
        Verdict.NEW: Indicator("+", ColorRole.ACCENT),
        Verdict.OFFERED: Indicator("·", ColorRole.MUTED),
    }
)
UNWRITTEN: Final = Indicator("●", ColorRole.ACCENT)
"""Unsaved decisions."""
TONES: Final = MappingProxyType(
    {
        Tone.FOR: Indicator("✓", ColorRole.SUCCESS),
        Tone.AGAINST: Indicator("✗", ColorRole.ERROR),
        Tone.OPEN: Indicator("?", ColorRole.WARNING),
        Tone.NOTE: Indicator("·", ColorRole.MUTED),
        Tone.ADVICE: Indicator("→", ColorRole.ACCENT),
    }
)
SEVERITIES: Final = MappingProxyType(
    {
        Severity.ERROR: Indicator("✗", ColorRole.ERROR),
        Severity.WARNING: Indicator("▲", ColorRole.WARNING),
        Severity.NOTE: Indicator("·", ColorRole.MUTED),
    }
)
OUTCOMES: Final = MappingProxyType(
    {
        Outcome.ANSWERED: Indicator("✓", ColorRole.SUCCESS),
        Outcome.NOT_THERE: Indicator(DASH, ColorRole.WARNING),
        Outcome.NO_ANSWER: Indicator("?", ColorRole.WARNING),
        Outcome.NOT_ASKED: Indicator("?", ColorRole.WARNING),
    }
)
KEYS: Final = MappingProxyType(
    {
        KeyState.VALID: Indicator("✓", ColorRole.SUCCESS),
        KeyState.EXPIRED: Indicator("!", ColorRole.WARNING),
        KeyState.REVOKED: Indicator("✗", ColorRole.ERROR),
    }
)
WAITING: Final = Indicator("…", ColorRole.MUTED)
ATTENTION: Final = MappingProxyType(
    {
        Attention.FAILED: SEVERITIES[Severity.ERROR],
        Attention.INCOMPLETE: VERDICTS[Verdict.UNCHECKED],
        Attention.WARNING: SEVERITIES[Severity.WARNING],
        Attention.PENDING: WAITING,
        Attention.PASSED: VERDICTS[Verdict.CONFIRMED],
    }
)
MAJOR_STYLE: Final = "bold $text-secondary"
"""A major step is no problem, so it has a colour that no verdict has."""
APPROVED: Final = Indicator("✓", ColorRole.PLAIN)
"""An approved finding: still unverified, but no longer blocking."""
EDITED: Final = Indicator("±", ColorRole.ACCENT)
REMOVED: Final = Indicator("\N{MINUS SIGN}", ColorRole.MUTED)


def describe_source_result(provider: ProviderReview, result: SourceResult) -> tuple[Indicator, str]:
    """Return the indicator and label of a source's result. The label is empty on success."""
    if result.outcome is Outcome.ANSWERED:
        source_problems = [problem for problem in provider.problems if problem.source == result.source.id]
        worst = next((problem for problem in source_problems if problem.severity is Severity.ERROR), None)
        if worst is None and any(problem.code is ProblemCode.OTHER_BYTES for problem in source_problems):
            return SEVERITIES[Severity.WARNING], describe_problem_code(ProblemCode.OTHER_BYTES).title
        return (
            (Indicator("✗", ColorRole.ERROR), describe_problem_code(worst.code).title)
            if worst
            else (OUTCOMES[result.outcome], "")
        )
    return OUTCOMES[result.outcome], result.outcome.label


def describe_row_verdict(row: HashRow, *, waiting: bool = False) -> tuple[Indicator, str]:
    """Return the indicator and label of a hash's verdict, taking approvals into account."""
    if waiting:
        return WAITING, "waiting"
    if row.verdict.is_finding and not row.is_blocking:
        return APPROVED, "approved"
    return VERDICTS[row.verdict], str(row.verdict)


def get_result_indicator(result: HashResult) -> Indicator:
    """Return the symbol for a hash. One that is not in the lock file gets neither a tick nor a cross."""
    if result.attention is None:
        return SEVERITIES[Severity.NOTE]
    return APPROVED if result is HashResult.APPROVED else ATTENTION[result.attention]


def render_glyph(indicator: Indicator) -> Content:
    return Content.styled(indicator.glyph, indicator.style)


KEY_KINDS: Final[Mapping[KeyKind, Indicator]] = {
    KeyKind.DENIED: Indicator("✗", ColorRole.ERROR),
    KeyKind.PINNED: Indicator("✓", ColorRole.SUCCESS),
    KeyKind.NOT_PINNED: Indicator("✗", ColorRole.ERROR),
    KeyKind.PROPOSED: SEVERITIES[Severity.WARNING],
    KeyKind.OFFICIAL: Indicator("✓", ColorRole.SUCCESS),
    KeyKind.NOT_OFFICIAL: SEVERITIES[Severity.WARNING],
    KeyKind.REGISTRY_ONLY: SEVERITIES[Severity.NOTE],
}
