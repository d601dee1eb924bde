"""Review screen state: selection, ordering, marks and navigation between findings."""

from __future__ import annotations

from fakes.lock_files import CLOUD, EDGE, MADE_UP, NULL, PLANTED, RANDOM, RELAY, TIME, every_verdict
from msgspec.structs import replace

from lockwarden.core.review.decisions import HashKey
from lockwarden.core.review.editing.stale_rows import build_hash_keys, find_hash_row
from lockwarden.core.review.review import Review
from lockwarden.core.values.clients import ClientSettings
from lockwarden.tui.state import review_state as state
from lockwarden.tui.state.filters import parse_filter
from lockwarden.tui.state.review_state import Pane, ReviewState

WORLD = every_verdict()


def waiting() -> Review:
    return Review.start(WORLD.lock_file(), settings=ClientSettings(), platforms=EDGE.platforms[:1])


def audited() -> Review:
    review = waiting()
    for audit in WORLD.audits:
        review = review.with_audit(audit)
    return review


def begun(review: Review) -> ReviewState:
    return state.sort_providers(ReviewState(), review)


def test_before_the_audit_providers_stand_by_name() -> None:
    order = begun(waiting()).order

    assert order == (RANDOM.address, NULL.address, RELAY.address, TIME.address, CLOUD.address, EDGE.address)


def test_after_the_audit_the_worst_stands_first_and_is_selected() -> None:
    view = begun(audited())

    assert view.order[0] == EDGE.address
    assert view.order == (EDGE.address, RELAY.address, CLOUD.address, NULL.address, RANDOM.address, TIME.address)
    assert view.provider == EDGE.address
    assert view.hash == HashKey.from_hash(EDGE.address, PLANTED)


def test_what_a_person_selected_stays_selected_when_the_audit_ends() -> None:
    before = state.with_provider(begun(waiting()), waiting(), TIME.address)
    selected = before.hash
    after = state.sort_providers(before, audited())

    assert after.order != before.order
    assert (after.provider, after.hash) == (TIME.address, selected)


def test_the_order_does_not_change_while_results_arrive() -> None:
    before = begun(waiting())
    review = waiting().with_audit(WORLD.audits[4])

    assert state.ensure_selection(before, review).order == before.order


def test_the_selected_hash_stays_when_its_rows_settle() -> None:
    review = waiting()
    before = state.with_provider(begun(review), review, EDGE.address)
    before = state.with_hash(before, review, HashKey.from_hash(EDGE.address, EDGE.h1("darwin_arm64")))
    after = state.ensure_selection(before, audited())

    assert after.hash == before.hash


def test_a_hash_that_is_gone_gives_way_to_the_first_row() -> None:
    review = audited()
    view = replace(begun(review), touched=True, hash=HashKey(str(EDGE.address), "zh:gone"))

    assert state.ensure_selection(view, review).hash == HashKey.from_hash(EDGE.address, PLANTED)


def test_selecting_the_same_provider_again_keeps_the_hash() -> None:
    review = audited()
    view = state.with_hash(begun(review), review, HashKey.from_hash(EDGE.address, EDGE.manifest))

    assert state.with_provider(view, review, EDGE.address).hash == view.hash
    assert state.with_provider(view, review, TIME.address).hash != view.hash


def test_a_filter_that_lets_nothing_through_selects_nothing() -> None:
    review = audited()
    view = state.with_filter(begun(review), review, parse_filter("nonsense"))

    assert (view.provider, view.hash) == (None, None)
    assert state.get_selected_provider(view, review) is None
    assert state.get_selected_row(view, review) is None
    assert state.get_visible_providers(view, review) == ()
    assert state.get_marked_keys(view, review) == ()


def test_a_filter_narrows_providers_and_rows() -> None:
    review = audited()
    view = state.with_filter(begun(review), review, parse_filter("verdict:unexplained"))

    assert [provider.address for provider in state.get_visible_providers(view, review)] == [RELAY.address]
    assert view.hash == HashKey.from_hash(RELAY.address, MADE_UP)
    rows = state.get_visible_rows(view, review.get_provider(RELAY.address))
    assert [row.hash for row in rows] == [MADE_UP]


def test_the_state_without_a_review_selects_nothing() -> None:
    review = audited()

    assert state.get_selected_provider(ReviewState(), review) is None
    assert state.get_selected_row(ReviewState(), review) is None


def test_a_row_is_found_by_its_key_alone() -> None:
    provider = audited().get_provider(EDGE.address)

    assert find_hash_row(provider, HashKey.from_hash(EDGE.address, PLANTED)) is not None
    assert find_hash_row(provider, HashKey.from_hash(TIME.address, PLANTED)) is None
    assert find_hash_row(provider, HashKey.from_hash(EDGE.address, MADE_UP)) is None


