"""`fix` writes an entry only if it is no worse than the old one, and every refusal has a way forward."""

import re
import shlex
import signal
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    PLATFORMS,
    WINDOWS,
    render_configuration,
    render_header,
)
from end_to_end.support.mirrors.mirror_settings import MIRROR, TRUSTED_MIRROR
from end_to_end.support.registries.incidents import POLICY, deny_versions, pin_publisher
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    PLANTED_H1,
    UPGRADE,
    Project,
    drop_zh,
    list_codes,
    render_rule,
    require_widget,
)
from servers.https import make_world_handler

from lockwarden.core.commands.fix import saving
from lockwarden.core.values.errors import SaveError
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

AUTO = "--platform=auto"


def test_platform_that_a_mirror_lacks_is_kept_until_the_user_decides(project: Project) -> None:
    project.publish("old", "new", mirrored=["old", "linux only"])
    output = project.assert_unchanged(*UPGRADE, MIRROR)
    with_origin, drop = map(shlex.split, re.findall(r"add `(--[^`]+)`", output.partition("[fix-refused]")[2])[:2])
    project.assert_fixed(project.render("new"), *UPGRADE, MIRROR, *with_origin)
    project.lock_file.write_text(project.render("old"))
    project.assert_fixed(drop_zh(project.render("new", platforms=[LINUX])), *UPGRADE, MIRROR, *drop)


def test_platform_that_only_a_zh_locked_still_works_behind_a_mirror(project: Project) -> None:
    project.lock_file.write_text(project.render("old", platforms=[LINUX]))
    project.publish("old", mirrored=["old", "linux only"])
    assert "fix-refused" in list_codes(project.assert_unchanged(*UPGRADE, MIRROR, AUTO))
    project.publish("old", mirrored=["old", "new"])
    project.assert_fixed(drop_zh(project.render("new", platforms=PLATFORMS)), *UPGRADE, MIRROR, AUTO)


def test_package_that_the_registry_lists_but_does_not_serve_is_not_dropped(project: Project) -> None:
    release = project.releases["new"]
    failure = {release.package_path(DARWIN): Response.from_status(404)}
    project.server.serve(make_world_handler(project.publish("old", "new").with_responses(release.host, failure)))
    assert "fix-incomplete" in list_codes(project.assert_unchanged(*UPGRADE, expected=3))


def test_discontinued_platform_that_the_policy_requires_is_refused(project: Project) -> None:
    project.lock_file.write_text(project.render("old", platforms=PLATFORMS))
    project.publish("old", "linux only")
    project.write({".lockwarden.hcl": render_rule("require", f'platforms = ["{DARWIN}"]')})
    assert "fix-refused" in list_codes(project.assert_unchanged(*UPGRADE, AUTO))


def test_passing_entry_is_not_replaced_by_one_that_the_policy_forbids(project: Project) -> None:
    project.publish("old", mirrored=["old", "new"])
    project.write({".lockwarden.hcl": render_rule("require", 'schemes = ["zh"]')})
    assert "fix-refused" in list_codes(project.assert_unchanged(*UPGRADE, MIRROR))


def test_old_policy_gap_does_not_block_other_repairs(project: Project) -> None:
    project.write({".lockwarden.hcl": render_rule("require", 'platforms = ["plan9_arm"]')})
    project.run("fix", *UPGRADE, AUTO, expected=1)
    assert project.lock_file.read_text() == project.render("new")


@pytest.mark.parametrize("arguments", [(), UPGRADE])
def test_swapped_mirror_package_is_refused(project: Project, arguments: tuple[str, ...]) -> None:
    project.lock_file.write_text(project.render("old", platforms=[DARWIN]))
    project.publish("old", mirrored=["linux replaced", "new"])
    assert "fix-refused" in list_codes(project.assert_unchanged(*arguments, MIRROR))


def test_denied_version_that_a_mirror_swapped_is_left_only_with_the_origin(project: Project) -> None:
    project.write({POLICY: deny_versions("1.0.0")})
    project.publish("old", "new", mirrored=["linux replaced", "new, rebuilt"])
    project.assert_unchanged(MIRROR)
    project.assert_unchanged(MIRROR, "--with-origin")
    project.publish("old", "new", mirrored=["linux replaced", "new"])
    project.assert_fixed(project.render("new"), MIRROR, "--with-origin")


