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


def initial_view(review: Review) -> ReviewState:
    return state.sort_providers(ReviewState(), review)


def test_providers_sort_by_name_before_audit() -> None:
    order = initial_view(waiting()).order

    assert order == (RANDOM.address, NULL.address, RELAY.address, TIME.address, CLOUD.address, EDGE.address)


def test_worst_provider_is_first_and_selected_after_audit() -> None:
    view = initial_view(audited())

    assert view.order[0] == EDGE.address
    assert view.order == (EDGE.address, RELAY.address, CLOUD.address, NULL.address, RANDOM.address, TIME.address)
    assert view.provider == EDGE.address
    assert view.hash == HashKey.from_hash(EDGE.address, PLANTED)


def test_user_selection_survives_sorting() -> None:
    before = state.with_provider(initial_view(waiting()), waiting(), TIME.address)
    selected = before.hash
    after = state.sort_providers(before, audited())

    assert after.order != before.order
    assert (after.provider, after.hash) == (TIME.address, selected)


def test_order_is_stable_while_results_arrive() -> None:
    before = initial_view(waiting())
    review = waiting().with_audit(WORLD.audits[4])

    assert state.ensure_selection(before, review).order == before.order


def test_selected_hash_survives_audit() -> None:
    review = waiting()
    before = state.with_provider(initial_view(review), review, EDGE.address)
    before = state.with_hash(before, review, HashKey.from_hash(EDGE.address, EDGE.h1("darwin_arm64")))
    after = state.ensure_selection(before, audited())

    assert after.hash == before.hash


def test_missing_hash_falls_back_to_first_row() -> None:
    review = audited()
    view = replace(initial_view(review), touched=True, hash=HashKey(str(EDGE.address), "zh:gone"))

    assert state.ensure_selection(view, review).hash == HashKey.from_hash(EDGE.address, PLANTED)


def test_selecting_the_same_provider_again_keeps_the_hash() -> None:
    review = audited()
    view = state.with_hash(initial_view(review), review, HashKey.from_hash(EDGE.address, EDGE.manifest))

    assert state.with_provider(view, review, EDGE.address).hash == view.hash
    assert state.with_provider(view, review, TIME.address).hash != view.hash


def test_filter_without_matches_clears_selection() -> None:
    review = audited()
    view = state.with_filter(initial_view(review), review, parse_filter("nonsense"))

    assert (view.provider, view.hash) == (None, None)
    assert state.get_selected_provider(view, review) is None
    assert state.get_selected_row(view, review) is None
    assert state.get_visible_providers(view, review) == ()
    assert state.get_marked_keys(view, review) == ()


def test_filter_narrows_providers_and_rows() -> None:
    review = audited()
    view = state.with_filter(initial_view(review), review, parse_filter("verdict:unexplained"))

    assert [provider.address for provider in state.get_visible_providers(view, review)] == [RELAY.address]
    assert view.hash == HashKey.from_hash(RELAY.address, MADE_UP)
    rows = state.get_visible_rows(view, review.get_provider(RELAY.address))
    assert [row.hash for row in rows] == [MADE_UP]


def test_default_state_has_no_selection() -> None:
    review = audited()

    assert state.get_selected_provider(ReviewState(), review) is None
    assert state.get_selected_row(ReviewState(), review) is None


def test_find_hash_row_matches_provider_and_hash() -> None:
    provider = audited().get_provider(EDGE.address)

    assert find_hash_row(provider, HashKey.from_hash(EDGE.address, PLANTED)) is not None
    assert find_hash_row(provider, HashKey.from_hash(TIME.address, PLANTED)) is None
    assert find_hash_row(provider, HashKey.from_hash(EDGE.address, MADE_UP)) is None


def test_mark_extends_from_anchor_in_both_directions() -> None:
    review = audited()
    keys = build_hash_keys(review.get_provider(EDGE.address), review.get_provider(EDGE.address).rows)
    view = state.toggle_mark(state.with_hash(initial_view(review), review, keys[4]))

    assert state.get_marked_keys(view, review) == (keys[4],)
    assert state.get_marked_keys(state.with_hash(view, review, keys[6]), review) == keys[4:7]
    assert state.get_marked_keys(state.with_hash(view, review, keys[1]), review) == keys[1:5]
    assert state.get_marked_keys(state.toggle_mark(view), review) == ()


