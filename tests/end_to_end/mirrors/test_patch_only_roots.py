"""No write weakens or deletes a team's own build, and a check notices when the mirror loses it."""

import shutil
from pathlib import Path

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, render_entry, render_header
from end_to_end.support.mirrors.company import (
    APPROVALS,
    IN_HOUSE,
    NETWORK,
    NEW,
    OLD,
    PACKED,
    PATCHED,
    POLICY,
    REZIPPED,
    build_package,
    find_codes,
    list_problems,
    render_declaration,
)
from end_to_end.support.repositories.fix_project import MIRROR_URL, list_codes, list_commands, list_hints, render_rule

pytestmark = pytest.mark.for_coverage

MISSING = "approved-build-missing"


def lock(company, hashes):
    company.project.write({f"dev/{LOCK_FILE}": render_header() + render_entry(company.public[PATCHED, OLD], hashes)})


def adopt_patch_only(company, **approval):
    """`dev` accepts only the patch on Linux, and only the publisher's package on the Mac."""
    company.start(PATCHED)
    mac = company.mirrored[PATCHED, OLD][DARWIN] = company.public[PATCHED, OLD].packages[DARWIN]
    approve_linux(company, OLD, **approval)
    company.project.write({POLICY: render_rule("sources", f'mirrors = ["{MIRROR_URL}"]', "with_origin = true")})
    shutil.rmtree(company.project.directory / "prod")
    lock(company, [company.mirrored[PATCHED, OLD][LINUX].h1, mac.h1])
    company.merge()


def approve_linux(company, version, **approval):
    packages = company.mirrored[PATCHED, version]
    del packages[DARWIN]
    company.approve(version, **approval)
    packages[DARWIN] = company.public[PATCHED, version].packages[DARWIN]
    company.serve()


def revert_mirror(company, version=OLD):
    company.mirrored[PATCHED, version][LINUX] = company.public[PATCHED, version].packages[LINUX]
    company.serve()


def accepts_unpatched(company, version=OLD):
    return any(
        hash_ in company.project.read_lock("dev") for hash_ in company.public[PATCHED, version].packages[LINUX].hashes
    )


def patch_every_platform(company, sources="with_origin = true", **options):
    """`dev` accepts only the patches, under a policy that requires a `zh`."""
    company.adopt(PATCHED, **options)
    policy = render_rule("sources", f'mirrors = ["{company.mirror}"]', sources)
    company.project.write({POLICY: policy + render_rule("require", 'schemes = ["zh"]')})
    lock(company, [package.h1 for package in company.mirrored[PATCHED, OLD].values()])
    company.merge()


def lose_public_package(company, name, rules, layout):
    """The mirror has the approved builds of `name`, but lacks another provider's package for Linux."""
    company.start(name, REZIPPED, layout=layout)
    company.mirrored[REZIPPED, OLD] = {DARWIN: company.public[REZIPPED, OLD].packages[DARWIN]}
    company.lock("dev", OLD)
    company.names = (name,)
    company.approve(OLD)
    company.project.write({POLICY: render_rule("sources", "with_origin = true") + rules})
    company.serve()
    company.merge()


def forget_mirror(company):
    company.cli_configuration.write_text("")
    company.project.write({POLICY: ""})
    company.merge()


