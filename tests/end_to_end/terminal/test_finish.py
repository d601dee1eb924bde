"""The Git commands at the end of a review. Git runs them, and the check judges the result."""

import shlex
from contextlib import chdir

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_ZH,
    Project,
    drop_zh,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team
from end_to_end.support.tui.hint_following import approve
from end_to_end.support.tui.live_review import LiveRepository
from end_to_end.support.tui.tui_state import audit_in_tui_state
from fakes.driver import Driver
from msgspec.structs import replace

from lockwarden.tui.render.git_commands import render_finish
from lockwarden.tui.render.run_result import CommitStatement, state_commit_verdict
from lockwarden.tui.state.commit_offer import CommitOffer
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.finish import Finish
from lockwarden.tui.state.history import ApprovedHash, Write
from lockwarden.tui.state.overview import OverviewBuilder

ROTATED = "new, other key"


def finish(team: Team, *, is_own_work: bool = True) -> CommitStatement:
    with chdir(team.project.directory):
        files = audit_in_tui_state(team.project.build_setup(team.project.publish("old", ROTATED), paths=(".",)))
    if is_own_work:
        files = replace(files, history=(Write(name="the fix", files=()),), own_pins={team.fingerprint(ROTATED)})
    return state_commit_verdict(files)


def rotate_key(team: Team) -> None:
    team.merge({POLICY: team.render_pins("old")})
    team.project.write({POLICY: team.render_pins("old", ROTATED)})
    team.lock("dev", ROTATED)


def list_lines(statement: CommitStatement) -> list[str]:
    return [step for step in statement.steps if step.startswith(" ")]


def run_line(team: Team, line: str) -> None:
    for command in line.split(" && "):
        _, name, *arguments = shlex.split(command)
        if name == "commit":
            arguments.append("--message=Step")
        team.git(name, *arguments)


@pytest.mark.parametrize("is_staged", [False, True])
def test_commands_commit_the_rules_and_then_the_roots(two_roots: Team, is_staged: bool) -> None:
    rotate_key(two_roots)
    two_roots.lock("-new root", "old")
    if is_staged:
        two_roots.git("add", "dev", "./-new root")
    two_roots.project.write({"dev/secret.tfvars": "", ".pre-commit-config.yaml": ""})
    statement = finish(two_roots)
    assert statement.has_passed
    rules, roots = list_lines(statement)

    run_line(two_roots, rules)
    assert two_roots.git("show", "--name-only", "--format=").split() == [POLICY]
    two_roots.run("check", "--base=HEAD", expected=0)
    run_line(two_roots, roots)
    assert two_roots.git("status", "--short").split() == ["??", ".pre-commit-config.yaml", "??", "dev/secret.tfvars"]


