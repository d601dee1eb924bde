"""Determine which review actions are disabled, and why."""

from lockwarden.core.review.decisions import list_allowed_decisions
from lockwarden.core.review.editing.recording import filter_approvable_rows
from lockwarden.core.review.editing.stale_rows import find_hash_row
from lockwarden.core.review.editing.writing import Undo
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.tui.state.review_state import (
    Pane,
    ReviewState,
    get_marked_keys,
    get_selected_provider,
    get_selected_row,
    get_target_keys,
    has_finding,
)
from lockwarden.tui.state.session import Session

_ALWAYS_ENABLED = frozenset({"back", "help", "leave"})
_NO_REVIEW = "no lock file is loaded"
_NO_HASH = "no hash is selected"
_NONE_RECORDABLE = "none of these hashes can be approved; select a single hash and press ⟨record⟩ to see why"
_NOT_RECORDABLE = {
    Verdict.DISOWNED: "cannot approve a hash missing from the signed checksums; press ⟨decide⟩ to drop it",
    Verdict.UNCHECKED: "an unchecked hash cannot be approved; re-run the audit to check it first",
    Verdict.CONFIRMED: "this hash is confirmed and satisfies the policy, so it needs no approval",
}
_NOT_ADDED = "this hash is not in the lock file; press ⟨decide⟩ to add it before approving it"
_KEY_CHANGED = "the signing key changed; press ⟨keys⟩ to inspect it, then pin it if the publisher confirms it"
_HASH_NOT_FOCUSED = "select a hash first (press ⟨right⟩)"
_HASH_ACTIONS = frozenset({"decide", "record", "mark", "copy"})
_NO_CHANGE = "no unsaved changes"


def explain_disabled(action: str, session: Session, state: ReviewState) -> str:
    """Return why an action is disabled, or an empty string if it is available."""
    if action in _ALWAYS_ENABLED:
        return ""
    if action == "ask_again":
        running = session.progress.running and not session.stale
        return "the audit is still running; press ⟨back⟩ to cancel" if running else ""
    review = session.review
    if review is None or session.placeholder is not None:
        return _NO_REVIEW
    if action in _HASH_ACTIONS and state.hash is not None and state.subject is Pane.PROVIDERS:
        return _HASH_NOT_FOCUSED
    match action:
        case "decide":
            return _explain_decide_disabled(review, state)
        case "accept":
            return _explain_accept_disabled(review, state)
        case "accept_all":
            return "" if review.list_suggestions(review.providers) else "no new hashes to add for any provider"
        case "about" | "browse":
            return "" if state.provider is not None else "no provider is selected"
        case "mark" | "copy":
            return "" if state.hash is not None else _NO_HASH
        case "undo":
            return _explain_undo_disabled(session) if session.undo_target is Undo.NOTHING else ""
        case "redo":
            return "" if review.decisions.future else "nothing to redo"
        case "diff":
            return "" if session.unwritten or session.changed else _NO_CHANGE
        case "write":
            return "" if session.unwritten else _NO_CHANGE
        case "changes_only":
            return "" if review.context.can_compare else "no base revision is selected; press ⟨base⟩ to choose one"
        case "record":
            return _explain_record_disabled(review, state)
        case "finding":
            return "" if has_finding(state, review) else "no findings in this view"
        case _:
            return ""


def _explain_undo_disabled(session: Session) -> str:
    if session.last_write is None:
        return "nothing to undo"
    return "cannot undo the last write: the lock file has changed since then"


def _explain_accept_disabled(review: Review, state: ReviewState) -> str:
    provider = get_selected_provider(state, review)
    if provider is not None and provider.key_changed:
        return _KEY_CHANGED
    return "" if provider and review.list_suggestions([provider]) else "no new hashes to add for this provider"


def _explain_record_disabled(review: Review, state: ReviewState) -> str:
    provider = get_selected_provider(state, review)
    if provider is None or state.hash is None:
        return _NO_HASH
    if provider.is_pending:
        return "this provider has not been audited yet"
    if provider.key_changed and len(get_marked_keys(state, review)) > 1:
        return "the signing key changed, so hashes must be approved one at a time"
    keys = get_target_keys(state, review)
    if filter_approvable_rows(review, provider, keys):
        return ""
    row = find_hash_row(provider, keys[0])
    if len(keys) > 1 or row is None:
        return _NONE_RECORDABLE
    return _NOT_RECORDABLE.get(row.verdict, _NOT_ADDED)


def _explain_decide_disabled(review: Review, state: ReviewState) -> str:
    provider = get_selected_provider(state, review)
    row = get_selected_row(state, review)
    if provider is None or row is None:
        return _NO_HASH
    if provider.is_pending:
        return "this provider has not been audited yet"
    if len(list_allowed_decisions(row.verdict, usable=row.hash.usable)) < 2:
        return "this hash cannot be added because it is malformed or its scheme is unknown"
    return ""
