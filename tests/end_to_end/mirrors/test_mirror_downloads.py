"""Which of a mirror's packages are downloaded and compared, and what the result says about the others."""

import shutil
from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS, list_hashes, render_entry, render_header
from end_to_end.support.mirrors.company import NEW, OCI, OLD, PACKED, POLICY, UNPACKED, find_codes, zip_again
from end_to_end.support.mirrors.compared_mirror import ADDRESS, DIRECT, LISTED, PLATFORMS, UNLISTED, Downloads
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_H1, list_codes, list_commands, render_rule
from end_to_end.support.tui.company_review import open_review
from end_to_end.support.tui.live_review import follow_disk

from lockwarden.core.reports.model.compared_platforms import has_partly_compared_mirror
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.demo.releases import HashesShape
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

CHECK = ("check", "--with-origin", "--format=json")
NAMED = ("--source=direct", f"--source={MIRROR_URL}")
UNUSED = "solaris_amd64"
TRUST = render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")


@pytest.fixture
def mirror(compared_mirror):
    compared_mirror.configure(compared_mirror.method)
    return compared_mirror


def list_mirror_hashes(mirror):
    """Return what `providers lock` records behind a trusted mirror."""
    packages = mirror.packages[OLD]
    return [packages[LINUX].h1, packages[DARWIN].h1, *(package.zh for package in packages.values())]


@pytest.mark.parametrize("kind", [LISTED, UNLISTED, OCI])
def test_approved_build_costs_one_more_download_per_version(mirror, kind):
    mirror.kind = kind
    mirror.configure(mirror.method)
    mirror.patch(LINUX)
    mirror.patch(LINUX, version=NEW)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX))
    new_hashes = mirror.approve(LINUX, version=NEW)
    mirror.project.commit()
    mirror.run(*CHECK, expected=0)
    assert mirror.downloads == Downloads(origin=1, mirror=2)

    mirror.clear_cache()
    mirror.run("upgrade", "widget", "--with-origin", expected=0)
    assert mirror.downloads == Downloads(origin=2, mirror=4)
    assert all(hash_ in mirror.project.read_lock(".") for hash_ in new_hashes)


def test_upgrade_downloads_each_package_once_and_the_next_run_sees_a_swap(mirror):
    mirror.kind = UNLISTED
    mirror.serve()
    mirror.project.commit()
    mirror.run("upgrade", "widget", "--with-origin", expected=0)
    assert mirror.downloads == Downloads(origin=0, mirror=4)
    mirror.patch(DARWIN, version=NEW)
    mirror.serve()
    assert find_codes(mirror.run(*CHECK, expected=1)) == {"other-bytes"}


def test_unused_platforms_do_not_fail_an_approved_build(mirror):
    mirror.kind = UNLISTED
    for version in (OLD, NEW):
        mirror.patch(*PLATFORMS, version=version)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX, WINDOWS), platforms=(LINUX, WINDOWS))
    mirror.run(*CHECK, expected=0)
    assert mirror.downloads == Downloads(origin=2, mirror=2)

    mirror.approve(LINUX, WINDOWS, version=NEW)
    mirror.run("upgrade", "widget", "--with-origin", expected=0)
    mirror.patch(WINDOWS, version=NEW, label="swapped")
    mirror.serve()
    assert "other-bytes" in find_codes(mirror.run(*CHECK, expected=1))


def test_two_hashes_of_one_platform_cause_no_extra_guess(mirror):
    mirror.patch(*PLATFORMS)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX, DARWIN, names_platform=False))
    mirror.run(*CHECK, expected=0)
    assert mirror.downloads == Downloads(origin=2, mirror=2)


def test_approved_platform_is_guessed_first_before_its_build_is_locked(mirror):
    mirror.kind = UNLISTED
    mirror.patch(*PLATFORMS)
    mirror.serve()
    mirror.approve(LINUX, WINDOWS)
    mirror.approve(DARWIN, age_days=400)
    mirror.lock(platforms=(LINUX, WINDOWS))
    mirror.run(*CHECK, expected=0)
    assert mirror.downloads == Downloads(origin=2, mirror=2)


