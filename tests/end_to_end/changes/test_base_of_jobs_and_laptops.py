"""A plain `check` never passes a change that it has not compared, whatever the checkout looks like."""

import json
import shlex
import shutil
from pathlib import Path

import pytest
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, Project, list_codes, render_rule
from end_to_end.support.repositories.rule_changes import MAIN, POLICY, Team
from fakes.git_commands import git

STRANGER = "new, other key"
CIRCLECI = {"CI": "true", "CIRCLE_PULL_REQUEST": "https://forge.example/pull/1", "CIRCLE_BRANCH": "change"}


@pytest.fixture
def team(project: Project) -> Team:
    project.publish("old", STRANGER)
    team = Team.create(project, dev="old")
    team.merge()
    return team


def commit_stranger(team: Team) -> None:
    team.lock("dev", STRANGER)
    team.project.commit()


def check(team: Team, folder: Path, *options: str, expected: int, **variables: str):
    return team.project.lockwarden.run("check", *options, folder=folder, expected=expected, **variables)


def clone_change(team: Team, folder: Path, *options: str) -> Path:
    team.git("checkout", "-b", "change")
    commit_stranger(team)
    team.git("config", "uploadpack.allowFilter", "true")
    team.git("checkout", "-B", "main", MAIN)
    team.git("clone", "--branch=change", *options, team.project.directory.as_uri(), str(folder))
    return folder


def read_commands(text: str) -> list[list[str]]:
    return [shlex.split(words) for words in " ".join(text.split()).split("`")[1::2]]


def describe_job(team: Team, workspace: Path) -> dict[str, str]:
    head = team.git("rev-parse", "change").strip()
    return {"CI": "true", "GITHUB_BASE_REF": "main", "GITHUB_SHA": head, "GITHUB_WORKSPACE": str(workspace)}


def test_commit_on_main_is_reviewed_until_it_is_pushed(team: Team) -> None:
    team.git("checkout", "-B", "main")
    commit_stranger(team)
    team.run("check", expected=1)
    team.git("update-ref", MAIN, "HEAD")
    team.run("check")


def test_pin_and_then_its_upgrade_pass_on_main(team: Team) -> None:
    team.merge({POLICY: team.render_pins("old")})
    team.git("checkout", "-B", "main")
    team.project.write({POLICY: team.render_pins("old", STRANGER)})
    team.project.commit()
    commit_stranger(team)
    assert team.run("check", "--format=json").report["automatic_base"] == MAIN


@pytest.mark.parametrize("kind", ["blob:none", "tree:0"])
def test_partial_clone_is_incomplete_until_it_has_the_base(team: Team, tmp_path: Path, kind: str) -> None:
    clone = clone_change(team, tmp_path / "partial", f"--filter={kind}")
    incomplete = check(team, clone, expected=3).out
    assert list_codes(incomplete) == ["base-missing"]

    (fetch,) = [words for words in read_commands(incomplete) if words[0] == "git"]
    git(clone, *fetch[1:])
    check(team, clone, expected=1)


@pytest.mark.parametrize(
    ("clone_options", "hook_options", "expected"),
    [((), (), 1), ((), ("--no-base",), 0), (("--filter=blob:none",), (), 0)],
    ids=["complete", "--no-base", "partial"],
)
def test_hook_in_a_job_can_do_without_the_target(team, tmp_path, clone_options, hook_options, expected):
    clone = clone_change(team, tmp_path / "job", *clone_options)
    arguments = ("--names-follow", "--base", "HEAD", *hook_options, "--", "dev/.terraform.lock.hcl")
    result = check(team, clone, *arguments, expected=expected, PRE_COMMIT="1", **describe_job(team, clone))
    assert ("not compared" in result.err) is bool(clone_options)


@pytest.mark.parametrize(
    ("pinned_on_main", "locked", "expected"),
    [("old", STRANGER, 1), (STRANGER, "old", 0)],
    ids=["own pin", "repaired pin"],
)
def test_fix_hook_in_a_job_ends_with_the_checking_hooks_result(team, pinned_on_main, locked, expected):
    team.merge({POLICY: team.render_pins(pinned_on_main)})
    team.git("checkout", "-b", "change")
    team.project.write({POLICY: team.render_pins(locked)})
    team.lock("dev", locked)
    team.project.commit()

    top, names = team.project.directory, ("--", "dev/.terraform.lock.hcl", POLICY)
    job = describe_job(team, top) | {"PRE_COMMIT": "1"}
    checked = check(team, top, "--names-follow", "--base=HEAD", *names, expected=expected, **job)
    fixed = team.project.lockwarden.run("fix", "--names-follow", *names, folder=top, expected=expected, **job)
    assert list_codes(fixed.out) == list_codes(checked.out)
    assert not team.git("status", "--porcelain")

    team.git("update-ref", "-d", MAIN)
    without_target = team.project.lockwarden.run("fix", "--names-follow", *names, folder=top, expected=0, **job)
    assert "not compared" in without_target.err


def test_fix_hook_in_a_job_downloads_a_mirrors_package_once(team: Team) -> None:
    team.project.publish("old", "new", mirrored=["old", "new"])
    team.merge({POLICY: render_rule("sources", f'mirrors = ["{MIRROR_URL}"]')})
    team.git("checkout", "-b", "change")
    team.lock("dev", "new")
    team.project.commit()

    top = team.project.directory
    job = describe_job(team, top) | {"PRE_COMMIT": "1"}
    team.project.lockwarden.run("fix", "--names-follow", "--", "dev/.terraform.lock.hcl", folder=top, expected=0, **job)
    from_mirror = [path for path in team.project.list_downloads() if path.startswith(f"/{ADDRESS}/")]
    assert from_mirror
    assert len(from_mirror) == len(set(from_mirror))


