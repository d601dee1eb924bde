"""Choose a version, deny, unpin and restore in the TUI. `check` judges what was written."""

import shutil
import subprocess
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.support.repositories.fix_project import ADDRESS, Project, render_rule, require_widget
from end_to_end.support.repositories.pinned_roots import CALL, SHARED
from end_to_end.support.tui.live_review import POLICY, LiveRepository, follow_disk
from fakes.driver import Driver
from fakes.git_commands import git
from tiers import report_missing_tool

from lockwarden.core.commands.repair_plans.versions.version_choices import Obstacle
from lockwarden.core.values import ProblemCode, ProviderAddress
from lockwarden.demo.world import Response
from lockwarden.tui.review.fix_preview import FixScreen
from lockwarden.tui.review.key_change import KeyChangeScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.reason import ReasonScreen
from lockwarden.tui.screens.version_picker import VersionPickerScreen
from lockwarden.tui.state.review_state import Tab

BILLING = Path("billing", LOCK_FILE)
NETWORK = Path("network", LOCK_FILE)
WIDGET = ProviderAddress.parse(ADDRESS)


@pytest.fixture
def repository(project: Project) -> LiveRepository:
    return LiveRepository.create(project, "old", "new, other key", "newest")


async def open_preview(d: Driver, *keys: str) -> None:
    await d.press(*keys)
    await d.reach(FileDiffScreen)
    await d.handled()


async def confirm(d: Driver) -> None:
    await d.press("y")
    await d.settle()


async def enter_reason(d: Driver, reason: str) -> None:
    await d.press("X", "enter")
    assert d.shows(ReasonScreen)
    await d.fill(reason)
    await open_preview(d, "enter")


async def list_choices(d: Driver) -> dict[str, tuple[set[Obstacle], int, bool]]:
    choices = await d.app.setup.fixes.list_versions((str(BILLING), str(NETWORK)), WIDGET, d.app.session.sources)
    return {str(item.version): (set(item.obstacles), len(item.newest_allowed_in), item.is_latest) for item in choices}


@pytest.mark.parametrize(("is_accepted", "row"), [(False, "▲ 1.1.0 another signer"), (True, "1.1.0")])
def test_version_is_chosen_for_every_root_of_the_release(repository: LiveRepository, is_accepted, row) -> None:
    project = repository.project
    repository.add_root("storage")
    project.commit()
    repository.lock("storage", "new, other key")
    # Only a committed entry vouches for its signer.
    if is_accepted:
        project.commit()
    before = {root: project.read_lock(root) for root in ("billing", "network", "storage")}

    async def scenario(d: Driver) -> None:
        await d.select(WIDGET, BILLING)
        await d.press("u")
        await d.reach(VersionPickerScreen)
        await d.until(lambda: f"2.0.0 newest allowed; latest; major {row} 1.0.0 locked now" in d.prose)
        await open_preview(d, "enter")
        await confirm(d)
        assert project.read_lock("billing") == project.read_lock("network") == project.render("newest")
        assert project.read_lock("storage") == before["storage"]

        await open_preview(d, "z")
        await confirm(d)
        assert {root: project.read_lock(root) for root in before} == before

    repository.open(scenario)


@pytest.mark.parametrize(("keys", "network"), [((), "old"), (("a",), "newest")])
def test_filter_limits_the_upgrade_unless_all_roots_are_chosen(repository: LiveRepository, keys, network) -> None:
    project = repository.project

    async def scenario(d: Driver) -> None:
        await d.apply_filter("billing")
        await d.press("u")
        await d.reach(VersionPickerScreen)
        await d.until_shown("for billing", "All 2 roots")
        for key in keys:
            await d.press(key)
            await d.until_shown("for 2 roots")
        await open_preview(d, "enter")
        await confirm(d)
        assert project.read_lock("billing") == project.render("newest")
        assert project.read_lock("network") == project.render(network)

    repository.open(scenario)


def test_key_tab_names_the_branch_that_has_the_pin(repository: LiveRepository) -> None:
    project = repository.project
    repository.pin("old")
    project.commit()
    repository.git("branch", "bot")
    repository.pin("old", "new, other key")
    project.commit()
    repository.git("switch", "bot")
    repository.lock("billing", "new, other key")
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.select(WIDGET, BILLING)
        await d.press("3")
        await d.until_shown("which main already pins", "pinned on main", "main already pins this key")
        assert "different key" not in d.prose
        assert "t Pin key" not in d.prose
        assert "key-changed" in d.codes

    repository.open(scenario, base="main", size=(140, 50))


