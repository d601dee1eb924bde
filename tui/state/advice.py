"""Add the advice from Git to finished reviews."""

from collections.abc import Sequence

from msgspec.structs import replace

from lockwarden.core.review.model.context import HintFacts
from lockwarden.core.review.review import Review
from lockwarden.tui.state.files import Files, with_sessions


def adopt_advice(files: Files, reviews: Sequence[Review], advised: Sequence[Review]) -> Files:
    """Keep the decisions that the user has made meanwhile. Skip a file that a reload has evaluated again."""
    by_path = {old.lock_file.path: (old, new) for old, new in zip(reviews, advised, strict=True) if new is not old}
    changed = {}
    for path, session in files.sessions.items():
        if session.review is None or session.review.lock_file.path not in by_path:
            continue
        old, new = by_path[session.review.lock_file.path]
        is_current = session.review.providers is old.providers and session.review.context is old.context
        if is_current and new != old:
            changed[path] = replace(session, review=new.with_decisions(session.review.decisions))
    if not changed:
        return files
    return with_sessions(files, changed)


def remove_advice(hints: HintFacts) -> HintFacts:
    """Return the facts as a load has them."""
    constraints = replace(hints.constraints, edit_facts=())
    return replace(hints, committed_entries=(), target_policies=(), target_approvals=(), constraints=constraints)
