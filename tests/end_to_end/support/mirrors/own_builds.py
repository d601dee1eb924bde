"""A team's own build of acme/widget, and its approval."""

from datetime import UTC, datetime, timedelta

from builders.versioned_releases import LINUX
from end_to_end.support.repositories.fix_project import ADDRESS
from end_to_end.support.repositories.rule_changes import Team

OWN = "linux replaced"
PLATFORM = f"--platform={LINUX}"


def render_approval(team: Team, *, version: str = "1.0.0", age_in_days: int = 0) -> str:
    package = team.project.releases[OWN].packages[LINUX]
    day = datetime.now(UTC).date() - timedelta(days=age_in_days)
    return f"""approval "{ADDRESS}" {{
  version = "{version}"
  hashes  = ["{package.h1}", "{package.zh}"]
  verdict = "different"
  reason  = "Built with the FIPS toolchain"
  by      = "Test"
  at      = "{day}T00:00:00Z"
}}
"""


def has_own_build(team: Team, root: str = "dev") -> bool:
    return team.project.releases[OWN].packages[LINUX].h1 in team.project.read_lock(root)
