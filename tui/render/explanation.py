"""Render the top of the detail pane: what is wrong, why it matters, and the key that solves it."""

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec import Struct
from textual.content import Content

from lockwarden.core.reports.model.concerns import Attention, Concern, list_phrases
from lockwarden.core.reports.model.entry_concerns import KEY_CODES
from lockwarden.core.review.decisions import Decision
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import Action, ProblemCode, Severity
from lockwarden.core.values.hints import suggests
from lockwarden.tui.render.hints import expand_keys, render_hint_text
from lockwarden.tui.render.prose import format_sentence, wrap_hanging
from lockwarden.tui.render.styles import ATTENTION, SEVERITIES, STYLES, ColorRole, Indicator
from lockwarden.tui.render.text import join_spaced, render_plain

_STEP_STYLE: Final = f"bold {STYLES[ColorRole.ACCENT]}"


class Situation(Struct, frozen=True, kw_only=True):
    """The state that decides which key to suggest."""

    can_fix: bool = False
    """Whether `fix` is available and expected to work."""
    refusal: str = ""
    """Why an earlier preview of `fix` left this entry alone."""
    is_in_key_tab: bool = False
    is_denied: bool = False
    has_unsaved: bool = False
    can_restore: bool = False
    """Whether the selected lock file is deleted, and the base has it."""
    activity: str = ""
    """Work other than the audit that the user is waiting for."""


def render_concerns(concerns: Sequence[Concern], steps: Sequence[str], width: int, max_lines: int) -> list[Content]:
    """Render the first problem in full, and the others for as long as they fit."""
    lines: list[Content] = []
    for index, (concern, step) in enumerate(zip(concerns, steps, strict=True)):
        # Problems with the same remedy name it once.
        block = list(render_concern(concern, "" if step in steps[:index] else step, width))
        is_last = index == len(concerns) - 1
        if index and len(lines) + len(block) + (0 if is_last else 1) > max_lines:
            return [*lines, *_render_omitted(concerns[index:], width)]
        lines += block
    return lines


def render_concern(concern: Concern, step: str, width: int) -> Iterator[Content]:
    text = " ".join(format_sentence(render_hint_text(part)) for part in (concern.sentence, concern.consequence) if part)
    indicator = ATTENTION[concern.attention] if concern.attention.is_problem else SEVERITIES[Severity.NOTE]
    yield from render_status(indicator, text, step, width)


def render_status(indicator: Indicator, text: str, step: str, width: int) -> Iterator[Content]:
    """Render a symbol, some sentences and the next step."""
    body = join_spaced(render_plain(text), render_plain(format_sentence(step), _STEP_STYLE), gap=1)
    return wrap_hanging(Content.assemble((indicator.glyph, indicator.style), " "), body, width)


def _render_omitted(concerns: Sequence[Concern], width: int) -> Iterator[Content]:
    text = format_sentence(f"also: {', '.join(list_phrases(concerns))}")
    return render_status(ATTENTION[concerns[0].attention], text, expand_keys("press ⟨about⟩ for details"), width)


def choose_step(concern: Concern, situation: Situation, *, is_dropped: bool = False) -> str:
    """Return what the user can do about a problem. Fixing is offered only where it is expected to work."""
    if is_dropped:
        return expand_keys("you chose to drop it. Press ⟨write⟩ to write the lock file")
    if concern.code is ProblemCode.STAGED_COPY_DIFFERS:
        return concern.hint
    if situation.can_restore and concern.attention.is_problem:
        return expand_keys("press ⟨restore⟩ to restore the lock file")
    if concern.awaits_merge:
        return render_hint_text(concern.hint)
    # A pin does not make a denied release pass.
    is_solved_by_pin = concern.code in KEY_CODES and not situation.is_denied
    if is_solved_by_pin and not situation.is_in_key_tab:
        return expand_keys("press ⟨keys⟩ to inspect the key")
    if is_solved_by_pin:
        return expand_keys("confirm the fingerprint with the publisher, then press ⟨trust key⟩ to pin it")

    suggests_fix = suggests(concern.hint, Action.FIX, Action.RESTORE_PLATFORMS)
    pronoun = "it" if len(concern.hashes) <= 1 else "them"
    is_bad_hash = bool(concern.hashes) and concern.attention is Attention.FAILED
    if suggests_fix and situation.can_fix:
        return expand_keys(f"press ⟨fix⟩ to remove {pronoun}") if is_bad_hash else render_hint_text(concern.hint)
    if concern.hint and not suggests_fix:
        return render_hint_text(concern.hint)
    if concern.code is ProblemCode.UNCHECKED and not concern.hint:
        return expand_keys("press ⟨rerun⟩ to retry")

    steps = [situation.refusal] if situation.refusal else []
    if is_bad_hash:
        target = "it" if len(concern.hashes) == 1 else "each one"
        steps.append(expand_keys(f"press ⟨decide⟩ to drop {target}, then ⟨write⟩ to write the lock file"))
    elif suggests_fix and situation.has_unsaved:
        steps.append(expand_keys("press ⟨write⟩ to write your edits, then ⟨fix⟩ to repair this"))
    return " ".join(map(format_sentence, steps))


def is_dropped(concern: Concern, review: Review, provider: ProviderReview) -> bool:
    """Return whether the user has decided to drop all the hashes at fault."""
    rows = [row for row in provider.rows if row.hash in concern.hashes]
    return bool(rows) and all(review.get_decision(provider, row) is Decision.DROP for row in rows)
