"""An approval covers one build, and keeps that build's platform protected through upgrades."""

import io
import zipfile

import pytest
from builders.versioned_releases import DARWIN, LINUX, WINDOWS
from end_to_end.support.mirrors.company import (
    APPROVALS,
    IN_HOUSE,
    MAC_BUILD,
    NETWORK,
    NEW,
    OLD,
    PATCHED,
    POLICY,
    PROVIDERS,
    REZIPPED,
    UNPACKED,
    build_package,
    find_codes,
    list_problems,
    zip_again,
)
from end_to_end.support.repositories.fix_project import MIRROR_URL, list_codes, list_commands, render_rule
from end_to_end.support.tui.tui_state import audit_in_tui_state

from lockwarden.core.values import Severity
from lockwarden.demo.packages import DemoPackage
from lockwarden.demo.world import Response
from lockwarden.tui.state.files import iter_reviews

pytestmark = pytest.mark.for_coverage

BOTH_PLATFORMS = render_rule("require", f'platforms = ["{LINUX}", "{DARWIN}"]', 'schemes = ["h1"]')
MISSING = "approved-build-missing"
TRUST = render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")


def remove_execute_bits(package):
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for name, content in package.files.items():
            archive.writestr(name, content)
    return DemoPackage(files=package.files, archive=buffer.getvalue())


def approve_next_version(company, **approval):
    company.publish(NEW)
    company.approve(NEW, **approval)
    company.merge()


def follow_hint(company, result):
    hints = " ".join(problem.get("hint", "") for problem in list_problems(result))
    company.run(*list_commands(hints)[0])


def test_another_zip_is_covered_only_with_the_same_runnable_files(company):
    company.adopt(PATCHED)
    packages = company.mirrored[PATCHED, OLD]
    packages[DARWIN] = zip_again(packages[DARWIN])
    company.serve()
    verdicts = company.run("check", "dev").verdicts("widget")
    assert verdicts[packages[DARWIN].h1] == "unexplained"

    for harmful in (remove_execute_bits(packages[DARWIN]), packages[LINUX], build_package(PATCHED, OLD, DARWIN, "x")):
        packages[DARWIN] = harmful
        company.serve()
        assert "other-bytes" in find_codes(company.run("check", "dev", expected=1))


@pytest.mark.parametrize(("name", "rules"), [(IN_HOUSE, ""), (IN_HOUSE, TRUST), (PATCHED, TRUST)])
def test_swapped_package_is_not_promoted_until_it_has_its_own_approval(company, name, rules):
    company.adopt(name, rules=rules)
    approve_next_version(company)
    company.run("upgrade", name, "dev")
    company.merge()
    swapped = company.swap(name, NEW, DARWIN)

    assert "fix-refused" in find_codes(company.run("upgrade", name, "prod", expected=1))
    company.run_text("lock", "dev", "--platform=all", expected=None)
    company.run("fix", "dev", expected=None)
    assert not company.git("status", "--short")

    company.lock("prod", NEW)
    assert find_codes(company.run_ci(expected=1)) == {"replacement-added"}
    assert find_codes(company.run("check", "prod", expected=1)) == {"replacement-added"}
    assert "partly approved" in company.run_text("check", "prod", "--no-base").out
    company.git("checkout", ".")

    company.approve(NEW)
    company.merge()
    company.run("upgrade", name, "prod")
    company.run_ci()
    assert swapped.h1 in company.project.read_lock("prod")


@pytest.mark.parametrize("queries_origin", [True, False])
def test_swap_is_refused_while_only_the_approval_is_merged(company, queries_origin):
    company.adopt(IN_HOUSE)
    if not queries_origin:
        company.git("rm", POLICY)
    approve_next_version(company)
    company.swap(IN_HOUSE, NEW, LINUX)
    assert "fix-refused" in find_codes(company.run("upgrade", IN_HOUSE, expected=1))
    assert not company.git("status", "--short")


