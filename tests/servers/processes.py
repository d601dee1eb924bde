"""List running processes, on Linux and on systems without /proc."""

import contextlib
import subprocess
from pathlib import Path
from typing import NamedTuple


class Process(NamedTuple):
    pid: int
    parent: int
    command: str


def list_processes() -> list[Process]:
    if not Path("/proc/self/stat").exists():
        output = subprocess.check_output(["ps", "-A", "-ww", "-o", "pid=,ppid=,command="], text=True)
        rows = (line.split(None, 2) for line in output.splitlines())
        return [Process(int(pid), int(parent), command) for pid, parent, command in rows]
    processes = []
    for directory in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # The process has exited.
            parent = (directory / "stat").read_bytes().rpartition(b")")[2].split()[1]
            command = (directory / "cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")
            processes.append(Process(int(directory.name), int(parent), command))
    return processes


def find_processes(text: str) -> list[str]:
    """Return the command lines that contain `text`."""
    return [process.command for process in list_processes() if text in process.command]
