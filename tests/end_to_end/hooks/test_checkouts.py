"""In every kind of checkout, the hook and `fix` give the result of an ordinary clone, or Git's error."""

import asyncio
from typing import NamedTuple

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, list_hashes, make_key, make_release
from end_to_end.support.mirrors.own_builds import OWN, render_approval
from end_to_end.support.repositories.checkouts import LAYOUTS, check_out, run_shell
from end_to_end.support.repositories.fix_project import ADDRESS, LOCKED, PLANTED_ZH, Project, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, POLICY, Team, render_ban
from end_to_end.support.tui.tui_state import tui_without_screen

from lockwarden.tui.state.ports import LoadRequest

HOOK = ("check", "--names-follow", "--base=HEAD", "--")
LOCK = f"prod/{LOCK_FILE}"
COMMIT = "git add --all; git commit -m Change"


class Change(NamedTuple):
    release: str
    extra_hashes: tuple[str, ...]
    hook_exit_code: int
    hook_codes: list[str]
    is_fixable: bool


CHANGES = {
    "honest commit": Change("new", (), 0, [], is_fixable=True),
    "planted hash": Change("new", (PLANTED_ZH,), 1, ["disowned"], is_fixable=True),
    "ban": Change("newest", (), 1, ["version-denied"], is_fixable=False),
    "new signer": Change("stranger", (), 1, ["change-new-signer"], is_fixable=False),
}
DAMAGE = {
    "lost objects": ("clone", "rm -rf .git/objects/*"),
    "corrupt branch": ("clone", 'echo garbage >".git/$(git symbolic-ref HEAD)"'),
    "lost lock file": ("clone", f"rm -f .git/objects/$(git rev-parse HEAD:{LOCK} | sed 's|..|&/|')"),
    "outer .git with only HEAD": ("below stray .git", "touch ../.git/HEAD"),
    "outer .git with only objects": ("below stray .git", "mkdir ../.git/objects"),
    "outer .git that leads nowhere": ("clone", "echo 'gitdir: gone' >../.git"),
    "parent with lost objects": ("submodule", "rm -rf ../.git/objects/*"),
}


@pytest.fixture(scope="module")
def release_by_stranger(key_maker):
    return make_release(key_maker, make_key(key_maker, "stranger"), ADDRESS, "1.2.0")


@pytest.fixture
def origin(project: Project, release_by_stranger) -> Team:
    """The first commit locks 1.0.0, and the second bans 2.0.0."""
    project.releases["stranger"] = release_by_stranger
    project.publish("old", "new", "stranger", "newest")
    team = Team.create(project, prod="old")
    team.merge()
    team.merge({POLICY: render_ban("2.0.0")})
    return team


def stage(team: Team, change: Change) -> None:
    version = team.project.releases[change.release].version
    team.lock("prod", change.release, *change.extra_hashes, constraints=version)
    team.project.write({"prod/main.tf": require_widget(version) + BACKEND})
    team.git("add", "--all")


def start_conflict(team: Team, *, ours: str, theirs: str) -> None:
    team.project.write({LOCK: theirs})
    run_shell(team, f"git switch --create theirs; {COMMIT}; git switch -")
    team.project.write({LOCK: ours})
    run_shell(team, f"{COMMIT}; ! git merge theirs")


def assert_ordinary_fix(team: Team, change: Change) -> None:
    lock_file = team.project.directory / LOCK
    if not change.extra_hashes:
        lock_file.unlink()  # Now only Git knows the old signer.
    team.project.run("fix", "prod", expected=int(not change.is_fixable))
    if change.is_fixable:
        assert lock_file.read_text() == team.project.render("new", constraints="1.1.0")
    else:
        assert not lock_file.exists()


def read_header(team: Team) -> str:
    with tui_without_screen():
        return team.run(expected=None).out


@pytest.mark.parametrize("layout", LAYOUTS)
def test_layout_gives_the_results_of_an_ordinary_clone(origin: Team, layout: str) -> None:
    team = check_out(origin, layout)
    for name, change in CHANGES.items():
        stage(team, change)
        for names in ((LOCK, "prod/main.tf"), ()):
            result = team.run(*HOOK, *names, expected=change.hook_exit_code)
            assert list_codes(result.out) == change.hook_codes, name
        assert_ordinary_fix(team, change)


