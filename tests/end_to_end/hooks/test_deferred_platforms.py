"""`--defer-other-platforms`: what the hook leaves to CI, and when it checks everything after all."""

import json
import re
import shlex
import sys
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from builders.versioned_releases import LOCK_FILE, list_hashes, make_key, render_entry, render_header
from end_to_end.support.mirrors.company import NEW, OCI, OLD, PACKED, POLICY, zip_again
from end_to_end.support.mirrors.compared_mirror import ADDRESS, LISTED, NAME, PLATFORMS, UNLISTED
from end_to_end.support.repositories.checkouts import run_shell
from end_to_end.support.repositories.fix_project import PLANTED_H1, PLANTED_ZH, list_codes, render_rule
from end_to_end.support.repositories.rule_changes import MAIN, render_ban
from end_to_end.support.repositories.wide_bump import DEFER, IN_COMMIT, OWN, REQUIRED, UNUSED, WideBump, without

from lockwarden.demo.releases import sign_release
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

EVERY = len(PLATFORMS)
OTHERS = EVERY - 1
WITH_ORIGIN = "--with-origin"
EXTRA = "freebsd_amd64"
ATTEMPTS = 3
"""A failed download is retried twice."""


@pytest.fixture
def bump(compared_mirror) -> WideBump:
    return WideBump.create(compared_mirror)


@pytest.fixture
def unreported(compared_mirror) -> WideBump:
    """Like Terraform's, this registry reports no `h1`."""
    return WideBump.create(compared_mirror, reports_h1=False)


def count_left_to_ci(output: str) -> int:
    """Read the number from the result line."""
    match = re.search(r"^(?:Passed|Failed|Incomplete): .*?(\d+) h1 hash\w* \w+ left to CI", output, re.MULTILINE)
    return int(match[1]) if match else 0


def assert_defers(bump: WideBump, *options: str, downloads: int = 1, left: int = OTHERS, **keywords) -> None:
    result = bump.run_hook(DEFER, *options, **keywords)
    assert (bump.downloads, count_left_to_ci(result.out)) == (downloads, left)


def assert_checks_in_full(bump: WideBump, *options: str, expected: int = 0) -> None:
    """The option must change neither the findings nor the downloads."""
    plain = bump.run_hook(*options, expected=expected)
    downloads = bump.downloads
    deferring = bump.run_hook(DEFER, *options, expected=expected)
    assert (list_codes(deferring.out), bump.downloads) == (list_codes(plain.out), downloads)
    assert count_left_to_ci(deferring.out) == 0


