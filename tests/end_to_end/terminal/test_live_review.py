"""The TUI shows the whole change, and follows the files while it is open."""

import asyncio
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import ADDRESS, PLANTED_H1, PLANTED_ZH, Project
from end_to_end.support.tui.live_review import BACKEND, POLICY, LiveRepository, follow_disk
from fakes.driver import Driver
from fakes.repositories import build_view

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.values import ProblemCode
from lockwarden.demo.transport import WorldTransport
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.base_picker import BasePickerScreen
from lockwarden.tui.screens.choice import ChoiceScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.state.files import Freshness, iter_reviews, restart_audit
from lockwarden.tui.state.sections import Section

BILLING = Path("billing", LOCK_FILE)
NETWORK = Path("network", LOCK_FILE)


@pytest.fixture
def repository(project: Project) -> LiveRepository:
    return LiveRepository.create(project, "old", "new, other key", "newest")


def get_audit(driver: Driver, path: Path):
    return driver.app.files.sessions[path].review.providers[0].audit


@pytest.mark.parametrize(("base", "code"), [("HEAD", 1), ("", 0)])
def test_deleted_lock_file_is_a_row_with_its_diff(repository: LiveRepository, base: str, code: int) -> None:
    repository.delete(str(BILLING))

    async def scenario(d: Driver) -> None:
        assert d.app.files.current == BILLING
        assert d.view.concerns[0].code is ProblemCode.ENTRY_REMOVED
        assert d.view.overview.changed == 1
        assert '- provider "registry.terraform.io/acme/widget"' in d.detail
        await d.press("2", "q")
        await d.settle()

    assert repository.open(scenario, base=base) == code


def test_reload_keeps_audits_and_filter_but_rerun_queries_again(repository: LiveRepository) -> None:
    async def scenario(d: Driver) -> None:
        audit = get_audit(d, NETWORK)
        await d.press("L", "j")
        await d.apply_filter("widget")

        repository.require("billing", ">= 2.0")
        repository.add_root("storage")
        await d.until(lambda: ProblemCode.VERSION_NOT_ALLOWED in d.codes and d.app.files.root_count == 3)
        await d.settle()
        assert all(review.providers[0].audit is audit for review in iter_reviews(d.app.files))
        assert (d.state.root, d.state.filter.text) == (BILLING, "widget")

        await d.press("r")
        await d.settle()
        assert get_audit(d, NETWORK) is not None
        assert get_audit(d, NETWORK) is not audit

    repository.open(scenario)


def test_unsaved_decision_defers_the_reload_and_quitting_does_not_pass(repository: LiveRepository) -> None:
    async def scenario(d: Driver) -> None:
        await d.press("l", "space")
        assert (bool(d.app.files.unwritten), d.app.files.exit_code) == (True, 0)

        # A comment changes nothing that the review shows, so it is no reason to ask.
        Path("billing/comment.tf").write_text("# A comment\n")
        await follow_disk(d)
        assert d.app.files.freshness is Freshness.CURRENT

        repository.require("billing", ">= 2.0")
        await follow_disk(d)
        assert d.shows(ChoiceScreen)
        await d.press("escape", "q", "y")
        await d.settle()

    assert repository.open(scenario) == 3


def test_edit_just_before_quitting_decides_the_exit_code(repository: LiveRepository) -> None:
    async def scenario(d: Driver) -> None:
        repository.require("billing", ">= 2.0")
        await d.press("q")
        await d.settle()

    assert repository.open(scenario) == 1


@pytest.mark.parametrize(("requests", "code"), [(1, 0), (2, 3)])
def test_quitting_passes_only_if_it_waits_for_the_last_poll(
    repository: LiveRepository, requests: int, code: int
) -> None:
    async def scenario(d: Driver) -> None:
        # As during a slow write, the last poll cannot start yet.
        async with d.app.loader.pause_polling():
            for _ in range(requests):
                await d.press("q")
            assert (d.app.return_value is None) is (requests == 1)
        await d.until(lambda: d.app.return_value is not None)

    assert repository.open(scenario) == code


def test_pin_that_comes_with_a_new_key_is_shown(repository: LiveRepository) -> None:
    repository.pin("old")
    repository.project.commit()
    repository.lock("network", "new, other key")
    repository.pin("old", "new, other key")

    async def scenario(d: Driver) -> None:
        assert (d.app.files.current, d.view.row.attention) == (Path(POLICY), Attention.WARNING)
        assert repository.fingerprint("new, other key") in d.detail
        assert (d.app.files.exit_code, d.view.overview.summary.tally) == (0, "")

        # Against a base, the pin does not apply yet, and the TUI does not ask for it again.
        await d.press("b")
        await d.reach(BasePickerScreen)
        d.hit(*"main", "enter")
        await d.until(lambda: d.app.session.base == "main")
        await d.settle()
        await d.press("n", "n", "K")
        concerns = d.view.overview.roots[NETWORK].entries[0].summary.concerns
        assert {concern.awaits_merge for concern in concerns} == {True}
        assert d.app.files.exit_code == 1
        await d.select(d.app.files.sessions[NETWORK].review.providers[0].address, NETWORK)
        await d.press("3", "t")
        assert len(d.app.screen_stack) == 2
        assert "press t" not in d.prose.lower()

    repository.open(scenario)


