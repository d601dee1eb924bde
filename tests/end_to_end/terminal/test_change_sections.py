"""The list, the header and `f` put the change first. The hook is the reference for what stops a commit."""

from contextlib import chdir

import pytest
from builders.versioned_releases import LOCK_FILE, render_configuration
from end_to_end.support.repositories.fix_project import PLANTED_ZH, Project, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, MAIN, POLICY, Team, render_ban
from end_to_end.support.tui.live_review import LiveRepository, follow_disk
from end_to_end.support.tui.tui_state import audit_in_tui_state
from fakes.driver import Driver

from lockwarden.core.commands.commit_preview.commit_verdict import Answer
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.tui.render.result_line import describe_older_problems, rate_result
from lockwarden.tui.render.run_result import state_commit_verdict
from lockwarden.tui.review.fix_preview import FixScreen
from lockwarden.tui.state import sections
from lockwarden.tui.state.overview import OverviewBuilder
from lockwarden.tui.state.review_state import ReviewState
from lockwarden.tui.state.sections import Section
from lockwarden.tui.state.view import View, ViewBuilder

CHANGE, OTHER = Section


def open_view(team: Team, directory: str = ".", **flags) -> View:
    world = team.project.publish("old", "new", "old gadget")
    with chdir(team.project.directory / directory):
        files = audit_in_tui_state(team.project.build_setup(world, paths=(".",), **flags))
    return ViewBuilder().build(files, ReviewState())


def list_errors(view: View) -> list[tuple[Section | None, str]]:
    assert len(view.listing.by_key) == len(view.listing.rows)
    rows = (row for row in view.listing.selectable if row.attention is Attention.FAILED)
    return [(row.section, str(path.parent)) for row in rows for path in row.paths]


def lock_beside_bad_gadget(project: Project, root: str, release: str, *extra: str) -> None:
    widget = project.render(release, *extra)
    text = project.render("old gadget", "zh:" + "e" * 64) + "\n" + widget[widget.index('provider "') :]
    configuration = render_configuration({"acme/widget": "", "acme/gadget": ""}) + BACKEND
    project.write({f"{root}/{LOCK_FILE}": text, f"{root}/main.tf": configuration})


@pytest.mark.parametrize("base", [None, "HEAD", MAIN])
def test_older_problems_come_after_the_change_and_keep_the_exit_code(two_roots: Team, base: str | None) -> None:
    lock_beside_bad_gadget(two_roots.project, "dev", "old")
    two_roots.merge({"prod/app/main.tf": require_widget("> 1.0.0")})
    lock_beside_bad_gadget(two_roots.project, "dev", "new")
    view = open_view(two_roots, base=base)

    assert (view.section, str(view.entry.key.version)) == (CHANGE, "1.1.0")
    assert sorted(list_errors(view)) == [(OTHER, "dev"), (OTHER, "prod/app")]
    assert view.files.exit_code == 1
    if base != MAIN:
        assert rate_result(view.overview) is Attention.PASSED
        assert "2" in describe_older_problems(view.overview)
        assert "exits with 1" in state_commit_verdict(view.files).other_failure
    two_roots.git("add", "--all")
    two_roots.run_hook(expected=0)


def test_same_problem_is_older_in_one_root_and_new_in_another(two_roots: Team) -> None:
    two_roots.merge({"dev/main.tf": require_widget("> 1.0.0")})
    assert list_errors(open_view(two_roots)) == [(None, "dev")]
    two_roots.project.write({"prod/app/main.tf": require_widget("> 1.0.0")})
    view = open_view(two_roots)
    assert list_errors(view) == [(CHANGE, "prod/app"), (OTHER, "dev")]
    assert rate_result(view.overview) is Attention.FAILED


def test_only_roots_that_an_edited_rule_breaks_belong_to_the_change(two_roots: Team) -> None:
    two_roots.lock("dev", "new", PLANTED_ZH)
    two_roots.merge({"stage/main.tf": require_widget("1.1.0") + BACKEND})
    two_roots.project.write({POLICY: render_ban("1.0.0") + render_rule("require", "lock_file = true")})
    view = open_view(two_roots)
    assert list_errors(view) == [(CHANGE, "stage"), (CHANGE, "prod/app"), (OTHER, "dev")]
    assert rate_result(view.overview) is Attention.WARNING


