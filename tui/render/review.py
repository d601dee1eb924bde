"""Render the review screen's banner and placeholders."""

from types import MappingProxyType
from typing import Final

from textual.content import Content

from lockwarden.tui.render.hints import expand_keys, render_hint_text
from lockwarden.tui.render.prose import render_hint, render_message, wrap_hanging
from lockwarden.tui.render.styles import WAITING, ColorRole, Indicator
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session

_INDICATORS: Final = MappingProxyType(
    {
        PlaceholderKind.LOADING: WAITING,
        PlaceholderKind.EMPTY: Indicator("·", ColorRole.MUTED),
        PlaceholderKind.FAILED: Indicator("✗", ColorRole.ERROR),
    }
)


def render_banner(session: Session, is_stale: bool) -> Content:
    """Render the warnings about the whole run. The problems of a lock file have rows in the list instead."""
    stale = "! A lock file changed on disk. Press ⟨rerun⟩ to reload it and keep your edits" if is_stale else ""
    return join_lines(*filter(None, (Content(expand_keys(stale)), _render_audit_end(session))))


def _render_audit_end(session: Session) -> Content:
    if session.failure is not None:
        return join_lines(
            render_plain(f"✗ The audit failed: {render_hint_text(session.failure.message)}", "$text-error"),
            render_plain(_format_retry_hint(session)),
        )
    if session.progress.phase is Phase.CANCELLED:
        return render_plain(
            expand_keys("! The audit was cancelled, so results are partial. Press ⟨rerun⟩ to re-run it")
        )
    return Content("")


def _format_retry_hint(session: Session) -> str:
    hint = "" if session.failure is None else session.failure.hint
    retry = expand_keys("press ⟨rerun⟩ to retry")
    return f"  {render_hint_text(hint)}; {retry}" if hint else f"  {retry}"


def render_placeholder(placeholder: Placeholder, width: int) -> Content:
    """Render a placeholder's title, messages, hints and keys."""
    indicator = _INDICATORS[placeholder.kind]
    rows = [*render_message(indicator, placeholder.title, width, style=f"bold {indicator.style}".strip())]
    for text, hint in placeholder.rows:
        rows += [Content(""), *wrap_hanging(Content("  "), render_plain(render_hint_text(text)), width)]
        rows += render_hint(hint, width)
    if placeholder.keys:
        rows.append(Content(""))
    for key, description in placeholder.keys:
        rows += wrap_hanging(
            Content.styled(f"  {expand_keys(key):<6} ", "bold $text-accent"), Content(description), width
        )
    return join_lines(*rows)
