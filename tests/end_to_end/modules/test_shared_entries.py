"""An entry belongs to the repository: what the hook, `--lock` and the TUI read, and how a team gets out of trouble."""

import subprocess

import pytest
from end_to_end.support.modules.module_checks import LOCK, edit_locked_files
from end_to_end.support.modules.module_team import FROM_CHANGE, list_problems, registry_call, summarize
from fakes.git_commands import git

from lockwarden.core.audit.modules import listing

EXACT, RANGE, PARENT = registry_call("vpc"), registry_call("vpc", "~> 1.0"), registry_call("eks")


@pytest.fixture
def team(module_team):
    return module_team


def test_removal_ignores_broken_and_untracked_roots_and_sends_no_request(team):
    team.start(EXACT)
    team.write({"old/main.tf": "module {{\n", "prod/.lockwarden.hcl": "oops {\n"})
    team.commit()
    team.root("dev", "")
    team.drop("vpc")
    team.git("add", "--all")
    team.write({"scratch/main.tf": EXACT, "prod/draft.tf": EXACT, "clone/main.tf": EXACT})
    git(team.top / "clone", "init")
    git(team.top / "clone", "add", ".")
    git(team.top / "clone", "-c", "user.name=Ada", "-c", "user.email=ada@example.test", "commit", "-m", "Start")
    assert (team.run_hook(stages=False).code, team.requested) == (0, [])


def test_hook_ignores_the_other_calls_copies_and_errors_of_a_root_that_it_adds(team):
    team.start(RANGE + registry_call("db"))
    team.publish("vpc", "1.1.0")
    team.write({"dev/broken.tf": "module {{\n"})
    team.commit()
    team.relock("vpc")
    team.install("dev", "vpc", "1.0.0")
    assert summarize(team.run_hook()) == (0, set())
    assert {path.split("/")[3] for path in team.requested if path.startswith("/m/")} == {"vpc"}


def test_commit_that_leaves_the_module_lock_alone_lists_only_its_root(team, monkeypatch):
    for number in range(300):
        team.root(f"r{number}", "")
    team.start(EXACT, EXACT)
    team.write({"dev/outputs.tf": ""})
    listed, list_calls = set(), listing.list_calls

    def record(root, *arguments, **options):
        listed.add(root.name)
        return list_calls(root, *arguments, **options)

    monkeypatch.setattr(listing, "list_calls", record)
    assert (team.run_hook().code, listed) == (0, {"dev"})


@pytest.mark.parametrize(("arguments", "directory"), [(["prod"], "."), ([], "prod")])
def test_lock_of_one_root_needs_the_copy_that_was_reviewed_in_another(team, arguments, directory):
    team.start(EXACT + registry_call("db"), EXACT, is_locked=False)
    team.install("dev", "vpc")
    team.publish("vpc", "1.0.0", "# moved")
    assert team.lock(*arguments, directory=directory).code == 3
    assert not (team.top / LOCK).exists()

    team.root("stage", EXACT)
    team.install("stage", "vpc")
    assert team.lock(*arguments, directory=directory).code == 0
    assert team.read_lock().count('module "') == 1


def test_tui_can_accept_a_moved_tag_beside_the_old_copy_of_another_root(team):
    team.start(EXACT, EXACT)
    team.install("prod", "vpc")
    team.publish("vpc", "1.0.0", "# moved")
    assert team.run_tui("r", "a", "y", base="") == (0, set())


def test_ci_passes_after_lock_all_in_the_tui(team):
    team.start(PARENT, PARENT, is_locked=False)
    assert team.run_tui("r", "A", "y", "r") == (0, set())
    team.commit()
    assert summarize(team.run_ci()) == (0, set())


def test_write_in_the_tui_does_not_hide_a_moved_child(team):
    team.start(PARENT)
    team.root("dev", PARENT + registry_call("db", "~> 1.0"))
    team.publish("vpc", "1.0.0", "# moved")
    before = team.read_lock()
    assert team.run_tui("r", "A", "y", base="") == (1, {"module-moved"})
    assert team.read_lock() != before