class TestWrites:
    @pytest.mark.parametrize("names_platform", [True, False])
    def test_fix_and_lock_add_only_the_other_platforms(self, company, names_platform):
        adopt_patch_only(company, names_platform=names_platform)
        company.run("fix", "dev")
        company.run_text("lock", "dev", f"--platform={LINUX},{DARWIN}")
        assert company.public[PATCHED, OLD].packages[DARWIN].zh in company.project.read_lock("dev")
        assert not accepts_unpatched(company)

    def test_colleague_without_the_mirror_adds_nothing_and_learns_why_init_fails(self, company):
        adopt_patch_only(company)
        forget_mirror(company)
        assert MISSING in find_codes(company.run("fix", "dev"), "warning")
        assert not accepts_unpatched(company)

    @pytest.mark.parametrize("age_days", [1, 400], ids=["valid", "expired"])
    def test_upgrade_locks_only_the_next_patch(self, company, age_days):
        adopt_patch_only(company, age_days=age_days)
        company.publish(NEW)
        approve_linux(company, NEW)
        company.merge()
        company.run("upgrade", PATCHED, "dev")
        assert company.mirrored[PATCHED, NEW][LINUX].h1 in company.project.read_lock("dev")
        assert company.public[PATCHED, NEW].packages[DARWIN].zh in company.project.read_lock("dev")
        assert not accepts_unpatched(company, NEW)

    def test_upgrade_waits_for_an_approved_patch_but_follows_a_merged_one(self, company):
        adopt_patch_only(company)
        company.publish(NEW)
        approvals = (company.project.directory / APPROVALS).read_text()
        approve_linux(company, NEW)
        revert_mirror(company, NEW)
        assert find_codes(company.run("upgrade", PATCHED, "dev", expected=1)) == {"fix-refused"}
        assert not accepts_unpatched(company, NEW)

        company.project.write({APPROVALS: approvals})
        company.run("upgrade", PATCHED, "dev", expected=1)
        assert MISSING in find_codes(company.run("upgrade", f"{PATCHED}={NEW}", "dev"), "warning")
        assert accepts_unpatched(company, NEW)

    def test_only_a_named_platform_gives_up_the_patch(self, company):
        adopt_patch_only(company)
        revert_mirror(company)
        company.run("fix", "dev", expected=1)
        output = company.run_text("lock", "dev", expected=1).out
        assert not accepts_unpatched(company)
        company.run_text(*list_commands(output, "lock")[0], expected=1)
        assert accepts_unpatched(company)

    def test_filled_mirror_has_the_patch(self, company, tmp_path):
        adopt_patch_only(company)
        company.run("fill-mirror", "dev", "--output", tmp_path / "filled", f"--source={MIRROR_URL}")
        (archive,) = (tmp_path / "filled").rglob(f"*{LINUX}.zip")
        assert archive.read_bytes() == company.mirrored[PATCHED, OLD][LINUX].archive

    def test_approved_patch_does_not_excuse_a_hash_that_may_be_the_replaced_package(self, company):
        adopt_patch_only(company)
        replaced = build_package(PATCHED, OLD, LINUX, "published earlier")
        lock(company, [replaced.h1, *(package.h1 for package in company.mirrored[PATCHED, OLD].values())])
        company.merge()
        assert "fix-refused" in find_codes(company.run("fix", "dev", expected=1))
        assert replaced.h1 in company.project.read_lock("dev")

    def test_rebuilt_patch_replaces_the_old_one_in_two_changes(self, company):
        adopt_patch_only(company)
        old, rebuilt = company.mirrored[PATCHED, OLD][LINUX], company.swap(PATCHED, OLD, LINUX)
        approve_linux(company, OLD)
        company.merge()
        company.run("fix", "dev")
        company.run_ci()
        company.merge()

        without_old = company.project.read_lock("dev").replace(f'    "{old.h1}",\n', "")
        company.project.write({APPROVALS: "", f"dev/{LOCK_FILE}": without_old})
        approve_linux(company, OLD)
        company.run_ci()
        assert rebuilt.h1 in without_old
        assert not accepts_unpatched(company)

    def test_fix_keeps_a_build_until_its_expired_record_is_deleted(self, company):
        company.adopt(PATCHED, age_days=400)
        forget_mirror(company)
        before = company.project.read_lock("dev")
        assert "fix-refused" in find_codes(company.run("fix", "dev", expected=1))
        assert company.project.read_lock("dev") == before

        company.project.write({APPROVALS: ""})
        company.merge()
        company.run("fix", "dev")
        assert company.mirrored[PATCHED, OLD][LINUX].h1 not in company.project.read_lock("dev")


