"""Behind a configured mirror, a public provider is compared with its registry although the user has not asked."""

import json
import re
import subprocess
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from itertools import product
from pathlib import Path
from types import SimpleNamespace

import pytest
from builders.versioned_releases import DARWIN, LINUX, WINDOWS, list_hashes, render_configuration, render_entry
from end_to_end.support.mirrors.company import (
    APPROVALS,
    HOST,
    NEW,
    OLD,
    OPENTOFU_HOST,
    POLICY,
    build_package,
    find_codes,
    list_problems,
    zip_again,
)
from end_to_end.support.mirrors.mirror_settings import MIRROR, NETWORK_MIRROR, TRUSTED_MIRROR, configure
from end_to_end.support.mirrors.office import ADDED, KNOWN, PRIVATE, ROOT_FILES, WITHOUT_ORIGIN
from end_to_end.support.repositories.fix_project import MIRROR_URL, list_codes, list_commands, render_rule
from end_to_end.support.tui.company_review import choose_latest, give_reason, open_review, select
from end_to_end.support.tui.hint_following import confirm
from fakes.git_commands import git

from lockwarden.core.authentication.evidence.left_out_origin import LeftOutOrigin
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.demo.mirrors import MirroredRelease, write_packed, write_unpacked
from lockwarden.tui.screens.file_diff import FileDiffScreen

pytestmark = pytest.mark.for_coverage

IGNORE_SIGNER = render_rule("ignore", 'codes = ["change-new-signer"]', 'reason = "Rotated"')


def assert_left_out(result, reason):
    (warning,) = list_problems(result, "warning")
    assert warning["code"] == "mirror-only"
    assert reason.label in warning["message"]
    assert len(json.loads(result.out)["sources"]) == 1


class TestComparison:
    @pytest.mark.parametrize("host", [HOST, OPENTOFU_HOST])
    def test_faithful_mirror_passes_without_a_download_from_the_registry(self, office, host):
        office.use(host=host)
        result = office.check()
        assert find_codes(result, "warning") == set()
        assert len(json.loads(result.out)["sources"]) == 2
        assert not any(path.endswith(".zip") for path in office.list_outside_requests())

    @pytest.mark.parametrize("platform", [LINUX, DARWIN])
    @pytest.mark.parametrize("lists_hashes", [True, False])
    def test_other_build_fails_and_the_hint_names_a_way_out(self, office, platform, lists_hashes):
        office.lists_hashes = lists_hashes
        office.build(platform)
        (error,) = (item for item in list_problems(office.check(expected=1)) if item["code"] == "other-bytes")
        assert "with_origin = false" in error["hint"]

    @pytest.mark.parametrize("cover", ["added platform", "zipped again", "failed download"])
    def test_nothing_that_leaves_the_origin_out_hides_another_build(self, office, cover):
        if cover == "added platform":
            office.build(ADDED)
        else:
            office.zip_again(LINUX)
        if cover == "failed download":
            office.failing = f"{LINUX}.zip"
        office.build(DARWIN)
        assert "other-bytes" in find_codes(office.check(expected=1))

    def test_other_build_fails_if_the_registrys_hashes_are_trusted(self, office):
        office.use(host=OPENTOFU_HOST)
        office.build(DARWIN)
        assert "other-bytes" in find_codes(office.check("--trust-registry-hashes", "--platform=all", expected=1))

    @pytest.mark.parametrize(("age_days", "expected"), [(1, 0), (400, 1)])
    def test_approved_build_passes_until_its_approval_expires(self, office, age_days, expected):
        office.build(LINUX)
        office.approve(LINUX, f"{datetime.now(UTC) - timedelta(days=age_days):%Y-%m-%dT%H:%M:%SZ}")
        assert "mirror-only" not in find_codes(office.check(expected=expected), "warning")

    def test_all_platforms_are_those_of_the_mirror(self, office):
        office.check("--platform=all")
        assert not any(path.endswith(".zip") for path in office.list_outside_requests())

    @pytest.mark.parametrize("write", [write_packed, write_unpacked])
    @pytest.mark.parametrize(("is_swapped", "expected"), [(False, 0), (True, 1)])
    def test_directory_outside_the_repository_is_compared(self, office, tmp_path, write, is_swapped, expected):
        if is_swapped:
            office.build(LINUX)
        write(tmp_path / "packages", office.list_copies())
        configure(office.project, f'filesystem_mirror {{ path = "{tmp_path / "packages"}" }}')
        office.project.commit()
        assert "mirror-only" not in find_codes(office.check(expected=expected), "warning")

    @pytest.mark.parametrize(
        "configuration",
        [
            f'provider_installation {{\n{NETWORK_MIRROR}\ndirect {{ exclude = ["datadog/*"] }}\n}}\n',
            (
                f'provider_installation {{\n{NETWORK_MIRROR}\n}}\ncredentials "{HOST}" {{ token = "for-the-proxy" }}\n'
                f'host "{HOST}" {{ services = {{ "modules.v1" = "{MIRROR_URL}modules/" }} }}\n'
            ),
        ],
        ids=["excluded from direct", "host block for modules"],
    )
    def test_other_settings_do_not_turn_the_comparison_off(self, office, configuration):
        Path(office.project.lockwarden.environment["TF_CLI_CONFIG_FILE"]).write_text(configuration)
        office.build(LINUX)
        office.check(expected=1)
        assert not any("authorization" in request.headers for request in office.project.server.journal.requests)


