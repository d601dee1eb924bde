"""Render what an edit to the policy or the approvals does, above its diff."""

from collections.abc import Iterable, Iterator

from textual.content import Content

from lockwarden.core.values import Severity
from lockwarden.core.values.problem import Problem
from lockwarden.tui.render.prose import wrap_hanging
from lockwarden.tui.render.styles import SEVERITIES
from lockwarden.tui.render.text import render_plain


def render_rule_problems(problems: Iterable[Problem], width: int) -> Iterator[Content]:
    for problem in problems:
        # The top of the pane already states each warning.
        if problem.severity is not Severity.NOTE and not problem.details:
            continue
        indicator = SEVERITIES[problem.severity]
        glyph = Content.styled(f"{indicator.glyph} ", indicator.style)
        yield from wrap_hanging(glyph, render_plain(problem.message, "bold"), width)
        for detail in problem.details:
            yield from wrap_hanging(Content("  - "), render_plain(detail), width)
        yield Content("")