class TestChecks:
    def test_change_that_admits_the_publishers_package_warns(self, company):
        adopt_patch_only(company)
        hashes = [package.h1 for package in company.mirrored[PATCHED, OLD].values()]
        for platform, warns in ((DARWIN, False), (LINUX, True)):
            lock(company, [*hashes, company.public[PATCHED, OLD].packages[platform].zh])
            assert ("change-protection-removed" in find_codes(company.run_ci(), "warning")) == warns

    def test_lost_patch_is_an_error_only_on_a_saved_mirror(self, company):
        company.adopt(PATCHED)
        revert_mirror(company)
        assert find_codes(company.run("check", "dev", expected=1)) == {MISSING}
        company.project.write({POLICY: render_rule("sources", "with_origin = true")})
        company.merge()
        assert MISSING in find_codes(company.run("check", "dev"), "warning")

    def test_served_patch_satisfies_a_policy_that_requires_the_zh(self, company):
        adopt_patch_only(company)
        required = render_rule("require", f'platforms = ["{LINUX}", "{DARWIN}"]', 'schemes = ["h1", "zh"]')
        company.project.write({POLICY: required + render_rule("sources", "with_origin = true")})
        company.merge()
        assert "platform-required" in find_codes(company.run("check", "dev", expected=1))
        company.run("fix", "dev")
        assert not accepts_unpatched(company)
        company.run("check", "dev")
        assert find_codes(company.run("check", "dev", "--source=direct", expected=1)) == {"platform-required"}

    @pytest.mark.parametrize("layout", [NETWORK, PACKED])
    @pytest.mark.parametrize("sources", ["with_origin = true", "with_origin = false"])
    def test_patches_of_every_platform_need_no_zh(self, company, sources, layout):
        patch_every_platform(company, sources, layout=layout)
        company.run("check", "dev")
        company.run("fix", "dev")
        assert "zh:" not in company.project.read_lock("dev")

    def test_zh_is_required_unless_every_platform_has_only_a_valid_patch(self, company):
        patch_every_platform(company)
        own, public = company.mirrored[PATCHED, OLD], company.public[PATCHED, OLD].packages
        for others in ([], [public[DARWIN].h1], [own[DARWIN].h1, public[DARWIN].h1]):
            lock(company, [own[LINUX].h1, *others])
            assert "scheme-required" in find_codes(company.run("check", "dev", expected=1))

    def test_expired_patches_do_not_replace_the_zh(self, company):
        patch_every_platform(company, age_days=400)
        assert "scheme-required" in find_codes(company.run("check", "dev", expected=1))

    def test_job_that_knows_the_mirror_only_from_the_policy_passes(self, company):
        adopt_patch_only(company)
        with (company.project.directory / POLICY).open("a") as policy:
            policy.write(render_rule("require", f'platforms = ["{LINUX}"]'))
        company.merge()
        company.cli_configuration.write_text("")
        passed = company.run_text("check", "dev").out
        failed = company.run_text("check", "dev", f"--platform=auto,{LINUX}", expected=1).out
        for output in (passed, failed):
            assert "install-fails" in list_codes(output)
            assert "CLI configuration" in list_hints(output)[0]

        revert_mirror(company)
        assert MISSING in find_codes(company.run("check", "dev", expected=1))

    def test_platform_in_use_needs_its_approved_build(self, company):
        company.adopt(PATCHED)
        public, own = company.public[PATCHED, OLD].packages, company.mirrored[PATCHED, OLD]
        lock(company, [own[LINUX].h1, public[DARWIN].h1])
        company.merge()
        (warning,) = (
            item for item in list_problems(company.run("check", "dev"), "warning") if item["code"] == "install-fails"
        )
        company.run(*list_commands(warning["hint"])[0])
        assert own[DARWIN].h1 in company.project.read_lock("dev")
        assert "install-fails" not in find_codes(company.run("check", "dev"), "warning")


