"""The header's answer to "can I commit this?". The hook is the reference."""

import dataclasses
import re
import subprocess

import pytest
from builders.versioned_releases import LOCK_FILE, list_hashes, render_entry, render_header
from end_to_end.support.repositories.fix_project import (
    LOCKED,
    MIRROR_URL,
    PLANTED_ZH,
    drop_zh,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import BACKEND, MAIN, POLICY, Team, render_ban
from end_to_end.support.tui.tui_state import audit_in_tui_state, tui_without_screen
from fakes.driver import Driver, drive
from msgspec.structs import replace

from lockwarden.core.commands.commit_preview.commit_verdict import Answer, CommitJudge, ReviewedFile
from lockwarden.core.values import Client, ClientSettings
from lockwarden.tui.state import files as transitions
from lockwarden.tui.state.overview import OverviewBuilder


def ask(team: Team, *arguments: str) -> str:
    with tui_without_screen():
        output = team.run(*arguments, expected=None).out
    return re.match(r"Header: ([\w ]*)", output)[1].strip()


def upgrade(team: Team) -> None:
    team.lock("dev", "new")


def plant(team: Team) -> None:
    team.lock("dev", "old", PLANTED_ZH)


def delete(team: Team) -> None:
    team.git("rm", f"dev/{LOCK_FILE}")


def corrupt(team: Team) -> None:
    team.project.write({f"dev/{LOCK_FILE}": "provider {"})


def move_without_lock_file(team: Team) -> None:
    (team.project.directory / "stage").mkdir()
    team.git("mv", "dev/main.tf", "stage")


def tighten_constraint(team: Team) -> None:
    team.project.write({"dev/main.tf": require_widget("> 1.0.0")})


def ban(team: Team) -> None:
    team.project.write({POLICY: render_ban("1.0.0")})


def upgrade_beside_old_problem(team: Team) -> None:
    team.lock("prod/app", "old", PLANTED_ZH)
    team.merge()
    upgrade(team)


def pin_and_upgrade(team: Team) -> None:
    team.project.publish("old", "new, other key")
    team.merge({POLICY: team.render_pins("old")})
    team.project.write({POLICY: team.render_pins("old", "new, other key")})
    team.lock("dev", "new, other key")


def pin_beside_planted_hash(team: Team) -> None:
    pin_and_upgrade(team)
    team.lock("prod/app", "old", PLANTED_ZH)


def remove_zh(team: Team) -> None:
    """This is an error only with a base, so the TUI's own review passes."""
    team.project.write({f"dev/{LOCK_FILE}": drop_zh(team.project.render("old"))})


def remove_zh_under_ignore_block(team: Team) -> None:
    team.merge({POLICY: 'ignore {\n  codes = ["change-protection-removed"]\n  reason = "Only h1"\n}\n'})
    remove_zh(team)


def downgrade(team: Team) -> None:
    upgrade(team)
    team.merge()
    team.lock("dev", "old")


def lift_ban_and_upgrade(team: Team) -> None:
    team.merge({POLICY: render_ban("1.1.0")})
    team.project.write({POLICY: ""})
    upgrade(team)


def move_old_problem(team: Team) -> None:
    plant(team)
    team.merge()
    team.git("mv", "dev", "stage")


def move_out_of_ban(team: Team) -> None:
    team.merge({f"prod/{POLICY}": render_ban("1.0.0")})
    team.git("mv", "prod/app", "app")


def move_to_opentofu(team: Team, **changes) -> None:
    project = team.project
    release = dataclasses.replace(project.releases["new for tofu"], **changes)
    project.releases = {**project.releases, "tofu": release}
    project.publish("old", "tofu")
    project.write({f"dev/{LOCK_FILE}": render_header("tofu") + render_entry(release, list_hashes(release, LOCKED))})


def move_to_unsigned_release(team: Team) -> None:
    """OpenTofu accepts this, but the hook applies the rules of HEAD's client."""
    move_to_opentofu(team, offered=())


@pytest.mark.parametrize(
    ("change", "verdict", "hook"),
    [
        (upgrade, "Ready to commit", 0),
        (move_to_unsigned_release, "Cannot commit", 1),
        (ban, "Ready to commit", 0),
        (upgrade_beside_old_problem, "Ready to commit", 0),
        (pin_and_upgrade, "Commit the policy first", 1),
        (pin_beside_planted_hash, "Cannot commit", 1),
        (downgrade, "Ready to commit", 0),
        (lift_ban_and_upgrade, "Commit the policy first", 1),
        (remove_zh, "Cannot commit", 1),
        (remove_zh_under_ignore_block, "Cannot commit", 1),
        (move_out_of_ban, "Cannot commit", 1),
        (move_old_problem, "Cannot commit", 1),
        (plant, "Cannot commit", 1),
        (delete, "Cannot commit", 1),
        (corrupt, "Cannot commit", 2),
        (move_without_lock_file, "Cannot commit", 1),
        (move_to_opentofu, "Ready to commit", 0),
        (tighten_constraint, "Cannot commit", 1),
    ],
)
def test_verdict_is_the_hooks(two_roots: Team, change, verdict: str, hook: int) -> None:
    change(two_roots)
    assert ask(two_roots) == ask(two_roots, "--base=HEAD") == verdict
    two_roots.git("add", "--all")
    two_roots.run_hook(expected=hook)


@pytest.mark.parametrize(("change", "expected"), [(upgrade, 0), (pin_and_upgrade, 0), (remove_zh, 1), (delete, 1)])
def test_exit_code_is_that_of_a_plain_check(two_roots: Team, monkeypatch, change, expected: int) -> None:
    async def press_quit(driver: Driver) -> None:
        await driver.press("q")

    # Only the terminal is replaced, so the exit code takes its real path.
    monkeypatch.setattr("lockwarden.cli.interactive.review.is_interactive", lambda: True)
    monkeypatch.setattr("lockwarden.tui.app.LockwardenApp.run_async", lambda app: app)
    monkeypatch.setattr("lockwarden.cli.interactive.launch.run_interruptible", lambda app: drive(app, press_quit))
    change(two_roots)
    two_roots.run("check", expected=expected)
    two_roots.run(expected=expected)


def test_no_verdict_without_a_change_or_with_another_base(two_roots: Team) -> None:
    assert ask(two_roots) == ""
    upgrade(two_roots)
    assert ask(two_roots, f"--base={MAIN}") == ""


def test_change_outside_the_review_is_not_called_ready(two_roots: Team) -> None:
    upgrade(two_roots)
    assert ask(two_roots, "dev") == "Ready to commit"
    two_roots.lock("prod/app", "old", PLANTED_ZH)
    assert ask(two_roots, "dev") == "Not reviewed"


@pytest.mark.parametrize("name", [f"dev/{LOCK_FILE}", POLICY])
@pytest.mark.parametrize("is_removed", [False, True])
def test_third_version_in_the_index_must_be_replaced(two_roots: Team, name: str, is_removed: bool) -> None:
    two_roots.merge({POLICY: two_roots.render_pins("old")})
    file = two_roots.project.directory / name
    committed = file.read_text()
    if is_removed:
        two_roots.git("rm", "--cached", name)
    else:
        file.write_text("# Staged\n")
        two_roots.git("add", name)
    file.write_text(committed + "\n")
    assert ask(two_roots) == "Partly staged"
    two_roots.git("add", name)
    assert ask(two_roots) == "Ready to commit"


def test_intent_to_add_stages_no_version(two_roots: Team) -> None:
    two_roots.lock("stage", "old")
    two_roots.git("add", "--intent-to-add", "stage")
    assert ask(two_roots) == "Ready to commit"


def test_commit_that_would_be_incomplete_is_marked(two_roots: Team) -> None:
    """HEAD's pin needs the origin registry. The working tree has dropped the pin, and passes with the mirror."""
    project = two_roots.project
    world = project.publish(mirrored=["old", "new"])
    two_roots.merge({POLICY: two_roots.render_pins("old")})
    project.write({POLICY: "", f"dev/{LOCK_FILE}": drop_zh(project.render("new"))})
    files = audit_in_tui_state(project.build_setup(world, "dev", source=(MIRROR_URL,)))
    overview = OverviewBuilder().build(files)

    (entry,) = overview.roots[project.directory / "dev" / LOCK_FILE].entries
    assert files.exit_code == 0
    assert [concern.code for concern in entry.summary.concerns if concern.awaits_merge] == ["unchecked"]
    assert not overview.verdict.is_ready
    two_roots.git("add", "--all")
    two_roots.run_hook(f"--source={MIRROR_URL}", expected=3)


def open_tui(team: Team, *paths: str, **options):
    return audit_in_tui_state(team.project.build_setup(team.project.publish("old", "new"), *paths, **options))


def test_no_verdict_while_the_audit_runs(two_roots: Team) -> None:
    upgrade(two_roots)
    files = open_tui(two_roots, "dev")
    assert OverviewBuilder().build(files).verdict.is_ready
    assert OverviewBuilder().build(transitions.restart_audit(files)).verdict is None


def read_header(team: Team, *arguments: str) -> str:
    with tui_without_screen():
        return team.run(*arguments, expected=None).out.removeprefix("Header: ").strip()


def edit_resource(team: Team, root: str = "dev") -> None:
    file = team.project.directory / root / "main.tf"
    file.write_text(file.read_text() + 'resource "terraform_data" "more" {}\n')


def upgrade_with_constraint(team: Team) -> None:
    team.merge({"dev/main.tf": require_widget("1.0.0") + BACKEND})
    upgrade(team)
    team.project.write({"dev/main.tf": require_widget("1.1.0") + BACKEND})


@pytest.mark.parametrize(("staged", "missing"), [("main.tf", LOCK_FILE), (LOCK_FILE, "main.tf")])
def test_half_of_an_upgrade_names_the_other_half(two_roots: Team, staged: str, missing: str) -> None:
    upgrade_with_constraint(two_roots)
    two_roots.git("add", f"dev/{staged}")
    assert read_header(two_roots) == f"Partly staged: git add dev/{missing}"
    two_roots.git("add", f"dev/{missing}")
    assert ask(two_roots) == "Ready to commit"


def test_unstaged_deletion_of_a_requirement_is_named(two_roots: Team) -> None:
    two_roots.merge({"dev/main.tf": BACKEND, "dev/versions.tf": require_widget("1.0.0")})
    (two_roots.project.directory / "dev/versions.tf").unlink()
    two_roots.project.write({f"dev/{LOCK_FILE}": two_roots.project.render("new")})
    two_roots.git("add", f"dev/{LOCK_FILE}")
    assert read_header(two_roots) == "Partly staged: git add dev/versions.tf"


def test_untracked_lock_file_of_a_staged_root_is_named(two_roots: Team) -> None:
    two_roots.lock("stage", "old")
    two_roots.git("add", "stage/main.tf")
    assert read_header(two_roots) == f"Partly staged: git add stage/{LOCK_FILE}"


@pytest.mark.parametrize("has_lock_file", [False, True])
def test_untracked_root_is_no_part_of_what_is_staged(two_roots: Team, has_lock_file: bool) -> None:
    upgrade(two_roots)
    two_roots.git("add", "--all")
    two_roots.lock("stage", "old", PLANTED_ZH)
    if not has_lock_file:
        (two_roots.project.directory / "stage" / LOCK_FILE).unlink()
    assert ask(two_roots).startswith("Ready to commit")
    two_roots.run_hook(expected=0)


def test_staged_deletion_is_complete_beside_an_untracked_file(two_roots: Team) -> None:
    two_roots.git("rm", "-r", "prod/app")
    two_roots.project.write({"prod/NOTES.md": "Moved"})
    assert ask(two_roots) == "Ready to commit"
    two_roots.run_hook(expected=0)


def test_root_that_is_only_removed_from_the_index_is_not_ready(two_roots: Team) -> None:
    two_roots.git("rm", "-r", "--cached", "dev")
    assert not ask(two_roots).startswith("Ready to commit")


def test_unstaged_edit_of_a_resource_does_not_matter(two_roots: Team) -> None:
    upgrade_with_constraint(two_roots)
    two_roots.git("add", "--all")
    edit_resource(two_roots)
    assert ask(two_roots) == "Ready to commit"


@pytest.mark.parametrize("staged_root", ["dev", "prod/app"])
def test_unstaged_error_does_not_block_what_is_staged(two_roots: Team, staged_root: str) -> None:
    edit_resource(two_roots, staged_root)
    two_roots.git("add", "--all")
    two_roots.project.write({f"dev/{LOCK_FILE}": two_roots.project.render("old", PLANTED_ZH)})
    assert ask(two_roots) == "Ready to commit what is staged"
    two_roots.git("checkout", "--", ".")  # As pre-commit does.
    two_roots.run_hook(expected=0)


def test_hook_sees_untracked_files(two_roots: Team) -> None:
    edit_resource(two_roots)
    two_roots.git("add", "--all")
    two_roots.project.write({"dev/versions_override.tf": require_widget("> 1.0.0")})
    assert ask(two_roots) == "Cannot commit"
    two_roots.run_hook(expected=1)


def test_unmerged_index_is_not_ready(two_roots: Team) -> None:
    two_roots.git("checkout", "-b", "other")
    two_roots.merge({"NOTES.md": "theirs\n"})
    two_roots.git("checkout", "-")
    two_roots.merge({"NOTES.md": "ours\n"})
    with pytest.raises(subprocess.CalledProcessError):
        two_roots.git("merge", "other")
    upgrade(two_roots)
    assert read_header(two_roots) == "Finish the merge: git add NOTES.md"


def test_root_that_shares_a_changed_module_is_named_and_can_be_opened(two_roots: Team) -> None:
    calls = {
        "dev/app.tf": 'module "app" { source = "../modules/app" }\n',
        "prod/app/app.tf": 'module "app" { source = "../../modules/app" }\n',
    }
    two_roots.lock("other", "old")
    two_roots.merge({**calls, "modules/app/main.tf": require_widget("1.0.0")})
    two_roots.project.write({"modules/app/main.tf": require_widget("1.1.0")})
    upgrade(two_roots)
    assert read_header(two_roots, "dev").endswith(" prod/app")

    setup = two_roots.project.build_setup(two_roots.project.publish("old", "new"), "dev")
    files = audit_in_tui_state(setup, more_roots=frozenset(audit_in_tui_state(setup).commit.unopened))
    assert {path.parent.name for path in files.sessions} == {"dev", "app"}
    assert OverviewBuilder().build(files).verdict.answer is Answer.REJECTED


def test_unopened_root_with_an_edited_resource_is_not_named(two_roots: Team) -> None:
    upgrade(two_roots)
    edit_resource(two_roots, "prod/app")
    assert ask(two_roots, "dev") == "Ready to commit"


def test_opening_one_more_root_does_not_cover_the_rest(two_roots: Team) -> None:
    upgrade(two_roots)
    two_roots.lock("stage", "old", PLANTED_ZH)
    setup = two_roots.project.build_setup(two_roots.project.publish("old", "new"), "dev")
    files = audit_in_tui_state(setup, more_roots=frozenset({two_roots.project.directory / "prod/app"}))
    assert [root.name for root in files.commit.unopened] == ["stage"]


def test_first_commit_reaches_every_root(two_roots: Team) -> None:
    two_roots.git("checkout", "--orphan", "first")
    assert [root.name for root in open_tui(two_roots, "dev").commit.unopened] == ["app"]


def test_root_that_moved_without_git_is_ready(two_roots: Team) -> None:
    (two_roots.project.directory / "dev").rename(two_roots.project.directory / "stage")
    assert ask(two_roots) == "Ready to commit"


def test_sources_of_the_session_do_not_predict_the_hook(two_roots: Team) -> None:
    upgrade(two_roots)
    files = open_tui(two_roots, "dev")
    assert OverviewBuilder().build(replace(files, hook_sources=())).verdict.answer is Answer.OTHER_SOURCES


@pytest.mark.parametrize(
    ("adds_origin", "setting", "comes_first"),
    [
        (True, "with_origin = true", False),
        (True, f'mirrors = ["{MIRROR_URL}"]', True),
        (False, "with_origin = true", True),
    ],
)
def test_saved_source_comes_first_unless_the_hook_adds_it(two_roots: Team, adds_origin, setting, comes_first) -> None:
    two_roots.project.publish("old", "new", mirrored=["old", "new"])
    upgrade(two_roots)
    two_roots.project.write({POLICY: render_rule("sources", setting)})
    files = open_tui(two_roots, "dev")
    hook_sources = tuple(replace(spec, added=adds_origin) for spec in files.hook_sources)
    verdict = OverviewBuilder().build(replace(files, hook_sources=hook_sources)).verdict
    assert (verdict.answer is Answer.RULES_FIRST) is comes_first


def test_entry_that_only_the_hook_reads_is_not_called_ready(two_roots: Team) -> None:
    upgrade(two_roots)
    files = open_tui(two_roots, "dev")
    unaudited = replace(files.session.review, providers=(), settings=ClientSettings(client=Client.OPENTOFU))
    verdict = CommitJudge().decide(files.commit, {files.current: ReviewedFile(unaudited)}, has_hook_sources=True)
    assert verdict.answer is Answer.OTHER_CLIENT


def list_changed_roots(team: Team, *paths: str) -> set[str]:
    files = open_tui(team, *paths)
    return {path.parent.name for path, session in files.sessions.items() if session.changed}


def test_new_lock_file_is_a_change(two_roots: Team) -> None:
    two_roots.lock("stage", "old")
    assert list_changed_roots(two_roots, "dev", "stage") == {"stage"}
    two_roots.git("add", "--all")
    assert list_changed_roots(two_roots, "dev", "stage") == {"stage"}


def test_ignored_lock_file_is_no_change(two_roots: Team) -> None:
    two_roots.merge({".gitignore": "/stage/\n"})
    two_roots.lock("stage", "old")
    assert list_changed_roots(two_roots, "dev", "stage") == set()


@pytest.mark.parametrize(
    ("is_required", "is_forced", "extra", "exit_code"),
    [(False, False, [PLANTED_ZH], 0), (False, True, [PLANTED_ZH], 1), (True, False, [], 1), (True, True, [], 0)],
)
def test_open_lock_file_that_git_ignores_is_not_committed(
    two_roots: Team, is_required: bool, is_forced: bool, extra: list[str], exit_code: int
) -> None:
    two_roots.merge({".gitignore": ".terraform*\n"})
    if is_required:
        two_roots.merge({POLICY: render_rule("require", "lock_file = true")})
    two_roots.lock("stage", "old", *extra)
    two_roots.git("add", "--all")
    if is_forced:
        two_roots.git("add", "--force", "stage")
    two_roots.run_hook(expected=exit_code)
    assert ask(two_roots, "stage") == ("Ready to commit", "Cannot commit")[exit_code]


def test_staged_bump_of_an_unread_module_needs_its_lock_file(two_roots: Team) -> None:
    call = 'module "net" {{ source = "https://modules.example.test/{}.zip" }}\n'
    two_roots.merge({"dev/net.tf": call.format(1)})
    two_roots.project.write({"dev/net.tf": call.format(2)})
    two_roots.git("add", "--all")
    upgrade(two_roots)
    assert read_header(two_roots) == f"Partly staged: git add dev/{LOCK_FILE}"


def test_staged_edit_of_an_unread_generate_block_needs_its_lock_file(two_roots: Team) -> None:
    unit = 'generate "versions" {{\n  path = "versions.tf"\n  contents = run_cmd("render", "{}")\n}}\n'
    two_roots.merge({"dev/terragrunt.hcl": unit.format(1)})
    two_roots.project.write({"dev/terragrunt.hcl": unit.format(2)})
    two_roots.git("add", "--all")
    upgrade(two_roots)
    assert read_header(two_roots) == f"Partly staged: git add dev/{LOCK_FILE}"


def test_every_lock_file_of_the_first_commit_is_a_change(two_roots: Team) -> None:
    two_roots.git("checkout", "--orphan", "first")
    assert list_changed_roots(two_roots, "dev", "prod/app") == {"dev", "app"}
    assert ask(two_roots) == "Ready to commit"
    plant(two_roots)
    two_roots.git("add", "--all")
    assert ask(two_roots) == "Cannot commit"
    two_roots.run_hook(expected=1)
