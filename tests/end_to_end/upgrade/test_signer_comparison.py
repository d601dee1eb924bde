"""An upgrade compares the signers even if the old release no longer verifies."""

import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, make_release, render_configuration
from end_to_end.support.registries.incidents import (
    POLICY,
    find_named_versions,
    get_fingerprint,
    list_problems,
    pin,
    publish_without_files,
    run_after_pin,
)
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, UPGRADE, Project, drop_zh, list_commands
from end_to_end.support.repositories.rule_changes import Team
from servers.https import make_world_handler

from lockwarden.core.authentication.keys.official import OFFICIAL_KEYS, OfficialKey
from lockwarden.demo.keys import SigningPart
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage


def serve_other_key_for_old_release(project: Project, new: str) -> None:
    project.releases["old"] = replace(project.releases["old"], offered=project.releases["new, other key"].offered)
    project.publish("old", new)
    project.commit()


def test_swapped_key_needs_a_pin(project: Project) -> None:
    serve_other_key_for_old_release(project, "new, other key")
    assert find_named_versions(project.check(expected=1).out) == set()
    refusal = project.assert_unchanged(*UPGRADE, "--no-cache")
    assert list_commands(refusal, "pin")[0][2] == get_fingerprint(project.releases["new, other key"])

    project.lock_file.write_text(project.render("new, other key"))
    assert set(list_problems(project, "--base=HEAD", expected=1)) == {"change-new-signer"}

    project.write({POLICY: pin(project.releases["new, other key"]), LOCK_FILE: project.render("old")})
    project.assert_fixed(project.render("new, other key"), *UPGRADE)


@pytest.mark.parametrize("part", list(SigningPart))
def test_matching_issuer_proves_nothing(project: Project, key_maker, part) -> None:
    key = key_maker.make(f"{part.name} <p@example.test>", created=datetime.now(UTC) - timedelta(days=30), use=part)
    for name, version in (("old", "1.0.0"), ("new", "1.1.0")):
        project.releases[name] = make_release(key_maker, key, ADDRESS, version)
    serve_other_key_for_old_release(project, "new")

    assert find_named_versions(project.check(expected=1).out) == {"1.1.0"}
    run_after_pin(project, "upgrade", "widget")
    assert set(list_problems(project, "--base=HEAD", expected=0)) == {"change-new-signer"}


def test_pin_vouches_for_a_signer_that_cannot_be_compared(project: Project) -> None:
    publish_without_files(project, ["old", "new"], ["old"])
    project.write({POLICY: pin(project.releases["new"])})
    project.commit()
    assert "could not be compared" not in project.run("fix", *UPGRADE).out
    assert "change-signer-unknown" not in list_problems(project, "--base=HEAD", expected=0)


def test_official_key_vouches_for_a_signer_that_cannot_be_compared(project: Project, monkeypatch) -> None:
    official = OfficialKey("Acme", get_fingerprint(project.releases["new"]))
    monkeypatch.setitem(OFFICIAL_KEYS, ("registry.terraform.io", "acme"), official)
    publish_without_files(project, ["old", "new"], ["old"])
    project.commit()
    assert "could not be compared" not in project.run("fix", *UPGRADE).out
    assert "change-signer-unknown" not in list_problems(project, "--base=HEAD", expected=0)


def test_cache_vouches_for_no_signer_because_ci_lacks_it(project: Project) -> None:
    project.check()
    project.publish("new")
    assert list_commands(project.assert_unchanged(*UPGRADE), "pin")


def test_mirror_alone_keeps_its_one_warning(project: Project) -> None:
    project.publish(mirrored=["old", "new"])
    project.lock_file.write_text(drop_zh(project.render("old")))
    project.commit()
    project.lock_file.write_text(drop_zh(project.render("new")))
    assert set(list_problems(project, "--base=HEAD", f"--source={MIRROR_URL}", expected=0)) == {"mirror-only"}


def test_unsigned_release_is_not_offered_in_place_of_a_signed_one(project: Project) -> None:
    """OpenTofu installs a release whose registry has no key, so that release has no error of its own."""
    project.releases["unsigned"] = replace(project.releases["new for tofu"], offered=())
    old = project.releases["old for tofu"]
    project.lock_file.write_text(project.render("old for tofu").replace("terraform init", "tofu init"))
    for new, expected in (("new for tofu", {"1.1.0"}), ("unsigned", set())):
        world = project.publish("old for tofu", new)
        deleted = {old.package_path(LINUX): Response.from_status(404)}
        project.server.serve(make_world_handler(world.with_responses(old.host, deleted)))
        assert find_named_versions(project.check(expected=None).out) == expected


@pytest.mark.parametrize(("pattern", "is_lost"), [(ADDRESS, True), ("*/*/*", False)])
def test_new_namespace_leaves_a_pin(project: Project, key_maker, pattern: str, is_lost: bool) -> None:
    key = project.releases["old"].offered[0]
    project.releases["fork"] = make_release(key_maker, key, ADDRESS.replace("acme", "globex"), "1.0.1")
    project.publish("old", "fork")
    project.write({POLICY: pin(project.releases["old"]).replace(ADDRESS, pattern)})
    project.commit()
    project.write({"main.tf": render_configuration({"globex/widget": ""})})

    assert ("change-protection-removed" in project.run("fix", "--quiet").out) is is_lost
    assert ("change-protection-removed" in list_problems(project, "--base=HEAD", expected=0)) is is_lost


def test_search_by_key_finds_a_pinned_provider_that_was_signed_again(project: Project) -> None:
    project.publish("old, other key")
    search = ("list", "--format=json", "--key", get_fingerprint(project.releases["old"])[-16:])

    def count_releases() -> int:
        return len(json.loads(project.lockwarden.run(*search, folder=project.directory, expected=0).out)["releases"])

    assert count_releases() == 0
    project.write({POLICY: pin(project.releases["old"])})
    assert count_releases() == 1


@pytest.mark.parametrize("is_moved", [True, False])
def test_signers_are_compared_for_a_moved_and_for_a_new_root(two_roots: Team, is_moved: bool) -> None:
    two_roots.project.publish("old", "new, other key")
    if is_moved:
        two_roots.git("mv", "dev", "stage")
    two_roots.lock("stage", "new, other key")
    two_roots.project.commit()

    report = two_roots.review("--format=sarif", expected=1).report
    codes = {result["ruleId"] for result in report["runs"][0]["results"]}
    assert "change-new-signer" in codes
    assert ("lock-file-new" in codes) is not is_moved