def test_commits_of_the_branch_are_offered_when_nothing_is_uncommitted(repository: LiveRepository) -> None:
    repository.git("checkout", "-b", "feature")
    repository.lock("network", "newest")

    async def scenario(d: Driver) -> None:
        assert d.view.unreviewed_branch is None
        repository.project.commit()
        await follow_disk(d)
        assert (d.view.overview.changed, d.view.unreviewed_branch.commits) == (0, 1)
        await d.press("B")
        await d.settle()
        assert (d.app.session.base, d.view.overview.changed, d.view.unreviewed_branch) == ("main", 1, None)

    repository.open(scenario)


def test_undo_reverts_every_file_of_a_fix(repository: LiveRepository) -> None:
    repository.delete(str(BILLING))
    repository.project.commit()
    repository.require("billing", "1.0.0")
    repository.lock("network", "old", PLANTED_H1)
    planted = repository.project.read_lock("network")

    async def confirm(d: Driver, key: str) -> None:
        await d.press(key)
        await d.reach(FileDiffScreen)
        await d.press("y")
        await d.settle()

    async def scenario(d: Driver) -> None:
        assert d.codes == {ProblemCode.UNEXPLAINED, ProblemCode.LOCK_FILE_MISSING}
        await confirm(d, "f")
        assert (d.codes, BILLING.exists()) == (set(), True)
        await confirm(d, "z")
        assert (NETWORK.read_text(), BILLING.exists()) == (planted, False)
        assert (d.app.files.exit_code, d.app.files.history) == (1, ())

    repository.open(scenario)


def test_changed_release_is_audited_before_any_other(repository: LiveRepository, monkeypatch) -> None:
    repository.lock("network", "newest")
    paths, respond = [], WorldTransport.handle_async_request

    async def record(transport, request):
        paths.append(request.url.path)
        return await respond(transport, request)

    async def scenario(d: Driver) -> None:
        await d.settle()

    monkeypatch.setattr(WorldTransport, "handle_async_request", record)
    repository.open(scenario, base="HEAD", jobs=1)  # With more jobs, one other release keeps the link full.

    changed = [index for index, path in enumerate(paths) if "2.0.0" in path]
    unchanged_packages = [index for index, path in enumerate(paths) if "1.0.0" in path and path.endswith(".zip")]
    assert max(changed) < min(unchanged_packages)


def test_problem_of_the_change_comes_before_an_older_error(repository: LiveRepository) -> None:
    repository.require("billing", ">= 2.0")
    repository.project.commit()
    repository.project.write({"network/main.tf": BACKEND})

    async def scenario(d: Driver) -> None:
        assert d.app.files.current == NETWORK
        assert d.view.concerns[0].code is ProblemCode.PROVIDER_NOT_REQUIRED
        assert d.view.section is Section.CHANGE
        await d.press("n")
        assert d.view.concerns[0].code is ProblemCode.VERSION_NOT_ALLOWED
        assert d.view.section is Section.OTHER

    repository.open(scenario, base="HEAD")


def test_reused_audit_is_still_compared_with_the_signer_at_the_base(repository: LiveRepository) -> None:
    repository.lock("billing", "new, other key")
    repository.delete(str(NETWORK))

    async def scenario(d: Driver) -> None:
        repository.lock("network", "new, other key")
        await follow_disk(d)
        (provider,) = d.app.files.sessions[NETWORK].review.providers
        assert ProblemCode.CHANGE_NEW_SIGNER in {problem.code for problem in provider.problems}

    repository.open(scenario, base="HEAD")


async def pin_selected_key(d: Driver) -> None:
    await d.press("K", "t", "y")
    await d.reach(FileDiffScreen)
    await d.press("y")
    await d.settle()
    await d.press("escape")


def test_pin_that_head_lacks_needs_its_own_commit(repository: LiveRepository) -> None:
    repository.pin("old")
    repository.project.commit()
    repository.lock("billing", "new, other key")

    async def scenario(d: Driver) -> None:
        await pin_selected_key(d)
        assert (d.state.root, d.view.overview.verdict.is_ready) == (BILLING, False)
        await d.until_shown("The new rules must merge first")
        assert (d.app.files.exit_code, await repository.list_rejected("HEAD")) == (0, {str(BILLING)})
        await d.pilot.resize_terminal(40, 24)
        await d.until(lambda: "All solved" in d.lines[0])

        repository.git("commit", "--message", "Pin", POLICY)
        await follow_disk(d)
        assert (d.codes, await repository.list_rejected("HEAD")) == (set(), set())

    repository.open(scenario)


