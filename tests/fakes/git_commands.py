"""Run Git in a test directory, isolated from user and system configuration."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

NO_MAINTENANCE = ("-c", "maintenance.auto=false")
"""Prevents commits from starting background maintenance."""


def git(folder: Path, *args: str) -> str:
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "GIT_CONFIG_NOSYSTEM": "1"}
    return subprocess.run(
        ["git", *NO_MAINTENANCE, *args], cwd=folder, env=environment, check=True, capture_output=True, text=True
    ).stdout
