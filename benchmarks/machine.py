"""Describe the hardware and the program versions."""

import os
import platform
import re
import shutil
import subprocess
from importlib.metadata import version
from pathlib import Path
from typing import Final

CLIENTS: Final = ("terraform", "tofu")
TFUPDATE: Final = "tfupdate"
PEERS: Final = (*CLIENTS, TFUPDATE)


def find_clients() -> list[str]:
    return [client for client in CLIENTS if shutil.which(client)]


def describe_machine(baseline: str | None) -> str:
    cpuinfo = Path("/proc/cpuinfo")
    model = re.search(r"model name\s*:\s*(.*)", cpuinfo.read_text("utf-8")) if cpuinfo.exists() else None
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    programs = [f"Lockwarden {version('lockwarden')}", f"Python {platform.python_version()}"]
    if baseline is not None:
        programs.append(f"baseline {_read_version(baseline, '--version')}")
    programs += map(_read_version, find_clients())
    if shutil.which(TFUPDATE):
        programs.append(f"{TFUPDATE} {_read_version(TFUPDATE, '--version')}")
    return (
        f"{model[1] if model else platform.machine()}, {os.cpu_count()} cores, {memory / 2**30:.0f} GiB, "
        f"{platform.system()}, load average {os.getloadavg()[0]:.1f} at the start. {', '.join(programs)}."
    )


def _read_version(client: str, argument: str = "version") -> str:
    environ = {**os.environ, "CHECKPOINT_DISABLE": "1"}
    result = subprocess.run([client, argument], env=environ, capture_output=True, text=True, timeout=60, check=True)
    return (result.stdout or result.stderr).partition("\n")[0]
