"""The evaluation under the checkout's rules contacts nothing that the one under the target's rules withholds."""

import asyncio

import pytest
from builders.versioned_releases import LOCK_FILE, render_configuration, render_header
from end_to_end.support.mirrors.own_builds import OWN
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    drop_zh,
    list_codes,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import BACKEND, MAIN, POLICY, Team, render_ban
from end_to_end.support.repositories.trust_setups import IN_HOUSE, MIRROR, TRUSTED_MIRROR
from end_to_end.support.tui.tui_state import tui_without_screen

from lockwarden.cli.shared.early_findings import EarlyFindings
from lockwarden.core.audit.batch import audit_files

JOB = {"CI": "true", "GITHUB_BASE_REF": "main"}
STEP = "`--affected-only`"
UNUSED_BAN = render_ban("0.9.0")


def start_branch(project, policy, release="old"):
    project.publish("old", "new", mirrored=[OWN])
    team = Team.create(project, dev=release)
    if release == OWN:
        project.write({f"dev/{LOCK_FILE}": drop_zh(project.read_lock("dev"))})
    team.merge({POLICY: policy})
    team.git("checkout", "-b", "change")
    return team


def commit(team, files):
    team.project.write(files)
    team.project.commit()


def run_job(team, *options, expected):
    """Return the result, and whether the mirror and the registry were sent the provider's name."""
    project = team.project
    journal = project.server.journal
    start = len(journal.requests)
    result = project.lockwarden.run("check", "--no-cache", *options, folder=project.directory, expected=expected, **JOB)
    hosts = {request.host for request in journal.requests[start:] if "widget" in request.path}
    return result, {"mirror" if host in MIRROR_URL else "registry" for host in hosts}


class TestNewMirror:
    def test_is_not_contacted(self, project):
        team = start_branch(project, UNUSED_BAN)
        without_mirror = 'sources {\nproviders = ["registry.terraform.io/corp/*"]\nin_house = true\n}\n'
        commit(team, {POLICY: UNUSED_BAN + MIRROR + without_mirror})
        assert run_job(team, expected=0)[1] == {"registry"}

    def test_hides_no_denied_release(self, project):
        team = start_branch(project, UNUSED_BAN)
        team.lock("dev", "new")
        commit(team, {POLICY: MIRROR + render_ban("1.1.0")})
        result, hosts = run_job(team, expected=1)
        assert ("version-denied" in list_codes(result.out), hosts) == (True, {"registry"})

    def test_trusted_mirror_can_move(self, project):
        policy = IN_HOUSE + TRUSTED_MIRROR
        team = start_branch(project, policy, OWN)
        commit(team, {POLICY: policy.replace(MIRROR_URL, f"{MIRROR_URL}moved/")})
        assert run_job(team, expected=0)[1] == {"mirror"}
        assert not [request for request in project.server.journal.requests if "moved" in request.path]

    def test_withdrawn_trust_still_fails(self, project):
        team = start_branch(project, IN_HOUSE + TRUSTED_MIRROR, OWN)
        commit(team, {POLICY: IN_HOUSE + MIRROR.replace(MIRROR_URL, f"{MIRROR_URL}other/")})
        run_job(team, expected=1)


class TestRepairByANewMirror:
    DEAD_URL = "https://gone.example.test/"  # The test proxy refuses this host.
    WORKING = IN_HOUSE + TRUSTED_MIRROR
    DEAD = WORKING.replace(MIRROR_URL, DEAD_URL)
    MISSING = WORKING.replace(f'mirrors = ["{MIRROR_URL}"]\n', "")

    @pytest.mark.parametrize("old", [DEAD, MISSING, UNUSED_BAN], ids=["dead", "missing", "undeclared"])
    def test_passes_and_says_what_was_skipped(self, project, old):
        team = start_branch(project, old, OWN)
        commit(team, {POLICY: self.WORKING})

        result, hosts = run_job(team, expected=0)

        assert ("new-rules-unchecked" in list_codes(result.out), "mirror" in hosts) == (True, False)
        assert ("not verified" in result.out, "``" in result.out) == (True, False)
        assert "--changed-only" not in result.out + run_job(team, "--format=junit", expected=0)[0].out
        assert run_job(team, "--format=json", expected=0)[0].report["skipped_entries"] == 1
        with tui_without_screen():
            team.run()

    def test_needs_the_dead_mirror_to_be_dropped(self, project):
        team = start_branch(project, self.DEAD, OWN)
        commit(team, {POLICY: self.DEAD + self.WORKING})
        run_job(team, expected=3)

    def test_needs_a_new_mirror(self, project):
        team = start_branch(project, self.DEAD, OWN)
        commit(team, {POLICY: self.MISSING})
        run_job(team, expected=3)

    def test_passes_no_new_hash(self, project):
        team = start_branch(project, self.DEAD, OWN)
        team.lock("dev", "new")
        commit(team, {POLICY: self.WORKING})
        run_job(team, expected=3)

    def test_hides_no_denied_release(self, project):
        team = start_branch(project, self.DEAD, OWN)
        commit(team, {POLICY: self.WORKING + render_ban("1.0.0")})
        assert STEP not in run_job(team, expected=3)[0].out

    def test_hides_no_denied_key(self, project):
        denial = render_rule("deny", f'signing_key = "{Team(project).fingerprint("old")}"', 'reason = "Leaked"')
        team = start_branch(project, denial)
        commit(team, {POLICY: denial + self.WORKING})
        assert STEP not in run_job(team, expected=3)[0].out

    def test_declaration_hides_no_pin_that_the_target_breaks(self, project):
        team = start_branch(project, Team(project).render_pins("new, other key"))
        commit(team, {POLICY: self.WORKING})
        run_job(team, expected=3)

    def test_excuses_no_rule_that_needs_no_mirror(self, project):
        team = start_branch(project, UNUSED_BAN)
        min_age = render_rule("require", "min_age_days = 7")
        commit(team, {POLICY: min_age})
        without_mirror = run_job(team, expected=None)[0].code
        commit(team, {POLICY: min_age + MIRROR})
        assert (without_mirror, run_job(team, expected=None)[0].code) == (3, 3)

    def test_excuses_no_registry_that_was_not_queried(self, project):
        team = start_branch(project, UNUSED_BAN)
        commit(team, {POLICY: MIRROR})
        run_job(team, "--offline", expected=3)

    def test_excuses_no_hash_that_the_registry_rejects(self, project):
        team = start_branch(project, UNUSED_BAN, OWN)
        commit(team, {POLICY: MIRROR + TRUSTED_MIRROR})
        assert STEP in run_job(team, expected=1)[0].out
        assert "mirror" not in run_job(team, STEP.strip("`"), expected=0)[1]

    def test_advises_no_option_that_would_fail_too(self, project):
        team = start_branch(project, UNUSED_BAN, OWN)
        commit(team, {POLICY: MIRROR + TRUSTED_MIRROR, "dev/main.tf": require_widget("1.1.0") + BACKEND})
        assert STEP not in run_job(team, expected=1)[0].out


