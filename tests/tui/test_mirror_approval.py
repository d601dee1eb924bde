"""Approve the demo's mirror in the TUI, then check the written files."""

import asyncio
import re
from pathlib import Path

import httpx
import pytest
from fakes.driver import Driver, drive
from msgspec.structs import replace
from textual.events import Key
from textual.widgets import OptionList

from lockwarden.cli.interactive.demo import build_demo_options, build_demo_runtime
from lockwarden.cli.interactive.launch import LaunchOptions, build_app
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.values.platforms import Platform
from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import NAME, render_demo_lock_file
from lockwarden.demo.scenario import DemoScenario
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.input.answer_guard import TEXT_IGNORED
from lockwarden.tui.input.keymap import validate_keymap
from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.state.progress import Phase


@pytest.fixture
def ferry(demo_world: DemoWorld, tmp_path: Path) -> DemoScenario:
    """Lock the provider whose linux_amd64 package was rebuilt on the mirror."""
    scenario = next(scenario for scenario in demo_world.scenarios if scenario.address.endswith("/ferry"))
    (tmp_path / NAME).write_text(render_demo_lock_file([scenario.lock]))
    (tmp_path / ".gitconfig").write_text("[user]\nname = Ann\nemail = ann@example.test\n")
    return scenario


def open_app(world: DemoWorld, directory: Path, *locations: str, token: str = "") -> LockwardenApp:
    """With `token`, the mirror also responds below that path."""
    options, runtime = build_demo_options(world), build_demo_runtime(world, latency=0.0)
    if token:
        transport = runtime.transport

        async def remove_token(request: httpx.Request) -> httpx.Response:
            request.url = request.url.copy_with(path=request.url.path.removeprefix(f"/{token}"))
            return await transport.handle_async_request(request)

        runtime = replace(runtime, transport=httpx.MockTransport(remove_token))
    options = replace(
        options,
        sources=tuple(source for source in options.sources if source.location in locations),
        platforms=PlatformChoice(requested=frozenset({Platform("linux", "amd64")}), explain=True),
    )
    runtime = replace(runtime, environ={"PATH": runtime.environ["PATH"], "HOME": str(directory)})
    app = build_app(LaunchOptions(paths=(directory / NAME,), options=options, runtime=runtime, title="demo"))
    app.reaction_seconds = 0
    return app


async def compare(driver: Driver, url: str) -> None:
    await driver.press("s", "a")
    await driver.fill(url)
    await driver.press("enter")
    await driver.until_shown("1 needs a decision", "3 identical")


async def write(driver: Driver) -> None:
    await driver.until_shown("Write")
    await driver.press("y")
    await driver.reach(ReviewScreen)
    await driver.until(lambda: driver.review.context.policy.sources and driver.phase() is Phase.FINISHED)


def test_one_key_approves_only_identical_packages(demo_world: DemoWorld, ferry: DemoScenario, tmp_path: Path) -> None:
    async def scenario(driver: Driver) -> None:
        await compare(driver, demo_world.mirror_url)
        await driver.press("a")
        await driver.until_shown("Leave out 1 package")
        await write(driver)
        locked = {hash_.text for hash_ in driver.review.providers[0].entry.hash_set}
        assert locked == {*ferry.lock.hashes, *(package.h1 for package in ferry.release.packages.values())}
        assert driver.review.exit_code == 1

    drive(open_app(demo_world, tmp_path), scenario, size=(80, 24))
    assert not (tmp_path / ".lockwarden").exists()


def test_token_in_the_url_is_written_to_no_file(demo_world: DemoWorld, ferry: DemoScenario, tmp_path: Path) -> None:
    token = "k9Xq2LmZ8vRt4WpY7nB3cD6f"

    async def scenario(driver: Driver) -> None:
        await compare(driver, f"{demo_world.mirror_url}{token}/")
        await driver.press("u")
        assert "seems to contain a token" in driver.message
        await driver.press("A", "a")
        await driver.fill("our build")
        await driver.press("enter")
        await driver.until_shown("Saves `with_origin`", "seems to contain a token")
        await write(driver)
        assert [(rule.mirrors, rule.with_origin) for rule in driver.review.context.policy.sources] == [((), True)]

    drive(open_app(demo_world, tmp_path, token=token), scenario, size=(120, 40))
    written = {path.name: path.read_text() for path in tmp_path.rglob("*.hcl")}
    assert written.keys() == {NAME, ".lockwarden.hcl", "approvals.hcl"}
    assert not any(token in text for text in written.values())


