"""The hook verifies the entries that CI verifies, and those that a merge brings."""

import json
import shutil

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS
from end_to_end.support.repositories.fix_project import PLANTED_ZH, list_hints, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, MAIN, POLICY, Team, render_ban

pytestmark = pytest.mark.for_coverage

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


def is_verified_in(report: dict, root: str) -> bool:
    return any(file["providers"] for file in report["lock_files"] if file["path"].startswith(root))


def list_codes(report: dict) -> set[str]:
    files = report["lock_files"]
    return {
        problem["code"]
        for part in (*files, *(p for f in files for p in f["providers"]))
        for problem in part["problems"]
    }


def run_range(team: Team, expected: int, *, root: str = "dev", **variables: str) -> None:
    start, end = team.git("rev-parse", "HEAD~", "HEAD").split()
    variables |= {"PRE_COMMIT_FROM_REF": start, "PRE_COMMIT_TO_REF": end}
    team.project.lockwarden.run(
        *HOOK, f"{root}/{LOCK_FILE}", folder=team.project.directory, expected=expected, **variables
    )


def test_merge_of_main_is_committed_and_pushed(behind: Team) -> None:
    behind.git("merge", "--no-commit", MAIN)
    behind.run_hook()
    behind.run("fix", "--names-follow", "--", f"dev/{LOCK_FILE}")
    assert behind.git("diff") == ""
    behind.project.commit()
    run_range(behind, 0, PRE_COMMIT_REMOTE_NAME="origin")


@pytest.mark.parametrize(("root", "extra", "exit_code"), [("dev", [PLANTED_ZH], 1), ("prod/app", [], 0)])
def test_edited_or_copied_entry_is_still_judged(behind: Team, root: str, extra: list[str], exit_code: int) -> None:
    behind.git("merge", "--no-commit", MAIN)
    behind.lock(root, "new, other key", *extra)
    behind.git("add", "--all")
    assert is_verified_in(behind.run_hook("--format=json", expected=exit_code).report, root)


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


@pytest.mark.parametrize("branch", [MAIN, "other"])
def test_entry_is_verified_for_the_client_that_a_merge_brings(two_roots: Team, branch: str) -> None:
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
    assert is_verified_in(two_roots.run_hook("--format=json", expected=None).report, "dev")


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


def test_ci_fails_a_committed_entry_that_a_merge_leaves_alone(behind: Team) -> None:
    behind.lock("prod/app", "old", PLANTED_ZH)
    behind.project.commit()
    behind.git("merge", "--no-commit", MAIN)

    report = behind.run_hook("--format=json").report
    assert not is_verified_in(report, "prod/app")
    behind.project.commit()
    behind.review(expected=1)


@pytest.mark.parametrize(("extra", "exit_code"), [([], 0), ([PLANTED_ZH], 1)])
def test_merge_of_several_branches_verifies_the_entries_of_each(behind: Team, extra: list[str], exit_code: int) -> None:
    behind.git("checkout", "-b", "other", "HEAD~")
    behind.lock("stage", "old", *extra)
    behind.project.commit()
    behind.git("checkout", "work")
    behind.git("merge", "--no-commit", MAIN, "other")
    behind.run_hook(expected=exit_code)


@pytest.mark.parametrize(("branch", "edits_rules"), [(MAIN, False), ("other", True)])
def test_merge_needs_no_source_for_an_entry_that_it_leaves_alone(
    two_roots: Team, branch: str, edits_rules: bool
) -> None:
    two_roots.project.write({"dev/main.tf": require_widget(">= 1.0.0") + BACKEND})
    if edits_rules:
        two_roots.project.write({POLICY: render_ban("9.0.0")})
    two_roots.project.commit()
    two_roots.git("fetch", ".", f"HEAD:{branch}")
    two_roots.git("checkout", "-b", "work", "HEAD~")
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.project.commit()
    two_roots.git("merge", "--no-commit", branch)
    assert not is_verified_in(two_roots.run_hook("--format=json").report, "dev")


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
    assert is_verified_in(report, "prod/app") is is_verified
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


def test_entry_copied_from_main_without_a_merge_gets_the_answer_of_ci(behind: Team) -> None:
    behind.project.write({f"dev/{LOCK_FILE}": "# Edited\n" + behind.project.render("new, other key")})
    behind.git("add", "--all")
    assert list_hints(behind.run_hook(expected=1).out) == ["update this branch from main"]
    assert list_hints(behind.review(expected=1).out) == ["update this branch from main"]


@pytest.mark.parametrize("ref", ["refs/heads/trunk", "refs/remotes/upstream/main", "refs/remotes/company/next"])
def test_merge_does_not_depend_on_the_name_of_the_branch(behind: Team, ref: str) -> None:
    behind.git("update-ref", ref, MAIN)
    behind.git("update-ref", "-d", MAIN)
    behind.git("merge", "--no-commit", ref)
    report = behind.run_hook("--format=json").report
    assert is_verified_in(report, "dev")
    assert "merged-rules-used" in list_codes(report)


