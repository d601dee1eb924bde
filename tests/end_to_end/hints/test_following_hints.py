"""Each of these hints once led nowhere. The tests follow them, and try the harmful case that each could admit."""

import re
import shlex
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, list_hashes, make_key, make_release, render_entry
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, WITH_ORIGIN, configure
from end_to_end.support.registries.incidents import deny, deny_key, deny_versions
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    PLANTED_H1,
    PLANTED_ZH,
    Project,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team, render_ban

pytestmark = pytest.mark.for_coverage

MISSING = "lock-file-missing"


# Lock files that Git ignores


@pytest.mark.parametrize("is_ignored", [False, True])
def test_ci_allows_for_a_moved_lock_file_that_git_ignores(two_roots: Team, is_ignored: bool) -> None:
    if is_ignored:
        two_roots.merge({".gitignore": ".terraform*\n"})
    two_roots.git("mv", "dev", "stage")
    two_roots.git("rm", "--force", f"stage/{LOCK_FILE}")
    hint = list_hints(two_roots.review(expected=1).out)[0]
    assert (f"git add --force -- stage/{LOCK_FILE}" in hint) is is_ignored
    assert "git mv" in hint


@pytest.mark.parametrize("command", ["check", "fix"])
def test_ignore_rule_is_named_first(two_roots: Team, command: str) -> None:
    two_roots.merge({"new/.gitignore": "*.log\n.terraform*\n", "new/main.tf": require_widget() + BACKEND})
    output = two_roots.run(command).out
    assert list_codes(output) == [MISSING]
    assert list_hints(output)[0].startswith("change the rule `.terraform*` at new/.gitignore:2")
    assert not (two_roots.project.directory / "new" / LOCK_FILE).exists()

    two_roots.project.write({"new/.gitignore": f".terraform*\n!{LOCK_FILE}\n"})
    assert list_codes(two_roots.run("fix").out) == []
    assert two_roots.project.read_lock("new")


def test_fix_says_that_git_ignores_the_file_that_it_wrote(two_roots: Team) -> None:
    two_roots.merge({"new/.gitignore": ".terraform*\n", "new/main.tf": require_widget() + BACKEND})
    assert "new/.gitignore:1" in two_roots.run("fix", "new").out
    assert two_roots.project.read_lock("new")


# Folding


def test_cause_of_an_incomplete_check_is_not_folded_away(project: Project) -> None:
    project.publish("old gadget", mirrored=["old"])
    configure(project, NETWORK_MIRROR)
    release = project.releases["old"]
    project.lock_file.write_text(render_entry(release, [str(release.packages[LINUX].h1)]))
    rules = WITH_ORIGIN + render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")
    project.write({POLICY: rules})
    project.run("check")
    project.write({POLICY: rules + deny(f'signing_key = "{"A" * 40}"')})
    assert "denied-key-unchecked" in list_codes(project.run("check", expected=3).out)


def test_ban_that_cannot_be_checked_is_a_note_of_the_missing_lock_file(two_roots: Team) -> None:
    two_roots.merge({POLICY: deny_versions("1.1.0"), "new/main.tf": require_widget() + BACKEND})
    output = two_roots.run("check").out
    assert (list_codes(output), len(list_commands(output))) == ([MISSING], 1)
    assert "[denial-unchecked]" in output


# `init`


@pytest.mark.parametrize("is_behind_mirror", [True, False])
def test_check_passes_under_the_policy_that_init_wrote(project: Project, is_behind_mirror: bool) -> None:
    project.publish("old", mirrored=["old"])
    project.commit()
    options = []
    if is_behind_mirror:
        configure(project, NETWORK_MIRROR)
        options = ["--with-origin"]
    project.lockwarden.run("init", "--write", *options, folder=project.directory, expected=0)
    assert ("with_origin" in (project.directory / POLICY).read_text()) is is_behind_mirror
    assert list_codes(project.check().out) == []


# Plugin directories


def lock_local_build(project: Project, *hashes: str) -> str:
    """Serve the provider only from the implied plugin directory, and return the lock file without `hashes`."""
    project.publish("old gadget")
    project.copy_package("old", Path(project.lockwarden.environment["HOME"], ".terraform.d/plugins"), is_unpacked=True)
    release = project.releases["old"]
    own = str(release.packages[LINUX].h1)
    project.lock_file.write_text(render_entry(release, sorted([own, *hashes])))
    return render_entry(release, [own])


def test_hash_of_an_earlier_local_build_is_removed_only_on_request(project: Project) -> None:
    clean = lock_local_build(project, PLANTED_H1)
    project.assert_unchanged(expected=3)
    command = list_commands(project.run("check", expected=3).out)[-1]
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert project.lock_file.read_text() == clean


def test_unknown_hash_of_a_published_release_is_not_dropped_as_a_leftover(project: Project) -> None:
    lock_local_build(project, PLANTED_H1, PLANTED_ZH)
    assert "--drop-platform unknown" not in project.run("check", expected=3).out
    project.assert_unchanged("--drop-platform=unknown", expected=3)


@pytest.mark.parametrize("command", ["check", "fix"])
def test_hidden_plugin_directory_of_the_root_is_named(project: Project, command: str) -> None:
    project.publish("old gadget")
    project.copy_package("old", project.directory / "terraform.d/plugins")
    configure(project, "direct {}")
    assert "terraform.d/plugins" in list_hints(project.run(command, expected=None).out)[0]


