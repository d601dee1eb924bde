"""Which actions are enabled, and the reason shown for a disabled action."""

from __future__ import annotations

import pytest
from builders.reading import SECOND_READER, parse
from fakes.lock_files import EDGE, HEADER, HOST, PLANTED, RELAY, block
from fakes.releases import audit, origin, release
from fakes.sessions import EMPTY, SETTINGS, audited, begun, decided, heard, review_of
from msgspec.structs import replace

from lockwarden.core.evidence.events import ProviderAudited
from lockwarden.core.review.decisions import Decision, HashKey
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.hashes import Hash
from lockwarden.tui.screens.bindings import GROUPS, REVIEW_BINDINGS
from lockwarden.tui.state import review_state as state
from lockwarden.tui.state import session
from lockwarden.tui.state.availability import explain_disabled
from lockwarden.tui.state.filters import parse_filter
from lockwarden.tui.state.placeholders import build_loading_placeholder
from lockwarden.tui.state.review_state import Pane, ReviewState
from lockwarden.tui.state.session import Session

SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)
NAMES = {key.action.partition("(")[0] for key in REVIEW_BINDINGS}


def at(now: Session) -> ReviewState:
    return state.sort_providers(ReviewState(), review_of(now))


def test_every_key_has_a_public_name_a_sentence_and_at_most_two_words() -> None:
    for key in REVIEW_BINDINGS:
        assert key.id is not None
        assert key.id.startswith("review.")
        assert key.tooltip
        assert 1 <= len(key.description.split()) <= 2
        assert key.group in GROUPS
        assert not key.priority


def test_no_key_stands_twice() -> None:
    keys = [name for key in REVIEW_BINDINGS for name in key.key.split(",")]

    assert len(keys) == len(set(keys))


@pytest.mark.parametrize("action", sorted(NAMES - {"back", "help", "leave", "ask_again"}))
def test_without_a_review_only_help_leaving_and_asking_again_mean_something(action: str) -> None:
    assert explain_disabled(action, EMPTY, ReviewState()) == "no lock file is loaded"
    assert (
        explain_disabled(action, session.with_placeholder(audited(), build_loading_placeholder("x")), at(audited()))
        == "no lock file is loaded"
    )


@pytest.mark.parametrize("action", ["back", "help", "leave", "ask_again"])
def test_help_leaving_and_asking_again_always_mean_something(action: str) -> None:
    assert not explain_disabled(action, EMPTY, ReviewState())
    assert not explain_disabled(action, audited(), at(audited()))


def test_asking_again_waits_for_the_audit() -> None:
    running = session.restart_audit(begun())

    assert explain_disabled("ask_again", running, at(running)) == "the audit is still running; press ⟨back⟩ to cancel"


@pytest.mark.parametrize("action", sorted(NAMES - {"undo", "redo", "diff", "write", "changes_only", "record"}))
def test_on_a_finding_nearly_everything_means_something(action: str) -> None:
    assert not explain_disabled(action, audited(), at(audited()))


def test_a_provider_that_waits_cannot_be_decided() -> None:
    current = begun()

    assert "not been audited yet" in explain_disabled("decide", current, at(current))
    assert explain_disabled("accept", current, at(current)) == "no new hashes to accept for this provider"
    assert explain_disabled("accept_all", current, at(current)) == "no new hashes to accept for any provider"
    assert explain_disabled("finding", current, at(current)) == "no findings in this view"


def test_undo_and_redo_need_something_to_go_to() -> None:
    current = audited()
    dropped = decided(current, (SUSPECT, Decision.DROP))
    undone = session.apply_decisions(dropped, review_of(dropped).decisions.undo())

    assert explain_disabled("undo", current, at(current)) == "nothing to undo"
    assert explain_disabled("redo", dropped, at(dropped)) == "nothing to redo"
    assert not explain_disabled("undo", dropped, at(dropped))
    assert not explain_disabled("redo", undone, at(undone))


