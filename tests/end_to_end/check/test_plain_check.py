"""A plain `check`, the API, the TUI, a pull request's job, its hook and its bundle give the same verdict."""

from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple
from unittest.mock import patch

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, render_header
from end_to_end.support.mirrors.own_builds import OWN
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_H1,
    Project,
    drop_zh,
    list_codes,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, MAIN, POLICY, Team, render_ban
from end_to_end.support.repositories.trust_setups import IN_HOUSE, MIRROR, TRUSTED_MIRROR, render_approvals
from end_to_end.support.tui.tui_state import audit_in_tui_state, tui_without_screen
from servers.in_process import run_in_process

from lockwarden import api
from lockwarden.cli.interactive.launch import build_app
from lockwarden.core.commands.commit_preview.commit_verdict import Answer
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.findings import collect_run_findings
from lockwarden.tui.render.result_line import list_results, rate_result
from lockwarden.tui.render.run_result import build_run_result, state_commit_verdict
from lockwarden.tui.state.overview import OverviewBuilder

JOB = {"CI": "true", "GITHUB_BASE_REF": "main"}
STRANGER = "new, other key"


def start_branch(project: Project, base: Callable[[Team], dict] = lambda _: {}) -> Team:
    """The top of the repository and `dev` are roots on main, whose other files `base` returns."""
    project.publish("old", "new", mirrored=[OWN])
    team = Team.create(project, **{".": "old", "dev": "old"})
    team.merge(base(team))
    team.git("checkout", "-b", "change")
    return team


def pin_publisher(team):
    return {POLICY: team.render_pins("old")}


def run_job(team, *options, expected=None):
    project = team.project
    return project.lockwarden.run("check", *options, folder=project.directory, expected=expected, **JOB)


def run_hook_in_job(team, expected=None):
    """Run the hook as `pre-commit run --all-files` does."""
    names = team.git("ls-files", "-z").split("\0")[:-1]
    project = team.project
    arguments = ("check", "--names-follow", "--base", "HEAD", "--", *names)
    return project.lockwarden.run(*arguments, folder=project.directory, expected=expected, PRE_COMMIT="1", **JOB)


def run_api(team, **arguments):
    results = []

    def check():
        results.append(api.check(**arguments))
        return 0

    run_in_process(check, folder=team.project.directory, environment=team.project.lockwarden.environment)
    return results[0]


def read_header(team):
    """Return the TUI's exit code, and whether its header shows a failure."""
    ratings = []

    def run_app(options):
        files = audit_in_tui_state(build_app(options).setup)
        ratings.append(rate_result(OverviewBuilder().build(files)))
        return int(files.exit_code)

    with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
        return team.run(expected=None).code, ratings[0] <= Attention.INCOMPLETE


def list_tui_codes(team, *options):
    """Return the codes of the TUI's errors and warnings."""
    findings = []

    def run_app(app_options):
        setup = build_app(app_options).setup
        findings.extend(
            item.finding for item in collect_run_findings(build_run_result(audit_in_tui_state(setup), setup))
        )
        return 0

    with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
        team.run(*options)
    return select_codes(findings)


def select_codes(findings):
    return {str(finding.code) for finding in findings if finding.severity != "note"}


def upgrade(team):
    team.lock("dev", "new")


def lock_stranger(team):
    team.project.publish("old", STRANGER)
    team.lock("dev", STRANGER)


def swap_pin(team):
    lock_stranger(team)
    team.project.write({POLICY: team.render_pins("old", STRANGER)})


def delete_policy(team):
    lock_stranger(team)
    team.git("rm", POLICY)


def replace_hashes(team):
    team.project.publish("all replaced")
    for root in (".", "dev"):
        team.lock(root, "all replaced")


def approve_own_hash(team):
    team.lock("dev", "old", team.project.releases[OWN].packages[LINUX].h1)
    team.project.write({APPROVALS: render_approvals(team.project)})


def write_policy(text):
    return lambda team: team.project.write({POLICY: text})


def ban_locked_release(_):
    return {POLICY: render_ban("1.0.0")}


class Situation(NamedTuple):
    change: Callable[[Team], object]
    code: str = ""
    """The error that fails the check, if any."""
    base: Callable[[Team], dict] = lambda _: {}
    needs_checkout: bool = False
    """Whether the checkout's rules decide. A named base never asks them, so the recipe may differ."""
    warning: str = ""