class TestMirrorAloneDecides:
    def test_unreachable_registry_gets_one_request_that_names_no_provider(self, office):
        office.build(LINUX)
        office.failing = ""
        assert_left_out(office.check(), LeftOutOrigin.UNREACHABLE)
        assert office.list_outside_requests() == ["/.well-known/terraform.json"]

    @pytest.mark.parametrize("status", [403, 503])
    @pytest.mark.parametrize("failing", ["/versions", "SHA256SUMS", ".sig", ".zip"])
    def test_failed_request(self, office, failing, status):
        office.build(LINUX)
        office.failing, office.status = failing, status
        assert_left_out(office.check(f"--platform={LINUX}", "--platform=auto"), LeftOutOrigin.REQUEST_FAILED)

    @pytest.mark.parametrize("failing", ["/versions", f"{LINUX}.zip"])
    def test_failed_request_is_not_repeated(self, office, failing):
        office.build(LINUX)
        office.failing = failing
        office.check()
        assert sum(path.endswith(failing) for path in office.list_outside_requests()) == 1

    def test_bad_signature(self, office):
        office.releases[OLD] = replace(office.releases[OLD], signature=office.releases[NEW].signature)
        assert_left_out(office.check(), LeftOutOrigin.UNSOUND)

    def test_machine_without_gpg(self, office, tmp_path):
        assert_left_out(office.check(PATH=str(tmp_path)), LeftOutOrigin.NO_GPG)

    def test_provider_that_this_registry_lacks(self, office, known_releases):
        office.releases = {OLD: known_releases[f"{HOST}/{PRIVATE}", OLD]}
        assert_left_out(office.check(), LeftOutOrigin.NOT_PUBLISHED)

    def test_version_that_the_registry_does_not_list_fails_only_on_request(self, office):
        del office.releases[OLD]
        assert_left_out(office.check(), LeftOutOrigin.VERSION_NOT_LISTED)
        assert "version-withdrawn" in find_codes(office.check("--with-origin", expected=1))

    def test_version_that_the_registry_does_not_list_passes_neither_a_pin_nor_a_swap(self, office):
        office.pin(office.address)
        del office.releases[OLD]
        office.check(expected=3)
        office.project.write({POLICY: ""})
        office.mirrored[OLD][LINUX] = build_package(KNOWN, OLD, LINUX, "swapped")
        assert office.check(expected=None).code in {1, 3}

    def test_approved_build_whose_zh_opentofu_has_locked(self, office):
        office.use(host=OPENTOFU_HOST)
        own = office.build(LINUX)
        office.lock(*own.hashes, *office.mirrored[OLD][DARWIN].hashes)
        assert "other-bytes" in find_codes(office.check(expected=1))
        office.approve(LINUX, f"{datetime.now(UTC):%Y-%m-%dT00:00:00Z}")
        assert_left_out(office.check(), LeftOutOrigin.OWN_ARCHIVE)

        swapped = office.mirrored[OLD][DARWIN] = build_package(KNOWN, OLD, DARWIN, "swapped")
        office.lock(*own.hashes, *swapped.hashes)
        assert "other-bytes" in find_codes(office.check(expected=1))

    @pytest.mark.parametrize("cause", [LeftOutOrigin.OWN_ARCHIVE, LeftOutOrigin.ZIPPED_AGAIN])
    def test_only_an_approval_in_force_excuses_a_patch(self, office, cause):
        office.use(host=OPENTOFU_HOST)
        office.project.commit()
        own = office.build(LINUX)
        if cause is LeftOutOrigin.OWN_ARCHIVE:
            office.lock(*own.hashes, *office.mirrored[OLD][DARWIN].hashes)
        else:
            office.zip_again(DARWIN)
        office.approve(LINUX, "2020-01-01T00:00:00Z")
        office.check(expected=1)
        office.approve(LINUX, f"{datetime.now(UTC):%Y-%m-%dT00:00:00Z}")
        office.check("--base=HEAD", expected=1)
        office.project.commit()
        assert_left_out(office.check(), cause)

    def test_same_files_in_another_zip(self, office):
        office.zip_again(LINUX)
        assert_left_out(office.check(), LeftOutOrigin.ZIPPED_AGAIN)

    @pytest.mark.parametrize("lists_hashes", [True, False])
    def test_added_platform_costs_no_download_from_the_registry(self, office, lists_hashes):
        office.lists_hashes = lists_hashes
        office.build(ADDED)
        assert_left_out(office.check(), LeftOutOrigin.ADDED_PLATFORM)
        assert not any(path.endswith(".zip") for path in office.list_outside_requests())

    def test_added_platform_beside_an_approved_build(self, office):
        office.build(LINUX)
        office.build(ADDED)
        office.approve(LINUX, f"{datetime.now(UTC):%Y-%m-%dT00:00:00Z}")
        assert_left_out(office.check(), LeftOutOrigin.ADDED_PLATFORM)

    def test_added_platform_that_the_root_does_not_lock_changes_nothing(self, office):
        office.mirrored[OLD][ADDED] = build_package(KNOWN, OLD, ADDED, "own")
        assert find_codes(office.check(), "warning") == set()

    def test_added_platform_does_not_pass_a_pin(self, office):
        office.build(ADDED)
        office.pin(office.address)
        assert LeftOutOrigin.ADDED_PLATFORM.label in office.check(expected=3).out

    @pytest.mark.parametrize("lacks_release", [True, False])
    def test_registry_does_not_confirm_a_package_that_init_cannot_get(self, office, lacks_release):
        del office.mirrored[OLD][LINUX]
        if lacks_release:
            del office.mirrored[OLD]
        assert (
            LeftOutOrigin.NOT_MIRRORED.label
            in office.check("--platform=auto", f"--platform={LINUX}", expected=None).out
        )
        assert office.run("check", expected=None).code != 0