def test_bad_working_copy_is_never_offered_for_staging(two_roots: Team) -> None:
    two_roots.lock("dev", "new")
    two_roots.git("add", "--all")
    two_roots.lock("dev", "new", PLANTED_ZH)
    for directory, answer in ((".", Answer.UNSTAGED_ERROR), ("prod/app", Answer.PARTLY_REVIEWED)):
        overview = open_view(two_roots, directory).overview
        assert overview.verdict.answer is answer
        assert not any("git add" in problem.concern.hint for problem in overview.summary.problems)


def test_invalid_policy_outside_the_review_stops_the_commit(two_roots: Team) -> None:
    two_roots.project.write({f"prod/{POLICY}": "deny {"})
    two_roots.git("add", "--all")
    assert open_view(two_roots, "dev").overview.verdict.answer is Answer.REJECTED
    two_roots.run_hook(expected=2)


def test_fix_repairs_the_section_of_the_cursor_and_offers_everything(project: Project) -> None:
    repository = LiveRepository.create(project, "old", "new", "newest", "old gadget")
    repository.require("billing", "~> 2.0")
    lock_beside_bad_gadget(project, "network", "old")
    project.commit()
    lock_beside_bad_gadget(project, "network", "new")
    repaired = project.read_lock("network")
    lock_beside_bad_gadget(project, "network", "new", PLANTED_ZH)

    async def preview(d: Driver, key: str) -> set[str]:
        before = d.screen
        await d.press(key)
        await d.until(lambda: d.shows(FixScreen) and d.screen is not before)
        await d.handled()
        return {f"{fix.after.address.type} {fix.after.version}" for file in d.screen.files for fix in file.fixes}

    async def scenario(d: Driver) -> None:
        await d.until_shown(CHANGE, OTHER)
        await d.press("j")
        assert await preview(d, "f") == {"gadget 1.0.0", "widget 2.0.0"}
        assert await preview(d, "A") == {"gadget 1.0.0", "widget 2.0.0", "widget 1.1.0"}
        await d.press("escape", "k")
        assert await preview(d, "f") == {"widget 1.1.0"}
        await d.press("y")
        await d.until_shown("Ready to commit", "To finish, press S")

    repository.open(scenario)
    assert project.read_lock("network") == repaired
    assert project.read_lock("billing") == project.render("old")


def test_skipped_providers_are_found_again_only_for_new_inputs(project: Project, monkeypatch) -> None:
    repository = LiveRepository.create(project, "old", "new", "old gadget")
    lock_beside_bad_gadget(project, "network", "old")
    project.commit()
    project.write({POLICY: render_ban("1.0.0").replace("widget", "gadget")})
    project.commit()
    lock_beside_bad_gadget(project, "network", "new")
    searches, find = [], sections.find_skipped_providers

    def find_and_count(lock_file, *arguments, **options):
        searches.append(lock_file.path)
        return find(lock_file, *arguments, **options)

    monkeypatch.setattr(sections, "find_skipped_providers", find_and_count)

    def list_changed(overview) -> set[str]:
        return {address.type for root in overview.roots.values() for address in root.changed_part.providers}

    async def expect(d: Driver, changed: set[str], *, is_refreshed: bool = True) -> None:
        await d.settle()
        await follow_disk(d)
        assert bool(searches) == is_refreshed
        assert list_changed(d.view.overview) == list_changed(OverviewBuilder().build(d.app.files)) == changed
        searches.clear()

    async def scenario(d: Driver) -> None:
        await expect(d, {"widget", "gadget"})
        d.app.audits.start()
        await expect(d, {"widget", "gadget"}, is_refreshed=False)

        d.app.loader.compare_with("HEAD~1")  # It has no ban.
        await expect(d, {"widget"})
        project.write({POLICY: render_ban("2.0.0")})
        await expect(d, {"widget"})
        lock_beside_bad_gadget(project, "network", "old")
        project.write({"network/outputs.tf": ""})
        await expect(d, set())

    repository.open(scenario)
