"""A guard that lacks a response refuses as incomplete. Its way out works, and a lasting response traps no one."""

import json
import re

import pytest
from builders.conflicts import conflict_markers
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS, render_header
from end_to_end.support.commands.gate_table import prepare, write_conflict
from end_to_end.support.commands.write_gate import read_accepted_hashes
from end_to_end.support.mirrors.company import APPROVALS, NEW, OCI, OCI_HOST, PATCHED, REZIPPED
from end_to_end.support.mirrors.own_builds import render_approval
from end_to_end.support.registries.incidents import POLICY, pin, run_after_pin
from end_to_end.support.registries.outages import fail_requests
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    PLANTED_H1,
    PLANTED_ZH,
    Project,
    drop_zh,
    list_codes,
    list_hints,
)
from end_to_end.support.repositories.rule_changes import Team
from end_to_end.support.tui.tui_state import audit_in_tui_state
from fakes.repositories import build_view
from servers.https import ConnectionFault, FaultMode, make_world_handler

from lockwarden.core.values.hints import find_remedy
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.remedies import DenyVersion
from lockwarden.demo.world import Response, World
from lockwarden.tui.render.explanation import Situation
from lockwarden.tui.review.steps import choose_steps

pytestmark = pytest.mark.for_coverage

OLD_SIGNATURE, OLD_MAC_PACKAGE = r"1\.0\.0/SHA256SUMS\.sig", r"_1\.0\.0_darwin_arm64\.zip"
MIRROR, ORIGIN = f"--source={MIRROR_URL}", "--source=direct"


def run(project: Project, *arguments: str, expected: int) -> str:
    return project.lockwarden.run(*arguments, folder=project.directory, expected=expected).out


def assert_waits(project: Project, *arguments: str, expected: int = 3) -> str:
    """The command leaves the lock file alone, and says that it could not finish."""
    before = project.lock_file.read_text()
    output = run(project, *arguments, expected=expected)
    assert project.lock_file.read_text() == before
    assert "fix-incomplete" in list_codes(output)
    return output


def locks(project: Project, name: str, platform: str) -> bool:
    return project.releases[name].packages[platform].h1 in read_accepted_hashes(project)


class TestOldSignature:
    def test_upgrade_needs_a_pin_and_the_platforms_if_the_host_is_gone(self, project: Project) -> None:
        project.commit()
        fail_requests(project, project.publish("old", "new"), OLD_SIGNATURE)
        assert "`lockwarden pin " in assert_waits(project, "upgrade", "widget", f"--platform={LINUX}")
        project.write({POLICY: pin(project.releases["new"])})
        assert_waits(project, "upgrade", "widget")
        run(project, "upgrade", "widget", f"--platform={LINUX}", f"--platform={DARWIN}", expected=0)
        assert locks(project, "new", DARWIN)
        project.lockwarden.run("fix", "--names-follow", LOCK_FILE, folder=project.directory, expected=0)

    def test_other_roots_wait_too(self, project: Project) -> None:
        team = Team.create(project, dev="old", prod="new, other key")
        fail_requests(project, project.publish("old", "new, other key", "newest, other key"), OLD_SIGNATURE)
        team.run("upgrade", "widget", "-r", expected=3)
        assert project.read_lock("prod") == project.render("new, other key")

    def test_unsigned_provider_has_a_way_out_without_a_pin(self, project: Project) -> None:
        case = prepare(project, "lost signature")
        project.commit()
        fail_requests(project, case.world, r"1\.0\.0")
        assert "`ignore` block" in assert_waits(project, "upgrade", "widget")
        project.write({POLICY: 'ignore { codes = ["change-new-signer"] reason = "Never signed" }\n'})
        run(project, "upgrade", "widget", f"--platform={DARWIN}", expected=0)
        assert locks(project, "new for tofu", DARWIN)

    @pytest.mark.parametrize("status", [403, 404])
    def test_lasting_response_needs_a_pin(self, project: Project, status: int) -> None:
        fail_requests(project, project.publish("old", "new"), r"1\.0\.0", status)
        run_after_pin(project, "upgrade", "widget")
        assert locks(project, "new", LINUX)

    @pytest.mark.parametrize("release", ["new", "new, other key"])
    def test_warm_cache_does_not_stand_in_for_the_signature(self, project: Project, release: str) -> None:
        world = project.publish("old", release)
        project.check()
        fail_requests(project, world, OLD_SIGNATURE)
        assert "503" in project.run("upgrade", "widget", expected=3).out
        assert not locks(project, release, LINUX)


