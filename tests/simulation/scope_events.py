"""Events that leave an entry as it is, so that Lockwarden must decide whether to verify it."""

from simulation.adoption import VAULT, release
from simulation.engineer import run_command
from simulation.judge import judge_full_check
from simulation.reports import Run
from simulation.setups import CHOICES
from simulation.steps import Choices, event, require
from simulation.team import Team
from simulation.team_events import change, pin_keys


@event("scheduled check")
def check_main(team: Team, choices: Choices) -> None:
    with team.repository.branch(commits_behind=0):
        judge_full_check(team, team.run("check", "--recursive", *team.options, has_cache=False))


@change("notes edited")
def edit_notes(team: Team, choices: Choices) -> None:
    """The hooks have only what the branch merges to object to."""
    team.append(f"notes/{team.pull_requests}.md", "A decision.\n")


@change("bump of the private provider", weight=2, impossible_with=("public registry",))
def upgrade_private_provider(team: Team, choices: Choices) -> Run:
    """It shares its lock file with another entry."""
    require(team.read().list_locked_versions(VAULT))
    if team.setup.queries_origin and choices.flip("also_pins", odds_against=3):
        pin_keys(team, choices)
    release(team, VAULT, f"1.{len(team.outside.list_releases(VAULT))}.0")
    return run_command(team, ["upgrade", VAULT, *team.options, *team.all_roots])


@change(
    "unit switched to OpenTofu",
    is_honest=False,
    impossible_with=("tofu", *(layout for layout in CHOICES["layout"] if layout != "Terragrunt units")),
)
def switch_client(team: Team, choices: Choices) -> None:
    """This is a mistake, because OpenTofu's registry does not have the team's providers."""
    tree = team.read()
    path = choices.pick("root", list(filter(tree.has_lock_file, tree.roots))) + "/terragrunt.hcl"
    require(path in tree.files)
    team.write(path, tree.files[path].replace('terraform_binary = "terraform"', 'terraform_binary = "tofu"'))
