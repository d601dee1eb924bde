"""Which roots a ban reaches, and which repositories a command does."""

import json
from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LOCK_FILE
from end_to_end.support.registries.incidents import POLICY, deny, deny_key, deny_versions
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_ZH,
    REMOTE_MODULE,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import BACKEND, Team
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

MISSING = "lock-file-missing"


def list_alerts(result) -> set[str]:
    """Return the errors and warnings of a SARIF report, which folds none of them."""
    return {item["ruleId"] for item in json.loads(result.out)["runs"][0]["results"] if item["level"] != "note"}


def review(team: Team, expected: int = 0) -> set[str]:
    return list_alerts(team.review("--format=sarif", expected=expected))


@pytest.mark.parametrize(
    ("policy", "configuration", "code", "expected"),
    [
        (deny('providers = ["acme/widget"]'), require_widget(), "provider-denied", 1),
        (deny_versions("1.1.0"), require_widget("1.1.0"), "version-denied", 1),
        (deny_versions(">= 0.0.0"), require_widget(), "version-denied", 1),
        (deny_versions("< 2.0.0"), require_widget(">= 1.0.0"), "denial-unchecked", 0),
        (deny(f'signing_key = "{"A" * 40}"'), require_widget("1.1.0"), "denial-unchecked", 0),
        (deny('providers = ["acme/gadget"]'), require_widget() + REMOTE_MODULE, "denial-unchecked", 0),
        (deny_versions("1.1.0"), require_widget("~> 1.0.0"), MISSING, 0),
        (render_rule("require", 'namespaces = ["other"]'), require_widget(), "namespace-not-allowed", 1),
        (render_rule("require", 'hosts = ["registry.terraform.io"]'), require_widget(), MISSING, 0),
    ],
)
def test_root_without_a_lock_file(two_roots: Team, policy: str, configuration: str, code: str, expected: int) -> None:
    two_roots.merge({POLICY: policy})
    two_roots.project.write({"new/main.tf": configuration + BACKEND})
    assert review(two_roots, expected) == {MISSING, code}
    two_roots.git("add", "--all")
    two_roots.run_hook(expected=expected)


def test_ban_for_one_registry_is_unchecked_if_the_client_is_unknown(two_roots: Team) -> None:
    tofu = two_roots.project.render("old for tofu").replace("terraform init", "tofu init")
    two_roots.merge({POLICY: deny('providers = ["registry.opentofu.org/acme/widget"]'), f"dev/{LOCK_FILE}": tofu})
    two_roots.project.write({"new/main.tf": require_widget() + BACKEND})
    assert review(two_roots) == {MISSING, "denial-unchecked"}


@pytest.mark.parametrize("is_key", [False, True])
def test_nested_policy_does_not_hide_a_ban(two_roots: Team, is_key: bool) -> None:
    team = two_roots
    ban = deny_key(team.project.releases["old"]) if is_key else deny_versions("1.0.0")
    unrelated = deny_versions("9.0.0") + deny(f'signing_key = "{"A" * 40}"')
    team.merge({POLICY: unrelated, f"prod/{POLICY}": "", f"prod/app/{POLICY}": ""})
    assert list_codes(team.run("check").out) == []

    team.project.write({POLICY: unrelated + ban})
    assert review(team) == {"roots-will-fail", "denial-not-applied"}
    team.merge()
    for command in (("check", "prod/app"), ("check", "prod/app", "--base=HEAD"), ("organisation", ".")):
        assert f"if prod/app/{POLICY} allows more" in team.run(*command, expected=1).out
    team.project.write({"prod/new/main.tf": require_widget() + BACKEND})
    assert review(team) == {MISSING, "denial-not-applied", "denial-unchecked"}
    team.project.write({f"prod/{POLICY}": unrelated + ban})
    assert "nearer policy prod/.lockwarden.hcl" not in team.run("check", expected=1).out

    team.project.write({f"prod/app/{POLICY}": ban})
    assert "denial-not-applied" not in list_alerts(team.run("check", "prod/app", "--format=sarif", expected=1))


def test_list_notes_a_ban_that_the_nearer_policy_lifts(two_roots: Team) -> None:
    lift = render_rule("ignore", 'codes = ["denial-not-applied"]', 'reason = "on purpose"')
    two_roots.merge({POLICY: deny_versions("1.0.0"), f"prod/{POLICY}": lift})
    (row,) = json.loads(two_roots.run("list", "--outdated", "prod/app", "--format=json").out)["releases"]
    assert not row["denials"]
    (note,) = row["notes"]
    assert note["field"] == "allowed"
    assert "denial-not-applied" in note["hint"]


def test_invalid_enclosing_policy_does_not_stop_a_root(two_roots: Team) -> None:
    two_roots.merge({POLICY: "deny {", f"prod/{POLICY}": ""})
    assert list_codes(two_roots.run("check", "prod/app").out) == ["denial-not-applied"]


