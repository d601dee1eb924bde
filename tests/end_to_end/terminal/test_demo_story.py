"""Follow docs/tour.md: the hints on the demo's screen lead from three problems to a passing check."""

import os
from datetime import UTC, datetime

from end_to_end.support.tui.committing import open_preview
from fakes.driver import Driver, drive

from lockwarden.cli.interactive.demo import prepare_story
from lockwarden.cli.interactive.launch import build_app
from lockwarden.cli.shared.audits import run_audits
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.reports.model.compared_platforms import has_partly_compared_mirror
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.summary import summarize_run
from lockwarden.core.workspace.discovery.lock_files import load_lock_files
from lockwarden.demo.story import ROOT_WITH_PLANTED_HASH, ROOT_WITHOUT_MAC, build_story
from lockwarden.tui.state.files import iter_reviews
from lockwarden.tui.state.review_state import Pane


async def expect(driver: Driver, *texts: str) -> None:
    await driver.until(lambda: all(text in driver.prose for text in texts))


async def write_preview(driver: Driver) -> None:
    await expect(driver, "Write (y)")
    await driver.press("y")


async def fix_upgrade(driver: Driver) -> None:
    await expect(driver, "Cannot commit: a hash", ROOT_WITH_PLANTED_HASH, ROOT_WITHOUT_MAC, "Press f")
    await driver.press("f")
    await expect(driver, "remove 1 bad hash in envs/dev", "add the h1 hash for darwin_arm64 in envs/staging")
    await write_preview(driver)
    await expect(driver, "Cannot commit: signing key")


async def pin_key(driver: Driver) -> None:
    await expect(driver, "press t")
    await driver.press("t")
    await expect(driver, "Old key", "New key", "Preview (y)")
    await driver.press("y")
    await write_preview(driver)
    await expect(driver, "Cannot commit: a hash")
    await expect(driver, "n Next finding")


async def approve_package(driver: Driver) -> None:
    await expect(driver, "Press C")
    await driver.press("C")
    await expect(driver, "Packages:", "Press a to approve")
    await driver.press("a")
    await expect(driver, "Reason")
    await driver.fill("our own Mac build")
    await driver.press("enter")
    await write_preview(driver)
    await expect(driver, "All solved")


def test_story_ends_with_a_pass_and_no_warning(tmp_path, monkeypatch):
    story = build_story(tmp_path, now=datetime.now(UTC), search_path=os.environ["PATH"])
    monkeypatch.chdir(story.repository)
    launch = prepare_story(story, latency=0.0)
    app = build_app(launch)
    app.reaction_seconds = 0

    async def scenario(driver: Driver) -> None:
        for step in (fix_upgrade, pin_key, approve_package):
            await step(driver)
            await driver.settle()
        assert "warning" not in driver.prose
        providers = [provider for review in iter_reviews(app.files) for provider in review.providers]
        assert (driver.provider.address.type, driver.state.pane) == ("template", Pane.DETAIL)
        assert not any(map(has_partly_compared_mirror, providers))
        await expect(driver, "S Commit", "The new rules must merge first")
        rules, roots = (await open_preview(driver)).plan.commits
        assert [file.name for file in rules.files] == [".lockwarden.hcl", ".lockwarden/approvals.hcl"]
        assert "Reason: " in rules.message.body
        assert roots.files
        await driver.press("escape")
        await driver.press("q")
        await driver.until(lambda: app.return_value is not None)

    assert drive(app, scenario, size=(80, 24)) == 0
    assert story.new_fingerprint in (story.repository / ".lockwarden.hcl").read_text()

    # A new run sees only what was written.
    loaded = load_lock_files(tuple(map(str, story.lock_files)), create_context_loader(launch.options, launch.runtime))
    assert summarize_run(run_audits(loaded.files, launch.options, launch.runtime)).attention is Attention.PASSED
