"""What the list of branches checks unasked, what it checks on request, and its keys that run Git."""

import shutil
import threading
from pathlib import Path

import pytest
from end_to_end.support.modules.module_checks import HEADER as MODULE_LOCK_HEADER
from end_to_end.support.repositories.bot_branches import push_branch, start_team
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_H1, PLANTED_ZH, REMOTE_MODULE
from end_to_end.support.repositories.rule_changes import POLICY, Team, render_ban
from end_to_end.support.tui.branch_list import get_results, play, select_row, wait_for_results
from end_to_end.support.tui.committing import add_hook
from servers.https import make_world_handler

from lockwarden.core.commands.branch_review.results import Depth, Standing
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.demo.world import Response
from lockwarden.tui.screens.confirm import ConfirmScreen

STRANGER = "stranger.example.test"


@pytest.fixture
def team(project):
    team = start_team(project)
    push_branch(team, "honest", lambda team: team.lock("dev", "new"))
    return team


def replace_in(team, path: str, old: str, new: str) -> None:
    file = team.project.directory / path
    file.write_text(file.read_text().replace(old, new))


def add_strangers_root(team) -> None:
    team.lock("third", "old")
    replace_in(team, "third/.terraform.lock.hcl", "registry.terraform.io", STRANGER)
    replace_in(team, "third/main.tf", "acme/widget", f"{STRANGER}/acme/widget")


def add_module_call(team) -> None:
    replace_in(team, "dev/main.tf", "terraform {", REMOTE_MODULE + "terraform {")


def test_only_metadata_is_fetched_until_the_user_verifies_the_branches(team):
    project = team.project
    project.publish("old", "new", "newest, other key")
    push_branch(team, "zh", lambda team: team.lock("prod", "new", PLANTED_ZH))
    push_branch(team, "h1", lambda team: team.lock("prod", "new", PLANTED_H1))
    push_branch(team, "key", lambda team: team.lock("prod", "newest, other key"))
    push_branch(team, "stranger", add_strangers_root)
    push_branch(team, "module", add_module_call)
    push_branch(team, "denial", lambda team: project.write({POLICY: team.render_pins("old") + render_ban("3.0.0")}))
    push_branch(team, "unpinned", lambda team: project.write({POLICY: ""}))

    async def scenario(driver):
        seen = len(project.server.journal.requests)
        await driver.press("P")
        assert await wait_for_results(driver) == {
            **dict.fromkeys(("origin/zh", "origin/key"), Standing.FAILED),
            **dict.fromkeys(("origin/honest", "origin/h1", "origin/module"), Standing.UNVERIFIED),
            "origin/stranger": Standing.INCOMPLETE,
            "origin/unpinned": Standing.WARNING,
            "origin/denial": Standing.PASSED,
        }
        requests = project.server.journal.requests[seen:]
        assert [request.path for request in requests if ".zip" in request.path or "/modules/" in request.path] == []
        assert STRANGER not in {request.host for request in requests}
        assert get_results(driver)["origin/module"].left_out.has_modules

        await driver.press("V")
        assert "Verify 4 branches" in driver.text
        assert STRANGER in driver.text
        await driver.press("escape", "slash")
        await driver.fill("unverified 1.1.0")
        await driver.press("enter", "V", "y")
        results = await wait_for_results(driver)
        assert (results["origin/honest"], results["origin/h1"]) == (Standing.PASSED, Standing.FAILED)
        assert results["origin/module"] is Standing.UNVERIFIED

        await driver.press("escape")
        await select_row(driver, "origin/h1")
        await driver.press("y")
        await driver.settle()
        assert "Failed" in driver.app.clipboard
        assert "lockwarden-branch-" not in driver.app.clipboard
        await driver.press("q")

    with play(scenario):
        team.run()
    assert project.lockwarden.leftovers() == []


def test_an_outage_is_not_taken_for_a_package_that_was_left_out_and_can_be_retried(team):
    async def scenario(driver):
        team.project.server.serve(lambda *_: Response.from_status(403))
        await driver.press("P")
        assert await wait_for_results(driver) == {"origin/honest": Standing.INCOMPLETE}
        assert get_results(driver)["origin/honest"].depth is Depth.NONE
        team.project.publish("old", "new")
        await driver.press("r")
        await driver.until_shown("1 unverified")
        await driver.press("q")

    with play(scenario):
        team.run()


