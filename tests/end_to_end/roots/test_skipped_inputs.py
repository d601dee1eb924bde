"""Inputs that a search could miss are either checked or named."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.checkouts import run_shell
from end_to_end.support.repositories.fix_project import PLANTED_ZH, list_codes, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, POLICY, Team, render_ban

INSTANCE = f"vpc/.dev-vpc{LOCK_FILE}"
GENERATED = f"cdktf.out/{LOCK_FILE}"
NOTE = "requirements-incomplete"


def list_noted_files(report: dict) -> list[str]:
    return [file["path"] for file in report["lock_files"] for problem in file["problems"] if problem["code"] == NOTE]


class TestAtmos:
    @pytest.fixture
    def team(self, two_roots: Team) -> Team:
        two_roots.merge({"vpc/main.tf": require_widget() + BACKEND, INSTANCE: two_roots.project.render("old")})
        return two_roots

    def test_planted_hash_fails_the_hook_and_ci(self, team: Team) -> None:
        team.project.write({INSTANCE: team.project.render("old", PLANTED_ZH)})
        team.git("add", "--all")
        assert list_codes(team.run_hook(expected=1).out) == list_codes(team.review(expected=1).out) == ["disowned"]

    def test_new_constraint_fails_the_hook(self, team: Team) -> None:
        team.project.write({"vpc/main.tf": require_widget("1.1.0") + BACKEND})
        team.git("add", "--all")
        assert list_codes(team.run_hook(expected=1).out) == ["version-not-allowed"]

    def test_only_a_tracked_file_stands_for_the_lock_file(self, team: Team) -> None:
        assert not list_codes(team.run("fix", "-r").out)
        assert not team.git("status", "--short")
        team.git("rm", "--cached", INSTANCE)
        assert "lock-file-missing" in list_codes(team.run("check").out)

    def test_deleted_file_warns_while_its_component_exists(self, team: Team) -> None:
        team.merge({f"vpc/.prod-vpc{LOCK_FILE}": team.project.render("old")})
        team.git("rm", INSTANCE)
        assert list_codes(team.review().out) == ["lock-file-gone"]
        team.run("fix", "-r", "--base", "HEAD")
        assert not (team.project.directory / INSTANCE).exists()

        team.git("rm", "-r", "vpc")
        team.project.write({"vpc/README.md": ""})
        assert list_codes(team.review().out) == []

    def test_renaming_does_not_excuse_a_deleted_lock_file(self, team: Team) -> None:
        team.git("mv", f"dev/{LOCK_FILE}", f"dev/.a-b{LOCK_FILE}")
        assert "entry-removed" in list_codes(team.review(expected=1).out)
        team.run("fix", "-r")
        team.git("add", "--all")
        team.review()

    @pytest.mark.parametrize("root", ["dev", "untracked"])
    def test_backup_with_such_a_name_is_skipped_until_it_is_staged(self, team: Team, root: str) -> None:
        team.project.write({f"{root}/main.tf": require_widget() + BACKEND})
        team.lock(root, "old")
        backup, text = f"{root}/.pre-upgrade{LOCK_FILE}", team.project.render("old", PLANTED_ZH)
        team.project.write({backup: text})
        team.run("fix", "-r")
        assert (team.project.directory / backup).read_text() == text
        assert [item["count"] for item in team.run("check", "--format=json").report["left_out"]] == [1]
        team.git("add", backup)
        assert list_codes(team.run("check", expected=1).out) == ["disowned"]

    def test_only_a_backup_is_skipped_outside_a_repository(self, team: Team) -> None:
        run_shell(team, f"mkdir ../copy; cp -r dev vpc ../copy; cp dev/{LOCK_FILE} ../copy/dev/.pre-upgrade{LOCK_FILE}")
        report = team.run("check", "-r", "../copy", "--format=json").report
        assert [file["path"] for file in report["lock_files"]] == [f"../copy/dev/{LOCK_FILE}", f"../copy/{INSTANCE}"]
        assert [item["count"] for item in report["left_out"]] == [1]

    def test_new_instance_is_checked_before_it_is_staged(self, team: Team) -> None:
        team.project.write({f"vpc/.prod-vpc{LOCK_FILE}": team.project.render("old", PLANTED_ZH)})
        assert list_codes(team.run("check", expected=1).out) == ["disowned"]

    def test_backups_are_not_checked(self, team: Team) -> None:
        team.merge({f"dev/{prefix}{LOCK_FILE}": "invalid" for prefix in (".old", "pre-upgrade")})
        assert [item["count"] for item in team.run("check", "--format=json").report["left_out"]] == [2]


class TestFirstAtmosFile:
    REQUIRED = render_rule("require", "lock_file = true")

    def stage_component(self, team: Team, name: str) -> None:
        lock_file = team.project.render("old")
        team.project.write({f"{name}/main.tf": require_widget() + BACKEND, f"{name}/.dev-{name}{LOCK_FILE}": lock_file})
        team.git("add", "--all")

    @pytest.mark.parametrize(("policy", "codes"), [("", []), (render_ban("1.1.0"), ["denial-unchecked"])])
    def test_only_a_ban_causes_a_warning(self, two_roots: Team, policy: str, codes: list[str]) -> None:
        two_roots.merge({POLICY: policy})
        self.stage_component(two_roots, "vpc")
        assert list_codes(two_roots.review().out) == codes

    def test_untracked_file_hides_no_warning(self, two_roots: Team) -> None:
        self.stage_component(two_roots, "vpc")
        two_roots.git("rm", "--cached", INSTANCE)
        assert list_codes(two_roots.review().out) == ["lock-file-missing"]

    def test_other_names_keep_their_meaning(self, two_roots: Team) -> None:
        two_roots.merge({POLICY: self.REQUIRED})
        self.stage_component(two_roots, "vpc")
        backup = f"vpc/old{LOCK_FILE}"
        two_roots.git("mv", INSTANCE, backup)
        assert list_codes(two_roots.review("-r", ".", backup, expected=1).out) == ["lock-file-missing"]
        two_roots.git("mv", backup, f"vpc/{LOCK_FILE}")
        assert not list_codes(two_roots.review().out)

    def test_name_alone_does_not_meet_a_requirement(self, two_roots: Team) -> None:
        two_roots.merge({POLICY: self.REQUIRED})
        self.stage_component(two_roots, "vpc")
        fix_hook = two_roots.run("fix", "--names-follow", "--", expected=1)
        for result in (two_roots.review(expected=1), two_roots.run_hook(expected=1), fix_hook):
            assert list_codes(result.out) == ["lock-file-missing"]

    def test_later_files_meet_the_requirement(self, two_roots: Team) -> None:
        self.stage_component(two_roots, "vpc")
        two_roots.review()
        two_roots.merge({POLICY: self.REQUIRED})
        self.stage_component(two_roots, "dns")
        assert not list_codes(two_roots.review().out)
        assert not list_codes(two_roots.run("fix", "--names-follow", "--").out)


class TestLockFileWithoutConfiguration:
    def test_checks_note_it_but_hooks_and_writers_do_not(self, two_roots: Team) -> None:
        two_roots.project.write({GENERATED: two_roots.project.render("old"), f"empty/{LOCK_FILE}": ""})
        two_roots.git("add", "--all")
        assert list_noted_files(two_roots.run("check", "--format=json").report) == [GENERATED]
        assert list_noted_files(two_roots.review("--format=json").report) == [GENERATED]
        assert not list_noted_files(two_roots.run_hook("--format=json").report)
        for writer in ("fix", "lock"):
            assert NOTE not in two_roots.run(writer).out

    def test_old_fault_does_not_fail_an_unrelated_change(self, two_roots: Team) -> None:
        faulty = two_roots.project.render("old", PLANTED_ZH, "zh:short")
        invalid = {f"a/{LOCK_FILE}": "invalid"}
        two_roots.merge({GENERATED: faulty, f"empty/{LOCK_FILE}": "", **invalid})
        two_roots.project.write({"cdktf.json": "{}"})
        assert list_noted_files(two_roots.review("--format=json").report) == [GENERATED]
        assert not two_roots.project.server.journal.requests

        two_roots.merge({APPROVALS: "invalid {"})
        two_roots.review()

    def test_file_outside_a_repository_gets_no_note(self, two_roots: Team) -> None:
        run_shell(two_roots, f"mkdir ../copy; cp dev/{LOCK_FILE} ../copy")
        assert not list_noted_files(two_roots.run("check", "../copy", "--format=json").report)


def test_submodule_is_named_only_if_it_has_moved_and_is_not_checked_out(two_roots: Team) -> None:
    run_shell(two_roots, 'git submodule add "$PWD" payments; git submodule add "$PWD" unchanged')
    two_roots.merge()
    run_shell(two_roots, "git -C payments commit --allow-empty -m Move; git commit -am Move")
    assert "payments" not in two_roots.review().out

    run_shell(two_roots, "git submodule deinit --all")
    assert "(payments)" in two_roots.review().out
    assert "payments" in str(two_roots.review("--format=json").report["left_out"])
    assert "payments" not in two_roots.review("prod").out


@pytest.mark.parametrize("command", ["check", "organisation"])
def test_result_line_says_what_no_config_skips(two_roots: Team, command: str) -> None:
    assert "--no-config" in two_roots.run(command, ".", "--no-config").out
    assert "--no-config" not in two_roots.run(command, ".").out
