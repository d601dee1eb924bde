"""The team's Git repository: the engineer's checkout, CI's checkout, and the remotes of each set-up.

The simulation calls the branch that pull requests are merged into "main", whatever its name is.
"""

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from io import BytesIO
from pathlib import Path
from zipfile import ZipFile

from simulation.files import CLONE, Tree
from simulation.pre_commit import PreCommit
from simulation.setups import SetUp

ORIGIN_MAIN = "refs/remotes/origin/main"
_MAIN_BY_SETUP = {
    "origin/main": ORIGIN_MAIN,
    "fork of upstream": "refs/remotes/upstream/main",
    "develop ahead of main": "refs/remotes/origin/develop",
    "no remote": "refs/heads/main",
}
_SETTINGS = """\
[user]
name = Test
email = test@example.test
[core]
editor = true
[maintenance]
auto = false
[receive]
autogc = false
"""


class Repository:
    def __init__(self, setup: SetUp, directory: Path) -> None:
        self.top = directory / "repository"
        self.ci_top = directory / "ci"
        self.main = _MAIN_BY_SETUP[setup.git]
        self.has_remote = setup.git != "no remote"
        self._setup = setup
        self._branches: list[str] = []
        (directory / ".gitconfig").write_text(_SETTINGS)
        self._environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "GIT_CONFIG_NOSYSTEM": "1"}
        self.pre_commit = PreCommit(self.top, directory / "hooks", self._environment)
        self.pre_commit.install()
        self.top.mkdir()
        self.git("init", "--initial-branch=main", "--template=")

    def git(self, *arguments: str) -> str:
        """Run Git without hooks."""
        options = {"check": True, "capture_output": True, "text": True}
        return subprocess.run(["git", *arguments], cwd=self.top, env=self._environment, **options).stdout.strip()

    def publish(self) -> None:
        """Make the first commit, and give it to the remotes and to CI."""
        self.commit()
        self.git("worktree", "add", "--detach", str(self.ci_top))
        self.git("checkout", "--detach")
        if not self.has_remote:
            return
        remote = self.top.with_name("origin.git")
        self.git("init", "--bare", "--template=", str(remote))
        (remote / "objects/info/alternates").write_text(f"{self.top}/.git/objects\n")
        for name in dict.fromkeys(("origin", self.main.split("/")[2])):
            self.git("remote", "add", name, str(remote))
            self.git("update-ref", f"refs/remotes/{name}/main", "HEAD")
            self.git("symbolic-ref", f"refs/remotes/{name}/HEAD", f"refs/remotes/{name}/main")
        self.git("update-ref", self.main, "HEAD")

    def read(self) -> Tree:
        return Tree.read(self._setup, self.top)

    def read_commit(self, revision: str) -> Tree:
        command = ["git", "archive", "--format=zip", revision]
        with ZipFile(BytesIO(subprocess.check_output(command, cwd=self.top, env=self._environment))) as archive:
            names = sorted(name for name in archive.namelist() if not name.endswith("/"))
            return Tree(self._setup, {name: archive.read(name).decode() for name in names})

    def read_history(self) -> list[Tree]:
        """Return main's commits, newest first."""
        return [self.read_commit(commit) for commit in self.git("rev-list", self.main).split()]

    def write(self, name: str, text: str) -> None:
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        (self.top / name).write_text(text)

    def commit(self) -> None:
        """Commit everything, without hooks."""
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=Change")

    def check_out_in_ci(self) -> Tree:
        """CI has only what is committed."""
        self.git("-C", str(self.ci_top), "checkout", "--force", "--detach", self._branches[-1])
        return Tree.read(self._setup, self.ci_top)

    @contextmanager
    def show_main_in_ci(self) -> Iterator[None]:
        self.git("-C", str(self.ci_top), "checkout", "--force", "--detach", self.main)
        try:
            yield
        finally:
            self.check_out_in_ci()

    @contextmanager
    def run_job(self) -> Iterator[dict[str, str]]:
        """Yield the variables of a pull request's job. CI's `origin` has main, whatever the engineer's remotes are."""
        self.git("update-ref", "refs/remotes/origin/target", self.main)
        try:
            yield {
                "CI": "true",
                "CI_MERGE_REQUEST_TARGET_BRANCH_NAME": "target",
                "CI_COMMIT_SHA": self.git("rev-parse", self._branches[-1]),
            }
        finally:
            self.git("update-ref", "-d", "refs/remotes/origin/target")

    def is_behind(self) -> bool:
        return not self.contains("HEAD", self.main)

    def contains(self, revision: str, ancestor: str) -> bool:
        return not self.git("rev-list", "-1", f"{revision}..{ancestor}")

    def find_merge_base(self) -> str:
        return self.git("merge-base", "HEAD", self.main)

    def find_pushed_tip(self) -> str:
        """Return an empty string if the branch has not been pushed."""
        return self.git("for-each-ref", "--format=%(objectname)", f"refs/remotes/origin/{self._branches[-1]}")

    def count_commits(self, revision: str) -> int:
        return int(self.git("rev-list", "--count", revision))

    def squash_into_main(self) -> None:
        commit = self.git("commit-tree", "-p", self.main, "-m", "Pull request", "HEAD^{tree}")
        self.git("update-ref", self.main, commit)

    @contextmanager
    def branch(self, commits_behind: int) -> Iterator[None]:
        """Work on a new branch, which may interrupt the work on another one."""
        interrupted = self.read()
        self._branches.append(f"work{len(self._branches)}")
        self._switch("-B", self._branches[-1], f"{self.main}~{commits_behind}")
        try:
            yield
        finally:
            self._leave(self._branches.pop(), interrupted)

    def _leave(self, branch: str, interrupted: Tree) -> None:
        if (self.top / ".git/rebase-merge").exists():
            self.git("rebase", "--abort")
        if (self.top / ".git/refs/remotes/origin" / branch).exists():
            self.git("push", "--delete", "origin", branch)
        if not self._branches:
            return
        self._switch(self._branches[-1])
        for name, text in interrupted.files.items():  # Git does not restore ignored files.
            self.write(name, text)

    def _switch(self, *arguments: str) -> None:
        self.git("checkout", "--force", *arguments)
        self.git("clean", "--force", "-d", "-x", f"--exclude={CLONE}")
