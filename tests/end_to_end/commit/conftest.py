import pytest
from end_to_end.support.repositories.rule_changes import POLICY, Team


@pytest.fixture
def team(project) -> Team:
    """A clone on `main`, whose roots `dev` and `prod` lock acme/widget 1.0.0. The policy pins its key."""
    project.publish("old", "new")
    team = Team.create(project, dev="old", prod="old")
    team.merge({POLICY: "# The rules\n\n\n\n" + team.render_pins("old"), "README.md": "Notes\n"})
    team.git("branch", "--move", "--force", "main")
    team.git("remote", "add", "origin", "/nonexistent")
    return team
