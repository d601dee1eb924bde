"""CI, `check`, the hook, `modules` and the TUI give one answer about the module lock, or the table says why not.

The column `hook` asks for JSON. The column `git` is the hook as Git runs it, which knows that CI is still to come.
"""

import pytest
from end_to_end.support.modules.module_checks import GIT, LOCK, edit_locked_files, install_modules
from end_to_end.support.modules.module_packages import call
from end_to_end.support.modules.module_team import FROM_CHANGE, registry_call, summarize, summarize_text

EXACT, RANGE, PARENT = registry_call("vpc"), registry_call("vpc", "~> 1.0"), registry_call("eks")
PASSES = (0, set())
TABLE = []


def fails(*codes):
    return 1, {f"module-{code}" for code in codes}


def is_incomplete(code):
    return 3, {f"module-{code}"}


def warns(code):
    return 0, {f"module-{code}"}


def in_hooks(answer, reason):
    return dict.fromkeys(("hook", "git"), (answer, reason))


def row(ci, **differences):
    """Add a situation with CI's answer. Each column that differs has its own answer and the reason."""

    def add(prepare):
        TABLE.append(pytest.param(prepare, ci, differences, id=prepare.__name__))
        return prepare

    return add


EDITED_COPY = (fails("changed"), "CI has no installed copy")
ONLY_ON_THE_LAPTOP = dict.fromkeys(("check", "hook", "modules", "tui"), EDITED_COPY)
UNREVIEWED_FILES = (fails("changed"), "CI cannot notice that the change locks other files than its author has")
LEFT_TO_CI = "it only warns about what CI cannot see or will check again"
NO_PARENT = "the hook downloads no unchanged parent in another root"
ONLY_CALLS = (PASSES, "it lists calls, not entries")
NO_POLICY = "it ignores `from_change`, so that its diff starts at the base's entry"


@row(PASSES)
def first_lock_with_a_nested_module(team):
    team.start(PARENT, is_locked=False)
    team.lock()


@row(fails("not-locked"))
def first_lock_that_lacks_a_nested_module(team):
    first_lock_with_a_nested_module(team)
    team.drop("vpc")


@row(PASSES)
def bump(team):
    team.start(EXACT)
    team.publish("vpc", "1.1.0")
    team.root("dev", registry_call("vpc", "1.1.0"))
    team.relock("vpc")


@row(PASSES)
def bump_beside_the_old_copy(team):
    bump(team)
    team.install("dev", "vpc", "1.0.0")


@row(PASSES, **ONLY_ON_THE_LAPTOP, git=UNREVIEWED_FILES)
def bump_beside_an_edited_copy(team):
    bump(team)
    team.install("dev", "vpc", "1.1.0", is_edited=True)


@row(PASSES, **ONLY_ON_THE_LAPTOP, git=(warns("changed"), LEFT_TO_CI))
def edited_copy_of_an_unchanged_entry(team):
    team.start(EXACT)
    team.install("dev", "vpc", is_edited=True)
    team.write({"dev/outputs.tf": ""})


@row(PASSES, **ONLY_ON_THE_LAPTOP, git=(warns("changed"), LEFT_TO_CI))
def prerelease_that_init_keeps(team):
    team.start(registry_call("vpc", ">= 1.0.0-beta"))
    team.publish("vpc", "1.0.0-rc1")
    team.install("dev", "vpc", "1.0.0-rc1")
    team.write({"dev/outputs.tf": ""})


@row(fails("lock-false"))
def false_entry(team):
    bump(team)
    edit_locked_files(team.top, lambda entry: {"1.1.0": {"main.tf": "0" * 64}}.get(entry.version, dict(entry.files)))


@row(PASSES)
def accepted_release(team, dev=RANGE):
    team.start(dev)
    team.publish("vpc", "1.1.0")
    team.relock("vpc")


@row(PASSES, **in_hooks(fails("relocked"), NO_PARENT))
def accepted_nested_release(team):
    accepted_release(team, PARENT)


@row(fails("relocked"))
def overtaken_release(team):
    accepted_release(team)
    team.publish("vpc", "1.2.0")


@row(fails("relocked"))
def relocked_moved_tag(team):
    team.start(EXACT)
    team.publish("vpc", "1.0.0", "# moved")
    team.relock("vpc")


@row(PASSES, modules=(fails("relocked"), NO_POLICY), tui=(fails("relocked"), NO_POLICY))
def relocked_moved_tag_with_from_change(team):
    team.write({".lockwarden.hcl": FROM_CHANGE})
    relocked_moved_tag(team)


@row(fails("relocked"))
def moved_tag_under_another_constraint(team):
    team.start(EXACT)
    team.publish("vpc", "1.0.0", "# moved")
    team.root("dev", RANGE)
    team.relock("vpc")


