"""Determine which review actions are disabled and why, and which of them the footer offers."""

from collections.abc import Iterable, Sequence

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.editing.recording import filter_approvable_rows
from lockwarden.core.review.editing.stale_rows import find_hash_row
from lockwarden.core.review.gate.model import RefusalKind
from lockwarden.core.review.gate.responses import has_missing_response
from lockwarden.core.review.model.decisions import list_allowed_decisions
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProblemCode
from lockwarden.tui.render.hint_templates import NO_BRANCH_LIST
from lockwarden.tui.review.restoring import list_restorable
from lockwarden.tui.screens.links import collect_selection_links
from lockwarden.tui.state.files import Files, Freshness, iter_reviews
from lockwarden.tui.state.history import WrittenFile
from lockwarden.tui.state.listing import Row, RowKind
from lockwarden.tui.state.ports import ReviewSetup
from lockwarden.tui.state.review_state import (
    Pane,
    ReviewState,
    Tab,
    get_marked_keys,
    get_selected_provider,
    get_selected_row,
    get_target_keys,
)
from lockwarden.tui.state.view import View

_NO_REVIEW = "no lock file is loaded"
_NO_HASH = "no hash is selected"
_NONE_RECORDABLE = "none of these hashes can be approved; select a single hash and press ⟨record⟩ to see why"
_NOT_RECORDABLE = {
    Verdict.DISOWNED: "cannot approve a hash missing from the signed checksums; press ⟨decide⟩ to drop it",
    Verdict.UNCHECKED: "an unchecked hash cannot be approved; re-run the audit to check it first",
    Verdict.CONFIRMED: "this hash is confirmed and satisfies the policy, so it needs no approval",
}
_NOT_ADDED = "this hash is not in the lock file; press ⟨decide⟩ to add it before approving it"
_NO_NEW_HASHES = "no new hashes to add for this provider"
_KEY_CHANGED = "the signing key changed; if the publisher confirms the new one, press ⟨pin⟩ to pin it"
_HASH_NOT_FOCUSED = "select a hash first (press ⟨right⟩)"
_HASH_ACTIONS = frozenset({"decide", "record", "mark", "copy"})
_REVIEW_ACTIONS = _HASH_ACTIONS | {"redo", "browse"}
"""The actions that need the selected lock file to be readable."""
_DIRECTORY_ACTIONS = frozenset(
    {"approve_package", "base", "edit", "export", "fetch_modules", "fix", "modules", "sources", "write"}
)
"""The actions that read or write relative paths."""
_ONLINE_ACTIONS = frozenset({"builds", "browse", "versions"})