def stall_requests(project: Project, world: World, pattern: str) -> None:
    def respond(host: str, path: str, headers) -> Response:
        if re.search(pattern, host + path):
            raise ConnectionFault(FaultMode.STALL)
        return world.respond(host, path)

    project.server.serve(respond)


@pytest.mark.parametrize(("pattern", "platform"), [(OLD_SIGNATURE, LINUX), (OLD_MAC_PACKAGE, "auto")])
def test_timeout_is_a_temporary_failure(project: Project, pattern: str, platform: str) -> None:
    stall_requests(project, project.publish("old", "new"), pattern)
    assert_waits(project, "upgrade", "widget", "--timeout=3", f"--platform={platform}")


@pytest.mark.parametrize("pattern", [OLD_SIGNATURE, OLD_MAC_PACKAGE])
def test_host_that_the_proxy_does_not_reach_is_a_temporary_failure(project: Project, pattern: str) -> None:
    world = project.publish("old", "new")

    def respond(host: str, path: str, headers) -> Response:
        if re.search(pattern, path):
            return Response(status=302, headers=(("Location", f"https://files.elsewhere.test{path}"),))
        return world.respond(host, path)

    project.server.serve(respond)
    assert "files.elsewhere.test" in assert_waits(project, "upgrade", "widget")
    project.write({POLICY: pin(project.releases["new"])})
    run(project, "upgrade", "widget", f"--platform={LINUX}", f"--platform={DARWIN}", expected=0)
    assert locks(project, "new", DARWIN)


def test_timeout_removes_no_own_build(project: Project) -> None:
    project.write({LOCK_FILE: project.render("old", project.releases["windows replaced"].packages[WINDOWS].h1)})
    world = project.publish("old", mirrored=["windows replaced"], mirror_lists_hashes=False)
    stall_requests(project, world, "mirror.*windows_amd64.zip")
    before = project.lock_file.read_text()
    project.lockwarden.run("fix", MIRROR, ORIGIN, "--timeout=3", folder=project.directory)
    assert project.lock_file.read_text() == before


class TestPlatforms:
    @pytest.mark.parametrize("committed", [[LINUX, DARWIN], [DARWIN]])
    def test_platforms_that_init_dropped_wait_for_the_committed_version(self, project: Project, committed) -> None:
        project.write({LOCK_FILE: project.render("old", platforms=committed)})
        project.commit()
        project.write({LOCK_FILE: project.render("new", platforms=[LINUX])})
        world = project.publish("old", "new")
        fail_requests(project, world, OLD_MAC_PACKAGE)
        assert_waits(project, "fix")
        project.run("fix")
        fail_requests(project, world, OLD_MAC_PACKAGE, 404)
        run(project, "fix", expected=0)

    def test_hook_that_waits_for_the_committed_version_names_its_way_out(self, project: Project) -> None:
        project.commit()
        fail_requests(project, project.publish("old", "new"), OLD_MAC_PACKAGE)
        run(project, "upgrade", "widget", f"--platform={LINUX}", expected=0)
        assert "SKIP=lockwarden-fix" in assert_waits(project, "fix", "--names-follow", "--", LOCK_FILE)
        project.check("--names-follow", "--base=HEAD", "--", LOCK_FILE)

    def test_relocked_entry_that_has_the_failing_platform_need_not_wait(self, project: Project) -> None:
        project.commit()
        project.write({LOCK_FILE: project.render("new")})
        fail_requests(project, project.publish("old", "new"), OLD_MAC_PACKAGE)
        run(project, "fix", expected=0)

    def test_entry_with_every_platform_needs_no_old_package(self, project: Project) -> None:
        project.write({LOCK_FILE: drop_zh(project.render("old", platforms=project.releases["old"].packages))})
        fail_requests(project, project.publish("old", "new"), OLD_MAC_PACKAGE)
        run(project, "upgrade", "widget", expected=0)
        assert locks(project, "new", DARWIN)


class TestEditedVersion:
    @pytest.fixture(autouse=True)
    def _edit_version(self, project: Project) -> None:
        self.edited = project.render("old").replace("1.0.0", "1.1.0")

    @pytest.mark.parametrize("is_committed", [False, True])
    def test_fix_advises_no_ban(self, project: Project, is_committed: bool) -> None:
        if is_committed:
            project.commit()
        project.write({LOCK_FILE: self.edited})
        fail_requests(project, project.publish("old", "new"), OLD_MAC_PACKAGE)
        assert not re.search(r"deny \{|downgrade", assert_waits(project, "fix", expected=1))

    def test_upgrade_waits_for_the_signer_of_the_hashes(self, project: Project) -> None:
        project.commit()
        project.write({LOCK_FILE: self.edited})
        fail_requests(project, project.publish("old", "new, other key", "newest, other key"), OLD_SIGNATURE)
        assert_waits(project, "upgrade", "widget", expected=1)

    def test_unrelated_version_excuses_no_replacement(self, project: Project) -> None:
        project.commit()
        fail_requests(project, project.publish("all replaced", "new"), r"1\.1\.0")
        output = run(project, "fix", expected=1)
        assert "fix-refused" in list_codes(output)
        assert "deny {" in output