# Policies and keys


def test_wider_nested_allow_list_can_be_accepted(two_roots: Team) -> None:
    outer = deny('providers = ["*/*/*"]', 'except = ["hashicorp/*"]')
    inner = deny('providers = ["*/*/*"]', 'except = ["hashicorp/*", "acme/*"]')
    two_roots.merge({POLICY: outer, f"prod/{POLICY}": inner})
    output = two_roots.run("check", "prod/app", expected=1).out
    assert list_codes(output) == ["denial-not-applied", "provider-denied"]
    assert "`ignore" in list_hints(output)[-1]
    ignore = render_rule("ignore", 'codes = ["denial-not-applied"]', 'reason = "production may use acme"')
    two_roots.merge({f"prod/{POLICY}": inner + ignore})
    assert list_codes(two_roots.run("check", "prod/app").out) == []


def test_search_for_a_working_release_says_where_it_stopped(project: Project, key_maker) -> None:
    leaked = make_key(key_maker, "stranger")
    versions = [f"1.{minor}.0" for minor in range(1, 11)]
    project.releases |= {name: make_release(key_maker, leaked, ADDRESS, name, platforms=[LINUX]) for name in versions}
    project.publish("old", *versions)
    newest = project.releases["1.10.0"]
    project.lock_file.write_text(render_entry(newest, list_hashes(newest, [LINUX])))
    project.write({POLICY: deny_key(newest)})
    (hint,) = list_hints(project.run("check", expected=1).out)
    assert "stopped at version 1.2.0" in hint
    assert "acme/widget=VERSION" in hint


# A denied version behind a mirror


@pytest.mark.parametrize(("constraint", "may_origin_help"), [("1.0.0", False), ("~> 1.0.0", True)])
def test_mirror_is_not_blamed_for_an_exact_constraint(project: Project, constraint: str, may_origin_help: bool) -> None:
    project.publish(mirrored=["old", "new"])
    configure(project, NETWORK_MIRROR)
    project.require(constraint)
    project.write({POLICY: deny_versions("1.0.0")})
    output = project.assert_unchanged()
    assert any("direct" in command for command in list_commands(output)) is may_origin_help
    assert may_origin_help or "main.tf:3" in output


# A named version that is denied


@pytest.mark.parametrize("published", [("new",), ("new", "newest")])
def test_no_hint_stays_on_a_denied_version(two_roots: Team, published: tuple[str, ...]) -> None:
    two_roots.project.publish("old", *published)
    two_roots.merge({POLICY: render_ban("< 2.0.0")})
    assert "stay on" not in two_roots.run("upgrade", "widget=1.1.0", "dev", expected=1).out


@pytest.mark.parametrize(
    ("published", "constraint", "suggests_upgrade"),
    [
        (("old", "new"), ">= 1.0", False),
        (("old", "new"), "> 1.0.0", True),
        (("old", "new", "newest"), "1.0.0", True),
    ],
    ids=["nothing newer", "locked version excluded", "pinned"],
)
def test_upgrade_is_suggested_unless_nothing_is_newer(two_roots, published, constraint, suggests_upgrade):
    two_roots.project.publish(*published)
    two_roots.merge({POLICY: render_ban("1.1.0"), "dev/main.tf": require_widget(constraint) + BACKEND})
    refusal = two_roots.run("upgrade", "widget=1.1.0", "dev", expected=1).out
    assert ("lockwarden upgrade" in refusal) is suggests_upgrade
    assert ("stay on" in refusal) is not suggests_upgrade


def test_only_the_root_with_the_newest_version_is_told_to_stay(two_roots: Team) -> None:
    two_roots.project.publish("old", "new", "newest")
    two_roots.lock("dev", "new")
    two_roots.merge({POLICY: render_ban("2.0.0")})
    refusal = two_roots.run("upgrade", "widget=2.0.0", expected=1).out
    assert "stay on version 1.1.0" in refusal
    assert "`lockwarden upgrade acme/widget prod/app`" in refusal


def test_advice_to_stay_allows_for_a_lagging_mirror(two_roots: Team) -> None:
    two_roots.project.publish("old", "new", "newest", mirrored=["old", "new"])
    two_roots.merge({POLICY: render_ban("1.1.0")})
    upgrade = ("upgrade", "widget=1.1.0", "dev", f"--source={MIRROR_URL}")
    assert "origin registry was not queried" in two_roots.run(*upgrade, expected=1).out

    command = re.search("`lockwarden (upgrade .*?)`", two_roots.run(*upgrade, "--with-origin", expected=1).out)[1]
    assert "2.0.0" in two_roots.run(*shlex.split(command)).out


def test_advice_to_stay_on_an_in_house_version_names_no_registry(two_roots: Team) -> None:
    two_roots.project.publish("newest", mirrored=["old", "new"])
    declaration = f'sources {{\n  providers = ["{ADDRESS}"]\n  in_house = true\n}}\n'
    two_roots.merge({POLICY: render_ban("1.1.0") + declaration})
    refusal = two_roots.run("upgrade", "widget=1.1.0", "dev", f"--source={MIRROR_URL}", expected=1).out
    assert "stay on version 1.0.0 until the mirror has a newer one\n" in refusal
