"""A replaced release stays out of every root, whether a person follows our advice or a bot promotes it."""

import re

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE
from end_to_end.support.commands.write_gate import DEV, PROD, REPLACED, prepare
from end_to_end.support.mirrors.company import zip_again
from end_to_end.support.mirrors.mirror_settings import TRUSTED_MIRROR
from end_to_end.support.registries.incidents import POLICY
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_ZH,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
)
from end_to_end.support.tui.tui_state import audit_in_tui_state, tui_without_screen
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

ADDED = "replacement-added"
IGNORE = f'ignore {{ codes = ["{ADDED}"] providers = ["acme/widget"] reason = "Fixtures" }}\n'
UNQUERIED_MIRROR = f'mirror "{MIRROR_URL}" {{\n  providers = ["*/*/*"]\n  trusted = true\n}}\n'


def find_bans(output: str) -> set[str]:
    return set(re.findall(r"`(deny \{[^`]*)`", output))


def run_ci(project: Project, base: str = "HEAD", *, expected: int = 0) -> str:
    return project.check("-r", "--affected-only", f"--base={base}", "--no-cache", expected=expected).out


def merge(project: Project) -> list[str]:
    """Commit a change that must pass CI, and return the codes of its warnings."""
    codes = list_codes(run_ci(project))
    project.commit()
    return codes


def promote(project: Project) -> None:
    project.write({PROD: project.render(REPLACED)})


@pytest.mark.parametrize("served", [REPLACED, "new, rebuilt"])
def test_advice_keeps_the_release_out_until_the_team_lifts_the_ban(project: Project, served: str) -> None:
    prepare(project, "agrees")
    project.write({PROD: project.render("new")})
    project.commit()
    project.publish("old", served)

    hint = list_hints(project.check("-r", expected=1).out)[0]
    (ban,) = find_bans(hint)
    (downgrade,) = list_commands(hint.partition(ban)[2])
    project.write({POLICY: ban})
    banned = project.check("-r", expected=1).out
    assert not find_bans(banned)
    assert "remove this hash" not in banned
    assert not find_bans(project.run(*downgrade).out)
    merge(project)

    project.run("upgrade", "--all", "--no-cache")
    assert all('"1.0.0"' in project.read_lock(root) for root in ("dev", "prod"))

    # The publisher confirms the new packages.
    project.write({POLICY: ""})
    merge(project)
    project.run("upgrade", "--all")
    assert ADDED in merge(project)
    assert all(project.releases[served].packages[LINUX].h1 in project.read_lock(root) for root in ("dev", "prod"))

    # The team has accepted them, so a later return needs no warning.
    project.run("upgrade", "widget=1.0.0")
    merge(project)
    project.run("upgrade", "--all")
    assert ADDED not in merge(project)


@pytest.mark.parametrize(("scheme", "source"), [("zh", "origin"), ("h1", "origin"), ("zh", "mirror")])
def test_each_command_advises_a_ban_only_at_the_origin(project: Project, scheme: str, source: str) -> None:
    roots = prepare(project, "replaced", scheme, source)
    results = [roots.run(command, "--platform=auto", paths=("dev",)) for command in ("check", "fix", "lock")]
    results.append(roots.run("upgrade", "widget=1.0.0", "--dry-run", paths=("dev",)))
    results.append(roots.run("upgrade", "widget"))
    project.write({PROD: drop_zh(project.render(REPLACED))})
    results.append(roots.run("check", "--base=HEAD"))
    for result in results:
        assert any('"1.1.0"' in ban for ban in find_bans(result.out)) is (source == "origin"), result.out


def test_swap_on_a_trusted_mirror_needs_no_ban(project: Project) -> None:
    roots = prepare(project, "replaced", "h1", "mirror")
    project.write({POLICY: TRUSTED_MIRROR})
    output = roots.run("fix", paths=("dev",)).out
    assert "fix-refused" in list_codes(output)
    assert not find_bans(output)