@pytest.mark.parametrize("consents", [False, True])
def test_url_with_a_path_is_saved_only_if_its_box_is_ticked(
    demo_world: DemoWorld, ferry: DemoScenario, tmp_path: Path, consents: bool
) -> None:
    path = "sesame"
    url = f"{demo_world.mirror_url}{path}/"

    async def scenario(driver: Driver) -> None:
        await compare(driver, url)
        assert f"[ ] Save {url} in the policy (u to toggle). It will be committed" in driver.prose
        if consents:
            await driver.press("u")
            assert f"[x] Save {url}" in driver.prose
        await driver.press("A", "a")
        await driver.fill("our build")
        await driver.press("enter")
        await driver.until_shown(f"You will commit {url}" if consents else "URL is not saved")
        await write(driver)
        (rule,) = driver.review.context.policy.sources
        assert (rule.mirrors, rule.with_origin) == ((url,) if consents else (), True)

    drive(open_app(demo_world, tmp_path, token=path), scenario, size=(120, 40))
    with_url = {file.name for file in tmp_path.rglob("*.hcl") if path in file.read_text()}
    assert with_url == ({".lockwarden.hcl"} if consents else set())


@pytest.mark.parametrize("end", ["enter", "escape"])
def test_search_in_the_list_is_ignored(demo_world: DemoWorld, ferry: DemoScenario, tmp_path: Path, end: str) -> None:
    async def scenario(driver: Driver) -> None:
        await compare(driver, demo_world.mirror_url)
        selection = driver.app.screen.compared.selection
        await driver.press("slash", *"vault")
        assert TEXT_IGNORED in driver.text
        await driver.press(end)
        await driver.settle()
        assert driver.shows(MirrorScreen)
        assert driver.app.screen.compared.selection == selection
        assert not driver.app.written

        await driver.press("a")
        await write(driver)

    drive(open_app(demo_world, tmp_path), scenario, size=(80, 24))


def test_click_into_the_url_ends_a_search(demo_world: DemoWorld, ferry: DemoScenario, tmp_path: Path) -> None:
    async def scenario(driver: Driver) -> None:
        await compare(driver, demo_world.mirror_url)
        await driver.press("slash", "x")
        await driver.click("#mirror-url")
        assert TEXT_IGNORED not in driver.text
        await driver.press("enter")
        await driver.until(lambda: isinstance(driver.app.focused, OptionList))
        selection = driver.app.screen.compared.selection
        await driver.press("space")
        await driver.until(lambda: driver.app.screen.compared.selection != selection)

    drive(open_app(demo_world, tmp_path), scenario, size=(80, 24))


def test_slash_in_the_url_is_text(demo_world: DemoWorld, ferry: DemoScenario, tmp_path: Path) -> None:
    async def scenario(driver: Driver) -> None:
        await compare(driver, demo_world.mirror_url)
        await driver.press("i", "end")
        driver.app.post_message(Key("slash", "/"))
        await driver.press(*"vault")
        assert driver.app.focused.value == f"{demo_world.mirror_url}/vault"
        assert TEXT_IGNORED not in driver.text

    drive(open_app(demo_world, tmp_path), scenario, size=(80, 24))


def test_preview_shows_the_evidence_and_every_edited_file(
    demo_world: DemoWorld, ferry: DemoScenario, tmp_path: Path
) -> None:
    async def scenario(driver: Driver) -> None:
        await compare(driver, demo_world.mirror_url)
        await driver.press("space", "a")
        await driver.until_shown("Reason")
        await driver.fill("patched build")
        await driver.press("enter")
        await driver.until_shown("Write (y)")
        # The publisher's key did not sign the package that is approved.
        assert ferry.release.offered[0].fingerprint[-16:] not in driver.prose
        assert driver.prose.startswith("Approve 1 package")
        assert re.search(
            r"1 has another executable: .*\(linux_amd64\) Signer none.* Reason patched build", driver.prose
        )
        assert f'✗ + "{ferry.mirrored.packages["linux_amd64"].h1}"' in driver.prose
        for _ in ("evidence", "raw diff"):
            assert driver.prose.count('reason = "patched build"') == 1
            assert driver.prose.count("with_origin = true") == 1
            await driver.press("d")

    drive(open_app(demo_world, tmp_path), scenario, size=(140, 70))