@pytest.mark.parametrize("action", ["diff", "write"])
def test_writing_needs_a_change(action: str) -> None:
    assert explain_disabled(action, audited(), at(audited())) == "no unsaved changes"
    assert not explain_disabled(action, decided(audited(), (SUSPECT, Decision.DROP)), at(audited()))


@pytest.mark.parametrize("action", ["decide", "mark", "copy"])
def test_with_nothing_selected_nothing_can_be_decided(action: str) -> None:
    current = audited()
    filtered = state.with_filter(at(current), review_of(current), parse_filter("nonsense"))

    assert explain_disabled(action, current, filtered) == "no hash is selected"


def test_nothing_is_suggested_for_a_provider_without_new_hashes() -> None:
    current = audited()
    selected = state.with_provider(at(current), review_of(current), RELAY.address)

    assert explain_disabled("accept", current, selected) == "no new hashes to accept for this provider"
    assert (
        explain_disabled("accept", current, replace(selected, provider=None))
        == "no new hashes to accept for this provider"
    )


def test_a_hash_that_can_never_match_cannot_be_added() -> None:
    sample = release(f"{HOST}/acme/odd", "1.0.0", platforms=["linux_amd64"])
    result = origin(sample)
    malformed = replace(result, observations=((Hash("md5:x"), result.observations[0][1]), *result.observations))
    lock_file = parse((HEADER + block(str(sample.address), "1.0.0", [sample.manifest])).encode(), path="x")
    current = heard(session.start_review(EMPTY, lock_file, SETTINGS), ProviderAudited(audit=audit(sample, malformed)))
    selected = state.with_hash(at(current), review_of(current), HashKey(str(sample.address), "md5:x"))

    assert "it is malformed" in explain_disabled("decide", current, selected)


@pytest.mark.parametrize("action", ["decide", "record", "mark", "copy"])
@pytest.mark.parametrize("pane", [Pane.PROVIDERS, Pane.WHY])
def test_hash_actions_need_a_selected_hash(action: str, pane: Pane) -> None:
    current = audited()
    focused = state.with_pane(state.with_pane(at(current), Pane.PROVIDERS), pane)

    assert "select a hash first" in explain_disabled(action, current, focused)
    assert "select a hash first" not in explain_disabled(action, current, state.with_pane(focused, Pane.HASHES))


def test_each_verdict_explains_why_approval_is_disabled() -> None:
    reasons: dict[Verdict, set[str]] = {}
    current = audited()
    review = review_of(current)
    for provider in review.providers:
        for row in provider.rows:
            on_provider = state.with_provider(at(current), review, provider.address)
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
    selected = state.with_provider(at(current), review_of(current), RELAY.address)
    confirmed = [
        HashKey.from_hash(RELAY.address, hash_) for hash_ in (RELAY.zh("linux_amd64"), RELAY.zh("darwin_arm64"))
    ]
    ranged = state.toggle_mark(state.with_hash(selected, review_of(current), confirmed[0]))

    assert "none of these hashes can be approved" in explain_disabled(
        "record", current, state.with_hash(ranged, review_of(current), confirmed[1])
    )


def test_undo_reverts_a_write_unless_the_file_has_changed() -> None:
    current = decided(audited(), (SUSPECT, Decision.DROP))
    after = parse(review_of(current).render_lock_file(SECOND_READER), path="x.hcl")
    written = session.apply_write(current, after, SETTINGS)
    last = written.revertible_write

    assert last is not None
    assert last.before == review_of(current).lock_file.data
    assert not explain_disabled("undo", written, at(written))
    other = session.start_review(written, parse(after.data + b"# another\n", path="x.hcl"), SETTINGS)
    assert explain_disabled("undo", other, at(other)).startswith("cannot undo the last write")

    reverted = session.apply_revert(session.apply_write(written, review_of(current).lock_file, SETTINGS), last)
    assert review_of(reverted).decisions == review_of(current).decisions
    assert reverted.last_write is None


def test_what_is_written_without_a_review_before_cannot_be_taken_back() -> None:
    assert session.apply_write(EMPTY, review_of(audited()).lock_file, SETTINGS).last_write is None