def test_root_that_shares_the_constraint_moves_too_from_another_release(project: Project) -> None:
    repository = LiveRepository.create(project, "old", "new", "newest")
    repository.add_root("storage")
    for root in ("network", "storage"):
        repository.lock(root, "new")
    project.write({SHARED: require_widget("~> 1.0"), "billing/call.tf": CALL, "network/call.tf": CALL})
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.select(WIDGET, BILLING)
        await d.press("u")
        await d.reach(VersionPickerScreen)
        await open_preview(d, "home", "enter")
        await confirm(d)
        upgraded = project.render("newest", constraints="~> 2.0")
        assert project.read_lock("billing") == project.read_lock("network") == upgraded
        assert project.read_lock("storage") == project.render("new")

    repository.open(scenario)


def test_pinned_version_is_moved_and_reverted_with_its_constraint(repository: LiveRepository) -> None:
    project = repository.project
    repository.require("billing", "1.0.0")
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.select(WIDGET, BILLING)
        await d.press("u")
        await d.reach(VersionPickerScreen)
        await open_preview(d, "home", "down", "enter")
        await d.until_shown("billing/main.tf")
        await confirm(d)
        assert project.read_lock("billing") == project.render("newest", constraints="2.0.0")
        edited = (project.directory / "billing/main.tf").read_text()
        assert '"2.0.0"' in edited

        project.write({"billing/main.tf": edited + "# Edited since\n"})
        await follow_disk(d)
        await open_preview(d, "z")
        await d.press("y")
        await d.until_shown("Nothing was reverted", "since the upgrade")
        assert '"2.0.0"' in project.read_lock("billing")
        await d.press("escape")
        project.write({"billing/main.tf": edited})
        await follow_disk(d)

        await open_preview(d, "z")
        await confirm(d)
        assert not git(project.directory, "status", "--porcelain")

    repository.open(scenario)


def test_version_list_marks_what_fix_would_refuse(repository: LiveRepository) -> None:
    project = repository.project
    dates = {
        "2.0.0": datetime.now(UTC),
        "1.1.0": datetime(2024, 2, 1, tzinfo=UTC),
        "1.0.0": datetime(2024, 1, 1, tzinfo=UTC),
    }
    included = [
        {"type": "provider-versions", "attributes": {"version": version, "published-at": f"{date:%Y-%m-%dT%H:%M:%SZ}"}}
        for version, date in dates.items()
    ]
    site = {"/v2/providers/acme/widget": Response.from_json({"data": {"attributes": {}}, "included": included})}
    repository.world = repository.world.with_responses("registry.terraform.io", site)
    denied_version = 'deny {\n  providers = ["acme/widget"]\n  versions = "2.0.0"\n  reason = "broken"\n}\n'
    denied_key = f'deny {{\n  signing_key = "{repository.fingerprint("new, other key")}"\n  reason = "leaked"\n}}\n'

    async def scenario(d: Driver) -> None:
        repository.require("billing", "< 2.0")
        assert await list_choices(d) == {
            "2.0.0": ({Obstacle.NEEDS_EDIT}, 1, True),
            "1.1.0": ({Obstacle.NEW_SIGNER}, 1, False),
            "1.0.0": (set(), 0, False),
        }
        repository.require("billing", "")
        project.write({POLICY: denied_version + denied_key})
        assert await list_choices(d) == {
            "2.0.0": ({Obstacle.DENIED}, 0, True),
            "1.1.0": ({Obstacle.KEY_DENIED, Obstacle.NEW_SIGNER}, 0, False),
            "1.0.0": (set(), 2, False),
        }

        project.write({POLICY: render_rule("require", "min_age_days = 7")})
        assert await list_choices(d) == {
            "2.0.0": ({Obstacle.TOO_NEW}, 0, True),
            "1.1.0": ({Obstacle.NEW_SIGNER}, 2, False),
            "1.0.0": (set(), 0, False),
        }

        project.write({POLICY: denied_version})
        await follow_disk(d)
        await d.select(WIDGET, BILLING)
        await d.press("u")
        await d.reach(VersionPickerScreen)
        await d.press("home", "y")
        await d.until_shown("Cannot fix", "broken")
        assert project.read_lock("billing") == project.render("old")

    repository.open(scenario)


def test_denied_version_names_its_roots_and_fix_moves_them(repository: LiveRepository) -> None:
    repository.add_root("storage")
    repository.lock("storage", "newest")
    repository.project.commit()

    async def scenario(d: Driver) -> None:
        await d.select(WIDGET, BILLING)
        await enter_reason(d, 'crashes on "apply"')
        assert "acme/widget 1.0.0 will fail in 2 roots: billing, network" in d.prose
        await confirm(d)
        assert await repository.list_rejected("") == {str(BILLING), str(NETWORK)}
        assert d.view.concerns[0].code is ProblemCode.VERSION_DENIED
        assert "Press f" in d.detail

        await d.press("X")
        assert "already denied" in d.prose
        await open_preview(d, "f")
        await confirm(d)
        assert await repository.list_rejected("") == set()

    repository.open(scenario)


