"""Report a replaced package that a change adds. Such a change, often a bot's, has not passed through the gate."""

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.review.gate.replacement_messages import describe_replacement, suggest_inquiry
from lockwarden.core.review.gate.responses import is_at_origin
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.replacements.bans import suggest_ban
from lockwarden.core.review.replacements.model import Answer, Judgement
from lockwarden.core.values import Action, Hint, ProblemCode, Severity
from lockwarden.core.values.hints import join_sentences, suggest_fix
from lockwarden.core.values.problem import Problem

_IGNORE_FIXTURE: Final = (
    "If the other lock file is a test fixture, instead merge an `ignore` block for `replacement-added` and this "
    "provider first"
)


def report_added_replacement(
    judgements: Iterable[Judgement], provider: ProviderReview, context: ReviewContext
) -> Problem | None:
    """Return one problem for the entry, about the strongest evidence."""
    replaced = (judgement for judgement in judgements if judgement.answer is Answer.REPLACED)
    witnessed = [judgement for judgement in replaced if judgement.record or judgement.approval]
    if not witnessed:
        return None
    strongest = max(witnessed, key=lambda judgement: judgement.weight)
    warning = Problem(
        code=ProblemCode.REPLACEMENT_ADDED,
        severity=Severity.WARNING,
        message=describe_replacement(strongest, provider),
        hint=_suggest_next_step(strongest, provider, context),
    )

    # 1. An `h1`, a mirror's package or the history can have an honest explanation that we cannot see.
    # 2. A test fixture can lock made-up checksums, so this is the one error that an `ignore` block lifts.
    if not strongest.is_conclusive or _is_ignored_at_base(provider, context):
        return context.ignores.mark(warning, [provider.address])

    # 3. Without a base, the TUI only predicts the result of the commit hook.
    if context.change.view_only:
        return replace(warning, is_relaxed=True)
    return replace(warning, severity=Severity.ERROR)


def _is_ignored_at_base(provider: ProviderReview, context: ReviewContext) -> bool:
    ignores = context.ignores
    if context.change.view_only and context.committed is not None:
        ignores = context.committed.ignores
    return ignores.find(ProblemCode.REPLACEMENT_ADDED, Severity.WARNING, [provider.address]) is not None


def _suggest_next_step(judgement: Judgement, provider: ProviderReview, context: ReviewContext) -> str:
    inquiry = suggest_inquiry(judgement, provider)
    if judgement.approval is not None:
        approve = Hint("approve it in the TUI's mirror review", Action.COMPARE_MIRROR)
        return inquiry + ". If you expect this build, " + approve + ", and merge that approval first"
    if not is_at_origin(provider):
        return inquiry
    if context.rules.editable_policy.find_denial(provider.address, provider.entry.version):
        return suggest_fix("move to a version that is not denied")
    hint = join_sentences(inquiry, suggest_ban(provider, context, judgement.old_hashes, is_locked=True))
    if judgement.is_conclusive:
        return join_sentences(hint, _IGNORE_FIXTURE)
    return hint
