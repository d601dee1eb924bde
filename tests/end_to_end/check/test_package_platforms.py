"""A package belongs to its platform, and a root's result to that root."""

import json
from contextlib import suppress
from subprocess import CalledProcessError

import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    WINDOWS,
    list_hashes,
    make_key,
    make_release,
    render_entry,
    render_header,
)
from end_to_end.support.mirrors.company import NEW, OLD, find_codes
from end_to_end.support.mirrors.compared_mirror import ADDRESS, PLATFORMS, UNLISTED, Downloads
from end_to_end.support.repositories.fix_project import MIRROR_URL, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

INTEL = "darwin_amd64"
NAMED = ("--source=direct", f"--source={MIRROR_URL}")


@pytest.fixture
def mirror(compared_mirror):
    compared_mirror.kind = UNLISTED
    return compared_mirror


def test_platform_of_another_root_fails_only_that_root(mirror):
    mirror.patch(WINDOWS)
    mirror.serve()
    mirror.lock(root="dev")
    mirror.lock(root="windows", platforms=(LINUX, WINDOWS))
    report = json.loads(mirror.run("check", "-r", "--format=sarif", *NAMED, expected=1).out)
    mismatches = [result for result in report["runs"][0]["results"] if result["ruleId"] == "other-bytes"]
    levels = [
        (item["locations"][0]["physicalLocation"]["artifactLocation"]["uri"], item["level"]) for item in mismatches
    ]
    assert sorted(levels) == [
        (LOCK_FILE, "warning"),
        (f"dev/{LOCK_FILE}", "warning"),
        (f"windows/{LOCK_FILE}", "error"),
    ]
    assert mirror.run("check", "-r", *NAMED, expected=1).out.count("warning[other-bytes]") == 1


@pytest.mark.parametrize(("is_linux_archive", "code"), [(False, 0), (True, 1)])
def test_commands_agree_on_a_guessed_platform_and_never_copy_it(mirror, tmp_path, is_linux_archive, code):
    mirror.patch(DARWIN)
    if is_linux_archive:
        mirror.packages[OLD][DARWIN] = mirror.packages[OLD][LINUX]
    mirror.serve()
    mirror.lock(platforms=(LINUX, WINDOWS))
    output = tmp_path / "filled"
    for command in (["fix"], ["lock"], ["check"], ["fill-mirror", "-o", output]):
        assert "[other-bytes]" in mirror.run(*command, *NAMED, expected=code).out
        mirror.run(*command, *NAMED, "--platform=all", expected=1)
        mirror.lock(platforms=(LINUX, WINDOWS))
    copies = [path.read_bytes() for path in output.rglob(f"*{DARWIN}.zip")]
    assert mirror.packages[OLD][DARWIN].archive not in copies


@pytest.mark.parametrize(("swapped", "is_refused"), [(WINDOWS, True), ("solaris_amd64", False)])
def test_resolve_refuses_a_mismatch_on_a_platform_that_only_our_side_locks(mirror, swapped, is_refused):
    mirror.patch(swapped, version=NEW)
    mirror.serve()
    project, release = mirror.project, mirror.releases[NEW]
    project.commit()
    git(project.directory, "switch", "-c", "upgrade")
    project.lock_file.write_text(render_header("tofu") + render_entry(release, list_hashes(release, [LINUX])))
    git(project.directory, "commit", "-am", "Upgrade")
    git(project.directory, "switch", "-")
    mirror.lock(platforms=(LINUX, WINDOWS))
    git(project.directory, "commit", "-am", "Lock Windows")
    with suppress(CalledProcessError):
        git(project.directory, "merge", "upgrade")

    mirror.run("resolve", "--write", *NAMED, expected=int(is_refused))
    assert ("<<<<<<<" in project.lock_file.read_text()) is is_refused


def test_approved_build_for_an_unpublished_platform_ends_the_search(mirror, key_maker):
    published = [platform for platform in PLATFORMS if platform != DARWIN]
    release = make_release(key_maker, make_key(key_maker, "publisher"), ADDRESS, OLD, platforms=published)
    mirror.releases, mirror.packages = {OLD: release}, {OLD: dict(release.packages)}
    mirror.patch(DARWIN)
    mirror.serve()
    mirror.lock(*mirror.approve(DARWIN), platforms=[LINUX])
    mirror.run("check", *NAMED, expected=0)
    assert mirror.downloads == Downloads(origin=1, mirror=2)

    mirror.patch(DARWIN, label="swapped")
    mirror.serve()
    assert "other-bytes" in find_codes(mirror.run("check", "--format=json", *NAMED, expected=1))