@pytest.mark.parametrize(
    ("approved", "platforms", "code"),
    [((LINUX, DARWIN), "auto", 0), ((LINUX, DARWIN), "all", 1), ((LINUX,), "auto", 1)],
)
def test_recording_is_judged_only_on_the_platforms_in_use(mirror, bundle, approved, platforms, code):
    mirror.patch(*PLATFORMS)
    mirror.serve()
    mirror.lock(*mirror.approve(*approved))
    result = mirror.run("bundle", "-o", bundle, "--with-origin", f"--platform={platforms}", expected=0)
    assert f"audit result: exit code {code}," in result.out


def test_recording_reports_the_origins_outage_on_an_unused_platform(mirror, bundle):
    mirror.patch(*PLATFORMS)
    mirror.serve()
    release = mirror.releases[OLD]
    outage = {release.package_path(WINDOWS): Response.from_status(503)}
    mirror.served = mirror.served.with_responses(release.files_host, outage)
    mirror.lock(*mirror.approve(LINUX, DARWIN))
    mirror.run("bundle", "-o", bundle, "--with-origin", expected=3)


def test_tui_keeps_its_audit_after_the_approval_of_a_repackaged_archive(mirror):
    mirror.packages[OLD][LINUX] = zip_again(mirror.packages[OLD][LINUX])
    mirror.serve()

    async def scenario(d):
        assert d.review.exit_code is ExitCode.FINDINGS
        mirror.downloading_hosts.clear()
        mirror.approve(LINUX)
        await follow_disk(d)
        assert d.review.exit_code is ExitCode.OK
        assert mirror.downloads == Downloads(origin=0, mirror=0)

    open_review(mirror, scenario, with_origin=True)


def test_half_approved_build_fails_on_a_named_mirror(mirror):
    mirror.patch(LINUX, DARWIN)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX))
    result = mirror.run("check", "--source=direct", f"--source={MIRROR_URL}", "--format=json", expected=1)
    assert find_codes(result) == {"other-bytes"}


def test_planted_hash_beside_an_approved_build_is_searched_in_full(mirror):
    mirror.patch(LINUX)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX), PLANTED_H1)
    assert mirror.run(*CHECK, expected=1).verdicts("widget")[PLANTED_H1] == "unexplained"
    assert mirror.downloads.mirror == len(PLATFORMS)


def test_expired_approval_fails_without_a_full_search(mirror):
    mirror.patch(LINUX)
    mirror.serve()
    (h1,) = mirror.approve(LINUX, age_days=400)
    mirror.lock(h1)
    assert mirror.run(*CHECK, expected=1).verdicts("widget")[h1] == "unexplained"
    assert mirror.downloads == Downloads(origin=1, mirror=2)


def test_approved_hash_stays_unchecked_without_the_origins_package(mirror):
    mirror.patch(LINUX)
    mirror.serve()
    release = mirror.releases[OLD]
    outage = {release.package_path(LINUX): Response.from_status(503)}
    mirror.served = mirror.served.with_responses(release.files_host, outage)
    (h1,) = mirror.approve(LINUX)
    mirror.lock(h1, platforms=[DARWIN])
    assert mirror.run(*CHECK, expected=3).verdicts("widget")[h1] == "unchecked"


def test_root_that_trusts_the_mirror_keeps_the_full_search_in_a_shared_audit(mirror):
    mirror.patch(*PLATFORMS)
    mirror.serve()
    mirror.approve(*PLATFORMS)
    mirror.lock(*list_mirror_hashes(mirror), root="trusting")
    mirror.project.write({f"trusting/{POLICY}": TRUST})
    mirror.project.commit()
    mirror.run(*CHECK, "trusting", ".", expected=0)
    assert mirror.downloads.mirror == len(PLATFORMS)


