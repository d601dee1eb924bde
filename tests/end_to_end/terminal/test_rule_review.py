"""The TUI shows the same comparison of the old and the new rules as `check`."""

from pathlib import Path

from end_to_end.support.repositories.fix_project import Project, render_rule
from end_to_end.support.tui.live_review import POLICY, LiveRepository, follow_disk
from fakes.driver import Driver

from lockwarden.tui.render.run_result import build_run_result

BAN = render_rule("deny", 'versions = "1.0.0"', 'reason = "broken"')


def list_warnings(d: Driver) -> list[str]:
    return [concern.code for concern in d.view.overview.roots[Path(POLICY)].concerns]


def create(project: Project) -> LiveRepository:
    """The change replaces the only pin with a ban on the locked version."""
    repository = LiveRepository.create(project, "old", "new")
    repository.pin("old")
    project.commit()
    project.write({POLICY: BAN})
    return repository


def test_comparison_with_a_base_follows_the_edits(project: Project) -> None:
    repository = create(project)

    async def scenario(d: Driver) -> None:
        await d.settle()
        assert list_warnings(d) == ["policy-weakened", "roots-will-fail"]
        assert d.app.files.current == Path(POLICY)
        assert "no key is pinned any more" in d.detail
        assert "(in billing, network)" in d.detail
        summary = d.view.overview.summary
        assert await repository.run_check("main") == (d.app.files.exit_code, summary.label, summary.tally)
        assert len(build_run_result(d.app.files, d.app.setup).rules.outcomes) == 2

        for root in ("billing", "network"):
            repository.lock(root, "new")
        await follow_disk(d)
        assert list_warnings(d) == ["policy-weakened"]
        assert not d.view.overview.summary.is_pending

    repository.open(scenario, base="main", size=(140, 40))


def test_weaker_policy_is_a_change_to_review_without_a_base(project: Project) -> None:
    repository = create(project)

    async def scenario(d: Driver) -> None:
        assert list_warnings(d) == ["policy-weakened"]
        summary = d.view.overview.summary
        assert await repository.run_check("") == (1, summary.label, summary.tally)
        assert summary.changes_to_review == 1

    repository.open(scenario)