SITUATIONS = {
    "honest upgrade": Situation(upgrade, base=pin_publisher),
    "first policy": Situation(lambda team: team.project.write(pin_publisher(team))),
    "removed root": Situation(lambda team: team.git("rm", "-r", "dev")),
    "planted hash below the top": Situation(lambda team: team.lock("dev", "old", PLANTED_H1), "unexplained"),
    "replaced hashes": Situation(replace_hashes, "change-hashes-swapped"),
    "deleted lock file": Situation(lambda team: team.git("rm", f"dev/{LOCK_FILE}"), "entry-removed"),
    "swapped pin": Situation(swap_pin, "key-changed", pin_publisher),
    "deleted policy": Situation(delete_policy, "key-changed", pin_publisher),
    "hash that approves itself": Situation(approve_own_hash, "unexplained", lambda _: {POLICY: MIRROR}),
    "possible root with a denied release": Situation(
        lambda team: team.project.write({"envs/test/main.tf": require_widget("1.1.0")}),
        base=lambda _: {POLICY: render_ban("1.1.0")},
        warning="denial-unchecked",
    ),
    "repaired policy": Situation(write_policy("# No ban\n"), base=ban_locked_release, needs_checkout=True),
    "own ban": Situation(write_policy(render_ban("1.0.0")), "version-denied", needs_checkout=True),
}


@pytest.mark.parametrize("situation", SITUATIONS.values(), ids=SITUATIONS)
def test_every_way_to_check_gives_the_same_verdict(project, situation):
    team = start_branch(project, situation.base)
    situation.change(team)
    project.commit()
    expected = 1 if situation.code else 0

    plain, from_api = team.run("check", expected=expected), run_api(team)
    results = {"job": run_job(team, expected=expected), "hook": run_hook_in_job(team, expected=expected)}
    if not situation.needs_checkout:
        results["recipe"] = team.review(expected=expected)

    assert read_header(team) == (expected, bool(expected))
    assert (from_api.exit_code, from_api.automatic_base) == (expected, MAIN)
    codes = set(list_codes(plain.out))
    assert codes >= {situation.code, situation.warning} - {""}
    others = {name: set(list_codes(result.out)) for name, result in results.items()}
    # A text report folds these hashes into the finding about their key.
    folded = {"unexplained"} if situation.code == "key-changed" else set()
    others |= {"API": select_codes(from_api.findings) - folded, "TUI": list_tui_codes(team) - folded}
    assert others == dict.fromkeys(others, codes)


def test_row_of_the_policy_has_the_error_that_its_own_rules_cause(project):
    team = start_branch(project)
    project.write({POLICY: render_ban("1.0.0")})
    project.commit()
    rows = []

    def run_app(options):
        rows.append(OverviewBuilder().build(audit_in_tui_state(build_app(options).setup)).roots[Path(POLICY)])
        return 0

    with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
        team.run()
    assert [concern.code for concern in rows[0].concerns] == ["version-denied"]


def test_commit_hook_queries_a_possible_root_only_for_new_requirements(project):
    """Unlike `check`, the hook needs no network for a commit that edits only resources."""
    team = start_branch(project, lambda _: {POLICY: render_ban("1.1.0")})
    project.write({"envs/test/main.tf": require_widget("1.1.0"), "NOTES.md": "An edit"})

    def commit(name):
        team.git("add", name)
        before = len(project.server.journal.requests)
        codes = list_codes(team.run_hook("--no-cache").out)
        team.git("commit", "-m", name)
        return codes, len(project.server.journal.requests) > before

    assert commit("NOTES.md") == ([], False)
    assert commit("envs/test/main.tf") == (["denial-unchecked"], True)
    project.write({"envs/test/outputs.tf": 'output "a" {\n  value = 1\n}\n'})
    assert commit("envs/test/outputs.tf") == ([], False)