class TestNameThatTheTargetHasDeclaredSince:
    def fall_behind(self, project, files, *, old=MIRROR + TRUSTED_MIRROR, new=IN_HOUSE + TRUSTED_MIRROR):
        team = start_branch(project, old, OWN)
        commit(team, files)
        team.git("checkout", "--detach", MAIN)
        team.merge({POLICY: new})
        team.git("checkout", "change")
        return team

    def test_is_not_sent_to_the_registry(self, project):
        team = self.fall_behind(project, {"dev/outputs.tf": "# An edit\n"})
        assert run_job(team, expected=0)[1] == {"mirror"}
        assert run_job(team, f"--base={MAIN}", expected=0)[1] == {"mirror"}

    @pytest.mark.parametrize("options", [(), (f"--base={MAIN}",)])
    def test_is_not_sent_by_the_comparison_of_the_rules(self, project, options):
        team = self.fall_behind(project, {POLICY: MIRROR + TRUSTED_MIRROR + UNUSED_BAN})
        assert run_job(team, *options, expected=0)[1] == {"mirror"}

    def test_does_not_pass_a_new_hash_unchecked(self, project):
        team = self.fall_behind(project, {"NOTES.md": "An edit"})
        team.lock("prod", "new")
        project.commit()
        result, hosts = run_job(team, expected=None)
        assert (result.code in {1, 3}, "registry" in hosts) == (True, False)

    def test_excuses_no_root_that_the_target_denies(self, project):
        new = IN_HOUSE + TRUSTED_MIRROR + render_ban("1.0.0")
        team = self.fall_behind(project, {"NOTES.md": "An edit"}, new=new)
        result = run_job(team, expected=1)[0]
        assert ("version-denied" in list_codes(result.out), STEP in result.out) == (True, True)
        assert "registry" not in run_job(team, STEP.strip("`"), expected=0)[1]

    def test_excuses_a_root_in_which_the_target_denies_another_provider(self, project):
        policy = MIRROR.replace("*/*/*", ADDRESS) + TRUSTED_MIRROR
        team = start_branch(project, policy, OWN)
        project.publish("old gadget", mirrored=[OWN])
        gadget = project.render("old gadget").removeprefix(render_header())
        configuration = render_configuration({"acme/widget": "", "acme/gadget": ""}) + BACKEND
        team.merge({f"dev/{LOCK_FILE}": project.read_lock("dev") + gadget, "dev/main.tf": configuration})
        commit(team, {"NOTES.md": "An edit"})
        team.git("checkout", "--detach", MAIN)
        team.merge({POLICY: IN_HOUSE + TRUSTED_MIRROR + render_ban("1.0.0").replace("widget", "gadget")})
        team.git("checkout", "change")

        result, hosts = run_job(team, expected=0)
        assert ("only under the checked-out rules" in result.out, hosts) == (True, {"mirror"})


@pytest.mark.parametrize(("files", "expected"), [({POLICY: UNUSED_BAN}, 0), ({"NOTES.md": "An edit"}, 1)])
def test_slow_job_prints_an_error_early_only_if_it_counts(project, monkeypatch, files, expected):
    team = start_branch(project, render_ban("1.0.0"))
    commit(team, files)
    shown = []
    monkeypatch.setattr("lockwarden.core.audit.scheduling.release_queue.SLOW_RUN_SECONDS", 0)
    monkeypatch.setattr(EarlyFindings, "show_errors", lambda _, errors: shown.extend(errors))
    monkeypatch.setattr("lockwarden.core.commands.check.watched_audit.audit_files", finish_slowly(audit_files))
    run_job(team, expected=expected)
    assert bool(shown) is bool(expected)


def finish_slowly(audit):
    async def run(*arguments, **options):
        result = await audit(*arguments, **options)
        await asyncio.sleep(0.5)  # The early errors are polled five times a second.
        return result

    return run