@pytest.mark.parametrize(
    ("commands", "is_weaker"),
    [
        (["mv prod/app app"], True),
        (["mv prod/bare bare"], True),
        (["mv prod live", f"rm --force live/{POLICY}"], True),
        (["mv prod live"], False),
        (["mv prod/app prod/web"], False),
        (["mv dev prod/dev"], False),
        (["rm -r prod"], False),
    ],
)
def test_move_out_of_a_policy(two_roots: Team, commands: list[str], is_weaker: bool) -> None:
    two_roots.merge({f"prod/{POLICY}": deny_versions("9.0.0"), "prod/bare/main.tf": require_widget("1.0.0") + BACKEND})
    for command in commands:
        two_roots.git(*command.split())
    assert ("policy-weakened" in review(two_roots)) is is_weaker


def test_pattern_that_cannot_match_is_reported_in_its_review_and_afterwards(two_roots: Team) -> None:
    two_roots.project.write({POLICY: deny('providers = ["acme/terraform-provider-widget"]')})
    assert review(two_roots) == {"pattern-matches-nothing"}
    assert list_codes(two_roots.run("check").out) == ["pattern-matches-nothing"]


def test_consent_to_a_mirror_does_not_lift_a_ban(project: Project) -> None:
    before = drop_zh(project.render("old", platforms=[DARWIN]))
    project.write({POLICY: deny_versions("1.0.0"), LOCK_FILE: before})
    project.publish(mirrored=["old"])
    project.run("lock", f"--source={MIRROR_URL}", "--accept-unmatched-mirror", expected=1)
    assert project.read_lock(".") == before


def test_leaving_a_ban_names_the_major_step_and_the_way_to_avoid_it(two_roots: Team) -> None:
    two_roots.project.publish("old", "new", "newest")
    two_roots.merge({POLICY: deny_versions("1.0.0")})
    output = two_roots.run("fix").out
    assert "2.0.0  major" in output
    (command,) = list_commands(output)
    two_roots.run(*command)
    assert two_roots.project.read_lock("prod/app") == two_roots.project.render("new")


def add_clone(team: Team) -> Project:
    """Add a repository with a locked and an unlocked root at `vendor`. It has none of the outer branches."""
    clone = replace(team.project, directory=team.project.directory / "vendor")
    configuration = require_widget() + BACKEND
    clone.write({"main.tf": configuration, "bare/main.tf": configuration, LOCK_FILE: clone.render("old")})
    clone.commit()
    return clone


@pytest.mark.parametrize("command", [("fix", "--upgrade-all"), ("lock", "--platform=all")])
@pytest.mark.parametrize("is_submodule", [False, True])
def test_implied_search_writes_only_in_its_own_repository(two_roots: Team, command, is_submodule: bool) -> None:
    clone = add_clone(two_roots)
    if is_submodule:
        two_roots.merge()
    assert "`-r`" in two_roots.run(*command).err
    assert "dev" in two_roots.git("status", "--short")
    assert git(clone.directory, "status", "--short") == ""
    two_roots.run(*command, "-r")
    assert git(clone.directory, "status", "--short") != ""


def test_only_an_ignored_clone_is_skipped_with_a_base(two_roots: Team) -> None:
    add_clone(two_roots)
    assert "vendor" in two_roots.review(expected=2).err
    two_roots.project.write({".gitignore": "vendor/\n", POLICY: deny_versions("9.0.0")})
    assert review(two_roots) == set()


def test_ignored_clone_cannot_hide_a_tracked_lock_file(two_roots: Team) -> None:
    two_roots.lock("vendor", "old", PLANTED_ZH)
    two_roots.git("add", "--all")
    git(two_roots.project.directory / "vendor", "init")
    two_roots.project.write({".gitignore": "vendor/\n"})
    assert two_roots.review(expected=None).code != 0


def test_root_at_the_top_says_how_many_roots_were_left_out(two_roots: Team) -> None:
    two_roots.lock(".", "old")
    for command in ("lock", "fix"):
        assert "left out 2 roots" in two_roots.run(command).err
    for arguments in ([], ["-r"], [".", "dev", "prod/app"], ["dev"]):
        assert "left out" not in two_roots.run("check", *arguments).err


def test_ignored_clone_is_checked_without_a_base_or_if_it_is_named(two_roots: Team) -> None:
    clone = add_clone(two_roots)
    clone.write({LOCK_FILE: clone.render("old", PLANTED_ZH)})
    two_roots.project.write({".gitignore": "vendor/\n"})
    for arguments in (["-r"], ["-r", "--base=HEAD", "vendor"]):
        assert "disowned" in list_codes(two_roots.run("check", *arguments, expected=1).out)


def test_denied_root_without_a_lock_file_is_told_its_constraint(two_roots: Team) -> None:
    two_roots.merge({POLICY: deny_versions("1.1.0")})
    two_roots.project.write({"new/main.tf": require_widget("1.1.0") + BACKEND})
    assert "new/main.tf:" in list_hints(two_roots.review(expected=1).out)[0]
