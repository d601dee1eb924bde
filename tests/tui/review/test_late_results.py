"""Decisions apply only to what the user saw, even if results arrive just before a key press."""

from fakes.audit_runner import Disk, PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import EDGE, NULL, PLANTED, RELAY, every_verdict
from fakes.many_files import FilesOnDisk, drop_the_planted_hash, files_app, repository

from lockwarden.core.authentication.evidence.events import ProviderAudited
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.review.stale_input_guard import JUST_CHANGED
from lockwarden.tui.screens.diff import DiffScreen
from lockwarden.tui.screens.file_diff import RESULTS_CHANGED
from lockwarden.tui.state import files
from lockwarden.tui.state.review_state import get_marked_keys

SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)


def make_paused_app(*, disk: Disk | None = None) -> tuple[PreparedAudit, LockwardenApp]:
    audit = PreparedAudit(every_verdict().audits, held=True, held_after=0)
    return audit, app_of(every_verdict(), audit=audit, disk=disk)


async def wait_for_pause(d: Driver, audit: PreparedAudit) -> None:
    await d.until_held(audit)
    await d.until(lambda: d.review_screen.input_guard.get_seen_review(d.app.files.current) is d.app.session.review)


async def finish_audit(d: Driver, audit: PreparedAudit) -> None:
    audit.gate.set()
    await d.settle()


def deliver_unseen_results(d: Driver) -> None:
    """Show all results without giving the user time to react."""
    d.app.reaction_seconds = 3600
    events = [ProviderAudited(audit=audit) for audit in every_verdict().audits]
    d.app.show(files.apply_events(d.app.files, d.review.settings, events))


async def mark_results_seen(d: Driver) -> None:
    d.app.reaction_seconds = 0
    d.review_screen.input_guard.note_new_results(d.app.files, d.state.hash)
    await d.handled()


def test_marked_range_ignores_new_results() -> None:
    audit, app = make_paused_app()

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        await d.select_hash(EDGE.address)
        await d.press("g", "x", "G")
        before = frozenset(get_marked_keys(d.state, d.review))
        assert len(before) == len(d.provider.rows)
        await finish_audit(d, audit)
        assert len(d.provider.rows) > len(before)
        assert frozenset(get_marked_keys(d.state, d.review)) == before
        await d.press("space")
        assert d.review.decisions.current
        assert d.review.decisions.current.keys() <= before

    drive(app, scenario, settled=False)


def test_extending_range_skips_newly_inserted_rows() -> None:
    audit, app = make_paused_app()

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        await d.select_hash(EDGE.address, PLANTED)
        await d.press("g", "x", "j", "j")
        before = frozenset(get_marked_keys(d.state, d.review))
        await finish_audit(d, audit)
        cursor = d.state.hash
        await d.press("j")
        after = frozenset(get_marked_keys(d.state, d.review))
        assert after <= before | {cursor, d.state.hash}

    drive(app, scenario, settled=False)


def test_key_press_right_after_update_is_ignored() -> None:
    audit, app = make_paused_app()

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        await d.select_hash(EDGE.address, PLANTED)
        deliver_unseen_results(d)
        await d.press("space")
        assert JUST_CHANGED in d.text
        assert not d.review.decisions.current
        await mark_results_seen(d)
        await d.press("space")
        assert d.decided(SUSPECT) is Decision.DROP

    drive(app, scenario, settled=False)


def test_unseen_results_cannot_be_decided() -> None:
    audit, app = make_paused_app()
    app.reaction_seconds = 3600

    async def scenario(d: Driver) -> None:
        await finish_audit(d, audit)
        for key in ("space", "a", "A"):
            await d.press(key)
        assert not d.review.decisions.current

    drive(app, scenario, settled=False)


def test_space_in_the_list_ignores_a_bad_hash_that_has_just_moved_to_the_top() -> None:
    audit, app = make_paused_app()

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        deliver_unseen_results(d)
        await d.handled()
        assert d.row.is_blocking
        await d.press("space")
        assert JUST_CHANGED in d.text
        assert not d.review.decisions.current

    drive(app, scenario, settled=False)


def test_accept_all_skips_unseen_suggestions() -> None:
    audit, app = make_paused_app()

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        deliver_unseen_results(d)
        await d.press("A")
        assert "that just appeared" in d.text
        assert not d.review.decisions.current
        await mark_results_seen(d)
        await d.press("A")
        assert d.decided(HashKey.from_hash(NULL.address, NULL.zh("linux_arm64"))) is Decision.ADD

    drive(app, scenario, settled=False)


def test_palette_ignores_results_that_arrive_while_open() -> None:
    audit, app = make_paused_app()

    async def scenario(d: Driver) -> None:
        await wait_for_pause(d, audit)
        await d.select_hash(EDGE.address, PLANTED)
        await d.open_palette("keep, add or drop", "Keep, add or drop the selected hashes")
        deliver_unseen_results(d)
        await d.handled()
        await d.press("enter")
        await d.until_shown(JUST_CHANGED)
        assert not d.review.decisions.current

    drive(app, scenario, settled=False)


async def check_decision_follows_queued_move(d: Driver) -> None:
    await d.select_hash(EDGE.address)
    d.hit("j", "space")
    await d.until(lambda: d.review.decisions.current)
    assert set(d.review.decisions.current) == {HashKey.from_hash(EDGE.address, d.visible_hashes[1].hash)}


async def check_decision_follows_queued_row_change(d: Driver) -> None:
    assert d.listed[:2] == [RELAY.address, EDGE.address]
    d.hit("j", "space")
    await d.until(lambda: d.review.decisions.current)
    assert set(d.review.decisions.current) == {SUSPECT}


async def check_detail_screen_ignores_range(d: Driver) -> None:
    await d.press("x", "j", "j", "enter")
    assert d.shows(DetailScreen)
    await d.press("space")
    assert set(d.review.decisions.current) == {d.state.hash}


def test_stale_diff_must_be_confirmed_again() -> None:
    disk = Disk(every_verdict().data)
    audit = PreparedAudit(every_verdict().audits[4:], held=False)
    app = app_of(every_verdict(), audit=audit, disk=disk)

    async def scenario(d: Driver) -> None:
        await d.select_hash(EDGE.address, PLANTED)
        await d.press("space", "w")
        assert d.shows(DiffScreen)
        deliver_unseen_results(d)
        await d.press("right", "enter")
        await d.reach(DiffScreen)
        assert RESULTS_CHANGED in d.prose
        assert not disk.saved
        await d.press("right", "enter")
        await d.until(lambda: d.shows(ReviewScreen) and disk.saved)

    drive(app, scenario)


def test_stale_multi_file_diff_is_not_written() -> None:
    disk = FilesOnDisk(dict(repository()))
    app = files_app(disk)

    async def scenario(d: Driver) -> None:
        await drop_the_planted_hash(d)
        await d.press("w")
        await d.until_shown("Writing drops")
        path, review = next((file, d.app.files.sessions[file].review) for file in d.app.files.unwritten)
        assert review is not None
        d.app.show(files.apply_decisions(d.app.files, path, review.decisions.undo())[0])
        await d.press("right", "enter")
        await d.settle()
        assert not disk.saved

    drive(app, scenario)


def test_decision_targets_selected_hash() -> None:
    drive(
        app_of(every_verdict()),
        check_decision_follows_queued_move,
        check_decision_follows_queued_row_change,
        check_detail_screen_ignores_range,
    )