def test_write_in_the_tui_keeps_the_result_of_an_entry_only_if_that_is_unchanged(team):
    team.start(registry_call("db") + EXACT, is_locked=False)
    team.lock()
    edit_locked_files(team.top, lambda _: {"main.tf": "0" * 64})
    assert team.run_tui("r", "a", "y") == (1, {"module-lock-unchecked", "module-lock-false"})


def read_relock_hint(team):
    (hint,) = {
        item["hint"] for item in list_problems(team.run_hook()) if item["code"] == "module-relocked" and "hint" in item
    }
    return hint


@pytest.mark.parametrize("down", ["/versions", "/1.0.0/"])
def test_accepted_release_needs_no_maintainer_after_an_outage_or_a_newer_release(team, down):
    team.start(RANGE)
    team.publish("vpc", "1.1.0")
    team.relock("vpc")
    team.down = down
    assert read_relock_hint(team).startswith("retry")
    team.down = ""
    team.publish("vpc", "1.2.0")
    assert "modules --lock" in read_relock_hint(team)
    team.relock("vpc")
    assert team.run_hook().code == 0


@pytest.mark.parametrize(("dev", "down"), [(RANGE, ""), (EXACT, "/versions")])
def test_moved_tag_still_needs_a_maintainer(team, dev, down):
    team.start(dev)
    team.publish("vpc", "1.0.0", "# moved")
    team.relock("vpc")
    team.down = down
    assert "maintainer" in read_relock_hint(team)


def test_conflict_is_named_and_its_way_out_passes(team):
    team.start(EXACT)
    base = team.read_lock()
    for branch, root, name in (("main", "prod", "db"), ("change", "dev", "vpc")):
        team.git("checkout", branch)
        team.publish(name, "1.1.0")
        team.root(root, registry_call(name, "1.1.0"))
        team.lock()
        team.commit()
    own_entry = team.read_lock().removeprefix(base)
    without_conflict = team.run("resolve", "--format=json")
    with pytest.raises(subprocess.CalledProcessError):
        team.git("merge", "main")

    check, resolve = team.run("check", "--modules"), team.run("resolve", "--format=json")
    assert (check.code, resolve.code, resolve.out) == (2, 0, without_conflict.out)
    assert LOCK not in without_conflict.err
    conflicted, named = team.read_lock(), team.run("resolve", "--write", LOCK)
    assert (named.code, team.read_lock()) == (2, conflicted)
    for result in (check, resolve, named):
        assert LOCK in result.err
        assert "merge conflict" in result.err
        assert "--lock" not in result.err

    team.git("checkout", "main", "--", LOCK)
    assert summarize(team.run_hook()) == (1, {"module-unlocked"})
    team.write({LOCK: team.read_lock() + own_entry})
    assert summarize(team.run_hook()) == (0, set())


@pytest.mark.parametrize(
    ("name", "entry", "is_refused"),
    [
        (".lockwarden/approvals.hcl", 'approval "example.test/acme/widget" {\n}\n', True),
        ("dev/calls.tf", EXACT, True),
        ("dev/.terraform.lock.hcl", "# A root without providers.\n", False),
    ],
)
def test_resolve_drops_no_side_of_another_kind_of_file(team, name, entry, is_refused):
    team.start("")
    conflicted = f"<<<<<<< ours\n=======\n{entry}>>>>>>> theirs\n"
    team.write({name: conflicted})
    result = team.run("resolve", "--write", name)
    assert (result.code == 2, (team.top / name).read_text() == conflicted) == (is_refused, is_refused)


def test_branch_that_is_behind_is_not_taken_for_a_merge_that_reverts_an_entry(team):
    team.start(RANGE)
    team.git("checkout", "main")
    team.publish("vpc", "1.1.0")
    team.relock("vpc")
    team.commit()
    team.git("checkout", "change")
    team.write({"dev/outputs.tf": ""})
    team.commit()
    assert summarize(team.run_ci()) == (0, set())


