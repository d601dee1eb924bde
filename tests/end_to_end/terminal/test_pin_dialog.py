"""The pin dialog compares the publisher's fingerprint, records a reason, and takes a key that the registry lacks."""

import asyncio

import pytest
from end_to_end.support.repositories.fix_project import list_codes
from end_to_end.support.repositories.keyless import KeylessTeam, break_gpg
from end_to_end.support.tui.hint_following import confirm
from end_to_end.support.tui.live_review import POLICY, LiveRepository
from textual import events

from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.core.trust.policy.pin_comments import iter_pin_comments
from lockwarden.core.values.errors import ToolError
from lockwarden.tui.review.key_change import KeyChangeScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.pin import PinScreen

ROTATED = "new, other key"


def read_comments(project):
    return list(iter_pin_comments(parse_generated_policy((project.directory / POLICY).read_bytes())))


@pytest.mark.parametrize(("key", "screen"), [("t", PinScreen), ("f", KeyChangeScreen)])
def test_a_rotated_key_is_pinned_only_if_the_fingerprint_matches(project, key, screen):
    repository = LiveRepository.create(project, "old", ROTATED)
    repository.git("config", "user.name", "Ada")
    repository.git("config", "user.email", "ada@example.test")
    repository.pin("old")
    project.commit()
    repository.require("billing", "1.1.0")
    if screen is PinScreen:
        repository.lock("billing", ROTATED, constraints="1.1.0")
    fingerprint = repository.fingerprint(ROTATED)

    async def scenario(d):
        await d.press(key)
        await d.reach(screen)
        await d.press("tab")
        for stated, result in ((repository.fingerprint("old"), "differs"), (fingerprint[-16:], "too short")):
            await d.fill(stated)
            await d.press("enter", "enter")
            await d.settle()
            assert d.shows(screen)
            assert result in d.prose

        await d.fill("")
        d.app.post_message(events.Paste(f"0x{fingerprint[:20].lower()}\n  {fingerprint[20:]}\n"))
        await d.until_shown("matches")
        await d.press("enter", "t", "y", "q", "u", "?", "j", "enter")
        await d.reach(FileDiffScreen)

        # Going back loses neither field.
        await d.press("escape", key)
        await d.reach(screen)
        await d.until_shown("matches", "tyqu?j")
        await d.press("y" if screen is PinScreen else "t")
        await d.reach(FileDiffScreen)
        await d.press("y")
        await d.settle()

    repository.open(scenario, size=(80, 24))
    (comment,) = read_comments(project)
    assert (comment.fingerprint, comment.reason) == (fingerprint, "tyqu?j")
    assert "@" in comment.author


@pytest.mark.parametrize("has_pin", [False, True])
def test_a_key_file_is_exported_with_its_pin_and_undone_with_it(project, tmp_path_factory, has_pin):
    team = KeylessTeam.start(project, tmp_path_factory.mktemp("my downloads"))
    if has_pin:
        team.write_pin(team.key)
        team.merge()
    stranger = team.key_path.with_name("stranger.asc")
    stranger.write_text(team.stranger.armor)

    async def scenario(d):
        await d.press(*(["t"] if has_pin else ["K", "t"]))
        await d.reach(PinScreen)
        await d.fill(str(stranger))
        await d.until_shown("no key in this file signed")
        await d.press("enter", "enter")
        await d.settle()
        assert d.shows(PinScreen)

        await d.fill(str(team.key_path))
        await d.until_shown("signed by")
        await d.press("enter")
        await d.fill(team.key.fingerprint)
        await d.press("enter")
        await d.fill("From their website")
        await d.press("enter")
        await d.reach(FileDiffScreen)
        await d.press("escape", "t")
        await d.until_shown("signed by", "matches")
        await d.press("enter", "enter", "enter")
        await d.reach(FileDiffScreen)
        assert "will fail in" not in d.prose
        assert ("Merge the policy first" in d.prose) is has_pin
        await confirm(d)
        assert team.policy.count("signing_key") == len(read_comments(project)) == 1
        result = await asyncio.to_thread(
            project.lockwarden.run_subprocess, "check", "--no-base", folder=project.directory
        )
        assert (result.code, list_codes(result.out)) == (0, [])

        await d.press("z")
        await confirm(d)

    LiveRepository(project, team.world).open(scenario, size=(80, 24))
    assert team.git("status", "--porcelain") == ""


@pytest.mark.parametrize("has_key_file", [False, True])
def test_a_gpg_failure_is_not_blamed_on_the_key(project, tmp_path_factory, request, has_key_file):
    team = KeylessTeam.start(project, tmp_path_factory.mktemp("downloads"))
    team.write_pin(team.key, team.key.armor if has_key_file else "")
    team.merge()
    patch = pytest.MonkeyPatch()
    request.addfinalizer(patch.undo)
    break_gpg(patch, ToolError("the disk is full"))

    async def enter_file(d):
        await d.press("t")
        await d.reach(PinScreen)
        await d.fill(str(team.key_path))
        await d.until_shown("the disk is full")

    async def try_again(d):
        assert d.app.files.exit_code == 3
        patch.undo()
        await d.press("r")
        await d.settle()
        assert d.app.files.exit_code == 0

    LiveRepository(project, team.world).open(try_again if has_key_file else enter_file, size=(160, 40))