def test_rows_inserted_into_range_stay_unmarked() -> None:
    before, after = waiting(), audited()
    first, *_, last = build_hash_keys(before.get_provider(EDGE.address), before.get_provider(EDGE.address).rows)
    view = state.with_hash(state.with_provider(initial_view(before), before, EDGE.address), before, first)
    view = state.with_hash(state.toggle_mark(view), before, last)
    marks = view.marks
    rows = build_hash_keys(after.get_provider(EDGE.address), after.get_provider(EDGE.address).rows)
    view = state.ensure_selection(view, after)

    assert set(rows) > marks
    assert set(state.get_marked_keys(view, after)) == marks
    index = rows.index(last)
    neighbor = rows[index + 1] if index + 1 < len(rows) else rows[index - 1]
    assert set(state.get_marked_keys(state.with_hash(view, after, neighbor), after)) <= marks | {neighbor}


def test_moving_back_shrinks_range() -> None:
    review = audited()
    keys = build_hash_keys(review.get_provider(EDGE.address), review.get_provider(EDGE.address).rows)
    view = state.toggle_mark(state.with_hash(initial_view(review), review, keys[2]))
    moved = state.with_hash(state.with_hash(view, review, keys[6]), review, keys[3])

    assert state.get_marked_keys(moved, review) == keys[2:4]
    assert state.get_marked_keys(state.with_hash(moved, review, keys[0]), review) == keys[:3]


def test_range_is_cleared_when_selection_is_lost() -> None:
    review = audited()
    keys = build_hash_keys(review.get_provider(EDGE.address), review.get_provider(EDGE.address).rows)
    view = state.toggle_mark(state.with_hash(initial_view(review), review, keys[2]))
    gone = state.ensure_selection(replace(view, hash=HashKey(str(EDGE.address), "zh:gone")), review)

    assert (gone.anchor, state.get_marked_keys(gone, review)) == (None, ())
    assert state.with_hash(view, review, HashKey("x", "zh:y")).marks == {keys[2]}


def test_mark_is_cleared_by_provider_change_or_filter() -> None:
    review = audited()
    view = state.toggle_mark(initial_view(review))

    assert state.with_provider(view, review, TIME.address).anchor is None
    assert state.with_filter(view, review, parse_filter("verdict:new")).anchor is None
    assert (
        state.get_marked_keys(state.ensure_selection(replace(view, anchor=HashKey("x", "zh:y")), review), review) == ()
    )


def test_why_pane_keeps_previous_subject() -> None:
    view = state.with_pane(ReviewState(), Pane.PROVIDERS)

    assert view.subject is Pane.PROVIDERS
    assert state.with_pane(view, Pane.WHY).subject is Pane.PROVIDERS
    assert state.with_pane(view, Pane.HASHES).subject is Pane.HASHES


def test_next_finding_wraps_around() -> None:
    review = audited()
    view = state.with_provider(initial_view(review), review, TIME.address)
    first = state.with_next_finding(view, review, step=1)
    second = state.with_next_finding(first, review, step=1)

    assert first.hash == HashKey.from_hash(EDGE.address, PLANTED)
    assert second.hash == HashKey.from_hash(RELAY.address, MADE_UP)
    assert (second.provider, second.pane) == (RELAY.address, Pane.HASHES)
    assert state.with_next_finding(second, review, step=1).hash == first.hash
    assert state.with_next_finding(second, review, step=-1).hash == first.hash
    assert state.with_next_finding(first, review, step=-1).hash == second.hash


def test_next_finding_visits_provider_level_problem() -> None:
    lock_file = WORLD.lock_file()
    bare = replace(lock_file, providers=(replace(lock_file.providers[0], hashes=()), *lock_file.providers[1:]))
    review = Review.start(bare, settings=ClientSettings(), platforms=EDGE.platforms[:1])
    view = state.with_next_finding(initial_view(review), review, step=1)

    assert (view.provider, view.pane, view.subject) == (bare.providers[0].address, Pane.PROVIDERS, Pane.PROVIDERS)
    assert state.has_finding(view, review)


def test_next_finding_is_noop_without_findings() -> None:
    review = waiting()
    view = initial_view(review)

    assert state.with_next_finding(view, review, step=1) is view
    assert not state.has_finding(view, review)


def test_next_finding_works_without_selection() -> None:
    review = audited()
    unselected = replace(initial_view(review), provider=None, hash=None)

    assert state.with_next_finding(unselected, review, step=1).hash == HashKey.from_hash(EDGE.address, PLANTED)
    assert state.with_next_finding(unselected, review, step=-1).hash == HashKey.from_hash(RELAY.address, MADE_UP)