def test_intact_release_needs_no_ban(project: Project) -> None:
    project.commit()  # The history shows which version the hashes belong to.
    prepare(project, "edited version")
    assert not find_bans(project.check("dev", expected=1).out)
    project.write({DEV: project.render("new", PLANTED_ZH)})
    assert not find_bans(project.check("dev", expected=1).out)

    project.publish("old", "new", "new gadget")
    gadget = project.render("new gadget")
    project.write({DEV: gadget.replace("gadget", "widget"), PROD: gadget})
    assert not find_bans(project.check("-r", expected=1).out)

    project.publish("old", "new", mirrored=[REPLACED])
    for locked in (project.render("new"), drop_zh(project.render(REPLACED))):
        project.write({DEV: locked})
        for command in ("check", "fix"):
            assert not find_bans(project.run(command, "dev", f"--source={MIRROR_URL}", "--with-origin", expected=1).out)


def test_promotion_fails_until_its_hints_are_followed(project: Project) -> None:
    prepare(project, "replaced")
    project.write({f"a/{LOCK_FILE}": drop_zh(project.render("new"))})  # Weaker evidence must not hide dev's.
    project.commit()
    promote(project)
    output = run_ci(project, expected=1)
    assert "`ignore`" in list_hints(output)[0]
    (ban,) = find_bans(output)
    project.write({POLICY: ban})
    # The ban is only in the working tree so far, but no hint asks for it again.
    assert not find_bans(project.check("-r", "--base=HEAD", "--no-cache", expected=1).out)
    project.run(*list_commands(run_ci(project, expected=1))[0])
    assert ADDED not in merge(project)


def test_only_the_ignore_block_of_the_base_admits_a_promotion(project: Project) -> None:
    roots = prepare(project, "replaced")
    project.write({POLICY: IGNORE.replace("widget", "gadget")})
    project.commit()
    promote(project)

    def assert_same_answer(expected: int) -> None:
        run_ci(project, expected=expected)
        project.check("--base=HEAD", "--names-follow", "--", PROD, expected=expected)
        fixed = project.run("fix", "--names-follow", "--dry-run", "--", PROD, expected=expected)
        assert (ADDED in list_codes(fixed.out)) is bool(expected)
        assert audit_in_tui_state(project.build_setup(roots.world, "prod", base="HEAD")).exit_code == expected
        assert audit_in_tui_state(roots.open_tui()).exit_code == 0  # As for `check` without a base.
        for options in ((), ("--base=HEAD",)):
            with tui_without_screen():
                header = project.lockwarden.run("prod", *options, folder=project.directory).out
            assert ("replaced package added" in header) is bool(expected), header

    assert_same_answer(1)
    project.write({POLICY: IGNORE})
    assert_same_answer(1)
    git(project.directory, "commit", "-m", "Ignore the fixtures", POLICY)
    assert_same_answer(0)
    assert audit_in_tui_state(project.build_setup(roots.world, "prod", base="HEAD~1")).exit_code == 1


def test_commits_of_the_change_do_not_explain_the_evidence_away(project: Project) -> None:
    prepare(project, "agrees")
    project.publish("old", "new, rebuilt")
    project.write({PROD: project.read_lock("dev").replace("1.1.0", "0.9.0")})
    project.commit()
    project.write({PROD: project.render("new, rebuilt")})
    project.commit()
    assert list_codes(run_ci(project, "HEAD~2", expected=1)) == [ADDED]


def test_gap_that_only_the_history_shows_is_a_warning(project: Project) -> None:
    roots = prepare(project, "replaced")
    project.write({DEV: project.render("new", *roots.served.packages[LINUX].hashes)})
    project.commit()
    promote(project)
    assert merge(project) == [ADDED]


@pytest.mark.parametrize("case", ["other platforms", "edited version", "built later", "unreadable"])
def test_return_to_an_intact_release_does_not_warn(project: Project, case: str) -> None:
    prepare(project, case, "h1")
    project.write({DEV: project.render("old")})
    project.commit()
    project.write({PROD: project.render("new", platforms=[LINUX, DARWIN])})
    assert merge(project) == []


