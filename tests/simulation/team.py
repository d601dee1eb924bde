"""The team's repository, and the machines on which it runs Git and Lockwarden."""

import re
import shlex
import shutil
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

import yaml
from end_to_end.tui_state import tui_without_screen
from fakes.git_commands import git
from servers.installed import Lockwarden

from simulation.clients import ModelClient, RealClient
from simulation.files import CLONE, Tree
from simulation.outside import TOKEN_VARIABLE, Outside
from simulation.setups import SetUp

MAIN = "refs/remotes/origin/main"
_HOOKS = yaml.safe_load((Path(__file__).parents[2] / ".pre-commit-hooks.yaml").read_text(encoding="utf-8"))
_HOOK_ARGUMENTS = _HOOKS[0]["entry"].partition("lockwarden.cli ")[2].split()


class BrokenPromiseError(Exception):
    def __init__(self, promise: int, cause: str, detail: object = "") -> None:
        """`cause` is the same for all failures of one kind. Promise 0 is that the simulation itself is right."""
        super().__init__(f"promise {promise}: {cause}: {detail}")
        self.promise, self.cause = promise, cause


@dataclass(frozen=True)
class Run:
    arguments: tuple[str, ...]
    code: int
    text: str

    @property
    def alerts(self) -> set[str]:
        """The codes of the errors and warnings."""
        return set(re.findall(r"^(?:error|warning)\[([\w-]+)\]", self.text, re.MULTILINE))


@dataclass
class Team:
    setup: SetUp
    top: Path
    outside: Outside
    lockwarden: Lockwarden
    model: ModelClient
    client: ModelClient | RealClient
    options: list[str] = field(default_factory=list)
    """The options that the team passes to every command."""
    main: Tree | None = None
    transcript: list[str] = field(default_factory=list)
    recoveries: list[Callable[[], None]] = field(default_factory=list)
    """They end an outage or an attack, after the next pull request."""
    is_attacked: bool = False
    last_fix: Sequence[str] = ()
    pull_requests: int = 0
    failed_reports: list[Run] = field(default_factory=list)
    """The first report on each honest change that failed."""

    def read(self) -> Tree:
        return Tree.read(self.setup, self.top)

    def write(self, name: str, text: str) -> None:
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        (self.top / name).write_text(text)

    def append(self, name: str, text: str) -> None:
        self.transcript.append(f"Add to {name}:\n{text}")
        self.write(name, self.read().files.get(name, "") + text)

    def git(self, *arguments: str) -> str:
        return git(self.top, "-c", "user.name=Test", "-c", "user.email=test@example.test", *arguments)

    def stage(self) -> list[str]:
        """Stage everything, and return the names that pre-commit would pass to a hook."""
        self.git("add", "--all")
        return self.git("diff", "--staged", "--name-only", "--diff-filter=d").splitlines()

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=Change")

    def is_behind(self) -> bool:
        return bool(self.git("rev-list", "-1", f"HEAD..{MAIN}"))

    def merge_main(self) -> bool:
        """Start to merge main into the branch. Return False if there is a conflict."""
        self.transcript.append("$ git merge origin/main")
        try:
            self.git("merge", "--no-ff", "--no-commit", MAIN)
        except subprocess.CalledProcessError:
            return False
        return True

    def squash_into_main(self) -> None:
        commit = self.git("commit-tree", "-p", MAIN, "-m", "Pull request", "HEAD^{tree}").strip()
        self.git("update-ref", MAIN, commit)
        self.main = self.read()

    @contextmanager
    def branch(self, start: str = MAIN) -> Iterator[None]:
        """Work on a new branch, and then return to the current commit."""
        previous = self.git("rev-parse", "HEAD").strip()
        self.git("checkout", "--detach", start)
        try:
            yield
        finally:
            self.git("reset", "--hard", previous)
            self.git("clean", "--force", "-d")

    def run(self, *arguments: str, has_cache: bool = True, **variables: str) -> Run:
        """Run Lockwarden as an engineer, or with an empty cache as bots and CI do."""
        if not has_cache:
            cache = self.top.with_name("empty cache")
            shutil.rmtree(cache, ignore_errors=True)
            variables["XDG_CACHE_HOME"] = str(cache)
        clone = self._read_clone()
        result = self.lockwarden.run(*arguments, folder=self.top, **variables)
        run = Run(arguments, result.code, result.err + result.out)
        self.transcript.append(f"$ lockwarden {shlex.join(arguments)}\n{run.text}[exit {run.code}]")
        if self._read_clone() != clone:
            raise BrokenPromiseError(6, "a command wrote in another repository", arguments)
        return run

    def run_ci(self, *options: str, base: str = MAIN, has_token: bool = True) -> Run:
        arguments = ["--recursive", "--affected-only", "--base", base, *self.options, *options]
        return self.run("check", *arguments, has_cache=False, **_select_token(has_token))

    def run_hook(self, *, has_token: bool = True) -> Run:
        return self.run(*_HOOK_ARGUMENTS, *self.options, "--", *self.stage(), **_select_token(has_token))

    def ask_tui(self) -> str:
        """Return the TUI's verdict on the commit, which is empty if it sees no change."""
        with tui_without_screen():
            return self.run(*self.all_roots, *self.options).text.partition("Header: ")[2].strip()

    @property
    def is_compromised(self) -> bool:
        """Whether an attack is going on, or has left a package on main with only a warning, for lack of a pin."""
        locked = "".join(self.main.files.values())
        return self.is_attacked or any(hash_ in locked for hash_ in self.outside.foreign_hashes)

    @property
    def all_roots(self) -> list[str]:
        """The arguments that select every root, from the top of the repository."""
        if self.setup.layout == "top is a root":
            return ["-r"]
        return []

    def _read_clone(self) -> dict[str, str]:
        return Tree.read(self.setup, self.top / CLONE / "network").files


def _select_token(has_token: bool) -> dict[str, str]:
    if has_token:
        return {}
    return {TOKEN_VARIABLE: "expired"}