class TestChoiceOfBase:
    def test_report_names_the_base(self, project):
        team = start_branch(project)
        assert "automatic_base" not in team.run("check", "--format=json").report
        upgrade(team)
        assert team.run("check", "--format=json").report["automatic_base"] == "HEAD"
        project.commit()
        assert "origin/main" in team.run("check").out.splitlines()[-1]
        assert "automatic_base" not in team.run("check", "--format=json", f"--base={MAIN}").report

    def test_no_base_checks_only_the_state(self, project):
        team = start_branch(project)
        replace_hashes(team)
        team.run("check", expected=1)
        team.run("check", "--no-base")
        assert run_api(team, no_base=True).passed
        team.run("check", "--no-base", "--base=HEAD", expected=2)

    def test_uncommitted_rules_apply_on_a_topic_branch(self, project):
        team = start_branch(project, pin_publisher)
        lock_stranger(team)
        project.commit()
        team.run("check", expected=1)
        swap_pin(team)
        team.run("check")

    def test_job_without_its_target_is_incomplete_unless_it_fails(self, project):
        team = start_branch(project)
        team.git("update-ref", "-d", MAIN)
        assert list_codes(run_job(team, "--affected-only", expected=3).out) == ["base-missing"]
        run_job(team, "--no-base", expected=0)
        team.lock("dev", "old", PLANTED_H1)
        run_job(team, expected=1)

    def test_rules_of_the_checkout_must_pass_too(self, project):
        team = start_branch(project)
        project.write({POLICY: render_ban("1.0.0")})
        project.commit()
        team.review(expected=0)
        run_job(team, expected=1)
        team.run("check", expected=1)
        assert read_header(team) == (1, True)

    def test_affected_only_applies_the_checkouts_rules_to_the_edited_lock_files(self, project):
        team = start_branch(project)
        project.write({POLICY: render_ban(">= 1.0.0")})
        project.commit()
        run_job(team, "--affected-only", expected=0)
        upgrade(team)
        project.commit()
        run_job(team, "--affected-only", expected=1)

    def test_bad_signature_on_the_targets_approvals_fails_until_it_is_repaired(self, project):
        team = start_branch(project, lambda _: {APPROVALS: render_approvals(project), f"{APPROVALS}.sig": "garbage"})
        upgrade(team)
        project.commit()
        assert list_codes(run_job(team, expected=1).out) == ["approvals-signature-unusable"]
        team.git("rm", f"{APPROVALS}.sig")
        project.commit()
        run_job(team, expected=0)

    def test_only_a_policy_that_the_job_has_written_is_trusted(self, project):
        team = start_branch(project)
        project.write({"central.hcl": team.render_pins("old")})
        run_job(team, "--policy=central.hcl", expected=0)
        project.commit()
        run_job(team, "--policy=central.hcl", expected=3)

    def test_base_hides_neither_a_clone_nor_a_missing_path(self, project):
        team = start_branch(project)
        team.git("rm", "-r", "dev")
        project.commit()
        team.run("check", f"dev/{LOCK_FILE}", expected=2)

        team.git("clone", ".", "clone")
        assert "origin/main" in team.run("check").out.splitlines()[-1]
        team.lock("clone", "old", PLANTED_H1)
        team.run("check", expected=1)

    def test_search_for_a_change_runs_no_filter(self, project):
        team = start_branch(project)
        marker = project.directory.parent / "filtered"
        team.git("config", "filter.touch.clean", f"touch '{marker}'; cat")
        project.write({".gitattributes": "* filter=touch\n"})
        upgrade(team)
        assert team.run("check", "--format=json").report["automatic_base"] == "HEAD"
        assert not marker.exists()

    @pytest.mark.parametrize(("change", "expected"), [(upgrade, 0), (swap_pin, 1)])
    def test_bundle_and_its_check_choose_the_same_base(self, project, change, expected):
        team = start_branch(project, pin_publisher)
        change(team)
        project.commit()
        team.run("bundle", "--output=../evidence.tar")
        report = run_job(team, "--evidence=../evidence.tar", "--format=json", expected=None).report
        providers = (provider for file in report["lock_files"] for provider in file["providers"])
        codes = {problem["code"] for provider in providers for problem in provider["problems"]}
        assert report["automatic_base"] == MAIN
        assert ("pinned-key-missing" in codes) is bool(expected)
        assert "change-signer-unchecked" not in codes

    def test_hook_in_a_job_without_its_target_says_so(self, project):
        team = start_branch(project, pin_publisher)
        swap_pin(team)
        project.commit()
        team.git("update-ref", "-d", MAIN)
        assert "not compared" in run_hook_in_job(team, expected=0).err

    def test_pull_request_with_its_pin_requests_each_document_once(self, project):
        team = start_branch(project)
        swap_pin(team)
        project.commit()
        journal = project.server.journal
        start = len(journal.requests)
        run_job(team, "--no-cache", expected=0)
        requests = [(request.host, request.path) for request in journal.requests[start:]]
        assert len(requests) == len(set(requests))

    def test_tui_says_that_it_has_not_checked_the_module_lock(self, project):
        team = start_branch(project, lambda _: {".lockwarden/modules.hcl": ""})
        headers = []

        def run_app(options):
            headers.extend(list_results(OverviewBuilder().build(audit_in_tui_state(build_app(options).setup))))
            return 0

        with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
            team.run()
        assert all("module lock not checked" in header for header in headers)
        assert headers

    def test_tui_on_a_topic_branch_still_judges_the_next_commit(self, project):
        team = start_branch(project)
        upgrade(team)
        project.commit()
        with tui_without_screen():
            assert team.run().out == "Header: \n"
            team.lock(".", "new")
            assert team.run().out.startswith("Header: Ready to commit")


