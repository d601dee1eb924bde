"""Follow docs/incidents.md on eight roots, through the documented CI command, until the real `init` works."""

import json
import subprocess
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, make_release
from end_to_end.support.registries.incidents import POLICY, deny_key, deny_versions, get_fingerprint, pin
from end_to_end.support.repositories.fix_project import ADDRESS, Project, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import read_ci_arguments
from fakes.git_commands import git
from servers.https import make_world_handler
from servers.terraform import require_terraform

from lockwarden.core.values.platforms import current_platform
from lockwarden.demo.world import World

pytestmark = pytest.mark.skipif(str(current_platform()) != LINUX, reason="the releases are built for linux_amd64")
ON_BAD_VERSION = [f"envs/{name}" for name in ("dev", "qa", "staging", "prod", "dr")]
ON_OLD_VERSION = ["network", "tools/ci", "tools/dns"]
ROOTS = [*ON_BAD_VERSION, *ON_OLD_VERSION]


class Team:
    """A repository whose main branch takes only the pull requests that pass CI."""

    def __init__(self, project: Project) -> None:
        self.project = project
        self.top = project.directory
        self._ci_command = read_ci_arguments()

    def run(self, *arguments: str, expected: int = 0) -> str:
        return self.project.lockwarden.run(*arguments, folder=self.top, expected=expected).out

    def list_roots(self, *arguments: str, expected: int = 0) -> set[str]:
        report = json.loads(self.run("list", *arguments, "--format=json", expected=expected))
        return {use["root"] for release in report["releases"] for use in release["uses"]}

    def add_to_policy(self, block: str) -> None:
        with (self.top / POLICY).open("a") as file:
            file.write(block)

    def open_pull_request(self, *, expected: int = 0) -> list[str]:
        self.project.commit()
        codes = list_codes(self.run(*self._ci_command, expected=expected))
        if expected == 0:
            self.merge()
        else:
            git(self.top, "reset", "--hard", "refs/remotes/origin/main")
        return codes

    def merge(self) -> None:
        git(self.top, "update-ref", "refs/remotes/origin/main", "HEAD")

    def install(self, root: str) -> str:
        """Run `init` without letting it change the lock file, and return the version that it installed."""
        command = [require_terraform("terraform"), "init", "-lockfile=readonly", "-no-color"]
        environment = dict(self.project.lockwarden.environment)
        subprocess.run(command, cwd=self.top / root, env=environment, check=True, capture_output=True, timeout=120)
        (version,) = Path(self.top, root, ".terraform/providers", ADDRESS).iterdir()
        return version.name


def test_team_leaves_a_bad_version_and_a_leaked_key(project: Project, key_maker) -> None:
    releases = project.releases
    leaked, new_key = releases["old"], releases["new, other key"].offered[0]
    healthy = releases["healthy"] = make_release(key_maker, new_key, ADDRESS, "1.2.0")
    (project.directory / "main.tf").unlink()
    project.lock_file.unlink()
    for root in ROOTS:
        name = "new" if root in ON_BAD_VERSION else "old"
        project.write({f"{root}/main.tf": require_widget("~> 1.0")})
        project.write({f"{root}/{LOCK_FILE}": project.render(name, constraints="~> 1.0")})
    project.write({POLICY: pin(leaked)})
    project.commit()
    team = Team(project)
    team.merge()

    # A bad version. The ban is merged before any root has moved.
    assert team.list_roots("acme/widget@1.1.0") == set(ON_BAD_VERSION)
    team.add_to_policy(deny_versions("1.1.0"))
    assert "roots-will-fail" in team.open_pull_request()
    assert list_codes(team.run("check", expected=1)) == ["version-denied"]
    team.run("fix")
    team.open_pull_request()
    assert team.list_roots("acme/widget@1.0.0") == set(ROOTS)

    # The key leaks, and the publisher releases with a new one.
    project.publish("old", "new", "healthy")
    assert team.list_roots("--key", get_fingerprint(leaked)) == set(ROOTS)
    team.add_to_policy(deny_key(leaked))
    assert get_fingerprint(healthy) in team.run("fix", expected=1)
    team.add_to_policy(pin(healthy))
    team.open_pull_request()
    team.run("fix")
    team.open_pull_request()
    team.run("check")

    # The registry goes down. Unrelated work goes on, and no lock file is touched.
    project.server.serve(make_world_handler(World.from_sites([])))
    project.write({"README.md": "Infrastructure\n"})
    team.open_pull_request()
    project.publish("old", "new", "healthy")

    # Neither release can come back.
    for name, code in (("new", "version-denied"), ("old", "key-denied")):
        project.write({f"envs/dev/{LOCK_FILE}": project.render(name, constraints="~> 1.0")})
        assert code in team.open_pull_request(expected=1)
    assert {team.install(root) for root in ROOTS} == {"1.2.0"}
