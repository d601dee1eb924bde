"""What `lock` and the TUI add beside a doubtful hash, and what the report advises."""

import re
from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS, list_hashes, render_entry, render_header
from end_to_end.support.commands.write_gate import read_accepted_hashes
from end_to_end.support.mirrors.mirror_settings import MIRROR, TRUSTED_MIRROR
from end_to_end.support.registries.incidents import POLICY
from end_to_end.support.registries.outages import publish_without_windows_package
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    PLANTED_H1,
    PLANTED_ZH,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    require_widget,
)
from fakes.driver import Driver, drive

from lockwarden.core.values import Hash, ProviderAddress
from lockwarden.demo.releases import HashesShape
from lockwarden.tui.app import LockwardenApp

pytestmark = pytest.mark.for_coverage


def list_added(project: Project, command: str, *arguments: str, expected: int) -> set[str]:
    before = read_accepted_hashes(project)
    project.run(command, *arguments, expected=expected)
    return read_accepted_hashes(project) - before


@pytest.mark.parametrize(("published", "is_added"), [("old", True), ("old, other key", False)])
def test_platform_that_was_built_later_needs_the_same_signer(project: Project, published: str, is_added: bool) -> None:
    project.publish("old, darwin only")
    project.lock_file.write_text(project.render("old, darwin only", platforms=[DARWIN]))
    project.lockwarden.run("check", f"--platform={DARWIN}", folder=project.directory, expected=0)
    project.publish(published)
    packages = project.releases["old"].packages
    added = list_added(project, "lock", expected=int(not is_added))
    assert added == ({*packages[LINUX].hashes, packages[WINDOWS].zh} if is_added else set())


def test_only_locked_packages_and_other_entries_get_hashes_beside_a_bad_one(project: Project) -> None:
    gadget = project.releases["old gadget"]
    project.publish("darwin replaced", "old gadget")
    project.write({LOCK_FILE: project.render("old", platforms=[]) + render_entry(gadget, list_hashes(gadget, []))})
    added = list_added(project, "lock", "--accept-unmatched-mirror", expected=1)
    assert added == {project.releases["old"].packages[LINUX].h1, gadget.packages[LINUX].h1}
    assert "hashes-withheld" in list_codes(project.run("lock", expected=1).out)


@pytest.mark.parametrize("command", ["lock", "fix"])
def test_failed_download_does_not_let_a_replacement_in(project: Project, command: str) -> None:
    project.lock_file.write_text(drop_zh(project.render("old")))
    publish_without_windows_package(project, "linux replaced")
    project.lockwarden.run(command, f"--platform={LINUX}", folder=project.directory)
    assert read_accepted_hashes(project).isdisjoint(project.releases["linux replaced"].packages[LINUX].hashes)


def test_reported_h1_of_a_withheld_package_is_not_added(project: Project) -> None:
    release = replace(project.releases["old for tofu"], extra_hashes=HashesShape.PACKAGES)
    project.releases["false h1"] = replace(release, reported={WINDOWS: (PLANTED_H1, release.packages[WINDOWS].zh)})
    project.lock_file.write_text(project.render("false h1", platforms=[DARWIN]).replace("terraform init", "tofu init"))
    publish_without_windows_package(project, "false h1")
    assert list_added(project, "lock", expected=3) == {release.packages[LINUX].h1}


@pytest.mark.parametrize("witness", ["the entry", "the history", "an earlier run"])
def test_no_hint_removes_the_hash_of_a_replaced_package(project: Project, witness: str) -> None:
    if witness == "the history":
        project.commit()
    if witness == "an earlier run":
        project.check()
    if witness != "the entry":
        project.lock_file.write_text(project.render("old", *project.releases["linux replaced"].packages[LINUX].hashes))
    project.publish("linux replaced", "new")
    output = project.check(expected=1).out
    assert "may have been replaced" in output
    assert "remove th" not in output
    assert list_commands(output, "fix|lock") == []


def test_surplus_hash_is_still_removed_by_the_hint(project: Project) -> None:
    project.lock_file.write_text(project.render("old", PLANTED_ZH))
    project.commit()
    project.run(*list_commands(project.check(expected=1).out)[0])
    assert project.lock_file.read_text() == project.render("old")


