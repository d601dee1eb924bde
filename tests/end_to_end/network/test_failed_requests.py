"""Run each cell of the write gate's table again, once for each of its requests, while only that request fails.

The command must give its healthy result, or leave the entry alone and name the failure.
"""

import re
import shutil
from collections.abc import Iterator
from contextlib import ExitStack
from typing import NamedTuple

import pytest
from builders.thorough import THOROUGH
from end_to_end.support.commands.gate_table import EXPECTED, WRITERS, Case, Writer, prepare
from end_to_end.support.commands.write_gate import read_accepted_hashes
from end_to_end.support.repositories.fix_project import Project
from servers.https import make_world_handler
from servers.in_process import SPEEDUPS

from lockwarden.demo.world import Response, World

BUSY = Response(status=503, headers=(("Retry-After", "0"),))
# These fail a release in the same way as its version list and its signature, so only a thorough run fails them too.
REDUNDANT_REQUESTS = () if THOROUGH else ("/terraform.json", "/SHA256SUMS")
ACCUSATIONS = {
    # Each pattern, with a hazard for which `fix` prints it.
    "republished with": "replaced package",
    r"deny \{": "replaced package",
    "may have swapped": "swapped package of the old version",
    "remove th(is|e) hash": "own build whose approval has expired",
}


def propose_their_entry(case: Case) -> None:
    case.project.commit()
    case.lock(case.offered, case.their_hashes)


COMMANDS = WRITERS | {"check --base": Writer(-1, propose_their_entry, lambda case: case.run("check", "--base=HEAD"))}


class FailingWorld:
    """A world that records its requests, and responds to one of them with HTTP 503."""

    def __init__(self, world: World, failing: str) -> None:
        self.hosts, self.requests = world.hosts, set()
        self._world, self._failing = world, failing

    def respond(self, host: str, path: str) -> Response:
        self.requests.add(host + path)
        if host + path == self._failing:
            return BUSY
        return self._world.respond(host, path)


class Run(NamedTuple):
    code: int
    report: str
    hashes: frozenset[str]
    requests: set[str]

    @property
    def problem_codes(self) -> set[str]:
        return set(re.findall(r"(?:error|warning)\[([\w-]+)\]", self.report))

    @property
    def accusations(self) -> set[str]:
        return {pattern for pattern in ACCUSATIONS if re.search(pattern, self.report)}


class Sweep:
    """Runs one command repeatedly, each time from the same files and a cold cache."""

    def __init__(self, project: Project, hazard: str, command: str) -> None:
        self._case, self._command = prepare(project, hazard), COMMANDS[command]
        self._world = self._case.world
        # Without `auto`, the user has named every platform that they need.
        self._case.platforms += ("auto",)
        self._command.arrange(self._case)
        self._files = {path: path.read_text() for path in (project.lock_file, project.directory / "main.tf")}
        self.original = frozenset(read_accepted_hashes(project))

    def run(self, failing: str = "") -> Run:
        project = self._case.project
        shutil.rmtree(project.lockwarden.environment["XDG_CACHE_HOME"], ignore_errors=True)
        for path, text in self._files.items():
            path.write_text(text)
        self._case.world = world = FailingWorld(self._world, failing)
        project.server.serve(make_world_handler(world))
        code, report = self._command.run(self._case)
        return Run(code, report, frozenset(read_accepted_hashes(project)), world.requests)


def list_broken_rules(failed: Run, healthy: Run, original: frozenset[str]) -> Iterator[str]:
    # An entry that keeps all its hashes may get those of the new ones that could be verified.
    if failed.hashes not in {original, healthy.hashes} and not original < failed.hashes < healthy.hashes:
        yield "writes what a healthy run does not"
    if failed.code == 0 and healthy.code != 0:
        yield "passes"
    if "fix-refused" in failed.problem_codes - healthy.problem_codes:
        yield "refuses, instead of being incomplete"
    if accusations := failed.accusations - healthy.accusations:
        yield f"accuses: {accusations}"
    outcomes = {(run.code, run.hashes, frozenset(run.problem_codes)) for run in (failed, healthy)}
    if len(outcomes) > 1 and not re.search(r"\b503\b", failed.report):
        yield "does not name the failure"


@pytest.fixture(autouse=True)
def _skip_slow_work() -> Iterator[None]:
    """Give the API and the TUI the shortcuts that the commands have."""
    with ExitStack() as stack:
        for speedup in SPEEDUPS:
            stack.enter_context(speedup())
        yield


def iter_cells() -> Iterator:
    """CI fails each hazard's requests under each kind of command. The commands of one kind take turns.

    They share their rules, and `test_write_gate.py` runs every cell without a failed request.
    """
    for turn, hazard in enumerate(EXPECTED):
        for command, writer in COMMANDS.items():
            same_kind = [name for name, other in COMMANDS.items() if other.kind == writer.kind]
            is_in_ci = command == same_kind[turn % len(same_kind)] or hazard == "none"
            yield pytest.param(hazard, command, marks=() if is_in_ci else pytest.mark.thorough)


@pytest.mark.parametrize(("hazard", "command"), list(iter_cells()))
def test_one_failed_request(project: Project, hazard: str, command: str) -> None:
    sweep = Sweep(project, hazard, command)
    healthy, broken = sweep.run(), []
    for request in sorted(request for request in healthy.requests if not request.endswith(REDUNDANT_REQUESTS)):
        failed = sweep.run(failing=request)
        rules = list(list_broken_rules(failed, healthy, sweep.original))
        if rules:
            broken.append(f"While {request} fails, the command {' and '.join(rules)}:\n{failed.report}")
    assert not broken, "\n".join(broken)


@pytest.mark.parametrize(("pattern", "hazard"), ACCUSATIONS.items())
def test_sweep_recognises_each_accusation(project: Project, pattern: str, hazard: str) -> None:
    assert pattern in Sweep(project, hazard, "fix").run().accusations
