"""What a team meets when it adopts Lockwarden: an old provider, templates and vendored packages."""

from pathlib import Path

import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    PLATFORMS,
    WINDOWS,
    make_key,
    make_release,
    render_configuration,
    render_entry,
    render_header,
)
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, configure
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    PLANTED_H1,
    PLANTED_ZH,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team, render_ban
from end_to_end.support.tui.live_review import LiveRepository
from fakes.driver import Driver

from lockwarden.demo.keys import KeyMaker

pytestmark = pytest.mark.for_coverage

LEGACY = "registry.terraform.io/acme/legacy"
MANY_PLATFORMS = (*PLATFORMS, "linux_arm", "freebsd_arm", "openbsd_386")
TEMPLATE = "templates/aws"


# A provider without a Mac build


@pytest.fixture
def legacy_team(two_roots: Team, key_maker: KeyMaker) -> Team:
    project = two_roots.project
    key = make_key(key_maker, "legacy")
    project.releases["legacy"] = make_release(key_maker, key, LEGACY, "2.2.0", platforms=[LINUX])
    project.publish("old", "linux only", "legacy", "old gadget")
    two_roots.lock("legacy", "legacy", platforms=[LINUX])
    two_roots.merge({"legacy/main.tf": render_configuration({"acme/legacy": ""}) + BACKEND})
    return two_roots


def test_init_requires_the_platform_of_the_other_providers(legacy_team: Team) -> None:
    (warning,) = (line for line in legacy_team.run("init", "--write").err.splitlines() if DARWIN in line)
    assert LEGACY in warning
    assert WINDOWS not in (legacy_team.project.directory / POLICY).read_text()
    legacy_team.merge()

    legacy_team.lock("dev", "old", platforms=[LINUX])
    assert list_codes(legacy_team.review(expected=1).out) == ["platform-required"]
    (legacy_team.project.directory / "legacy" / LOCK_FILE).unlink()
    legacy_team.run("fix")
    assert not legacy_team.git("status", "--porcelain")


def test_init_leaves_out_no_provider_that_only_lacks_the_hash(legacy_team: Team) -> None:
    legacy_team.lock("dev", "old", platforms=[LINUX])
    legacy_team.lock("gadget", "old gadget")
    assert DARWIN not in legacy_team.run("init").out


def test_init_leaves_out_every_version_of_a_provider(legacy_team: Team) -> None:
    legacy_team.lock("dev", "linux only", platforms=[LINUX])
    legacy_team.lock("gadget", "old gadget")
    assert f"{LEGACY}, {ADDRESS}," in legacy_team.run("init", "--write").err


def test_init_requires_the_platform_without_a_common_scheme(legacy_team: Team) -> None:
    legacy_team.lock("legacy", "legacy", platforms=[])
    legacy_team.project.write({f"dev/{LOCK_FILE}": drop_zh(legacy_team.project.render("old"))})
    assert f'providers = ["{ADDRESS}"]\n  platforms = ["{DARWIN}"]\n}}' in legacy_team.run("init").out


def test_lock_gives_one_remedy_for_a_missing_build(legacy_team: Team) -> None:
    result = legacy_team.run("lock", "--platform", LINUX, "--platform", DARWIN, expected=1)
    assert len(set(list_hints(result.out + result.err))) == 1
    assert list_codes(result.out) == ["install-fails"]


def test_missing_build_does_not_hide_a_mismatch_on_another_platform(legacy_team: Team) -> None:
    entry = render_entry(legacy_team.project.releases["legacy"], [PLANTED_H1, PLANTED_ZH])
    legacy_team.project.write({f"legacy/{LOCK_FILE}": render_header() + entry})
    output = legacy_team.run("check", "--platform", LINUX, "--platform", DARWIN, "legacy", expected=1).out
    assert list_codes(output).count("install-fails") == 2
    assert sum(DARWIN in hint and "`lockwarden" not in hint for hint in list_hints(output)) == 1


def test_team_can_accept_the_missing_build(legacy_team: Team) -> None:
    policy = legacy_team.run("init").out
    legacy_team.merge({POLICY: policy})
    assert list_codes(legacy_team.run("check").out) == ["install-fails"]
    ignore = render_rule("ignore", 'codes = ["platform-missing", "install-fails"]', 'reason = "x"')
    legacy_team.merge({POLICY: policy + ignore})
    assert list_codes(legacy_team.run("check").out) == []


# Roots that need no lock file


def ignore_templates(*settings: str) -> str:
    return render_rule("ignore", 'codes = ["lock-file-missing"]', 'paths = ["templates/**"]', 'reason = "x"', *settings)


def add_unlocked_roots(team: Team, policy: str) -> None:
    team.merge({POLICY: policy})
    team.project.write({f"{root}/main.tf": require_widget() + BACKEND for root in (TEMPLATE, "new")})
    team.git("add", ".")


def has_lock_file(team: Team, root: str) -> bool:
    return (team.project.directory / root / LOCK_FILE).exists()


@pytest.mark.parametrize(
    "arguments",
    [
        ["-r"],
        ["--names-follow", "--", f"{TEMPLATE}/main.tf", "new/main.tf"],
        [],
        ["--affected-only", "--base", "HEAD"],
        ["--upgrade", "widget"],
    ],
)
def test_fix_creates_an_unwanted_lock_file_only_on_request(two_roots: Team, arguments: list[str]) -> None:
    add_unlocked_roots(two_roots, ignore_templates())
    # The hook stops the commit, so that the user can stage the new file.
    is_hook = "--names-follow" in arguments
    two_roots.run("fix", *arguments, expected=int(is_hook))
    assert has_lock_file(two_roots, "new")
    assert not has_lock_file(two_roots, TEMPLATE)

    two_roots.run("fix", TEMPLATE)
    assert has_lock_file(two_roots, TEMPLATE)


