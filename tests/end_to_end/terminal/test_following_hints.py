"""Follow the hint of every kind of remedy to its result. The first key always comes from the screen."""

import inspect
import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS
from end_to_end.support.modules.remote_modules import REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_H1,
    Project,
    drop_zh,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.keyless import KeylessTeam
from end_to_end.support.tui.hint_following import approve, confirm, deny_version, follow, open_repository, read_approved
from end_to_end.support.tui.live_review import POLICY, LiveRepository
from fakes.conflicts import conflict_app
from fakes.driver import Driver, drive
from fakes.modules import configuration, get_module_lock_path, modules_app, open_modules_screen
from msgspec.structs import replace

from lockwarden.core.review.gate.hints import InspectRelease
from lockwarden.core.values import Hash
from lockwarden.core.values.approval_remedies import ApproveVersion, LockApprovedVersions, RenewApproval
from lockwarden.core.values.hints import Command, Remedy
from lockwarden.core.values.remedies import (
    AddKeyFile,
    DenyVersion,
    DropLeftovers,
    FillMirror,
    InvestigateMirror,
    KeepUnservedBuild,
    LeaveRelease,
    LockAgain,
    LockVersion,
    PinKey,
    RemoveHash,
    RestoreEntry,
    ReviewMismatch,
    SelectVersion,
    UnblockHost,
    UpdateBranch,
)
from lockwarden.tui.render import hint_templates
from lockwarden.tui.render.hints import list_hint_keys, list_keys
from lockwarden.tui.review import steps
from lockwarden.tui.review.fix_preview import FixScreen
from lockwarden.tui.review.key_change import KeyChangeScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.pin import PinScreen
from lockwarden.tui.screens.version_picker import VersionPickerScreen
from lockwarden.tui.state.review_state import Tab

Walk = Callable[[Project], None]
WALKS: dict[Walk, tuple[type[Remedy] | str, ...]] = {}
"""Each with the remedies and the placeholders of the keys that it follows."""
OUTSIDE_THE_TUI = (
    DropLeftovers(),
    FillMirror(),
    KeepUnservedBuild(),
    LockAgain(LOCK_FILE),
    LockApprovedVersions(),
    RemoveHash(),
    RestoreEntry("main"),
    UnblockHost("github.com"),
    UpdateBranch("main"),
    Command("check"),
)


def covers(*kinds: type[Remedy] | str) -> Callable[[Walk], Walk]:
    def register(walk: Walk) -> Walk:
        WALKS[walk] = kinds
        return walk

    return register


@covers(PinKey, "pin", "close key tab")
def rotated_key(project: Project) -> None:
    repository = open_repository(project, "old", "new, other key", pinned="old")
    repository.lock("network", "new, other key")
    old, new = map(repository.fingerprint, ("old", "new, other key"))

    async def scenario(d: Driver) -> None:
        await d.press("n", "y")
        assert d.app.clipboard == new
        # With the cursor on the old key, the hint must not lead to a pin.
        await d.press("K", "j")
        await follow(d, "go back")
        await follow(d, "pin it")
        assert all(f"{key[:4]} {key[4:8]}" in d.prose for key in (old, new))
        await d.press("y")
        await confirm(d)
        assert d.app.files.exit_code == 0
        assert "to pin it" not in d.prose

    repository.open(scenario, size=(80, 24))
    assert re.findall(r'signing_key "(\w+)"', (project.directory / POLICY).read_text()) == [old, new]


@covers(AddKeyFile, "pin")
def key_that_the_registry_lacks(project: Project) -> None:
    downloads = project.directory.parent / "publisher"
    downloads.mkdir()
    team = KeylessTeam.start(project, downloads)
    team.write_pin(team.key)
    team.merge()

    async def scenario(d: Driver) -> None:
        assert "pinned-key-missing" in d.codes
        await follow(d, "add its file")
        await d.reach(PinScreen)
        await d.fill(str(team.key_path))
        await d.until_shown("signed by")
        await d.press("enter", "enter")
        await confirm(d)
        assert d.app.files.exit_code == 0
        assert "to add its file" not in d.prose

    LiveRepository(project, team.world).open(scenario, size=(80, 24))
    assert team.export_path.name in team.policy
    team.merge()
    team.run("check", "--no-base")


