"""Render the review screen's banner and placeholders."""

from types import MappingProxyType
from typing import Final

from textual.content import Content

from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.git_commands import render_finish
from lockwarden.tui.render.hints import expand_keys, render_hint_text
from lockwarden.tui.render.prose import render_hint, render_message, wrap_hanging
from lockwarden.tui.render.styles import WAITING, ColorRole, Indicator
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.state.commit_offer import CommitOffer
from lockwarden.tui.state.files import Freshness
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session
from lockwarden.tui.state.view import View

_INDICATORS: Final = MappingProxyType(
    {
        PlaceholderKind.LOADING: WAITING,
        PlaceholderKind.EMPTY: Indicator("·", ColorRole.MUTED),
        PlaceholderKind.UNREADABLE: Indicator("✗", ColorRole.ERROR),
        PlaceholderKind.FAILED: Indicator("✗", ColorRole.ERROR),
    }
)


def render_banner(view: View, offer: CommitOffer, activity: str, width: int, *, is_writing: bool) -> Content:
    """Render the warnings about the whole run. The problems of a lock file have rows in the list instead."""
    lines = [_render_audit_end(view.session)]
    if view.files.freshness is Freshness.OUT_OF_DATE:
        lines.insert(
            0, Content(expand_keys("! Files changed on disk. Press ⟨rerun⟩ to reload them and keep your edits"))
        )
    if activity:
        lines.append(render_plain(f"{WAITING.glyph} {activity}", "$text-accent"))
    elif view.files.freshness is Freshness.CURRENT and not is_writing:
        lines += render_finish(view.overview, offer, width)
    if (branch := view.unreviewed_branch) is not None:
        ahead = f"{format_count(branch.commits, 'commit')} ahead of {branch.default_branch}"
        step = expand_keys("Press ⟨compare branch⟩ to compare")
        lines.append(render_plain(f"· No uncommitted change, but {ahead}. {step}", "$text-accent"))
    if (evidence := view.overview.evidence) is not None:
        # The sources may have changed since, so no result should be read as a live one.
        trust = "" if evidence.vouched else ", which is not authenticated"
        text = f"· Based on an evidence bundle recorded on {evidence.when}{trust}"
        lines.append(render_plain(text, "$text-muted" if evidence.vouched else ""))
    return join_lines(*filter(None, lines))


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