@pytest.mark.parametrize("change", CHANGES)
def test_corrupt_index_stops_the_hook_but_fix_still_reads_head(origin: Team, change: str) -> None:
    stage(origin, CHANGES[change])
    run_shell(origin, "echo garbage >.git/index")
    origin.run(*HOOK, expected=2)
    assert_ordinary_fix(origin, CHANGES[change])


@pytest.mark.parametrize("damage", DAMAGE)
@pytest.mark.parametrize("change", CHANGES)
def test_damaged_checkout_is_an_error_and_nothing_is_written(origin: Team, damage: str, change: str) -> None:
    layout, script = DAMAGE[damage]
    team = check_out(origin, layout)
    stage(team, CHANGES[change])
    run_shell(team, script)
    team.run(*HOOK, LOCK, expected=2)

    lock_file = team.project.directory / LOCK
    lock_file.unlink()
    assert "git" in team.project.run("fix", "prod", expected=2).err
    assert not lock_file.exists()


@pytest.mark.parametrize("layout", ["worktree beside .bare", "below stray .git"])
def test_resolve_works_below_a_skipped_repository(origin: Team, layout: str) -> None:
    team = check_out(origin, layout)
    start_conflict(team, ours=team.project.render("new"), theirs=team.project.render("old", platforms=[LINUX]))
    team.run("resolve", "--write", "prod")
    assert team.project.read_lock("prod") == team.project.render("new")


@pytest.mark.parametrize("script", ["rm -rf .git", "rm -rf .git; git init", "git checkout --orphan fresh"])
def test_fix_needs_no_repository_and_no_commit(origin: Team, script: str) -> None:
    run_shell(origin, f"{script}; rm {LOCK}")
    origin.project.run("fix", "--client=terraform", "prod")
    assert '"1.2.0"' in origin.project.read_lock("prod")


def test_fix_finds_the_old_signer_through_a_symlink_from_another_repository(origin: Team) -> None:
    team = check_out(origin, "clone")
    stage(origin, CHANGES["new signer"])
    run_shell(team, f"ln -s ../project/prod linked; rm linked/{LOCK_FILE}")
    assert "fix-refused" in list_codes(team.project.run("fix", "linked", expected=1).out)


@pytest.mark.parametrize("layout", ["clone", "shallow", "blobless", "treeless"])
@pytest.mark.parametrize("script", ["true", COMMIT])
def test_fix_keeps_the_hashes_of_a_replaced_package(origin: Team, layout: str, script: str) -> None:
    team = check_out(origin, layout)
    project = team.project
    project.publish("linux replaced")
    old, replaced = (set(list_hashes(project.releases[name], LOCKED)) for name in ("old", "linux replaced"))
    team.lock("prod", "old", *(replaced - old))
    run_shell(team, script)
    before = project.read_lock("prod")

    assert "lockwarden fix" not in project.check("prod", expected=1).out
    assert "fix-refused" in list_codes(project.run("fix", "prod", expected=1).out)
    assert project.read_lock("prod") == before


@pytest.mark.parametrize("script", ["echo garbage >.git/index", "rm -rf .git/objects/*"])
def test_tui_reports_the_error_that_stops_the_hook(origin: Team, script: str, monkeypatch) -> None:
    run_shell(origin, script)
    hook_error = origin.run(*HOOK, LOCK, expected=2).err
    monkeypatch.chdir(origin.project.directory)
    setup = origin.project.build_setup(origin.project.publish("old"), "prod")

    error = asyncio.run(setup.load(LoadRequest(base=""), lambda _: None)).error

    assert error.code == "damaged"
    assert error.message.rpartition(": ")[2] in hook_error


def test_tui_does_not_pass_below_an_unreadable_repository(origin: Team) -> None:
    run_shell(origin, "mkdir -p ../.git/objects")
    assert "Cannot commit" in read_header(origin)