def test_ci_fails_a_swap_that_only_an_approval_shows(company):
    company.adopt(IN_HOUSE)
    approve_next_version(company)
    company.run("upgrade", IN_HOUSE, "dev")
    approved = company.mirrored[IN_HOUSE, NEW][LINUX]
    swapped = company.swap(IN_HOUSE, NEW, LINUX)
    locked = company.project.read_lock("dev").replace(approved.h1, swapped.h1).replace(approved.zh, swapped.zh)
    company.project.write({"dev/.terraform.lock.hcl": locked})
    problems = [item for item in list_problems(company.run_ci(expected=1)) if item["code"] == "replacement-added"]
    assert any("mirror review" in problem.get("hint", "") for problem in problems)


def test_approval_without_a_platform_does_not_hide_a_swap(company):
    company.adopt(IN_HOUSE)
    company.publish(NEW)
    company.approve(NEW, names_platform=False)
    company.run("upgrade", IN_HOUSE, "dev")
    company.merge()
    company.swap(IN_HOUSE, NEW, LINUX)
    assert "replacement-unknown" in find_codes(company.run("upgrade", IN_HOUSE, "prod"), "warning")


def test_further_platform_of_an_approved_release_is_no_swap(company):
    company.adopt(IN_HOUSE)
    added = company.mirrored[IN_HOUSE, OLD][WINDOWS] = build_package(IN_HOUSE, OLD, WINDOWS, "own")
    company.serve()
    company.run_text("lock", "dev", "--platform=all")
    assert added.h1 in company.project.read_lock("dev")


@pytest.mark.parametrize(
    ("name", "layout", "names_platform", "code"),
    [
        (MAC_BUILD, NETWORK, True, "other-bytes"),
        (MAC_BUILD, NETWORK, False, "other-bytes"),
        (MAC_BUILD, UNPACKED, True, "install-fails"),
        (PATCHED, UNPACKED, True, "other-bytes"),
        (IN_HOUSE, NETWORK, True, "install-fails"),
    ],
)
def test_check_on_linux_notices_a_swapped_mac_build(company, name, layout, names_platform, code):
    company.adopt(name, layout=layout, names_platform=names_platform)
    # No root locks this build, so it is none of their business.
    company.swap(name, OLD, WINDOWS)
    company.run("check", "dev")
    company.swap(name, OLD, DARWIN)
    assert find_codes(company.run("check", "dev", expected=1)) == {code}


@pytest.mark.parametrize("fate", ["reverted", "package lost", "release lost"])
def test_check_fails_if_the_saved_mirror_no_longer_has_a_patched_build(company, fate):
    company.adopt(PATCHED, REZIPPED, rules=BOTH_PLATFORMS)
    company.cli_configuration.write_text("")
    assert MISSING not in find_codes(company.run("check", "dev"), "warning")

    for name in company.names:
        packages = company.mirrored[name, OLD]
        del packages[DARWIN]
        if fate == "reverted":
            packages[DARWIN] = company.public[name, OLD].packages[DARWIN]
        if fate == "release lost":
            packages.clear()
    company.serve()
    errors = list_problems(company.run("check", "dev", expected=1))
    assert {(problem["code"], DARWIN in problem["message"]) for problem in errors if "message" in problem} == {
        (MISSING, True)
    }
    assert list_codes(company.run_text("check", "dev", expected=1).out).count(MISSING) == 1

    # The hint's way out, for a root that returns to the publisher's build.
    company.lock("dev", OLD, as_bot=True)
    assert MISSING not in find_codes(company.run("check", "dev"), "warning")


def test_patched_build_is_not_missing_if_it_was_not_looked_for(company):
    company.adopt(PATCHED)
    for option in ("--source=direct", f"--platform={LINUX}"):
        assert MISSING not in find_codes(company.run("check", "dev", option, expected=None), "warning")
    for failing in (DARWIN, "/"):

        def respond(host, path, _headers, failing=failing):
            if host in MIRROR_URL and failing in path:
                return Response(status=403)
            return company.world.respond(host, path)

        company.project.server.serve(respond)
        assert MISSING not in find_codes(company.run("check", "dev", "--no-cache", expected=None), "warning")


@pytest.mark.parametrize("name", [MAC_BUILD, PATCHED, IN_HOUSE])
def test_approved_rebuild_is_locked_by_the_hint(company, name):
    company.adopt(name)
    rebuilt = company.swap(name, OLD, DARWIN)
    company.approve(OLD)
    company.merge()
    follow_hint(company, company.run("check", "dev", expected=1))
    assert rebuilt.h1 in company.project.read_lock("dev")
    company.run_ci()