class TestNames:
    @pytest.mark.parametrize(
        ("host", "pin", "has_zh", "is_sent"),
        [
            (HOST, "", True, False),
            (HOST, f"{HOST}/*/*", True, False),
            (HOST, f"{HOST}/hashicorp/*", False, False),
            (OPENTOFU_HOST, f"{OPENTOFU_HOST}/hashicorp/*", True, False),
            (HOST, f"{HOST}/hashicorp/*", True, True),
            (HOST, f"{HOST}/{PRIVATE}", False, True),
            (HOST, f"{HOST}/hashicorp/terraform-provider-ledger", False, False),
        ],
    )
    def test_unlisted_name_is_sent_only_if_a_pin_shows_that_it_is_public(self, office, host, pin, has_zh, is_sent):
        office.use(PRIVATE, host)
        if has_zh:
            office.lock(*office.mirrored[OLD][LINUX].hashes)
        if pin:
            office.pin(pin)
        office.check(expected=0 if is_sent else None)
        assert bool(office.list_outside_requests()) is is_sent

    @pytest.mark.parametrize(
        ("options", "policy"),
        [
            ((MIRROR,), ""),
            ((), WITHOUT_ORIGIN),
            ((), TRUSTED_MIRROR),
            ((), f'sources {{\n providers = ["{HOST}/{KNOWN}"]\n in_house = true\n}}\n'),
            (("--offline",), ""),
        ],
        ids=["--source", "with_origin = false", "trusted", "in-house", "--offline"],
    )
    def test_options_and_rules_that_turn_it_off(self, office, options, policy):
        office.project.write({POLICY: policy})
        office.check(*options, expected=None)
        assert office.list_outside_requests() == []

    def test_setting_for_another_provider_does_not(self, office):
        office.project.write({POLICY: WITHOUT_ORIGIN.replace("*/*/*", "hashicorp/aws")})
        office.build(LINUX)
        office.check(expected=1)

    def test_bundle_records_only_the_mirror(self, office, tmp_path):
        office.run("bundle", "-o", tmp_path / "evidence.tar")
        result = office.check("--evidence", tmp_path / "evidence.tar", expected=None)
        assert len(result.report["sources"]) == 1

    def test_host_block_for_providers_turns_it_off(self, office):
        with Path(office.project.lockwarden.environment["TF_CLI_CONFIG_FILE"]).open("a") as file:
            file.write(f'host "{HOST}" {{ services = {{ "providers.v1" = "{MIRROR_URL}v1/" }} }}\n')
        office.check()
        assert office.list_outside_requests() == []

    def test_mirror_that_the_client_trusts_turns_it_off(self, office):
        office.use(host=OPENTOFU_HOST)
        configure(office.project, NETWORK_MIRROR.replace("}", "trust_all_hashes = true\n}"))
        office.check()
        assert office.list_outside_requests() == []

    @pytest.mark.parametrize(("other_methods", "expected"), [((), 0), ((NETWORK_MIRROR,), 1)])
    def test_committed_mirror_turns_it_off_unless_there_is_another(self, office, other_methods, expected):
        office.build(LINUX)
        write_packed(office.project.directory / "packages", office.list_copies())
        configure(office.project, 'filesystem_mirror { path = "packages" }', *other_methods)
        office.project.commit()
        office.check(expected=expected)
        assert bool(office.list_outside_requests()) is bool(other_methods)


