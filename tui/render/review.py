"""Render the review screen's banner, subtitle, base label and placeholders."""

from __future__ import annotations

import re
from types import MappingProxyType
from typing import Final

from textual.content import Content

from lockwarden.tui.render import styles
from lockwarden.tui.render.hints import on_screen, with_keys
from lockwarden.tui.render.prose import advice, hanging, sentence
from lockwarden.tui.render.reasons import above_all
from lockwarden.tui.render.styles import WAITING, Hue, Look
from lockwarden.tui.render.text import lines, plain
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session

_COMMIT = re.compile("[0-9a-f]{40}|[0-9a-f]{64}")
_DIGITS = 12


_LOOKS: Final = MappingProxyType(
    {
        PlaceholderKind.LOADING: WAITING,
        PlaceholderKind.EMPTY: Look("·", Hue.QUIET),
        PlaceholderKind.FAILED: Look("✗", Hue.BAD),
    }
)


def subtitle(marked: int, shown: int, total: int) -> str:
    """Return the number of marked hashes, or the number shown if some are hidden."""
    if marked:
        return f"{marked} marked"
    return f"{shown} of {total} shown" if shown != total else ""


STALE = "The lock file changed on disk. Press ⟨ask again⟩ to reload it; decisions that still apply are kept"


def banner(now: Session) -> Content:
    """Render the persistent warnings above the panes."""
    stale = (plain(f"! {with_keys(STALE)}", "$text-warning"),) if now.stale else ()
    notice = _banner(now)
    return lines(*stale, *((notice,) if notice else ()))


def _banner(now: Session) -> Content:
    if now.failure is not None:
        return lines(plain(f"✗ The audit failed: {on_screen(now.failure.message)}", "$text-error"), plain(_again(now)))
    if now.progress.phase is Phase.CANCELLED:
        return plain(with_keys("! The audit was cancelled, so results are partial. Press ⟨ask again⟩ to re-run it"))
    if now.review is None:
        return Content("")
    notes = above_all(now.review)
    if not notes:
        return Content("")
    suffix = f" (and {len(notes) - 1} more, press i to see all)" if len(notes) > 1 else ""
    first = plain(f"{notes[0].look.glyph} {on_screen(notes[0].text)}{suffix}", notes[0].look.style)
    return (
        lines(first, plain(f"  {on_screen(notes[0].hint)}", "$text-muted"))
        if notes[0].look.hue is styles.Hue.BAD
        else first
    )


def against(now: Session) -> str:
    """Name the base revision, or both sides of a merge, abbreviating full commit IDs."""
    sides = () if now.review is None else now.review.standards.sides
    names = [side.name for side in sides] or [now.base]
    return " and ".join(name[:_DIGITS] if _COMMIT.fullmatch(name) else name for name in names)


def _again(now: Session) -> str:
    hint = "" if now.failure is None else now.failure.hint
    retry = with_keys("press ⟨ask again⟩ to retry")
    return f"  {on_screen(hint)}; {retry}" if hint else f"  {retry}"


def render_placeholder(placeholder: Placeholder, width: int) -> Content:
    """Render a placeholder's title, messages, hints and keys."""
    indicator = _LOOKS[placeholder.kind]
    rows = [*sentence(indicator, placeholder.title, width, style=f"bold {indicator.style}".strip())]
    for text, hint in placeholder.rows:
        rows += [Content(""), *hanging(Content("  "), plain(on_screen(text)), width)]
        rows += advice(hint, width)
    if placeholder.keys:
        rows.append(Content(""))
    for key, description in placeholder.keys:
        rows += hanging(Content.styled(f"  {with_keys(key):<6} ", "bold $text-accent"), Content(description), width)
    return lines(*rows)