def test_escape_stops_a_download_and_the_worker_leaves_no_file(team):
    project, is_requested, may_respond = team.project, threading.Event(), threading.Event()
    respond = make_world_handler(project.publish("old", "new"))

    def hold_packages(host, path, headers):
        if "1.1.0" in path and path.endswith(".zip"):
            is_requested.set()
            may_respond.wait(60)
        return respond(host, path, headers)

    async def scenario(driver):
        await driver.press("P")
        await wait_for_results(driver)
        await driver.press("v")
        await driver.until(is_requested.is_set)
        await driver.press("escape")
        assert await wait_for_results(driver) == {"origin/honest": Standing.UNVERIFIED}
        await driver.until(lambda: not any("branch" in str(name) for name in project.lockwarden.leftovers()))
        may_respond.set()
        await driver.press("v")
        assert await wait_for_results(driver) == {"origin/honest": Standing.PASSED}
        await driver.press("q")

    project.server.serve(hold_packages)
    with play(scenario):
        team.run()


def test_a_conflict_is_named_and_an_empty_merge_loses_its_row(team):
    def comment_and_upgrade(team):
        team.lock("prod", "new")
        replace_in(team, "prod/.terraform.lock.hcl", "# This file", "# Reviewed.\n# This file")

    push_branch(team, "taken", lambda team: team.lock("prod", "new"))
    comment_and_upgrade(team)
    team.lock("dev", "old", platforms=["linux_amd64"])
    team.merge()

    async def scenario(driver):
        await driver.press("P")
        assert await wait_for_results(driver) == {"origin/honest": Standing.CONFLICT}
        await driver.until_shown("conflicts with origin/main in dev")
        await driver.press("q")

    with play(scenario):
        team.run(expected=None)


def test_cached_packages_give_no_tick_while_the_module_lock_or_a_new_mirror_is_unchecked(team):
    project = team.project
    project.publish("old", "new", mirrored=("old", "new"))
    team.run("check", "--branch", "origin/honest")
    configuration = Path(project.lockwarden.environment["TF_CLI_CONFIG_FILE"])
    original = configuration.read_text()

    async def scenario(driver):
        await driver.press("P")
        assert await wait_for_results(driver) == {"origin/honest": Standing.PASSED}

        downloads = project.list_downloads()
        configuration.write_text(f'provider_installation {{\n  network_mirror {{\n    url = "{MIRROR_URL}"\n  }}\n}}\n')
        await driver.until_shown("1 unverified")
        assert project.list_downloads() == downloads
        configuration.write_text(original)
        await driver.until_shown("1 passed")

        team.merge({MODULE_LOCK: MODULE_LOCK_HEADER})
        await driver.until_shown("1 unverified", "modules not checked")
        await driver.press("y")
        await driver.until_shown("press v first")
        assert driver.app.clipboard == ""
        await driver.press("v")
        await driver.until_shown("1 passed")
        assert "Passed" in get_results(driver)["origin/honest"].markdown
        await driver.press("q")

    with play(scenario):
        team.run(expected=None)  # The first review may not have seen the last merge yet.


def test_offline_contacts_nothing(team):
    async def scenario(driver):
        await driver.press("P")
        await wait_for_results(driver)
        await driver.press("v")
        assert await wait_for_results(driver) == {"origin/honest": Standing.INCOMPLETE}
        await driver.press("q")

    with play(scenario):
        team.run("--offline", expected=3)
    assert team.project.server.journal.requests == ()


def test_the_worker_imports_nothing_from_the_checkout(team, tmp_path):
    marker = tmp_path / "imported"
    team.merge({f"{name}.py": f"open({str(marker)!r}, 'w')" for name in ("struct", "pickle", "sitecustomize")})

    async def scenario(driver):
        await driver.press("P")
        assert await wait_for_results(driver) == {"origin/honest": Standing.UNVERIFIED}
        await driver.press("q")

    with play(scenario):
        team.run()
    assert not marker.exists()