class TestSubmodule:
    @pytest.fixture
    def team(self, origin: Team) -> Team:
        return check_out(origin, "submodule")

    def test_policy_of_the_parent_still_applies(self, team: Team) -> None:
        team.project.write({f"../{POLICY}": render_ban("1.1.0")})
        run_shell(team, f"cd ..; git add {POLICY}; git commit -m Ban")
        for name in ("honest commit", "ban"):
            stage(team, CHANGES[name])
            assert list_codes(team.run_hook(expected=1).out) == CHANGES["ban"].hook_codes

    def test_other_bases_and_runs_from_the_parent_use_the_recorded_commit(self, team: Team) -> None:
        recorded, own = team.git("rev-parse", "HEAD~", "HEAD").split()
        inside, parent = team.project.directory, team.project.directory.parent
        for directory, base, expected in (
            (inside / "prod", "HEAD", own),
            (inside, "HEAD~0", recorded),
            (parent, "HEAD", recorded),
        ):
            arguments = ("check", f"--base={base}", "--format=json", inside / LOCK)
            output = team.project.lockwarden.run(*arguments, folder=directory, expected=0).out
            assert [commit for commit in (recorded, own) if commit in output] == [expected]

    def test_fix_from_the_parent_does_not_need_the_recorded_commit(self, team: Team) -> None:
        run_shell(team, f"cd ..; git update-index --cacheinfo 160000,{'1' * 40},work; git commit -m Move")
        for change, exit_code in (("honest commit", 0), ("new signer", 1)):
            stage(team, CHANGES[change])
            (team.project.directory / LOCK).unlink()
            team.project.lockwarden.run("fix", "work/prod", folder=team.project.directory.parent, expected=exit_code)

    def test_earlier_commits_are_not_part_of_the_change(self, team: Team) -> None:
        stage(team, CHANGES["planted hash"])
        run_shell(team, f"{COMMIT}; git -C .. add work; echo Text >README.md; git add README.md")
        assert not team.run_hook().out
        assert not team.run("check", "--affected-only", "--format=json").report["lock_files"]

    @pytest.mark.parametrize(("change", "verdict"), [("honest commit", "Ready to commit"), ("ban", "Cannot commit")])
    def test_tui_agrees_with_the_hook(self, team: Team, change: str, verdict: str) -> None:
        stage(team, CHANGES[change])
        assert verdict in read_header(team)

    def test_resolve_applies_the_ban_at_its_own_head(self, team: Team) -> None:
        start_conflict(team, ours=team.project.render("new"), theirs=team.project.render("newest"))
        assert "Advisory" in team.run("resolve", "--write", "prod", expected=1).out
        assert "<<<<<<<" in team.project.read_lock("prod")

    @pytest.mark.parametrize(("approver", "other"), [(".", ".."), ("..", ".")])
    def test_committed_approvals_of_both_repositories_apply(self, team: Team, approver: str, other: str) -> None:
        commit = f"git add {APPROVALS}; git commit -m Approve {APPROVALS}"
        team.project.write({f"{other}/{APPROVALS}": render_approval(team, version="2.0.0")})
        run_shell(team, f"cd {other}; {commit}")
        team.lock("prod", "new", team.project.releases[OWN].packages[LINUX].h1)
        team.project.write({f"{approver}/{APPROVALS}": render_approval(team, version="1.1.0")})
        team.run(*HOOK, LOCK, expected=1)

        run_shell(team, f"cd {approver}; {commit}")
        team.run(*HOOK, LOCK)

        approved = team.project.read_lock("prod")
        start_conflict(team, ours=approved, theirs=team.project.render("old", platforms=[LINUX]))
        team.run("resolve", "--write", "prod")
        assert team.project.read_lock("prod") == approved


@pytest.mark.parametrize(
    ("script", "arguments", "is_reported"),
    [
        ("true", "check --base=main", True),
        ("true", "fix --base=refs/heads/main", True),
        ("git -C ../project commit --allow-empty -m Other; git fetch", "check --base=main", True),
        ("true", "check --base=HEAD", False),
        ("true", "check --base={commit}", False),
        ("true", "check --base=main~", False),
        ("true", "check --base=origin/main", False),
        ("true", "check --names-follow --base=main --", False),
        ("true", "fix --names-follow --base=main --", False),
        ("git switch --create other", "check --base=main", False),
        ("git branch --unset-upstream", "check --base=main", False),
        ("git reset --hard origin/main~", "check --base=main", False),
    ],
)
def test_warning_for_a_base_that_has_the_change(origin: Team, script: str, arguments: str, is_reported: bool) -> None:
    origin.git("branch", "--move", "main")
    team = check_out(origin, "clone")
    run_shell(team, f"git commit --allow-empty -m Merged; {script}")
    result = team.run(*arguments.format(commit=team.git("rev-parse", "HEAD")).split())
    assert ("--base refs/remotes/origin/main" in result.err) is is_reported
