"""Which branch is checked next, and which result its row shows."""

from datetime import UTC, datetime, timedelta

import pytest

from lockwarden.core.commands.branch_review.listing import BranchChanges, BranchListing, ListedBranch
from lockwarden.core.commands.branch_review.results import (
    BranchMoved,
    BranchResult,
    Depth,
    JobProgress,
    LeftOut,
    NothingToMerge,
    Standing,
    report_unjudged,
)
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.model import Commit
from lockwarden.tui.state.branch_board import MAX_AGE, BranchBoard
from lockwarden.tui.state.branch_queue import BranchQueue

NOW = datetime(2027, 1, 1, tzinfo=UTC)
MAIN = "refs/heads/main"


def make_listing(*names, main="m1", commit="c1", unreadable=()):
    branches = tuple(
        ListedBranch(
            ref=name,
            name=name,
            commit=name + commit,
            author="bot",
            committed=NOW,
            changes=BranchChanges(error=GitError("too large", code="too-large") if name in unreadable else None),
        )
        for name in names
    )
    return BranchListing(branches=branches, tips={MAIN: main}, targets=frozenset({main}))


def make_result(standing, depth, main="m1", package="h1:one"):
    left_out = LeftOut(packages=frozenset({package})) if depth is Depth.METADATA else LeftOut()
    base = Commit(id=main, name="main", ref=MAIN)
    return BranchResult(standing=standing, depth=depth, reason="", left_out=left_out, base=base)


PASSED = make_result(Standing.PASSED, Depth.WHOLE)
UNVERIFIED = make_result(Standing.UNVERIFIED, Depth.METADATA)
FALSE_H1 = make_result(Standing.FAILED, Depth.WHOLE)
NEW_KEY = make_result(Standing.FAILED, Depth.METADATA, package="h1:two")
OUTAGE = make_result(Standing.INCOMPLETE, Depth.NONE)


def make_board(*names, **options):
    board = BranchBoard()
    board.set_listing(make_listing(*names, **options), "configuration")
    return board


def run_jobs(board, outcome, *, cursor="", now=NOW):
    jobs = []
    while (job := board.start_job(cursor, now)) is not None:
        board.receive(job, outcome, now)
        jobs.append(job.name.upper() if job.is_full else job.name)
    return "".join(jobs)


def get_first(board):
    return board.find_result(board.branches[0])


def test_the_cursors_row_comes_first_and_an_unreadable_branch_is_left_alone():
    board = make_board(*"abcde", unreadable="d")
    assert run_jobs(board, UNVERIFIED, cursor="c") == "ceab"
    assert [branch.name for branch in board.branches] == list("abcde")
    assert board.find_result(board.branches[3]).standing is Standing.INCOMPLETE


def test_rows_keep_their_order_when_a_branch_is_rebased():
    board = make_board(*"abc")
    board.set_listing(make_listing(*"cnab"), "configuration")
    assert [branch.name for branch in board.branches] == list("nabc")


@pytest.mark.parametrize(
    ("listing", "configuration"),
    [
        (make_listing("a", main="m2"), "configuration"),
        (make_listing("a", commit="c2"), "configuration"),
        (make_listing("a"), "edited"),
    ],
)
def test_a_result_ends_with_either_commit_and_with_the_configuration(listing, configuration):
    board = make_board("a")
    run_jobs(board, PASSED)
    board.set_listing(make_listing("a"), "configuration")
    assert (get_first(board), run_jobs(board, PASSED)) == (PASSED, "")

    board.set_listing(listing, configuration)
    assert get_first(board) is None
    assert board.start_job("", NOW) is not None


def test_a_result_for_another_tip_of_the_target_is_not_shown_and_not_repeated():
    board = make_board("a")
    assert run_jobs(board, make_result(Standing.PASSED, Depth.WHOLE, main="m2")) == "a"
    assert (get_first(board), board.is_outdated) == (None, True)
    board.set_listing(make_listing("a", main="m2"), "configuration")
    assert get_first(board).standing is Standing.PASSED


def test_a_branch_that_has_moved_waits_for_the_next_list():
    board = make_board(*"ab")
    assert run_jobs(board, BranchMoved()) == "a"
    assert board.is_outdated


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (FALSE_H1, UNVERIFIED, FALSE_H1),
        (FALSE_H1, OUTAGE, FALSE_H1),
        (NEW_KEY, report_unjudged("disk full"), NEW_KEY),
        (FALSE_H1, PASSED, PASSED),
        (NEW_KEY, UNVERIFIED, UNVERIFIED),
        (PASSED, UNVERIFIED, UNVERIFIED),
        (PASSED, OUTAGE, OUTAGE),
    ],
)
def test_a_result_is_renewed_once_but_a_shallower_check_never_replaces_a_failure(old, new, expected):
    board = make_board("a")
    run_jobs(board, old)
    assert run_jobs(board, new, now=NOW + MAX_AGE - timedelta(seconds=1)) == ""
    assert run_jobs(board, new, now=NOW + MAX_AGE) == "a"
    assert get_first(board) == expected
    assert board.find_judged(board.branches[0]).checked_at == (NOW if expected == old else NOW + MAX_AGE)