class TestSoundBump:
    @pytest.mark.parametrize("reports_h1", [True, False])
    def test_one_download_and_no_later_run_inherits_the_rest(self, compared_mirror, reports_h1):
        bump = WideBump.create(compared_mirror, reports_h1=reports_h1)
        assert_defers(bump)
        bump.mirror.run("check", "dev", expected=0)
        assert bump.downloads == OTHERS

    def test_without_the_option_every_package_is_downloaded(self, bump):
        assert not bump.run_hook().out
        assert bump.downloads == EVERY

    @pytest.mark.parametrize("option", ["-q", "-v"])
    def test_result_line_counts_the_hashes(self, bump, option):
        assert_defers(bump, option)

    def test_deferred_hashes_are_unchecked(self, bump):
        verdicts = re.findall(r"^ +(\w+) +\w+ +h1:", bump.run_hook(DEFER, "-v").out, re.MULTILINE)
        assert sorted(verdicts) == ["confirmed", *["unchecked"] * OTHERS]

    @pytest.mark.parametrize("automatic", [(), ("--platform=auto",)])
    def test_named_platform_is_hashed_beside_this_machines(self, bump, automatic):
        assert_defers(bump, f"--platform={UNUSED}", *automatic, downloads=2, left=OTHERS - 1)

    def test_all_platforms_leaves_nothing(self, bump):
        assert_defers(bump, "--platform=all", downloads=EVERY, left=0)

    @pytest.mark.parametrize(("cached", "left"), [(UNUSED, OTHERS - 1), ("all", 0)])
    def test_cached_packages_are_checked(self, unreported, cached, left):
        unreported.serve()
        unreported.mirror.run("check", "dev", f"--platform={OWN}", f"--platform={cached}")
        assert_defers(unreported, downloads=0, left=left, is_cold=False)

    def test_roots_that_agree_share_the_download(self, bump):
        bump.lock(root="prod")
        assert_defers(bump, left=2 * OTHERS)

    def test_skipped_root_may_disagree(self, bump):
        bump.lock(root="prod", platforms=[OWN, REQUIRED])
        bump.team.git("add", "prod")
        bump.team.git("commit", "-m", "Add a root")
        bump.lock(root="prod", platforms=[OWN, REQUIRED], constraint=">= 1")
        assert_defers(bump)

    def test_trust_in_the_registry_confirms_no_deferred_hash(self, bump):
        bump.commit_policy(render_rule("require", f'platforms = ["{REQUIRED}"]'))
        assert_defers(bump, "--trust-registry-hashes")

    @pytest.mark.parametrize("kind", [LISTED, UNLISTED, PACKED, OCI])
    def test_mirror_with_the_origin(self, bump, kind):
        bump.mirror.kind = kind
        bump.mirror.configure(bump.mirror.method)
        assert_defers(bump, WITH_ORIGIN, downloads=int(kind != PACKED))

    @pytest.mark.parametrize("kind", [LISTED, PACKED, OCI])
    def test_mirror_that_lacks_a_required_platform_gets_the_same_error(self, bump, kind):
        bump.mirror.kind = kind
        bump.mirror.configure(bump.mirror.method)
        del bump.mirror.packages[NEW][REQUIRED]
        plain, deferring = (bump.run_hook(WITH_ORIGIN, *option, expected=1).out for option in ((), (DEFER,)))
        assert deferring.splitlines()[0] == plain.splitlines()[0]
        assert count_left_to_ci(deferring) == OTHERS

    def test_row_of_a_passing_root_has_the_caveat(self, bump):
        bump.lock(root="prod", constraint=">= 9")
        output = bump.run_hook(DEFER, expected=1).out
        assert re.search(rf"^✓ .* {OTHERS} hashes left to CI$", output, re.MULTILINE)

    def test_policy_edit_counts_what_its_comparison_left(self, bump):
        bump.team.merge()
        bump.team.project.write({POLICY: bump.render_policy() + render_rule("require", "lock_file = true")})
        assert_defers(bump)

    def test_hashes_of_a_bump_and_a_policy_edit_are_counted_once(self, bump):
        bump.team.project.write({POLICY: bump.render_policy() + render_rule("require", "lock_file = true")})
        assert_defers(bump)


def sign_again(bump: WideBump, key_maker, key=None, *, version=NEW, **changes) -> None:
    key = key or bump.new.offered[0]
    release = replace(bump.mirror.releases[version], offered=(key,), **changes)
    yesterday = datetime.now(UTC) - timedelta(days=1)
    bump.mirror.releases[version] = sign_release(release, maker=key_maker, key=key, at=yesterday)


def drop_required_platform(bump: WideBump, key_maker) -> None:
    sign_again(bump, key_maker, packages={name: item for name, item in bump.new.packages.items() if name != REQUIRED})
    bump.lock(platforms=without(REQUIRED))


def agree_with_false_h1(bump: WideBump, _) -> None:
    bump.edit_release(reported={UNUSED: (PLANTED_H1, bump.new.packages[UNUSED].zh)})
    bump.lock(PLANTED_H1, platforms=without(UNUSED))


def break_package(platform: str, response: Response):
    return lambda bump, _: bump.responses.update({bump.new.package_path(platform): response})


def break_metadata(platform: str, status: int):
    return lambda bump, _: bump.responses.update({bump.new.metadata_path(platform): Response.from_status(status)})


def edit_metadata(platform: str, **fields):
    def edit(bump: WideBump, _) -> None:
        bump.responses[bump.new.metadata_path(platform)] = Response.from_json(bump.new.metadata(platform) | fields)

    return edit


