"""A repository on `main`, with branches that a bot has pushed."""

from collections.abc import Callable

from end_to_end.support.repositories.fix_project import Project
from end_to_end.support.repositories.rule_changes import POLICY, Team


def start_team(project: Project) -> Team:
    """Commit the roots `dev` and `prod`, with a pin for their publisher."""
    project.publish("old", "new")
    team = Team.create(project, dev="old", prod="old")
    team.merge({POLICY: team.render_pins("old")})
    team.git("branch", "-M", "main")
    return team


def push_branch(team: Team, name: str, change: Callable[[Team], object], *, keeps_local: bool = False) -> str:
    """Commit a change as `origin/NAME`, go back to `main`, and return the commit."""
    team.git("switch", "-c", name)
    change(team)
    team.project.commit()
    commit = team.git("rev-parse", "HEAD").strip()
    team.git("update-ref", f"refs/remotes/origin/{name}", commit)
    team.git("switch", "main")
    if not keeps_local:
        team.git("branch", "-D", name)
    return commit


def take_snapshot(team: Team) -> dict[str, bytes]:
    """Return every file of the working tree and of its Git directory."""
    return {str(path): path.read_bytes() for path in team.project.directory.rglob("*") if path.is_file()}
