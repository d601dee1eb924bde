"""Run a program in an isolated environment and measure its time and memory."""

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

LOCKWARDEN: Final = str(Path(sys.executable).with_name("lockwarden"))

# A child's peak memory includes what it inherits, so a small launcher starts the program.
_LAUNCHER: Final = """
import json, os, subprocess, sys, time
start = time.perf_counter()
process = subprocess.Popen(sys.argv[1:], stderr=subprocess.STDOUT)
_, status, usage = os.wait4(process.pid, 0)
seconds = time.perf_counter() - start
peak = usage.ru_maxrss * (1 if sys.platform == "darwin" else 1024)
json.dump([os.waitstatus_to_exitcode(status), seconds, usage.ru_utime + usage.ru_stime, peak], sys.stderr)
"""


class RunError(Exception):
    """A measured program failed or produced a wrong result."""


@dataclass(frozen=True)
class Usage:
    seconds: float
    cpu_seconds: float
    """User and system time, including child processes."""
    peak_bytes: int
    """The peak resident memory of the largest process."""
    downloads: int = 0
    baseline: Usage | None = None
    """The same command in the same round, run with the release given by `--baseline`."""


def create_environment(home: Path) -> dict[str, str]:
    """Return variables that keep all configuration and caches in `home`."""
    home.mkdir(parents=True, exist_ok=True)
    (home / "empty.tfrc").touch()
    return {
        **{f"XDG_{kind}_HOME": str(home / kind.lower()) for kind in ("CACHE", "CONFIG", "DATA", "STATE")},
        "PATH": os.environ["PATH"],
        "HOME": str(home),
        "LANG": "C.UTF-8",
        "TF_CLI_CONFIG_FILE": str(home / "empty.tfrc"),
        "CHECKPOINT_DISABLE": "1",
    }


def run(
    command: Sequence[str], *, directory: Path, environ: Mapping[str, str], expected: Collection[int] = (0,)
) -> Usage:
    """Run a program. Raises RunError for an unexpected exit code."""
    with tempfile.TemporaryFile() as output:
        launcher = subprocess.run(
            [sys.executable, "-I", "-S", "-c", _LAUNCHER, *command],
            cwd=directory,
            env=environ,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.PIPE,
            check=True,
        )
        code, *usage = json.loads(launcher.stderr)
        if code not in expected:
            output.seek(0)
            raise RunError(
                f"`{' '.join(command)}` exited with {code}:\n{output.read()[-2000:].decode(errors='replace')}"
            )
    return Usage(*usage)
