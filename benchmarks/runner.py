"""Run the commands of one scenario against its registry."""

import shutil
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from benchmarks.machine import PEERS
from benchmarks.processes import LOCKWARDEN, Usage, create_environment, run
from benchmarks.releases import ProviderSet, Release
from benchmarks.server import Registry


@dataclass
class Runner:
    directory: Path
    registry: Registry
    providers: ProviderSet
    releases: list[Release]
    rounds: int
    baseline: str | None = None
    """The `lockwarden` program of an earlier release, which repeats each measured command."""
    program: str = LOCKWARDEN
    """The program that a command which starts with LOCKWARDEN runs. It is the baseline during the baseline's turn."""

    @property
    def environ(self) -> dict[str, str]:
        return create_environment(self.directory / "home") | self.registry.environ

    def create_directory(self, name: str) -> Path:
        """Return an empty directory, replacing any earlier one of that name."""
        directory = self.directory / name
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        return directory

    def run(self, directory: Path, *command: str, cold: bool = False) -> Usage:
        """Run a command that must succeed. `cold` deletes all caches first."""
        if cold:
            self.create_directory("home")
        if command[0] == LOCKWARDEN:
            command = self.program, *command[1:]
        self.registry.downloads.clear()
        usage = run(command, directory=directory, environ=self.environ)
        return replace(usage, downloads=len(self.registry.downloads))

    def measure(self, commands: Mapping[str, Callable[[], Usage]]) -> dict[str, list[Usage]]:
        """Alternate between the commands, so that a change in machine load affects them all."""
        runs: dict[str, list[Usage]] = {name: [] for name in commands}
        for round_number in range(self.rounds):
            for name, command in commands.items():
                if name in PEERS:
                    runs[name].append(command())
                else:
                    usage, baseline = self.repeat_with_baseline(command, round_number)
                    runs[name].append(replace(usage, baseline=baseline))
        return runs

    def repeat_with_baseline[Result](
        self, command: Callable[[], Result], round_number: int
    ) -> tuple[Result, Result | None]:
        """Return the result of this release, and that of the baseline if there is one."""
        if self.baseline is None:
            return command(), None
        # The second run of a pair finds more files in the page cache, so the two releases take turns to go first.
        if round_number % 2 == 0:
            result = command()
            return result, self._run_with(self.baseline, command)
        baseline_result = self._run_with(self.baseline, command)
        return command(), baseline_result

    def _run_with[Result](self, program: str, command: Callable[[], Result]) -> Result:
        self.program = program
        try:
            return command()
        finally:
            self.program = LOCKWARDEN