class TestOwnBuilds:
    @pytest.mark.parametrize(
        ("planted", "pattern", "lists_hashes", "is_removed"),
        [
            (PLANTED_H1, "mirror.*index.json", True, False),
            (PLANTED_H1, "mirror.*darwin_arm64.zip", False, False),
            (PLANTED_H1, "mirror.*darwin_arm64.zip", True, True),
            (PLANTED_ZH, "mirror.*index.json", True, True),
        ],
    )
    def test_bad_hash_stays_only_if_the_mirror_may_serve_it(
        self, project: Project, planted: str, pattern: str, lists_hashes: bool, is_removed: bool
    ) -> None:
        project.write({LOCK_FILE: project.render("old", planted)})
        fail_requests(project, project.publish("old", mirrored=["old"], mirror_lists_hashes=lists_hashes), pattern)
        assert ("`lockwarden fix" in project.check(MIRROR, ORIGIN, expected=1).out) is is_removed
        project.lockwarden.run("fix", MIRROR, ORIGIN, folder=project.directory)
        assert (planted not in read_accepted_hashes(project)) is is_removed

    @pytest.mark.parametrize("command", ["check", "fix", "lock"])
    @pytest.mark.parametrize("pattern", ["mirror", "mirror.*zip"])
    def test_no_command_advises_a_ban_or_a_removal(self, project: Project, command: str, pattern: str) -> None:
        case = prepare(project, "unapproved own build without zh")
        fail_requests(project, case.world, pattern)
        code, report = case.run(command, "--platform=auto")
        assert code == 1
        assert not re.search(r"deny \{|remove this hash|release may have been replaced|republished with", report)

    @pytest.mark.skipif(str(current_platform()) != LINUX, reason="the own build is for Linux")
    def test_installed_build_keeps_its_hash(self, project: Project) -> None:
        case = prepare(project, "own build whose approval has expired")
        project.copy_package("linux replaced", project.directory / ".terraform/providers", is_unpacked=True)
        fail_requests(project, case.world, "mirror")
        output = project.check(MIRROR, ORIGIN, expected=1).out
        assert "installed-provider-modified" in list_codes(output)
        assert "remove h1:" not in output

    def test_resolve_keeps_the_hash(self, project: Project) -> None:
        case = prepare(project, "own build whose approval has expired")
        write_conflict(case)
        conflict, resolve = project.lock_file.read_text(), ("resolve", "--write", MIRROR, ORIGIN)
        fail_requests(project, case.world, "mirror")

        # Waiting for the mirror would not renew the approval, so this refusal is final.
        assert "fix-refused" in list_codes(run(project, *resolve, expected=1))
        assert project.lock_file.read_text() == conflict

        (project.directory / APPROVALS).unlink()
        assert_waits(project, *resolve)

        project.write({APPROVALS: render_approval(case)})
        project.server.serve(make_world_handler(case.world))
        run(project, *resolve, expected=0)
        assert locks(project, "linux replaced", LINUX)

    @pytest.mark.parametrize("hazard", ["own build whose approval has expired", "unapproved own build without zh"])
    def test_tui_offers_no_removal_and_no_ban(self, project: Project, hazard: str) -> None:
        case = prepare(project, hazard)
        case.world = case.world.with_responses("mirror.example.test", {f"/{ADDRESS}/index.json": Response(status=403)})
        case.platforms += ("auto",)
        view = build_view(audit_in_tui_state(case.open_tui()))
        assert find_remedy(view.provider.way_out, DenyVersion) is None
        steps = choose_steps(view, Situation())
        assert [step.keys for concern, step in steps.items() if concern.code == "unexplained"] == [()]

    def test_failed_mirror_excuses_no_replacement(self, project: Project) -> None:
        fail_requests(project, project.publish("linux replaced", mirrored=["old"]), "mirror")
        output = run(project, "fix", MIRROR, ORIGIN, expected=1)
        assert "fix-refused" in list_codes(output)
        assert "deny {" in output

    def test_cache_shows_a_replacement_although_the_mirror_fails(self, project: Project) -> None:
        project.write({LOCK_FILE: drop_zh(project.render("old"))})
        project.check()
        fail_requests(project, project.publish("linux replaced", mirrored=["old"]), "mirror")
        assert "deny {" in project.check(MIRROR, ORIGIN, expected=1).out

    @pytest.mark.parametrize("name", [PATCHED, REZIPPED])
    @pytest.mark.parametrize("approves", [False, True])
    def test_failed_oci_login_removes_no_hash(self, tofu_company, name: str, approves: bool) -> None:
        company = tofu_company
        company.start(name, layout=OCI)
        if approves:
            company.approve("1.0.0", age_days=400)
        fail_oci_login(company)
        company.run("fix", "-r", "--with-origin", expected=1)
        assert not company.git("diff", "--stat")