@pytest.mark.parametrize("hook", [("check", "--base=HEAD"), ("fix",)], ids=["check", "fix"])
def test_range_that_starts_at_the_target_is_refused_without_the_head(team, tmp_path, hook):
    clone = clone_change(team, tmp_path / "job")
    git(clone, "checkout", "main")
    job = describe_job(team, clone) | {"GITHUB_EVENT_PATH": str(tmp_path / "event.json")}
    (tmp_path / "event.json").write_text(json.dumps({"pull_request": {"head": {"sha": job["GITHUB_SHA"]}}}))
    job |= {"PRE_COMMIT": "1", "PRE_COMMIT_FROM_REF": "origin/main", "PRE_COMMIT_TO_REF": "HEAD"}
    refused = team.project.lockwarden.run(*hook, "--names-follow", "--", folder=clone, expected=2, **job)
    assert job["GITHUB_SHA"] in refused.err


def test_hook_in_a_partial_clone_still_reviews_what_a_step_has_changed(team, tmp_path):
    team.project.write({"README.md": "Only main has this file"})
    team.merge()
    team.git("checkout", "-b", "change")
    team.git("rm", "README.md")
    team.project.commit()
    team.git("config", "uploadpack.allowFilter", "true")
    team.git("branch", "--force", "main", MAIN)
    clone = tmp_path / "job"
    team.git("clone", "--branch=change", "--filter=blob:none", team.project.directory.as_uri(), str(clone))
    (clone / "dev/.terraform.lock.hcl").write_text(team.project.render(STRANGER))
    git(clone, "add", "--all")

    arguments = ("--names-follow", "--base", "HEAD", "--", "dev/.terraform.lock.hcl")
    result = check(team, clone, *arguments, expected=1, PRE_COMMIT="1", **describe_job(team, clone))
    assert list_codes(result.out) == ["change-new-signer"]
    (fetch,) = read_commands(result.err)
    git(clone, *fetch[1:])
    assert not check(team, clone, *arguments, expected=1, PRE_COMMIT="1", **describe_job(team, clone)).err


def test_job_compares_a_checkout_below_its_workspace_but_no_archive(team: Team, tmp_path: Path) -> None:
    workspace = tmp_path / "workspace"
    clone = clone_change(team, workspace / "infra")
    job = describe_job(team, workspace)
    check(team, workspace, "--recursive", expected=1, **job)

    shutil.rmtree(clone / ".git")
    for options in (["--recursive"], ["--affected-only", "infra/dev"]):
        assert list_codes(check(team, workspace, *options, expected=3, **job).out) == ["base-missing"]
    check(team, workspace, "--recursive", "--no-base", expected=0, **job)
    check(team, clone / "dev", expected=0, **job | {"GITHUB_WORKSPACE": str(tmp_path / "elsewhere")})


@pytest.mark.parametrize("other", ["the target", "another repository", "no repository"])
def test_hint_names_the_checkout_if_the_workspace_has_other_roots(team: Team, tmp_path: Path, other: str) -> None:
    workspace = tmp_path / "workspace"
    clone = clone_change(team, workspace / "infra")
    event = tmp_path / "event.json"
    job = describe_job(team, workspace) | {"GITHUB_EVENT_PATH": str(event)}
    event.write_text(json.dumps({"pull_request": {"head": {"sha": job["GITHUB_SHA"]}}}))
    if other == "the target":
        team.git("clone", team.project.directory.as_uri(), str(workspace / "other"))
    else:
        shutil.copytree(clone / "dev", workspace / "other")
    if other == "another repository":
        for words in (["init"], ["add", "."], ["commit", "-m", "Add a root"]):
            git(workspace / "other", "-c", "user.name=Ada", "-c", "user.email=ada@example.com", *words)

    incomplete = check(team, workspace, "--recursive", expected=3, **job).out
    assert list_codes(incomplete) == ["base-missing"]
    checkout = read_commands(incomplete)[0]
    check(team, workspace, "--recursive", *checkout, expected=1, **job)


def test_hint_of_a_job_that_names_no_target_works_at_once(team: Team, tmp_path: Path) -> None:
    clone = clone_change(team, tmp_path / "job", "--depth=1", "--filter=blob:none")
    incomplete = check(team, clone, expected=3, **CIRCLECI).out
    assert list_codes(incomplete) == ["base-missing"]

    fetch, with_base, without_base = read_commands(incomplete)
    check(team, clone, *without_base, expected=0, **CIRCLECI)
    git(clone, *fetch[1:])
    check(team, clone, *with_base, expected=1, **CIRCLECI)


def test_any_other_job_says_that_it_compared_nothing(team: Team) -> None:
    def says_so(*options: str, **variables: str) -> bool:
        out = check(team, team.project.directory, *options, expected=0, **variables).out
        return "no change was compared" in out.splitlines()[-1].lower()

    assert says_so(CI="true")
    assert says_so("--affected-only", CI="true")
    assert not says_so()
    assert not says_so(f"--base={MAIN}", CI="true")
    assert not says_so(CI="true", GITHUB_BASE_REF="main")
    team.project.write({"plan.txt": "An earlier step has written this file."})
    assert says_so(CI="true")
