"""Plan and make the TUI's commits from its real state, without drawing anything."""

import sys
from contextlib import chdir, redirect_stderr
from unittest.mock import patch

from end_to_end.support.repositories.rule_changes import Team
from end_to_end.support.tui.tui_state import audit_in_tui_state
from fakes.driver import Driver

from lockwarden.cli.interactive.launch import build_app
from lockwarden.core.commands.committing.model import CommitPlan, Progress
from lockwarden.core.commands.committing.planning import plan_commits
from lockwarden.core.commands.committing.running import run_plan
from lockwarden.core.workspace.user_git import UserGit
from lockwarden.tui.commits.screens import CommitResultScreen, CommitScreen
from lockwarden.tui.state.commit_offer import CommitOffer, decide_offer
from lockwarden.tui.state.overview import OverviewBuilder


def _open(team: Team, options, directory: str):
    opened = []

    def run_app(launch):
        setup = build_app(launch).setup
        files = audit_in_tui_state(setup)
        offer = decide_offer(files, OverviewBuilder().build(files))
        opened.append((offer, setup.second_reader))
        return 0

    with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
        team.project.lockwarden.run(*options, folder=team.project.directory / directory)
    return opened[0]


def find_offer(team: Team, *options: str) -> CommitOffer:
    return _open(team, options, ".")[0]


def plan(team: Team, *options: str, directory: str = ".") -> CommitPlan:
    offer, second_reader = _open(team, options, directory)
    assert offer.request is not None, offer.refusal
    with chdir(team.project.directory / directory):
        return plan_commits(offer.request, team.project.lockwarden.environment, second_reader)


def run(team: Team, confirmed: CommitPlan, progress: Progress | None = None) -> None:
    git = UserGit(directory=confirmed.top, environ=team.project.lockwarden.environment)
    run_plan(git, confirmed, progress or Progress())


def add_hook(team: Team, name: str, script: str) -> None:
    team.project.write({f".git/hooks/{name}": f"#!/bin/sh\n{script}\n"})
    (team.project.directory / ".git/hooks" / name).chmod(0o755)


def list_files(team: Team, commit: str) -> list[str]:
    return team.git("diff-tree", "-r", "-z", "--name-only", "--no-commit-id", commit).split("\0")[:-1]


def allow_suspending(driver: Driver) -> None:
    """A headless app cannot suspend. Like Textual, give the program its own stream back meanwhile."""
    driver.app.suspend = lambda: redirect_stderr(sys.__stderr__)


async def open_preview(driver: Driver) -> CommitScreen:
    allow_suspending(driver)
    await driver.press("S")
    await driver.reach(CommitScreen)
    return driver.screen


async def confirm(driver: Driver) -> CommitResultScreen:
    await driver.press("y")
    await driver.reach(CommitResultScreen)
    return driver.screen