def test_repair_of_a_staged_file_is_staged_too(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.git("add", "--all")
    two_roots.lock("dev", "old")
    assert not finish(two_roots, is_own_work=False).steps
    statement = finish(two_roots)
    assert statement.has_passed
    run_line(two_roots, *list_lines(statement))
    assert not two_roots.git("status", "--short")


def test_pin_that_came_with_the_change_is_not_called_solved(two_roots: Team) -> None:
    rotate_key(two_roots)
    assert not finish(two_roots, is_own_work=False).has_passed


def test_no_commands_if_the_second_commit_would_fail(two_roots: Team) -> None:
    """Only the comparison with HEAD finds the removed hashes, whichever rules apply."""
    rotate_key(two_roots)
    two_roots.project.write({f"prod/app/{LOCK_FILE}": drop_zh(two_roots.project.render("old"))})
    statement = finish(two_roots)
    assert (statement.has_passed, statement.steps) == (False, ())
    two_roots.git("commit", "--message=Pin", POLICY)
    two_roots.git("add", "--all")
    two_roots.run_hook(expected=1)


def test_commands_commit_what_the_changed_roots_read_and_nothing_else(two_roots: Team) -> None:
    project = two_roots.project
    two_roots.merge({"README.md": "", ".pre-commit-config.yaml": "", "prod/app/run.sh": ""})
    (project.directory / "prod/app").rename(project.directory / "prod/web")
    unit = 'include "env" {\n  path = find_in_parent_folders("env.hcl")\n}\n'
    project.write({"prod/web/terragrunt.hcl": unit, "prod/env.hcl": "", ".pre-commit-config.yaml": "repos: []"})
    unrelated = ["README.md", "draft/main.tf", "prod/web/.terraform/modules/vpc/main.tf", "prod/web/run.sh"]
    project.write(dict.fromkeys(unrelated, require_widget() + BACKEND))

    statement = finish(two_roots)
    run_line(two_roots, *list_lines(statement))
    assert two_roots.git("status", "--short", "--untracked-files=all").split()[1::2] == unrelated
    assert statement.steps[0].endswith(": prod/web/run.sh")


def test_command_on_a_narrow_screen_has_the_same_words_or_is_not_shown() -> None:
    words = ["git add", "'a long name'", "network", "billing", "&&", "git commit"]
    overview = replace(OverviewBuilder().build(Files()), finish=Finish([words], (), is_solved=True))
    _, *lines = (line.plain for line in render_finish(overview, CommitOffer(), 26))
    assert max(map(len, lines)) <= 26
    (command,) = "\n".join(lines).replace("\\\n", "").splitlines()
    assert shlex.split(command) == shlex.split(" ".join(words))
    (line,) = render_finish(overview, CommitOffer(), 14)
    assert "git add" not in line.plain


@pytest.mark.parametrize("keys", [["O"], ["s", "i", *"direct", "enter", "r"]], ids=["O", "typed"])
def test_approved_mismatch_is_solved_only_with_the_sources_that_the_policy_saves(
    project: Project, keys: list[str]
) -> None:
    repository = LiveRepository.create(project)
    repository.world = project.publish("old", "new", mirrored=["old", "new, darwin replaced"])
    repository.lock("network", "new", project.releases["new, darwin replaced"].packages[DARWIN].h1)

    async def scenario(d: Driver) -> None:
        await d.press(*keys)
        await d.settle()
        await d.press("C")
        await approve(d)
        await d.until_shown("All solved")
        hook_sources = (d.app.setup.parse_source("https://other.example.test/"),)
        assert not state_commit_verdict(replace(d.app.files, hook_sources=hook_sources)).steps

    repository.open(scenario, source=(MIRROR_URL,))


def test_mismatch_on_an_unused_platform_stays_open_after_an_approval(project: Project) -> None:
    repository = LiveRepository.create(project)
    mirrored = ["old", "new, darwin replaced"]
    repository.world = project.publish("old", "new", mirrored=mirrored, mirror_lists_hashes=False)
    repository.lock("network", "new", platforms=[LINUX, WINDOWS])
    project.write({POLICY: render_rule("sources", f'mirrors = ["{MIRROR_URL}"]', "with_origin = true")})
    repository.git("add", POLICY)
    repository.git("commit", "-m", "Save the sources")

    view = repository.audit()
    approved = ApprovedHash((view.files.current,), view.provider.address, min(view.provider.entry.hash_set))
    files = replace(view.files, history=(Write(name="the approval", files=(), approved=approved),))
    finish = OverviewBuilder().build(files).finish
    assert finish.commands
    assert not finish.is_solved
    _, warning = state_commit_verdict(files).to_review
    assert "acme/widget 1.1.0" in warning

    # Without a change, the warning stays.
    repository.git("commit", "-am", "Upgrade")
    _, warning = state_commit_verdict(repository.audit().files).to_review
    assert "acme/widget 1.1.0" in warning


def test_header_counts_a_remaining_error_at_any_width(project: Project) -> None:
    repository = LiveRepository.create(project, "old", "new")
    repository.lock("billing", "old", "zh:" + "e" * 64)
    repository.git("add", "--all")
    repository.git("commit", "--message=Plant")
    repository.lock("network", "new", PLANTED_ZH)
    repository.git("add", "--all")

    async def scenario(d: Driver) -> None:
        await d.press("f")
        await d.until_shown("Write (y)")
        await d.press("y")
        await d.until_shown("To finish")
        assert "Change solved, 1 older finding" in d.lines[0]

    repository.open(scenario, size=(50, 24))
