"""Every writer against every hazard. Each case asserts the hashes that the lock file accepts afterwards.

The file starts with every zh of acme/widget 1.0.0 and the h1 for macOS. Each writer is asked to lock Linux.
"""

import asyncio
import os
import re
from dataclasses import dataclass, replace
from unittest.mock import patch

import pytest
from builders.conflicts import conflict_markers
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, list_hashes, render_entry, render_header
from end_to_end.support.commands.write_gate import read_accepted_hashes
from end_to_end.support.mirrors.own_builds import render_approval
from end_to_end.support.registries.incidents import POLICY, deny_versions, pin
from end_to_end.support.registries.release_dates import V2_PATH, build_dates_response
from end_to_end.support.repositories.fix_project import LOCKED, MIRROR_URL, Project, render_rule
from end_to_end.support.repositories.rule_changes import APPROVALS
from end_to_end.support.tui.tui_state import accept_all

from lockwarden import api
from lockwarden.core.commands.loading import Selection
from lockwarden.demo.releases import Release
from lockwarden.demo.world import World

ADDS, CHOOSES, MERGES = range(3)
EXPECTED = {
    # Hazard: what a writer leaves that adds hashes, chooses a version, or merges a side with the offered release.
    "none": ("linux added", "offered", "offered"),
    "replaced package": ("unchanged", "unchanged", "in conflict"),
    "replaced package with a pin": ("unchanged", "unchanged", "in conflict"),
    "swapped mirror package": ("unchanged", "unchanged", "in conflict"),
    "new signer": ("linux added", "unchanged", "offered"),
    "rotation with its pin": ("linux added", "offered", "offered"),
    "bad signature": ("unchanged", "unchanged", "in conflict"),
    "ban": ("unchanged", "unchanged", "in conflict"),
    "young release": ("linux added", "unchanged", "in conflict"),
    "release of unknown age": ("linux added", "unchanged", "in conflict"),
    "approved build": ("linux added", "linux and own build added", "own build added"),
}


@dataclass
class Case:
    project: Project
    offered: Release
    their_hashes: list[str]
    world: World
    sources: tuple[str, ...]

    def run(self, *arguments: str) -> None:
        options = [f"--platform={LINUX}", *(f"--source={source}" for source in self.sources)]
        result = self.project.lockwarden.run(arguments[0], *options, *arguments[1:], folder=self.project.directory)
        assert result.code != 2, result.err

    def call(self, function) -> None:
        with patch.dict(os.environ, self.project.lockwarden.environment):
            function(self.project.directory, api.Options(platforms=[LINUX], sources=self.sources))

    def open_tui(self):
        return self.project.build_setup(self.world, source=self.sources)


def prepare(project: Project, hazard: str) -> Case:
    releases = project.releases
    published, mirrored, sources, offered, policy = ["old", "new"], [], (), "new", ""
    match hazard:
        case "replaced package" | "replaced package with a pin":
            published, offered = ["linux replaced"], "linux replaced"
            if hazard.endswith("pin"):
                policy = pin(releases["old"])
        case "swapped mirror package":
            mirrored, offered, sources = ["linux replaced"], "linux replaced", (MIRROR_URL,)
        case "approved build":
            mirrored, offered, sources = ["linux replaced"], "linux replaced", (MIRROR_URL, "direct")
        case "new signer" | "rotation with its pin":
            published, offered = ["old", "new, other key"], "new, other key"
            if hazard.endswith("pin"):
                policy = pin(releases["old"]) + pin(releases[offered])
        case "bad signature":
            for name in published:
                releases[name] = replace(releases[name], signature=releases["newest"].signature)
        case "ban":
            policy = deny_versions(">= 1.0.0")
        case "young release" | "release of unknown age":
            policy = render_rule("require", "min_age_days = 30")

    dates = {V2_PATH: build_dates_response(old=60, new=2)} if hazard == "young release" else {}
    world = project.publish(*published, mirrored=mirrored, sites=[("registry.terraform.io", dates)])
    case = Case(project, releases[offered], list_hashes(releases[offered], LOCKED), world, sources)
    project.write({POLICY: policy, LOCK_FILE: project.render("old", platforms=[DARWIN])})
    if hazard == "approved build":
        project.write({APPROVALS: render_approval(case)})
        case.their_hashes = [*list_hashes(releases["old"], [DARWIN]), case.offered.packages[LINUX].h1]
    return case


def fix(case: Case) -> None:
    case.project.require(case.offered.version)
    case.run("fix")


def fix_in_hook(case: Case) -> None:
    case.project.commit()
    case.project.require(case.offered.version)
    case.run("fix", "--names-follow", "main.tf")


def fix_with_api(case: Case) -> None:
    case.project.require(case.offered.version)
    case.call(api.fix)


def fix_in_tui(case: Case) -> None:
    case.project.require(case.offered.version)
    setup, selection = case.open_tui(), Selection(paths=(str(case.project.lock_file),))
    setup.fixes.save(asyncio.run(setup.fixes.preview(selection, setup.sources, setup.platforms)).changed)


def upgrade_pinned_root(case: Case) -> None:
    project = case.project
    project.require("1.0.0")
    project.commit()
    case.run("upgrade", f"widget={case.offered.version}", "--edit-constraints")
    locked = re.search(r'version += ("[^"]+")', project.lock_file.read_text())[1]
    assert locked in (project.directory / "main.tf").read_text()


def resolve(case: Case) -> None:
    ours = case.project.lock_file.read_text().removeprefix(render_header())
    theirs = render_entry(case.offered, case.their_hashes)
    case.project.lock_file.write_text(render_header() + conflict_markers(ours, theirs))
    case.run("resolve", "--write", "--platform=auto")


WRITERS = {
    "lock": (ADDS, lambda case: case.run("lock")),
    "API add_hashes": (ADDS, lambda case: case.call(api.add_hashes)),
    "TUI A": (ADDS, lambda case: accept_all(case.open_tui(), case.project.lock_file)),
    "fix": (CHOOSES, fix),
    "fix hook": (CHOOSES, fix_in_hook),
    "API fix": (CHOOSES, fix_with_api),
    "TUI f": (CHOOSES, fix_in_tui),
    "upgrade": (CHOOSES, lambda case: case.run("upgrade", f"widget={case.offered.version}")),
    "upgrade --edit-constraints": (CHOOSES, upgrade_pinned_root),
    "resolve": (MERGES, resolve),
}


@pytest.mark.parametrize("writer", WRITERS)
@pytest.mark.parametrize("hazard", EXPECTED)
def test_writer_against_hazard(project: Project, hazard: str, writer: str) -> None:
    case = prepare(project, hazard)
    kind, write = WRITERS[writer]
    before = read_accepted_hashes(project)
    linux, own = project.releases["old"].packages[LINUX].h1, case.offered.packages[LINUX].h1
    outcomes = {
        "unchanged": before,
        "linux added": before | {linux},
        "own build added": before | {own},
        "linux and own build added": before | {linux, own},
        "offered": set(case.their_hashes),
        "in conflict": set(),
    }
    write(case)
    assert read_accepted_hashes(project) == outcomes[EXPECTED[hazard][kind]]
