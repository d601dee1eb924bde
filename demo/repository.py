"""Build the repository of `demo --all`: several roots whose lock files have uncommitted upgrades."""

import os
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import NAME, LockEntry, render_demo_lock_file
from lockwarden.demo.scenario import DemoScenario, get_h1_hashes, signed_hashes

_ENVIRONMENTS: Final = ("dev", "staging", "prod")
POLICY: Final = ".lockwarden.hcl"
_WITHOUT_MAC: Final = "envs/staging"
"""The root whose upgrade lost an `h1`."""


def build_demo_repository(world: DemoWorld, *, search_path: str) -> tuple[Path, tuple[Path, ...]]:
    """Return the repository and its lock files, relative to it. Without a working Git, the demo has no history.

    The root `infra` locks every scenario that needs no policy. The other roots lock the upgraded providers.
    """
    top = world.directory / "repository"
    upgraded = [scenario for scenario in world.all_scenarios if scenario.previous is not None]
    roots = {"infra": world.scenarios, **{f"envs/{name}": upgraded for name in _ENVIRONMENTS}}
    write_lock_files(top, {root: list(map(_build_previous_entry, scenarios)) for root, scenarios in roots.items()})
    (top / POLICY).write_text("".join(scenario.policy for scenario in world.all_scenarios), encoding="utf-8")
    commit_all(top, search_path)
    entries = {root: [scenario.lock for scenario in scenarios] for root, scenarios in roots.items()}
    *others, last = upgraded
    entries[_WITHOUT_MAC] = [*(scenario.lock for scenario in others), _drop_h1(last, "darwin_arm64")]
    write_lock_files(top, entries)
    return top, tuple(Path(root, NAME) for root in roots)


def write_lock_files(top: Path, entries: Mapping[str, Sequence[LockEntry]]) -> None:
    """Write each root's lock file and requirements. `entries` is keyed by the root's path below `top`."""
    for root, locked in entries.items():
        (top / root).mkdir(parents=True, exist_ok=True)
        (top / root / NAME).write_bytes(render_demo_lock_file(locked).encode())
        requirements = "".join(map(_render_requirement, locked))
        configuration = f"terraform {{\n  required_providers {{\n{requirements}  }}\n}}\n"
        (top / root / "versions.tf").write_text(configuration, encoding="utf-8")


def _render_requirement(entry: LockEntry) -> str:
    _, namespace, name = entry.address.split("/")
    settings = f'source = "{entry.address}"'
    if entry.constraints:
        settings += f', version = "{entry.constraints}"'
    return f"    {namespace}-{name} = {{ {settings} }}\n"


def commit_all(top: Path, search_path: str) -> None:
    """Create a Git repository with one commit. If Git is missing or fails, leave a plain directory."""
    commands = (
        ("init", "-b", "main"),
        # Approvals record this identity, so the tutorial needs no extra step if the user has none.
        ("config", "user.name", "Demo"),
        ("config", "user.email", "demo@example.test"),
        ("add", "."),
        ("commit", "-m", "Lock providers"),
    )
    try:
        for arguments in commands:
            run_git(top, arguments, search_path)
    except OSError, subprocess.SubprocessError:
        shutil.rmtree(top / ".git", ignore_errors=True)


def commit_edits(top: Path, subject: str, search_path: str) -> None:
    """Add a commit to the repository of `commit_all`, if there is one."""
    if (top / ".git").exists():
        with suppress(OSError, subprocess.SubprocessError):
            run_git(top, ("commit", "--all", "-m", subject), search_path)


def run_git(top: Path, arguments: Sequence[str], search_path: str, *, stdin: bytes = b"") -> None:
    """Run Git without the user's configuration. Raises OSError or SubprocessError."""
    environ = {"PATH": search_path, "GIT_CONFIG_NOSYSTEM": "1", "GIT_CONFIG_GLOBAL": os.devnull}
    command = ("git", "-c", "maintenance.auto=false", *arguments)
    subprocess.run(command, cwd=top, env=environ, input=stdin, check=True, capture_output=True, timeout=30)


def _drop_h1(scenario: DemoScenario, platform: str) -> LockEntry:
    dropped = scenario.release.packages[platform].h1
    return replace(scenario.lock, hashes=tuple(hash_ for hash_ in scenario.lock.hashes if hash_ != dropped))


def _build_previous_entry(scenario: DemoScenario) -> LockEntry:
    previous, lock = scenario.previous, scenario.lock
    if previous is None:
        return lock
    with_h1 = {platform for platform, package in scenario.release.packages.items() if package.h1 in lock.hashes}
    h1_hashes = get_h1_hashes(previous.packages, *with_h1.intersection(previous.packages))
    return replace(lock, version=previous.version, hashes=(*signed_hashes(previous), *h1_hashes))