def test_offline_hint_for_a_large_module_leads_to_a_pass(team):
    team.publish("vpc", "1.0.0", other_files=2000)
    team.start(EXACT)
    team.install("dev", "vpc")
    (problem,) = list_problems(team.run("modules", "--format=json"))
    assert problem["code"] == "module-not-compared"
    assert "`lockwarden modules --resolve`" in problem["hint"]
    assert team.run("modules", "--resolve").code == 0


def test_copy_that_a_variable_may_have_selected_is_compared(team):
    variable = 'variable "release" {\n  default = "1.0.0"\n}\n'
    team.start(variable + EXACT.replace('"1.0.0"', "var.release"))
    team.publish("vpc", "2.0.0")
    team.install("dev", "vpc", "2.0.0")
    assert summarize(team.run("check", "--modules", "--format=json")) == (1, {"module-changed"})


@pytest.mark.parametrize(("has_files", "exit_code"), [(False, 0), (True, 3)])
def test_copy_that_cannot_be_compared_blocks_only_a_new_entry_with_files(team, has_files, exit_code):
    team.start("")
    team.root("dev", EXACT)
    team.lock()
    if not has_files:
        edit_locked_files(team.top, lambda entry: {} if "/vpc/" in entry.source else dict(entry.files))
    team.install("dev", "vpc")
    (team.top / "dev/.terraform/modules/vpc/dangling").symlink_to("missing")
    result = team.run_hook()
    assert (result.code, "module-not-compared" in result.out) == (exit_code, True)
    team.commit()
    assert team.run("check", "--modules").code == 3


def test_merged_entry_applies_as_it_is_with_from_change(team):
    team.write({".lockwarden.hcl": FROM_CHANGE})
    team.start("")
    team.root("dev", EXACT)
    team.lock()
    team.merge_from_main()
    result = team.run_hook()
    assert (result.code, "module-lock-added" in result.out) == (0, False)


@pytest.mark.parametrize(("has_moved", "expected"), [(False, (0, set())), (True, (1, {"module-lock-false"}))])
def test_force_push_verifies_the_entry_that_it_repeats(team, has_moved, expected):
    team.start("")
    team.root("dev", EXACT)
    team.lock()
    team.commit()
    for branch in ("main", "change"):
        team.git("update-ref", f"refs/remotes/origin/{branch}", branch)
    team.git("commit", "--amend", "--message=Reworded")
    if has_moved:
        team.publish("vpc", "1.0.0", "# moved")

    old, new = team.git("rev-parse", "origin/change", "HEAD").split()
    push = {"FROM_REF": old, "TO_REF": new, "REMOTE_NAME": "origin", "REMOTE_BRANCH": "refs/heads/change"}
    variables = {f"PRE_COMMIT_{name}": value for name, value in push.items()}
    hook = ("check", "--modules", "--names-follow", "--base=HEAD", "--format=json", "--", "dev/main.tf", LOCK)
    assert summarize(team.lockwarden.run(*hook, folder=team.top, **variables)) == expected


def test_new_entry_in_an_existing_lock_needs_the_reviewed_copy_too(team):
    team.start("")
    for root in ("dev", "stage"):
        team.root(root, EXACT)
    team.install("dev", "vpc")
    team.publish("vpc", "1.0.0", "# moved")
    team.install("prod", "db")
    before = team.read_lock()
    assert team.lock("stage").code == 1
    assert team.read_lock() == before

    # A root's own copy decides, even if another root has installed the moved tag.
    team.install("stage", "vpc")
    team.lock("dev")
    assert team.read_lock() == before


def test_untracked_file_does_not_hide_the_calls_of_its_root(team):
    team.start(EXACT)
    team.drop("vpc")
    team.git("add", "--all")
    team.write({"dev/draft.tf": ""})
    assert summarize(team.run_hook(stages=False)) == (1, {"module-unlocked"})


def test_branch_without_a_module_lock_can_commit_notes_and_merge_the_first_lock(team):
    team.start(EXACT, is_locked=False)
    team.write({"notes.txt": ""})
    result = team.run_hook()
    assert result.code == 0
    assert LOCK not in result.out
    team.lock()
    team.write({"dev/outputs.tf": ""})
    team.merge_from_main()
    assert summarize(team.run_hook()) == (0, set())
