"""The write gate's table: each hazard, each writer, and the hashes that the lock file must accept afterwards.

Unless the hazard says otherwise, the file starts with every zh of acme/widget 1.0.0 and the h1 for macOS. Each writer
is asked to lock Linux. `test_write_gate.py` runs every cell, and `test_failed_requests.py` fails each of its requests.
"""

import asyncio
import os
import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import NamedTuple
from unittest.mock import patch

from builders.conflicts import conflict_markers
from builders.versioned_releases import DARWIN, LINUX, list_hashes, render_entry, render_header
from end_to_end.support.mirrors.own_builds import render_approval
from end_to_end.support.registries.incidents import POLICY, deny_versions, pin
from end_to_end.support.registries.release_dates import V2_PATH, build_dates_response
from end_to_end.support.repositories.fix_project import LOCKED, MIRROR_URL, Project, render_rule
from end_to_end.support.repositories.rule_changes import APPROVALS
from end_to_end.support.tui.tui_state import accept_all

from lockwarden import api
from lockwarden.core.commands.loading.state import Selection
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.demo.releases import Release
from lockwarden.demo.world import World
from lockwarden.tui.render.run_result import build_run_result

ADDS, CHOOSES, MERGES = range(3)
EXPECTED = {
    # Hazard: what a writer leaves that adds hashes, chooses a version, or merges a side with the offered release.
    "none": ("linux added", "offered", "offered"),
    "replaced package": ("unchanged", "unchanged", "in conflict"),
    "replaced package with a pin": ("unchanged", "unchanged", "in conflict"),
    "swapped mirror package": ("unchanged", "unchanged", "in conflict"),
    "honest mirror": ("linux added", "offered", "offered"),
    "swapped package of the old version": ("unchanged", "unchanged", "offered"),
    "swapped package of the new version": ("linux added", "unchanged", "in conflict"),
    "new signer": ("linux added", "unchanged", "in conflict"),
    "new signer without an h1": ("linux added", "unchanged", "in conflict"),
    "lost signature": ("linux added", "unchanged", "in conflict"),
    "rotation with its pin": ("linux added", "offered", "offered"),
    "bad signature": ("unchanged", "unchanged", "in conflict"),
    "ban": ("unchanged", "unchanged", "in conflict"),
    "young release": ("linux added", "unchanged", "in conflict"),
    "release of unknown age": ("linux added", "unchanged", "in conflict"),
    "approved build": ("linux added", "linux and own build added", "own build added"),
    "own build whose approval has expired": ("linux added", "unchanged", "in conflict"),
    "unapproved own build without zh": ("unchanged", "unchanged", "in conflict"),
    "edited version": ("unchanged", "offered", "in conflict"),
    "discarded side has another platform": ("linux added", "offered", "offered"),
}


class Result(NamedTuple):
    code: int
    report: str


@dataclass
class Case:
    project: Project
    old: Release
    offered: Release
    their_hashes: list[str]
    """What the other side of a merge, or a pull request, locks of the offered release."""
    world: World
    sources: tuple[str, ...]
    platforms: tuple[str, ...] = (LINUX,)

    @property
    def header(self) -> str:
        if self.old.host == "registry.opentofu.org":
            return render_header("tofu")
        return render_header()

    def lock(self, release: Release, hashes: list[str]) -> None:
        self.project.lock_file.write_text(self.header + render_entry(release, hashes))

    def run(self, command: str, *arguments: str) -> Result:
        options = [f"--platform={platform}" for platform in self.platforms]
        options += (f"--source={source}" for source in self.sources)
        result = self.project.lockwarden.run(command, *options, *arguments, folder=self.project.directory)
        assert result.code != 2, result.err
        return Result(result.code, result.out + result.err)

    def call(self, function) -> Result:
        with patch.dict(os.environ, self.project.lockwarden.environment):
            result = function(self.project.directory, api.Options(platforms=self.platforms, sources=self.sources))
        findings = (f"{item.severity}[{item.code}]: {item.message} {item.details}" for item in result.findings)
        return Result(result.exit_code, "\n".join(findings))

    def open_tui(self):
        return self.project.build_setup(self.world, source=self.sources, platform=self.platforms)


def prepare(project: Project, hazard: str) -> Case:
    """Publish the releases, and write the root."""
    releases = project.releases
    old, offered, published, mirrored, sources, policy = "old", "new", ["old", "new"], [], (), ""
    match hazard:
        case "replaced package" | "replaced package with a pin":
            published, offered = ["linux replaced"], "linux replaced"
            if hazard.endswith("pin"):
                policy = pin(releases["old"])
        case "swapped mirror package":
            mirrored, offered, sources = ["linux replaced"], "linux replaced", (MIRROR_URL,)
        case "honest mirror":
            mirrored, sources = ["old", "new"], (MIRROR_URL,)
        case "swapped package of the old version":
            mirrored, sources = ["linux replaced", "new"], (MIRROR_URL,)
        case "swapped package of the new version":
            mirrored, sources = ["old", "new, linux replaced"], (MIRROR_URL, "direct")
        case "approved build" | "own build whose approval has expired" | "unapproved own build without zh":
            mirrored, offered, sources = ["linux replaced"], "linux replaced", (MIRROR_URL, "direct")
        case "new signer" | "new signer without an h1" | "rotation with its pin":
            published, offered = ["old", "new, other key"], "new, other key"
            if hazard.endswith("pin"):
                policy = pin(releases["old"]) + pin(releases[offered])
        case "lost signature":  # Only OpenTofu installs a release without a key.
            old, offered = published = ["old for tofu", "new for tofu"]
            releases[offered] = replace(releases[offered], offered=())
        case "bad signature":
            for name in published:
                releases[name] = replace(releases[name], signature=releases["newest"].signature)
        case "ban":
            policy = deny_versions(">= 1.0.0")
        case "young release" | "release of unknown age":
            policy = render_rule("require", "min_age_days = 30")

    dates = {V2_PATH: build_dates_response(old=60, new=2)} if hazard == "young release" else {}
    world = project.publish(*published, mirrored=mirrored, sites=[("registry.terraform.io", dates)])
    case = Case(project, releases[old], releases[offered], list_hashes(releases[offered], LOCKED), world, sources)
    project.write({POLICY: policy})
    _write_lock_file(case, hazard)
    return case


