"""The TUI chooses its base again when another window moves HEAD, as each run of `check` does."""

from functools import partial

import pytest
from builders.versioned_releases import LINUX
from end_to_end.support.mirrors.own_builds import OWN
from end_to_end.support.repositories.rule_changes import APPROVALS, MAIN, POLICY, Team
from end_to_end.support.repositories.trust_setups import MIRROR, render_approvals
from end_to_end.support.tui.live_review import follow_disk
from fakes.driver import Driver, drive
from msgspec.structs import replace

from lockwarden.cli.interactive import launch, review
from lockwarden.tui.state.files import Freshness

ROTATED = "new, other key"


@pytest.fixture
def team(two_roots: Team) -> Team:
    two_roots.project.publish("old", ROTATED)
    two_roots.git("checkout", "-b", "topic")
    return two_roots


@pytest.fixture
def open_tui(team: Team, monkeypatch: pytest.MonkeyPatch):
    def run(scenario, *options: str) -> None:
        def run_app(launch_options: launch.LaunchOptions) -> int:
            without_delay = partial(replace, reaction_seconds=0)
            drive(launch.build_app(replace(launch_options, adapt_setup=without_delay)), scenario)
            return 0

        monkeypatch.setattr(review, "run_app", run_app)
        team.run(*options)

    monkeypatch.setattr(review, "is_interactive", lambda: True)
    return run


def read_result(driver: Driver) -> tuple[str, int]:
    return driver.app.session.base, driver.app.files.exit_code


def test_first_commit_of_a_branch_is_still_reviewed(team: Team, open_tui) -> None:
    team.lock("dev", ROTATED)

    async def scenario(d: Driver) -> None:
        await d.until_shown("Cannot commit")
        team.project.commit()
        await follow_disk(d)
        assert read_result(d) == (MAIN, 1)

    open_tui(scenario)


def test_long_lived_branch_is_not_compared_with_the_topics_base(team: Team, open_tui) -> None:
    team.lock("dev", ROTATED)
    team.project.commit()

    async def scenario(d: Driver) -> None:
        assert read_result(d) == (MAIN, 1)
        team.git("update-ref", "refs/remotes/origin/develop", "HEAD")  # Unpushed commits would still be reviewed.
        team.git("checkout", "-b", "develop")
        await follow_disk(d)
        assert read_result(d) == ("", 0)

    open_tui(scenario)


def test_rerun_notices_that_the_branch_was_merged(team: Team, open_tui) -> None:
    team.lock("dev", ROTATED)
    team.project.commit()

    async def scenario(d: Driver) -> None:
        team.git("update-ref", MAIN, "HEAD")
        await d.press("r")
        await d.settle()
        assert read_result(d) == ("", 0)

    open_tui(scenario)


@pytest.mark.parametrize("is_picked_later", [False, True])
def test_base_that_the_user_named_stays(team: Team, open_tui, is_picked_later: bool) -> None:
    team.lock("dev", ROTATED)

    async def scenario(d: Driver) -> None:
        if is_picked_later:
            d.app.loader.compare_with("HEAD")
            await d.settle()
        team.project.commit()
        await follow_disk(d)
        assert read_result(d) == ("HEAD", 0)

    open_tui(scenario, *(() if is_picked_later else ("--base=HEAD",)))


def test_unsaved_decision_makes_the_other_base_wait(team: Team, open_tui) -> None:
    team.project.write({"NOTES.md": "An edit"})

    async def scenario(d: Driver) -> None:
        await d.press("l", "space")
        assert d.app.files.unwritten
        team.project.commit()
        await follow_disk(d)
        assert (d.app.session.base, d.app.files.freshness) == ("", Freshness.OUT_OF_DATE)
        await d.app.loader.reload_now()
        await d.settle()
        assert (d.app.session.base, bool(d.app.files.unwritten)) == (MAIN, True)

    open_tui(scenario)


def test_uncommitted_pin_already_applies_on_a_topic_branch(team: Team, open_tui) -> None:
    team.project.write({"NOTES.md": "An edit"})
    team.project.commit()
    team.project.write({POLICY: team.render_pins("old")})

    async def scenario(d: Driver) -> None:
        assert (d.app.session.base, d.app.session.uses_base_rules) == (MAIN, False)
        team.project.commit()
        await follow_disk(d)
        assert (d.app.session.base, d.app.session.uses_base_rules) == (MAIN, True)

    open_tui(scenario)


def test_committed_approval_is_not_requested_again(team: Team, open_tui) -> None:
    project = team.project
    project.publish("old", mirrored=[OWN])
    team.merge({POLICY: MIRROR + 'sources {\n  providers = ["*/*/*"]\n  with_origin = true\n}\n'})
    for root in ("dev", "prod/app"):
        team.lock(root, "old", project.releases[OWN].packages[LINUX].h1)
    project.write({APPROVALS: render_approvals(project)})
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.until_shown("erge the approval")
        assert "review and approve" not in " ".join(d.lines)

    open_tui(scenario)
