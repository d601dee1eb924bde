"""Approving one locked build approves that build, by every route. `C` searches a mirror for an unexplained hash."""

import asyncio
import re

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, list_hashes, render_entry, render_header
from end_to_end.support.mirrors.company import NEW, OCI, OLD, PACKED, POLICY, UNPACKED, build_package
from end_to_end.support.mirrors.compared_mirror import LISTED, NAME, PLATFORMS
from end_to_end.support.tui.company_review import give_reason, open_review, read_records
from end_to_end.support.tui.hint_following import approve, confirm
from fakes.git_commands import name_the_user_ada

from lockwarden.core.review.mirrors.comparison import MirrorStatus
from lockwarden.core.values import ProblemCode
from lockwarden.demo.world import Response
from lockwarden.tui.screens.file_diff import FileDiffScreen

PLANTED = build_package(NAME, OLD, LINUX, "planted").h1
ROOTS = ("dev", "prod", "next")
RARE = "freebsd_arm"
ABSENT, INCOMPLETE = f"no package of {NAME} {OLD} on this mirror has", "is incomplete"


def create_roots(mirror, *added):
    """`dev` and `prod` lock the old release, and `next` the new one. A change adds hashes to `dev`."""
    project = mirror.project
    mirror.serve()
    for root in ROOTS:
        mirror.lock(platforms=(LINUX,), root=root)
    release = mirror.releases[NEW]
    project.write({f"next/{LOCK_FILE}": render_header("tofu") + render_entry(release, list_hashes(release, [LINUX]))})
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    project.commit()
    name_the_user_ada(project.directory)
    mirror.lock(*added, platforms=(LINUX,), root="dev")


def read_hashes(mirror):
    return {root: set(re.findall(r'"((?:h1|zh):[^"]+)"', mirror.project.read_lock(root))) for root in ROOTS}


def list_selected(d):
    return {str(platform) for package in d.screen.compared.selection for platform in package.platforms}


def list_previewed_codes(d):
    """Return the problems that the titles of the preview's diffs name."""
    assert d.screen.preview.diffs
    return {concern.code for diff in d.screen.preview.diffs for concern in diff.entry.summary.concerns}


async def press(d, *keys):
    for key in keys:
        await d.press(key)
        await d.settle()


async def search(d, location):
    await d.press("C")
    await d.fill(location)
    await press(d, "enter")


async def add_source(d, location):
    await d.press("s", "i")
    await d.fill(location)
    await press(d, "enter", "r")


@pytest.mark.each_once
@pytest.mark.parametrize("kind", [LISTED, PACKED, OCI])
@pytest.mark.parametrize("route", ["search", "option", "sources screen", "configured", "configured beside direct"])
def test_every_route_writes_the_same_hashes_and_approvals(narrow_mirror, kind, route):
    mirror, flags = narrow_mirror, {}
    mirror.kind = kind
    mirror.patch(LINUX)
    build = mirror.packages[OLD][LINUX]
    create_roots(mirror, build.h1)
    before = read_hashes(mirror)
    if route == "option":
        flags = {"source": (mirror.source,), "with_origin": True}
    elif route == "configured":
        mirror.configure(mirror.method)
    elif route == "configured beside direct":
        mirror.configure(mirror.method, "direct {}")

    async def scenario(d):
        if route == "search":
            await search(d, mirror.source)
        else:
            if route == "sources screen":
                await add_source(d, mirror.source)
            elif route == "configured":
                await press(d, "O")
            await press(d, "C")
        assert list_selected(d) == {LINUX}
        await give_reason(d)
        await d.reach(FileDiffScreen)
        assert ProblemCode.UNCHECKED not in list_previewed_codes(d)
        await confirm(d)

    open_review(mirror, scenario, *ROOTS, **flags)
    # `init` checks an OCI mirror's package by its `zh`.
    needed = set(build.hashes) if kind == OCI else {build.h1}
    assert read_hashes(mirror) == {**before, "dev": before["dev"] | needed, "prod": before["prod"] | needed}
    (record,) = read_records(mirror)
    assert (str(record.version), str(record.platform), record.verdict.text) == (OLD, LINUX, "different")
    assert set(map(str, record.hashes)) == set(build.hashes)
    # A directory outside the repository is not saved, because CI would not have it.
    assert (mirror.project.directory / POLICY).exists() is not mirror.is_directory