class TestMirrorReview:
    @pytest.fixture
    def company(self, office, known_releases):
        """The root also locks a provider whose name the registry must not get, and the mirror has an own build."""
        private = known_releases[f"{HOST}/{PRIVATE}", OLD]
        office.build(LINUX)
        office.project.write({"main.tf": render_configuration({KNOWN: "", PRIVATE: ""})})
        with office.project.lock_file.open("a") as file:
            file.write(render_entry(private, [build_package(PRIVATE, OLD, LINUX, "unknown").h1]))
        copy = MirroredRelease(address=f"{HOST}/{PRIVATE}", version=OLD, packages=private.packages)
        return SimpleNamespace(project=office.project, world=office.build_world(copy))

    @pytest.mark.parametrize(("name", "is_trusted"), [(KNOWN, False), (PRIVATE, False), (PRIVATE, True)])
    def test_it_says_what_it_withholds_from_the_registry(self, company, name, is_trusted):
        if is_trusted:  # The hash is then unexplained, so `C` would search the mirror for it.
            rule = f'mirror "{MIRROR_URL}" {{\n trusted = true\n providers = ["{HOST}/{PRIVATE}"]\n}}\n'
            company.project.write({POLICY: rule})

        async def scenario(driver):
            await select(driver, name)
            await driver.press("C")
            if name == PRIVATE:
                await driver.press("enter")
            await driver.until_shown("1 other release not compared", "press O")

        open_review(company, scenario)

    @pytest.mark.parametrize("is_published", [True, False])
    def test_upgrade_to_an_own_build_passes_without_the_registry(self, office, is_published):
        if not is_published:
            del office.releases[NEW]
        own = office.build(LINUX, NEW)
        office.project.commit()

        async def scenario(driver):
            await choose_latest(driver, KNOWN)
            await give_reason(driver, *(["A"] if is_published else ["space", "down", "space"]))
            await driver.until_shown("Write")
            await driver.press("y")
            await driver.until(lambda: own.h1 in office.project.lock_file.read_text())

        open_review(SimpleNamespace(project=office.project, world=office.build_world()), scenario)
        office.project.commit()
        for office.failing in (None, ""):
            office.check()

    def test_own_version_that_a_bot_has_locked_can_be_approved(self, office):
        del office.releases[NEW]
        office.project.commit()
        office.lock(version=NEW)
        assert "press `C`" in office.run("check", expected=1).out

        async def scenario(driver):
            await select(driver, KNOWN)
            await driver.press("C")
            await driver.until_shown("WITHDRAWN")
            await give_reason(driver, "space", "down", "space")
            await driver.until_shown("Write")
            await driver.press("y")
            await driver.until((office.project.directory / APPROVALS).exists)

        open_review(SimpleNamespace(project=office.project, world=office.build_world()), scenario)
        for office.failing in (None, ""):
            office.check()


class TestWrites:
    def test_upgrade_refuses_another_build(self, office):
        office.build(LINUX, NEW)
        before = office.project.lock_file.read_text()
        assert "with_origin = false" in office.run("upgrade", "--all", expected=1).out
        assert office.project.lock_file.read_text() == before

    @pytest.mark.parametrize("command", ["fix", "lock"])
    def test_unapproved_own_build_keeps_its_hash(self, office, command):
        office.build(LINUX)
        before = office.project.lock_file.read_text()
        office.run(command, expected=None)
        assert office.project.lock_file.read_text() == before

    @pytest.mark.parametrize("host", [HOST, OPENTOFU_HOST])
    @pytest.mark.parametrize(
        ("command", "adds_platform"),
        [
            ("upgrade --all", False),  # The next build of an added platform needs an approval.
            *product(["fix", "lock --platform=all", f"lock --platform={WINDOWS}"], [False, True]),
        ],
    )
    def test_write_is_the_same_as_without_the_registry(self, office, host, adds_platform, command):
        office.use(host=host)
        if adds_platform:
            office.build(ADDED)
        results = []
        for office.failing in ("", None):
            office.lock()
            results.append((office.run(*command.split(), expected=None).code, office.project.lock_file.read_text()))
        assert results[1] == results[0]

    def test_pinned_provider_is_upgraded_with_the_mirrors_hashes(self, office):
        office.pin(office.address)
        office.run("upgrade", "--all")
        locked = office.project.lock_file.read_text()
        assert {package.h1 for package in office.mirrored[NEW].values()} == set(re.findall(r'"((?:h1|zh):.*)"', locked))
        office.check()

    def test_publishers_checksums_show_no_platform_in_use(self, office):
        office.lock(*list_hashes(office.releases[OLD], (LINUX, DARWIN)))
        office.run("upgrade", "--all")
        office.failing = ""
        office.check()