def test_tui_searches_again_after_an_approval_or_new_trust(mirror):
    mirror.patch(*PLATFORMS)
    mirror.serve()
    mirror.lock(*(mirror.packages[OLD][platform].h1 for platform in (LINUX, DARWIN)))

    async def scenario(d):
        assert d.review.exit_code is ExitCode.FINDINGS
        mirror.approve(LINUX, DARWIN)
        await follow_disk(d)
        assert d.review.exit_code is ExitCode.OK

        assert len(d.provider.audit.source_answers[0].packages) == 2
        mirror.downloading_hosts.clear()
        mirror.project.write({POLICY: TRUST})
        await follow_disk(d)
        assert len(d.provider.audit.source_answers[0].packages) == len(PLATFORMS)
        assert mirror.downloads.mirror == 0  # The first audit has hashed them all.

    open_review(mirror, scenario, with_origin=True)


@pytest.mark.parametrize("names_platform", [True, False])
def test_replay_ignores_the_unused_platforms_that_were_recorded(mirror, bundle, names_platform):
    mirror.kind = UNLISTED
    mirror.patch(*PLATFORMS)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX, WINDOWS, names_platform=names_platform), platforms=[LINUX])
    replay = mirror.record(bundle, "--with-origin")
    assert mirror.downloads.origin == len(PLATFORMS)
    mirror.run("check", *replay, expected=0)


@pytest.mark.parametrize("names_platform", [True, False])
def test_replay_finds_a_swapped_build_that_has_its_platforms_only_h1(mirror, bundle, names_platform):
    mirror.patch(DARWIN)
    mirror.lock(*mirror.approve(DARWIN, names_platform=names_platform), platforms=[LINUX])
    mirror.patch(DARWIN, label="swapped")
    mirror.serve()
    result = mirror.run("check", "--format=json", *mirror.record(bundle, "--with-origin"), expected=1)
    assert "other-bytes" in find_codes(result)


def test_replay_finds_the_package_of_an_unapproved_hash(mirror, bundle):
    mirror.kind = UNLISTED
    mirror.patch(DARWIN)
    mirror.serve()
    mirror.lock(mirror.packages[OLD][DARWIN].h1, platforms=[LINUX])
    result = mirror.run("check", "--format=json", *mirror.record(bundle, "--with-origin"), expected=1)
    assert "other-bytes" in find_codes(result)


def test_live_mirror_beside_a_bundle_is_not_compared_on_unused_platforms(mirror, bundle):
    mirror.patch(*PLATFORMS)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX, DARWIN))
    replay = mirror.record(bundle, "--with-origin")
    assert mirror.downloads.origin == len(PLATFORMS)
    mirror.run("check", *replay, f"--source={MIRROR_URL}", expected=0)


def test_unrecorded_copy_is_named_and_matters_only_if_requested(mirror, bundle):
    mirror.kind = UNPACKED
    mirror.serve()
    mirror.configure(mirror.method, DIRECT)
    replay = mirror.record(bundle)
    assert f"compared only on {LINUX} (record" in mirror.run("check", *replay, expected=0).out
    result = mirror.run("check", *replay, f"--platform=auto,{DARWIN}", "--format=json", expected=3)
    assert "not-in-evidence" in find_codes(result, "warning")


def test_plain_check_names_the_compared_platforms(mirror):
    mirror.serve()
    mirror.configure(mirror.method, DIRECT)
    assert f"compared only on {LINUX} (add `--with-origin`" in mirror.run("check", expected=0).out
    assert f"compared only on {DARWIN}, {LINUX}." in mirror.run("check", "--with-origin", expected=0).out
    del mirror.packages[OLD][LINUX]
    mirror.serve()
    assert "not compared on any platform" in mirror.run("check").out


def test_origin_key_compares_a_roots_vendored_mirror(compared_mirror):
    mirror = compared_mirror
    mirror.kind = PACKED
    mirror.patch(DARWIN)
    mirror.serve()
    mirror.lock(root="app")
    shutil.copytree(mirror.source, mirror.project.directory / "app/terraform.d/plugins")

    async def scenario(d):
        assert "mirror only partly compared" in d.text
        await d.press("O")
        await d.settle()
        assert "other-bytes" in d.codes

    open_review(mirror, scenario, "app")


