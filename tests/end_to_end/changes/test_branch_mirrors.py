"""`check --branch` uses a committed mirror, but the packages that the branch brings confirm nothing."""

import pytest
from builders.versioned_releases import LINUX
from end_to_end.support.repositories.bot_branches import push_branch
from end_to_end.support.repositories.fix_project import PLANTED_H1, list_codes
from end_to_end.support.repositories.rule_changes import Team

LFS_POINTER = "version https://git-lfs.github.com/spec/v1\noid sha256:" + "0" * 64 + "\nsize 1\n"
VENDORED = "dev/terraform.d/plugins"


def lock_h1(team, release, *extra):
    team.lock("dev", release, *extra, platforms=[LINUX])
    lines = team.project.read_lock("dev").splitlines(keepends=True)
    team.project.write({"dev/.terraform.lock.hcl": "".join(line for line in lines if '"zh:' not in line)})


def start(project, mirror, *releases, files=None, **layout):
    team = Team.create(project)
    lock_h1(team, "old")
    for release in releases:
        project.copy_package(release, project.directory / mirror, **layout)
    team.merge(files)
    team.git("branch", "-M", "main")
    return team


def review(team, *options, expected):
    return team.run("check", "--branch", "origin/bot", "--platform", LINUX, *options, expected=expected)


@pytest.mark.parametrize("is_unpacked", [False, True])
@pytest.mark.parametrize("options", [(), ("--base", "origin/main")])
def test_only_the_targets_packages_confirm(project, is_unpacked, options):
    project.publish()
    team = start(project, "mirror", "old", "new", is_unpacked=is_unpacked)
    options = ("--source", "mirror", *options)

    def add_newest(team):
        project.copy_package("newest", project.directory / "mirror", is_unpacked=is_unpacked)

    push_branch(team, "bot", lambda team: (add_newest(team), lock_h1(team, "new")))
    review(team, *options, expected=0)

    push_branch(team, "bot", lambda team: (add_newest(team), lock_h1(team, "newest")))
    assert "source-added" in list_codes(review(team, *options, expected=3).out)

    push_branch(team, "bot", lambda team: (add_newest(team), lock_h1(team, "newest", PLANTED_H1)))
    assert "source-added" in list_codes(review(team, *options, expected=None).out)


def test_a_symlink_does_not_disguise_the_branchs_package(project):
    project.publish()
    team = start(project, "mirror", "old")

    def link_package(team):
        package = project.copy_package("new", project.directory / "mirror")
        package.rename(project.directory / "notes.txt")
        package.symlink_to("../../../../notes.txt")
        lock_h1(team, "new")

    push_branch(team, "bot", link_package)
    assert "source-added" in list_codes(review(team, "--source", "mirror", expected=3).out)


def test_a_branch_may_vendor_a_package_that_its_publisher_has_signed(project):
    project.publish("old", "new")
    team = start(project, VENDORED, "old")
    push_branch(
        team, "bot", lambda team: (project.copy_package("new", project.directory / VENDORED), lock_h1(team, "new"))
    )

    assert "source-edited" in list_codes(review(team, expected=0).out)


def test_the_policys_mirror_is_read(project):
    project.publish("old", "new")
    policy = 'sources {\n  providers = ["registry.terraform.io/acme/*"]\n  mirrors = ["./mirror"]\n}\n'
    team = start(project, "mirror", "old", "new", files={".lockwarden.hcl": policy})
    push_branch(team, "bot", lambda team: lock_h1(team, "new"))

    (file,) = review(team, "--format", "json", expected=0).report["lock_files"]

    rows = (row for row in file["providers"][0]["hashes"] if row["hash"].startswith("h1:"))
    assert "mirror" in {observation["source"] for row in rows for observation in row["observations"]}


def test_a_mirror_in_git_lfs_is_skipped(project):
    project.publish("old", "new")
    package = f"{VENDORED}/registry.terraform.io/acme/widget/terraform-provider-widget_1.1.0_{LINUX}.zip"
    team = start(project, VENDORED, files={package: LFS_POINTER})
    push_branch(team, "bot", lambda team: lock_h1(team, "new"))

    review(team, expected=0)