def test_default_branch_does_not_vouch_for_its_own_commits(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.merge()
    run_range(two_roots, 1)
    run_range(two_roots, 1, PRE_COMMIT_REMOTE_NAME="origin")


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


@pytest.mark.parametrize(("version", "exit_code"), [("1.0.0", 0), ("1.1.0", 1)])
def test_ban_in_head_applies_to_a_merged_root_without_a_lock_file(
    two_roots: Team, version: str, exit_code: int
) -> None:
    two_roots.merge({"new/main.tf": require_widget(version) + BACKEND})
    two_roots.git("checkout", "-b", "work", "HEAD~")
    two_roots.project.write({POLICY: render_ban("1.1.0")})
    two_roots.project.commit()
    two_roots.git("merge", "--no-commit", MAIN)
    two_roots.run_hook(expected=exit_code)


@pytest.mark.parametrize("edit", [">= 1.0.0", "1.0.0"])
def test_merged_root_without_a_lock_file_has_its_own_commits_rules(two_roots: Team, edit: str) -> None:
    two_roots.merge({POLICY: render_rule("require", "lock_file = true")})
    two_roots.merge({POLICY: "", "new/main.tf": require_widget(">= 1.0.0") + BACKEND})
    start_branch(two_roots)
    two_roots.git("merge", "--no-commit", MAIN)
    two_roots.project.write({"new/main.tf": require_widget(edit) + BACKEND})
    two_roots.git("add", "--all")
    assert "[merged-rules-used]" in two_roots.run_hook().out


def start_branch(team: Team, files: dict[str, str] | None = None) -> None:
    """Leave main before its last commit."""
    team.git("checkout", "-b", "work", "HEAD~")
    team.project.write(files or {"README.md": "Text\n"})
    team.project.commit()


def run_merge_hook(team: Team, *names: str, expected: int, options: tuple[str, ...] = ()) -> dict:
    """`git merge` starts its hook without MERGE_HEAD, and names the merged commit in a variable."""
    merged = team.git("rev-parse", MAIN).strip()
    team.git("merge", "--no-commit", MAIN)
    (team.project.directory / ".git/MERGE_HEAD").unlink()
    arguments = (*HOOK[:-1], "--format=json", *options, "--", *names)
    variables = {f"GITHEAD_{merged}": MAIN}
    return team.project.lockwarden.run(*arguments, folder=team.project.directory, expected=expected, **variables).report


def test_hook_of_git_merge_applies_the_merged_rules(behind: Team) -> None:
    assert "merged-rules-used" in list_codes(run_merge_hook(behind, f"dev/{LOCK_FILE}", expected=0))


def test_merge_that_brings_a_planted_hash_is_blocked_although_pre_commit_does_not_name_it(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.merge()
    start_branch(two_roots)
    two_roots.git("merge", "--no-commit", MAIN)
    two_roots.run(*HOOK, expected=1)


def test_merge_that_lifts_a_ban_warns(two_roots: Team) -> None:
    two_roots.merge({POLICY: render_ban("1.1.0")})
    two_roots.lock("dev", "new")
    two_roots.merge({POLICY: ""})
    start_branch(two_roots)
    report = run_merge_hook(two_roots, f"dev/{LOCK_FILE}", expected=0)
    assert "merged-rules-used" in list_codes(report)


def test_ban_that_the_merge_keeps_holds_for_an_unreachable_entry(two_roots: Team) -> None:
    two_roots.lock("dev", "new")
    two_roots.merge()
    start_branch(two_roots, {POLICY: render_ban("1.1.0")})
    report = run_merge_hook(two_roots, f"dev/{LOCK_FILE}", expected=1, options=("--offline",))
    assert "version-denied" in list_codes(report)


def test_merged_branch_does_not_evade_a_pin_that_is_newer_than_it(two_roots: Team) -> None:
    two_roots.project.publish("old", "new, other key")
    two_roots.lock("dev", "new, other key")
    two_roots.merge()
    start_branch(two_roots, {POLICY: two_roots.render_pins("old")})
    assert "key-changed" in list_codes(run_merge_hook(two_roots, f"dev/{LOCK_FILE}", expected=1))


def test_merge_cannot_use_a_pin_that_it_adds_itself(two_roots: Team) -> None:
    two_roots.project.publish("old", "new, other key")
    two_roots.merge({POLICY: two_roots.render_pins("old")})
    two_roots.lock("dev", "new, other key")
    two_roots.merge()
    start_branch(two_roots)
    two_roots.git("merge", "--no-commit", MAIN)
    two_roots.git("update-ref", MAIN, f"{MAIN}~")  # An entry that the default branch has would only warn.
    two_roots.project.write({POLICY: two_roots.render_pins("old", "new, other key")})
    two_roots.git("add", "--all")
    two_roots.run_hook(expected=1)


@pytest.mark.parametrize("denies_key", [False, True])
def test_merge_skips_an_entry_that_cannot_be_checked_and_says_so(two_roots: Team, denies_key: bool) -> None:
    if denies_key:
        two_roots.merge({POLICY: render_rule("deny", f'signing_key = "{"A" * 40}"', 'reason = "leaked"')})
    two_roots.lock("dev", "new")
    two_roots.merge()
    start_branch(two_roots)
    report = run_merge_hook(two_roots, f"dev/{LOCK_FILE}", expected=0, options=("--offline",))
    assert "merged-entry-skipped" in list_codes(report)
    assert not is_verified_in(report, "dev")


def test_merge_skips_an_entry_if_only_its_mirror_responds(two_roots: Team) -> None:
    mirror = two_roots.project.directory.with_name("mirror")
    two_roots.project.copy_package("new", mirror)
    two_roots.lock("dev", "new")
    two_roots.merge()
    start_branch(two_roots)
    options = ("--offline", f"--source={mirror}", "--source=direct")
    report = run_merge_hook(two_roots, f"dev/{LOCK_FILE}", expected=0, options=options)
    assert "merged-entry-skipped" in list_codes(report)


@pytest.mark.parametrize(("platforms", "exit_code"), [([LINUX, DARWIN], 0), ([LINUX, DARWIN, WINDOWS], 1)])
def test_unchanged_entry_is_verified_only_if_it_has_too_few_hashes(
    two_roots: Team, platforms: list[str], exit_code: int
) -> None:
    two_roots.merge({POLICY: render_rule("require", f"platforms = {json.dumps(platforms)}", 'schemes = ["h1"]')})
    two_roots.project.write({"dev/outputs.tf": ""})
    report = two_roots.review("--format=json", expected=exit_code).report
    assert is_verified_in(report, "dev") is bool(exit_code)


def test_ordinary_commit_skips_nothing_that_main_has(two_roots: Team) -> None:
    two_roots.git("checkout", "-b", "develop")
    two_roots.lock("dev", "new")
    two_roots.project.write({POLICY: render_ban("1.0.0")})
    two_roots.project.commit()
    two_roots.git("checkout", MAIN, "--", "dev")
    two_roots.run_hook(expected=1)


def push(team: Team, branch: str, start: str, *, expected: int) -> str:
    names = team.git("diff", "--name-only", f"{start}...HEAD").split()
    variables = {
        "PRE_COMMIT_FROM_REF": start,
        "PRE_COMMIT_TO_REF": "HEAD",
        "PRE_COMMIT_REMOTE_NAME": "origin",
        "PRE_COMMIT_REMOTE_BRANCH": f"refs/heads/{branch}",
    }
    return team.project.lockwarden.run(*HOOK, *names, folder=team.project.directory, expected=expected, **variables).out


def test_push_uses_the_pin_that_the_branch_has_merged(behind: Team) -> None:
    behind.git("update-ref", "refs/remotes/origin/work", "HEAD")
    behind.git("merge", "--no-edit", MAIN)
    behind.lock("prod/app", "new, other key")
    behind.project.commit()
    push(behind, "work", "refs/remotes/origin/work", expected=0)


def test_push_after_a_merge_warns_if_its_ban_hits_what_was_already_pushed(two_roots: Team) -> None:
    two_roots.merge({POLICY: render_ban("1.1.0")})
    start_branch(two_roots, {f"dev/{LOCK_FILE}": two_roots.project.render("new")})
    push(two_roots, "work", "HEAD~", expected=0)
    two_roots.git("update-ref", "refs/remotes/origin/work", "HEAD")
    two_roots.git("merge", "--no-edit", MAIN)
    assert "[merged-rules-used]" in push(two_roots, "work", "refs/remotes/origin/work", expected=0)


@pytest.mark.parametrize("branch", ["work", "main"])
def test_pin_from_an_earlier_push_counts_on_any_branch(two_roots: Team, branch: str) -> None:
    two_roots.project.publish("old", "new, other key")
    two_roots.merge({POLICY: two_roots.render_pins("old")})
    two_roots.git("update-ref", "refs/remotes/origin/stale", "HEAD")
    two_roots.project.write({POLICY: two_roots.render_pins("old", "new, other key")})
    two_roots.project.commit()
    two_roots.git("update-ref", f"refs/remotes/origin/{branch}", "HEAD")
    two_roots.lock("dev", "new, other key")
    two_roots.project.commit()
    push(two_roots, branch, f"refs/remotes/origin/{branch}", expected=0)


@pytest.mark.parametrize(("directory", "exit_code"), [(".git", 1), ("elsewhere", 0)])
def test_hook_reads_the_index_that_git_commits(two_roots: Team, directory: str, exit_code: int) -> None:
    top = two_roots.project.directory
    two_roots.merge({POLICY: render_rule("require", "lock_file = true")})
    two_roots.lock("stage", "old")
    two_roots.git("add", "stage/main.tf")
    (top / directory).mkdir(exist_ok=True)
    index = shutil.copy(top / ".git/index", top / directory / "next-index.lock")
    two_roots.git("add", "stage")
    two_roots.project.lockwarden.run(*HOOK, "stage/main.tf", folder=top, expected=exit_code, GIT_INDEX_FILE=str(index))