def _write_lock_file(case: Case, hazard: str) -> None:
    project, hashes, own_build = case.project, list_hashes(case.old, [DARWIN]), case.offered.packages[LINUX].h1
    case.lock(case.old, hashes)
    match hazard:
        case "approved build":
            project.write({APPROVALS: render_approval(case)})
            case.their_hashes = [*hashes, own_build]
        case "own build whose approval has expired":
            project.write({APPROVALS: render_approval(case, age_in_days=1000)})
            case.lock(case.old, [*hashes, own_build])
            case.their_hashes = [*hashes, case.old.packages[LINUX].h1, own_build]
        case "unapproved own build without zh":
            case.lock(case.old, [own_build])
            case.their_hashes = [case.old.packages[DARWIN].h1, own_build]
        case "honest mirror" | "swapped package of the old version":  # A mirror supplies no zh.
            case.their_hashes = [case.offered.packages[platform].h1 for platform in LOCKED]
        case "new signer without an h1":  # No unknown platform stops the write, so only the signer's guard can.
            case.lock(case.old, list_hashes(case.old, []))
        case "edited version":
            project.commit()
            case.lock(case.offered, hashes)
        case "discarded side has another platform":
            case.their_hashes = list_hashes(case.offered, [LINUX])


def leave_as_is(case: Case) -> None:
    pass


def require_offered(case: Case) -> None:
    case.project.require(case.offered.version)


def commit_and_require_offered(case: Case) -> None:
    case.project.commit()
    require_offered(case)


def pin_old_version(case: Case) -> None:
    case.project.require(re.search(r'version += "([^"]+)"', case.project.lock_file.read_text())[1])
    case.project.commit()


def write_conflict(case: Case) -> None:
    ours = case.project.lock_file.read_text().removeprefix(case.header)
    theirs = render_entry(case.offered, case.their_hashes)
    case.project.lock_file.write_text(case.header + conflict_markers(ours, theirs))


def accept_all_in_tui(case: Case) -> Result:
    setup = case.open_tui()
    run = build_run_result(accept_all(setup, case.project.lock_file), setup)
    return Result(run.exit_code, render_text_report(run))


def fix_in_tui(case: Case, *upgrade: str) -> Result:
    setup, selection = case.open_tui(), Selection(paths=(str(case.project.lock_file),))
    preview = asyncio.run(setup.fixes.preview(selection, setup.sources, setup.platforms, upgrade))
    setup.fixes.save(preview.changed)
    return Result(preview.run.exit_code, render_text_report(preview.run))


def upgrade_pinned_root(case: Case) -> Result:
    result = case.run("upgrade", f"widget={case.offered.version}", "--edit-constraints")
    locked = re.search(r'version += ("[^"]+")', case.project.lock_file.read_text())[1]
    assert locked in (case.project.directory / "main.tf").read_text()
    return result


class Writer(NamedTuple):
    kind: int
    arrange: Callable[[Case], None]
    run: Callable[[Case], Result]
    """It may change only the lock file and `main.tf`."""


WRITERS = {
    "lock": Writer(ADDS, leave_as_is, lambda case: case.run("lock")),
    "API add_hashes": Writer(ADDS, leave_as_is, lambda case: case.call(api.add_hashes)),
    "TUI A": Writer(ADDS, leave_as_is, accept_all_in_tui),
    "fix": Writer(CHOOSES, require_offered, lambda case: case.run("fix")),
    "fix hook": Writer(CHOOSES, commit_and_require_offered, lambda case: case.run("fix", "--names-follow", "main.tf")),
    "API fix": Writer(CHOOSES, require_offered, lambda case: case.call(api.fix)),
    "TUI f": Writer(CHOOSES, require_offered, fix_in_tui),
    "TUI u": Writer(CHOOSES, leave_as_is, lambda case: fix_in_tui(case, f"widget={case.offered.version}")),
    "upgrade": Writer(CHOOSES, leave_as_is, lambda case: case.run("upgrade", f"widget={case.offered.version}")),
    "upgrade --edit-constraints": Writer(CHOOSES, pin_old_version, upgrade_pinned_root),
    "resolve": Writer(MERGES, write_conflict, lambda case: case.run("resolve", "--write", "--platform=auto")),
}
