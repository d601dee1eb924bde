"""A broken release can always be left, and its findings name a version that works."""

from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS, make_release, render_header
from end_to_end.support.modules.module_packages import call
from end_to_end.support.registries.incidents import (
    POLICY,
    deny_versions,
    find_named_versions,
    get_fingerprint,
    list_problems,
    make_revoked_release,
    pin,
    publish_without_files,
    run_after_pin,
)
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    PLANTED_ZH,
    UPGRADE,
    Project,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from servers.https import make_world_handler

from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

ALL = ["old", "new", "newest"]


def delete_files(project: Project) -> int:
    publish_without_files(project, ["old", "new"], ["old"])
    return 3


def delete_one_package(project: Project) -> int:
    old = project.releases["old"]
    gone = {old.package_path(DARWIN): Response.from_status(404)}
    project.server.serve(make_world_handler(project.publish("old", "new").with_responses(old.host, gone)))
    return 3


def upload_twice(project: Project) -> int:
    """The signed checksums are those of the first upload, and the packages are those of the second."""
    old = project.releases["old"]
    first = {old.sums_path: Response.from_bytes(old.sums), old.signature_path: Response.from_bytes(old.signature)}
    project.server.serve(make_world_handler(project.publish("all replaced", "new").with_responses(old.host, first)))
    return 1


def republish(project: Project) -> int:
    project.publish("all replaced", "new")
    return 1


def serve_wrong_key(project: Project) -> int:
    project.releases["wrong"] = replace(project.releases["old"], offered=project.releases["old, other key"].offered)
    project.publish("wrong", "new")
    return 1


def withdraw(project: Project) -> int:
    project.publish("new")
    return 1


def unpin(project: Project) -> int:
    project.publish("old, other key", "new")
    project.write({POLICY: pin(project.releases["new"])})
    return 1


@pytest.mark.parametrize(
    "damage", [delete_files, delete_one_package, upload_twice, republish, serve_wrong_key, withdraw, unpin]
)
def test_hint_leads_to_a_working_release_with_the_same_platforms(project: Project, damage) -> None:
    project.lock_file.write_text(project.render("old", platforms=PLATFORMS))
    exit_code = damage(project)
    project.commit()
    output = project.check(expected=exit_code).out
    assert find_named_versions(output) == {"1.1.0"}
    assert not list_commands(output, "pin")
    assert not any("/1.1.0/" in path for path in project.list_downloads())

    command = list_commands(output, "upgrade")[0]
    # Without an intact release, nothing vouches for the new one's signer.
    if damage in {delete_files, republish, serve_wrong_key, withdraw}:
        fixed = run_after_pin(project, *command)
    else:
        fixed = project.lockwarden.run(*command, folder=project.directory, expected=0).out
    assert project.lock_file.read_text() == project.render("new", platforms=PLATFORMS)
    # `fix` does not download the packages of an outgoing release if its checksums show the platforms.
    is_noticed = damage not in {withdraw, delete_one_package, upload_twice}
    assert ("the old version 1.0.0" in fixed) is is_noticed
    # CI passes. It warns if the change has had to pin the key.
    assert set(list_problems(project, "--base=HEAD", expected=0)) <= {"change-new-signer"}


def test_rejected_signature_is_reported_once(project: Project) -> None:
    serve_wrong_key(project)
    assert list_codes(project.check(expected=1).out) == ["signature-unknown-issuer"]


def test_named_version_is_allowed_and_neither_broken_nor_denied(project: Project) -> None:
    publish_without_files(project, ALL, ["old"])
    assert find_named_versions(project.check(expected=3).out) == {"1.1.0"}
    project.write({POLICY: deny_versions("1.1.0")})
    assert find_named_versions(project.check(expected=3).out) == {"2.0.0"}
    project.write({POLICY: ""})
    publish_without_files(project, ALL, ["old", "new"])
    assert find_named_versions(project.check("--no-cache", expected=3).out) == {"2.0.0"}


def test_recorded_constraints_stand_in_for_the_configuration(project: Project) -> None:
    publish_without_files(project, ALL, ["old"])
    project.lock_file.write_text(project.render("old", constraints="!= 1.1.0"))
    assert find_named_versions(project.check("--no-config", expected=3).out) == {"2.0.0"}


def test_unsigned_release_is_named_only_if_the_policy_allows_it(project: Project) -> None:
    project.releases["unsigned"] = replace(project.releases["new for tofu"], offered=())
    project.lock_file.write_text(project.render("old for tofu").replace(render_header(), render_header("tofu")))
    publish_without_files(project, ["old for tofu", "unsigned"], ["old for tofu"])
    output = project.check(expected=3).out
    assert find_named_versions(output) == {"1.1.0"}
    assert "verifies" not in output
    project.write({POLICY: render_rule("require", "signed = true")})
    assert find_named_versions(project.lockwarden.run("check", folder=project.directory).out) == set()