@covers("approve package")
def locked_hash_of_a_mirror(project: Project) -> None:
    repository = open_repository(project, "old", mirrored=["windows replaced"])
    rebuilt = project.releases["windows replaced"].packages[WINDOWS]
    repository.lock("network", "old", rebuilt.h1)
    before = project.read_lock("network")

    async def scenario(d: Driver) -> None:
        await d.select(d.provider.address, Path("network", LOCK_FILE))
        await follow(d, f"review and approve mirror.example.test's build for {WINDOWS}")
        await approve(d)

    repository.open(scenario, source=("direct", MIRROR_URL))
    assert read_approved(project) == {rebuilt.h1, rebuilt.zh}
    assert project.read_lock("network") == before


@covers(LockVersion, "versions")
def version_within_the_major(project: Project) -> None:
    repository = open_repository(project, "old", "new", "newest", policy=deny_version("1.0.0"))

    async def scenario(d: Driver) -> None:
        await follow(d, "lock")
        await d.reach(VersionPickerScreen)
        await d.press("enter")
        await confirm(d)

    repository.open(scenario)
    assert project.read_lock("network") == project.render("new")


@covers(LockVersion, "versions")
def version_behind_a_constraint(project: Project) -> None:
    repository = open_repository(project, "old", "new", "newest", policy=deny_version("1.0.0"))
    for root in ("network", "billing"):
        repository.require(root, "1.0.0")
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("i")  # The details name the same key.
        await follow(d, "lock 1.1.0")
        await d.reach(VersionPickerScreen)
        await d.press("enter")
        await confirm(d)

    repository.open(scenario)
    assert project.read_lock("network") == project.render("new", constraints="1.1.0")


@covers(DenyVersion, "deny version")
def replaced_release(project: Project) -> None:
    repository = open_repository(project, "all replaced", "new")

    async def scenario(d: Driver) -> None:
        # In the Key tab, the same key would deny the signing key.
        await d.press("K")
        await follow(d, "go back")
        await deny(d, "1.0.0")
        await follow(d, "lock 1.1.0")
        await d.reach(VersionPickerScreen)
        await d.press("enter")
        await pin_and_confirm(d)

    repository.open(scenario, size=(80, 24))
    assert '"= 1.0.0"' in (project.directory / POLICY).read_text()
    assert '"1.1.0"' in project.read_lock("network")


@covers(DenyVersion, "deny version")
def promoted_replacement(project: Project) -> None:
    repository = open_repository(project, "old", "new, linux replaced")
    repository.lock("billing", "new")
    project.commit()
    repository.lock("network", "new, linux replaced")

    async def scenario(d: Driver) -> None:
        await d.select(d.provider.address, Path("network", LOCK_FILE))
        await deny(d, "1.1.0")
        await follow(d, "move to a version")
        await confirm(d)

    repository.open(scenario)
    assert project.read_lock("network") == project.render("old")


async def pin_and_confirm(d: Driver) -> None:
    """A replaced release vouches for no signer, so leaving it needs a pin."""
    await d.reach(KeyChangeScreen)
    await follow(d, "pin it")
    await confirm(d)
    await confirm(d)


async def deny(d: Driver, version: str) -> None:
    await follow(d, f"deny {version}")
    await d.fill("replaced")
    await d.press("enter")
    await confirm(d)
    assert "to deny" not in d.detail


@covers(ReviewMismatch, "with origin", "approve package")
def mismatch_that_is_not_locked(project: Project) -> None:
    repository = open_repository(project, "old", mirrored=["linux replaced"], pinned="old")
    rebuilt = project.releases["linux replaced"].packages[LINUX]

    async def scenario(d: Driver) -> None:
        await follow(d, "check the origin")
        await d.settle()
        await follow(d, "review and approve")
        await approve(d)
        assert d.app.files.exit_code == 0

    repository.open(scenario, source=(MIRROR_URL,))
    assert read_approved(project) == {rebuilt.h1, rebuilt.zh}


