"""The hook verifies the entries that CI verifies, and skips those that come from the default branch."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.fix_project import (
    PLANTED_ZH,
    list_hints,
    require_widget,
)
from end_to_end.rule_changes import BACKEND, MAIN, POLICY, Team, render_ban

HOOK = ("check", "--names-follow", "--base", "HEAD", "--")


@pytest.fixture
def behind(two_roots: Team) -> Team:
    """Main has pinned a new key and upgraded `dev`. The branch has a commit of its own."""
    team = two_roots
    team.project.publish("old", "new, other key")
    team.merge({POLICY: team.render_pins("old")})
    team.lock("dev", "new, other key")
    team.merge({POLICY: team.render_pins("old", "new, other key")})
    team.git("checkout", "-b", "work", "HEAD~")
    team.project.write({"README.md": "Text\n"})
    team.project.commit()
    return team


def run_range(team: Team, expected: int, *, root: str = "dev", **variables: str) -> None:
    start, end = team.git("rev-parse", "HEAD~", "HEAD").split()
    variables |= {"PRE_COMMIT_FROM_REF": start, "PRE_COMMIT_TO_REF": end}
    team.project.lockwarden.run(
        *HOOK, f"{root}/{LOCK_FILE}", folder=team.project.directory, expected=expected, **variables
    )


def test_merge_of_main_is_committed_and_pushed(behind: Team) -> None:
    behind.git("merge", "--no-commit", MAIN)
    behind.run_hook()
    assert behind.run("fix", "--names-follow", "--", f"dev/{LOCK_FILE}").out == ""
    behind.project.commit()
    run_range(behind, 0, PRE_COMMIT_REMOTE_NAME="origin")


@pytest.mark.parametrize(("root", "extra"), [("dev", [PLANTED_ZH]), ("prod/app", [])])
def test_edited_or_copied_entry_is_still_judged(behind: Team, root: str, extra: list[str]) -> None:
    behind.git("merge", "--no-commit", MAIN)
    behind.lock(root, "new, other key", *extra)
    behind.git("add", "--all")
    behind.run_hook(expected=1)


@pytest.mark.parametrize(("edit", "is_verified"), [("# Edited\n", False), ('terraform_binary = "tofu"\n', True)])
def test_merge_that_selects_another_client_verifies_mains_entries(
    two_roots: Team, edit: str, is_verified: bool
) -> None:
    two_roots.merge({"dev/terragrunt.hcl": ""})
    two_roots.merge({"main.md": "Text\n"})
    two_roots.git("checkout", "-b", "work", "HEAD~")
    two_roots.project.write({"work.md": "Text\n"})
    two_roots.project.commit()
    two_roots.git("merge", "--no-commit", MAIN)
    two_roots.project.write({"dev/terragrunt.hcl": edit, "dev/main.tf": require_widget(">= 1.0.0") + BACKEND})
    two_roots.git("add", "--all")

    report = two_roots.run_hook("--format=json", expected=None).report
    assert any(file["providers"] for file in report["lock_files"]) is is_verified


@pytest.mark.parametrize(("branch", "is_verified"), [(MAIN, False), ("other", True)])
def test_only_main_vouches_for_the_client_that_a_merge_brings(two_roots: Team, branch: str, is_verified: bool) -> None:
    two_roots.merge({"dev/terragrunt.hcl": ""})
    two_roots.project.write(
        {"dev/terragrunt.hcl": 'terraform_binary = "tofu"\n', "dev/main.tf": require_widget(">= 1.0.0") + BACKEND}
    )
    two_roots.project.commit()
    two_roots.git("fetch", ".", f"HEAD:{branch}")
    two_roots.git("checkout", "-b", "work", "HEAD~")
    two_roots.project.write({"work.md": "Text\n"})
    two_roots.project.commit()
    two_roots.git("merge", "--no-commit", branch)

    report = two_roots.run_hook("--format=json", expected=None).report
    assert any(file["providers"] for file in report["lock_files"]) is is_verified


@pytest.mark.parametrize(("extra", "exit_code"), [([], 0), ([PLANTED_ZH], 1)])
def test_merge_of_main_into_a_moved_root(behind: Team, extra: list[str], exit_code: int) -> None:
    behind.git("mv", "dev", "stage")
    behind.project.commit()
    behind.git("merge", "--no-commit", MAIN)
    behind.lock("stage", "new, other key", *extra)
    behind.git("add", "--all")
    behind.run_hook(expected=exit_code)
    behind.project.commit()
    run_range(behind, exit_code, root="stage", PRE_COMMIT_REMOTE_NAME="origin")
    behind.review(expected=exit_code)


def test_main_does_not_vouch_for_a_root_that_moved_under_another_policy(two_roots: Team) -> None:
    two_roots.merge({f"prod/{POLICY}": render_ban("1.1.0")})
    two_roots.lock("dev", "new")
    two_roots.merge()
    two_roots.git("checkout", "-b", "work", "HEAD~")
    two_roots.git("mv", "dev", "prod/web")
    two_roots.project.commit()
    two_roots.git("merge", "--no-commit", MAIN)
    two_roots.run_hook(expected=1)


def test_main_does_not_vouch_for_the_move_itself(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.merge()
    two_roots.git("mv", "dev", "stage")
    two_roots.run_hook(expected=1)
    two_roots.review(expected=1)


@pytest.mark.parametrize(
    ("extra", "constraint", "exit_code"), [([], ">= 1.0.0", 0), ([PLANTED_ZH], ">= 1.0.0", 1), ([], "1.0.0", 1)]
)
def test_merge_brings_the_pin_for_a_committed_entry(
    behind: Team, extra: list[str], constraint: str, exit_code: int
) -> None:
    behind.lock("prod/app", "new, other key")
    behind.project.commit()
    behind.git("merge", "--no-commit", MAIN)
    behind.lock("prod/app", "new, other key", *extra)
    behind.project.write({"prod/app/main.tf": require_widget(constraint) + BACKEND})
    behind.git("add", "--all")
    behind.run_hook(expected=exit_code)
    behind.project.commit()
    behind.review(expected=exit_code)


def test_ci_fails_a_committed_entry_that_the_hook_skips_in_a_merge(behind: Team) -> None:
    behind.lock("prod/app", "old", PLANTED_ZH)
    behind.project.commit()
    behind.git("merge", "--no-commit", MAIN)

    report = behind.run_hook("--format=json").report
    assert not any(file["providers"] for file in report["lock_files"])
    behind.project.commit()
    behind.review(expected=1)


def test_merge_of_main_and_another_branch_verifies_a_committed_entry(behind: Team) -> None:
    behind.git("checkout", "-b", "other", "HEAD~")
    behind.project.write({"prod/app/main.tf": require_widget(">= 1.0.0") + BACKEND})
    behind.project.commit()
    behind.git("checkout", "work")
    behind.lock("prod/app", "old", PLANTED_ZH)
    behind.project.commit()
    behind.git("merge", "--no-commit", MAIN, "other")
    behind.run_hook(expected=1)


@pytest.mark.parametrize(("branch", "edits_rules"), [(MAIN, False), ("other", True)])
def test_other_merges_still_verify_a_committed_entry(two_roots: Team, branch: str, edits_rules: bool) -> None:
    two_roots.project.write({"dev/main.tf": require_widget(">= 1.0.0") + BACKEND})
    if edits_rules:
        two_roots.project.write({POLICY: render_ban("9.0.0")})
    two_roots.project.commit()
    two_roots.git("fetch", ".", f"HEAD:{branch}")
    two_roots.git("checkout", "-b", "work", "HEAD~")
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.project.commit()
    two_roots.git("merge", "--no-commit", branch)
    two_roots.run_hook(expected=1)


@pytest.mark.parametrize(("is_committed", "is_verified"), [(True, False), (False, True)])
def test_merge_of_new_rules_skips_a_committed_entry_only_for_the_committed_client(
    behind: Team, is_committed: bool, is_verified: bool
) -> None:
    selects_tofu = {"prod/app/terragrunt.hcl": 'terraform_binary = "tofu"\n'}
    behind.lock("prod/app", "old", PLANTED_ZH)
    if is_committed:
        behind.project.write(selects_tofu)
    behind.project.commit()
    behind.git("merge", "--no-commit", MAIN)
    behind.project.write(selects_tofu | {"prod/app/main.tf": require_widget(">= 1.0.0") + BACKEND})
    behind.git("add", "--all")

    report = behind.run_hook("--format=json", expected=None).report
    assert any(file["providers"] for file in report["lock_files"]) is is_verified
    behind.project.commit()
    assert "[disowned]" in behind.review(expected=1).out


def test_merge_that_links_a_lock_file_verifies_its_committed_entry(behind: Team) -> None:
    behind.lock("prod/app", "old", PLANTED_ZH)
    behind.project.commit()
    behind.git("merge", "--no-commit", MAIN)
    lock_file = behind.project.directory / "prod/app" / LOCK_FILE
    lock_file.rename(lock_file.with_name("shared.lock"))
    lock_file.symlink_to("shared.lock")
    behind.git("add", "--all")
    behind.run_hook(expected=1)


def test_entry_from_main_is_skipped_in_an_edited_lock_file(behind: Team) -> None:
    behind.project.write({f"dev/{LOCK_FILE}": "# Edited\n" + behind.project.render("new, other key")})
    behind.git("add", "--all")
    behind.run_hook()

    # CI also applies the merge base's policy, which lacks the pin.
    assert list_hints(behind.review(expected=1).out) == ["update this branch from main"]


def test_local_branch_vouches_for_nothing(behind: Team) -> None:
    behind.git("branch", "--force", "main", MAIN)
    behind.git("merge", "--no-commit", MAIN)
    behind.git("update-ref", "-d", MAIN)
    behind.run_hook(expected=1)


def test_default_branch_does_not_vouch_for_its_own_commits(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.merge()
    run_range(two_roots, 1)
    run_range(two_roots, 0, PRE_COMMIT_REMOTE_NAME="origin")


def test_unchanged_entry_is_skipped_except_in_a_run_on_all_files(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.merge()
    two_roots.run(*HOOK, f"dev/{LOCK_FILE}", expected=1)
    two_roots.project.write({"dev/main.tf": require_widget(">= 1.0.0")})
    two_roots.git("add", "--all")
    two_roots.run_hook()
    two_roots.review()
    two_roots.run_hook("dev", expected=1)


def test_unchanged_entry_that_is_denied_fails_as_in_ci(two_roots: Team) -> None:
    two_roots.merge({POLICY: render_ban("1.0.0")})
    two_roots.project.write({"dev/main.tf": require_widget(">= 1.0.0")})
    two_roots.git("add", "--all")
    two_roots.run_hook(expected=1)
    two_roots.review(expected=1)


@pytest.mark.parametrize(("edit", "exit_code"), [("", 0), ("# Edited\n", 1)])
def test_root_without_a_lock_file_is_skipped_only_as_main_has_it(two_roots: Team, edit: str, exit_code: int) -> None:
    configuration = require_widget("1.1.0") + BACKEND
    two_roots.merge({"new/main.tf": configuration})
    two_roots.git("checkout", "-b", "work", "HEAD~")
    two_roots.project.write({POLICY: render_ban("1.1.0")})
    two_roots.project.commit()
    two_roots.git("merge", "--no-commit", MAIN)
    two_roots.project.write({"new/main.tf": configuration + edit})
    two_roots.git("add", "--all")
    two_roots.run_hook(expected=exit_code)