def point_at_old_signature(bump: WideBump, _) -> None:
    url = bump.mirror.releases[OLD].metadata(UNUSED)["shasums_signature_url"]
    edit_metadata(UNUSED, shasums_signature_url=url)(bump, _)


def old_h1(bump: WideBump) -> str:
    return bump.mirror.releases[OLD].packages[UNUSED].h1


FAULTS = {
    "planted zh": lambda bump, _: bump.lock(PLANTED_ZH),
    "one h1 too many": lambda bump, _: bump.lock(PLANTED_H1),
    "hash of an unknown scheme": lambda bump, _: bump.lock("h9:" + "A" * 43 + "="),
    "false h1 for this machine": lambda bump, _: bump.lock(PLANTED_H1, platforms=without(OWN)),
    "false h1 for a required platform": lambda bump, _: bump.lock(PLANTED_H1, platforms=without(REQUIRED)),
    "false h1 for an unused platform": lambda bump, _: bump.lock(PLANTED_H1, platforms=without(UNUSED)),
    "false h1 that the registry agrees with": agree_with_false_h1,
    "h1 of the old version": lambda bump, _: bump.lock(old_h1(bump), platforms=without(UNUSED)),
    "h1 swapped in place": lambda bump, _: bump.lock(PLANTED_H1, platforms=without(UNUSED), version=OLD),
    "required h1 is missing": lambda bump, _: bump.lock(platforms=without(REQUIRED)),
    "second root lacks a required h1": lambda bump, _: bump.lock(platforms=without(REQUIRED), root="prod"),
    "required platform is not published": drop_required_platform,
    "constraint is not met": lambda bump, _: bump.lock(constraint=">= 9"),
    "banned version": lambda bump, _: bump.commit_policy(bump.render_policy() + render_ban(NEW)),
    "another key": lambda bump, maker: sign_again(bump, maker, make_key(maker, "stranger")),
    "bad signature": lambda bump, _: bump.edit_release(signature=bump.mirror.releases[OLD].signature),
    "checksums are unavailable": lambda bump, _: bump.responses.update({bump.new.sums_path: Response.from_status(503)}),
    "own package is replaced": break_package(OWN, Response.from_bytes(b"PK")),
    "own package is missing": break_package(OWN, Response.from_status(404)),
    "own package is unavailable": break_package(OWN, Response.from_status(503)),
    "other package is replaced": break_package(UNUSED, Response.from_bytes(b"PK")),
    "other package is missing": break_package(UNUSED, Response.from_status(404)),
    "required metadata is unavailable": break_metadata(REQUIRED, 503),
    "required metadata is missing": break_metadata(REQUIRED, 404),
    "required metadata has an unsupported protocol": edit_metadata(REQUIRED, protocols=["7.0"]),
    "other metadata is unavailable": break_metadata(UNUSED, 503),
    "other metadata is missing": break_metadata(UNUSED, 404),
    "other metadata contradicts the checksums": edit_metadata(UNUSED, shasum="f" * 64),
    "other metadata names a bad signature": point_at_old_signature,
    "other metadata names no checksums": edit_metadata(UNUSED, shasums_url=""),
    "required metadata has no download URL": edit_metadata(REQUIRED, download_url=""),
    "other metadata has a refused download URL": edit_metadata(UNUSED, download_url="ftp://example.test/a.zip"),
}
LEFT_TO_CI = {"false h1 that the registry agrees with", "other package is replaced", "other package is missing"}
LEFT_TO_CI_IF_NO_H1_IS_REPORTED = {"false h1 for a required platform", "false h1 for an unused platform"}


@pytest.mark.parametrize("reports_h1", [True, False])
@pytest.mark.parametrize("fault", FAULTS)
def test_only_the_listed_faults_are_left_to_ci(narrow_mirror, key_maker, fault, reports_h1):
    bump = WideBump.create(narrow_mirror, reports_h1=reports_h1)
    FAULTS[fault](bump, key_maker)
    plain = bump.run_hook(expected=None)
    deferring = bump.run_hook(DEFER, expected=None)

    assert plain.code in {1, 3}
    if fault in LEFT_TO_CI or (fault in LEFT_TO_CI_IF_NO_H1_IS_REPORTED and not reports_h1):
        assert (deferring.code, count_left_to_ci(deferring.out)) == (0, len(narrow_mirror.platforms) - 1)
    else:
        assert deferring.code == plain.code
        assert set(list_codes(deferring.out)) <= set(list_codes(plain.out))