def test_denied_key_fails_its_releases_and_is_not_offered_for_pinning(repository: LiveRepository) -> None:
    repository.pin("old")
    repository.project.commit()
    repository.lock("billing", "new, other key")

    async def scenario(d: Driver) -> None:
        await d.press("K")
        await enter_reason(d, "leaked")
        assert "acme/widget 1.1.0 will fail in 1 root: billing" in d.prose
        await confirm(d)
        assert repository.fingerprint("new, other key") in Path(POLICY).read_text()
        assert ProblemCode.KEY_DENIED in d.codes
        await d.press("escape")
        assert "to pin it" not in d.detail
        await d.press("K", "t")
        assert "is denied" in d.message

    repository.open(scenario, size=(140, 40))


def test_unpinning_warns_about_a_needed_key_and_about_the_last_pin(repository: LiveRepository) -> None:
    repository.pin("old", "new, other key")
    repository.project.commit()
    pinned = Path(repository.project.directory, POLICY).read_text()

    async def scenario(d: Driver) -> None:
        await open_preview(d, "K", "T")
        assert "will fail in 2 roots: billing, network" in d.prose
        assert "last pin" not in d.prose
        await d.press("escape")

        # No locked release has the second key, so only the policy names it.
        await open_preview(d, "j", "T")
        assert "▲" not in d.prose
        await confirm(d)
        assert repository.fingerprint("new, other key") not in Path(POLICY).read_text()

        await open_preview(d, "T")
        assert f"last pin of {ADDRESS}" in d.prose
        await confirm(d)
        assert (Path(POLICY).read_text(), await repository.list_rejected("")) == ("", set())

        for _ in range(2):
            await open_preview(d, "escape", "z")
            await confirm(d)
        assert Path(POLICY).read_text() == pinned

    repository.open(scenario)


@pytest.mark.parametrize(("base", "directory"), [("", "."), ("", "billing"), ("main", ".")])
def test_deleted_lock_file_is_restored_from_the_base(repository: LiveRepository, base: str, directory: str) -> None:
    committed = repository.project.read_lock("billing")

    async def scenario(d: Driver) -> None:
        repository.delete(str(BILLING))
        await follow_disk(d)
        assert "U Restore" in d.lines[-1]
        await open_preview(d, "U")
        await confirm(d)
        assert (repository.project.read_lock("billing"), d.codes) == (committed, set())

    repository.open(scenario, base=base, directory=directory)


def test_lock_file_of_a_deleted_root_is_not_restored(repository: LiveRepository) -> None:
    shutil.rmtree(repository.project.directory / "billing")

    async def scenario(d: Driver) -> None:
        assert d.state.root == BILLING
        await d.press("U")
        await d.until_shown("Nothing was written", "git restore")
        assert not BILLING.parent.exists()

    repository.open(scenario)


def test_broken_release_names_the_key_that_leaves_it(repository: LiveRepository) -> None:
    releases = repository.project.releases
    releases["old"] = replace(releases["old"], signature=releases["newest"].signature)
    repository.world = repository.project.publish("old", "newest")

    async def scenario(d: Driver) -> None:
        assert d.provider.audit.alternatives
        await d.press("i")
        assert "press u" in d.prose.lower()

    repository.open(scenario)


def test_version_list_is_wrapped_again_in_a_narrower_terminal(repository: LiveRepository) -> None:
    async def scenario(d: Driver) -> None:
        await d.press("u")
        await d.reach(VersionPickerScreen)
        await d.pilot.resize_terminal(50, 24)
        newest = d.screen.query_one("#revisions").options[0]
        await d.until(lambda: "\n" in newest.prompt.plain)
        first, second = newest.prompt.plain.splitlines()
        assert first.index("newest") == second.index("latest")

    repository.open(scenario)


def test_upgrade_preview_shows_the_evidence_and_keeps_the_raw_diff(repository: LiveRepository) -> None:
    new_h1 = repository.project.releases["newest"].packages[LINUX].h1

    async def scenario(d: Driver) -> None:
        await d.press("u")
        await d.reach(VersionPickerScreen)
        await open_preview(d, "y")
        assert "acme/widget 1.0.0 → 2.0.0 major" in d.prose
        assert f"{repository.fingerprint('newest')[-16:]}, not pinned, same as 1.0.0" in d.prose
        assert "✓ 6 of 6 confirmed" in d.prose
        assert new_h1 not in d.text
        await d.press("d")
        assert new_h1 in d.text
        await confirm(d)
        d.review_screen.hide_message()
        await d.until(lambda: "Undo" in d.lines[-1])

    repository.open(scenario)