def test_no_version_is_named_if_none_works(project: Project, monkeypatch) -> None:
    publish_without_files(project, ALL, ALL)
    (hint,) = list_hints(project.check(expected=3).out)
    assert "No other version" in hint
    assert "replace the provider" not in hint
    assert "proxy" not in hint

    monkeypatch.setattr("lockwarden.core.review.hints.other_releases._MAX_ALLOWED", 1)
    assert "No other version" not in project.check(expected=3).out


@pytest.mark.parametrize(("other", "is_named"), [("1.1.0-alpha", True), ("0.9.0-beta1", False)])
def test_only_a_newer_pre_release_is_named_as_unchecked(project: Project, key_maker, other, is_named) -> None:
    key = project.releases["old"].offered[0]
    project.releases = project.releases | {"pre-release": make_release(key_maker, key, ADDRESS, other)}
    project.publish("old", "pre-release")
    project.write({POLICY: render_rule("deny", 'versions = "= 1.0.0"', 'reason = "broken"')})
    (hint,) = list_hints(project.check(expected=1).out)
    assert (other in hint, "No other version" in hint) == (is_named, not is_named)
    assert "ask the publisher" in hint


def test_provider_with_only_pre_releases_is_not_given_up(project: Project, key_maker) -> None:
    key = project.releases["old"].offered[0]
    releases = {version: make_release(key_maker, key, ADDRESS, version) for version in ("1.0.0-alpha", "1.1.0-alpha")}
    project.releases = project.releases | releases
    project.publish(*releases)
    project.lock_file.write_text(project.render("1.0.0-alpha"))
    project.write({"main.tf": require_widget("1.0.0-alpha")})
    project.write({POLICY: render_rule("deny", 'versions = "= 1.0.0-alpha"', 'reason = "broken"')})
    output = project.check(expected=1).out
    assert "1.1.0-alpha" in output
    assert "ask the publisher" not in output


def test_broken_release_names_an_unchecked_pre_release(project: Project, key_maker) -> None:
    key = project.releases["old"].offered[0]
    project.releases = project.releases | {"pre-release": make_release(key_maker, key, ADDRESS, "1.1.0-alpha")}
    publish_without_files(project, ["old", "pre-release"], ["old"])
    output = project.check(expected=3).out
    assert "1.1.0-alpha" in output
    assert "No other version" not in output


def test_pin_in_a_shared_module_gets_one_upgrade_for_its_roots(project: Project) -> None:
    project.publish("old", "new")
    project.write({POLICY: render_rule("deny", 'versions = "= 1.0.0"', 'reason = "broken"')})
    project.write({"shared/main.tf": require_widget("1.0.0")})
    for root in ("dev", "prod"):
        project.write({f"{root}/main.tf": call("shared", "../shared"), f"{root}/{LOCK_FILE}": project.render("old")})
    project.commit()
    report = project.check("dev", "prod", "--format=gitlab", expected=1).out
    assert report.count("--edit-constraints") == report.count(" dev prod`") == 2


def test_failed_request_is_not_taken_for_a_broken_release(project: Project) -> None:
    publish_without_files(project, ["old", "new"], ["old"], status=403)
    assert find_named_versions(project.check(expected=3).out) == set()

    new = project.releases["new"]
    world = project.publish("all replaced", "new").with_responses(new.host, {new.sums_path: Response.from_status(403)})
    project.server.serve(make_world_handler(world))
    output = project.check(expected=1).out
    assert "could not be checked" in output
    assert "No other version" not in output


def test_surplus_hash_and_key_rotation_name_no_other_version(project: Project) -> None:
    project.lock_file.write_text(project.render("old", PLANTED_ZH))
    assert find_named_versions(project.check(expected=1).out) == set()

    project.publish("old", "new, other key")
    project.lock_file.write_text(project.render("new, other key"))
    project.write({POLICY: pin(project.releases["old"])})
    assert find_named_versions(project.check(expected=1).out) == set()