def test_named_platform_limits_a_named_mirror(mirror):
    mirror.patch(DARWIN)
    mirror.serve()
    result = mirror.run("check", "--source=direct", f"--source={MIRROR_URL}", f"--platform={LINUX}", "--format=json")
    assert not find_codes(result)
    assert mirror.downloads == Downloads(origin=1, mirror=1)


def test_second_mirror_gets_no_more_downloads_without_the_origin(mirror):
    mirror.kind = PACKED
    mirror.serve()
    mirror.run("check", f"--source={mirror.source}", f"--source={MIRROR_URL}")
    assert mirror.downloads == Downloads(origin=0, mirror=1)


def test_recording_without_an_own_build_reports_every_mismatch_that_it_finds(mirror, bundle):
    mirror.kind = UNLISTED
    mirror.patch(DARWIN)
    mirror.serve()
    mirror.lock(platforms=(LINUX, WINDOWS))
    result = mirror.run("bundle", "-o", bundle, "--with-origin", expected=0)
    assert "audit result: exit code 0," in result.out
    assert f"({DARWIN})" in result.out


def test_approved_build_that_the_mirror_lacks_does_not_widen_a_replay(mirror, bundle):
    mirror.patch(*PLATFORMS)
    mirror.lock(*mirror.approve(LINUX, DARWIN))
    del mirror.packages[OLD][DARWIN]
    mirror.serve()
    assert not find_codes(mirror.run("check", "--format=json", *mirror.record(bundle, "--with-origin"), expected=0))


def test_recording_names_the_unused_platforms_that_differ(mirror, bundle):
    mirror.patch(LINUX, WINDOWS)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX))
    result = mirror.run("bundle", "-o", bundle, "--with-origin", expected=0)
    assert "audit result: exit code 0," in result.out
    assert f"({WINDOWS})" in result.out


def test_mirrors_outage_on_an_unused_platform_keeps_the_old_bundle(mirror, bundle):
    mirror.patch(LINUX)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX))
    mirror.run("bundle", "-o", bundle, "--with-origin", expected=0)
    complete = bundle.read_bytes()
    path = f"/{ADDRESS}/terraform-provider-widget_{OLD}_{WINDOWS}.zip"
    mirror.served = mirror.served.with_responses("mirror.example.test", {path: Response.from_status(503)})
    mirror.run("bundle", "-o", bundle, "--with-origin", expected=3)
    assert bundle.read_bytes() == complete


class TestHashWithoutAPackage:
    """The search for such a hash reaches every platform of a mirror that patches them all."""

    @pytest.fixture
    def builds(self, mirror):
        mirror.patch(*PLATFORMS)
        mirror.serve()
        return mirror.approve(LINUX, DARWIN)

    def test_planted_hash_fails_and_can_be_removed(self, mirror, builds, bundle):
        mirror.lock(*builds, PLANTED_H1)
        mirror.project.commit()
        replay = mirror.record(bundle, "--with-origin")
        for sources in (NAMED, replay):
            assert (
                mirror.run("check", "--format=json", *sources, expected=1).verdicts("widget")[PLANTED_H1]
                == "unexplained"
            )
        mirror.run("fix", *NAMED, expected=0)
        assert PLANTED_H1 not in mirror.project.read_lock(".")
        for sources in (NAMED, replay):
            mirror.run("check", "--base=HEAD", *sources, expected=0)

    def test_previous_build_may_stay_locked(self, mirror, builds, bundle):
        mirror.patch(LINUX, label="rebuilt")
        mirror.serve()
        mirror.lock(*builds, *mirror.approve(LINUX))
        for sources in (NAMED, ["--with-origin"]):
            assert "1 warning." in mirror.run("check", *sources, expected=0).out
        assert "audit result: exit code 0," in mirror.run("bundle", "-o", bundle, *NAMED, expected=0).out
        for option in ("--platform=all", f"--platform=auto,{WINDOWS}"):
            assert "other-bytes" in find_codes(mirror.run("check", "--format=json", *NAMED, option, expected=1))

    @pytest.mark.parametrize("names_platform", [True, False])
    def test_swapped_build_fails(self, mirror, names_platform):
        mirror.patch(DARWIN)
        mirror.lock(*mirror.approve(DARWIN, names_platform=names_platform), platforms=[LINUX])
        mirror.patch(DARWIN, label="swapped")
        mirror.serve()
        assert "other-bytes" in find_codes(mirror.run("check", "--format=json", *NAMED, expected=1))