@covers(InvestigateMirror)
def package_that_init_would_refuse(project: Project) -> None:
    repository = open_repository(project, "old", mirrored=["linux replaced"], pinned="old")

    async def scenario(d: Driver) -> None:
        await d.press("i")
        await follow(d, "see how the package differs")
        await d.until_shown("another executable")

    repository.open(scenario, source=(MIRROR_URL, "direct"))


@covers(PinKey, "pin")
def key_of_the_only_other_version(project: Project) -> None:
    repository = open_repository(project, "old", "new, other key", pinned="old", policy=deny_version("1.0.0"))
    for root in ("network", "billing"):
        repository.require(root, "1.0.0")
    project.commit()

    async def scenario(d: Driver) -> None:
        await follow(d, f"pin {repository.fingerprint('new, other key')}")
        await d.reach(KeyChangeScreen)
        await follow(d, "pin it")
        await confirm(d)
        await confirm(d)

    repository.open(scenario)
    assert project.read_lock("network") == project.render("new, other key", constraints="1.1.0")


@covers(InspectRelease, SelectVersion, "fix", "pin")
def key_that_the_preview_refuses(project: Project) -> None:
    repository = open_repository(project, "old", "new", "newest, other key", pinned="old")
    repository.require("network", "2.0.0")
    repository.require("billing", "1.1.0")

    async def scenario(d: Driver) -> None:
        await follow(d)
        await d.reach(FixScreen)
        await follow(d, "pin")
        await d.reach(KeyChangeScreen)
        assert project.read_lock("billing") == project.render("old")
        await follow(d, "pin it")
        await confirm(d)
        await confirm(d)

    repository.open(scenario)
    assert project.read_lock("network") == project.render("newest, other key", constraints="2.0.0")


@covers(LockVersion, "versions")
def version_that_a_refusal_suggests(project: Project) -> None:
    repository = open_repository(project, "old", "new", "newest, other key", pinned="old", policy=deny_version("1.0.0"))
    repository.lock("billing", "new", PLANTED_H1)
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("f")
        await d.reach(FixScreen)
        await follow(d, "lock 1.1.0")
        await d.reach(VersionPickerScreen)
        await d.press("enter")
        await confirm(d)

    repository.open(scenario, size=(120, 60))
    assert project.read_lock("network") == project.render("new")
    assert project.read_lock("billing") == project.render("new", PLANTED_H1)


async def follow_and_confirm(d: Driver) -> None:
    await follow(d)
    await confirm(d)


@covers(LockVersion, "versions")
def every_package_rebuilt(project: Project) -> None:
    async def scenario(d: Driver) -> None:
        assert not any(group.is_fixable for group in d.view.overview.groups)
        await follow(d, "lock 1.1.0")
        await d.reach(VersionPickerScreen)
        await d.press("enter")
        await pin_and_confirm(d)

    open_repository(project, "all replaced", "new").open(scenario)
    assert 'version = "1.1.0"' in project.read_lock("network")


@covers("fix")
def committed_edit_of_the_version(project: Project) -> None:
    repository = open_repository(project, "old", "new", "newest")
    for root in ("network", "billing"):
        project.write({f"{root}/{LOCK_FILE}": project.render("old").replace("1.0.0", "2.0.0")})
    repository.git("commit", "--all", "--amend", "--no-edit")  # As in a shallow clone, Git lacks the old version.
    repository.open(follow_and_confirm)
    assert project.read_lock("network") == project.render("newest")


@covers(LeaveRelease, "fix")
def denied_version(project: Project) -> None:
    open_repository(project, "old", "new", policy=deny_version("1.0.0")).open(follow_and_confirm)
    assert project.read_lock("network") == project.render("new")


