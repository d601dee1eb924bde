"""Which actions are enabled, and the reason shown for a disabled action."""

import pytest
from builders.reading import parse
from fakes.audit_runner import app_of
from fakes.lock_files import EDGE, HEADER, HOST, NULL, PLANTED, RELAY, TIME, block, every_verdict
from fakes.releases import audit, origin, release
from fakes.repositories import build_view, select_provider, wrap_session
from fakes.sessions import (
    EMPTY,
    audited,
    decide_in_session,
    load_session,
    replay_audit,
    require_review,
    unaudited_session,
)
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.events import ProviderAudited
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.hashes import Hash
from lockwarden.tui.review.availability import explain_disabled as explain_in_view
from lockwarden.tui.screens.bindings import GROUPS, REVIEW_BINDINGS
from lockwarden.tui.state import files, session
from lockwarden.tui.state import review_state as state
from lockwarden.tui.state.filters import parse_filter
from lockwarden.tui.state.placeholders import build_crash_placeholder
from lockwarden.tui.state.review_state import Pane, ReviewState, Tab
from lockwarden.tui.state.session import Session

SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)
SETUP = app_of(every_verdict()).setup


def view(current: Session) -> ReviewState:
    return build_view(wrap_session(current)).state


def select(current: Session, address) -> ReviewState:
    """Select a provider and focus its hashes."""
    return state.with_pane(select_provider(build_view(wrap_session(current)), address).state, Pane.DETAIL)


def explain_disabled(action: str, current: Session, selection: ReviewState) -> str:
    return explain_in_view(action, build_view(wrap_session(current), selection), SETUP)


def test_every_binding_has_id_tooltip_and_short_label() -> None:
    for key in REVIEW_BINDINGS:
        assert key.id is not None
        assert key.id.startswith("review.")
        assert key.tooltip
        assert 1 <= len(key.description.split()) <= 4
        assert key.group in GROUPS
        assert not key.priority


def test_keys_are_unique() -> None:
    keys = [name for key in REVIEW_BINDINGS for name in key.key.split(",")]

    assert len(keys) == len(set(keys))


@pytest.mark.parametrize("action", ["decide", "record", "mark", "copy", "redo", "browse"])
def test_actions_are_disabled_without_review(action: str) -> None:
    assert explain_disabled(action, EMPTY, ReviewState()) == "no lock file is loaded"
    assert (
        explain_disabled(action, replace(audited(), placeholder=build_crash_placeholder(ValueError())), view(audited()))
        == "no lock file is loaded"
    )


@pytest.mark.parametrize("action", ["back", "help", "leave", "ask_again"])
def test_back_help_quit_and_rerun_need_no_review(action: str) -> None:
    assert not explain_disabled(action, EMPTY, ReviewState())
    assert not explain_disabled(action, audited(), view(audited()))


def test_rerun_is_disabled_during_audit() -> None:
    running = files.restart_audit(wrap_session(unaudited_session())).session

    assert explain_disabled("ask_again", running, view(running)) == "the audit is still running; press ⟨back⟩ to cancel"


@pytest.mark.parametrize("action", ["decide", "accept_all", "mark", "copy", "finding", "about", "diff"])
def test_actions_are_enabled_on_finding(action: str) -> None:
    assert not explain_disabled(action, audited(), select(audited(), EDGE.address))


def test_accept_is_disabled_for_packages_that_may_replace_a_locked_one() -> None:
    assert "one by one" in explain_disabled("accept", audited(), select(audited(), EDGE.address))
    assert not explain_disabled("accept", audited(), select(audited(), NULL.address))


def test_pending_provider_cannot_be_decided() -> None:
    current = unaudited_session()

    assert "not been audited yet" in explain_disabled("decide", current, select(current, EDGE.address))
    assert explain_disabled("accept", current, view(current)) == "no new hashes to add for this provider"
    assert explain_disabled("accept_all", current, view(current)) == "no new hashes to add for any provider"
    assert explain_disabled("finding", current, view(current)) == "no findings in this view"


def test_undo_and_redo_need_history() -> None:
    current = audited()
    dropped = decide_in_session(current, (SUSPECT, Decision.DROP))
    undone = session.apply_decisions(dropped, require_review(dropped).decisions.undo())

    assert explain_disabled("undo", current, view(current)).startswith("nothing to undo")
    assert explain_disabled("redo", dropped, view(dropped)) == "nothing to redo"
    assert not explain_disabled("undo", dropped, view(dropped))
    assert not explain_disabled("redo", undone, view(undone))


