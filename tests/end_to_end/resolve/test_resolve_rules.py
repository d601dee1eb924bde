"""`resolve` applies the rules that the commit hook applies, and says what it has let in."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS, list_hashes, render_entry
from end_to_end.support.commands.write_gate import read_accepted_hashes
from end_to_end.support.mirrors.own_builds import OWN, render_approval
from end_to_end.support.registries.incidents import POLICY, deny_versions, pin
from end_to_end.support.registries.outages import publish_without_windows_package
from end_to_end.support.registries.release_dates import publish, write_policy
from end_to_end.support.repositories.fix_project import ADDRESS, LOCKED, Project, drop_zh, list_codes, list_commands
from end_to_end.support.repositories.project_merges import start_merge
from end_to_end.support.repositories.rule_changes import APPROVALS
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

ROTATED = "newest, other key"


def resolve(project: Project, *arguments: str, expected: int = 0) -> set[str]:
    """Write the result, and return the codes of its errors and warnings, which both formats must have."""
    arguments += ("--platform=auto",)
    (file,) = project.run("resolve", "--format=json", *arguments, expected=expected).report["lock_files"]
    problems = (problem for provider in file["providers"] for problem in provider["problems"])
    codes = {problem["code"] for problem in problems if problem["severity"] != "note"}
    assert codes <= set(list_codes(project.run("resolve", "--write", *arguments, expected=expected).out))
    return codes


@pytest.mark.parametrize(
    ("ours", "theirs", "codes"),
    [("new", "newest", set()), ("new", ROTATED, {"change-new-signer"}), (ROTATED, "new", {"change-new-signer"})],
)
def test_chosen_version_with_another_signer_is_a_warning(
    project: Project, ours: str, theirs: str, codes: set[str]
) -> None:
    project.publish(ours, theirs)
    start_merge(project, base={}, ours={LOCK_FILE: project.render(ours)}, theirs={LOCK_FILE: project.render(theirs)})
    assert resolve(project, "--take=higher") == codes
    assert project.lock_file.read_text() == project.render("newest")


@pytest.mark.parametrize("is_ours", [False, True])
def test_unsigned_release_replaces_a_signed_one_only_if_it_is_ours(project: Project, is_ours: bool) -> None:
    project.releases["unsigned"] = replace(project.releases["new for tofu"], offered=())
    project.publish("old for tofu", "unsigned")
    sides = [
        {LOCK_FILE: project.render(name).replace("terraform init", "tofu init")}
        for name in ("old for tofu", "unsigned")
    ]
    start_merge(project, base={}, ours=sides[is_ours], theirs=sides[not is_ours])
    if is_ours:
        assert "change-protection-removed" in resolve(project)
    else:
        assert resolve(project, expected=1) == {"fix-refused"}
        assert resolve(project, "--take=ours") == set()


@pytest.mark.parametrize("has_pin", [True, False])
def test_rotated_key_needs_the_merged_commits_pin(project: Project, has_pin: bool) -> None:
    project.publish("new", ROTATED)
    policy = pin(project.releases["new"])
    theirs = {LOCK_FILE: project.render(ROTATED), POLICY: policy + has_pin * pin(project.releases[ROTATED])}
    start_merge(project, base={POLICY: policy}, ours={LOCK_FILE: project.render("new")}, theirs=theirs)
    if has_pin:
        assert resolve(project) == {"merged-rules-used"}
        assert project.lock_file.read_text() == project.render(ROTATED)
    else:
        assert resolve(project, expected=1) == {"fix-refused"}
        assert not read_accepted_hashes(project)


def test_merged_commit_lifts_a_ban_with_a_warning(project: Project) -> None:
    project.publish("new", "newest")
    theirs = {LOCK_FILE: project.render("newest"), POLICY: ""}
    start_merge(project, base={POLICY: deny_versions("2.0.0")}, ours={LOCK_FILE: project.render("new")}, theirs=theirs)
    assert resolve(project) == {"merged-rules-used"}


def test_older_branch_does_not_evade_our_ban(project: Project) -> None:
    project.publish("new", "newest")
    ours = {LOCK_FILE: project.render("new"), POLICY: deny_versions("2.0.0")}
    start_merge(project, base={}, ours=ours, theirs={LOCK_FILE: project.render("newest")})
    assert resolve(project, expected=1) == {"fix-refused"}
    assert not read_accepted_hashes(project)


@pytest.mark.parametrize(
    ("approver", "codes"), [("base", set()), ("theirs", {"merged-rules-used"}), ("ours", {"merged-rules-used"})]
)
def test_approved_hash_is_kept(project: Project, approver: str, codes: set[str]) -> None:
    own = project.releases[OWN].packages[LINUX].h1
    sides = {"base": {LOCK_FILE: project.render("new")}}
    for name, platform in (("ours", DARWIN), ("theirs", WINDOWS)):
        extra = [own] if approver in {"base", name} else []
        sides[name] = {LOCK_FILE: project.render("old", *extra, platforms=[LINUX, platform])}
    sides[approver][APPROVALS] = render_approval(SimpleNamespace(project=project))
    start_merge(project, **sides)
    assert resolve(project) == codes
    assert project.lock_file.read_text() == project.render("old", own, platforms=[LINUX, DARWIN, WINDOWS])
    git(project.directory, "add", LOCK_FILE)
    project.check("--names-follow", "--base=HEAD", LOCK_FILE)


def test_our_entry_keeps_our_rules_beside_a_merged_one(project: Project) -> None:
    project.publish("old", "new", ROTATED, "old gadget", "new gadget")
    gadgets = (project.releases[name] for name in ("old gadget", "new gadget"))
    old, new = (render_entry(release, list_hashes(release, LOCKED)) for release in gadgets)
    policy = pin(project.releases["old"])
    start_merge(
        project,
        base={POLICY: policy, LOCK_FILE: project.render("old") + old},
        ours={POLICY: policy + pin(project.releases[ROTATED]), LOCK_FILE: project.render(ROTATED) + old},
        theirs={LOCK_FILE: project.render("new") + new},
    )
    assert resolve(project) == set()
    assert project.lock_file.read_text() == project.render(ROTATED) + new


@pytest.mark.parametrize("revoker", ["ours", "theirs"])
def test_revoked_approval_is_not_kept(project: Project, revoker: str) -> None:
    own = project.releases[OWN].packages[LINUX].h1
    sides = {name: {LOCK_FILE: project.render("old", own)} for name in ("ours", "theirs")}
    sides[revoker] = {LOCK_FILE: project.render("old"), APPROVALS: ""}
    approval = render_approval(SimpleNamespace(project=project))
    start_merge(project, base={LOCK_FILE: project.render("new"), APPROVALS: approval}, **sides)
    resolve(project)
    assert project.lock_file.read_text() == project.render("old")


@pytest.mark.parametrize("rule", ["pin", "ignore"])
def test_merged_rule_does_not_hide_its_signer(project: Project, rule: str) -> None:
    project.publish("new", ROTATED)
    rules = {
        "pin": pin(project.releases[ROTATED]),
        "ignore": 'ignore {\ncodes = ["change-new-signer"]\nreason = "x"\n}\n',
    }
    theirs = {LOCK_FILE: project.render(ROTATED), POLICY: rules[rule]}
    start_merge(project, base={}, ours={LOCK_FILE: project.render("new")}, theirs=theirs)
    assert resolve(project) == {"change-new-signer"}


def test_young_release_is_taken_only_on_request(project: Project) -> None:
    publish(project, new=30, newest=1)
    write_policy(project)
    start_merge(project, base={}, ours={LOCK_FILE: project.render("new")}, theirs={LOCK_FILE: project.render("newest")})
    assert resolve(project, expected=1) == {"fix-refused"}
    assert resolve(project, "--take=theirs", expected=1) == {"release-too-new"}
    assert project.lock_file.read_text() == project.render("newest")


def test_refusal_of_a_young_release_has_a_command_for_each_version(project: Project) -> None:
    publish(project, new=30, newest=1)
    write_policy(project)
    start_merge(project, base={}, ours={LOCK_FILE: project.render("new")}, theirs={LOCK_FILE: project.render("newest")})
    keep_old, keep_young = list_commands(project.run("resolve", "--platform=auto", expected=1).out, "resolve")
    assert f"{ADDRESS}=1.1.0" in keep_old
    assert list_codes(project.run(*keep_young, expected=1).out) == ["release-too-new"]
    assert project.lock_file.read_text() == project.render("newest")


def test_failed_download_costs_no_hash(project: Project) -> None:
    publish_without_windows_package(project, "newest")
    theirs = project.render("newest", platforms=[LINUX, DARWIN, WINDOWS])
    start_merge(project, base={}, ours={LOCK_FILE: project.render("new")}, theirs={LOCK_FILE: theirs})
    assert resolve(project, expected=3) == {"fix-incomplete"}
    assert not read_accepted_hashes(project)


def test_release_that_was_signed_again_keeps_its_hashes(project: Project) -> None:
    project.check()
    project.publish("old, other key")
    ours, theirs = project.render("old", platforms=[LINUX]), drop_zh(project.render("old", platforms=[DARWIN]))
    start_merge(project, base={LOCK_FILE: project.render("new")}, ours={LOCK_FILE: ours}, theirs={LOCK_FILE: theirs})
    assert resolve(project) == set()
    assert project.lock_file.read_text() == project.render("old")


def test_stray_hash_of_the_other_version_is_no_sign_of_a_replacement(project: Project) -> None:
    project.publish("new", "newest")
    stray = project.releases["new"].packages[LINUX].h1
    theirs = drop_zh(project.render("newest", stray))
    start_merge(project, base={}, ours={LOCK_FILE: project.render("new")}, theirs={LOCK_FILE: theirs})
    assert resolve(project) == set()
    assert stray not in read_accepted_hashes(project)
