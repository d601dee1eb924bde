"""Run the commands of one scenario against its registry."""

import shutil
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from benchmarks.processes import Usage, create_environment, run
from benchmarks.releases import ProviderSet, Release
from benchmarks.server import Registry


@dataclass(frozen=True)
class Runner:
    directory: Path
    registry: Registry
    providers: ProviderSet
    releases: list[Release]
    rounds: int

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
        self.registry.downloads.clear()
        usage = run(command, directory=directory, environ=self.environ)
        return replace(usage, downloads=len(self.registry.downloads))

    def measure(self, commands: Mapping[str, Callable[[], Usage]]) -> dict[str, list[Usage]]:
        """Alternate between the commands, so that a change in machine load affects them all."""
        rounds = [{name: command() for name, command in commands.items()} for _ in range(self.rounds)]
        return {name: [results[name] for results in rounds] for name in commands}