class TestHints:
    @pytest.mark.parametrize(("name", "rules"), [(PATCHED, ""), (IN_HOUSE, render_declaration())], ids=["patch", "own"])
    def test_upgrade_names_the_approval_of_another_build(self, company, name, rules):
        company.adopt(name, rules=rules)
        company.publish(NEW)

        def refuse():
            return list_problems(company.run("upgrade", name, "dev", expected=1))[0]["message"]

        assert APPROVALS not in refuse()
        company.approve(NEW)
        company.swap(name, NEW, LINUX)
        assert APPROVALS in refuse()

    def test_upgrade_from_a_trusted_mirror_names_it_too(self, company):
        company.adopt(PATCHED, rules=render_rule(f'mirror "{MIRROR_URL}"', "trusted = true"))
        company.publish(NEW)
        company.approve(NEW)
        company.swap(PATCHED, NEW, LINUX)
        assert f"{APPROVALS} line" in company.run("upgrade", PATCHED, "dev").out

    @pytest.mark.parametrize("layout", [NETWORK, PACKED])
    @pytest.mark.parametrize(("name", "rules"), [(PATCHED, ""), (IN_HOUSE, render_declaration())], ids=["patch", "own"])
    def test_suggested_fill_works_beside_own_packages(self, company, tmp_path, name, rules, layout):
        company.start(name, REZIPPED, layout=layout)
        company.mirrored[REZIPPED, OLD] = dict(company.public[REZIPPED, OLD].packages)
        company.mirrored[REZIPPED, NEW] = {}
        company.names = (name,)
        company.approve(OLD)
        company.project.write({POLICY: rules})
        company.serve()
        company.merge()
        output = company.run_text("upgrade", REZIPPED, "dev", "--source=direct").out
        directory = tmp_path / "filled" if layout == NETWORK else tmp_path / company.mirror
        company.run(*(directory if word == "DIR" else word for word in list_commands(output, "fill-mirror")[0]))
        archives = {path.read_bytes() for path in directory.rglob("*.zip")}
        assert company.mirrored[name, OLD][LINUX].archive in archives
        assert company.public[REZIPPED, NEW].packages[LINUX].archive in archives
        assert not company.list_leaks()

    @pytest.mark.parametrize("layout", [NETWORK, PACKED])
    @pytest.mark.parametrize(("name", "rules"), [(PATCHED, ""), (IN_HOUSE, render_declaration())], ids=["patch", "own"])
    def test_fill_that_a_check_suggests_works_beside_own_packages(self, company, tmp_path, name, rules, layout):
        lose_public_package(company, name, rules, layout)
        output = company.run_text("check", "dev", f"--platform={LINUX}", expected=1).out
        directory = tmp_path / "filled" if layout == NETWORK else tmp_path / company.mirror
        command = list_commands(output, "fill-mirror")[0]
        assert MISSING not in company.run(*(directory if word == "DIR" else word for word in command)).out
        archives = {path.read_bytes() for path in directory.rglob("*.zip")}
        assert company.mirrored[name, OLD][LINUX].archive in archives
        assert company.public[REZIPPED, OLD].packages[LINUX].archive in archives
        assert company.public[PATCHED, OLD].packages[LINUX].archive not in archives
        assert not company.list_leaks()

    def test_fill_beside_a_bundle_reads_the_directory_that_it_fills(self, company, bundle):
        lose_public_package(company, PATCHED, "", PACKED)
        company.run_text("bundle", "dev", "--output", bundle, "--sign-key", bundle.with_name("id"), expected=None)
        evidence = f"--evidence={bundle}", f"--evidence-signers={bundle.with_name('signers')}"
        output = company.run_text("check", "dev", *evidence, f"--platform={LINUX}", expected=1).out
        command = list_commands(output, "fill-mirror")[0]
        assert MISSING not in company.run(*(company.mirror if word == "DIR" else word for word in command)).out
        archives = {path.read_bytes() for path in Path(company.mirror).rglob("*.zip")}
        assert company.mirrored[PATCHED, OLD][LINUX].archive in archives
        assert company.public[REZIPPED, OLD].packages[LINUX].archive in archives

    @pytest.mark.parametrize("is_approved", [False, True])
    def test_suggested_fill_names_an_undeclared_provider(self, company, tmp_path, is_approved):
        company.start(IN_HOUSE, REZIPPED)
        company.mirrored[REZIPPED, OLD] = dict(company.public[REZIPPED, OLD].packages)
        company.mirrored[REZIPPED, NEW] = {}
        company.names = (IN_HOUSE,)
        if is_approved:
            company.approve(OLD)
            company.merge()
        company.serve()
        output = company.run_text("upgrade", REZIPPED, "dev", "--source=direct").out
        assert any(IN_HOUSE in hint and "fill-mirror" in hint for hint in list_hints(output))
        company.project.write({POLICY: render_declaration()})
        company.approve(OLD)
        command = list_commands(output, "fill-mirror")[0]
        company.run(*(tmp_path / "filled" if word == "DIR" else word for word in command))
        assert not company.list_leaks()

    def test_team_without_a_mirror_can_give_up_the_patch(self, company):
        adopt_patch_only(company)
        forget_mirror(company)
        (hint,) = (
            item["hint"] for item in list_problems(company.run("check", "dev"), "warning") if item["code"] == MISSING
        )
        assert hint.index("remove") < hint.index("lockwarden lock")
        lock(company, [company.public[PATCHED, OLD].packages[DARWIN].h1])
        company.run_text(*list_commands(hint, "lock")[0])
        assert accepts_unpatched(company)

    def test_lagging_mirror_gets_no_command_that_drops_the_patch(self, company):
        adopt_patch_only(company)
        company.publish(NEW)
        company.mirrored[PATCHED, NEW] = {}
        company.serve()
        output = company.run_text("upgrade", PATCHED, "dev").out
        assert NEW in output
        assert "--source direct" not in output

    def test_review_of_a_new_platform_keeps_the_locked_ones(self, company):
        company.adopt(IN_HOUSE, rules=render_declaration())
        company.swap(IN_HOUSE, OLD, DARWIN)
        company.project.write({APPROVALS: ""})
        output = company.run_text("lock", "dev", "--platform", DARWIN, expected=1).out
        assert list_commands(output, "--platform")[0] == ["--platform", DARWIN, "--platform", "auto", "dev"]