class TestUnchangedLockFiles:
    """The target's policy rejects a release that the change leaves alone."""

    def ban_on_main(self, team):
        """Main moves both roots to the new release, and bans the one that the branch still has."""
        team.project.write({"NOTES.md": "An edit"})
        team.project.commit()
        team.git("checkout", "--detach", MAIN)
        for root in (".", "dev"):
            team.lock(root, "new")
        team.merge({POLICY: render_ban("1.0.0")})
        team.git("checkout", "change")

    def test_pull_request_can_repair_the_policy(self, project):
        team = start_branch(project, lambda _: {POLICY: render_ban("1.0.0")})
        project.write({POLICY: "# No ban\n"})
        project.commit()
        assert "policy-weakened" in list_codes(run_job(team, expected=0).out)
        team.run("check")

    def test_edit_that_repairs_nothing_still_fails(self, project):
        team = start_branch(project, lambda _: {POLICY: render_ban("1.0.0")})
        project.write({POLICY: render_ban("1.0.0") + render_ban("0.9.0")})
        project.commit()
        assert "version-denied" in list_codes(run_job(team, expected=1).out)

    def test_repair_cannot_bring_the_release_to_a_new_root(self, project):
        team = start_branch(project, lambda _: {POLICY: render_ban("1.0.0")})
        project.write({POLICY: "# No ban\n"})
        team.lock("prod", "old")
        project.commit()
        assert "version-denied" in list_codes(run_job(team, expected=1).out)

    def test_repair_excuses_no_other_error_of_the_change(self, project):
        team = start_branch(project, lambda _: {POLICY: render_ban("1.0.0")})
        project.write({POLICY: "# No ban\n"})
        team.git("rm", f"dev/{LOCK_FILE}")
        project.commit()
        assert "entry-removed" in list_codes(run_job(team, expected=1).out)

    def test_branch_that_is_behind_a_ban_passes(self, project):
        team = start_branch(project)
        self.ban_on_main(team)
        report = run_job(team, "--format=json", expected=0).report
        assert report["automatic_base"] == MAIN
        assert [len(file["providers"]) for file in report["lock_files"]] == [1, 1]
        text = run_job(team, expected=0)
        assert "2 unchanged roots" in text.out.splitlines()[-1]
        assert "skipped" not in (text.out + text.err).lower()
        run_job(team, "dev", "--explain=acme/widget", expected=0)

    def test_warning_about_a_changed_lock_file_stays(self, project):
        team = start_branch(project)
        project.publish("old", "new", "newest")
        team.lock("dev", "newest")
        team.merge({POLICY: render_ban("1.0.0")})
        project.write({POLICY: "# No ban\n"})
        upgrade(team)
        project.commit()
        assert "change-version-down" in list_codes(run_job(team, expected=0).out)

    def test_pull_request_can_exempt_a_root_without_a_lock_file(self, project):
        required = 'require {\n  providers = ["*/*/*"]\n  lock_file = true\n}\n'
        team = start_branch(project, lambda _: {POLICY: required, "draft/main.tf": require_widget() + BACKEND})
        run_job(team, expected=1)
        project.write({POLICY: "# No rules\n"})
        project.commit()
        assert "lock-file-missing" in list_codes(run_job(team, expected=0).out)

    def test_branch_that_is_behind_cannot_add_the_banned_release(self, project):
        team = start_branch(project)
        team.lock("prod", "old")
        self.ban_on_main(team)
        assert "version-denied" in list_codes(run_job(team, expected=1).out)