@pytest.mark.parametrize("knows_mirror", [True, False], ids=["CLI configuration", "policy only"])
def test_approved_build_satisfies_a_required_platform_while_it_is_served(company, knows_mirror):
    company.adopt(*PROVIDERS, rules=BOTH_PLATFORMS)
    if not knows_mirror:
        company.cli_configuration.write_text("")
    assert "platform-missing" not in find_codes(company.run("check", "dev"), "warning")

    def fail_on_mirror(host, path, _headers):
        if host in MIRROR_URL and "relay" in path:
            return Response(status=403)
        return company.world.respond(host, path)

    company.project.server.serve(fail_on_mirror)
    company.run("check", "dev", expected=3)

    company.swap(MAC_BUILD, OLD, DARWIN)
    assert "platform-required" in find_codes(company.run("check", "dev", expected=1))
    del company.mirrored[MAC_BUILD, OLD][DARWIN]
    company.serve()
    assert find_codes(company.run("check", "dev", expected=1)) == {"platform-required"}


def test_approved_build_must_be_locked_to_satisfy_a_platform(company):
    company.adopt(MAC_BUILD, rules=BOTH_PLATFORMS)
    company.lock("dev", OLD, as_bot=True)
    company.merge()
    company.cli_configuration.write_text("")
    result = company.run("check", "dev", expected=1)
    assert find_codes(result) == {"platform-required"}
    follow_hint(company, result)
    assert company.project.read_lock("dev") == company.project.read_lock("prod")


def test_losing_an_approved_platform_needs_the_option(company):
    company.adopt(MAC_BUILD)
    company.publish(NEW)
    upgrade = ("upgrade", MAC_BUILD, "dev", "--source=direct")
    assert find_codes(company.run(*upgrade, expected=1)) == {"fix-refused"}
    assert not company.git("status", "--short")
    company.run(*upgrade, "--drop-platform", DARWIN)
    assert "change-protection-removed" in find_codes(company.run_ci(), "warning")


def test_platform_with_an_approved_successor_is_not_dropped_in_the_upgrade(company):
    company.adopt(MAC_BUILD)
    approve_next_version(company)
    company.run("upgrade", MAC_BUILD, "dev", "--drop-platform", DARWIN, expected=1)
    assert "--drop-platform" not in company.run("upgrade", MAC_BUILD, "dev", "--source=direct", expected=1).out
    assert not company.git("status", "--short")


@pytest.mark.parametrize(("name", "names_platform"), [(PATCHED, True), (MAC_BUILD, True), (MAC_BUILD, False)])
def test_bump_that_rejects_the_approved_build_fails_until_it_is_fixed(company, name, names_platform):
    company.adopt(name)
    approve_next_version(company, names_platform=names_platform)
    company.lock("dev", NEW, as_bot=True)
    company.project.commit()
    result = company.run_ci(expected=1)
    assert find_codes(result) == {"install-fails"}

    company.cli_configuration.write_text("")
    follow_hint(company, result)
    assert all(package.h1 in company.project.read_lock("dev") for package in company.mirrored[name, NEW].values())
    company.run_ci()


def test_hint_for_a_relative_base_still_works_after_another_commit(company):
    company.adopt(PATCHED)
    approve_next_version(company)
    company.lock("dev", NEW, as_bot=True)
    company.project.commit()
    company.cli_configuration.write_text("")
    result = company.run("check", "dev", "--base=HEAD~", expected=1)

    company.git("commit", "--allow-empty", "--message=Run CI again")
    follow_hint(company, result)
    assert company.mirrored[PATCHED, NEW][LINUX].h1 in company.project.read_lock("dev")
    company.run_ci()


def test_uncommitted_bump_fails_only_with_a_base(company):
    company.adopt(PATCHED)
    approve_next_version(company)
    company.lock("dev", NEW, as_bot=True)
    company.cli_configuration.write_text("")
    (review,) = iter_reviews(audit_in_tui_state(company.project.build_setup(company.world, "dev")))
    problems = review.providers[0].problems
    assert {problem.severity for problem in problems if problem.code == "install-fails"} == {Severity.WARNING}

    follow_hint(company, company.run("check", "dev", "--base=HEAD", expected=1))
    company.run("check", "dev", "--base=HEAD")