@pytest.mark.parametrize(
    "sources", [("--with-origin",), (f"--source={MIRROR_URL}", "--source=direct")], ids=["with origin", "named"]
)
class TestApprovedBuildThatIsNotLockedYet:
    def test_upgrade_locks_it(self, mirror, sources):
        mirror.patch(LINUX, DARWIN, version=NEW)
        mirror.serve()
        mirror.lock(platforms=[LINUX])
        builds = mirror.approve(LINUX, DARWIN, version=NEW)
        mirror.project.commit()
        mirror.run("upgrade", "widget", *sources, expected=0)
        assert all(hash_ in mirror.project.read_lock(".") for hash_ in builds)

    def test_swap_fails_only_a_root_that_locks_another_build(self, mirror, sources):
        mirror.patch(LINUX, DARWIN)
        mirror.approve(DARWIN)
        mirror.lock(*mirror.approve(LINUX), platforms=[LINUX])
        mirror.patch(DARWIN, label="swapped")
        mirror.serve()
        assert "other-bytes" in find_codes(mirror.run("check", "--format=json", *sources, expected=1))
        mirror.lock(platforms=[LINUX])
        assert "other-bytes" not in find_codes(mirror.run("check", "--format=json", *sources))


class TestLockWithReportedHashes:
    """If the registry reports every `h1`, `lock` verifies and adds them all."""

    @pytest.fixture
    def builds(self, mirror):
        mirror.releases = {OLD: replace(mirror.releases[OLD], extra_hashes=HashesShape.PACKAGES)}
        mirror.patch(*PLATFORMS)
        mirror.serve()
        builds = mirror.approve(LINUX)
        mirror.lock(*builds, platforms=[LINUX])
        return builds

    def test_mirror_beside_direct_is_not_compared_on_unused_platforms(self, mirror, builds):
        mirror.configure(mirror.method, DIRECT)
        mirror.run("lock", expected=0)
        assert mirror.downloads.origin == len(PLATFORMS)
        assert mirror.project.read_lock(".").count("h1:") == len(PLATFORMS) + len(builds)
        mirror.run("check", expected=0)

    @pytest.mark.parametrize("is_rebuilt", [False, True])
    def test_named_mirror_gets_the_result_of_the_next_check(self, mirror, builds, is_rebuilt):
        if is_rebuilt:
            mirror.patch(LINUX, label="rebuilt")
            mirror.serve()
            mirror.lock(*builds, *mirror.approve(LINUX), platforms=[LINUX])
        before = mirror.project.read_lock(".")
        assert "other-bytes" in mirror.run("lock", *NAMED, expected=0).out
        assert mirror.project.read_lock(".") == before
        mirror.run("check", *NAMED, expected=0)

    def test_requested_platform_that_differs_still_fails(self, mirror, builds):
        output = mirror.run("lock", *NAMED, "--platform=auto", f"--platform={WINDOWS}", expected=1).out
        assert "other-bytes" in list_codes(output)