class TestContradictedRelease:
    @pytest.mark.parametrize("code", ["version-withdrawn", "signature-bad"])
    def test_it_fails_only_while_it_is_new_in_the_repository(self, office, code):
        if code == "version-withdrawn":
            del office.releases[NEW]
        else:
            office.releases[NEW] = replace(office.releases[NEW], signature=office.releases[OLD].signature)
        office.project.commit()
        office.run("upgrade", "--all", expected=1)
        assert NEW not in office.project.lock_file.read_text()

        office.lock(version=NEW)
        assert find_codes(office.check("--base=HEAD", expected=1)) == {code}
        office.project.commit()
        office.project.write({f"copy/{name}": (office.project.directory / name).read_text() for name in ROOT_FILES})
        office.check("-r", "--base=HEAD")

    def test_each_locked_package_needs_a_merged_approval(self, office):
        del office.releases[NEW]
        office.approve(LINUX, version=NEW)
        office.project.commit()
        office.lock(version=NEW)
        office.approve(DARWIN, version=NEW)
        office.check("--base=HEAD", expected=1)
        office.lock(office.mirrored[NEW][LINUX].h1, version=NEW)
        office.check("--base=HEAD", f"--platform={LINUX}")

    def test_locked_release_of_a_pinned_provider_is_not_new_to_fix(self, office):
        office.pin(office.address)
        del office.releases[OLD]
        office.project.commit()
        assert "does not list version" not in office.run("fix", expected=3).out

    def test_block_page_is_no_bad_signature(self, office):
        office.project.commit()
        office.failing, office.page = "SHA256SUMS", b"<html><body>Blocked by policy</body></html>"
        office.run("upgrade", "--all")
        assert office.mirrored[NEW][LINUX].h1 in office.list_locked("h1")

    def test_block_page_in_place_of_the_signature_has_a_way_out(self, office):
        office.project.commit()
        office.failing, office.page = "SHA256SUMS.sig", b"<html><body>Blocked by policy</body></html>"
        office.run("upgrade", "--all", expected=1)
        office.project.write({POLICY: WITHOUT_ORIGIN})
        office.project.commit()
        office.run("upgrade", "--all")
        assert office.mirrored[NEW][LINUX].h1 in office.list_locked("h1")


class TestRequiredChecksums:
    @staticmethod
    def require(office, *platforms):
        rules = ['schemes = ["h1", "zh"]', *([f"platforms = {json.dumps(platforms)}"] if platforms else [])]
        office.project.write({POLICY: render_rule("require", *rules)})

    def test_fix_and_upgrade_lock_what_a_mirror_only_job_can_verify(self, office):
        self.require(office, DARWIN)
        office.run(*list_commands(office.run("check", expected=1).out, "fix")[0])
        assert office.list_locked("zh") == {office.mirrored[OLD][DARWIN].zh}
        office.run("upgrade", "--all")
        assert office.list_locked("zh") == {office.mirrored[NEW][DARWIN].zh}
        office.failing = ""
        office.check()

    @pytest.mark.parametrize("is_patch_served", [True, False])
    def test_patched_platform_gets_none(self, office, is_patch_served):
        self.require(office, LINUX, DARWIN)
        office.build(LINUX)
        office.approve(LINUX)
        if not is_patch_served:
            office.mirrored[OLD][LINUX] = office.releases[OLD].packages[LINUX]
        office.run("lock", f"--platform={DARWIN}", "--platform=auto", expected=None)
        assert office.list_locked("zh") == {office.mirrored[OLD][DARWIN].zh}

    def test_unpacked_mirror_gets_a_hint_that_finishes(self, office, tmp_path):
        write_unpacked(tmp_path / "packages", office.list_copies())
        configure(office.project, f'filesystem_mirror {{ path = "{tmp_path / "packages"}" }}')
        self.require(office, LINUX)
        report = office.run("check", expected=1).out
        assert not list_commands(report, "fix")
        assert "--with-origin" in report
        office.run("fix", "--with-origin")
        office.check()


class TestLaggingMirror:
    @pytest.mark.parametrize("had_platform", [True, False])
    def test_only_a_platform_that_the_mirror_had_warns(self, office, had_platform):
        office.project.commit()
        del office.mirrored[NEW][DARWIN]
        if not had_platform:
            del office.mirrored[OLD][DARWIN]
        for report in (office.run("upgrade", "--all", "--with-origin"), office.run("check", "--base=HEAD")):
            assert ("install-fails" in list_codes(report.out)) is had_platform
            assert (f"would fail on {DARWIN}" in report.out) is had_platform