def test_writing_needs_a_change() -> None:
    assert explain_disabled("write", audited(), view(audited())) == "no unsaved changes"
    assert not explain_disabled("write", decide_in_session(audited(), (SUSPECT, Decision.DROP)), view(audited()))


@pytest.mark.parametrize("action", ["decide", "mark", "copy"])
def test_hash_actions_are_disabled_when_filter_hides_all(action: str) -> None:
    current = audited()
    filtered = state.with_options(view(current), filter=parse_filter("nonsense"))

    assert explain_disabled(action, current, filtered) == "no hash is selected"


def test_accept_is_disabled_without_new_hashes() -> None:
    current = audited()
    selected = select(current, RELAY.address)

    assert explain_disabled("accept", current, selected) == "no new hashes to add for this provider"


def test_malformed_hash_cannot_be_added() -> None:
    sample = release(f"{HOST}/acme/odd", "1.0.0", platforms=["linux_amd64"])
    result = origin(sample)
    malformed = replace(result, observations=((Hash("md5:x"), result.observations[0][1]), *result.observations))
    lock_file = parse((HEADER + block(str(sample.address), "1.0.0", [sample.manifest])).encode(), path="x")
    current = replay_audit(load_session(EMPTY, lock_file), ProviderAudited(audit=audit(sample, malformed)))
    selected = state.with_hash(
        select(current, sample.address), require_review(current), HashKey(str(sample.address), "md5:x")
    )

    assert "it is malformed" in explain_disabled("decide", current, selected)


def test_each_verdict_explains_why_approval_is_disabled() -> None:
    reasons: dict[Verdict, set[str]] = {}
    current = audited()
    review = require_review(current)
    for provider in review.providers:
        for row in provider.rows:
            on_provider = select(current, provider.address)
            selected = state.with_hash(on_provider, review, HashKey.from_hash(provider.address, row.hash))
            reasons.setdefault(row.verdict, set()).add(explain_disabled("record", current, selected))

    assert reasons == {
        Verdict.UNEXPLAINED: {""},
        Verdict.DISOWNED: {"cannot approve a hash missing from the signed checksums; press ⟨decide⟩ to drop it"},
        Verdict.UNCHECKED: {
            "an unchecked hash cannot be approved; re-run the audit to check it first",
        },
        Verdict.CONFIRMED: {
            "this hash is confirmed and satisfies the policy, so it needs no approval",
        },
        Verdict.NEW: {"this hash is not in the lock file; press ⟨decide⟩ to add it before approving it"},
        Verdict.OFFERED: {"this hash is not in the lock file; press ⟨decide⟩ to add it before approving it"},
    }


def test_approval_is_disabled_for_a_range_of_confirmed_hashes() -> None:
    current = audited()
    selected = select(current, RELAY.address)
    confirmed = [
        HashKey.from_hash(RELAY.address, hash_) for hash_ in (RELAY.zh("linux_amd64"), RELAY.zh("darwin_arm64"))
    ]
    ranged = state.toggle_mark(state.with_hash(selected, require_review(current), confirmed[0]))

    assert "none of these hashes can be approved" in explain_disabled(
        "record", current, state.with_hash(ranged, require_review(current), confirmed[1])
    )


@pytest.mark.parametrize("action", ["decide", "record"])
def test_only_a_bad_hash_can_be_decided_from_the_list(action: str) -> None:
    current = audited()
    on_bad_hash = state.with_pane(select(current, RELAY.address), Pane.LIST)
    good_hash = HashKey.from_hash(RELAY.address, RELAY.manifest)
    on_good_hash = state.with_hash(on_bad_hash, require_review(current), good_hash)

    assert not explain_disabled(action, current, on_bad_hash)
    assert "select a hash first" in explain_disabled(action, current, on_good_hash)
    assert "select a hash first" not in explain_disabled(action, current, state.with_pane(on_good_hash, Pane.DETAIL))


@pytest.mark.parametrize("action", ["decide", "record", "mark", "copy"])
def test_good_hash_cannot_be_acted_on_from_another_tab(action: str) -> None:
    current = audited()
    in_diff = state.with_tab(select(current, TIME.address), Tab.DIFF)
    assert "select a hash first" in explain_disabled(action, current, in_diff)


@pytest.mark.parametrize("action", ["files", "drift", "resolve", "modules", "fetch_modules", "changes_only"])
def test_actions_without_a_subject_are_disabled(action: str) -> None:
    assert explain_disabled(action, audited(), view(audited()))