def remove_hash(bump: WideBump, root: str, hash_: str) -> None:
    text = bump.team.project.read_lock(root).replace(f'    "{hash_}",\n', "")
    bump.team.project.write({f"{root}/{LOCK_FILE}": text})


class TestFallback:
    def test_outage_is_incomplete_after_one_attempt_and_no_other_download(self, bump):
        path = bump.new.package_path(OWN)
        bump.responses[path] = Response.from_status(503)

        output = bump.run_hook(DEFER, expected=3).out

        assert (list_codes(output), count_left_to_ci(output), bump.downloads) == (["http-status"], 0, 0)
        assert bump.team.project.list_downloads().count(path) == ATTEMPTS

    def test_outage_of_another_platforms_metadata_costs_no_more_downloads(self, bump):
        bump.responses[bump.new.metadata_path(REQUIRED)] = Response.from_status(503)
        assert_defers(bump, left=0, expected=3)

    def test_outage_of_a_mirror_is_incomplete(self, bump):
        bump.mirror.configure(bump.mirror.method)
        bump.mirror.failure = Response.from_status(503)
        assert_defers(bump, WITH_ORIGIN, left=0, expected=3)

    def test_outage_does_not_hide_a_false_h1_for_this_machine(self, unreported):
        unreported.mirror.configure(unreported.mirror.method)
        unreported.mirror.failure = Response.from_status(503)
        unreported.lock(PLANTED_H1, platforms=without(OWN))
        assert_checks_in_full(unreported, WITH_ORIGIN, expected=1)

    def test_package_that_the_registry_lists_but_does_not_have(self, unreported):
        unreported.responses[unreported.new.metadata_path(OWN)] = Response.from_status(404)
        assert_checks_in_full(unreported, expected=3)

    def test_package_that_contradicts_the_checksums(self, unreported):
        unreported.responses[unreported.new.package_path(OWN)] = Response.from_bytes(b"PK")
        assert_checks_in_full(unreported, expected=1)

    def test_checksums_that_lack_a_platform(self, unreported, key_maker):
        release = unreported.new
        sums = b"".join(line for line in release.sums.splitlines(keepends=True) if UNUSED.encode() not in line)
        signature = key_maker.sign(release.offered[0], sums, at=datetime.now(UTC) - timedelta(1))
        unreported.responses[release.sums_path] = Response.from_bytes(sums)
        unreported.responses[release.signature_path] = Response.from_bytes(signature)
        remove_hash(unreported, "dev", release.packages[UNUSED].zh)
        assert_checks_in_full(unreported, expected=1)

    @pytest.mark.parametrize("claim", [{"shasum": "f" * 64}, {"filename": "other.zip"}])
    def test_metadata_that_contradicts_the_checksums(self, bump, claim):
        bump.responses[bump.new.metadata_path(REQUIRED)] = Response.from_json(bump.new.metadata(REQUIRED) | claim)
        assert_checks_in_full(bump, expected=1)

    @pytest.mark.parametrize("change", [None, {"package_size": 0}, {"hashes": []}])
    def test_packages_object_that_opentofu_rejects(self, bump, change):
        metadata = bump.new.metadata(REQUIRED)
        claim = metadata["packages"].pop(REQUIRED)
        if change is not None:
            metadata["packages"][REQUIRED] = claim | change
        bump.responses[bump.new.metadata_path(REQUIRED)] = Response.from_json(metadata)
        for option in ((), (DEFER,)):
            assert "install-fails" in list_codes(bump.run_hook(*option, expected=1).out)

    def test_mirror_without_the_origin(self, bump):
        bump.commit_policy("")
        bump.mirror.configure(bump.mirror.method)
        assert_checks_in_full(bump, expected=3)

    def test_entry_that_lacks_a_platform(self, unreported):
        unreported.lock(platforms=without(UNUSED))
        assert count_left_to_ci(unreported.run_hook(DEFER).out) == 0
        assert unreported.downloads >= OTHERS

    def test_release_that_lacks_a_required_platform(self, unreported, key_maker):
        drop_required_platform(unreported, key_maker)
        assert_checks_in_full(unreported, expected=1)

    def test_mirror_that_lists_another_package(self, bump):
        bump.mirror.configure(bump.mirror.method)
        bump.mirror.patch(UNUSED, version=NEW)
        assert_checks_in_full(bump, WITH_ORIGIN, expected=1)

    def test_mirror_that_serves_another_archive(self, bump):
        bump.mirror.kind = UNLISTED
        bump.mirror.configure(bump.mirror.method)
        bump.mirror.packages[NEW][OWN] = zip_again(bump.new.packages[OWN])
        assert_checks_in_full(bump, WITH_ORIGIN, expected=1)

    @pytest.mark.parametrize("kind", [LISTED, OCI])
    def test_mirror_that_lists_another_platforms_archive(self, bump, kind):
        bump.mirror.kind = kind
        bump.mirror.configure(bump.mirror.method)
        bump.mirror.packages[NEW][REQUIRED] = bump.new.packages[UNUSED]
        assert_checks_in_full(bump, WITH_ORIGIN, expected=1)

    def test_roots_that_disagree(self, unreported):
        unreported.lock(root="prod")
        remove_hash(unreported, "prod", unreported.new.packages[UNUSED].zh)
        assert_checks_in_full(unreported)

    def test_removed_hash(self, bump):
        bump.lock(PLANTED_ZH, version=OLD)
        bump.team.merge()
        bump.lock(version=OLD)
        assert_checks_in_full(bump)

    def test_move_between_registries(self, bump):
        old = replace(bump.new, address=f"registry.terraform.io/{NAME}")
        bump.mirror.releases["other registry"] = old
        bump.team.merge({f"dev/{LOCK_FILE}": render_header() + render_entry(old, list_hashes(old, PLATFORMS))})
        bump.lock()
        assert_checks_in_full(bump)

    @pytest.mark.parametrize("is_merged", [True, False])
    def test_approval(self, bump, is_merged):
        bump.mirror.approve(UNUSED, version=NEW)
        if is_merged:
            bump.team.git("add", ".lockwarden")
            bump.team.git("commit", "-m", "Approve")
        assert_defers(bump, downloads=EVERY, left=0)

    @pytest.mark.parametrize(("brings_approval", "downloads"), [(True, EVERY), (False, 1)])
    def test_approval_on_the_other_side_of_a_merge(self, bump, brings_approval, downloads):
        team = bump.team
        team.git("switch", "--create", "bump")
        team.project.write({POLICY: bump.render_policy() + render_rule("require", "lock_file = true")})
        if brings_approval:
            bump.mirror.approve(UNUSED, version=NEW)
        team.project.commit()
        team.git("switch", "-")
        team.git("merge", "--no-commit", "--no-ff", "bump")
        assert_defers(bump, downloads=downloads, left=EVERY - downloads)

    def test_bundle(self, bump, bundle):
        bump.serve()
        replay = bump.mirror.record(bundle, "dev")
        assert_defers(bump, *map(str, replay), downloads=0, left=0)