def test_swapped_package_of_an_unlocked_platform_is_found_whatever_is_cached(project: Project) -> None:
    options = (MIRROR, "--with-origin", AUTO)
    project.publish("old", "new", mirrored=["old", "new, darwin replaced"], mirror_lists_hashes=False)
    project.lock_file.write_text(project.render("old", platforms=[LINUX, WINDOWS]))
    assert "fix-refused" in list_codes(project.assert_unchanged(*UPGRADE, *options))
    project.lock_file.write_text(project.render("new", platforms=[LINUX, WINDOWS]))
    for cache in ((), ("--no-cache",)):
        assert "warning[other-bytes]" in project.check(*options, *cache, expected=0).out


def test_withdrawn_version_behind_a_mirror_needs_named_platforms(project: Project) -> None:
    project.lock_file.write_text(drop_zh(project.render("old")))
    project.publish("old", mirrored=["linux only"])
    assert "fix-refused" in list_codes(project.assert_unchanged(*UPGRADE, MIRROR, AUTO))
    project.assert_fixed(drop_zh(project.render("new", platforms=[LINUX])), *UPGRADE, MIRROR)


@pytest.mark.parametrize(("name", "is_cached"), [("new, other key", True), ("new", True), ("new, other key", False)])
def test_withdrawn_version_vouches_for_no_signer(project: Project, name: str, is_cached: bool) -> None:
    if is_cached:
        project.check()
    project.publish(name)
    assert "fix-refused" in list_codes(project.assert_unchanged(*UPGRADE))


def test_version_and_its_successor_need_only_one_signer_in_common(project: Project) -> None:
    new, other = project.releases["new"], project.releases["new, other key"]
    project.releases["new"] = replace(
        new, signature=new.signature + other.signature, offered=new.offered + other.offered
    )
    project.publish("old", "new")
    project.assert_fixed(project.render("new"), *UPGRADE)


def test_not_found_at_a_trusted_mirror_removes_no_hash(project: Project) -> None:
    own_build = project.releases["linux replaced"].packages[LINUX].h1
    project.lock_file.write_text(project.render("old", own_build))
    project.write({".lockwarden.hcl": TRUSTED_MIRROR})
    project.publish("old", "new")
    assert "fix-refused" in list_codes(project.assert_unchanged(AUTO))
    project.publish("old", mirrored=["old"])
    project.assert_fixed(project.render("old"), AUTO)


def test_untrusted_source_without_the_release_does_not_block_a_removal(project: Project) -> None:
    project.lock_file.write_text(project.render("old", PLANTED_H1))
    project.assert_fixed(project.render("old"), MIRROR, "--with-origin")


def test_hash_stays_while_an_expired_approval_names_it(project: Project) -> None:
    start, expiry = (f"{datetime.now(UTC) - timedelta(days=days):%Y-%m-%d}" for days in (9, 3))
    approval = (
        f'approval "{ADDRESS}" {{\nversion = "1.0.0"\nhashes = ["{PLANTED_H1}"]\nverdict = "unexplained"\nby = "Ada"\n'
        f'at = "{start}T00:00:00Z"\nreason = "Patched"\nuntil = "{expiry}"\n}}\n'
    )
    project.write({".lockwarden/approvals.hcl": approval, LOCK_FILE: project.render("old", PLANTED_H1)})
    assert expiry in project.assert_unchanged()

    # A record that found the publisher's files does not describe an own build.
    project.write({".lockwarden/approvals.hcl": approval.replace("unexplained", "repackaged")})
    assert expiry in project.assert_fixed(project.render("old"))


def test_platforms_that_init_dropped_are_restored(project: Project) -> None:
    project.commit()
    upgraded = project.render("new", platforms=[LINUX])
    project.lock_file.write_text(upgraded)
    project.assert_unchanged(f"--drop-platform={DARWIN}", expected=0)
    project.assert_fixed(project.render("new"))
    project.lock_file.write_text(project.render("linux only", platforms=[LINUX]))
    project.publish("old", "linux only")
    project.assert_unchanged("--no-cache", expected=0)