def test_root_returns_to_the_publishers_build_in_two_changes(company):
    company.adopt(PATCHED)
    approve_next_version(company)
    company.lock("dev", OLD, as_bot=True)
    company.run_ci()
    company.merge()

    company.cli_configuration.write_text("")
    company.run("upgrade", PATCHED)
    own_build = company.mirrored[PATCHED, NEW][LINUX].h1
    assert own_build not in company.project.read_lock("dev")
    assert own_build in company.project.read_lock("prod")
    company.run_ci()


def test_withdrawn_approval_of_a_mac_build_is_no_reason_for_a_ban(company):
    company.adopt(MAC_BUILD)
    company.git("rm", APPROVALS)
    company.merge()
    result = company.run("fix", "dev", expected=1)
    assert "fix-refused" in find_codes(result)
    assert "deny {" not in result.out
    assert not company.git("status", "--short")


def test_publishers_hash_of_a_repackaged_archive_does_not_ask_for_a_patched_build(company):
    company.adopt(REZIPPED)
    company.publish(NEW)
    patched = company.swap(REZIPPED, NEW, LINUX)
    path = company.project.directory / APPROVALS
    before = path.read_text()
    company.approve(NEW)
    path.write_text(before + path.read_text().removeprefix(before).replace("repackaged", "different", 1))
    company.merge()

    company.cli_configuration.write_text("")
    company.run("upgrade", REZIPPED, "dev")
    assert patched.h1 not in company.project.read_lock("dev")
    company.run_ci()


def test_repackaged_archive_is_no_build_that_an_upgrade_could_leave(company):
    company.adopt(REZIPPED)
    company.publish(NEW)
    assert "had an approved build" not in company.run("upgrade", REZIPPED, "dev", "--source=direct").out
    assert company.public[REZIPPED, NEW].packages[DARWIN].h1 in company.project.read_lock("dev")


def test_upgrade_without_the_mirror_says_that_it_leaves_the_approved_build(company):
    company.adopt(PATCHED)
    approve_next_version(company)
    company.cli_configuration.write_text("")
    assert "had an approved build" not in company.run("upgrade", PATCHED, "dev").out
    assert "had an approved build" in company.run("upgrade", f"{PATCHED}={NEW}", "prod", "--source=direct").out


@pytest.mark.parametrize(
    ("name", "is_reverted", "warns"), [(PATCHED, True, True), (PATCHED, False, False), (REZIPPED, True, False)]
)
def test_upgrade_and_ci_warn_once_if_the_patch_is_lost(company, name, is_reverted, warns):
    company.adopt(name)
    company.publish(NEW)
    company.approve(NEW)
    company.merge()
    if is_reverted:
        company.mirrored[name, NEW] = company.public[name, NEW].packages
        company.serve()
    for result in (company.run("upgrade", f"{name}={NEW}", "dev"), company.run_ci()):
        assert ("approved-build-missing" in find_codes(result, "warning")) is warns
    company.merge()
    assert "approved-build-missing" not in find_codes(company.run("check", "--base=HEAD"), "warning")


def test_fill_mirror_fails_until_the_directory_has_the_patched_build(company, tmp_path):
    company.adopt(PATCHED)
    output = tmp_path / "filled"
    assert "approved-build-missing" in list_codes(company.run_text("fill-mirror", "-o", str(output), expected=1).out)
    for platform, package in company.mirrored[PATCHED, OLD].items():
        (archive,) = output.rglob(f"*_{platform}.zip")
        archive.write_bytes(package.archive)
    assert "approved-build-missing" not in list_codes(company.run_text("fill-mirror", "-o", str(output)).out)


@pytest.mark.parametrize(("name", "may_copy"), [(PATCHED, False), (REZIPPED, True)])
def test_no_hint_overwrites_a_patched_build_on_the_mirror(company, name, may_copy):
    company.adopt(name)
    company.publish(NEW)
    output = company.run_text("upgrade", f"{name}={NEW}", "dev", "--source=direct").out
    assert "mirror-not-queried" in list_codes(output)
    assert ("fill-mirror" in output) is may_copy
