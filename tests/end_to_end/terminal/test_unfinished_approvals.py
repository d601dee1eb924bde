"""After a partly failed approval, the review offers the step that writes the other lock files."""

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.support.mirrors.company import OCI, OLD
from end_to_end.support.mirrors.compared_mirror import LISTED
from end_to_end.support.repositories.fix_project import MIRROR_URL
from end_to_end.support.tui.company_review import open_review
from end_to_end.support.tui.hint_following import approve, confirm, deny_version, follow, open_repository, read_approved
from end_to_end.support.tui.live_review import POLICY, follow_disk
from end_to_end.support.tui.writers import APPROVALS, ROOTS, return_to_review

from lockwarden.tui.mirrors.subject import find_unlocked_builds

STEP = "lock the approved build"
SOURCES = ("direct", MIRROR_URL)


@pytest.mark.each_once
@pytest.mark.parametrize("room", [1, 2], ids=["no lock file", "one lock file"])
@pytest.mark.parametrize(
    ("copy", "flags"),
    [
        ("linux replaced", {}),
        ("darwin replaced", {}),
        ("all replaced", {}),
        ("all replaced", {"platform": ("linux_amd64", "darwin_arm64")}),
        ("all replaced", {"source": (MIRROR_URL,), "with_origin": True}),
    ],
)
def test_second_approval_writes_every_remaining_root_and_platform(project, disk, copy, flags, room):
    repository = open_repository(project, "old", mirrored=[copy])
    repository.add_root("storage")
    project.commit()

    async def scenario(d):
        await d.press("C")
        disk.room = room
        await approve(d, "A")
        disk.room = None
        records = disk.read()[APPROVALS]
        await return_to_review(d)

        await follow(d, STEP)
        await d.settle()
        await d.press("a")
        await confirm(d)
        assert disk.read()[APPROVALS] == records
        assert STEP not in d.detail
        assert not list(d.app.write_queue.describe_unfinished())

    repository.open(scenario, **{"source": SOURCES, **flags})
    approved = [hash_ for hash_ in read_approved(project) if hash_.startswith("h1:")]
    assert approved
    for root in (*ROOTS, "storage"):
        assert [hash_ for hash_ in approved if hash_ not in project.read_lock(root)] == []


@pytest.mark.parametrize(("kind", "lacks_hash"), [(LISTED, False), (OCI, True)])
def test_only_an_oci_mirrors_build_also_needs_its_zh(compared_mirror, kind, lacks_hash):
    mirror = compared_mirror
    mirror.kind = kind
    mirror.patch(LINUX)
    mirror.serve()
    mirror.approve(LINUX)
    mirror.lock(mirror.packages[OLD][LINUX].h1)
    mirror.project.commit()

    async def scenario(d):
        assert bool(find_unlocked_builds(d.view.review, d.view.provider)) == lacks_hash

    open_review(mirror, scenario, source=("direct", mirror.source))


def test_first_approval_reaches_a_root_with_the_same_mismatch_in_another_row(project):
    repository = open_repository(project, "old", mirrored=["linux replaced"])
    project.write({f"{ROOTS[0]}/{LOCK_FILE}": project.render("old", platforms=[LINUX])})

    async def scenario(d):
        assert len(d.view.row.paths) == 1
        await d.press("C")
        await approve(d)

    repository.open(scenario, source=SOURCES)
    (approved,) = (hash_ for hash_ in read_approved(project) if hash_.startswith("h1:"))
    assert [root for root in ROOTS if approved not in project.read_lock(root)] == []


def test_mismatch_without_an_approval_keeps_the_key(project, disk):
    repository = open_repository(project, "old", mirrored=["linux replaced"])

    async def fail(d):
        await d.press("C")
        disk.room = 1
        await approve(d)

    async def look(d):
        assert STEP not in d.detail
        await follow(d, "review and approve")

    repository.open(fail, source=SOURCES)
    repository.world = project.publish("old", mirrored=["all replaced"])
    repository.open(look, source=SOURCES)


def test_denied_version_has_no_such_step(project, disk):
    async def scenario(d):
        await d.press("C")
        disk.room = 1
        await approve(d)
        await return_to_review(d)
        assert STEP in d.detail
        project.write({POLICY: deny_version("1.0.0")})
        await follow_disk(d)
        assert "denied" in d.detail
        assert STEP not in d.detail

    open_repository(project, "old", mirrored=["linux replaced"]).open(scenario, source=SOURCES, size=(160, 60))
