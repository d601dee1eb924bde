"""Take a screenshot of the organisation report for the demo providers, using Chromium.

organisation_page.py DIRECTORY [--keep]   write organisation.png and, with --keep, organisation.html
"""

import asyncio
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterable
from dataclasses import replace
from datetime import UTC
from pathlib import Path
from shutil import which
from typing import Final

from lockwarden.cli.commands.organisation import render_organisation_report
from lockwarden.cli.interactive import demo
from lockwarden.core.audit.batch import audit_files
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.extras.organisation.committed_context import OrganisationPolicy
from lockwarden.core.extras.organisation.committed_lock_files import HEAD, LockFileReader, StateReader
from lockwarden.core.extras.organisation.reports.result import OrganisationResult
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables
from lockwarden.core.extras.organisation.repositories import find_repositories
from lockwarden.core.extras.organisation.run import (
    assemble_result,
    list_loaded_files,
    prepare_states,
    read_repositories,
)
from lockwarden.core.system.environment import get_utc_now
from lockwarden.demo.builder import DemoWorld, build_demo
from lockwarden.demo.lockfile import LockEntry
from lockwarden.demo.repository import write_lock_files

_TEAMS: Final = ("checkout", "identity", "ledger", "mobile", "platform", "search")
_FAILING_PROVIDERS: Final = frozenset(("compass", "gauge", "kiln", "ledger"))
"""Demo providers that have findings."""
_SIZE: Final = "1280,1100"
_COMMIT_OPTIONS: Final = (
    "-c",
    "user.name=Ada Example",
    "-c",
    "user.email=ada@example.test",
    "-c",
    "commit.gpgSign=false",
)


def create_clones(folder: Path, world: DemoWorld) -> None:
    """Create mostly healthy team repositories, an incomplete clone and a symlink."""
    healthy = [
        scenario.lock for scenario in world.scenarios if scenario.address.rpartition("/")[2] not in _FAILING_PROVIDERS
    ]
    failing = [scenario.lock for scenario in world.scenarios if scenario.lock not in healthy]
    first, used_once = healthy[0], healthy.pop()
    for team_index, team in enumerate(_TEAMS):
        for number in range(4):
            entries = [healthy[(team_index + number + step) % len(healthy)] for step in range(3)]
            if number == 0:
                entries.append(failing[team_index % len(failing)])
            _create_repository(folder / team / f"service-{number + 1}", entries)
    _create_repository(folder / "platform" / "modules", [*healthy[:2], *failing[2:4]])
    _create_repository(folder / "search" / "sandbox", [replace(first, hashes=first.hashes[:1]), used_once])
    _create_repository(folder / "docs", [])
    _create_repository(folder / "mobile" / "half-cloned", healthy[:1])
    (folder / "mobile" / "half-cloned" / ".git" / "HEAD").write_text("", encoding="ascii")
    (folder / "mobile" / "elsewhere").symlink_to("/srv")


def audit_clones(folder: Path, world: DemoWorld) -> OrganisationResult:
    """Audit the clones against the demo servers."""
    runtime, options = demo.build_demo_runtime(world, latency=0.0), demo.build_demo_options(world)
    policy = OrganisationPolicy(None)
    files = LockFileReader(runtime.second_reader, None)
    reader = StateReader(environ=runtime.environ, files=files, policy=policy, now=runtime.now())
    repositories = find_repositories((folder.name,), directory=folder.parent)
    states = prepare_states(
        read_repositories(repositories, reader), today=runtime.now().astimezone(UTC).date(), seen=None
    )
    run = asyncio.run(audit_files(list_loaded_files(states), options, runtime, ignore_event))
    return assemble_result(states, run, policy_files=policy.files, standards_at=HEAD)


def _create_repository(folder: Path, entries: Iterable[LockEntry]) -> None:
    folder.mkdir(parents=True)
    _run_git(folder, "init", "--quiet", "--template=", "--initial-branch=main")
    unique_entries = {entry.address: entry for entry in entries}.values()
    (folder / "README").write_text("made for a picture\n", encoding="ascii")
    if unique_entries:
        write_lock_files(folder, {"infra": list(unique_entries)})
    _run_git(folder, "add", "--all")
    _run_git(folder, *_COMMIT_OPTIONS, "commit", "--quiet", "--message", "as it is")


def _run_git(folder: Path, *args: str) -> None:
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "GIT_CONFIG_NOSYSTEM": "1"}
    subprocess.run(["git", *args], cwd=folder, env=environment, check=True)  # noqa: S607


def take_screenshot(page: Path, target: Path) -> None:
    """Capture the top of a local page, using a temporary Chromium profile."""
    program = which("chromium") or which("chromium-browser") or which("google-chrome")
    if program is None:
        sys.exit("cannot take the screenshot: chromium is not installed")
    with tempfile.TemporaryDirectory(prefix="lockwarden-chromium-") as profile:
        args = ["--headless", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", f"--user-data-dir={profile}"]
        screenshot_args = [f"--screenshot={target}", f"--window-size={_SIZE}", page.as_uri()]
        subprocess.run([program, *args, *screenshot_args], check=True, capture_output=True)


def main() -> None:
    """Write the screenshot to the directory given on the command line."""
    target = Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory(prefix="lockwarden-page-") as name:
        root = Path(name)
        world = build_demo(root / "demo", now=get_utc_now())
        folder = root / "clones"
        create_clones(folder, world)
        page = root / "organisation.html"
        page.write_text(
            render_organisation_report(
                OrganisationTables(result=audit_clones(folder, world)), "html", generated_at=get_utc_now()
            ),
            encoding="utf-8",
        )
        if "--keep" in sys.argv:
            (target / page.name).write_bytes(page.read_bytes())
        take_screenshot(page, target / "organisation.png")


if __name__ == "__main__":
    main()
