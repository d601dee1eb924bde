"""A bundle confirms packages but holds none, and a new bundle must not be worse than the one that it replaces."""

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE
from end_to_end.support.commands.bundles import read_files, record, replay, run
from end_to_end.support.mirrors.company import MAC_BUILD, OLD, PACKED, PATCHED, POLICY
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, configure
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, drop_zh, list_codes, render_rule

from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

MIRROR = f"--source={MIRROR_URL}"


class TestLiveMirrors:
    def test_some_mirror_must_have_this_machines_package(self, project, bundle, tmp_path):
        project.publish("old")
        project.lock_file.write_text(project.render("old", platforms=[DARWIN]))
        record(project, bundle, "--platform=all")
        macs, runners = tmp_path / "macs", tmp_path / "runners"
        project.copy_package("old", macs, DARWIN)
        project.copy_package("old", runners, LINUX)
        for source in (MIRROR, f"--source={macs}"):
            assert "install-fails" in list_codes(replay(project, bundle, source, expected=1).out)
        replay(project, bundle, f"--source={macs}", f"--platform={DARWIN}", expected=0)
        replay(project, bundle, f"--source={macs}", f"--source={runners}", expected=0)
        replay(project, bundle, expected=0)

        project.server.serve(lambda *_: Response(status=403))
        assert "install-fails" not in list_codes(replay(project, bundle, MIRROR, expected=3).out)

    def test_named_platform_leaves_no_recorded_hash_unchecked(self, project, bundle, tmp_path):
        project.publish("old")
        project.lock_file.write_text(project.render("old", platforms=[LINUX, DARWIN]))
        project.copy_package("old", tmp_path / "macs", DARWIN)
        options = f"--source={tmp_path / 'macs'}", f"--platform={DARWIN}"
        record(project, bundle, f"--platform={DARWIN}")
        assert "not-in-evidence" in list_codes(replay(project, bundle, *options, expected=3).out)

        record(project, bundle, f"--platform={DARWIN}", "--platform=auto")
        replay(project, bundle, *options, expected=0)
        replay(project, bundle, *options, "--platform=auto", expected=1)

        # A hash that no recorded package has must not pass with the others.
        planted = project.releases["new"].packages[LINUX].h1
        project.lock_file.write_text(project.render("old", planted, platforms=[LINUX, DARWIN]))
        replay(project, bundle, *options, expected=3)

    def test_reverted_patch_fails(self, company, bundle):
        company.adopt(PATCHED)
        company.project.write({POLICY: render_rule("sources", "with_origin = true")})
        company.merge()
        record(company.project, bundle)
        replay(company.project, bundle, MIRROR, expected=0)
        company.mirrored[PATCHED, OLD][LINUX] = company.public[PATCHED, OLD].packages[LINUX]
        company.serve()
        assert "error[approved-build-missing]" in replay(company.project, bundle, MIRROR, expected=1).out

    def test_jobs_own_copy_needs_only_the_patches_of_its_platforms(self, company, bundle, tmp_path):
        company.adopt(PATCHED)
        company.project.write({POLICY: render_rule("sources", "with_origin = true")})
        company.merge()
        record(company.project, bundle)
        company.run("fill-mirror", "--output", tmp_path / "copy", MIRROR, f"--platform={LINUX},{DARWIN}")
        (mac,) = (tmp_path / "copy").rglob(f"*{DARWIN}.zip")
        copy, error = f"--source={tmp_path / 'copy'}", "error[approved-build-missing]"

        mac.write_bytes(company.public[PATCHED, OLD].packages[DARWIN].archive)
        assert error in replay(company.project, bundle, copy, expected=1).out
        mac.unlink()
        assert "approved-build-missing" in list_codes(replay(company.project, bundle, copy, expected=0).out)
        assert error in replay(company.project, bundle, copy, f"--platform=auto,{DARWIN}", expected=1).out

        del company.mirrored[PATCHED, OLD][DARWIN]
        company.serve()
        assert error in replay(company.project, bundle, MIRROR, expected=1).out

    def test_recorded_directory_needs_every_patch(self, company, bundle, tmp_path):
        company.adopt(PATCHED, layout=PACKED)
        company.project.write({POLICY: render_rule("sources", "with_origin = true")})
        company.merge()
        record(company.project, bundle)
        (mac,) = (tmp_path / company.mirror).rglob(f"*{OLD}_{DARWIN}.zip")
        mac.unlink()
        output = replay(company.project, bundle, f"--source={tmp_path / company.mirror}", expected=1).out
        assert "error[approved-build-missing]" in output

    def test_recording_does_not_stand_in_for_a_lost_platform(self, company, bundle):
        company.adopt(MAC_BUILD, rules=render_rule("require", f'platforms = ["{DARWIN}"]'))
        record(company.project, bundle)
        replay(company.project, bundle, MIRROR, expected=0)
        del company.mirrored[MAC_BUILD, OLD][DARWIN]
        company.serve()
        assert "install-fails" in list_codes(replay(company.project, bundle, MIRROR, expected=1).out)


