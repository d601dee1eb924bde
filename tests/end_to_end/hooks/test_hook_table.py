"""In merges and pushes, the hooks pass what CI passes, and block or warn about what CI fails."""

import tomllib
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_ZH, Project
from end_to_end.support.repositories.hook_histories import HOOKS, History
from simulation.reports import Run

pytestmark = pytest.mark.for_coverage

TABLE = tomllib.loads(Path(__file__).with_name("hook_table.toml").read_text())
CELLS = [
    (flow, event, answer)
    for flow, row in TABLE.items()
    for answer, events in row["answers"].items()
    for event in events
]
OUTCOMES = {
    "quiet": {"silent"},
    "pass": {"silent", "warns"},
    "warn": {"warns"},
    "tell": {"warns", "blocks"},
    "block": {"blocks"},
}
OBJECTIONS = ("warn", "tell", "block")
FIX_HOOK_FLOWS = (
    "merge main",
    "merge colleague",
    "merge colleague, adding the rule",
    "merge main, second entry",
    "merge main's move",
    "conflict, lock anew",
    "later push with its rule",
    "later push, main merged",
    "later push, main merged, upgrade",
    "upgrade, rebase",
)


def play(project: Project, flow: str, event: str, hook_id: str = "lockwarden") -> tuple[History, Run]:
    history = History(project, event)
    *steps, last = TABLE[flow]["steps"]
    history.play(*steps)
    return history, history.run_hook(last, hook_id)


def name_outcome(history: History, run: Run) -> str:
    assert run.code in {0, 1, 3}, run.text
    # pre-commit also fails a hook that edits a file.
    has_written = bool(history.team.git("ls-files", "--modified", "--others"))
    if run.code or has_written:
        return "blocks"
    if run.codes:
        return "warns"
    assert run.text == ""
    return "silent"


def assert_answer(project: Project, flow: str, event: str, answer: str, hook_id: str) -> None:
    history, run = play(project, flow, event, hook_id)
    expected = OUTCOMES[answer]
    if limit := TABLE[flow].get("limits", {}).get(event):
        expected = {limit}
    assert name_outcome(history, run) in expected, run.text


@pytest.mark.each_once(answer=OBJECTIONS)
@pytest.mark.parametrize(("flow", "event", "answer"), CELLS)
def test_check_hook(project: Project, flow: str, event: str, answer: str) -> None:
    assert_answer(project, flow, event, answer, "lockwarden")


@pytest.mark.each_once(answer=OBJECTIONS)
@pytest.mark.parametrize(("flow", "event", "answer"), [cell for cell in CELLS if cell[0] in FIX_HOOK_FLOWS])
def test_fix_hook(project: Project, flow: str, event: str, answer: str) -> None:
    assert_answer(project, flow, event, answer, "lockwarden-fix")


def test_pre_commit_shows_the_warnings_of_every_hook() -> None:
    assert all(hook["verbose"] for hook in HOOKS.values())


@pytest.mark.parametrize(
    ("event", "rule"), [("added pin", "pins key"), ("new ban", "denies versions 1.1.0"), ("approval", "approves")]
)
def test_honest_merge_of_a_rule_gets_one_short_warning(project: Project, event: str, rule: str) -> None:
    _, run = play(project, "merge main", event)
    assert (run.code, run.codes) == (0, {"merged-rules-used"})
    assert len(run.text.splitlines()) <= 3
    assert rule in run.text


@pytest.mark.parametrize(
    ("event", "codes"),
    [
        ("dropped pin", {"merged-rules-used", "policy-weakened"}),
        ("no pin", {"change-new-signer"}),
        ("first pin", {"change-new-signer"}),
        ("401", {"merged-entry-skipped"}),
        ("404", {"merged-entry-skipped"}),
        ("stale lock", {"version-not-allowed"}),
        ("deleted required lock", {"entry-removed"}),
    ],
)
def test_inherited_problem_keeps_its_own_warning(project: Project, event: str, codes: set[str]) -> None:
    _, run = play(project, "merge colleague", event)
    assert (run.code, run.codes) == (0, codes)


def test_lock_file_that_main_added_cannot_be_deleted_in_the_merge(project: Project) -> None:
    history = History(project, "wider list")
    history.play(*TABLE["merge main"]["steps"][:-1], "git merge --no-commit main", f"git rm --force new/{LOCK_FILE}")
    for step in ("git commit", "git push origin work"):
        run = history.run_hook(step)
        assert run.code == 1
        assert "entry-removed" in run.codes
        history.play(step)


def test_lock_file_that_only_the_merge_makes_stale_blocks(project: Project) -> None:
    history = History(project, "stale lock")
    history.play("commit the entry", "git switch work", "commit the second entry")
    run = history.run_hook("git merge main")
    assert (run.code, run.codes) == (1, {"version-not-allowed"})


@pytest.mark.parametrize("last_edit", ["commit the note", "commit the second entry"])
def test_force_push_is_not_compared_with_the_commit_that_it_drops(project: Project, last_edit: str) -> None:
    history = History(project, "none")
    history.play("git switch work", "commit the entry", "git push origin work", "git reset --hard main", last_edit)
    assert name_outcome(history, history.run_hook("git push origin work")) == "silent"


@pytest.mark.parametrize(
    ("flow", "event", "is_repaired"),
    [
        ("merge main, bad second entry", "none", True),
        ("merge colleague", "bad hash", False),
        ("later push, main merged, upgrade", "bad hash", False),
    ],
)
def test_fix_hook_repairs_only_the_authors_work(project: Project, flow: str, event: str, is_repaired: bool) -> None:
    history, run = play(project, flow, event, "lockwarden-fix")
    assert name_outcome(history, run) == "blocks"
    assert (PLANTED_ZH not in project.read_lock("prod")) is is_repaired


@pytest.mark.parametrize(("event", "is_denied"), [("origin required", False), ("origin required, new ban", True)])
def test_own_requirement_waits_for_the_source_that_comes_with_it(project: Project, event: str, is_denied: bool) -> None:
    history = History(project, event)
    *steps, push = TABLE["later push with its rule"]["steps"]
    history.play(*steps)
    run = history.run_hook(push, "lockwarden", f"--source={MIRROR_URL}")
    assert "origin-required" not in run.codes
    assert ("version-denied" in run.codes) is is_denied


def test_own_ban_is_corrected_by_pushing_the_policy_first(project: Project) -> None:
    history = History(project, "new ban")
    history.play("git switch work", "commit the rule", "git push origin work")
    history.play("commit the old rule", "commit the entry")
    assert "push that commit first" in history.run_hook("git push origin work").text
    history.play("git switch --detach HEAD~")
    assert history.run_hook("git push origin HEAD:work").code == 0
    history.play("git switch work")
    assert history.run_hook("git push origin work").code == 0


def test_inherited_hash_that_a_reachable_mirror_cannot_confirm_still_blocks(project: Project) -> None:
    history = History(project, "bad hash")
    *steps, merge = TABLE["merge colleague"]["steps"]
    history.play(*steps)
    assert history.run_hook(merge, "lockwarden", f"--source={MIRROR_URL}").code == 3
