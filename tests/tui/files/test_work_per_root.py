"""Work that grows with the number of roots is shared between them, or stays out of the event loop."""

import threading
from collections import Counter
from pkgutil import resolve_name

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import PATIENCE, Driver, drive
from fakes.lock_files import EDGE, TIME
from fakes.many_files import AUDITS, drop_the_planted_hash, files_app, identical_files

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.tui.controllers import updates
from lockwarden.tui.screens.diff import DiffScreen
from lockwarden.tui.state.progress import Phase

ROOTS = 12
ENTRIES_PER_ROOT = 3
SUMMARIZE_ROOT = "lockwarden.tui.state.overview._summarize_file"


@pytest.fixture
def count_calls(monkeypatch):
    """Count a function's calls by where they run: in the event "loop" or in a "thread"."""

    def install(name):
        calls, function = Counter(), resolve_name(name)

        def counting(*arguments, **keywords):
            calls["loop" if threading.current_thread() is threading.main_thread() else "thread"] += 1
            return function(*arguments, **keywords)

        monkeypatch.setattr(name, counting)
        return calls

    return install


class SlowUpdates:
    """Between `pause` and `resume`, an update waits in its thread with its result."""

    def __init__(self, monkeypatch):
        self.is_waiting, self._may_return = False, threading.Event()
        self.pause, self.resume = self._may_return.clear, self._may_return.set
        self.resume()
        compute = updates._compute_update

        def compute_and_wait(*arguments):
            update = compute(*arguments)
            self.is_waiting = not self._may_return.is_set()
            assert self._may_return.wait(PATIENCE)
            return update

        monkeypatch.setattr(updates, "_compute_update", compute_and_wait)


def test_roots_are_summarised_in_a_thread_and_only_for_new_results(count_calls):
    summaries = count_calls(SUMMARIZE_ROOT)
    evaluations = count_calls("lockwarden.core.review.evaluation.entry._evaluate_without_audit")
    audit = PreparedAudit(AUDITS, held=True, held_after=ENTRIES_PER_ROOT - 1)

    async def scenario(d: Driver):
        await d.until_held(audit)
        summaries["thread"] = 0
        audit.gate.set()
        await d.settle()
        assert d.app.files.progress.phase is Phase.FINISHED
        # The event loop has summarised the first screen's placeholders. The end of the audit repeats nothing.
        assert summaries == {"loop": ROOTS, "thread": ROOTS}
        assert evaluations == {"thread": ENTRIES_PER_ROOT}

    drive(files_app(identical_files(ROOTS), audit=audit), scenario, settled=False)


def test_progress_summarises_no_root_again(count_calls):
    summaries = count_calls(SUMMARIZE_ROOT)
    audit = PreparedAudit(AUDITS, held=True)

    async def scenario(d: Driver):
        await d.until_held(audit)
        assert "querying" in d.app.session.progress.get_provider(EDGE.address).summary
        assert summaries["thread"] == ROOTS

    drive(files_app(identical_files(ROOTS), audit=audit), scenario, settled=False)


def test_result_is_pending_until_it_is_summarised_and_a_decision_made_meanwhile_stays(monkeypatch):
    slow, audit = SlowUpdates(monkeypatch), PreparedAudit(AUDITS, held=True, held_after=ENTRIES_PER_ROOT - 1)

    def get_last_status(d: Driver):
        (group,) = (group for group in d.view.overview.groups if group.key.address == TIME.address)
        return group.attention

    async def scenario(d: Driver):
        await d.until_held(audit)
        slow.pause()
        audit.gate.set()
        await d.until(lambda: slow.is_waiting)
        await drop_the_planted_hash(d)
        status_meanwhile, decisions = get_last_status(d), d.review.decisions
        slow.resume()
        await d.settle()

        assert (status_meanwhile, get_last_status(d)) == (Attention.PENDING, Attention.PASSED)
        assert decisions.current
        assert d.review.decisions is decisions

    drive(files_app(identical_files(2), audit=audit), scenario, settled=False)


def test_cancelled_audit_keeps_the_results_that_a_thread_was_applying(monkeypatch):
    slow, audit = SlowUpdates(monkeypatch), PreparedAudit(AUDITS, held=True)

    async def scenario(d: Driver):
        await d.until_held(audit)
        slow.pause()
        audit.gate.set()
        await d.until(lambda: slow.is_waiting and audit.cleaned_up)
        await d.app.audits.stop()
        slow.resume()
        await d.settle()
        assert d.app.files.progress.phase is Phase.CANCELLED
        assert not d.view.overview.summary.is_pending

    drive(files_app(identical_files(2), audit=audit), scenario, settled=False)


def test_filter_is_shared_and_a_write_is_compared_in_a_thread(count_calls):
    matches = count_calls("lockwarden.tui.state.listing.matches_provider")
    diffs = count_calls("lockwarden.core.reports.model.diffs.compute_diff")
    preview_keys = count_calls("lockwarden.tui.controllers.write.get_preview_key")

    async def scenario(d: Driver):
        await d.press("slash", "9")
        assert matches == {"loop": ENTRIES_PER_ROOT}
        await d.press("escape")

        await drop_the_planted_hash(d)
        await d.press("w")
        await d.reach(DiffScreen)
        assert diffs == {"thread": ROOTS}
        await d.press("y")
        await d.settle()
        assert preview_keys == {"thread": 2}

    drive(files_app(identical_files(ROOTS)), scenario)