def test_platforms_of_a_withdrawn_version_come_from_the_other_providers(project: Project) -> None:
    def render(name: str, platforms) -> str:
        gadget = project.render("old gadget", platforms=[LINUX, WINDOWS])
        return gadget + project.render(name, platforms=platforms).removeprefix(render_header())

    project.publish("new", "old gadget")
    pin_publisher(project)
    project.write({"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})})
    project.lock_file.write_text(render("old", [LINUX, WINDOWS]))
    project.assert_fixed(render("new", [LINUX, WINDOWS]), *UPGRADE, AUTO)
    project.lock_file.write_text(render("old", [LINUX, WINDOWS]))
    project.commit()
    project.lock_file.write_text(render("new", [LINUX]))
    project.assert_fixed(render("new", [LINUX, WINDOWS]))


def test_withdrawn_version_follows_a_provider_that_is_repaired_in_the_same_run(project: Project) -> None:
    widget = project.render("old", platforms=[LINUX]).removeprefix(render_header())
    gadget = project.render("old gadget", platforms=PLATFORMS)
    project.publish("new", "old gadget", "new gadget")
    pin_publisher(project)
    project.write({"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""}), LOCK_FILE: gadget + widget})
    project.commit()
    project.lock_file.write_text(gadget.replace('"1.0.0"', '"1.1.0"') + widget)
    new_widget = project.render("new", platforms=PLATFORMS).removeprefix(render_header())
    project.assert_fixed(project.render("new gadget", platforms=PLATFORMS) + new_widget, *UPGRADE)


def test_move_to_opentofu_keeps_the_version(project: Project) -> None:
    project.publish("old", "old for tofu", "new for tofu")
    project.assert_fixed(project.render("old for tofu").replace("terraform init", "tofu init"), "--client=opentofu")


@pytest.mark.parametrize("is_passing", [True, False])
def test_upgrade_leaves_passing_roots_without_the_provider_alone(project: Project, is_passing: bool) -> None:
    project.publish("old", "new", "old gadget", "new gadget")
    gadget = project.render("old gadget", platforms=[DARWIN])
    configuration = render_configuration({"acme/gadget": ">= 1.0" if is_passing else "1.1.0"})
    project.write({"a/main.tf": configuration, f"a/{LOCK_FILE}": gadget})
    project.write({"unlocked/main.tf": configuration + 'provider "gadget" {}\n'})
    project.run("fix", "-r", *UPGRADE)
    assert (project.read_lock("a") == gadget) is is_passing
    assert not (project.directory / "unlocked" / LOCK_FILE).exists()


def test_shared_lock_file_follows_the_policy_of_every_root(project: Project) -> None:
    project.write(
        {"a/main.tf": require_widget(), "b/main.tf": require_widget(), f"a/{LOCK_FILE}": project.render("old")}
    )
    project.write({"b/.lockwarden.hcl": render_rule("require", f'platforms = ["{WINDOWS}"]')})
    (project.directory / "b" / LOCK_FILE).symlink_to(f"../a/{LOCK_FILE}")
    project.commit()
    project.run("fix", "-r", AUTO)
    project.check("-r")


def test_required_lock_file_that_git_ignores_fails(project: Project) -> None:
    project.write({"a/main.tf": require_widget() + 'provider "widget" {}\n', ".gitignore": f"a/{LOCK_FILE}\n"})
    project.write({".lockwarden.hcl": render_rule("require", "lock_file = true")})
    project.commit()
    assert list_codes(project.run("fix", "-r", expected=1).out) == ["lock-file-missing"]


@pytest.mark.parametrize(("fault", "code", "written"), [("signal", 130, "a"), ("disk", 2, "ac")])
def test_incomplete_write_names_the_changed_files(
    project: Project, monkeypatch, fault: str, code: int, written: str
) -> None:
    save = saving.save_lock_file

    def save_with_fault(path, data, *, expected) -> None:
        if fault == "disk" and path.parent.name == "b":
            raise SaveError("the disk is full")
        save(path, data, expected=expected)
        if fault == "signal":
            signal.raise_signal(signal.SIGINT)

    monkeypatch.setattr(saving, "save_lock_file", save_with_fault)
    for root in "abc":
        project.write({f"{root}/main.tf": require_widget(), f"{root}/{LOCK_FILE}": project.render("old")})
    result = project.run("fix", "a", "b", "c", *UPGRADE, expected=code)
    output = result.out + result.err
    assert ("2 upgraded, 1 not written" in output) is (fault == "disk")
    assert "could not be read" not in output
    assert ("1 file could not be written" in output) is (fault == "disk")
    assert re.findall(rf"^  (\w)/{LOCK_FILE}$", output, re.MULTILINE) == list(written)
    assert [root for root in "abc" if project.read_lock(root) == project.render("new")] == list(written)


def test_platform_in_the_signed_checksums_is_not_discontinued(project: Project) -> None:
    release = project.releases["new"]
    unlisted = {
        Path(release.package_path(platform)).name: package.archive
        for platform, package in release.packages.items()
        if platform != LINUX
    }
    project.releases["partly listed"] = replace(
        release, packages={LINUX: release.packages[LINUX]}, other_files={**release.other_files, **unlisted}
    )
    project.publish("old", "partly listed")
    assert "--drop-platform" in project.assert_unchanged(*UPGRADE)
