"""The script in organisations.md audits the Git host's current commits, or fails."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest
from end_to_end.support.repositories.fix_project import PLANTED_ZH, Project, require_widget
from end_to_end.support.repositories.organisations import LOCK, Clones
from end_to_end.support.repositories.rule_changes import ROOT
from servers.installed import COMMAND_TIMEOUT, PROGRAM

NAMES = "# Platform\n\nteam/network # Core\nteam/network@refs/tags/v4\nteam/network@refs/heads/release\nbilling"


@pytest.fixture
def host(project: Project, tmp_path: Path) -> Clones:
    host = Clones(folder=tmp_path / "host", environment=project.lockwarden.environment)
    for name in ("team/network.git", "billing.git"):
        host.make(name, {"main.tf": require_widget(), LOCK: project.render("old")})
    host.git("tag", "v4", folder=host.folder / "team/network.git")
    host.git("branch", "release", folder=host.folder / "team/network.git")
    host.commit("team/network.git", {"README.md": "Later"})
    (tmp_path / "names.txt").write_text(NAMES)
    return host


def run_script(project: Project, host: Clones) -> tuple[int, dict[str, int]]:
    """Return the script's exit code, and that of each repository in its report."""
    (script,) = re.findall(r"```sh\n(.*?)```", (ROOT / "docs/organisations.md").read_text(), re.DOTALL)
    directory, environment = host.folder.parent, project.lockwarden.environment
    (directory / "report.json").unlink(missing_ok=True)
    variables = {
        "PATH": f"{PROGRAM.parent}{os.pathsep}{environment['PATH']}",
        "GIT_CONFIG_COUNT": "2",
        "GIT_CONFIG_KEY_0": f"url.{host.folder.as_uri()}/.insteadOf",
        "GIT_CONFIG_VALUE_0": "https://git.example.test/",
        # This is the default of Git 3.0. `git -C` then refuses a bare clone.
        "GIT_CONFIG_KEY_1": "safe.bareRepository",
        "GIT_CONFIG_VALUE_1": "explicit",
    }
    result = subprocess.run(
        ["sh", "-c", script],
        cwd=directory,
        env={**environment, **variables},
        capture_output=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert list(project.lockwarden.temporary.iterdir()) == [], "the clones were not removed"
    report = json.loads((directory / "report.json").read_text())
    return result.returncode, {row["label"]: row["exit_code"] for row in report["repositories"]}


def test_script_audits_fresh_clones_and_fails_if_a_clone_fails(project: Project, host: Clones) -> None:
    labels = ("billing", "team/network", "team/network@refs/tags/v4", "team/network@refs/heads/release")
    passing = dict.fromkeys(labels, 0)
    assert run_script(project, host) == (0, passing)

    # The earlier run must not stand in for a repository that cannot be cloned.
    host.commit("billing.git", {LOCK: project.render("old", PLANTED_ZH)})
    (host.folder / "billing.git").rename(host.folder / "moved.git")
    assert run_script(project, host) == (2, passing | {"billing": 2})

    (host.folder / "moved.git").rename(host.folder / "billing.git")
    assert run_script(project, host) == (1, passing | {"billing": 1})