class TestConflictWithUnlistedVersion:
    def write_conflict(self, office, ours, theirs):
        sides = []
        for version in (ours, theirs):
            office.lock(version=version)
            sides.append(office.project.lock_file.read_text())
        office.project.lock_file.write_text(f"<<<<<<< ours\n{sides[0]}=======\n{sides[1]}>>>>>>> theirs\n")

    def test_only_a_person_takes_it_from_the_other_side(self, office):
        office.project.commit()
        del office.releases[NEW]
        self.write_conflict(office, OLD, NEW)
        _, take = list_commands(office.run("resolve", "--write", expected=1).out, "resolve")
        assert "<<<<<<<" in office.project.lock_file.read_text()
        office.run(*take)
        assert office.list_locked("h1") == {package.h1 for package in office.mirrored[NEW].values()}

    @pytest.mark.parametrize("excuse", ["ours", "approved", "blocked registry"])
    def test_honest_merge_needs_no_option(self, office, excuse):
        del office.releases[NEW]
        if excuse == "approved":
            office.approve(LINUX, version=NEW)
            office.approve(DARWIN, version=NEW)
        if excuse == "blocked registry":
            office.failing = ""
        office.project.commit()
        self.write_conflict(office, *((NEW, OLD) if excuse == "ours" else (OLD, NEW)))
        office.run("resolve", "--write")
        assert office.list_locked("h1") == {package.h1 for package in office.mirrored[NEW].values()}


class TestPatches:
    @pytest.fixture
    def patched(self, office):
        office.build(LINUX)
        office.approve(LINUX)
        office.project.commit()
        return office

    @pytest.mark.parametrize("failing", [None, ""], ids=["connected", "mirror only"])
    def test_upgrade_drops_a_patch_only_for_a_named_version(self, patched, failing):
        patched.failing = failing
        refusal = patched.run("upgrade", "--all", expected=1).out
        assert patched.mirrored[OLD][LINUX].h1 in patched.list_locked("h1")
        patched.run(*list_commands(refusal, "upgrade")[0])
        assert "approved-build-missing" in find_codes(patched.check("--base=HEAD"), "warning")

    @pytest.mark.parametrize("cause", ["excluded", "gone from the mirror"])
    def test_version_that_cannot_stay_is_left(self, patched, cause):
        if cause == "excluded":
            patched.project.write({"main.tf": render_configuration({KNOWN: f">= {NEW}"})})
        else:
            del patched.mirrored[OLD]
        assert "approved-build-missing" in list_codes(patched.run("upgrade", "--all").out)

    @pytest.mark.parametrize("is_ours", [True, False])
    @pytest.mark.parametrize("has_successor", [True, False])
    def test_resolve_drops_a_patch_only_for_a_named_version(self, patched, is_ours, has_successor):
        if has_successor:
            patched.build(LINUX, NEW)
            patched.approve(LINUX, version=NEW)
            patched.project.commit()
        old = patched.project.lock_file.read_text()
        patched.lock(version=NEW)
        new = patched.project.lock_file.read_text()
        ours, theirs = (old, new) if is_ours else (new, old)
        conflict = f"<<<<<<< ours\n{ours}=======\n{theirs}>>>>>>> theirs\n"
        patched.project.lock_file.write_text(conflict)

        report = patched.run("resolve", "--write", expected=0 if has_successor else 1).out
        assert "unexplained" not in report
        if not has_successor:
            assert patched.project.lock_file.read_text() == conflict
            keep, leave = list_commands(report, "resolve")
            patched.run(*keep)
            assert patched.mirrored[OLD][LINUX].h1 in patched.list_locked("h1")
            patched.project.lock_file.write_text(conflict)
            patched.run(*leave)
        assert patched.list_locked("h1") == {package.h1 for package in patched.mirrored[NEW].values()}

    @pytest.mark.parametrize("operation", ["merge", "rebase"])
    def test_resolve_sees_a_patch_whose_approval_is_in_the_same_commit(self, office, operation):
        directory = office.project.directory
        office.project.commit()
        git(directory, "checkout", "-b", "patch")
        patch = office.build(LINUX)
        office.approve(LINUX)
        office.project.commit()
        git(directory, "checkout", "-b", "bump", "HEAD~1")
        office.lock(version=NEW)
        office.project.commit()
        with pytest.raises(subprocess.CalledProcessError):
            git(directory, *{"merge": ("merge", "patch"), "rebase": ("rebase", "bump", "patch")}[operation])

        commands = list_commands(office.run("resolve", "--write", expected=1).out, "resolve")
        keep = "resolve", "--write", "--take", f"{office.address}={OLD}"
        # In a rebase, the approval belongs to the change, so it applies only after it is merged.
        is_refused = operation == "rebase"
        assert (keep in map(tuple, commands)) is not is_refused
        office.run(*keep, expected=1 if is_refused else 0)
        assert ("<<<<<<<" in office.project.lock_file.read_text()) is is_refused
        assert patch.h1 in office.list_locked("h1")

    @pytest.mark.parametrize("has_successor", [True, False])
    def test_conflict_screen_does_not_drop_a_patch_either(self, patched, has_successor):
        if has_successor:
            patched.build(LINUX, NEW)
            patched.approve(LINUX, version=NEW)
            patched.project.commit()
        ours = patched.project.lock_file.read_text()
        patched.lock(version=NEW)
        conflict = f"<<<<<<< ours\n{ours}=======\n{patched.project.lock_file.read_text()}>>>>>>> theirs\n"
        patched.project.lock_file.write_text(conflict)

        async def scenario(driver):
            await driver.press("m")
            await driver.settle()
            assert ("a refused version" in driver.text) is not has_successor
            await driver.press("w")
            if has_successor:
                await confirm(driver)
            await driver.settle()
            assert not isinstance(driver.app.screen, FileDiffScreen)

        open_review(SimpleNamespace(project=patched.project, world=patched.build_world()), scenario)
        assert (patched.project.lock_file.read_text() == conflict) is not has_successor

    def test_approved_successor_needs_no_registry(self, patched):
        successor = patched.build(LINUX, NEW)
        patched.approve(LINUX, version=NEW)
        patched.project.commit()
        patched.failing = ""
        patched.run("upgrade", "--all")
        assert successor.h1 in patched.list_locked("h1")
        assert "approved-build-missing" not in find_codes(patched.check("--base=HEAD"), "warning")

    @pytest.mark.parametrize("failing", [None, ""], ids=["connected", "mirror only"])
    def test_only_a_merged_approval_lets_a_patch_replace_the_publishers_hash(self, office, failing):
        office.failing = failing
        office.project.commit()
        office.build(LINUX)
        office.approve(LINUX)
        assert "change-hashes-swapped" in find_codes(office.check("--base=HEAD", expected=1))

        office.lock(*(office.releases[OLD].packages[platform].h1 for platform in (LINUX, DARWIN)))
        office.project.commit()
        office.lock()
        office.check("--base=HEAD")

    @pytest.mark.parametrize("failing", [None, ""], ids=["connected", "mirror only"])
    def test_publishers_hash_cannot_replace_a_patch(self, patched, failing):
        patched.failing = failing
        patched.mirrored[OLD][LINUX] = patched.releases[OLD].packages[LINUX]
        patched.approve(LINUX)
        patched.project.commit()
        patched.lock()
        assert "change-hashes-swapped" in find_codes(patched.check("--base=HEAD", expected=1))

    def test_fill_mirror_names_the_sources_that_have_the_patch(self, patched, tmp_path):
        command = ("fill-mirror", "--output", tmp_path / "filled")
        result = patched.run(*command, "--format=json", expected=1)
        assert "approved-build-missing" not in result.out
        (options,) = set(re.findall(r"`(--source [^`]+)`", result.out))
        patched.run(*command, *options.split())
        (archive,) = (tmp_path / "filled").rglob(f"*{LINUX}.zip")
        assert archive.read_bytes() == patched.mirrored[OLD][LINUX].archive


