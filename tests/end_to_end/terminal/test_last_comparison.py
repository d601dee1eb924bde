"""The TUI has no result for added hashes until it has compared them with the other roots."""

import asyncio
from contextlib import chdir

import pytest
from end_to_end.support.commands.write_gate import PROD, REPLACED, prepare
from end_to_end.support.repositories.fix_project import Project, require_widget
from end_to_end.support.tui.tui_state import audit_in_tui_state
from fakes.driver import PATIENCE, Driver, drive
from msgspec.structs import replace

from lockwarden.cli.interactive.completion import Completion
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.values.errors import ToolError
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.render.run_result import state_commit_verdict
from lockwarden.tui.state import files as transitions
from lockwarden.tui.state.advice import adopt_advice, can_compare_more
from lockwarden.tui.state.progress import Phase

QUIT_SECONDS = "lockwarden.tui.controllers.audit._MAX_QUIT_SECONDS"


class Comparison:
    """Holds the comparison while `may_start` is not set, and fails it while there is an `error`."""

    def __init__(self, monkeypatch):
        self.may_start, self.is_waiting, self.error = asyncio.Event(), False, None
        self.may_start.set()
        complete = Completion.complete

        async def complete_later(*arguments):
            self.is_waiting = not self.may_start.is_set()
            await self.may_start.wait()
            if self.error is not None:
                raise self.error
            return await complete(*arguments)

        monkeypatch.setattr(Completion, "complete", complete_later)


@pytest.fixture
def comparison(monkeypatch):
    return Comparison(monkeypatch)


def review_upgrade(project: Project, case: str, scenario, *, base="HEAD", settled=True):
    """`prod` upgrades to the release that `dev` locks. Return the exit code and the printed verdict."""
    roots = prepare(project, case)
    project.write({PROD: project.render(REPLACED if case == "replaced" else "new")})
    with chdir(project.directory):
        app = LockwardenApp(project.build_setup(roots.world, "prod", base=base))
        return drive(app, scenario, settled=settled), state_commit_verdict(app.files).text


def save_comment(project: Project) -> None:
    project.write({PROD: project.read_lock("prod") + "# A note\n"})


@pytest.mark.parametrize("base", ["HEAD", None])
def test_cancelled_comparison_gives_no_verdict(project: Project, comparison, base):
    comparison.may_start.clear()

    async def scenario(d: Driver):
        await d.until(lambda: comparison.is_waiting)
        assert (d.view.overview.verdict, d.view.overview.summary.attention) == (None, Attention.PENDING)
        await d.press("escape")
        await d.settle()
        assert (d.view.overview.verdict, d.view.overview.summary.attention) == (None, Attention.INCOMPLETE)
        await d.press("q")

    assert review_upgrade(project, "replaced", scenario, base=base, settled=False) == (3, "")


@pytest.mark.parametrize(("case", "code"), [("replaced", 1), ("agrees", 0)])
def test_quitting_waits_for_the_comparison_after_a_reload(project: Project, comparison, monkeypatch, case, code):
    monkeypatch.setattr(QUIT_SECONDS, PATIENCE)

    async def scenario(d: Driver):
        comparison.may_start.clear()
        save_comment(project)
        d.hit("q")
        await d.until(lambda: comparison.is_waiting)
        assert (d.phase(), d.view.overview.verdict) == (Phase.FINISHED, None)
        comparison.may_start.set()

    exit_code, verdict = review_upgrade(project, case, scenario)
    assert (exit_code, verdict.startswith("Ready")) == (code, case == "agrees")


def test_quitting_gives_up_on_a_comparison_that_stalls(project: Project, comparison, monkeypatch):
    monkeypatch.setattr(QUIT_SECONDS, 0.01)

    async def scenario(d: Driver):
        comparison.may_start.clear()
        save_comment(project)
        d.hit("q")

    assert review_upgrade(project, "replaced", scenario) == (3, "")


def test_file_that_is_saved_during_the_comparison_is_compared_again(project: Project, comparison):
    comparison.may_start.clear()

    async def scenario(d: Driver):
        await d.until(lambda: comparison.is_waiting)
        save_comment(project)
        await d.app.loader.poll()
        comparison.may_start.set()
        await d.settle()
        await d.press("q")

    assert review_upgrade(project, "replaced", scenario, settled=False)[0] == 1


