"""Render the top of the detail pane: what is wrong, why it matters, and the key that solves it."""

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec import Struct
from textual.content import Content

from lockwarden.core.evidence.source_answers import Outcome
from lockwarden.core.reports.model.concerns import Attention, Concern, list_phrases
from lockwarden.core.reports.model.entry_concerns import KEY_CODES
from lockwarden.core.reports.model.entry_summaries import EntrySummary
from lockwarden.core.reports.model.upgrades import Upgrade
from lockwarden.core.review.bumps import SignerChange, find_bumps
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.decisions import Decision
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.signers.key_use import list_signer_fingerprints
from lockwarden.core.review.signers.trusted_keys import KeyKind, get_key_standing
from lockwarden.core.values import Action, ProblemCode, Severity
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.hints import suggests
from lockwarden.tui.render.hints import expand_keys, render_hint_text
from lockwarden.tui.render.prose import QUIET, format_sentence, wrap_hanging
from lockwarden.tui.render.styles import ATTENTION, SEVERITIES, STYLES, ColorRole, Indicator
from lockwarden.tui.render.text import join_spaced, render_plain
from lockwarden.tui.render.upgrade import render_next_steps, render_step

_STEP_STYLE: Final = f"bold {STYLES[ColorRole.ACCENT]}"
_KEY_ID_DIGITS: Final = 16
_SAME_SIGNER: Final = {SignerChange.SAME: "same key as", SignerChange.DIFFERENT: "a different key from"}


class Situation(Struct, frozen=True, kw_only=True):
    """The state that decides which key to suggest."""

    can_fix: bool = False
    """Whether `fix` is available and expected to work."""
    refusal: str = ""
    """Why an earlier preview of `fix` left this entry alone."""
    is_in_key_tab: bool = False
    has_unsaved: bool = False
    can_compare_builds: bool = False


def render_explanation(
    concerns: Sequence[Concern], steps: Sequence[str], facts: Sequence[str | Content], width: int, max_lines: int
) -> list[Content]:
    """Render the first problem in full. Add the other problems, and then the facts, for as long as they fit."""
    lines: list[Content] = []
    for index, (concern, step) in enumerate(zip(concerns, steps, strict=True)):
        block = list(render_concern(concern, step, width))
        is_last = index == len(concerns) - 1
        if index and len(lines) + len(block) + (0 if is_last else 1) > max_lines:
            return [*lines, *_render_omitted(concerns[index:], width)]
        lines += block
    for fact in facts:
        text = fact
        if isinstance(text, str):
            text = render_plain(text, QUIET)
        block = list(wrap_hanging(Content("  "), text, width))
        if len(lines) + len(block) > max_lines:
            break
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
    if concern.awaits_merge:
        return render_hint_text(concern.hint)
    if concern.code in KEY_CODES and not situation.is_in_key_tab:
        return expand_keys("press ⟨keys⟩ to inspect the key")
    if concern.code in KEY_CODES:
        return expand_keys("confirm the fingerprint with the publisher, then press ⟨trust key⟩ to pin it")

    suggests_fix = suggests(concern.hint, Action.FIX, Action.RESTORE_PLATFORMS)
    pronoun = "it" if len(concern.hashes) <= 1 else "them"
    is_bad_hash = bool(concern.hashes) and concern.attention is Attention.FAILED
    if suggests_fix and situation.can_fix:
        return expand_keys(f"press ⟨fix⟩ to remove {pronoun}") if is_bad_hash else render_hint_text(concern.hint)
    if concern.hint and not suggests_fix:
        return render_hint_text(concern.hint)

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


def describe_pass(provider: ProviderReview, summary: EntrySummary) -> str:
    """Return a sentence such as "All 14 hashes confirmed. Checked against registry.terraform.io"."""
    results = () if provider.audit is None else provider.audit.source_answers
    answered = [result for result in results if result.outcome is Outcome.ANSWERED]
    sources = []
    for result in answered:
        name = result.describe_source(provider.address)
        # A mirror often has only a few platforms, and must not seem to confirm the rest.
        known = sum(_is_known_to(row, result.source.id) for row in provider.rows if row.locked)
        is_partial = len(answered) > 1 and known < summary.counts.total
        sources.append(f"{name} (has {known} of them)" if is_partial else name)
    sentences = [summary.counts.describe()]
    if sources:
        sentences.append(f"checked against {' and '.join(dict.fromkeys(sources))}")
    return " ".join(map(format_sentence, sentences))


def _is_known_to(row: HashRow, source: str) -> bool:
    return any(observation.source == source for observation in row.observations)


def list_facts(
    review: Review, provider: ProviderReview, summary: EntrySummary, upgrade: Upgrade | None, *, can_compare: bool
) -> Iterator[str | Content]:
    """Yield the sentences that help to judge an entry, most useful first."""
    if upgrade is not None:
        yield render_step(upgrade)
    if provider.is_pending:
        return
    if new := len(review.list_suggestions([provider])):
        hashes = format_count(new, "verified hash is", "verified hashes are")
        yield expand_keys(f"{hashes} not in the lock file yet. Press ⟨accept⟩ to add {'it' if new == 1 else 'them'}.")
    if KEY_CODES.isdisjoint(concern.code for concern in summary.concerns):
        yield format_sentence(_describe_signature(review, provider))

    shown_by_row = {ChangeKind.UPGRADE.code, ProblemCode.REQUIREMENTS_INCOMPLETE}
    if upgrade is not None:
        yield from render_next_steps(upgrade, can_compare=can_compare)
        shown_by_row.update((ChangeKind.CONSTRAINTS_CHANGED.code, ChangeKind.PLATFORMS_ADDED.code))
    for problem in (*provider.problems, *review.problems):
        if problem.severity is Severity.NOTE and problem.code not in shown_by_row and problem.ignored_by is None:
            texts = (render_hint_text(problem.message), render_hint_text(problem.hint))
            yield " ".join(format_sentence(text) for text in texts if text)
    for warning in review.lock_file.warnings:
        if warning.severity is not Severity.NOTE:
            yield format_sentence(str(warning))


def _describe_signature(review: Review, provider: ProviderReview) -> str:
    keys = []
    for fingerprint in sorted(list_signer_fingerprints(provider.audit)):
        standing = get_key_standing(
            review.context.policy, provider.address, fingerprint, review.context.proposed_policy
        )
        note = {KeyKind.REGISTRY_ONLY: "not pinned", KeyKind.PINNED: "pinned"}.get(standing.kind, standing.text)
        keys.append(f"{fingerprint[-_KEY_ID_DIGITS:]} ({note})")
    if not keys:
        return "no GPG signature was verified for this release"
    signers = " and ".join(keys)
    for bump in find_bumps(provider, review.context):
        if comparison := _SAME_SIGNER.get(bump.signer_change):
            return ", ".join(filter(None, (f"{comparison} {bump.old.entry.version}: {signers}", bump.age)))
        if bump.age:
            return f"the release is signed by key {signers}. It was {bump.age}"
    return f"the release is signed by key {signers}"