@pytest.mark.parametrize(
    "policy",
    [
        ignore_templates() + render_rule("require", "lock_file = true"),
        ignore_templates('until = "2020-01-01"'),
        ignore_templates().replace("lock-file-missing", "denial-unchecked") + render_ban("1.0.0"),
    ],
    ids=["required", "expired", "other code"],
)
def test_fix_creates_the_lock_file_if_the_ignore_block_does_not_apply(two_roots: Team, policy: str) -> None:
    add_unlocked_roots(two_roots, policy)
    two_roots.run("fix", "-r")
    assert has_lock_file(two_roots, TEMPLATE)


def test_tui_creates_no_unwanted_lock_file(two_roots: Team) -> None:
    add_unlocked_roots(two_roots, ignore_templates())

    async def fix(driver: Driver) -> None:
        for key in ("f", "y"):
            await driver.press(key)
            await driver.settle()

    LiveRepository(two_roots.project, two_roots.project.publish("old", "new")).open(fix, base="HEAD")
    assert has_lock_file(two_roots, "new")
    assert not has_lock_file(two_roots, TEMPLATE)


def test_search_creates_an_optional_lock_file_if_it_is_named_or_deleted(two_roots: Team) -> None:
    add_unlocked_roots(two_roots, ignore_templates())
    two_roots.project.commit()
    two_roots.run("fix", "-r", "templates", expected=None)
    assert not has_lock_file(two_roots, TEMPLATE)
    two_roots.run("fix", "-r", f"./{TEMPLATE}/")
    two_roots.project.commit()

    # First only HEAD has the lock file, then only the base.
    for is_committed in (False, True):
        (two_roots.project.directory / TEMPLATE / LOCK_FILE).unlink()
        if is_committed:
            two_roots.project.commit()
        two_roots.run("fix", "-r", "--base=HEAD~")
        assert has_lock_file(two_roots, TEMPLATE)


def test_search_without_a_path_does_not_name_the_top(two_roots: Team) -> None:
    policy = render_rule("ignore", 'codes = ["lock-file-missing"]', 'reason = "never applied"')
    two_roots.project.write({POLICY: policy, "main.tf": require_widget() + BACKEND})
    two_roots.run("fix", "-r")
    assert not has_lock_file(two_roots, ".")


# Reports


def test_deleting_a_root_says_nothing_about_the_other_roots(two_roots: Team) -> None:
    two_roots.git("rm", "-r", "dev")
    assert "Passed: The change has no hashes to verify." in two_roots.review().out


@pytest.mark.parametrize(("planted", "is_counted"), [(PLANTED_H1, True), (PLANTED_ZH, False)])
def test_title_counts_the_roots_that_it_does_not_name(two_roots: Team, planted: str, is_counted: bool) -> None:
    two_roots.lock("a", "old", PLANTED_ZH)
    two_roots.lock("b", "old", PLANTED_ZH)
    two_roots.lock("c", "old", planted)
    title = two_roots.run("check", "--format=markdown", expected=1).out.splitlines()[0]
    assert title.endswith("3 roots fail") is is_counted


@pytest.mark.parametrize(
    ("before", "after", "named"),
    [
        (MANY_PLATFORMS, MANY_PLATFORMS[:-1], {"openbsd_386"}),
        (MANY_PLATFORMS, [LINUX], {"all"}),
        (MANY_PLATFORMS[:-1], [], set(MANY_PLATFORMS[:-1])),
    ],
)
def test_hint_restores_exactly_the_lost_platforms(project: Project, key_maker: KeyMaker, before, after, named) -> None:
    key = make_key(key_maker, "many")
    for name, version in (("old", "1.0.0"), ("new", "1.1.0")):
        project.releases[name] = make_release(key_maker, key, ADDRESS, version, platforms=MANY_PLATFORMS)
    project.publish("old", "new")
    team = Team.create(project)
    team.lock("dev", "old", platforms=before)
    team.merge()
    team.lock("dev", "new", platforms=after)

    (command,) = list_commands(team.review().out)
    assert set(command) - {"lock", "--platform", "dev"} == named
    team.run(*command)
    assert project.read_lock("dev") == project.render("new", platforms=before)


# A root's own plugin directory


@pytest.mark.parametrize("method", [NETWORK_MIRROR, 'direct {\n exclude = ["acme/*"]\n}'], ids=["mirror", "none"])
def test_check_names_the_hidden_plugin_directory(project: Project, method: str) -> None:
    team = Team.create(project, dev="old")
    configure(project, method)
    assert "terraform.d" not in team.run("check", "dev", expected=3).out

    project.copy_package("old", project.directory / "dev/terraform.d/plugins")
    (hint,) = set(list_hints(team.run("check", "dev", expected=3).out))
    assert "dev/terraform.d/plugins" in hint


@pytest.mark.parametrize(("command", "is_locked"), [("check", True), ("fix", True), ("fix", False)])
def test_hidden_directory_needs_the_right_version(project: Project, command: str, is_locked: bool) -> None:
    configure(project, NETWORK_MIRROR)
    project.require("1.0.0")
    if not is_locked:
        project.lock_file.unlink()
    project.copy_package("new", project.directory / "terraform.d/plugins")
    assert "terraform.d" not in project.run(command, expected=None).out

    plugins = Path(project.lockwarden.environment["HOME"], ".terraform.d/plugins")
    project.copy_package("old", plugins)
    assert str(plugins) in project.run(command, expected=None).out