class TestWhereItApplies:
    @pytest.mark.parametrize(
        ("environment", "downloads"),
        [
            (IN_COMMIT, 1),
            ({"PRE_COMMIT": "1", "PRE_COMMIT_REMOTE_NAME": "origin"}, 1),
            ({"PRE_COMMIT": "1"}, EVERY),
            ({**IN_COMMIT, "CI": "true"}, EVERY),
            ({"PRE_COMMIT_REMOTE_NAME": "origin", "CI": "true"}, EVERY),
        ],
    )
    def test_only_git_on_a_developers_machine_defers(self, bump, environment, downloads):
        assert_defers(bump, downloads=downloads, left=EVERY - downloads, environment=environment)

    @pytest.mark.parametrize(
        "option", ["--format=json", "--format=sarif", "--report=junit:out.xml", "--explain=widget"]
    )
    def test_other_reports_reject_it(self, bump, option):
        assert DEFER in bump.run_hook(DEFER, option, expected=2).err

    @pytest.mark.parametrize("command", [("check",), ("fix", "--names-follow")])
    def test_other_commands_reject_it(self, bump, command):
        project = bump.team.project
        assert DEFER in project.lockwarden.run(*command, DEFER, folder=project.directory, expected=2, **IN_COMMIT).err

    @pytest.mark.parametrize(("branch", "expected", "left"), [("main", 1, 0), ("feature", 0, OTHERS)])
    def test_push_to_the_default_branch_gets_the_full_check(self, unreported, branch, expected, left):
        team = unreported.team
        unreported.lock(PLANTED_H1, platforms=without(UNUSED))
        team.project.commit()
        team.git("symbolic-ref", "refs/remotes/origin/HEAD", MAIN)
        push = {
            "PRE_COMMIT": "1",
            "PRE_COMMIT_FROM_REF": MAIN,
            "PRE_COMMIT_TO_REF": "HEAD",
            "PRE_COMMIT_REMOTE_NAME": "origin",
            "PRE_COMMIT_REMOTE_BRANCH": f"refs/heads/{branch}",
        }
        unreported.serve()
        arguments = ("check", "--names-follow", "--base=HEAD", DEFER, "--", f"dev/{LOCK_FILE}")
        result = team.project.lockwarden.run(*arguments, folder=team.project.directory, expected=expected, **push)
        assert count_left_to_ci(result.out) == left

    @pytest.mark.parametrize("options", [(), ("-v",)])
    def test_refused_commit_keeps_its_warning_but_does_not_say_passed(self, bump, options):
        bump.team.merge()
        bump.lock(PLANTED_H1, version=OLD)
        bump.team.git("add", "--all")
        bump.lock(version=OLD)
        bump.serve()
        project = bump.team.project
        arguments = ("check", "--names-follow", "--base=HEAD", DEFER, *options, "--")
        output = project.lockwarden.run(*arguments, folder=project.directory, expected=1, **IN_COMMIT).out
        assert list_codes(output) == ["change-version-down"]
        assert "Passed" not in output

    def test_plain_git_hook_defers_a_commit_and_a_merge_and_ci_finds_the_false_h1(self, unreported):
        team = unreported.team
        unreported.lock(PLANTED_H1, platforms=without(UNUSED))
        unreported.serve()
        command = f"{shlex.quote(sys.executable)} -I -m lockwarden.cli check --names-follow --base HEAD {DEFER} --"
        team.project.write(
            {f".git/hooks/{name}": f"#!/bin/sh\n{command}\n" for name in ("pre-commit", "pre-merge-commit")}
        )

        commit = run_shell(team, "chmod +x .git/hooks/*; git switch --create bump; git commit --all -m Bump")
        merge = run_shell(team, "git switch -; git commit --allow-empty -m Work; git merge --no-edit bump")

        assert (count_left_to_ci(commit.stderr), count_left_to_ci(merge.stderr)) == (OTHERS, OTHERS)
        assert unreported.downloads == 1
        assert list_codes(team.review(expected=1).out) == ["unexplained"]