@pytest.mark.parametrize("platforms", [(), ("auto", DARWIN)], ids=["automatic", "chosen"])
def test_search_selects_only_the_locked_build(narrow_mirror, platforms):
    mirror = narrow_mirror
    mirror.patch(RARE, "solaris_amd64")
    build = mirror.packages[OLD][RARE]
    create_roots(mirror, build.h1, PLANTED)

    async def scenario(d):
        await search(d, mirror.source)
        assert list_selected(d) == {RARE}
        assert f"{ABSENT} the other unexplained hash" in d.prose
        await approve(d)
        assert d.app.files.exit_code == 1

    open_review(mirror, scenario, *ROOTS, platform=platforms)
    assert [set(map(str, record.hashes)) for record in read_records(mirror)] == [set(build.hashes)]


def test_search_does_not_select_a_swapped_package_of_a_locked_platform(narrow_mirror):
    mirror = narrow_mirror
    mirror.patch(LINUX, DARWIN)
    create_roots(mirror)
    mirror.lock(mirror.packages[OLD][LINUX].h1, platforms=(LINUX, DARWIN), root="dev")

    async def scenario(d):
        await search(d, mirror.source)
        assert list_selected(d) == {LINUX}
        assert [str(package.platforms[0]) for package in d.screen.compared.unselected] == [DARWIN]
        assert ABSENT not in d.prose

    open_review(mirror, scenario, *ROOTS)


def test_search_downloads_one_release(compared_mirror):
    mirror = compared_mirror
    create_roots(mirror, PLANTED)

    async def scenario(d):
        mirror.downloading_hosts.clear()
        await search(d, mirror.source)
        assert mirror.downloads == (0, len(PLATFORMS))
        mirror.downloading_hosts.clear()
        await press(d, "enter")
        assert mirror.downloads == (0, 2 * len(PLATFORMS))

    open_review(mirror, scenario, *ROOTS)


@pytest.mark.parametrize("kind", [LISTED, PACKED, UNPACKED, OCI])
def test_planted_hash_selects_nothing_until_the_user_asks_for_the_whole_mirror(narrow_mirror, kind):
    mirror = narrow_mirror
    mirror.kind = kind
    mirror.patch(LINUX)
    create_roots(mirror, PLANTED)

    async def scenario(d):
        await search(d, mirror.source)
        assert ABSENT in d.prose
        assert "press enter to review the whole mirror" in d.prose
        assert not d.screen.compared.packages
        await press(d, "enter")
        assert (d.screen.compared.subject, len(d.screen.compared.packages)) == (None, 2 * len(mirror.platforms))
        assert ABSENT in d.prose

    open_review(mirror, scenario, *ROOTS)


def test_build_that_was_uploaded_after_the_search_is_not_called_absent(narrow_mirror):
    mirror = narrow_mirror
    create_roots(mirror, build_package(NAME, OLD, LINUX, "patched").h1)

    async def scenario(d):
        await search(d, mirror.source)
        assert ABSENT in d.prose
        mirror.patch(LINUX)
        mirror.serve()
        await press(d, "enter")
        assert len(d.screen.compared.unselected) > 0
        assert ABSENT not in d.prose

    open_review(mirror, scenario, *ROOTS)


def test_archive_that_was_overwritten_after_the_search_is_not_called_identical(narrow_mirror):
    mirror = narrow_mirror
    build = build_package(NAME, OLD, LINUX, "patched")
    create_roots(mirror, build.h1)

    async def scenario(d):
        await search(d, mirror.source)
        assert ABSENT in d.prose
        mirror.overwritten = {mirror.packages[OLD][LINUX].archive: build.archive}
        await press(d, "enter")
        identical = [package for package in d.screen.compared.packages if package.status is MirrorStatus.IDENTICAL]
        assert len(identical) == 2 * len(mirror.platforms) - 1

    open_review(mirror, scenario, *ROOTS)


def test_another_mirror_is_searched_too(narrow_mirror, tmp_path):
    mirror = narrow_mirror
    mirror.patch(LINUX)
    create_roots(mirror, mirror.packages[OLD][LINUX].h1)
    (tmp_path / "empty").mkdir()

    async def scenario(d):
        await search(d, str(tmp_path / "empty"))
        assert f"this mirror does not have {NAME} {OLD}" in d.prose
        assert "follow the finding's hint" not in d.prose
        await d.fill(mirror.source)
        await press(d, "enter")
        assert list_selected(d) == {LINUX}
        await press(d, "i", "enter")
        assert d.screen.compared.subject is None

    open_review(mirror, scenario, *ROOTS)


