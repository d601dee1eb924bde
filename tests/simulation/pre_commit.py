"""Run Git with hooks, and do what pre-commit does before it starts Lockwarden.

Real Git decides which hook runs, with which index and variables. The hook script only hands these to the test process,
because starting pre-commit and Lockwarden for every commit would take most of the simulation's time.
"""

import os
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from simulation.reports import Run

RunHook = Callable[[Sequence[str], Mapping[str, str]], Run]
"""Starts Lockwarden's hook with file names and environment variables."""

_START, _END = "--- hook starts", "--- hook waits"
_SCRIPT = f"""#!/bin/sh
exec >&2
echo "{_START}"
echo "STAGE=${{0##*/}}"
[ $# = 0 ] || {{ read -r refs; echo "PUSH=$1 $2 $refs"; }}
env
echo "{_END}"
read -r code <"${{0%/*}}/reply"
exit "$code"
"""


@dataclass
class PreCommit:
    top: Path
    hooks: Path
    environment: Mapping[str, str]

    def install(self) -> None:
        self.hooks.mkdir()
        os.mkfifo(self.hooks / "reply")
        for stage in ("pre-commit", "pre-merge-commit", "pre-push"):
            (self.hooks / stage).write_text(_SCRIPT)
            (self.hooks / stage).chmod(0o755)

    def run_git(self, arguments: Sequence[str], run_hook: RunHook) -> tuple[bool, Run | None]:
        """Return whether Git succeeded, and Lockwarden's run if there was one."""
        command = ["git", "-c", f"core.hooksPath={self.hooks}", *arguments]
        options = {"stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE, "text": True}
        run = None
        with subprocess.Popen(command, cwd=self.top, env=self.environment, **options) as process:
            for line in process.stderr:
                if line.rstrip() != _START:
                    continue
                variables = _read_variables(process.stderr)
                code = 1
                try:
                    run = self._run_stage(variables, run_hook)
                    code = run.code if run else 0
                finally:
                    (self.hooks / "reply").write_text(f"{code}\n")
        return process.returncode == 0, run

    def _run_stage(self, variables: dict[str, str], run_hook: RunHook) -> Run | None:
        from_git = {name: value for name, value in variables.items() if name.startswith("GIT")}
        if variables["STAGE"] == "pre-push":
            return self._run_at_push(variables["PUSH"], from_git, run_hook)
        with self._hide_unstaged_edits(from_git):
            return run_hook(self._list_staged(from_git), from_git)

    def _list_staged(self, variables: Mapping[str, str]) -> list[str]:
        if not (self.top / ".git/MERGE_HEAD").exists():
            return self._keep_existing(self._git(variables, "diff", "--staged", "--name-only"))
        message = (self.top / ".git/MERGE_MSG").read_text().splitlines()
        conflicted = [line.lstrip("#").strip() for line in message if line.startswith(("\t", "#\t"))]
        (tree,) = self._git(variables, "write-tree")
        merged = self._git(variables, "diff", "--name-only", "-m", tree, "HEAD", "MERGE_HEAD", "--")
        return self._keep_existing(sorted({*conflicted, *merged}))

    def _run_at_push(self, push: str, variables: Mapping[str, str], run_hook: RunHook) -> Run | None:
        remote, url, local_ref, end, remote_ref, start = push.split()
        is_new_branch = not start.strip("0")
        if is_new_branch:
            commits = self._git(variables, "rev-list", end, "--topo-order", "--reverse", "--not", f"--remotes={remote}")
            if not commits:
                return None
            (start,) = self._git(variables, "rev-parse", f"{commits[0]}^")
        names = self._keep_existing(self._git(variables, "diff", "--name-only", f"{start}...{end}"))
        from_pre_commit = {
            "PRE_COMMIT_FROM_REF": start,
            "PRE_COMMIT_TO_REF": end,
            "PRE_COMMIT_LOCAL_BRANCH": local_ref,
            "PRE_COMMIT_REMOTE_BRANCH": remote_ref,
            "PRE_COMMIT_REMOTE_NAME": remote,
            "PRE_COMMIT_REMOTE_URL": url,
        }
        return run_hook(names, {**variables, **from_pre_commit})

    @contextmanager
    def _hide_unstaged_edits(self, variables: Mapping[str, str]) -> Iterator[None]:
        """Untracked files stay where they are."""
        paths = [self.top / name for name in self._git(variables, "diff", "--name-only")]
        edited = {path: path.read_bytes() for path in paths if path.exists()}
        if paths:
            self._git(variables, "checkout", "--", ".")
        try:
            yield
        finally:
            for path in paths:
                path.unlink()
            for path, data in edited.items():
                path.write_bytes(data)

    def _keep_existing(self, names: Sequence[str]) -> list[str]:
        return [name for name in names if (self.top / name).exists()]

    def _git(self, variables: Mapping[str, str], *arguments: str) -> list[str]:
        environment = {**self.environment, **variables}
        return subprocess.check_output(["git", *arguments], cwd=self.top, env=environment, text=True).splitlines()


def _read_variables(lines: Iterator[str]) -> dict[str, str]:
    variables = {}
    for line in lines:
        if line.rstrip() == _END:
            break
        name, _, value = line.rstrip("\n").partition("=")
        variables[name] = value
    return variables