def test_next_problem_opens_the_key_tab_and_details_explain_the_code(repository: LiveRepository) -> None:
    repository.pin("old")
    repository.project.commit()
    repository.lock("billing", "new, other key")

    async def scenario(d: Driver) -> None:
        await d.press("n")
        assert d.state.tab is Tab.KEY
        assert "unknown owner" not in d.text
        await d.press("i")
        await d.until_shown("key-changed: ")

    repository.open(scenario)


def test_ban_reaches_a_nested_policy(repository: LiveRepository) -> None:
    repository.project.write({POLICY: "# Top\n", f"network/{POLICY}": "# Nested\n"})
    repository.lock("network", "new, other key")
    repository.project.commit()

    async def scenario(d: Driver) -> None:
        await d.select(WIDGET, BILLING)
        await d.press("K")
        await enter_reason(d, "leaked")
        await confirm(d)

    repository.open(scenario)
    for name in (POLICY, f"network/{POLICY}"):
        assert repository.fingerprint("old") in (repository.project.directory / name).read_text()


@pytest.mark.parametrize("client", [None, "terraform"])
def test_leaked_key_is_replaced_without_leaving(repository: LiveRepository, client: str | None) -> None:
    if client and not shutil.which(client):
        report_missing_tool(client)
    project = repository.project
    repository.pin("old")
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("K")
        await enter_reason(d, "leaked")
        await confirm(d)
        await d.press("f")
        await d.reach(KeyChangeScreen)
        await d.until_shown("Old key (signed 1.0.0)", "New key (signed 1.1.0)")
        await d.press("escape", "f")
        await d.reach(KeyChangeScreen)
        assert repository.fingerprint("new, other key") not in (project.directory / POLICY).read_text()
        await open_preview(d, "t")
        await d.press("y")
        await d.reach(FixScreen)
        await d.until_shown("pinned, a new key since 1.0.0")
        assert "had a problem" not in d.prose
        await confirm(d)
        assert "All solved" in d.lines[0]

    repository.open(scenario)
    assert project.read_lock("billing") == project.read_lock("network") == project.render("new, other key")
    if client:
        command = [client, "init", "-lockfile=readonly"]
        subprocess.run(command, cwd=project.directory / "billing", env=project.lockwarden.environment, check=True)


def test_unavailable_old_signature_is_not_shown_as_a_new_key(project: Project) -> None:
    repository = LiveRepository.create(project, "old", "new")
    old = project.releases["old"]
    outage = Response(status=503, headers=(("Retry-After", "0"),))
    repository.world = repository.world.with_responses(old.host, {old.signature_path: outage})
    repository.require("billing", "1.1.0")

    async def scenario(d: Driver) -> None:
        await d.press("f")
        await d.reach(KeyChangeScreen)
        await d.until_shown("Signing keys not compared", "503")
        assert "rotated" not in d.prose
        await open_preview(d, "t")

    repository.open(scenario)
    assert project.read_lock("billing") == project.render("old")


def test_denied_version_can_be_left_without_a_new_key(project: Project) -> None:
    repository = LiveRepository.create(project, "old", "new", "newest, other key")
    repository.pin("old")
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("K")
        await d.until_shown("Unpin")
        assert "Pin key" not in d.lines[-1]
        await d.press("escape", "X")
        await d.fill("broken")
        await open_preview(d, "enter")
        await confirm(d)
        await d.until_shown("denies acme/widget 1.0.0")
        await d.press("f")
        await d.reach(KeyChangeScreen)
        await open_preview(d, "u")
        await confirm(d)
        await open_preview(d, "z")
        await d.until_shown("1.1.0 → 1.0.0", "Signer")

    repository.open(scenario)
    assert project.read_lock("billing") == project.read_lock("network") == project.render("new")


def test_other_roots_of_the_commit_are_opened_on_request(repository: LiveRepository) -> None:
    repository.add_root("storage")
    repository.project.commit()
    repository.lock("network", "newest")
    repository.require("billing", "2.0.0")

    async def scenario(d: Driver) -> None:
        await d.until_shown("Not reviewed", "../billing")
        await d.press("W")
        await d.until_shown("Cannot commit")
        assert {path.parent.name for path in d.app.files.sessions} == {"network", "billing"}
        await open_preview(d, "f")
        await confirm(d)
        await d.until_shown("Ready to commit")

    repository.open(scenario, directory="network")


@pytest.mark.parametrize("width", [120, 140])
def test_long_row_does_not_narrow_the_evidence(repository: LiveRepository, width: int) -> None:
    repository.add_root("a_root_with_a_name_that_is_long_enough_to_fill_half_of_a_wide_terminal")

    async def scenario(d: Driver) -> None:
        await d.settle()
        key_id = repository.fingerprint("old")[-16:]
        assert any("zh:" in line and "windows_amd64" in line and key_id in line for line in d.lines)

    repository.open(scenario, size=(width, 40))
