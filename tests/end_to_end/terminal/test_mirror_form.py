"""What `a` shows in a mirror review: the form for the reason, the preview's title, or why nothing is written."""

import asyncio

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS
from end_to_end.support.mirrors.company import NEW, OLD, POLICY
from end_to_end.support.mirrors.compared_mirror import ADDRESS, NAME
from end_to_end.support.repositories.fix_project import render_rule
from end_to_end.support.tui.company_review import open_review, read_records
from end_to_end.support.tui.hint_following import approve, confirm, follow
from fakes.git_commands import git, name_the_user_ada

from lockwarden.core.values import ProviderAddress
from lockwarden.tui.mirrors.preview import MirrorPreviewScreen
from lockwarden.tui.mirrors.reason import MirrorReasonScreen
from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.version_picker import VersionPickerScreen

COMMON = (LINUX, DARWIN, WINDOWS, "linux_arm64", "darwin_amd64")


@pytest.fixture
def mirror(narrow_mirror):
    """The mirror has its own build for Linux."""
    narrow_mirror.patch(LINUX)
    narrow_mirror.serve()
    narrow_mirror.project.commit()
    name_the_user_ada(narrow_mirror.project.directory)
    return narrow_mirror


async def enter_url(d, mirror):
    await d.fill(mirror.source)
    await d.press("enter")
    await d.settle()


def save_in_policy(mirror):
    mirror.project.write({POLICY: render_rule("sources", f'mirrors = ["{mirror.source}"]', "with_origin = true")})


def test_form_and_preview_name_the_mirror_and_the_other_packages_that_they_lock(mirror):
    host = mirror.source.split("/")[2]

    async def scenario(d):
        await d.press("C")
        await enter_url(d, mirror)
        await d.press("space", "a")
        # Of the four identical packages that are selected, one is locked already.
        title = f"Approve 1 package from {host}, and also lock 3 identical packages"
        assert d.prose.startswith(title)
        assert mirror.packages[OLD][LINUX].h1 in d.text
        await d.fill("our own build")
        await d.press("enter")
        await d.reach(MirrorPreviewScreen)
        assert d.prose.startswith(title)
        assert "Adds 4 hashes" in d.prose

        # Without the mismatch, the identical packages are all that the title counts.
        await d.press("escape", "space", "a")
        await d.reach(MirrorPreviewScreen)
        assert d.prose.startswith(f"Approve 4 packages from {host} Leave out")

    open_review(mirror, scenario)


def test_accepting_only_the_build_takes_two_changes_that_pass(mirror):
    directory, published = mirror.project.directory, mirror.releases[OLD].packages
    mirror.configure(mirror.method)

    async def scenario(d):
        await d.press("C")
        await d.settle()
        await d.press("a")
        assert "[ ] Accept only this build" in d.prose
        await d.fill("our own build")
        await d.press("ctrl+o")
        assert "[x] Accept only this build" in d.prose
        await d.press("enter")
        await d.reach(MirrorPreviewScreen)
        assert f"Leaves no package for {LINUX} on a machine without this mirror" in d.prose
        assert "`init` still accepts the publisher's package" in d.prose
        await confirm(d)

    open_review(mirror, scenario, with_origin=True)
    text = (directory / LOCK_FILE).read_text()
    assert mirror.packages[OLD][LINUX].h1 in text
    assert not any(hash_ in text for hash_ in published[LINUX].hashes)
    assert all(hash_ in text for hash_ in published[DARWIN].hashes)

    git(directory, "add", ".lockwarden", POLICY)
    git(directory, "commit", "--message", "Approve the build")
    mirror.run("check", "--base", "HEAD", expected=0)


def test_form_shows_no_single_hash_for_several_packages(mirror):
    mirror.patch(DARWIN)
    mirror.serve()
    mirror.lock(platforms=COMMON)

    async def scenario(d):
        await d.press("C")
        await enter_url(d, mirror)
        await d.press("A", "a")
        assert d.prose.startswith("Approve 2 packages from ")
        assert "h1:" not in d.text
        assert "identical" not in d.prose

    open_review(mirror, scenario)