class TestSuggestedPlatforms:
    """The registry reports every `h1`, and the root locks two."""

    @pytest.fixture(autouse=True)
    def reported(self, mirror):
        mirror.releases = {OLD: replace(mirror.releases[OLD], extra_hashes=HashesShape.PACKAGES)}
        mirror.packages.pop(NEW)

    def list_locked_platforms(self, mirror):
        text = mirror.project.read_lock(".")
        return {platform for platform, package in mirror.releases[OLD].packages.items() if package.h1 in text}

    @pytest.mark.parametrize("command", ["lock", "fix"])
    def test_only_the_platform_that_differs_is_left_out(self, mirror, command):
        mirror.patch(UNUSED)
        mirror.serve()
        if command == "fix":
            mirror.project.lock_file.unlink()
        mirror.run(command, "--with-origin", "--client=tofu", expected=0)
        assert self.list_locked_platforms(mirror) == set(PLATFORMS) - {UNUSED}
        mirror.run(*CHECK, expected=0)

    def test_zh_of_the_platform_that_differs_is_still_added(self, mirror):
        mirror.patch(UNUSED)
        mirror.serve()
        packages = mirror.releases[OLD].packages
        mirror.project.lock_file.write_text(
            mirror.project.read_lock(".").replace(f'    "{packages[UNUSED].zh}",\n', "")
        )
        mirror.run("lock", "--with-origin", expected=0)
        assert packages[UNUSED].zh in mirror.project.read_lock(".")

    @pytest.mark.parametrize("excuse", ["approval", "trust"])
    def test_accepted_difference_is_locked(self, mirror, excuse):
        mirror.packages[OLD][UNUSED] = zip_again(mirror.packages[OLD][UNUSED])
        mirror.serve()
        if excuse == "approval":
            mirror.approve(UNUSED)
        else:
            mirror.project.write({POLICY: TRUST})
        mirror.run("lock", "--with-origin", expected=0)
        assert self.list_locked_platforms(mirror) == set(PLATFORMS)

    @pytest.mark.parametrize(("sources", "is_advised"), [("--source=direct", True), ("--with-origin", False)])
    def test_check_advises_lock_only_without_a_mirror(self, mirror, sources, is_advised):
        mirror.serve()
        assert bool(list_commands(mirror.run("check", sources, expected=0).out, "lock")) is is_advised

    def test_lock_is_advised_behind_a_mirror_for_packages_that_were_compared(self, mirror):
        mirror.serve()
        assert list_commands(mirror.run("check", "--with-origin", "--platform=all", expected=0).out, "lock")


@pytest.mark.parametrize("kept", [[LINUX, DARWIN], [platform for platform in PLATFORMS if platform != UNUSED]])
@pytest.mark.parametrize("differs", [False, True])
def test_advice_for_lost_platforms_breaks_no_root_behind_a_mirror(mirror, kept, differs):
    if differs:
        mirror.patch(UNUSED, version=NEW)
    mirror.serve()
    mirror.lock(platforms=PLATFORMS)
    mirror.project.commit()
    new = mirror.releases[NEW]
    mirror.project.lock_file.write_text(render_header("tofu") + render_entry(new, list_hashes(new, kept)))
    mirror.project.commit()
    check = ("check", "--with-origin", "--base=HEAD~")

    (command,) = list_commands(mirror.run(*check, expected=0).out)
    mirror.run(*command)

    mirror.run(*check, expected=0)
    assert (new.packages[UNUSED].h1 in mirror.project.read_lock(".")) is not differs


@pytest.mark.parametrize("is_approved_later", [False, True])
def test_hooks_advice_for_lost_platforms_works_after_the_commit(mirror, is_approved_later):
    if is_approved_later:
        mirror.patch(UNUSED, version=NEW)
    mirror.serve()
    mirror.lock(platforms=PLATFORMS)
    mirror.project.commit()
    new = mirror.releases[NEW]
    mirror.project.lock_file.write_text(render_header("tofu") + render_entry(new, list_hashes(new, [LINUX, DARWIN])))
    hook = mirror.run("check", "--with-origin", "--base=HEAD", "--names-follow", "--", LOCK_FILE, expected=0)
    mirror.project.commit()
    if is_approved_later:
        mirror.approve(UNUSED, version=NEW)
        mirror.project.commit()

    (command,) = list_commands(hook.out)
    mirror.run(*command, expected=0)

    assert mirror.packages[NEW][UNUSED].h1 in mirror.project.read_lock(".")