def test_merge_is_not_blocked_by_hashes_that_the_other_side_has_removed(project: Project) -> None:
    prepare(project, "replaced")
    git(project.directory, "switch", "--create", "other")
    project.write({DEV: project.render("old")})
    project.commit()
    git(project.directory, "switch", "-")
    git(project.directory, "merge", "--no-ff", "--no-commit", "other")
    promote(project)
    assert list_codes(project.check("prod", "--base=HEAD").out) == [ADDED]


def test_h1_that_a_mirror_has_swapped_leads_to_no_ban(project: Project) -> None:
    prepare(project, "agrees", "h1")
    project.publish("old", "new", mirrored=["old", REPLACED])
    project.write({DEV: drop_zh(project.render(REPLACED))})
    project.commit()
    project.write({PROD: project.render("new")})
    output = project.check("prod", "--base=HEAD", f"--source={MIRROR_URL}", "--with-origin", expected=1).out
    assert ADDED in list_codes(output)
    assert not find_bans(output)

    # Without the mirror, nothing shows where the hash came from.
    (hint,) = list_hints(run_ci(project))
    assert find_bans(hint)
    assert "mirror" in hint
    assert "`ignore`" not in hint


@pytest.mark.parametrize(("scheme", "cause"), [("h1", "`version`"), ("zh", "another registry")])
def test_ban_is_conditional_unless_the_cache_shows_the_replacement(project: Project, scheme: str, cause: str) -> None:
    prepare(project, "agrees", scheme)
    project.check("dev", "--platform=auto")
    project.publish("old", REPLACED)
    for command in (("check", "dev"), ("upgrade", "widget", "prod")):
        for options in (["--no-cache"], []):
            output = project.run(*command, "--platform=auto", *options, expected=1).out
            assert find_bans(output), output
            hint = next(filter(find_bans, list_hints(output)))
            assert (cause in hint) is bool(options), hint


def test_extra_zh_beside_the_published_ones_blocks_no_other_root(project: Project) -> None:
    prepare(project, "agrees")
    project.write({DEV: project.render("new", project.releases[REPLACED].packages[LINUX].zh)})
    project.commit()
    project.run("upgrade", "widget", "prod")
    assert merge(project) == []


@pytest.mark.parametrize(
    ("files", "zipped_again", "policy", "expected"),
    [
        ("new", [LINUX], "", 0),
        (REPLACED, [LINUX], UNQUERIED_MIRROR, 0),
        (REPLACED, [LINUX], "", 1),
        ("new", [LINUX, DARWIN], UNQUERIED_MIRROR, 1),
    ],
)
def test_zh_that_may_be_a_mirrors_copy_only_warns(
    project: Project, files: str, zipped_again: list[str], policy: str, expected: int
) -> None:
    """Behind a mirror that zips again, `tofu init` records one `zh` for each `h1`."""
    prepare(project, "agrees")
    packages = project.releases[files].packages
    copies = "".join(f'    "{zip_again(packages[platform]).zh}",\n' for platform in zipped_again)
    locked = drop_zh(project.render(files, platforms=[LINUX])).replace("  ]", copies + "  ]")
    project.write({DEV: locked, POLICY: policy})
    project.commit()
    project.write({PROD: project.render("new")})
    assert ADDED in list_codes(run_ci(project, expected=expected))


def test_fix_hook_passes_a_promotion_unless_it_is_a_replacement(project: Project) -> None:
    prepare(project, "agrees")
    for served, codes in (("new", []), (REPLACED, [ADDED])):
        project.publish("old", served)
        project.write({PROD: project.render(served)})
        assert list_codes(project.run("fix", "--names-follow", "--", PROD, expected=len(codes)).out) == codes


def test_fix_hook_works_with_a_policy_that_the_commit_adds(project: Project) -> None:
    prepare(project, "agrees")
    project.write({"team.hcl": IGNORE, PROD: project.render("new")})
    assert not list_codes(project.run("fix", "--policy=team.hcl", "--names-follow", "--", PROD).out)
