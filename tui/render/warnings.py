"""Render the warnings shown with a diff before a lock file is written."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from textual.content import Content

from lockwarden.core.review.editing.write_warnings import Consequence, WriteWarning
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.severity import Severity
from lockwarden.tui.render.hints import with_keys
from lockwarden.tui.render.prose import advice, sentence
from lockwarden.tui.render.reasons import provider_name
from lockwarden.tui.render.styles import SEVERITIES

_SEVERITIES: Final = {Consequence.NOT_AUDITED: Severity.WARNING, Consequence.SIGNED_OTHERWISE: Severity.NOTE}
"""All other consequences are errors."""
OF_DECISIONS: Final = "if you did not intend this, go back and press ⟨undo⟩ to undo"
OF_A_STEP_BACK: Final = "if you did not intend this, cancel to leave the file unchanged"
_FIRST = 6
"""Warnings about removed protection are sorted first, so they appear above the diff."""


def warning_lines(warnings: Sequence[WriteWarning], width: int, *, instead: str = OF_DECISIONS) -> Iterator[Content]:
    """Render the first warnings, followed by hints."""
    for warning in warnings[:_FIRST]:
        indicator = SEVERITIES[_SEVERITIES.get(warning.consequence, Severity.ERROR)]
        yield from sentence(indicator, f"{provider_name(warning.provider)}: {warning.text}", width)
    if len(warnings) > _FIRST:
        yield Content(f"  and {counted(len(warnings) - _FIRST, 'more warning')} below the diff")
    if any(warning.consequence is Consequence.SIGNED_OTHERWISE for warning in warnings):
        yield from advice(
            "verify the key's fingerprint with its owner through a channel other than the registry", width
        )
    if any(warning.consequence is not Consequence.SIGNED_OTHERWISE for warning in warnings):
        yield from advice(with_keys(instead), width)


def warnings_below(warnings: Sequence[WriteWarning], width: int) -> Iterator[Content]:
    """Render the warnings that did not fit above the diff."""
    for warning in warnings[_FIRST:]:
        indicator = SEVERITIES[_SEVERITIES.get(warning.consequence, Severity.ERROR)]
        yield from sentence(indicator, f"{provider_name(warning.provider)}: {warning.text}", width)