@pytest.mark.parametrize("arguments", [(), ("--branch", "origin/honest")])
def test_fetch_finds_a_branch_and_switch_opens_its_writable_review_without_hooks(team, tmp_path, arguments):
    remote, marker = tmp_path / "remote.git", tmp_path / "hook ran"
    push_branch(team, "planted", lambda team: team.lock("prod", "new", PLANTED_ZH), keeps_local=True)
    team.git("clone", "--bare", ".", str(remote))
    team.git("branch", "-D", "planted")
    team.git("update-ref", "-d", "refs/remotes/origin/planted")
    team.git("config", "remote.origin.url", str(remote))
    team.git("config", "remote.origin.fetch", "refs/heads/*:refs/remotes/origin/*")
    for hook in ("post-checkout", "reference-transaction"):
        add_hook(team, hook, f"touch '{marker}'")

    async def in_list(driver):
        await driver.press("P")
        assert "origin/planted" not in await wait_for_results(driver)
        await driver.press("f")
        await driver.until_shown("1 failed")
        await select_row(driver, "origin/planted")
        await driver.press("s")
        await driver.reach(ConfirmScreen)
        assert team.git("branch", "--show-current").strip() == "main"
        await driver.press("y")
        await driver.until(lambda: driver.app.return_code is not None)

    async def in_checkout(driver):
        setup = driver.app.setup
        assert (setup.branch, setup.is_read_only, setup.base) == (None, False, "origin/main")
        await driver.press("q")

    with play(in_list, in_checkout):
        team.run(*arguments, expected=1)
    assert team.git("branch", "--show-current").strip() == "planted"
    assert not marker.exists()


@pytest.mark.parametrize("is_started_there", [True, False])
def test_the_session_survives_a_switch_to_a_branch_without_its_root(team, is_started_there):
    team.lock("later", "old")
    team.merge()
    root = team.project.directory / "later"

    async def in_list(driver):
        await driver.press("P")
        await wait_for_results(driver)
        await driver.press("s")
        await driver.reach(ConfirmScreen)
        await driver.press("y")
        await driver.until(lambda: driver.app.return_code is not None)

    async def in_checkout(driver):
        assert team.git("branch", "--show-current").strip() == "honest"
        await driver.press("P", "r")
        await driver.until_shown("1 passed")
        await driver.press("q")

    with play(in_list, in_checkout):
        if is_started_there:
            team.project.lockwarden.run(folder=root, expected=0)
        else:
            team.run("later")
    assert root.exists() is is_started_there


@pytest.mark.parametrize("stops_half_way", [False, True])
def test_nothing_is_committed_after_a_failed_switch_has_written_files(team, stops_half_way):
    def change(team):
        team.lock("prod", "new")
        team.project.write({".gitattributes": "*.zip filter=large\n", "package.zip": "A pointer"})

    push_branch(team, "large", change)
    team.git("config", "filter.large.smudge", "false")  # Git LFS fails like this if it lacks the object.
    team.git("config", "filter.large.required", "true")
    if not stops_half_way:
        team.project.write({"package.zip": "In the way"})

    async def scenario(driver):
        await driver.press("P")
        await wait_for_results(driver)
        await select_row(driver, "origin/large")
        await driver.press("s")
        await driver.reach(ConfirmScreen)
        await driver.press("y")
        await driver.until_shown("Cannot switch")
        await driver.press("escape", "escape")
        team.lock("prod", "new")
        await driver.until_shown("Ready to commit")
        assert ("S Commit" in driver.text) is not stops_half_way
        await driver.press("q")

    with play(scenario):
        team.run()


def test_a_mirror_beside_an_evidence_bundle_serves_no_package_unasked(team, tmp_path):
    project, bundle = team.project, str(tmp_path / "bundle.zip")
    project.publish("old", "new", mirrored=("old", "new"))
    team.git("switch", "--detach", "origin/honest")
    team.run("bundle", "--output", bundle)
    team.git("switch", "main")

    async def scenario(driver):
        downloads = project.list_downloads()
        await driver.press("P")
        await wait_for_results(driver)
        assert project.list_downloads() == downloads
        await driver.press("v")
        await wait_for_results(driver)
        assert project.list_downloads() != downloads
        await driver.press("q")

    with play(scenario):
        team.run("--evidence", bundle, "--source", MIRROR_URL, "--no-cache")


def test_the_tick_of_a_provider_that_the_target_lacks_starts_with_that(project):
    project.publish("old")
    team = Team.create(project, dev="old")
    shutil.rmtree(project.directory / "dev")
    team.merge({"empty/.terraform.lock.hcl": ""})
    team.git("branch", "-M", "main")
    push_branch(team, "added", lambda team: team.lock("dev", "old"))

    async def scenario(driver):
        await driver.press("P")
        assert await wait_for_results(driver) == {"origin/added": Standing.INCOMPLETE}
        await driver.press("v")
        await driver.until_shown("✓ new provider")
        await driver.press("q")

    with play(scenario):
        team.run(expected=None)