def test_upgrade_does_not_claim_to_lock_every_identical_package(mirror):
    mirror.patch(LINUX, version=NEW)
    mirror.serve()

    async def scenario(d):
        await d.select(ProviderAddress.parse(ADDRESS))
        await d.press("u")
        await d.reach(VersionPickerScreen)
        await d.press("home", "enter")
        await d.reach(MirrorScreen)
        await d.settle()
        await d.press("A", "a")
        assert mirror.packages[NEW][LINUX].h1 in d.text
        assert "identical" not in d.prose

    mirror.configure(mirror.method)
    open_review(mirror, scenario, source=("direct", mirror.source))


def test_reason_that_arrives_together_with_its_key_reaches_the_form(mirror):
    async def scenario(d):
        await d.press("C")
        await enter_url(d, mirror)
        await d.press("space")

        # No other key can be handled between these two lines.
        d.screen.action_approve()
        assert d.shows(MirrorReasonScreen)
        await d.handled()
        await d.press("escape")

        d.hit("a", *"inhouse", "enter")
        await d.reach(MirrorPreviewScreen)
        assert "Reason inhouse (valid" in d.prose

    open_review(mirror, scenario)


def test_later_keys_do_not_overtake_the_start_of_a_reason(mirror):
    async def scenario(d):
        await d.press("C")
        await enter_url(d, mirror)
        await d.press("space")

        # With each gap, other keys are still on their way to the list when the form opens.
        for turns in range(3):
            for key in ("a", "ctrl+u", *"owx", "backspace", "n", "enter"):
                d.hit(key)
                for _ in range(turns):
                    await asyncio.sleep(0)
            await d.reach(MirrorPreviewScreen)
            assert "Reason own (valid" in d.prose
            await d.press("escape")

    open_review(mirror, scenario)


def test_enter_does_not_overtake_the_box_for_only_this_build(mirror):
    async def scenario(d):
        await d.press("C")
        await enter_url(d, mirror)
        await d.press("space")

        # The form remembers the box, so each round flips it.
        for turns in range(4):
            await d.press("a")
            await d.fill("our own build")
            for key in ("ctrl+o", "enter"):
                d.hit(key)
                for _ in range(turns):
                    await asyncio.sleep(0)
            await d.reach(MirrorPreviewScreen)
            assert ("Leaves no package" in d.prose) is (turns % 2 == 0)
            await d.press("escape")

    open_review(mirror, scenario)


def test_review_stays_open_while_a_mismatch_is_not_selected(mirror):
    mirror.lock(platforms=COMMON)
    save_in_policy(mirror)

    async def scenario(d):
        await d.press("s", "a")
        await enter_url(d, mirror)
        await d.press("a")
        await d.settle()
        assert d.shows(MirrorScreen)
        assert f"{NAME} {OLD} ({LINUX})" in d.message
        assert "approved" not in d.message
        await approve(d, "space")

    open_review(mirror, scenario)
    assert [str(record.platform) for record in read_records(mirror)] == [LINUX]


def test_review_closes_if_every_package_is_settled(mirror):
    mirror.lock(*mirror.approve(LINUX), platforms=COMMON)
    save_in_policy(mirror)

    async def scenario(d):
        await d.press("C")
        await enter_url(d, mirror)
        await d.press("a")
        await d.reach(ReviewScreen)
        assert "already approved" in d.message

    open_review(mirror, scenario)


def test_hint_for_an_h1_without_a_package_leads_to_the_approval_of_an_own_build(mirror):
    mirror.lock(mirror.packages[OLD][LINUX].h1)

    async def scenario(d):
        assert d.detail.index("to remove it") < d.detail.index("to compare a mirror")
        await follow(d, "compare a mirror")
        await enter_url(d, mirror)
        await approve(d)
        assert d.review.exit_code == 0

    open_review(mirror, scenario)
