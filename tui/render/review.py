"""The few words around the panes of the review: what stands above them, and what it is compared with. Pure."""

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
"""Of a commit ID that nobody typed, as many are shown."""


_LOOKS: Final = MappingProxyType(
    {
        PlaceholderKind.LOADING: WAITING,
        PlaceholderKind.EMPTY: Look("·", Hue.QUIET),
        PlaceholderKind.FAILED: Look("✗", Hue.BAD),
    }
)


def subtitle(marked: int, shown: int, total: int) -> str:
    """Below the hashes: how many are marked, else how many of them are shown, where not all are."""
    if marked:
        return f"{marked} marked"
    return f"{shown} of {total} shown" if shown != total else ""


STALE = (
    "The lock file on disk is no longer what was read: ⟨ask again⟩ reads it again, and decisions stay where they fit"
)


def banner(now: Session) -> Content:
    """What stands above everything else for as long as it is true."""
    stale = (plain(f"! {with_keys(STALE)}", "$text-warning"),) if now.stale else ()
    told = _banner(now)
    return lines(*stale, *((told,) if told else ()))


def _banner(now: Session) -> Content:
    if now.failure is not None:
        return lines(plain(f"✗ The audit failed: {on_screen(now.failure.message)}", "$text-error"), plain(_again(now)))
    if now.progress.phase is Phase.CANCELLED:
        return plain(with_keys("! The audit was cancelled; what is known stays. ⟨ask again⟩ asks again"))
    if now.review is None:
        return Content("")
    told = above_all(now.review)
    if not told:
        return Content("")
    more = f" (and {len(told) - 1} more, i tells all)" if len(told) > 1 else ""
    first = plain(f"{told[0].look.glyph} {on_screen(told[0].text)}{more}", told[0].look.style)
    return (
        lines(first, plain(f"  {on_screen(told[0].hint)}", "$text-muted"))
        if told[0].look.hue is styles.Hue.BAD
        else first
    )


def against(now: Session) -> str:
    """What the lock file is compared with: the revision, or both sides of a merge. A whole commit ID is cut."""
    sides = () if now.review is None else now.review.standards.sides
    names = [side.name for side in sides] or [now.base]
    return " and ".join(name[:_DIGITS] if _COMMIT.fullmatch(name) else name for name in names)


def _again(now: Session) -> str:
    hint = "" if now.failure is None else now.failure.hint
    again = with_keys("⟨ask again⟩ asks again")
    return f"  {on_screen(hint)}; {again}" if hint else f"  {again}"


def render_placeholder(placeholder: Placeholder, width: int) -> Content:
    """The title, every detail with its hint, and the keys that help."""
    look = _LOOKS[placeholder.kind]
    rows = [*sentence(look, placeholder.title, width, style=f"bold {look.style}".strip())]
    for text, hint in placeholder.rows:
        rows += [Content(""), *hanging(Content("  "), plain(on_screen(text)), width)]
        rows += advice(hint, width)
    if placeholder.keys:
        rows.append(Content(""))
    for key, does in placeholder.keys:
        rows += hanging(Content.styled(f"  {with_keys(key):<6} ", "bold $text-accent"), Content(does), width)
    return lines(*rows)