def explain_disabled(action: str, view: View, setup: ReviewSetup) -> str:
    """Return why an action is disabled, or an empty string if it is available."""
    placeholder = view.session.placeholder
    if placeholder is not None and placeholder.is_directory_removed and action in _DIRECTORY_ACTIONS:
        return "the working directory no longer exists"
    if action == "undo":
        return _explain_undo_disabled(view)
    if action == "copy" and view.state.tab is Tab.KEY:
        return ""
    if action in _REVIEW_ACTIONS:
        return _NO_REVIEW if view.review is None else _explain_review_action(action, view, view.review)
    match action:
        case "ask_again":
            is_current = view.files.freshness is Freshness.CURRENT
            is_running = view.files.progress.running and not view.files.is_refreshing and is_current
            return "the audit is still running; press ⟨back⟩ to cancel" if is_running else ""
        case "base":
            return "" if any(iter_reviews(view.files)) else _NO_REVIEW
        case "builds":
            return _explain_builds_disabled(view, setup)
        case "branches" if setup.branches is None:
            return NO_BRANCH_LIST
        case "compare_branch":
            return "" if view.unreviewed_branch else "press ⟨base⟩ to choose a revision to compare with"
        case "open_roots" if not view.files.commit.unopened:
            return "every root that the commit changes is open"
        case "versions" if setup.fixes is None:
            return "an evidence bundle has no other versions"
        case "versions" if view.overview.unsaved:
            return "write or undo your unsaved changes before choosing another version"
        case "deny" if any(concern.code is ProblemCode.VERSION_DENIED for concern in view.concerns):
            return "this version is already denied"
        case "approve_package" if setup.mirrors is None:
            return "comparing a mirror needs network access to the origin registry"
        case "approve_package" if view.overview.unsaved:
            return "write or undo your unsaved changes before approving a mirror's package"
        case "versions" | "deny" | "approve_package":
            return "" if view.provider is not None else "select a locked provider"
        case "restore":
            return "" if list_restorable(view) else "select a deleted lock file"
        case "accept":
            return _explain_accept_disabled(view)
        case "accept_all":
            return "" if _has_new_hashes(view, view.listing.rows) else "no new hashes to add for any provider"
        case "write":
            return "" if view.overview.unsaved else "no unsaved changes"
        case "finding":
            return "" if view.listing.has_problems else "no findings in this view"
        case "about":
            return "" if view.provider is not None or view.concerns else "no provider is selected"
        case "changes_only":
            has_folds = any(row.kind is RowKind.RELEASES for row in view.listing.rows)
            return "" if has_folds or view.state.options.show_unchanged else "every release is already listed"
        case "files" | "drift":
            return "" if view.files.has_multiple else "only one lock file is open"
        case "resolve":
            can_resolve = view.session.has_conflict and setup.conflicts is not None
            return "" if can_resolve else "this lock file has no merge conflict"
        case "modules" if setup.modules is None:
            return "cannot list modules: the TUI was started without a Terraform configuration"
        case "fetch_modules" if not setup.can_fetch_modules:
            return "this session does not use the network or the configuration, so it cannot download modules"
        case _:
            return ""


def order_footer(
    view: View, setup: ReviewSetup, shown: Sequence[str], *, can_fix: bool, key_actions: Sequence[str] = ()
) -> list[str]:
    """Return the footer's actions, starting with what there is to do. The tabs show their own keys."""
    state = view.state
    is_in_tab = state.pane is Pane.DETAIL and state.tab is not Tab.HASHES

    def is_enabled(action: str) -> bool:
        return not explain_disabled(action, view, setup)

    offered = {
        "copy": state.tab is Tab.KEY and "copy" in key_actions,
        "resolve": is_enabled("resolve"),
        "open_roots": is_enabled("open_roots"),
        "write": is_enabled("write"),
        "undo": bool(view.files.history) and is_enabled("undo"),
        "restore": is_enabled("restore"),
        "fix": can_fix,
        "finding(1)": is_enabled("finding"),
        "decide": is_enabled("decide"),
        "accept": is_enabled("accept"),
        "open": state.pane is Pane.LIST and view.row is not None and view.row.is_foldable,
        "record": state.is_hash_focused and is_enabled("record"),
        "detail": state.is_hash_focused,
        "screen.detail": is_in_tab and state.tab is Tab.DIFF,
        # Without a change of their own, users come for other people's.
        "branches": setup.branches is not None and (setup.branch is not None or not view.overview.changed),
        "ask_again": True,
        "builds": is_enabled("builds"),
        "browse": view.upgrade is not None and bool(view.upgrade.release_notes) and not state.is_hash_focused,
    }
    if is_in_tab and state.tab is Tab.KEY:
        next_steps = [action for action in ("undo", "fix") if offered[action] and view.files.history]
        return [*next_steps, "close", *key_actions, "finding(1)", "app.help", "leave"]
    actions = [action for action, is_offered in offered.items() if is_offered]
    if state.is_hash_focused:
        actions.sort(key=lambda action: action not in {"write", "decide"})
    actions += filter(is_enabled, ["versions"])
    actions += ["sources", "filter", *(["files"] if view.files.has_multiple else []), "base"]
    actions += filter(is_enabled, ["deny", "modules"])
    actions = _put_retry_first(actions, view)
    if is_in_tab:
        return ["back", *actions, "help", "leave"]
    return [*actions, *shown[-2:]]


