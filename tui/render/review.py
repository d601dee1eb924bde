"""Render the review screen's banner, subtitle, base label and placeholders."""

import re
from types import MappingProxyType
from typing import Final

from textual.content import Content

from lockwarden.tui.render import styles
from lockwarden.tui.render.changes import describe_head_rejection
from lockwarden.tui.render.hints import expand_keys, render_hint_text
from lockwarden.tui.render.prose import render_hint, render_message, wrap_hanging
from lockwarden.tui.render.reasons import collect_banner_notes
from lockwarden.tui.render.styles import WAITING, ColorRole, Indicator
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session

_COMMIT = re.compile("[0-9a-f]{40}|[0-9a-f]{64}")
_SHORT_COMMIT_LENGTH = 12


_INDICATORS: Final = MappingProxyType(
    {
        PlaceholderKind.LOADING: WAITING,
        PlaceholderKind.EMPTY: Indicator("·", ColorRole.MUTED),
        PlaceholderKind.FAILED: Indicator("✗", ColorRole.ERROR),
    }
)


def format_table_subtitle(marked: int, shown: int, total: int) -> str:
    """Return the number of marked hashes, or the number shown if some are hidden."""
    if marked:
        return f"{marked} marked"
    return f"{shown} of {total} shown" if shown != total else ""


STALE = "The lock file changed on disk. Press ⟨rerun⟩ to reload it; unsaved decisions that still apply are kept"


def render_banner(session: Session) -> Content:
    """Render the persistent warnings above the panes."""
    stale = (render_plain(f"! {expand_keys(STALE)}", "$text-warning"),) if session.stale else ()
    notice = _render_notice(session)
    rejection = "" if session.review is None or session.progress.running else describe_head_rejection(session.review)
    return join_lines(*stale, *filter(None, (notice, render_plain(rejection and f"▲ {rejection}"))))


def render_run_banner(session: Session, *, is_stale: bool) -> Content:
    """Render the warnings above the release list. A file's own problems have rows there instead."""
    stale = "! A lock file changed on disk. Press ⟨rerun⟩ to reload it" if is_stale else ""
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


def _render_notice(session: Session) -> Content:
    if (ended := _render_audit_end(session)) or session.review is None:
        return ended
    notes = collect_banner_notes(session.review)
    if not notes:
        return Content("")
    suffix = expand_keys(f" (and {len(notes) - 1} more, press ⟨about⟩ to see all)") if len(notes) > 1 else ""
    first = render_plain(
        f"{notes[0].indicator.glyph} {render_hint_text(notes[0].text)}{suffix}", notes[0].indicator.style
    )
    return (
        join_lines(first, render_plain(f"  {render_hint_text(notes[0].hint)}", "$text-muted"))
        if notes[0].indicator.color is styles.ColorRole.ERROR
        else first
    )


def format_base_label(session: Session) -> str:
    """Name the base revision, or both sides of a merge, abbreviating full commit IDs."""
    if session.review is not None and session.review.context.view_only:
        return "uncommitted"
    sides = () if session.review is None else session.review.context.sides
    names = [side.name for side in sides] or [session.base]
    revisions = " and ".join(name[:_SHORT_COMMIT_LENGTH] if _COMMIT.fullmatch(name) else name for name in names)
    return revisions and f"against {revisions}"


def _format_retry_hint(session: Session) -> str:
    hint = "" if session.failure is None else session.failure.hint
    retry = expand_keys("press ⟨rerun⟩ to retry")
    return f"  {render_hint_text(hint)}; {retry}" if hint else f"  {retry}"


def render_placeholder(placeholder: Placeholder, width: int, *, with_keys: bool = True) -> Content:
    """Render a placeholder's title, messages, hints and keys."""
    indicator = _INDICATORS[placeholder.kind]
    rows = [*render_message(indicator, placeholder.title, width, style=f"bold {indicator.style}".strip())]
    for text, hint in placeholder.rows:
        rows += [Content(""), *wrap_hanging(Content("  "), render_plain(render_hint_text(text)), width)]
        rows += render_hint(hint, width)
    keys = placeholder.keys if with_keys else ()
    if keys:
        rows.append(Content(""))
    for key, description in keys:
        rows += wrap_hanging(
            Content.styled(f"  {expand_keys(key):<6} ", "bold $text-accent"), Content(description), width
        )
    return join_lines(*rows)
