"""A release goes bad after the default branch has locked it. Other branches must still be able to merge and push."""

import pytest
from builders.versioned_releases import LOCK_FILE, PLATFORMS
from end_to_end.support.repositories.fix_project import PLANTED_H1, PLANTED_ZH, Project, drop_zh
from end_to_end.support.repositories.hook_histories import History

pytestmark = pytest.mark.for_coverage

ON_MAIN = ("commit the rule", "commit the entry", "git push origin main")
ON_COLLEAGUES_BRANCH = ("git switch other", "commit the entry", "git push origin other")
PUSHED_WORK = ("git switch work", "commit the note", "git push origin work")
MERGE, PUSH = "git merge main", "git push origin work"
WARNING = (0, {"merged-entry-skipped"})


def push_withdrawn_release(project: Project, *steps: str, hook_id: str = "lockwarden") -> tuple[int, set[str]]:
    history = History(project, "none")
    history.play(*steps)
    project.publish("old")
    run = history.run_hook(PUSH, hook_id)
    return run.code, run.codes


@pytest.mark.parametrize("published", ["newest", "new, darwin replaced", "new, rebuilt", "new, other key"])
def test_merge_and_push_only_warn(project: Project, published: str) -> None:
    history = History(project, "none")
    history.play(*ON_MAIN, *PUSHED_WORK)
    project.publish("old", published)
    for step in (MERGE, PUSH):
        run = history.run_hook(step)
        assert (run.code, run.codes) == WARNING, run.text


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param(("git remote set-head origin --delete", *PUSHED_WORK, MERGE), id="remote without HEAD"),
        pytest.param(("git switch work", "commit the note", MERGE), id="first push"),
        pytest.param(
            ("git switch other", "commit the note", "git push origin other", *PUSHED_WORK, MERGE, "git merge other"),
            id="with an unrelated branch",
        ),
        pytest.param(
            ("git switch -C other", "commit the note", "git push origin other", *PUSHED_WORK, "git merge other"),
            id="through a colleague's branch",
        ),
    ],
)
def test_other_histories_only_warn(project: Project, steps: tuple[str, ...]) -> None:
    assert push_withdrawn_release(project, *ON_MAIN, *steps) == WARNING


def test_fix_hook_only_warns(project: Project) -> None:
    assert push_withdrawn_release(project, *ON_MAIN, *PUSHED_WORK, MERGE, hook_id="lockwarden-fix") == WARNING


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param((*ON_COLLEAGUES_BRANCH, *PUSHED_WORK, "git merge other"), id="not on main"),
        pytest.param((*ON_MAIN, *PUSHED_WORK, MERGE, "commit the move"), id="moved"),
        pytest.param(
            (
                *ON_MAIN,
                *("git switch -C other", "commit the other version", "git push origin other"),
                *(*PUSHED_WORK, "git merge other", "commit the entry"),
            ),
            id="restored by the author",
        ),
    ],
)
def test_entry_that_does_not_come_from_main_blocks(project: Project, steps: tuple[str, ...]) -> None:
    code, codes = push_withdrawn_release(project, *steps)
    assert code == 1
    assert "merged-entry-skipped" not in codes


@pytest.mark.parametrize("case", ["extra zh", "only a foreign h1", "every h1 and a foreign zh"])
def test_planted_hash_blocks(project: Project, case: str) -> None:
    history = History(project, "none")
    every_h1 = drop_zh(project.render("new", PLANTED_H1, platforms=PLATFORMS))
    texts = {
        "extra zh": project.render("new", PLANTED_ZH),
        "only a foreign h1": drop_zh(project.render("new", PLANTED_H1, platforms=())),
        "every h1 and a foreign zh": every_h1.replace(PLANTED_H1, PLANTED_ZH),
    }
    project.write({f"prod/{LOCK_FILE}": texts[case]})
    history.play("commit the note", "git push origin main", *PUSHED_WORK, MERGE)
    assert history.run_hook(PUSH).code == 1


def test_entry_whose_pin_the_author_drops_blocks(project: Project) -> None:
    history = History(project, "added pin")
    history.play(*ON_MAIN, *PUSHED_WORK, MERGE, "commit the old rule")
    assert history.run_hook(PUSH).code == 1