@pytest.mark.parametrize(
    ("swapped", "shared", "is_created"),
    [((WINDOWS,), (LINUX,), True), ((WINDOWS, LINUX), (LINUX,), False), ((WINDOWS,), (LINUX, WINDOWS), False)],
)
def test_platform_of_another_root_does_not_stop_a_new_lock_file(mirror, swapped, shared, is_created):
    """A new lock file needs only the platforms that all the other roots share."""
    mirror.patch(*swapped)
    mirror.serve()
    mirror.lock(platforms=(LINUX, WINDOWS))
    mirror.lock(root="dev", platforms=shared)
    mirror.project.write({"new/main.tf": require_widget(OLD) + BACKEND})
    mirror.run("fix", "-r", "--client=opentofu", *NAMED, expected=1)
    assert (mirror.project.directory / "new" / LOCK_FILE).exists() is is_created


@pytest.mark.parametrize(("approved", "code"), [((LINUX, DARWIN), 0), ((LINUX,), 1)])
def test_full_search_of_another_root_does_not_stop_an_approved_upgrade(mirror, approved, code):
    mirror.patch(LINUX, version=NEW, label="previous")
    previous = mirror.approve(LINUX, version=NEW)
    mirror.patch(*PLATFORMS, version=NEW)
    mirror.serve()
    release = mirror.releases[NEW]
    hashes = [*list_hashes(release, [LINUX]), *previous, *mirror.approve(*approved, version=NEW)]
    upgraded = render_header("tofu") + render_entry(release, hashes)
    mirror.project.write({"ahead/main.tf": require_widget(), f"ahead/{LOCK_FILE}": upgraded})
    mirror.run("upgrade", "--all", "-r", *NAMED, expected=code)
    assert (NEW in mirror.project.read_lock(".")) is (code == 0)


@pytest.mark.parametrize("names_platform", [True, False])
@pytest.mark.parametrize(("swapped", "code"), [((), 0), ((DARWIN,), 1)])
def test_approved_patch_does_not_let_an_upgrade_pass_a_swap_on_a_guessed_platform(
    mirror, swapped, code, names_platform
):
    mirror.patch(LINUX, version=NEW, label="expired")
    mirror.approve(LINUX, version=NEW, age_days=400)
    mirror.patch(LINUX, "solaris_amd64", *swapped, version=NEW)
    mirror.serve()
    mirror.approve(LINUX, version=NEW, names_platform=names_platform)
    # This package is never downloaded, so its approval is no sign of a rebuild.
    mirror.approve("solaris_amd64", version=NEW, names_platform=names_platform)
    mirror.lock(platforms=(LINUX, WINDOWS))
    mirror.run("upgrade", "--all", f"--source={MIRROR_URL}", "--with-origin", expected=code)
    assert (NEW in mirror.project.read_lock(".")) is (code == 0)


@pytest.fixture
def stand_in(compared_mirror):
    """The mirror serves the Intel archive for Apple silicon too, and the root locks the Intel `h1`."""
    compared_mirror.packages[OLD][DARWIN] = compared_mirror.packages[OLD][INTEL]
    compared_mirror.serve()
    compared_mirror.lock(platforms=(LINUX, INTEL))
    return compared_mirror


@pytest.mark.parametrize(
    ("options", "copied"),
    [(NAMED, {INTEL, DARWIN}), ((*NAMED, f"--platform={DARWIN}"), {INTEL, DARWIN}), (("--source=direct",), {INTEL})],
)
def test_fill_copies_an_approved_stand_in(stand_in, tmp_path, options, copied):
    stand_in.approve(DARWIN)
    stand_in.run("fill-mirror", "-o", tmp_path / "filled", *options, expected=0)
    copies = {path.stem.partition(f"{OLD}_")[2]: path.read_bytes() for path in tmp_path.glob("filled/**/*darwin*.zip")}
    assert copies == dict.fromkeys(copied, stand_in.releases[OLD].packages[INTEL].archive)


def test_approved_stand_in_does_not_hide_a_swap_of_the_intel_package(stand_in):
    stand_in.approve(DARWIN)
    stand_in.run("check", *NAMED, expected=0)
    stand_in.patch(INTEL)
    stand_in.serve()
    assert "error[other-bytes]" in stand_in.run("check", *NAMED, expected=1).out


def test_publishers_hash_stays_confirmed_when_the_stand_ins_approval_expires(stand_in):
    stand_in.approve(DARWIN, age_days=400)
    codes = find_codes(stand_in.run("check", "--format=json", *NAMED, expected=1))
    assert "other-bytes" in codes
    assert "[unexplained]" not in stand_in.run("check", *NAMED, expected=1).out


def test_patch_that_the_mirror_no_longer_serves_is_no_rebuild(mirror):
    mirror.patch(LINUX, DARWIN, version=NEW)
    mirror.approve(LINUX, version=NEW)
    mirror.packages[NEW][LINUX] = mirror.releases[NEW].packages[LINUX]
    mirror.serve()
    mirror.lock(platforms=(LINUX, WINDOWS))
    mirror.run("upgrade", "--all", f"--source={MIRROR_URL}", "--with-origin", expected=1)
    assert NEW not in mirror.project.read_lock(".")