def test_first_approval_applies_on_a_topic_branch_until_it_is_committed(project):
    team = start_branch(project, lambda _: {POLICY: MIRROR})
    project.write({"dev/outputs.tf": "# An edit\n"})
    project.commit()
    for root in (".", "dev"):
        team.lock(root, "old", project.releases[OWN].packages[LINUX].h1)
    project.write({APPROVALS: render_approvals(project)})
    team.run("check")
    project.commit()
    assert "unexplained" in list_codes(team.run("check", expected=1).out)


class TestRulesOnATopicBranch:
    """A bot's branch locks a release with a new key, and the reviewer pins that key in the working tree."""

    def start(self, project):
        team = start_branch(project, pin_publisher)
        lock_stranger(team)
        project.commit()
        project.write({POLICY: team.render_pins("old", STRANGER)})
        return team

    def read_verdict(self, team):
        found = []

        def run_app(options):
            files = audit_in_tui_state(build_app(options).setup)
            found.append((OverviewBuilder().build(files).verdict.answer, state_commit_verdict(files).steps))
            return 0

        with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
            team.run()
        return found[0]

    def test_no_printed_command_copies_the_rules(self, project):
        """The TUI builds their branch, which `end_to_end/commit` tests."""
        answer, steps = self.read_verdict(self.start(project))
        assert answer is Answer.MERGE_RULES_FIRST
        assert not any("git " in step for step in steps)

    def test_rules_that_the_branch_does_not_need_can_be_committed_with_it(self, project):
        team = start_branch(project, pin_publisher)
        upgrade(team)
        project.commit()
        project.write({POLICY: team.render_pins("old") + render_ban("0.9.0")})
        assert self.read_verdict(team)[0] is Answer.READY

    def test_first_pins_can_come_with_the_upgrade(self, project):
        team = start_branch(project)
        lock_stranger(team)
        project.commit()
        project.write({POLICY: team.render_pins("old", STRANGER)})
        assert self.read_verdict(team)[0] is Answer.READY
        project.commit()
        run_job(team, expected=0)


@pytest.mark.parametrize("is_committed", [False, True])
def test_tui_fails_a_module_that_the_module_lock_lacks(project, is_committed):
    team = start_branch(project, lambda _: {".lockwarden/modules.hcl": ""})
    project.write({"dev/net.tf": 'module "net" {\n  source = "https://new.example.test/net.zip"\n}\n'})
    if is_committed:
        project.commit()
    assert "module-not-locked" in list_codes(team.run("check", expected=1).out)
    assert read_header(team) == (1, True)


class TestRootsBelowTheTop:
    def test_lock_file_names_the_top_alone(self, project):
        team = start_branch(project)
        team.lock("dev", "old", PLANTED_H1)
        team.run("check", LOCK_FILE)

    def test_empty_lock_file_at_the_top_hides_no_deleted_one(self, project):
        team = start_branch(project, lambda _: {"dev/main.tf": require_widget()})
        team.git("rm", f"dev/{LOCK_FILE}")
        assert "entry-removed" in list_codes(team.run("check", expected=1).out)


class TestCommittedMirror:
    def fill(self, project, release):
        for platform in project.releases[release].packages:
            project.copy_package(release, project.directory / "providers", platform)

    def lock_from_mirror(self, team, release):
        self.fill(team.project, release)
        team.project.write({f"dev/{LOCK_FILE}": team.project.render(release)})
        team.project.commit()

    def test_edited_mirror_warns_and_only_a_named_base_refuses_it(self, project):
        self.fill(project, "old")
        team = start_branch(project)
        self.lock_from_mirror(team, "new")
        assert "source-edited" in list_codes(run_job(team, "--source=providers", "--source=direct", expected=0).out)
        assert "source-edited" in list_tui_codes(team, "--source=providers", "--source=direct")
        team.review("--source=providers", expected=2)

    def test_pull_request_cannot_bring_its_own_mirror(self, project):
        team = start_branch(project)
        self.lock_from_mirror(team, "new")
        assert "source-added" in list_codes(run_job(team, "--source=providers", "--source=direct", expected=3).out)

    def test_mirror_alone_can_be_added(self, project):
        team = start_branch(project)
        self.fill(project, "old")
        project.commit()
        assert not list_codes(run_job(team, "--source=providers", "--source=direct", expected=0).out)


