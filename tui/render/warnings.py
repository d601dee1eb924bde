"""Render the warnings shown with a diff before a lock file is written."""

from collections.abc import Iterator, Sequence
from typing import Final

from textual.content import Content

from lockwarden.core.review.editing.write_warnings import Consequence, WriteWarning
from lockwarden.core.review.review import Review
from lockwarden.core.values import Severity
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import render_hint, render_message
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import SEVERITIES

_SEVERITIES: Final = {Consequence.NOT_AUDITED: Severity.WARNING, Consequence.SIGNED_OTHERWISE: Severity.NOTE}
"""All other consequences are errors."""
UNDO_HINT: Final = "if you did not intend this, go back and press ⟨undo⟩ to undo"
REVERT_HINT: Final = "if you did not intend this, cancel to leave the file unchanged"
_MAX_ABOVE_DIFF = 6
"""Warnings about removed protection are sorted first, so they appear above the diff."""


def render_write_warnings(warnings: Sequence[WriteWarning], width: int, *, hint: str = UNDO_HINT) -> Iterator[Content]:
    """Render the first warnings, followed by hints."""
    for warning in warnings[:_MAX_ABOVE_DIFF]:
        indicator = SEVERITIES[_SEVERITIES.get(warning.consequence, Severity.ERROR)]
        yield from render_message(indicator, f"{format_provider_name(warning.provider)}: {warning.text}", width)
    if len(warnings) > _MAX_ABOVE_DIFF:
        yield Content(f"  and {format_count(len(warnings) - _MAX_ABOVE_DIFF, 'more warning')} below the diff")
    if any(warning.consequence is Consequence.SIGNED_OTHERWISE for warning in warnings):
        yield from render_hint("verify the key's fingerprint directly with its owner, not through the registry", width)
    if any(warning.consequence not in {Consequence.SIGNED_OTHERWISE, Consequence.STILL_FAILS} for warning in warnings):
        yield from render_hint(expand_keys(hint), width)


def render_overflow_warnings(warnings: Sequence[WriteWarning], width: int) -> Iterator[Content]:
    """Render the warnings that did not fit above the diff."""
    for warning in warnings[_MAX_ABOVE_DIFF:]:
        indicator = SEVERITIES[_SEVERITIES.get(warning.consequence, Severity.ERROR)]
        yield from render_message(indicator, f"{format_provider_name(warning.provider)}: {warning.text}", width)


def render_head_file_errors(review: Review, width: int) -> Iterator[Content]:
    """Render the errors against HEAD that concern the whole file, such as a removed entry."""
    committed = review.context.committed
    for problem in () if committed is None else committed.problems:
        if problem.severity is Severity.ERROR:
            text = f"a check against HEAD would fail: {problem.message}"
            yield from render_message(SEVERITIES[Severity.ERROR], text, width)
