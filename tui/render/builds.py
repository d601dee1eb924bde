"""Render the comparison of two builds."""

from collections.abc import Iterator
from typing import Final

from textual.content import Content

from lockwarden.core.reports.build_summary import BUILD_HEADING, list_module_changes, summarize_builds
from lockwarden.core.reports.model.limits import truncate_lines
from lockwarden.core.review.contents.build_comparison import BuildComparison
from lockwarden.core.values import Severity
from lockwarden.tui.render.prose import QUIET, render_message, wrap_hanging
from lockwarden.tui.render.styles import SEVERITIES
from lockwarden.tui.render.text import render_plain

_MAX_MODULES: Final = 2_000
_NEW_CODE: Final = ("added", "replaced")


def render_builds(comparison: BuildComparison, platform: str, width: int) -> Iterator[Content]:
    warning = SEVERITIES[Severity.WARNING]
    yield from render_message(warning, f"{BUILD_HEADING}, for {platform}", width, f"bold {warning.style}")
    for line in summarize_builds(comparison):
        yield from wrap_hanging(Content(""), render_plain(line, "bold"), width)
    yield Content("")
    for line in truncate_lines(tuple(list_module_changes(comparison)), _MAX_MODULES):
        kind, _, module = line.partition(" ")
        style = QUIET
        if kind in _NEW_CODE:
            style = "bold $text-accent"
        yield from wrap_hanging(render_plain(f"{kind:<10}", style), render_plain(module.lstrip()), width)
