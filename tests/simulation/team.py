"""The team's repository, and the machines on which it runs Lockwarden."""

import json
import shlex
import shutil
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

import yaml
from end_to_end.support.tui.tui_state import tui_without_screen
from servers.installed import Lockwarden

from simulation.clients import ModelClient, RealClient
from simulation.files import CLONE, Tree
from simulation.harm import find_harm, list_sides
from simulation.outside import TOKEN_VARIABLE, Outside
from simulation.reports import Run, read_alerts, read_verified
from simulation.repository import Repository
from simulation.setups import SetUp

_HOOKS = yaml.safe_load((Path(__file__).parents[2] / ".pre-commit-hooks.yaml").read_text(encoding="utf-8"))
_HOOK_ARGUMENTS = _HOOKS[0]["entry"].partition("lockwarden.cli ")[2].split()


class BrokenPromiseError(Exception):
    def __init__(self, promise: int, cause: str, detail: object = "") -> None:
        """`cause` is the same for all failures of one kind. Promise 0 is that the simulation itself is right."""
        super().__init__(f"promise {promise}: {cause}: {detail}")
        self.promise, self.cause = promise, cause


@dataclass
class Team:
    setup: SetUp
    repository: Repository
    outside: Outside
    lockwarden: Lockwarden
    model: ModelClient
    client: ModelClient | RealClient
    options: list[str] = field(default_factory=list)
    """The options that the team passes to every command."""
    main: Tree | None = None
    in_ci: Tree | None = None
    """What CI checked last."""
    transcript: list[str] = field(default_factory=list)
    recoveries: list[Callable[[], None]] = field(default_factory=list)
    """They end an outage or an attack, after the next pull request."""
    is_attacked: bool = False
    last_write_command: Sequence[str] = ()
    """The command that the engineer repeats when a hint says to try again."""
    root_names: set[str] = field(default_factory=set)
    """The names that new roots have had. None is used twice."""
    pull_requests: int = 0
    plain_jobs: int = 0
    """How many jobs a plain check has decided."""
    given_up: Counter = field(default_factory=Counter)
    """How often the engineer closed an honest pull request, by reason."""
    failed_reports: list[Run] = field(default_factory=list)
    """The first report on each honest change that failed."""

    @property
    def top(self) -> Path:
        return self.repository.top

    def read(self) -> Tree:
        return self.repository.read()

    def write(self, name: str, text: str) -> None:
        self.repository.write(name, text)

    def append(self, name: str, text: str) -> None:
        self.transcript.append(f"Add to {name}:\n{text}")
        self.write(name, self.read().files.get(name, "") + text)

    def git(self, *arguments: str) -> str:
        return self.repository.git(*arguments)

    def git_with_hooks(self, *arguments: str, has_token: bool) -> tuple[bool, Run | None]:
        """Return whether Git succeeded, and the hook's run if there was one."""

        def run_hook(names: Sequence[str], variables: Mapping[str, str]) -> Run:
            return self.run(*_HOOK_ARGUMENTS, *self.options, "--", *names, **variables, **_select_token(has_token))

        self.transcript.append(f"$ git {shlex.join(arguments)}")
        return self.repository.pre_commit.run_git(arguments, run_hook)

    def run(self, *arguments: str, folder: Path | None = None, has_cache: bool = True, **variables: str) -> Run:
        """Run Lockwarden as an engineer, or with an empty cache as bots and CI do."""
        if not has_cache:
            cache = self.top.with_name("empty cache")
            shutil.rmtree(cache, ignore_errors=True)
            variables["XDG_CACHE_HOME"] = str(cache)
        clone, before = self._read_clone(), self.read()
        result = self.lockwarden.run(*arguments, folder=folder or self.top, **variables)
        run = Run(arguments, result.code, result.err + result.out)
        self.transcript.append(f"$ lockwarden {shlex.join(arguments)}\n{run.text}[exit {run.code}]")
        if self._read_clone() != clone:
            raise BrokenPromiseError(6, "a command wrote in another repository", arguments)
        if (after := self.read()) != before:
            for cause, detail in find_harm(
                self.model, list_sides(before, after, partial(self.git, "show")), after, run
            ):
                raise BrokenPromiseError(8, cause, detail)
        return run

    def run_ci(self, *, base: str = "", has_token: bool = True, reads_modules: bool = True) -> Run:
        """Check the branch's last commit against main, unless another base is given."""
        self.in_ci = self.repository.check_out_in_ci()
        options = [] if reads_modules else ["--no-modules"]
        token = _select_token(has_token)
        if self.setup.runs_plain_check and not base:
            with self.repository.run_job() as variables:
                run = self._check_in_ci(*options, **variables, **token)
            # An old fault fails every plain check. The team then takes the manual's advice, `--affected-only`.
            if run.code == 0 or not self._is_main_failing():
                self.plain_jobs += 1
                return replace(run, is_plain=True)
        recipe = ("--recursive", "--affected-only", "--base", base or self.repository.main)
        return self._check_in_ci(*recipe, *options, **token)

    def _is_main_failing(self) -> bool:
        with self.repository.show_main_in_ci():
            return self._check_in_ci("--fetch-modules").code != 0

    def _check_in_ci(self, *options: str, **variables: str) -> Run:
        report = self.top.with_name("report.json")
        report.unlink(missing_ok=True)
        arguments = (*options, *self.options, "--report=json:../report.json")
        run = self.run("check", *arguments, folder=self.repository.ci_top, has_cache=False, **variables)
        if not report.exists():
            return run
        content = json.loads(report.read_text())
        return replace(run, alerts=tuple(read_alerts(content)), verified=frozenset(read_verified(content)))

    def ask_tui(self, root: str | None, *, has_token: bool) -> str:
        """Return the TUI's verdict on the commit, which is empty if it sees no change."""
        arguments, folder = self.all_roots, self.top
        if root is not None:
            arguments, folder = [], self.top / root
        with tui_without_screen():
            run = self.run(*arguments, *self.options, folder=folder, **_select_token(has_token))
        return run.text.partition("Header: ")[2].strip()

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