class TestNewSigner:
    def test_rotation_needs_a_pin(self, office, signed_by_stranger):
        office.project.commit()
        office.releases[NEW] = signed_by_stranger[NEW]
        del office.mirrored[OLD]
        refusal = office.run("upgrade", "--all", expected=1).out
        office.run(*list_commands(refusal, "pin")[0])
        office.run("upgrade", "--all")
        office.check("--base=HEAD")

    def test_ignore_block_accepts_a_rotation_that_another_zip_does_not_hide(self, office, signed_by_stranger):
        office.project.commit()
        office.releases[NEW] = signed_by_stranger[NEW]
        office.mirrored[NEW][LINUX] = zip_again(office.mirrored[NEW][LINUX])
        office.lock(version=NEW)
        assert find_codes(office.check("--base=HEAD", expected=1)) == {"change-new-signer"}

        office.lock()
        office.project.write({POLICY: IGNORE_SIGNER})
        office.project.commit()
        office.run("upgrade", "--all")
        for office.failing in (None, ""):
            office.check("--base=HEAD")

    def test_release_that_the_cache_saw_with_another_signer_needs_a_decision(self, office, signed_by_stranger):
        office.check()
        office.releases = dict(signed_by_stranger)
        office.run("upgrade", "--all", expected=1)
        office.project.write({POLICY: IGNORE_SIGNER})
        office.run("upgrade", "--all")
        assert office.mirrored[NEW][LINUX].h1 in office.list_locked("h1")

    def test_pin_still_rejects_another_key(self, office, signed_by_stranger):
        office.pin(office.address)
        office.releases[OLD] = signed_by_stranger[OLD]
        assert "key-changed" in find_codes(office.check(expected=1))