def test_a_mark_covers_everything_between_it_and_the_selection_in_both_directions() -> None:
    review = audited()
    keys = build_hash_keys(review.get_provider(EDGE.address), review.get_provider(EDGE.address).rows)
    view = state.toggle_mark(state.with_hash(begun(review), review, keys[4]))

    assert state.get_marked_keys(view, review) == (keys[4],)
    assert state.get_marked_keys(state.with_hash(view, review, keys[6]), review) == keys[4:7]
    assert state.get_marked_keys(state.with_hash(view, review, keys[1]), review) == keys[1:5]
    assert state.get_marked_keys(state.toggle_mark(view), review) == ()


def test_rows_that_came_between_marked_ones_are_not_marked_by_moving_on() -> None:
    before, after = waiting(), audited()
    first, *_, last = build_hash_keys(before.get_provider(EDGE.address), before.get_provider(EDGE.address).rows)
    view = state.with_hash(state.with_provider(begun(before), before, EDGE.address), before, first)
    view = state.with_hash(state.toggle_mark(view), before, last)
    marks = view.marks
    rows = build_hash_keys(after.get_provider(EDGE.address), after.get_provider(EDGE.address).rows)
    view = state.ensure_selection(view, after)

    assert set(rows) > marks
    assert set(state.get_marked_keys(view, after)) == marks
    index = rows.index(last)
    neighbor = rows[index + 1] if index + 1 < len(rows) else rows[index - 1]
    assert set(state.get_marked_keys(state.with_hash(view, after, neighbor), after)) <= marks | {neighbor}


def test_moving_back_gives_up_what_was_passed() -> None:
    review = audited()
    keys = build_hash_keys(review.get_provider(EDGE.address), review.get_provider(EDGE.address).rows)
    view = state.toggle_mark(state.with_hash(begun(review), review, keys[2]))
    moved = state.with_hash(state.with_hash(view, review, keys[6]), review, keys[3])

    assert state.get_marked_keys(moved, review) == keys[2:4]
    assert state.get_marked_keys(state.with_hash(moved, review, keys[0]), review) == keys[:3]


def test_a_range_ends_when_the_cursor_is_put_elsewhere() -> None:
    review = audited()
    keys = build_hash_keys(review.get_provider(EDGE.address), review.get_provider(EDGE.address).rows)
    view = state.toggle_mark(state.with_hash(begun(review), review, keys[2]))
    gone = state.ensure_selection(replace(view, hash=HashKey(str(EDGE.address), "zh:gone")), review)

    assert (gone.anchor, state.get_marked_keys(gone, review)) == (None, ())
    assert state.with_hash(view, review, HashKey("x", "zh:y")).marks == {keys[2]}


def test_a_mark_ends_with_its_provider_and_when_it_is_filtered_away() -> None:
    review = audited()
    view = state.toggle_mark(begun(review))

    assert state.with_provider(view, review, TIME.address).anchor is None
    assert state.with_filter(view, review, parse_filter("verdict:new")).anchor is None
    assert (
        state.get_marked_keys(state.ensure_selection(replace(view, anchor=HashKey("x", "zh:y")), review), review) == ()
    )


def test_the_why_pane_goes_on_speaking_of_what_was_looked_at() -> None:
    view = state.with_pane(ReviewState(), Pane.PROVIDERS)

    assert view.subject is Pane.PROVIDERS
    assert state.with_pane(view, Pane.WHY).subject is Pane.PROVIDERS
    assert state.with_pane(view, Pane.HASHES).subject is Pane.HASHES


def test_findings_are_visited_in_order_and_around() -> None:
    review = audited()
    view = state.with_provider(begun(review), review, TIME.address)
    first = state.with_next_finding(view, review, step=1)
    second = state.with_next_finding(first, review, step=1)

    assert first.hash == HashKey.from_hash(EDGE.address, PLANTED)
    assert second.hash == HashKey.from_hash(RELAY.address, MADE_UP)
    assert (second.provider, second.pane) == (RELAY.address, Pane.HASHES)
    assert state.with_next_finding(second, review, step=1).hash == first.hash
    assert state.with_next_finding(second, review, step=-1).hash == first.hash
    assert state.with_next_finding(first, review, step=-1).hash == second.hash


def test_a_provider_that_is_objected_to_without_a_finding_is_visited_itself() -> None:
    lock_file = WORLD.lock_file()
    bare = replace(lock_file, providers=(replace(lock_file.providers[0], hashes=()), *lock_file.providers[1:]))
    review = Review.start(bare, settings=ClientSettings(), platforms=EDGE.platforms[:1])
    view = state.with_next_finding(begun(review), review, step=1)

    assert (view.provider, view.pane, view.subject) == (bare.providers[0].address, Pane.PROVIDERS, Pane.PROVIDERS)
    assert state.has_finding(view, review)


def test_without_a_finding_nothing_moves() -> None:
    review = waiting()
    view = begun(review)

    assert state.with_next_finding(view, review, step=1) is view
    assert not state.has_finding(view, review)


def test_findings_are_looked_for_from_outside_of_what_is_shown() -> None:
    review = audited()
    unselected = replace(begun(review), provider=None, hash=None)

    assert state.with_next_finding(unselected, review, step=1).hash == HashKey.from_hash(EDGE.address, PLANTED)
    assert state.with_next_finding(unselected, review, step=-1).hash == HashKey.from_hash(RELAY.address, MADE_UP)