def test_comparison_shows_progress_while_a_download_waits(
    demo_world: DemoWorld, ferry: DemoScenario, tmp_path: Path
) -> None:
    app = open_app(demo_world, tmp_path)
    finish = asyncio.Event()
    access = app.setup.mirrors()

    async def audit_then_wait(*arguments):
        reviews = await access.audit(*arguments)
        await finish.wait()
        return reviews

    async def scenario(driver: Driver) -> None:
        await driver.press("s", "a")
        await driver.fill(demo_world.mirror_url)
        await driver.press("enter")
        await driver.until_shown("1 of 1 release done")
        packages = re.search(r"(\d+) packages read", driver.prose)
        assert packages is not None
        assert int(packages[1]) >= len(ferry.mirrored.packages)
        finish.set()
        await driver.until_shown("1 needs a decision")
        assert "packages read" not in driver.prose

    waiting = app.setup.mirrors()
    waiting.audit = audit_then_wait
    app.setup = replace(app.setup, mirrors=lambda: waiting)
    drive(app, scenario, size=(80, 24))


def test_mismatch_needs_a_reason(demo_world: DemoWorld, ferry: DemoScenario, tmp_path: Path) -> None:
    async def scenario(driver: Driver) -> None:
        await compare(driver, demo_world.mirror_url)
        await driver.press("d")
        await driver.until_shown("changed: terraform-provider-ferry")
        await driver.press("q", "space", "a")
        await driver.until_shown("Reason")
        await driver.press("enter")
        await driver.until_shown("enter a reason")
        await driver.fill("patched build")
        await driver.press("enter")
        await write(driver)
        assert driver.review.exit_code == 0
        await driver.until_shown("Passed", "approved")
        assert not driver.review.context.policy.mirrors
        assert driver.app.screen.state.hash.hash == ferry.mirrored.packages["linux_amd64"].h1

    drive(open_app(demo_world, tmp_path), scenario, size=(80, 24))
    assert ferry.mirrored is not None
    rebuilt = ferry.mirrored.packages["linux_amd64"]
    [record] = read_approvals((tmp_path / ".lockwarden/approvals.hcl").read_bytes(), path="approvals").records
    assert ({hash_.text for hash_ in record.hashes}, record.reason) == ({rebuilt.h1, rebuilt.zh}, "patched build")
    assert rebuilt.h1 in (tmp_path / NAME).read_text()


@pytest.mark.usefixtures("ferry")
def test_adding_the_origin_shows_the_mismatch_before_trusting(demo_world: DemoWorld, tmp_path: Path) -> None:
    async def scenario(driver: Driver) -> None:
        await driver.press("O")
        await driver.until(lambda: driver.review.exit_code == 1)
        await driver.press("s")
        await driver.until_shown("✗ acme/ferry", "differs on linux_amd64")
        await driver.press("t")
        await driver.until_shown("Package mismatch", "[ ]")
        assert "[x]" not in driver.text
        await driver.press("space", "shift+tab", "enter")
        await driver.until_shown("Reason")
        await driver.fill("patched build")
        await driver.press("enter")
        await driver.until_shown("Write")
        await driver.press("y")
        await driver.until(lambda: driver.review.context.policy.mirrors)

    drive(open_app(demo_world, tmp_path, demo_world.mirror_url), scenario, size=(80, 24))
    assert ": patched build\nmirror " in (tmp_path / ".lockwarden.hcl").read_text()


def test_stored_keymap_wins_over_new_default_keys() -> None:
    stored = {"sources.add": "a", "review.browse": "O", "review.edit": "f2"}
    assert validate_keymap(stored) == stored | {"sources.approve_mirror": "f2", "review.with_origin": "f3"}