class TestHintsThatFinish:
    def test_hint_for_the_dropped_zh_hashes_locks_them(self, office):
        office.mirrored = {version: dict(release.packages) for version, release in office.releases.items()}
        office.lock(*list_hashes(office.releases[OLD], (LINUX, DARWIN)))
        office.project.commit()
        office.run("upgrade", KNOWN)
        report = office.run("check").out
        assert list_codes(report) == ["change-protection-removed"]

        (command,) = list_commands(report, "lock")
        office.run(*command)
        assert list_codes(office.run("check").out) == []

    def test_lagging_mirror_beside_direct_is_filled_after_locking(self, office, tmp_path):
        configure(office.project, NETWORK_MIRROR, "direct {}")
        office.project.commit()
        del office.mirrored[NEW]
        refusal = office.run("upgrade", KNOWN, expected=1).out
        assert "`--source direct`" in refusal

        office.run("upgrade", KNOWN, "--source=direct")
        (command,) = list_commands(refusal, "fill-mirror")
        office.run(*(tmp_path / "filled" if word == "DIR" else word for word in command))
        assert list((tmp_path / "filled").rglob(f"*_{NEW}_*.zip"))

    def test_patched_root_is_not_sent_to_the_registry(self, office):
        configure(office.project, NETWORK_MIRROR, "direct {}")
        office.build(LINUX)
        office.approve(LINUX, f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}")
        office.project.commit()
        del office.mirrored[NEW]
        assert "--source direct" not in office.run("upgrade", KNOWN, expected=1).out

    def test_hint_for_the_dropped_h1_hashes_needs_no_registry(self, office):
        office.lock(*list_hashes(office.releases[OLD], (LINUX, DARWIN)))
        office.project.commit()
        office.lock(*list_hashes(office.releases[OLD], ()))
        commands = list_commands(office.run("check", expected=1).out, "lock")
        assert commands
        assert not any("--with-origin" in command for command in commands)


class TestInit:
    """`init` has the result of `check`, but writes only rules that a job without the registry can pass."""

    @staticmethod
    def lock_signed_checksums(office):
        """Only the registry can confirm the `zh` for Windows."""
        office.lock(*list_hashes(office.releases[OLD], [LINUX, DARWIN]))

    @pytest.mark.parametrize("policy", ["", "# Ours\n"])
    def test_passes_where_check_passes(self, office, policy):
        self.lock_signed_checksums(office)
        if policy:
            office.project.write({POLICY: policy})
        office.run("init", "--write")
        office.check()

    def test_fails_where_check_fails(self, office):
        office.build(LINUX)
        (command,) = list_commands(office.run("init", expected=1).err, "check")
        assert "other-bytes" in list_codes(office.run(*command, expected=1).out)

    @pytest.mark.parametrize("policy", ["", "# Ours\n"])
    def test_job_without_the_registry_passes_the_policy(self, office, policy):
        if policy:
            office.project.write({POLICY: policy})
        office.run("init", "--write", f"--platform={LINUX},{DARWIN}")
        written = parse_generated_policy((office.project.directory / POLICY).read_bytes())
        assert (written.keys, written.sources, set(map(str, written.platforms))) == ((), (), {LINUX, DARWIN})
        office.failing = ""
        office.check()

    def test_platform_that_only_the_registry_has_is_not_required(self, office):
        office.lock(*(package.h1 for package in office.releases[OLD].packages.values()))
        proposed = parse_generated_policy(office.run("init").out.encode())
        assert set(map(str, proposed.platforms)) == {LINUX, DARWIN}

    def test_blocked_registry_stops_nothing(self, office):
        office.failing = ""
        office.run("init", "--write")
        office.check()

    def test_printed_command_adds_the_pins(self, office):
        (command,) = list_commands(office.run("init", "--write").out, "init")
        office.run(*command)
        written = parse_generated_policy((office.project.directory / POLICY).read_bytes())
        assert [key.fingerprint for key in written.keys] == [office.releases[OLD].offered[0].fingerprint]

    @pytest.mark.parametrize(
        ("name", "policy"),
        [(PRIVATE, ""), (KNOWN, WITHOUT_ORIGIN), (KNOWN, TRUSTED_MIRROR)],
        ids=["private", "off", "trusted"],
    )
    def test_sends_no_name_that_check_withholds(self, office, name, policy):
        office.use(name)
        office.project.write({POLICY: policy})
        office.run("init")
        assert office.list_outside_requests() == []

    def test_current_pin_shows_that_a_provider_is_public(self, office):
        office.use(PRIVATE)
        self.lock_signed_checksums(office)
        office.run("init", expected=3)
        office.pin(office.address)
        office.run("init")
        office.check()