@pytest.mark.parametrize(("damaged_responses", "code"), [(1, 0), (99, 1)])
def test_upgrade_does_not_reuse_a_damaged_download(mirror, damaged_responses, code):
    mirror.serve()
    archive = mirror.packages[NEW][LINUX].archive
    bodies = iter([archive[:-30]] * damaged_responses)

    def respond(host, path, headers=()):
        response = mirror.respond(host, path, headers)
        if host in MIRROR_URL and response.body == archive:
            return replace(response, body=next(bodies, archive))
        return response

    mirror.project.server.serve(respond)
    mirror.run("upgrade", "widget", "--with-origin", expected=code)


def test_fix_does_not_retry_the_listing_of_every_provider_on_a_failing_mirror(mirror):
    names = [f"tool{number}" for number in range(6)]
    requirements = "".join(f'{name} = {{ source = "acme/{name}" }}\n' for name in names)
    mirror.project.write({"new/main.tf": f"terraform {{\nrequired_providers {{\n{requirements}}}\n}}\n"})
    paths = []

    def respond(_host, path, _headers=()):
        paths.append(path)
        return Response.from_status(500)

    mirror.project.server.serve(respond)
    mirror.run("fix", "new", expected=3)
    assert len(paths) == len(names) + 1


def test_copy_that_could_not_be_recorded_is_named_and_matters_only_if_requested(mirror, bundle):
    mirror.absent = mirror.packages[OLD][DARWIN].archive
    mirror.serve()
    replay = mirror.record(bundle, "--with-origin")
    assert f"compared only on {LINUX}" in mirror.run("check", *replay, expected=0).out
    mirror.run("check", *replay, f"--platform=auto,{DARWIN}", expected=3)


def test_recording_reports_an_absent_archive_of_an_unused_platform(mirror, bundle):
    mirror.patch(LINUX)
    mirror.absent = mirror.packages[OLD][WINDOWS].archive
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX))
    assert "could not record" in mirror.run("bundle", "-o", bundle, "--with-origin", expected=0).err


def test_swap_that_a_wrong_guess_finds_beside_an_approved_build_warns(mirror):
    mirror.kind = UNLISTED
    mirror.patch(LINUX, DARWIN)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX), platforms=(LINUX, WINDOWS))
    assert f"({DARWIN})" in mirror.run("check", *NAMED, expected=0).out


def test_recording_fails_an_unapproved_build_whose_zh_is_locked(mirror, bundle):
    mirror.patch(LINUX, WINDOWS)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX), mirror.packages[OLD][WINDOWS].zh)
    result = mirror.run("bundle", "-o", bundle, "--with-origin", expected=0)
    assert "audit result: exit code 1," in result.out
    assert f"({WINDOWS})" not in result.out


def test_approved_build_can_be_recorded_without_the_origin(mirror, bundle):
    mirror.patch(LINUX)
    mirror.serve()
    mirror.lock(*mirror.approve(LINUX), platforms=[DARWIN])
    mirror.run("bundle", "-o", bundle, expected=0)
    assert mirror.downloads.origin == 0


def test_tui_audits_a_skipped_platform_once_after_its_approval(mirror):
    """Only the approval says that the locked hash belongs to a platform that the publisher lacks."""
    extra = "windows_arm64"
    mirror.patch(extra)
    mirror.serve()
    mirror.lock(mirror.packages[OLD][extra].h1)

    async def scenario(d):
        mirror.approve(extra)
        await follow_disk(d)
        assert d.review.exit_code is ExitCode.OK
        assert not has_partly_compared_mirror(d.provider)

        audit = d.provider.audit
        mirror.project.write({POLICY: "# A comment\n"})
        await follow_disk(d)
        assert d.provider.audit is audit

    open_review(mirror, scenario, with_origin=True)