def fail_oci_login(company) -> None:
    """The mirror asks for a token, and its token service is down."""
    challenge = (("WWW-Authenticate", f'Bearer realm="https://{OCI_HOST}/token",service="mirror"'),)

    def respond(host: str, path: str, headers) -> Response:
        if host != OCI_HOST:
            return company.world.respond(host, path)
        if path.startswith("/token"):
            return Response(status=503, headers=(("Retry-After", "0"),))
        return Response(status=401, headers=challenge)

    company.project.server.serve(respond)


def test_failed_oci_login_stops_an_upgrade(tofu_company) -> None:
    tofu_company.adopt(PATCHED, layout=OCI)
    tofu_company.publish(NEW)
    fail_oci_login(tofu_company)
    assert "503" in tofu_company.run("upgrade", PATCHED, expected=3).out
    assert not tofu_company.git("diff", "--stat")


@pytest.mark.parametrize(("status", "options", "code"), [(503, (), 3), (503, ("--with-origin",), 0), (404, (), 0)])
def test_upgrade_behind_a_mirror(project: Project, status: int, options: tuple[str, ...], code: int) -> None:
    fail_requests(project, project.publish("old", "new", mirrored=["old", "new"]), "mirror.*" + OLD_MAC_PACKAGE, status)
    run(project, "upgrade", "widget", MIRROR, *options, expected=code)
    assert locks(project, "new", DARWIN) is (code == 0)


@pytest.mark.parametrize(
    ("pattern", "status", "is_written"),
    [(OLD_MAC_PACKAGE, 503, False), (OLD_MAC_PACKAGE, 404, True), (r"_1\.1\.0_darwin", 503, False)],
)
@pytest.mark.parametrize("is_ours_older", [False, True])
def test_resolve_keeps_the_platforms_of_a_discarded_side(
    project: Project, pattern: str, status: int, is_written: bool, is_ours_older: bool
) -> None:
    sides = [project.render("new", platforms=[LINUX]), project.render("old")]
    if is_ours_older:
        sides.reverse()
    project.write({LOCK_FILE: render_header() + conflict_markers(*(s.removeprefix(render_header()) for s in sides))})
    fail_requests(project, project.publish("old", "new"), pattern, status)
    run(project, "resolve", "--write", expected=0 if is_written else 3)
    assert bool(read_accepted_hashes(project)) is is_written


def test_resolve_behind_a_mirror_can_ask_the_origin_registry(project: Project) -> None:
    case = prepare(project, "honest mirror")
    write_conflict(case)
    fail_requests(project, case.world, r"mirror.*1\.0\.0")
    (hint,) = (hint for hint in list_hints(assert_waits(project, "resolve", "--write", MIRROR)) if "editor" in hint)
    assert "`--with-origin`" in hint
    run(project, "resolve", "--write", MIRROR, "--with-origin", expected=0)


@pytest.mark.parametrize(("status", "warns"), [(503, True), (404, False)])
def test_check_is_incomplete_if_a_failure_may_hide_a_lost_signature(project: Project, status: int, warns: bool) -> None:
    case = prepare(project, "lost signature")
    project.commit()
    case.lock(case.offered, case.their_hashes)
    fail_requests(project, case.world, OLD_SIGNATURE, status)
    (lock_file,) = json.loads(project.check("--base=HEAD", "--format=json", expected=3 * warns).out)["lock_files"]
    problems = {problem["code"]: problem["message"] for problem in lock_file["providers"][0]["problems"]}
    assert ("503" in problems.get("change-signer-unchecked", "")) is warns
    assert ("change-signer-unchecked" in problems) is warns


def test_untrusted_bundle_shows_no_dropped_signature(project: Project, tmp_path) -> None:
    project.commit()
    project.write({LOCK_FILE: project.render("new")})
    bundle = str(tmp_path / "evidence.tar")
    run(project, "bundle", "--base=HEAD", "-o", bundle, expected=0)
    assert "change-protection-removed" not in run(project, "check", "--base=HEAD", "--evidence", bundle, expected=3)