def test_person_accepts_a_replaced_package_hash_by_hash(project: Project) -> None:
    old, new = (project.releases[name].packages[LINUX] for name in ("old", "linux replaced"))

    async def scenario(driver: Driver) -> None:
        await driver.until_shown("replaced")
        await driver.press("a", "A")
        assert not driver.review.changes
        for text in (*old.hashes, *new.hashes):
            await driver.select_hash(ProviderAddress.parse(ADDRESS), Hash(text))
            await driver.press("space")
        await driver.press("w", "y")
        await driver.until(lambda: project.lock_file.read_text() == project.render("linux replaced"))

    app = LockwardenApp(project.build_setup(project.publish("linux replaced")))
    app.reaction_seconds = 0
    drive(app, scenario)
    project.check()


@pytest.mark.parametrize(("published", "expected"), [("old", 0), ("linux replaced", 1)])
def test_emptied_entry_is_compared_with_the_committed_one(project: Project, published: str, expected: int) -> None:
    project.commit()
    project.lock_file.write_text(re.sub(r"  hashes = \[.*\]\n", "", project.render("old"), flags=re.DOTALL))
    project.publish(published)
    project.run("lock", expected=expected)
    assert ("zh:" in project.lock_file.read_text()) == (expected == 0)


@pytest.mark.parametrize("command", ["lock", "fix"])
def test_replacement_that_one_root_shows_is_added_to_no_other(project: Project, command: str) -> None:
    only_darwin = drop_zh(project.render("old", platforms=[DARWIN]))
    project.write({f"a/{LOCK_FILE}": only_darwin, "a/main.tf": require_widget()})
    project.publish("linux replaced")
    project.run(command, "a", ".", expected=1)
    assert not any(text in project.read_lock("a") for text in project.releases["linux replaced"].packages[LINUX].hashes)


def test_trusted_copy_of_the_original_does_not_let_the_replacement_in(project: Project) -> None:
    project.lock_file.write_text(drop_zh(project.render("old")))
    project.check()
    project.write({POLICY: TRUSTED_MIRROR})
    project.publish("linux replaced", mirrored=["old"])
    added = list_added(project, "lock", "--with-origin", expected=1)
    assert added.isdisjoint(project.releases["linux replaced"].packages[LINUX].hashes)


def test_user_can_vouch_for_a_trusted_mirror_that_lacks_a_locked_platform(project: Project) -> None:
    project.write({POLICY: TRUSTED_MIRROR, LOCK_FILE: drop_zh(project.render("new", platforms=[DARWIN]))})
    project.publish(mirrored=["linux only"])
    assert list_added(project, "lock", MIRROR, expected=1) == set()
    added = list_added(project, "lock", MIRROR, "--accept-unmatched-mirror", expected=1)
    assert added == {project.releases["new"].packages[LINUX].h1}


def test_emptied_entry_of_another_version_is_locked(project: Project) -> None:
    project.commit()
    emptied = re.sub(r"  hashes = \[.*\]\n", "", project.render("new"), flags=re.DOTALL)
    other = drop_zh(project.render("old", platforms=[DARWIN]))
    project.write({LOCK_FILE: emptied, f"a/{LOCK_FILE}": other, "a/main.tf": require_widget()})
    project.run("lock", "a", ".")
    assert project.lock_file.read_text() == project.render("new", platforms=[LINUX])
    assert project.read_lock("a") == project.render("old")


def test_hash_that_a_change_adds_is_not_taken_for_a_replaced_package(project: Project) -> None:
    project.lock_file.write_text(drop_zh(project.render("old")))
    project.commit()
    project.lock_file.write_text(drop_zh(project.render("old", PLANTED_H1)))
    assert "may have been replaced" not in project.check("--base=HEAD", expected=1).out


def test_new_root_follows_a_replacement_that_a_person_has_accepted(project: Project) -> None:
    project.commit()
    project.publish("linux replaced")
    project.write({LOCK_FILE: project.render("linux replaced")})
    project.commit()
    project.write({"a/main.tf": require_widget()})
    project.run("fix", "a", ".", "--platform=auto")
    assert project.releases["linux replaced"].packages[LINUX].h1 in project.read_lock("a")


def test_upgrade_warns_about_an_old_hash_that_could_not_be_checked(project: Project) -> None:
    project.lock_file.write_text(project.render("old", platforms=[LINUX, WINDOWS]))
    publish_without_windows_package(project, "old", "new")
    assert "could not be verified" in project.run("upgrade", "widget", "--platform=auto").out


def test_checksum_of_an_unknown_file_is_not_added_beside_a_bad_hash(project: Project) -> None:
    release = project.releases["old"]
    hashes = [PLANTED_ZH, *(text for package in release.packages.values() for text in package.hashes)]
    project.lock_file.write_text(render_header() + render_entry(release, hashes))
    assert "hashes-withheld" in list_codes(project.run("lock", expected=1).out)
    assert read_accepted_hashes(project) == set(hashes)
