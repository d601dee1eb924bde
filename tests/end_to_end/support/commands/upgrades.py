"""For tests of `upgrade`: lock a second provider, load the report's schema and run the advised command."""

import json
from pathlib import Path

from builders.versioned_releases import LINUX, list_hashes, render_entry
from end_to_end.support.repositories.fix_project import Project, list_commands
from end_to_end.support.repositories.pinned_roots import PinnedRoots

SCHEMA = json.loads((Path(__file__).parents[4] / "docs/report.schema.json").read_text())


def render_gadget(project: Project, *extra: str) -> str:
    release = project.releases["old gadget"]
    return render_entry(release, [*list_hashes(release, [LINUX]), *extra])


def follow(roots: PinnedRoots, output: str) -> None:
    (command,) = list_commands(output)
    roots.run(*command)
