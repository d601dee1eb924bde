"""A nested policy or `--policy` hides the rules of another policy."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.registries.incidents import POLICY, deny_versions
from end_to_end.support.repositories.fix_project import list_codes, list_hints, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND

from lockwarden.core.values.errors import ToolError

pytestmark = pytest.mark.for_coverage

HIDDEN, BAN_HIDDEN = "policy-hidden", "denial-not-applied"
NESTED, SELECTED = f"prod/{POLICY}", "../selected.hcl"
SIGNED = render_rule("require", "signed = true")
IGNORE = render_rule("ignore", f'codes = ["{HIDDEN}"]', 'reason = "on purpose"')


def test_each_pair_of_policies_is_one_problem(two_roots):
    two_roots.lock("prod/db", "old")
    two_roots.merge({POLICY: two_roots.render_pins("new, other key"), NESTED: SIGNED, f"prod/app/{POLICY}": ""})
    two_roots.lock("prod/web", "old")
    for options in ((), ("--base=HEAD",)):
        assert list_codes(two_roots.run("check", "-r", "prod", *options).out) == [HIDDEN] * 3
    assert HIDDEN not in two_roots.run("organisation", ".", "--format=json", expected=1).out


def test_change_cannot_ignore_its_own_warning(two_roots):
    two_roots.merge({POLICY: SIGNED, NESTED: ""})
    two_roots.project.write({NESTED: IGNORE})
    assert list_codes(two_roots.run("check", "prod/app").out) == []
    assert HIDDEN in list_codes(two_roots.run("check", "prod/app", "--base=HEAD").out)


def test_change_that_copies_the_blocks_passes_without_a_warning(two_roots):
    two_roots.merge({POLICY: SIGNED, NESTED: ""})
    two_roots.project.write({NESTED: SIGNED})
    assert HIDDEN not in two_roots.review("--format=json").out


def test_summary_names_the_root_that_loses_the_rules(two_roots):
    """The TUI's rows come from the same summary."""
    two_roots.merge({POLICY: SIGNED, NESTED: ""})
    headline = two_roots.run("check", "-r", "--format=markdown").out.splitlines()[0]
    assert "`prod/app`: a policy is hidden" in headline


def test_writers_warn_and_still_write(two_roots):
    two_roots.merge({POLICY: SIGNED + deny_versions("1.1.0"), SELECTED: "", "new/main.tf": require_widget() + BACKEND})
    for command in (("fix", "new"), ("upgrade", "acme/widget", "dev"), ("lock", "dev", "--platform=all")):
        output = two_roots.run(*command, "--policy", SELECTED).out
        assert list_codes(output) == [BAN_HIDDEN, HIDDEN]
        assert all("without `--policy`" in hint for hint in list_hints(output))
    assert all('"1.1.0"' in two_roots.project.read_lock(root) for root in ("new", "dev"))


def test_fix_leaves_a_release_that_is_banned_above_the_nested_policy(two_roots):
    two_roots.lock("prod/app", "new")
    two_roots.merge({POLICY: deny_versions("1.1.0"), NESTED: ""})
    two_roots.run("fix", "prod/app")
    assert '"1.1.0"' not in two_roots.project.read_lock("prod/app")
    two_roots.run("check", "prod/app")


def test_change_cannot_lift_a_ban_for_itself(two_roots):
    two_roots.merge({POLICY: deny_versions("1.1.0"), NESTED: ""})
    two_roots.lock("prod/app", "new")
    two_roots.project.write({NESTED: IGNORE.replace(HIDDEN, BAN_HIDDEN)})
    two_roots.run("check", "prod/app", "--base=HEAD", expected=1)


@pytest.mark.parametrize(("nested", "is_weaker"), [("", False), (IGNORE.replace(HIDDEN, BAN_HIDDEN), True)])
def test_new_nested_policy_is_weaker_only_if_it_lifts_the_ban(two_roots, nested, is_weaker):
    two_roots.merge({POLICY: deny_versions("1.1.0")})
    two_roots.project.write({NESTED: nested})
    assert bool(list_codes(two_roots.review().out)) is is_weaker


def test_invalid_policy_without_roots_fails_only_the_change_that_edits_it(two_roots):
    two_roots.merge({POLICY: "", NESTED: "", f"dev/{POLICY}": ""})
    two_roots.project.write({POLICY: "deny {"})
    two_roots.run("check", "-r", "--base=HEAD", expected=2)
    two_roots.merge()
    two_roots.run("check", "-r", "--base=HEAD")
    two_roots.project.write({POLICY: "require {"})
    two_roots.run("check", "-r", "--base=HEAD", expected=2)


