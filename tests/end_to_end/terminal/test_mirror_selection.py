"""Which identical packages a mirror review without a problem selects, and so locks."""

import pytest
from builders.versioned_releases import DARWIN, LINUX, WINDOWS, list_hashes, make_release, render_entry
from end_to_end.support.mirrors.company import NEW, OCI, OLD, OPENTOFU_HOST, POLICY
from end_to_end.support.mirrors.compared_mirror import ADDRESS, LISTED, PLATFORMS
from end_to_end.support.repositories.fix_project import render_rule
from end_to_end.support.tui.company_review import open_review
from end_to_end.support.tui.hint_following import approve
from fakes.git_commands import name_the_user_ada

from lockwarden.core.values import ProviderAddress
from lockwarden.demo.world import Response
from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.screens.version_picker import VersionPickerScreen

COMMON = {LINUX, DARWIN, WINDOWS, "linux_arm64", "darwin_amd64"}
RARE = "freebsd_arm"


async def compare_whole_mirror(d, mirror):
    await d.press("C")
    await d.fill(mirror.source)
    await d.press("enter")
    await d.settle()


def list_selected(d):
    return {str(platform) for package in d.screen.compared.selection for platform in package.platforms}


@pytest.mark.parametrize("kind", [LISTED, OCI])
def test_approval_of_one_build_locks_only_used_and_common_platforms(compared_mirror, kind):
    mirror = compared_mirror
    mirror.kind = kind
    mirror.patch(LINUX)
    mirror.serve()
    mirror.lock(platforms=(LINUX, RARE))
    mirror.project.commit()
    name_the_user_ada(mirror.project.directory)

    async def scenario(d):
        await compare_whole_mirror(d, mirror)
        assert "0 of 1 selected, plus 5 identical" in d.prose
        await approve(d, "space")

    open_review(mirror, scenario)
    lock_file = mirror.project.read_lock(".")
    locked = {platform for platform, package in mirror.packages[OLD].items() if package.h1 in lock_file}
    assert locked == {*COMMON, RARE}


@pytest.mark.parametrize(
    ("policy", "platforms", "expected"),
    [
        ("", (), COMMON),
        (render_rule("require", f'platforms = ["{RARE}"]'), (), {*COMMON, RARE}),
        ("", (f"auto,{RARE}",), {*COMMON, RARE}),
        ("", ("all",), set(PLATFORMS)),
    ],
    ids=["default", "required by the policy", "named", "all"],
)
def test_requested_platforms_start_selected(compared_mirror, policy, platforms, expected):
    compared_mirror.serve()
    compared_mirror.project.write({POLICY: policy})

    async def scenario(d):
        await compare_whole_mirror(d, compared_mirror)
        assert list_selected(d) == expected

    open_review(compared_mirror, scenario, platform=platforms)


def test_unselected_rare_platforms_are_not_called_locked(compared_mirror):
    compared_mirror.serve()
    compared_mirror.lock(platforms=COMMON)

    async def scenario(d):
        await compare_whole_mirror(d, compared_mirror)
        assert "every selected package is locked already" in d.prose.lower()
        await d.press("g", "space")  # Lists the identical packages.
        assert list_selected(d) == COMMON
        await d.press("space")
        assert len(list_selected(d) - COMMON) == 1

    open_review(compared_mirror, scenario)


@pytest.mark.parametrize("use", ["locked", "required"])
def test_one_root_is_enough_to_use_a_platform(compared_mirror, use):
    compared_mirror.serve()
    if use == "locked":
        compared_mirror.lock(platforms=(LINUX, RARE), root="bsd")
    else:
        compared_mirror.lock(root="bsd")
        compared_mirror.project.write({f"bsd/{POLICY}": render_rule("require", f'platforms = ["{RARE}"]')})
    compared_mirror.lock(root="web")

    async def scenario(d):
        await compare_whole_mirror(d, compared_mirror)
        assert list_selected(d) == {*COMMON, RARE}

    open_review(compared_mirror, scenario, "bsd", "web")


@pytest.mark.parametrize(("is_identified", "expected"), [(True, {*COMMON, RARE}), (False, set(PLATFORMS))])
def test_platform_of_another_provider_is_in_use(compared_mirror, key_maker, is_identified, expected):
    mirror, project = compared_mirror, compared_mirror.project
    key = mirror.releases[OLD].offered[0]
    sibling = make_release(key_maker, key, f"{OPENTOFU_HOST}/acme/zone", OLD, platforms=(LINUX, RARE))
    mirror.releases = {**mirror.releases, "sibling": sibling}
    mirror.serve()
    project.lock_file.write_text(project.read_lock(".") + render_entry(sibling, list_hashes(sibling, (LINUX, RARE))))
    if not is_identified:
        refusal = {sibling.package_path(RARE): Response.from_status(403)}
        mirror.served = mirror.served.with_responses(sibling.host, refusal)

    async def scenario(d):
        await compare_whole_mirror(d, mirror)
        assert list_selected(d) == expected

    open_review(mirror, scenario)


def test_locked_platform_is_in_use_although_its_first_download_failed(compared_mirror):
    mirror, release = compared_mirror, compared_mirror.releases[OLD]
    mirror.serve()
    mirror.lock(platforms=(LINUX, RARE))
    refusal = {release.package_path(RARE): Response.from_status(403)}
    mirror.served = mirror.served.with_responses(release.host, refusal)

    async def scenario(d):
        mirror.serve()
        await compare_whole_mirror(d, mirror)
        assert list_selected(d) == {*COMMON, RARE}

    open_review(mirror, scenario)


def test_upgrade_selects_every_identical_package(compared_mirror):
    mirror = compared_mirror
    mirror.patch(LINUX, version=NEW)
    mirror.serve()
    mirror.configure(mirror.method)
    mirror.project.commit()
    identical = set(PLATFORMS) - {LINUX}

    async def scenario(d):
        await d.select(ProviderAddress.parse(ADDRESS))
        await d.press("u")
        await d.reach(VersionPickerScreen)
        await d.press("home", "enter")
        await d.reach(MirrorScreen)
        await d.settle()
        assert list_selected(d) == identical

        # Entering the URL again starts a new selection.
        await d.press("i", "enter")
        await d.settle()
        assert list_selected(d) == identical

    open_review(mirror, scenario, source=("direct", mirror.source))