@pytest.mark.parametrize(("after_reload", "error"), [(False, ToolError("broken")), (True, OSError("broken"))])
def test_failed_comparison_does_not_pass(project: Project, comparison, after_reload, error):
    if not after_reload:
        comparison.error = error

    async def scenario(d: Driver):
        if after_reload:
            comparison.error = error
            save_comment(project)
            await d.app.loader.poll()
            await d.settle()
        assert d.phase() is Phase.FAILED
        await d.press("q")

    assert review_upgrade(project, "replaced", scenario) == (3, "")


def test_failure_ends_once_a_reload_has_compared_the_hashes(project: Project, comparison):
    comparison.error = ToolError("broken")

    async def scenario(d: Driver):
        comparison.error = None
        save_comment(project)
        await d.app.loader.poll()
        await d.settle()
        assert (d.phase(), d.app.session.failure) == (Phase.FINISHED, None)
        await d.press("q")

    assert review_upgrade(project, "agrees", scenario)[0] == 0


def test_reload_does_not_finish_an_audit_that_was_cancelled_during_a_download(project: Project, monkeypatch):
    is_downloading = asyncio.Event()

    async def never_finish(_, packages):
        if list(packages):
            is_downloading.set()
            await asyncio.Event().wait()

    monkeypatch.setattr("lockwarden.core.audit.scheduling.opened_sources.OpenedSources.check", never_finish)

    async def scenario(d: Driver):
        await d.until(is_downloading.is_set)
        await d.press("escape")
        await d.settle()
        project.write({"prod/main.tf": "# A note\n" + require_widget()})
        await d.app.loader.poll()
        await d.settle()
        assert (d.app.files.reload_count, d.app.files.uncompared) == (1, frozenset())
        assert d.phase() is Phase.CANCELLED
        await d.press("q")

    assert review_upgrade(project, "agrees", scenario, settled=False)[0] == 3


def test_failed_advice_does_not_matter_without_added_hashes(project: Project, comparison):
    comparison.error = ToolError("broken")

    async def scenario(d: Driver):
        assert d.phase() is Phase.FINISHED
        await d.press("q")

    assert drive(LockwardenApp(prepare(project, "agrees").open_tui()), scenario) == 0


class TestWhichFilesAreCompared:
    @pytest.fixture
    def files(self, project: Project):
        """`prod` adds hashes and is audited, but not compared."""
        roots = prepare(project, "agrees", is_selected=True)
        project.write({PROD: project.render("new")})
        with chdir(project.directory):
            audited = audit_in_tui_state(roots.open_tui())
        assert not audited.uncompared
        files = transitions.require_comparison(audited, audited.sessions)
        assert [path.parent.name for path in files.uncompared] == ["prod"]
        return files

    def compare(self, files, state=None):
        reviews = list(transitions.iter_reviews(state or files))
        return adopt_advice(files, reviews, reviews)

    def test_result_for_another_file_changes_nothing(self, files):
        others = {path: session for path, session in files.sessions.items() if path not in files.uncompared}
        assert transitions.require_comparison(files, others).uncompared == files.uncompared

    def test_file_that_no_longer_adds_hashes_needs_no_comparison(self, files):
        (unchanged,) = (session for path, session in files.sessions.items() if path not in files.uncompared)
        assert not transitions.require_comparison(files, dict.fromkeys(files.uncompared, unchanged)).uncompared

    def test_comparison_counts_only_for_the_results_that_it_has_seen(self, files):
        (path,) = files.uncompared
        session = files.sessions[path]
        review = replace(session.review, context=replace(session.review.context))
        reloaded = transitions.with_sessions(files, {path: replace(session, review=review)})
        assert not self.compare(files).uncompared
        assert can_compare_more(self.compare(reloaded, files))

    def test_file_without_a_result_is_compared_later(self, files):
        pending = self.compare(transitions.restart_audit(files))
        assert (pending.uncompared, can_compare_more(pending)) == (files.uncompared, False)

    def test_only_a_stopped_audit_that_lacks_nothing_finishes_after_a_reload(self, files):
        def finish(state, phase):
            return transitions.finish_stopped_audit(transitions.end_audit(state, phase)).progress.phase

        compared = self.compare(files)
        assert finish(compared, Phase.CANCELLED) is Phase.FINISHED
        assert finish(compared, Phase.RUNNING) is Phase.RUNNING
        assert finish(files, Phase.CANCELLED) is Phase.CANCELLED
        assert finish(transitions.restart_audit(compared), Phase.CANCELLED) is Phase.CANCELLED
