"""The TUI repeats the steps after the audit whenever it reloads. That must neither add nor drop a finding."""

import asyncio
from contextlib import chdir
from itertools import product
from pathlib import Path
from unittest.mock import patch

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS
from end_to_end.support.repositories.fix_project import render_rule, require_widget
from end_to_end.support.repositories.rule_changes import MAIN, POLICY, Team, render_ban
from end_to_end.support.tui.tui_state import audit_in_tui_state
from fakes.driver import Driver, drive

from lockwarden.cli.interactive.launch import build_app
from lockwarden.core.reports.model.findings import collect_run_findings
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.controllers.completion import complete_review
from lockwarden.tui.render.run_result import build_run_result
from lockwarden.tui.review.header import describe_remaining_work
from lockwarden.tui.state.ports import LoadRequest
from lockwarden.tui.state.reloading import apply_load

POSSIBLE_ROOT = "envs/test/main.tf"


@pytest.fixture
def team(project):
    project.publish("old", "new")
    team = Team.create(project, dev="old")
    team.merge({POLICY: render_ban("2.0.0")})
    team.git("checkout", "-b", "change")
    return team


def list_codes(files, setup):
    return [str(item.finding.code) for item in collect_run_findings(build_run_result(files, setup))]


def assert_reload_keeps(team, code, *options):
    def run_app(app_options):
        setup = build_app(app_options).setup
        first = audit_in_tui_state(setup)
        loaded = asyncio.run(setup.load(LoadRequest(base=setup.base), lambda _: None))
        reloaded = apply_load(first, loaded, setup.settings_for)
        repeated = asyncio.run(complete_review(reloaded, loaded, setup))(reloaded)
        assert reloaded.sessions is first.sessions
        assert list_codes(first, setup).count(code) == 1
        assert list_codes(repeated, setup) == list_codes(first, setup)
        return 0

    team.run("check", *options, expected=None)  # What the first audit caches is an input of the next load.
    with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
        team.run(*options)


def test_reload_keeps_a_possible_root(team):
    team.merge({POLICY: render_ban("1.1.0")})
    team.project.write({POSSIBLE_ROOT: require_widget("1.1.0")})
    team.project.commit()
    assert_reload_keeps(team, "denial-unchecked")


def test_reload_keeps_the_warning_about_an_edited_mirror(team):
    project = team.project
    for platform in project.releases["new"].packages:
        project.copy_package("new", project.directory / "providers", platform)
    team.lock("dev", "new")
    project.commit()
    assert_reload_keeps(team, "source-edited", "--source=providers", "--source=direct")


def test_reload_keeps_the_note_about_a_restored_entry(team):
    """The trusted mirror lacks Windows, so the reverted entry cannot be verified."""
    mirror = team.project.directory.parent / "mirror"
    for release, platform in product(("old", "new"), (LINUX, DARWIN)):
        team.project.copy_package(release, mirror, platform)
    team.lock("dev", "old", platforms=PLATFORMS)
    team.merge({POLICY: render_rule(f'mirror "{mirror}"', "trusted = true")})
    team.lock("dev", "new")
    team.merge()
    team.git("revert", "--no-edit", "HEAD")
    assert_reload_keeps(team, "entry-restored", f"--source={mirror}")


def test_error_that_may_be_excused_does_not_look_final(team):
    team.merge({POLICY: render_ban("1.0.0")})
    team.project.write({POLICY: "# No rules\n"})
    team.project.commit()

    def run_app(app_options):
        setup = build_app(app_options).setup
        weighed = audit_in_tui_state(setup)
        loaded = asyncio.run(setup.load(LoadRequest(base=setup.base), lambda _: None))
        assert describe_remaining_work(apply_load(weighed, loaded, setup.settings_for))
        assert not describe_remaining_work(weighed)
        return int(weighed.exit_code)

    with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
        team.run()


def test_row_of_a_possible_root_follows_its_edits(team):
    project = team.project
    team.merge({POLICY: render_ban("1.1.0")})
    project.write({POSSIBLE_ROOT: require_widget("1.0.0")})
    row = Path(POSSIBLE_ROOT).with_name(LOCK_FILE)

    async def scenario(d: Driver):
        for version, is_listed in (("1.1.0", True), ("1.0.0", False)):
            project.write({POSSIBLE_ROOT: require_widget(version)})
            await d.app.loader.poll()
            await d.settle()
            assert (row in d.app.files.sessions, d.app.files.root_count) == (is_listed, 1 + is_listed)
        await d.press("q")

    with chdir(project.directory):
        setup = project.build_setup(project.publish("old", "new"), paths=(".",), recursive=True, base=MAIN)
        assert drive(LockwardenApp(setup), scenario) == 0