@covers("fix", "restore")
def damaged_lock_files(project: Project) -> None:
    repository = open_repository(project, "old")
    restored = {project.render("old"), project.render("old", platforms=[LINUX, DARWIN, WINDOWS])}
    for text in (
        project.render("old", PLANTED_H1),
        project.render("old", platforms=[LINUX]),
        project.render("old", platforms=[]),
        project.render("old", platforms=[LINUX, WINDOWS]),
    ):
        project.write({f"network/{LOCK_FILE}": text})
        repository.open(follow_and_confirm)
        assert project.read_lock("network") in restored
    repository.delete(f"network/{LOCK_FILE}")
    repository.open(follow_and_confirm)
    assert project.read_lock("network") == project.render("old")


@covers("fix")
def required_platform(project: Project) -> None:
    policy = render_rule("require", f'platforms = ["{WINDOWS}"]', 'schemes = ["h1"]')
    open_repository(project, "old", policy=policy).open(follow_and_confirm)
    assert project.read_lock("network") == project.render("old", platforms=[LINUX, DARWIN, WINDOWS])


@covers("fix")
def requested_platform(project: Project) -> None:
    open_repository(project, "old").open(follow_and_confirm, platform=(WINDOWS, "auto"))
    assert project.read_lock("network") == project.render("old", platforms=[LINUX, DARWIN, WINDOWS])


@covers("decide", "write")
def bad_hash_in_a_session_without_fix(project: Project) -> None:
    repository = open_repository(project, "old")
    repository.lock("network", "old", PLANTED_H1)

    async def scenario(d: Driver) -> None:
        d.app.setup = replace(d.app.setup, fixes=None)
        await d.press("n")
        await follow(d, "drop")
        await follow_and_confirm(d)

    repository.open(scenario)
    assert project.read_lock("network") == project.render("old")


@covers("accept", "write")
def lost_zh_hashes(project: Project) -> None:
    repository = open_repository(project, "old", "new")

    async def scenario(d: Driver) -> None:
        await follow(d, "add")
        await follow_and_confirm(d)

    for release in ("old", "new"):
        project.write({f"network/{LOCK_FILE}": drop_zh(project.render(release))})
        repository.open(scenario)
        assert project.read_lock("network") == project.render(release)


@covers("sources", "rerun")
def unchecked_platform(project: Project) -> None:
    async def scenario(d: Driver) -> None:
        assert d.app.files.exit_code == 3
        await follow(d, "add")
        d.screen.query_one("#mode").focus()
        await d.press("home", "space", "r")
        await d.settle()
        assert d.app.files.exit_code == 0

        d.app.audits.start()
        d.hit("escape")
        await d.settle()
        await follow(d, "run the audit again")
        await d.settle()
        assert d.app.files.exit_code == 0

    open_repository(project, "old").open(scenario, platform=(LINUX,))


@covers("key tab")
def required_signature(project: Project) -> None:
    repository = open_repository(project, "old", policy=render_rule("require", 'signatures = ["sigstore"]'))

    async def scenario(d: Driver) -> None:
        await follow(d, "see the signatures")
        assert d.shows_tab(Tab.KEY)
        assert repository.fingerprint("old")[-16:] in d.detail

    repository.open(scenario)


@covers("base")
def rule_that_breaks_a_root(project: Project) -> None:
    repository = open_repository(project, "old", "new")
    project.write({POLICY: deny_version("1.0.0")})

    async def scenario(d: Driver) -> None:
        await follow(d, "choose")
        await d.settle()
        await d.press("home", "enter")
        await d.settle()
        assert "version-denied" in d.codes

    repository.open(scenario, base="HEAD")