class TestOutgoingRelease:
    """A bump leaves two of the 14 `h1` hashes."""

    def check(self, bump: WideBump, *options: str) -> tuple[int, str]:
        """Return the downloads of the old version, and the warning."""
        bump.lock(platforms=[OWN, REQUIRED])
        output = bump.run_hook(*options).out
        assert "change-protection-removed" in list_codes(output)
        return sum(OLD in path for path in bump.team.project.list_downloads()), output

    @pytest.mark.parametrize(("options", "expected"), [((), 1), ((DEFER,), 0)])
    def test_registry_names_the_platforms(self, bump, options, expected):
        downloads, output = self.check(bump, *options)
        assert downloads == expected
        assert all(platform in output for platform in without(OWN, REQUIRED))

    def test_registry_whose_sample_is_wrong_is_not_trusted(self, bump):
        old = bump.mirror.releases[OLD].packages
        swapped = {OWN: (old[UNUSED].h1, old[OWN].zh), UNUSED: (old[OWN].h1, old[UNUSED].zh)}
        bump.edit_release(OLD, reported=swapped)
        assert self.check(bump)[0] == EVERY

    @pytest.mark.parametrize(("options", "expected"), [((), EVERY), ((DEFER,), 0)])
    def test_without_reported_hashes_only_the_option_saves_them(self, unreported, options, expected):
        assert self.check(unreported, *options)[0] == expected

    @pytest.mark.parametrize(
        ("dropped", "has_zh", "codes"),
        [(UNUSED, True, ["change-protection-removed"]), (EXTRA, True, []), (EXTRA, False, [])],
    )
    def test_old_packages_decide_if_the_publisher_drops_a_platform(self, unreported, key_maker, dropped, has_zh, codes):
        unreported.commit_policy("")
        sign_again(unreported, key_maker, packages={name: unreported.new.packages[name] for name in without(dropped)})
        for version, platforms in ((OLD, [OWN, EXTRA]), (NEW, [OWN])):
            release = unreported.mirror.releases[version]
            hashes = [hash_ for hash_ in list_hashes(release, platforms) if has_zh or hash_.startswith("h1:")]
            unreported.team.project.write({f"dev/{LOCK_FILE}": render_header("tofu") + render_entry(release, hashes)})
            if version == OLD:
                unreported.team.merge()
        assert list_codes(unreported.run_hook(DEFER).out) == codes

    @pytest.mark.parametrize(("old_count", "is_named"), [(2, True), (7, True), (8, False)])
    def test_lost_platform_is_named_unless_most_were_locked(self, unreported, old_count, is_named):
        unreported.commit_policy("")
        kept = [OWN, *without(OWN, UNUSED)][: old_count - 1]
        unreported.lock(version=OLD, platforms=[*kept, UNUSED])
        unreported.team.merge()
        unreported.lock(platforms=kept)
        output = unreported.run_hook(DEFER).out
        assert list_codes(output) == ["change-protection-removed"]
        assert (f"--platform {UNUSED}" in output) == is_named

    def test_entry_with_every_platform_needs_no_old_package_if_one_is_dropped(self, unreported, key_maker):
        sign_again(unreported, key_maker, version=OLD, other_files={})
        packages = {name: unreported.new.packages[name] for name in without(UNUSED)}
        sign_again(unreported, key_maker, packages=packages, other_files={})
        unreported.lock(version=OLD)
        unreported.team.merge()
        unreported.lock(platforms=packages)
        assert list_codes(unreported.run_hook(DEFER).out) == []
        assert unreported.downloads == 1

    @pytest.mark.parametrize("options", [(), (DEFER,)])
    def test_move_between_registries_still_compares_packages(self, bump, options):
        old = replace(bump.mirror.releases[OLD], address=f"registry.terraform.io/{NAME}")
        bump.mirror.releases["other registry"] = old
        bump.team.merge({f"dev/{LOCK_FILE}": render_header() + render_entry(old, list_hashes(old, PLATFORMS))})
        assert self.check(bump, *options)[0] == EVERY

    def test_reported_h1_of_the_old_version_is_not_confirmed_later(self, bump):
        old = bump.mirror.releases[OLD].packages
        bump.edit_release(OLD, reported={UNUSED: (PLANTED_H1, old[UNUSED].zh)})
        bump.lock(PLANTED_H1, platforms=without(UNUSED), version=OLD)
        bump.team.merge()
        assert self.check(bump)[0] == 1

        bump.team.git("reset", "--hard")
        report = json.loads(bump.mirror.run("check", "dev", "--format=json", expected=1).out)
        (provider,) = report["lock_files"][0]["providers"]
        assert provider["address"] == ADDRESS
        assert [row["verdict"] for row in provider["hashes"] if row["hash"] == PLANTED_H1] == ["unexplained"]