def test_clone_that_the_outer_repository_does_not_track_keeps_its_own_rules(two_roots):
    two_roots.merge({POLICY: deny_versions("1.0.0")})
    two_roots.lock("clone/app", "old")
    two_roots.git("init", "--quiet", "clone")
    two_roots.run("check", "clone/app")


@pytest.mark.parametrize(("nested", "codes"), [("", [HIDDEN]), (IGNORE, [])], ids=["reported", "ignored"])
def test_resolving_a_conflict(two_roots, nested, codes):
    two_roots.merge({POLICY: SIGNED, NESTED: nested})
    two_roots.git("checkout", "-b", "other")
    two_roots.lock("prod/app", "new")
    two_roots.project.commit()
    two_roots.git("checkout", "-")
    two_roots.git("merge", "--no-ff", "--no-commit", "other")
    ours, theirs = map(two_roots.project.render, ("old", "new"))
    two_roots.project.write({f"prod/app/{LOCK_FILE}": f"<<<<<<< HEAD\n{ours}=======\n{theirs}>>>>>>> other\n"})
    assert list_codes(two_roots.run("resolve", "prod/app", "--take=theirs").out) == codes


def test_replaced_policy_is_read_from_the_tip_of_the_base(two_roots):
    two_roots.merge({POLICY: SIGNED, SELECTED: ""})
    two_roots.merge({POLICY: deny_versions("1.0.0")})
    two_roots.git("reset", "--hard", "HEAD~")
    project = two_roots.project
    result = project.lockwarden.run(
        "check", "dev", "--base=origin/main", folder=project.directory, expected=0, LOCKWARDEN_POLICY=SELECTED
    )
    assert list_codes(result.out) == [BAN_HIDDEN]
    assert "`LOCKWARDEN_POLICY` replaces" in result.out


@pytest.mark.parametrize("base", [(), ("--base=HEAD",)], ids=["working tree", "base"])
def test_unusable_hidden_policy_does_not_stop_the_check(two_roots, monkeypatch, base):
    opened = []

    def lack_gpg(data, *arguments, **options):
        opened.append(data)
        raise ToolError("gpg is not installed")

    monkeypatch.setattr("lockwarden.core.workspace.files.policy_keys.read_gpg_key", lack_gpg)
    with_key = render_rule(f'signing_key "{"A" * 40}"', 'public_key = "key.asc"')
    two_roots.merge({POLICY: with_key, "key.asc": "key", NESTED: "deny {", f"prod/app/{POLICY}": "", SELECTED: ""})
    assert list_codes(two_roots.run("check", "prod/app", "--policy", SELECTED, *base).out) == [HIDDEN]
    assert not opened
    assert sorted(list_codes(two_roots.run("check", "prod/app", *base).out)) == [BAN_HIDDEN, HIDDEN]

    (two_roots.project.directory / POLICY).unlink()
    two_roots.merge({f"{POLICY}/file": ""})
    assert list_codes(two_roots.run("check", "-r", "--policy", SELECTED, *base).out) == []


def test_new_ban_names_the_submodule_root_that_will_fail(two_roots):
    two_roots.merge({POLICY: ""})
    two_roots.lock("shared/app", "new")
    two_roots.git("init", "--quiet", "shared")
    two_roots.git("-C", "shared", "add", "--all")
    two_roots.git("-C", "shared", "-c", "user.name=Ada", "-c", "user.email=ada@example.test", "commit", "-m", "Lock")
    two_roots.merge()
    two_roots.project.write({POLICY: deny_versions("1.1.0")})
    output = two_roots.review().out
    assert list_codes(output) == ["roots-will-fail"]
    assert "shared/app" in output


def test_unusable_repository_above_the_clone_does_not_stop_the_check(two_roots):
    (two_roots.project.directory.parent / ".git").write_text("gitdir: gone\n")
    two_roots.run("check", "dev")


def test_invalid_parent_policy_only_warns_in_a_submodule(two_roots):
    two_roots.lock("shared/app", "new")
    two_roots.git("init", "--quiet", "shared")
    two_roots.git("-C", "shared", "add", "--all")
    two_roots.git("-C", "shared", "-c", "user.name=Ada", "-c", "user.email=ada@example.test", "commit", "-m", "Lock")
    two_roots.merge({POLICY: "deny {"})
    assert list_codes(two_roots.run("check", "shared/app", "--no-base").out) == [BAN_HIDDEN]