def test_new_lock_file_is_marked_if_the_policy_of_head_rejects_it(repository: LiveRepository) -> None:
    repository.pin("old")
    repository.project.commit()
    repository.add_root("storage")
    repository.lock("storage", "new, other key")
    repository.delete(POLICY)

    roots = repository.audit().overview.roots
    marked = {str(path) for path, root in roots.items() if root.is_root and root.attention.is_problem}
    assert marked == asyncio.run(repository.list_rejected("HEAD")) == {f"storage/{LOCK_FILE}"}


def test_unchanged_entry_is_marked_once_audited_if_only_the_policy_of_head_rejects_it(
    repository: LiveRepository,
) -> None:
    repository.pin("new, other key")
    repository.project.commit()
    repository.pin("old", "new, other key")

    view = repository.audit()
    marked = {str(path) for path in (BILLING, NETWORK) if view.overview.roots[path].attention is Attention.WARNING}
    assert marked == asyncio.run(repository.list_rejected("HEAD")) == {str(BILLING), str(NETWORK)}

    pending = build_view(restart_audit(view.files)).overview.roots[BILLING]
    assert pending.attention is Attention.PENDING


def test_reload_selects_a_new_problem_or_change_unless_a_decision_is_under_way(repository: LiveRepository) -> None:
    repository.add_root("storage")
    repository.project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("G")
        repository.lock("storage", "newest")
        await follow_disk(d)
        assert d.state.root == Path("storage", LOCK_FILE)

        repository.lock("network", "old", PLANTED_H1)
        await follow_disk(d)
        assert (d.state.root, d.row.hash.text) == (NETWORK, PLANTED_H1)

        # A problem that the user has moved away from is not new any more.
        await d.press("G")
        selected = d.state.row
        repository.require("storage", ">= 1.0")
        await follow_disk(d)
        assert d.state.row == selected

        await d.press("n")
        assert (d.state.root, d.state.is_hash_focused) == (NETWORK, True)
        repository.lock("billing", "old", PLANTED_ZH)
        await follow_disk(d)
        assert (d.state.root, d.row.hash.text) == (NETWORK, PLANTED_H1)

    repository.open(scenario)


def test_revert_is_refused_if_head_changes_under_its_preview(repository: LiveRepository) -> None:
    async def scenario(d: Driver) -> None:
        await pin_selected_key(d)
        await d.press("z")
        await d.reach(FileDiffScreen)
        repository.project.commit()
        await d.press("y")
        await d.until_shown("Nothing was reverted")
        assert Path(POLICY).exists()

    repository.open(scenario)


def test_results_stay_while_a_preview_is_open(repository: LiveRepository) -> None:
    repository.lock("billing", "old", PLANTED_H1)

    async def scenario(d: Driver) -> None:
        await d.press("f")
        await d.reach(FileDiffScreen)
        shown = d.app.files.sessions
        repository.lock("network", "old", PLANTED_ZH)
        await follow_disk(d)
        await follow_disk(d)
        assert (d.app.files.sessions is shown, d.app.files.freshness) == (True, Freshness.OUT_OF_DATE)

        await d.press("escape")
        await follow_disk(d)
        assert d.view.overview.roots[NETWORK].attention is Attention.FAILED

    repository.open(scenario)


def test_reload_audits_again_if_the_policy_changes_the_sources(repository: LiveRepository) -> None:
    repository.project.write({"mirror/README": ""})
    repository.lock("billing", "newest")

    async def scenario(d: Driver) -> None:
        assert len(get_audit(d, NETWORK).source_answers) == 1
        sources = f'sources {{\n  providers = ["{ADDRESS}"]\n  mirrors = ["./mirror"]\n  with_origin = true\n}}\n'
        repository.project.write({POLICY: sources})
        await follow_disk(d)
        assert len(get_audit(d, NETWORK).source_answers) == 2
        (old_version,) = d.app.files.sessions[BILLING].review.context.sides[0].audits
        assert len(old_version.source_answers) == 2

    repository.open(scenario)


def test_removed_working_directory_is_reported_until_it_returns(repository: LiveRepository) -> None:
    async def scenario(d: Driver) -> None:
        repository.git("stash", "--include-untracked")
        await follow_disk(d)
        await d.press("f", "M", "s", "e", "b", "E", "z", "K", "escape")
        assert d.shows(ReviewScreen)
        assert (d.app.session.placeholder.is_directory_removed, d.app.files.exit_code) == (True, 2)

        repository.git("stash", "pop")
        await follow_disk(d)
        assert (d.app.session.placeholder, d.app.files.exit_code) == (None, 0)

    repository.add_root("storage")
    repository.open(scenario, directory="storage")


def test_change_is_shown_without_a_verdict_if_head_lacks_the_named_policy(repository: LiveRepository) -> None:
    repository.project.write({"company.hcl": ""})
    repository.lock("billing", "new, other key")

    async def scenario(d: Driver) -> None:
        await d.until_shown("No verdict")
        assert not d.view.overview.verdict.is_ready
        assert "1.0.0 → 1.1.0" in d.text
        assert d.codes == {"change-new-signer"}

    repository.open(scenario, policy="company.hcl", size=(80, 24))