def test_each_root_is_told_its_own_version(project: Project) -> None:
    publish_without_files(project, ALL, ["old"])
    constraints = dict.fromkeys("abcd", "< 2.0.0") | {"other": "!= 1.1.0"}
    for root, constraint in constraints.items():
        lock = project.render("old")  # Only the configuration has the constraint.
        project.write({f"{root}/main.tf": require_widget(constraint), f"{root}/{LOCK_FILE}": lock})
    project.lock_file.write_text(project.render("newest"))
    project.commit()  # This root's release vouches for the signer.
    for command in list_commands(project.check("-r", expected=3).out):
        project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert ['"1.1.0"' in project.read_lock(root) for root in constraints] == [True] * 4 + [False]
    assert project.lock_file.read_text() == project.render("newest")
    project.check("-r")


def test_missing_lock_file_gets_the_command_for_a_working_version(project: Project) -> None:
    publish_without_files(project, ["old", "new"], ["new"])
    project.lock_file.unlink()
    (command,) = list_commands(project.run("fix", expected=3).out)
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert project.lock_file.read_text() == project.render("old", platforms=[LINUX])


def test_release_of_a_revoked_key_is_left_once_the_new_key_is_pinned(project: Project, key_maker) -> None:
    revoked = project.releases["revoked"] = make_revoked_release(key_maker, "1.0.0")
    project.publish("revoked", "new")
    hints = " ".join(list_hints(project.assert_unchanged(*UPGRADE)))
    assert get_fingerprint(project.releases["new"]) in hints
    assert get_fingerprint(revoked) not in hints
    project.write({POLICY: pin(project.releases["new"])})
    project.assert_fixed(project.render("new"), *UPGRADE)


def test_signer_from_an_earlier_run_still_needs_a_pin(project: Project) -> None:
    project.check()
    project.publish("old, other key", "new, other key")
    assert "fix-refused" in list_codes(project.assert_unchanged(*UPGRADE))


def test_refused_upgrade_does_not_advise_pinning_the_old_key(project: Project) -> None:
    project.publish("old", "new, other key")
    project.write({POLICY: f'signing_key "{"A" * 40}" {{\n  providers = ["*/*/*"]\n}}\n'})
    hints = " ".join(list_hints(project.assert_unchanged(*UPGRADE)))
    assert get_fingerprint(project.releases["new, other key"]) in hints
    assert get_fingerprint(project.releases["old"]) not in hints


@pytest.mark.parametrize("content", [None, "", render_header()])
@pytest.mark.parametrize("published", ["all replaced", "new, other key"])
def test_deleted_entry_is_reviewed_against_the_base(project: Project, content: str | None, published: str) -> None:
    project.commit()
    project.publish(*([published] if published == "all replaced" else ["old", published]))
    project.lock_file.unlink()
    if content is not None:
        project.lock_file.write_text(content)
    assert "fix-refused" in list_codes(project.run("fix", expected=1).out)
    assert not project.lock_file.exists() or project.lock_file.read_text() == content


def test_entry_without_hashes_is_reviewed_against_the_base(project: Project) -> None:
    project.commit()
    project.publish("all replaced")
    project.lock_file.write_text(render_header() + f'provider "{ADDRESS}" {{\n  version = "1.0.0"\n}}\n')
    assert "fix-refused" in list_codes(project.assert_unchanged())


def test_deleted_lock_file_keeps_its_platforms_and_client(project: Project) -> None:
    def render(name: str) -> str:
        return project.render(name).replace(render_header(), render_header("tofu"))

    project.lock_file.write_text(render("old for tofu"))
    project.commit()
    for published in (["old for tofu"], ["old for tofu", "new for tofu"]):
        project.publish(*published, "old")
        project.lock_file.unlink()
        project.run("fix")
        assert project.lock_file.read_text() == render(published[-1])


def test_platform_can_be_dropped_by_deleting_the_lock_file(project: Project) -> None:
    project.commit()
    project.publish("old")
    project.lock_file.unlink()
    project.run("fix", "--drop-platform", DARWIN)
    assert project.lock_file.read_text() == project.render("old", platforms=[LINUX])


def test_release_that_lost_its_signature_gets_no_advice_to_pin(project: Project) -> None:
    project.lock_file.write_text(project.render("old for tofu").replace(render_header(), render_header("tofu")))
    project.publish("old for tofu")
    project.check()
    project.releases["unsigned"] = replace(project.releases["old for tofu"], offered=())
    project.publish("unsigned")
    output = project.assert_unchanged()
    assert "fix-refused" in list_codes(output)
    assert not list_commands(output, "pin")


def test_denied_versions_do_not_use_up_the_search(project: Project, monkeypatch) -> None:
    monkeypatch.setattr("lockwarden.core.review.hints.other_releases._MAX_ALLOWED", 1)
    publish_without_files(project, ALL, ["old"])
    project.write({POLICY: deny_versions("2.0.0")})
    assert find_named_versions(project.check(expected=3).out) == {"1.1.0"}