@pytest.mark.parametrize(("new", "expected"), [(UNVERIFIED, PASSED), (NEW_KEY, NEW_KEY), (FALSE_H1, FALSE_H1)])
def test_a_fresh_pass_gives_way_only_to_bad_news_or_a_whole_check(new, expected):
    board = make_board("a")
    run_jobs(board, PASSED)
    board.record("ac1", new, NOW)
    assert get_first(board) == expected


def test_an_empty_merge_loses_its_row():
    board = make_board("a")
    run_jobs(board, NothingToMerge())
    assert board.branches == []


def test_verifying_all_leaves_out_what_has_failed_or_was_checked_in_full():
    board = make_board(*"abcd")
    for name, result in zip("abc", (NEW_KEY, UNVERIFIED, PASSED), strict=True):
        board.record(f"{name}c1", result, NOW)
    board.request_verification(board.list_unverified())
    assert run_jobs(board, PASSED) == "Bd"


def test_a_verification_renews_the_branches_that_need_the_same_packages():
    board = make_board(*"abc")
    for outcome in (UNVERIFIED, NEW_KEY, UNVERIFIED):
        board.receive(board.start_job("", NOW), outcome, NOW)
    board.request_verification(board.branches[:1])
    assert run_jobs(board, PASSED) == "Ac"
    board.note_downloads()
    assert run_jobs(board, NEW_KEY) == "b"


def test_a_verification_that_is_requested_during_the_branchs_first_check_follows_it():
    board = make_board("a")
    job = board.start_job("", NOW)
    board.request_verification(board.branches)
    board.receive(job, UNVERIFIED, NOW)
    assert run_jobs(board, PASSED) == "A"


def test_a_verification_is_not_carried_over_to_a_new_commit():
    board = make_board("a")
    board.request_verification(board.branches)
    board.set_listing(make_listing("a", commit="c2"), "configuration")
    assert run_jobs(board, UNVERIFIED) == "a"


def test_a_stopped_verification_keeps_the_earlier_results():
    board = make_board(*"ab")
    run_jobs(board, UNVERIFIED)
    board.request_verification(board.branches)
    job = board.start_job("", NOW)
    board.receive(job, JobProgress(packages=1), NOW)
    assert (board.progress.packages, board.start_job("", NOW)) == (1, None)

    assert board.stop_verification()
    board.receive(job, OUTAGE, NOW)
    assert (get_first(board), run_jobs(board, PASSED)) == (UNVERIFIED, "")


def test_a_retry_repeats_the_failed_requests_at_their_depth_and_the_selected_branch():
    board = make_board(*"abcd")
    for outcome in (OUTAGE, UNVERIFIED, NEW_KEY, NEW_KEY):
        board.receive(board.start_job("", NOW), outcome, NOW)
    board.request_verification([board.branches[1]])
    run_jobs(board, OUTAGE)

    board.retry(board.branches[3])
    assert run_jobs(board, UNVERIFIED) == "Bad"


def test_the_filter_matches_every_word_in_the_name_or_the_result():
    board = make_board("bot/aws", "bot/google", "ada/aws")
    board.record("bot/awsc1", NEW_KEY, NOW)
    for text, expected in (("AWS", 2), ("bot/ aws", 1), ("failed", 1), ("azure", 0)):
        board.filter = text
        assert len(board.shown) == expected


def test_the_shared_responses_are_renewed_with_the_results():
    calls = []

    class Access:
        def start_job(self, job, listener):
            calls.append(job.name)
            listener(PASSED)

        def stop_jobs(self):
            calls.append("stop")

    queue = BranchQueue(open_access=Access)
    queue.board.set_listing(make_listing(*"ab"), None)
    for now in (NOW, NOW + MAX_AGE):
        while queue.advance(now):
            pass
    assert calls == ["a", "b", "stop", "a", "b"]


def test_the_next_finding_is_the_most_urgent_one_that_was_not_visited():
    board, warning = make_board(*"abcde"), make_result(Standing.WARNING, Depth.METADATA)
    for name, result in zip("abcde", (warning, warning, warning, UNVERIFIED, NEW_KEY), strict=True):
        board.record(name + "c1", result, NOW)

    assert board.visit_next_finding("a") == "e"
    assert board.visit_next_finding("e") == "b"
    board.record("ac1", FALSE_H1, NOW)
    assert board.visit_next_finding("b") == "a"
    assert board.visit_next_finding("a") == "c"
    assert board.visit_next_finding("c") == "a"
    assert board.visit_next_finding("a") == "e"


@pytest.mark.parametrize(("result", "expected"), [(UNVERIFIED, None), (NEW_KEY, "a")])
def test_the_next_finding_of_a_single_branch(result, expected):
    board = make_board("a")
    run_jobs(board, result)

    assert board.visit_next_finding("a") == expected