class TestDeclaredNames:
    """The mirror serves its own build of acme/widget 1.0.0."""

    def lock_own_build(self, team, *roots):
        for root in roots:
            team.lock(root, OWN)
            team.project.write({f"{root}/{LOCK_FILE}": drop_zh(team.project.read_lock(root))})

    def assert_private(self, team, run, *arguments, **options):
        before = len(team.project.server.journal.requests)
        result = run(*arguments, **options)
        requests = team.project.server.journal.requests[before:]
        assert not [request for request in requests if "widget" in request.path and request.host not in MIRROR_URL]
        return result

    def test_provider_that_arrives_with_its_declaration_is_unchecked(self, project):
        project.publish("old", mirrored=[OWN])
        team = Team.create(project)
        team.merge({"dev/main.tf": BACKEND, f"dev/{LOCK_FILE}": render_header()})
        team.git("checkout", "-b", "change")
        project.write({POLICY: IN_HOUSE + TRUSTED_MIRROR})
        self.lock_own_build(team, "dev")
        self.assert_private(team, team.run, "check")
        team.git("add", "--all")
        self.assert_private(team, team.run_hook, expected=3)
        project.commit()

        assert "name-withheld" in list_codes(self.assert_private(team, run_job, team, expected=3).out)
        self.assert_private(team, team.review, expected=3)
        self.assert_private(team, team.run, "bundle", f"--base={MAIN}", "--output=../evidence.tar", expected=None)

        team.git("checkout", "-b", "declaration", MAIN)
        team.git("checkout", "change", "--", POLICY)
        project.commit()
        run_job(team, expected=0)
        team.git("update-ref", MAIN, "HEAD")
        team.git("checkout", "change")
        team.git("merge", MAIN)
        self.assert_private(team, run_job, team, expected=0)

    def test_declaration_cannot_hide_the_registry_from_a_new_hash(self, project):
        team = start_branch(project, lambda _: {POLICY: MIRROR + TRUSTED_MIRROR})
        self.lock_own_build(team, "dev")
        project.write({POLICY: IN_HOUSE + TRUSTED_MIRROR})
        project.commit()
        assert self.assert_private(team, team.review, expected=None).code != 0

    def test_change_that_only_adds_the_declaration_passes(self, project):
        team = start_branch(project, lambda _: {POLICY: MIRROR + TRUSTED_MIRROR})
        self.lock_own_build(team, ".", "dev")
        team.merge()
        project.write({POLICY: IN_HOUSE + TRUSTED_MIRROR})
        project.commit()
        self.assert_private(team, run_job, team, expected=0)
        self.assert_private(team, team.review, expected=0)

    def test_deleted_declaration_sends_no_name(self, project):
        team = start_branch(project, lambda _: {POLICY: IN_HOUSE + TRUSTED_MIRROR})
        self.lock_own_build(team, ".", "dev")
        team.merge()
        team.git("rm", POLICY)
        self.assert_private(team, team.run, "check", expected=3)
        with tui_without_screen():
            self.assert_private(team, team.run, expected=3)
        project.commit()
        assert "policy-weakened" in list_codes(self.assert_private(team, run_job, team, expected=0).out)

    @pytest.mark.parametrize("is_committed", [False, True])
    def test_no_command_sends_a_name_whose_declaration_is_being_removed(self, project, is_committed):
        team = start_branch(project, lambda _: {POLICY: IN_HOUSE + TRUSTED_MIRROR})
        self.lock_own_build(team, ".", "dev")
        team.merge()
        project.write({POLICY: MIRROR + TRUSTED_MIRROR})
        if is_committed:
            project.commit()
        for command in (["fix"], ["list", "--outdated"], ["upgrade", "--all"], ["lock"], ["check", "--base=HEAD"]):
            self.assert_private(team, team.run, *command, expected=None)
        for command in ("init", "compare-registries"):
            self.assert_private(team, team.run, command, expected=None)
        outside = {"folder": project.directory.parent, "expected": None}
        self.assert_private(team, project.lockwarden.run, "list", project.directory.name, **outside)
        team.lock("dev", "old")
        team.git("add", "--all")
        self.assert_private(team, team.run_hook, expected=None)

    def test_removed_declaration_can_be_merged_but_excuses_no_ban(self, project):
        team = start_branch(project, lambda _: {POLICY: IN_HOUSE + TRUSTED_MIRROR})
        self.lock_own_build(team, ".", "dev")
        team.merge()
        for policy, expected in ((MIRROR + TRUSTED_MIRROR, 0), (MIRROR + TRUSTED_MIRROR + render_ban("1.0.0"), 1)):
            project.write({POLICY: policy})
            project.commit()
            self.assert_private(team, run_job, team, expected=expected)
            self.assert_private(team, team.run, "check", expected=expected)
