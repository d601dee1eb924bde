"""The approval dialog compares a mirror's packages with the archives of the user's pipeline."""

from io import BytesIO
from zipfile import ZipFile

import pytest
from builders.versioned_releases import DARWIN, LINUX, WINDOWS
from end_to_end.support.mirrors.company import OLD, zip_again
from end_to_end.support.tui.company_review import open_review
from end_to_end.support.tui.hint_following import confirm
from fakes.git_commands import name_the_user_ada

from lockwarden.tui.mirrors.preview import MirrorPreviewScreen
from lockwarden.tui.mirrors.reason import MirrorReasonScreen

PATCHED = (LINUX, DARWIN, WINDOWS)


@pytest.fixture
def mirror(compared_mirror):
    for platform in PATCHED:
        compared_mirror.patch(platform)
    compared_mirror.serve()
    compared_mirror.lock(platforms=PATCHED)
    compared_mirror.project.commit()
    name_the_user_ada(compared_mirror.project.directory)
    return compared_mirror


def write_build(directory, platform, archive):
    """Zip the same files again, so that only the `h1` is equal."""
    path = directory / f"terraform-provider-widget_{OLD}_{platform}.zip"
    with ZipFile(BytesIO(archive)) as source, ZipFile(path, "w") as copy:
        for name in source.namelist():
            copy.writestr(name, source.read(name))
    assert path.read_bytes() != archive


def test_only_the_same_executable_is_approved(mirror, tmp_path_factory):
    dist, served = tmp_path_factory.mktemp("dist"), mirror.packages[OLD]
    write_build(dist, LINUX, served[LINUX].archive)
    write_build(dist, DARWIN, mirror.releases[OLD].packages[DARWIN].archive)

    async def scenario(d):
        await d.press("C")
        await d.fill(mirror.source)
        await d.press("enter")
        await d.settle()
        await d.press("A", "a")
        await d.fill("our patch")
        await d.press("tab", "tab")
        for text, shown in ((f"{dist}/typo", "no such file"), (f"{dist}/*darwin*", "nothing to approve")):
            await d.fill(text)
            await d.settle()
            await d.press("enter")
            await d.settle()
            assert d.shows(MirrorReasonScreen)
            assert shown in d.prose

        # An enter that comes before the result must not skip it.
        await d.fill(str(dist))
        d.hit("enter")
        await d.settle()
        await d.until_shown("1 different from your build, so left out", "1 not compared, so left out", "1 same as")
        await d.press("enter")
        await d.reach(MirrorPreviewScreen)
        assert "Leave out 2 packages" in d.prose

        # Going back keeps the field, and compares again.
        await d.press("escape", "a")
        await d.until_shown("Approve 1 package", "1 same as")
        await d.press("enter")
        await d.reach(MirrorPreviewScreen)
        await confirm(d)

    open_review(mirror, scenario)
    approvals = (mirror.project.directory / ".lockwarden/approvals.hcl").read_text()
    assert [platform for platform in PATCHED if served[platform].h1 in approvals] == [LINUX]


def test_long_lists_do_not_hide_a_different_package_that_stays_selected(compared_mirror, tmp_path_factory):
    mirror, dist = compared_mirror, tmp_path_factory.mktemp("dist")
    published = mirror.releases[OLD].packages
    mirror.patch(*published)
    write_build(dist, LINUX, mirror.packages[OLD][LINUX].archive)
    write_build(dist, WINDOWS, mirror.packages[OLD][WINDOWS].archive)
    # The mirror has lost the patch for Windows.
    mirror.packages[OLD][WINDOWS] = zip_again(published[WINDOWS])
    mirror.serve()
    mirror.lock(platforms=published)
    mirror.project.commit()
    name_the_user_ada(mirror.project.directory)

    async def scenario(d):
        await d.press("C")
        await d.fill(mirror.source)
        await d.press("enter")
        await d.settle()
        await d.press("A", "a", "tab", "tab")
        await d.fill(str(dist))
        await d.settle()
        marks = ("1 different from your build, but", "12 not compared", "1 same as", "1 has another executable")
        positions = [d.text.find(mark) for mark in marks]
        assert -1 not in positions
        assert positions == sorted(positions)

    open_review(mirror, scenario)