def _put_retry_first(actions: list[str], view: View) -> list[str]:
    """If a source is unavailable, another try or another source helps. The actions that need a response would fail."""
    provider = view.provider
    if provider is None or provider.audit is None or not has_missing_response(provider):
        return actions
    if not any(result.outcome is Outcome.ANSWERED for result in provider.audit.source_answers):
        actions = [action for action in actions if action not in _ONLINE_ACTIONS]
    return ["ask_again", "sources", *actions]


def _explain_review_action(action: str, view: View, review: Review) -> str:
    state = view.state
    if action in _HASH_ACTIONS and (reason := _explain_hash_not_selected(action, view, review)):
        return reason
    match action:
        case "decide":
            return _explain_decide_disabled(review, state)
        case "record":
            return _explain_record_disabled(review, state)
        case "redo":
            return "" if review.decisions.future else "nothing to redo"
        case "browse":
            return "" if collect_selection_links(view) else "the selected hash or provider has no URL to open"
        case _:
            return ""


def _explain_hash_not_selected(action: str, view: View, review: Review) -> str:
    state = view.state
    row = get_selected_row(state, review)
    if row is None:
        return _NO_HASH
    # From anywhere, a key may act on the bad hash that the row is about. It must not drop a good one by accident.
    is_decision = action in {"decide", "record"}
    if is_decision and row.is_bad:
        return ""
    if state.tab is not Tab.HASHES:
        return "select a hash first (press ⟨back⟩ to go back to the hashes)"
    return _HASH_NOT_FOCUSED if is_decision and not state.is_hash_focused else ""


def _explain_builds_disabled(view: View, setup: ReviewSetup) -> str:
    if view.upgrade is None or view.provider is None:
        return "select a provider whose version has changed"
    if setup.compare_builds is None:
        return "an evidence bundle has no packages to compare"
    if view.provider.is_pending:
        return "this provider has not been audited yet"
    # Only verified packages are compared.
    if view.provider.key_changed:
        return _KEY_CHANGED
    return ""


def _explain_undo_disabled(view: View) -> str:
    files = view.files
    if view.review is not None and view.review.decisions.past:
        return ""
    if not files.history:
        return "nothing to undo. A commit or a branch switch clears the history of writes"
    if files.freshness is Freshness.OUT_OF_DATE or not view.session.is_loaded:
        return "cannot undo a write until the files have been reloaded"
    if all(_has_changed_since(file, files) for file in files.history[-1].files):
        return "cannot undo the last write: the lock file has changed since then"
    return ""


def _has_changed_since(file: WrittenFile, files: Files) -> bool:
    """Only lock files are known here. Any other change is found when the write is reverted."""
    session = files.sessions.get(file.path)
    if not file.is_lock_file or session is None or session.review is None:
        return False
    return session.review.lock_file.data != file.after


def _explain_accept_disabled(view: View) -> str:
    if view.row is not None and _has_new_hashes(view, [view.row]):
        return ""
    if view.provider is not None and view.provider.key_changed:
        return _KEY_CHANGED
    if view.provider is None or view.review is None:
        return _NO_NEW_HASHES
    refusal = next(iter(view.review.find_withheld_suggestions(view.provider).values()), None)
    if refusal is None:
        return _NO_NEW_HASHES
    if refusal.kind in {RefusalKind.UNAPPROVED, RefusalKind.NOT_COMPARED}:
        return refusal.message
    return "the new hashes may replace a locked package, so add them one by one"


def _has_new_hashes(view: View, rows: Iterable[Row]) -> bool:
    """Return whether any root has a new hash on which the user has not decided."""
    # Roots with the same result have the same suggestions, so the first stands for the others.
    seen_results: set[int] = set()
    for row in rows:
        entries = row.entries if row.group is None else [variant.entries[0] for variant in row.group.variants]
        for entry in entries:
            if id(entry.summary) in seen_results:
                continue
            seen_results.add(id(entry.summary))
            if entry.provider is None or not entry.provider.suggested:
                continue
            review = view.files.sessions[view.overview.paths[entry.path]].review
            if review is not None and review.list_suggestions([entry.provider]):
                return True
    return False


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
