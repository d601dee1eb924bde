"""The ways to keep a checkout. Each script runs beside the repository `project`, and ends in the new checkout."""

import subprocess
from dataclasses import replace
from pathlib import Path

from end_to_end.support.repositories.rule_changes import Team

_GIT_CONFIGURATION = """
[user]
name = Test
email = test@example.test
[protocol "file"]
allow = always
[uploadpack]
allowFilter = true
[maintenance]
auto = false
"""
_CLONE = "git clone project work; cd work"
_SUBMODULE = """
git init parent; cd parent; git submodule add ../project work
git -C work switch --detach "$(git -C work rev-list --max-parents=0 HEAD)"
git add .; git commit -m "Record the first commit"
cd work; git switch -
"""
LAYOUTS = {
    "clone": _CLONE,
    "submodule": _SUBMODULE,
    "nested submodule": f"({_SUBMODULE}); git init top; mv parent top; cd top; git add parent; git commit -m Add;"
    "cd parent/work",
    "worktree beside .bare": "git clone --bare project top/.bare; cd top; echo 'gitdir: ./.bare' >.git;"
    "git worktree add work; cd work",
    "worktree beside bare .git": "git clone --bare project top/.git; cd top; git worktree add work; cd work",
    "below stray .git": f"mkdir -p .git/hooks; {_CLONE}",
    "shallow": 'git clone --depth=1 "file://$PWD/project" work; cd work',
    "blobless": 'git clone --filter=blob:none "file://$PWD/project" work; cd work',
    "treeless": 'git clone --filter=tree:0 "file://$PWD/project" work; cd work',
}


def run_shell(team: Team, script: str, *, check: bool = True) -> subprocess.CompletedProcess[str]:
    """Run a script in the team's checkout, in an environment in which Lockwarden reaches the test registry."""
    environment = team.project.lockwarden.environment
    configuration = Path(environment["HOME"], "shell.gitconfig")
    configuration.parent.mkdir(exist_ok=True)
    configuration.write_text(_GIT_CONFIGURATION)
    result = subprocess.run(
        ["sh", "-ec", script],
        cwd=team.project.directory,
        env={**environment, "GIT_CONFIG_GLOBAL": str(configuration), "GIT_CONFIG_NOSYSTEM": "1"},
        capture_output=True,
        text=True,
    )
    assert not check or result.returncode == 0, result.stdout + result.stderr
    return result


def check_out(team: Team, layout: str) -> Team:
    directory = run_shell(team, f"cd ..; {LAYOUTS[layout]}\npwd -P").stdout.splitlines()[-1]
    return Team(replace(team.project, directory=Path(directory)))
