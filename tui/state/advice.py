"""Add the results of the steps after the audit, such as the advice from Git and the comparison with other roots."""

from collections.abc import Sequence
from pathlib import Path
from types import MappingProxyType

from msgspec.structs import replace

from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.model.context import HintFacts
from lockwarden.core.review.review import Review
from lockwarden.tui.state.files import Files, with_sessions
from lockwarden.tui.state.session import Session


def adopt_advice(files: Files, reviews: Sequence[Review], advised: Sequence[Review]) -> Files:
    """Keep the decisions that the user has made meanwhile. Skip a file that a reload has evaluated again."""
    by_path = {old.lock_file.path: (old, new) for old, new in zip(reviews, advised, strict=True)}
    changed, compared = {}, set()
    for path, session in files.sessions.items():
        if session.review is None or session.review.lock_file.path not in by_path:
            continue
        old, new = by_path[session.review.lock_file.path]
        is_current = session.review.providers is old.providers and session.review.context is old.context
        if is_current and new is not old and new != old:
            changed[path] = replace(session, review=new.with_decisions(session.review.decisions))
        if is_current and _is_audited(old):
            compared.add(path)
    return replace(with_sessions(files, changed), uncompared=files.uncompared - compared)


def adopt_possible_roots(files: Files, roots: Sequence[FileResult]) -> Files:
    """Replace the rows of the possible roots. A reload keeps them until then, so that they do not flicker."""
    old = {path: session.unlocked_root for path, session in files.sessions.items() if session.is_possible_root}
    others = {path: session for path, session in files.sessions.items() if path not in old}
    new = {Path(root.lock_path): root for root in roots if Path(root.lock_path) not in others}
    if new == old:
        return files
    current = files.sessions[files.current]
    blank = Session(
        sources=current.sources, platforms=current.platforms, base=current.base, uses_base_rules=current.uses_base_rules
    )
    sessions = others | {path: replace(blank, unlocked_root=root, is_possible_root=True) for path, root in new.items()}
    return replace(
        files,
        sessions=MappingProxyType(sessions),
        current=files.current if files.current in sessions else next(iter(sessions)),
        root_count=files.root_count + len(new) - len(old),
    )


def can_compare_more(files: Files) -> bool:
    reviews = (files.sessions[path].review for path in files.uncompared)
    return any(review is not None and _is_audited(review) for review in reviews)


def _is_audited(review: Review) -> bool:
    """The comparison leaves out the providers that have no result yet."""
    return not any(provider.is_pending for provider in review.providers)


def remove_advice(hints: HintFacts) -> HintFacts:
    """Return the facts as a load has them."""
    constraints = replace(hints.constraints, edit_facts=())
    return replace(hints, committed_entries=(), target_policies=(), target_approvals=(), constraints=constraints)