@row(fails("moved"))
def moved_nested_tag(team):
    team.start(PARENT)
    team.publish("vpc", "1.0.0", "# moved")
    team.write({"dev/outputs.tf": ""})


@row(fails("unlocked"))
def deleted_entry_that_another_root_uses(team):
    team.start(EXACT, EXACT)
    team.root("prod", "")
    team.drop("vpc")


@row(fails("unlocked"), git=(warns("unlocked"), LEFT_TO_CI), tui=(PASSES, "it shows only `dev`"))
def deleted_entry_that_an_example_uses(team):
    team.write({"example/main.tf": EXACT})
    team.start(EXACT)
    team.root("dev", "")
    team.drop("vpc")


@row(fails("unlocked"))
def deleted_module_lock(team):
    team.start(EXACT)
    (team.top / LOCK).unlink()


@row(fails("not-locked"), modules=(fails("unlocked"), NO_POLICY), tui=(fails("unlocked"), NO_POLICY))
def deleted_entry_with_from_change(team):
    team.write({".lockwarden.hcl": FROM_CHANGE})
    deleted_entry_that_another_root_uses(team)


@row(fails("unlocked"), **in_hooks(PASSES, NO_PARENT))
def deleted_nested_entry(team):
    team.start(PARENT)
    team.drop("vpc")


@row(PASSES)
def removed_module_with_from_change(team):
    team.write({".lockwarden.hcl": FROM_CHANGE})
    team.start(EXACT + registry_call("db"))
    team.root("dev", registry_call("db"))
    team.drop("vpc")


@row(is_incomplete("lock-unchecked"), modules=ONLY_CALLS, tui=ONLY_CALLS)
def unused_entry(team):
    team.start(EXACT)
    team.root("dev", RANGE)
    team.lock()
    team.root("dev", EXACT)


@row(PASSES)
def merged_bump(team):
    bump(team)
    team.merge_from_main()


@row(PASSES)
def merged_release_in_a_checked_root(team):
    accepted_release(team)
    team.write({"dev/outputs.tf": ""})
    team.merge_from_main()


@row(PASSES)
def merged_unused_entry(team):
    unused_entry(team)
    team.merge_from_main()


@row(PASSES)
def merged_moved_tag_in_no_checked_root(team):
    relocked_moved_tag(team)
    team.merge_from_main()


NOT_INHERITED = "CI trusts its base, but the hook inherits no merged entry"


@row(PASSES, **in_hooks(fails("relocked"), NOT_INHERITED))
def merged_moved_tag_in_a_checked_root(team):
    relocked_moved_tag(team)
    team.write({"dev/outputs.tf": ""})
    team.merge_from_main()


@row(PASSES, **in_hooks(fails("lock-false"), NOT_INHERITED))
def merged_false_entry(team):
    false_entry(team)
    team.merge_from_main()


@row(PASSES)
def large_module(team):
    team.start("")
    team.publish("vpc", "1.0.0", other_files=2000)
    team.root("dev", EXACT)
    team.install("dev", "vpc")
    result = team.lock()
    assert (result.code, result.err.count("warning")) == (0, 1)


@row(PASSES, **ONLY_ON_THE_LAPTOP, git=UNREVIEWED_FILES)
def edited_large_module(team):
    large_module(team)
    team.install("dev", "vpc", is_edited=True)


@row(PASSES)
def linked_directory(team):
    source = f"{GIT}?ref=v1.0.0"
    team.start("")
    team.upstream.commit_files({"main.tf": "", "inner/main.tf": "", "example.link": "inner"})
    team.root("dev", call("vpc", source))
    install_modules(team.top / "dev", {"vpc": source}, {"vpc": {"main.tf": ""}})
    team.write({"dev/.terraform/modules/vpc/inner/main.tf": ""})
    (team.top / "dev/.terraform/modules/vpc/example.link").symlink_to("inner")
    assert team.lock().code == 0
    assert "example.link" in team.read_lock()


@row(PASSES, **ONLY_ON_THE_LAPTOP, git=UNREVIEWED_FILES)
def redirected_link(team):
    linked_directory(team)
    link = team.top / "dev/.terraform/modules/vpc/example.link"
    link.unlink()
    link.symlink_to(".")


@pytest.mark.parametrize(("prepare", "ci", "differences"), TABLE)
def test_every_way_in_gives_the_answer_of_ci(module_team, prepare, ci, differences):
    prepare(module_team)
    answers = {"hook": summarize(module_team.run_hook()), "git": summarize_text(module_team.run_git_hook())}
    module_team.commit()
    answers |= {
        "ci": summarize(module_team.run_ci()),
        "check": summarize(module_team.run("check", "--modules", "--base=main", "--format=json")),
        "modules": summarize(module_team.run("modules", "--resolve", "--base=main", "--format=json")),
        "tui": module_team.query_in_tui_state(),
    }
    assert answers == dict.fromkeys(answers, ci) | {column: answer for column, (answer, _) in differences.items()}
