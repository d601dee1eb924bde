"""Run the `lockwarden` command in the test process, a subprocess or a terminal."""

import contextlib
import json
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from builders.schema import find_schema_errors

from lockwarden.cli.main import main
from servers.in_process import run_in_process
from servers.terminal import Terminal, run_in_terminal
from servers.warm import ForkedProcess, start_forked

PROGRAM = Path(sys.executable).with_name("lockwarden")
COMMAND_TIMEOUT = 300
"""Seconds before a command is considered hung."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CommandResult:
    """The exit code and output of a command."""

    code: int
    out: str
    err: str

    @property
    def report(self) -> Any:
        """The JSON report on stdout, validated against the published schema."""
        assert find_schema_errors(self.out) == ()
        return json.loads(self.out)

    def verdicts(self, name: str) -> dict[str, str]:
        """Return the verdict of each hash of the named provider."""
        provider = self.provider(name)
        return {row["hash"]: row["verdict"] for row in provider["hashes"]}

    def provider(self, name: str) -> Any:
        """Return the named provider from the first lock file that contains it."""
        for lock_file in self.report["lock_files"]:
            for provider in lock_file["providers"]:
                if provider["address"].endswith(f"/{name}"):
                    return provider
        raise AssertionError(f"{name} is not in the report")


@dataclass(frozen=True, slots=True, kw_only=True)
class Lockwarden:
    """A command runner with a fixed environment."""

    environment: Mapping[str, str]
    temporary: Path
    """The command's temporary directory, which should be empty after a run."""

    def run(self, *arguments: str | Path, folder: Path, expected: int | None = None, **extra: str) -> CommandResult:
        """Run the command in-process with `extra` environment variables.

        Fail on a traceback or an unexpected exit code. Use `run_subprocess` if the test needs a real process.
        """
        code, out, err = run_in_process(
            lambda: main(list(map(str, arguments))), folder=folder, environment={**self.environment, **extra}
        )
        return _check_result(code, out, err, expected)

    def run_subprocess(
        self, *arguments: str | Path, folder: Path, expected: int | None = None, **extra: str
    ) -> CommandResult:
        """Like `run`, but in a separate process."""
        process = start_forked(arguments, folder=folder, environment={**self.environment, **extra})
        out, err = process.communicate(COMMAND_TIMEOUT)
        return _check_result(process.wait(), out, err, expected)

    def start(self, *arguments: str | Path, folder: Path) -> ForkedProcess:
        """Start the command. The caller must wait for it to exit."""
        return start_forked(arguments, folder=folder, environment=self.environment)

    def in_terminal(
        self,
        *arguments: str | Path,
        folder: Path,
        results: int | None = None,
        columns: int = 120,
        typed: bytes = b"",
        **extra: str,
    ) -> contextlib.AbstractContextManager[Terminal]:
        """Run the command in a pseudo-terminal. See `run_in_terminal` for the options."""
        environment = {**self.environment, **extra}
        return run_in_terminal(
            arguments,
            folder=folder,
            environment=environment,
            results=results,
            columns=columns,
            typed=typed,
            forked=True,
        )

    def leftovers(self) -> list[str]:
        """Return leftover temporary files and partial downloads."""
        cache = Path(self.environment["XDG_CACHE_HOME"])
        return [str(path) for path in (*self.temporary.iterdir(), *cache.rglob("*.part"))]


def _check_result(code: int, out: str, err: str, expected: int | None) -> CommandResult:
    output = f"{out}\n{err}"
    assert "Traceback" not in output, output
    assert expected is None or code == expected, f"{code}: {output}"
    return CommandResult(code=code, out=out, err=err)
