"""Run the manual's scheduled upgrade in a new clone, with real Git and a stand-in for `gh`."""

import re
import shutil
import subprocess
from pathlib import Path

from end_to_end.support.ci.ci_action import ROOT
from end_to_end.support.repositories.fix_project import LOCK_FILE, Project
from fakes.git_commands import git
from servers.warm import install_forked_command

BRANCH = "upgrade-providers"
_PAGE = (ROOT / "docs/renovate.md").read_text(encoding="utf-8")
(_SCRIPT,) = re.findall(r"```sh\n(.*?)```", _PAGE, re.DOTALL)
_GH = """
set -eu
for last; do :; done
case "$1 $2 $3" in
  "pr list --head")
    own=""
    [ ! -e "$BODY" ] || own=', {"number": 7, "isCrossRepository": false}'
    printf '[{"number": 9, "isCrossRepository": true}%s]' "$own" | jq -r "$last"
    ;;
  "pr create --head") git ls-remote --exit-code origin "$4" && [ ! -e "$BODY" ] && cp "$last" "$BODY" ;;
  "pr edit 7") [ -e "$BODY" ] && cp "$last" "$BODY" ;;
  "pr close 7") rm "$BODY" ;;
  *) exit 64 ;;
esac
"""
"""The job's pull request is open while the file $BODY exists. A fork has another, from a branch of the same name."""


class UpgradeJob:
    """The project's repository is the job's `origin`."""

    def __init__(self, project: Project, directory: Path) -> None:
        self.project = project
        self.checkout = directory / "checkout"
        self.body = directory / "pull-request.md"
        self._programs = directory / "bin"
        self._programs.mkdir(parents=True)
        self._day = 0
        self.install("gh", _GH)
        install_forked_command(self._programs)

    def install(self, name: str, script: str) -> None:
        (self._programs / name).write_text(f"#!/bin/sh\n{script}\n")
        (self._programs / name).chmod(0o755)

    def run(self, expected: int = 0) -> str:
        """Run the job a day later, on a machine without a cache or a Git identity. Return its log."""
        self._day += 1
        environment = dict(self.project.lockwarden.environment)
        environment["PATH"] = f"{self._programs}:{environment['PATH']}"
        environment["BODY"] = str(self.body)
        environment["GIT_COMMITTER_DATE"] = f"2026-06-{self._day:02}T05:43:00Z"
        for directory in (self.checkout, environment["XDG_CACHE_HOME"]):
            shutil.rmtree(directory, ignore_errors=True)
        git(self.project.directory, "clone", "--config=user.useConfigOnly=true", ".", str(self.checkout))
        if "submodules: recursive" in _PAGE:
            git(self.checkout, "-c", "protocol.file.allow=always", "submodule", "update", "--init", "--recursive")
        result = subprocess.run(
            ["sh", "-c", _SCRIPT],
            cwd=self.checkout,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=300,
        )
        log = result.stdout + result.stderr
        assert result.returncode == expected, log
        return log

    def read_head(self) -> str:
        """Return the commit of the pushed branch, or an empty string."""
        return git(self.project.directory, "for-each-ref", "--format=%(objectname)", f"refs/heads/{BRANCH}")

    def read_pull_request(self) -> tuple[str, str]:
        return self.read_head(), self.body.read_text()

    def read_version(self, root: str) -> str:
        """Return the version that the pushed branch locks in a root."""
        text = git(self.project.directory, "show", f"{BRANCH}:./{root}/{LOCK_FILE}")
        (version,) = re.findall(r'version += "(.*)"', text)
        return version
