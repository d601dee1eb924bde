"""The keys that the main screen offers work, and take the other roots into account."""

from contextlib import suppress
from subprocess import CalledProcessError
from unittest.mock import AsyncMock

import pytest
from end_to_end.support.repositories.fix_project import PLANTED_ZH, Project
from end_to_end.support.tui.hint_following import confirm, deny_version, open_repository
from end_to_end.support.tui.live_review import POLICY
from fakes.driver import Driver

from lockwarden.core.review.signers.pin_plans import MergeAdvice
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.demo.world import World
from lockwarden.tui.controllers.policy import PolicyController
from lockwarden.tui.review.review_list import ReviewList
from lockwarden.tui.screens.file_diff import FileDiffScreen


@pytest.mark.parametrize(("pinned", "advice"), [("", MergeAdvice.WITH_CHANGE), ("old", MergeAdvice.FIRST)])
def test_pin_writes_and_advises_as_the_command_does(project: Project, pinned: str, advice: MergeAdvice) -> None:
    repository = open_repository(project, "old", "new, other key", pinned=pinned)
    # Only the base still needs the old key.
    for root in ("billing", "network"):
        repository.lock(root, "new, other key")

    async def scenario(d: Driver) -> None:
        await d.press("t", "y")
        await d.reach(FileDiffScreen)
        assert advice.value.partition(".")[0] in d.text
        await confirm(d)
        assert d.view.overview.verdict.is_ready is (advice is MergeAdvice.WITH_CHANGE)

    repository.open(scenario, size=(160, 40))
    written = (project.directory / POLICY).read_text()
    repository.git("clean", "--force", POLICY)
    repository.git("checkout", "--", *([POLICY] if pinned else ["billing"]))
    command = ("pin", "widget", repository.fingerprint("new, other key"))
    assert advice.value in project.lockwarden.run(*command, folder=project.directory, expected=0).out
    assert (project.directory / POLICY).read_text() == written


@pytest.mark.parametrize(("keys", "exit_code"), [("o", 0), ("", 1), ("oo", 1)])
def test_pin_names_the_root_that_it_breaks_and_offers_its_key(project: Project, monkeypatch, keys, exit_code) -> None:
    # As with a namespace's pin, which also reaches providers that the key has not signed.
    monkeypatch.setattr(PolicyController, "_survey_pin", AsyncMock(return_value={}))
    repository = open_repository(project, "old", "new, other key")
    repository.lock("network", "new, other key")

    async def scenario(d: Driver) -> None:
        await d.press("K", "t", "y")
        await d.reach(FileDiffScreen)
        assert "billing" in d.text
        assert format_fingerprint(repository.fingerprint("old")) in d.text
        await d.press(*keys)
        await confirm(d)
        assert d.app.files.exit_code == exit_code

    repository.open(scenario, size=(80, 24))
    assert repository.fingerprint("new, other key") in (project.directory / POLICY).read_text()


def test_conflict_row_resolves_each_root_under_its_own_rules(project: Project) -> None:
    repository = open_repository(project, "old", "new", "newest")
    repository.add_root("storage")
    repository.add_root("zones")
    project.write({f"storage/{POLICY}": deny_version("2.0.0")})
    project.commit()
    for branch, release, opposite in (("theirs", "newest", "new"), ("ours", "new", "newest")):
        repository.git("checkout", "-b", branch, "main")
        for root in ("billing", "network", "storage"):
            repository.lock(root, release)
        repository.lock("zones", opposite)
        project.commit()
    with suppress(CalledProcessError, AssertionError):
        repository.git("merge", "theirs")

    async def scenario(d: Driver) -> None:
        await d.press("m")
        await d.settle()
        await d.press("t", "w")
        await d.until_shown("Skips storage", "Skips zones")
        await confirm(d)
        assert len(d.app.files.history) == 1

    repository.open(scenario)
    assert project.read_lock("billing") == project.read_lock("network") == project.render("newest")
    assert "<<<<<<<" in project.read_lock("storage")
    assert "<<<<<<<" in project.read_lock("zones")


@pytest.mark.parametrize(("on_main", "is_written"), [("old, other key", True), ("old", False)])
def test_conflict_screen_accepts_the_signers_that_resolve_accepts(project: Project, on_main, is_written) -> None:
    repository = open_repository(project, on_main, "new", "newest, other key")
    for branch, release in (("theirs", "newest, other key"), ("ours", "new")):
        repository.git("checkout", "-b", branch, "main")
        repository.lock("billing", release)
        project.commit()
    with pytest.raises(CalledProcessError):
        repository.git("merge", "theirs")

    async def scenario(d: Driver) -> None:
        await d.press("m")
        await d.settle()
        await d.press("w")
        if is_written:
            await confirm(d)
        await d.settle()
        assert not isinstance(d.app.screen, FileDiffScreen)

    repository.open(scenario)
    assert (project.read_lock("billing") == project.render("newest, other key")) is is_written
    assert ("<<<<<<<" in project.read_lock("billing")) is not is_written


def test_footer_offers_what_can_help_without_a_network(project: Project) -> None:
    repository = open_repository(project, "old", "new")
    repository.lock("network", "new")
    repository.world = World.from_sites([])

    async def scenario(d: Driver) -> None:
        keys = {hint.split()[0] for hint in d.lines[-1].strip().split("  ")}
        assert keys >= {"r", "s"}
        assert keys.isdisjoint({"p", "u", "o"})

    repository.open(scenario, size=(80, 24))


def test_list_that_grows_after_scrolling_is_repainted(project: Project, monkeypatch) -> None:
    repository = open_repository(project, "old", "new")
    for number in range(6):
        repository.lock(f"root{number}", "new", PLANTED_ZH)

    async def scenario(d: Driver) -> None:
        await d.press("L", "2", "j", "j")
        await d.pilot.wait_for_scheduled_animations()
        compositor, resized = d.screen._compositor, set()
        reflow = compositor.reflow

        def record_reflow(*arguments):
            result = reflow(*arguments)
            resized.update(result.resized)
            return result

        monkeypatch.setattr(compositor, "reflow", record_reflow)
        d.screen._refresh_layout(scroll=True)
        await d.press("escape")
        assert d.screen.query_one(ReviewList) in resized

    repository.open(scenario, size=(80, 24))