@pytest.mark.pairwise
@pytest.mark.parametrize("kind", [LISTED, OCI])
@pytest.mark.parametrize("fault", ["login", "package"])
@pytest.mark.parametrize("recovers", [True, False])
def test_failed_request_leaves_the_search_incomplete(narrow_mirror, kind, fault, recovers):
    mirror = narrow_mirror
    mirror.kind = kind
    mirror.patch(LINUX)
    build = mirror.packages[OLD][LINUX]
    create_roots(mirror, build.h1)
    if fault == "login":
        mirror.failure = Response.from_status(401)
    else:
        mirror.absent = build.archive

    async def scenario(d):
        await search(d, mirror.source)
        assert INCOMPLETE in d.prose
        assert ABSENT not in d.prose
        assert not d.screen.compared.packages
        if recovers:
            mirror.failure = mirror.absent = None
            await press(d, "enter")
            assert list_selected(d) == {LINUX}
            return
        await press(d, "enter")
        assert INCOMPLETE in d.prose
        await press(d, "enter")
        assert d.screen.compared.is_complete

    open_review(mirror, scenario, *ROOTS)


def test_preview_does_not_call_a_build_for_an_extra_platform_unchecked(narrow_mirror):
    mirror = narrow_mirror
    mirror.kind = OCI  # The approval adds the build's `zh`, so the preview has a diff.
    mirror.patch("linux_riscv64")
    build = mirror.packages[OLD]["linux_riscv64"]
    create_roots(mirror, build.h1)
    before = read_hashes(mirror)

    async def scenario(d):
        await search(d, mirror.source)
        await give_reason(d)
        await d.reach(FileDiffScreen)
        assert ProblemCode.UNCHECKED not in list_previewed_codes(d)
        await confirm(d)

    open_review(mirror, scenario, *ROOTS)
    assert read_hashes(mirror) == {**before, "dev": before["dev"] | {build.zh}}
    assert len(read_records(mirror)) == 1


@pytest.mark.parametrize("kind", [LISTED, UNPACKED])
def test_identical_packages_can_be_locked_once_the_build_is_approved(narrow_mirror, kind):
    mirror = narrow_mirror
    mirror.kind = kind
    mirror.patch(LINUX)
    create_roots(mirror)
    packages = mirror.packages[OLD]
    entry = render_entry(mirror.releases[OLD], [packages[LINUX].h1])
    mirror.project.write({f"{root}/{LOCK_FILE}": render_header("tofu") + entry for root in ("dev", "prod")})
    mirror.project.commit()
    others = len(mirror.platforms) - 1

    async def scenario(d):
        await search(d, mirror.source)
        assert f"{others} are identical, and can be locked once the build is approved" in d.prose
        assert sum(package.status is MirrorStatus.WAITING for package in d.screen.compared.left_out) == others
        d.app.message_seconds = 0.01  # This message must outlast the timer.
        await approve(d)
        await asyncio.sleep(0.1)
        assert f"{others} identical packages can be locked" in d.message
        assert packages[DARWIN].h1 not in read_hashes(mirror)["dev"]

        await search(d, mirror.source)
        await press(d, "a")
        await confirm(d)
        assert "identical" not in d.message

    open_review(mirror, scenario, *ROOTS)
    assert packages[DARWIN].h1 in read_hashes(mirror)["dev"] & read_hashes(mirror)["prod"]


def test_lock_file_that_changes_during_the_preview_is_not_overwritten(narrow_mirror):
    mirror = narrow_mirror
    mirror.kind = OCI
    mirror.patch(LINUX)
    create_roots(mirror, mirror.packages[OLD][LINUX].h1)
    before = read_hashes(mirror)
    edited = mirror.project.read_lock("prod") + "# Edited in another window.\n"

    async def scenario(d):
        await search(d, mirror.source)
        await give_reason(d)
        await d.reach(FileDiffScreen)
        mirror.project.write({f"prod/{LOCK_FILE}": edited})
        await press(d, "y")
        assert f"prod/{LOCK_FILE} has changed" in d.prose

    open_review(mirror, scenario, *ROOTS)
    assert mirror.project.read_lock("prod") == edited
    assert read_hashes(mirror) == before