class TestRecording:
    def test_audit_result_is_that_of_check(self, project, bundle):
        project.publish("old")
        project.require(">= 2.0.0")
        run(project, "check", expected=1)
        assert "exit code 1" in record(project, bundle).out

    @pytest.mark.parametrize(("copy", "fails"), [("old", False), ("linux replaced", True)])
    def test_audit_result_includes_the_implied_origin(self, project, bundle, copy, fails):
        configure(project, NETWORK_MIRROR)
        project.publish("old", mirrored=[copy])
        project.lock_file.write_text(drop_zh(project.render(copy)))
        fingerprint = project.releases["old"].offered[0].fingerprint
        project.write({POLICY: f'signing_key "{fingerprint}" {{\n  providers = ["{ADDRESS}"]\n}}\n'})
        assert ("exit code 1" in record(project, bundle).out) == fails
        whole = (request for request in project.server.journal.requests if "range" not in request.headers)
        downloads = [request.url for request in whole if request.url.endswith(".zip")]
        assert len(downloads) == len(set(downloads)) > 0

    def test_unreadable_lock_file_keeps_the_bundle(self, project, bundle):
        project.publish("old")
        project.write({f"other/{LOCK_FILE}": "<<<<<<< ours\n=======\n>>>>>>> theirs\n"})
        assert "incomplete" in record(project, bundle, "--recursive").out
        before = read_files(bundle.parent)
        record(project, bundle, "--recursive", expected=2)
        assert read_files(bundle.parent) == before

    def test_run_without_the_registry_keeps_the_bundle(self, project, bundle):
        project.publish("old", mirrored=["old"])
        fingerprint = project.releases["old"].offered[0].fingerprint
        project.write({POLICY: render_rule(f'signing_key "{fingerprint}"')})
        record(project, bundle)
        before = read_files(bundle.parent)
        record(project, bundle, MIRROR, expected=3)
        assert read_files(bundle.parent) == before

    def test_bundle_must_suit_the_policy_of_its_own_change(self, project, bundle):
        project.publish("old", mirrored=["old"])
        project.commit()
        project.write({POLICY: render_rule("sources", "with_origin = true")})
        record(project, bundle, MIRROR, "--base=HEAD", expected=3)
        assert not bundle.exists()
        record(project, bundle, MIRROR, "--base=HEAD", "--with-origin")

    def test_old_bundle_returns_if_the_signature_cannot_be_written(self, project, bundle):
        project.publish("old")
        bundle.write_bytes(b"old bundle")
        bundle.with_name(bundle.name + ".sig").mkdir()
        record(project, bundle, expected=2)
        assert bundle.read_bytes() == b"old bundle"


class TestOutdatedBundle:
    @pytest.fixture(autouse=True)
    def _publish(self, project):
        project.publish("old", "new")

    @pytest.mark.parametrize("name", ["evidence.tar", "ci/offline"])
    def test_write_names_the_bundle_last(self, project, bundle, name):
        project.write({"ci/other.tar": "not a bundle", "ci/damaged.tar": "evidence.json"})
        run(project, "bundle", "-o", name, "--sign-key", bundle.with_name("id"), expected=0)
        project.commit()
        assert name not in run(project, "upgrade", "widget", "--dry-run", expected=0).out
        last_line = run(project, "upgrade", "widget", expected=0).out.splitlines()[-1]
        assert "acme/widget 1.1.0" in last_line
        assert name in last_line
        assert "ci/other.tar" not in last_line

        # The bundle has the old version.
        assert name not in run(project, "upgrade", "widget=1.0.0", expected=0).out
        assert name in run(project, "upgrade", "widget", "--format=json", expected=0).err

    def test_untracked_bundle_is_not_mentioned(self, project):
        project.commit()
        run(project, "bundle", "-o", "evidence.tar", expected=0)
        assert "evidence.tar" not in run(project, "upgrade", "widget", expected=0).out

    def test_resolve_names_the_bundle(self, project):
        run(project, "bundle", "-o", "evidence.tar", expected=0)
        project.commit()
        sides = project.render("old"), project.render("new")
        project.lock_file.write_text("<<<<<<< ours\n{}=======\n{}>>>>>>> theirs\n".format(*sides))
        assert "evidence.tar" in run(project, "resolve", "--write", expected=0).out.splitlines()[-1]