@covers(ApproveVersion, RenewApproval, "record")
def own_build_of_the_next_version(project: Project) -> None:
    repository = open_repository(project, "old", "new", mirrored=["new, linux replaced"])
    repository.require("network", "1.1.0")
    repository.lock("billing", "old", PLANTED_H1)
    approvals = project.directory / ".lockwarden/approvals.hcl"

    async def approve_version(d: Driver) -> None:
        await d.press("f")
        await d.reach(FixScreen)
        await follow(d, "review and approve")
        await d.until_shown("Packages:")
        await approve(d, "A")

    async def renew(d: Driver) -> None:
        await d.select_hash(d.provider.address, Hash(build.h1))
        await follow(d, "renew")
        await approve(d)
        assert "approval-expiring" not in d.codes

    repository.open(approve_version, source=(MIRROR_URL, "direct"))
    build = project.releases["new, linux replaced"].packages[LINUX]
    assert build.h1 in project.read_lock("network")

    expiring = approvals.read_text().replace("\n}", f'\n  until = "{datetime.now(UTC).date() + timedelta(days=5)}"\n}}')
    for sources in ((MIRROR_URL, "direct"), ("direct",)):
        approvals.write_text(expiring)
        repository.open(renew, directory="network", source=sources)


@covers("fetch modules")
def unread_module(project: Project) -> None:
    site = build_module_site({"1.0.0": {"main.tf": require_widget(">= 1.1")}}, project.directory.parent / "module")
    repository = open_repository(project, "old", "new", sites=[site])
    project.write({"network/call.tf": render_call(REGISTRY_MODULE, "1.0.0")})

    async def scenario(d: Driver) -> None:
        await follow(d, "download")
        await d.settle()
        assert "version-not-allowed" in d.codes

    repository.open(scenario)


@covers("modules")
def unlocked_module(project: Project) -> None:
    site = build_module_site({"1.0.0": {"main.tf": "# Empty\n"}}, project.directory.parent / "module")
    repository = open_repository(project, "old", sites=[site])
    project.write({".lockwarden/modules.hcl": ""})
    project.commit()
    project.write({"network/call.tf": render_call(REGISTRY_MODULE, "1.0.0")})

    async def scenario(d: Driver) -> None:
        assert "Cannot commit" in d.text
        await follow(d, "review the module")
        await d.settle()
        await follow(d, "query")
        await d.settle()
        await follow(d, "lock it")
        await confirm(d)
        await d.press("escape")
        await d.settle()
        assert d.app.files.exit_code == 0

    repository.open(scenario)


@covers("query modules", "module diff", "accept module")
def modules(project: Project) -> None:
    directory = configuration(project.directory.parent)

    async def scenario(d: Driver) -> None:
        await open_modules_screen(d, "a")
        await follow(d, "query")
        await d.settle()
        await follow(d, "see the changes")
        await d.reach(FileDiffScreen)
        await d.press("escape", "j")
        await follow(d, "lock it")
        await confirm(d)

    before = get_module_lock_path(directory).read_text()
    drive(modules_app(directory), scenario, size=(120, 50))
    assert get_module_lock_path(directory).read_text().count("revision") == before.count("revision") + 1


@covers("resolve", "switch version")
def merge_conflict(_: Project) -> None:
    app, disk = conflict_app()

    async def scenario(d: Driver) -> None:
        await d.settle()
        await d.press("escape")
        await follow(d, "compare both sides")
        await d.settle()
        await d.press("j")
        await follow(d, "switch version")
        await d.settle()
        await follow(d, "preview and write")
        await confirm(d)

    drive(app, scenario, size=(120, 40))
    assert b'"2.2.0"' in disk.saved[0]


@pytest.mark.parametrize("walk", WALKS)
def test_hint_leads_to_its_result(walk: Walk, project: Project) -> None:
    walk(project)


def test_every_remedy_and_every_key_of_a_hint_has_a_walk() -> None:
    keys = list_keys(inspect.getsource(hint_templates) + inspect.getsource(steps))
    covered = {kind for kinds in WALKS.values() for kind in kinds}
    assert covered | set(map(type, OUTSIDE_THE_TUI)) == {*Remedy.__subclasses__(), *keys}
    assert not any(list_hint_keys(remedy.offer()) for remedy in OUTSIDE_THE_TUI)
