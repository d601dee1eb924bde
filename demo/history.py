"""Give the demo a Git history, so that its lock file has uncommitted upgrades."""

import os
import shutil
import subprocess
from dataclasses import replace

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import LockEntry, render_demo_lock_file
from lockwarden.demo.scenario import DemoScenario, get_h1_hashes, signed_hashes


def commit_previous_versions(world: DemoWorld, *, search_path: str) -> None:
    """Commit the lock file as it was before the upgrades. Without a working Git, the demo has no history."""
    environ = {"PATH": search_path, "GIT_CONFIG_NOSYSTEM": "1", "GIT_CONFIG_GLOBAL": os.devnull}
    git = ("git", "-c", "user.name=Demo", "-c", "user.email=demo@example.test", "-c", "maintenance.auto=false")
    directory, current = world.lock_file.parent, world.lock_file.read_bytes()
    world.lock_file.write_bytes(render_demo_lock_file(map(_build_previous_entry, world.scenarios)).encode())
    try:
        for arguments in (("init", "-b", "main"), ("add", world.lock_file.name), ("commit", "-m", "Lock providers")):
            subprocess.run((*git, *arguments), cwd=directory, env=environ, check=True, capture_output=True, timeout=30)
    except (OSError, subprocess.SubprocessError):
        shutil.rmtree(directory / ".git", ignore_errors=True)
    finally:
        world.lock_file.write_bytes(current)


def _build_previous_entry(scenario: DemoScenario) -> LockEntry:
    previous, lock = scenario.previous, scenario.lock
    if previous is None:
        return lock
    with_h1 = {platform for platform, package in scenario.release.packages.items() if package.h1 in lock.hashes}
    h1_hashes = get_h1_hashes(previous.packages, *with_h1.intersection(previous.packages))
    return replace(lock, version=previous.version, hashes=(*signed_hashes(previous), *h1_hashes))
