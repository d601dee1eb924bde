"""Promise 8: a write does no harm. It is judged after every command, whatever the exit code."""

import re
from collections.abc import Iterator
from dataclasses import replace

from lockwarden.demo.lockfile import LockEntry
from simulation.clients import ModelClient
from simulation.files import LOCK_FILE, Tree, join
from simulation.outside import Outside
from simulation.reports import Run
from simulation.setups import TEAM_PLATFORMS

_PARAGRAPH = re.compile(r"^\S.*(?:\n +.*)*", re.MULTILINE)
_WARNING = re.compile(r"\b(warning|error)[:\[]|omitted: [✗?]")


def find_harm(model: ModelClient, sides: list[Tree], after: Tree, run: Run) -> Iterator[tuple[str, str]]:
    """Yield each cause with its details. `sides` has the tree before the command, or both sides of a conflict."""
    for root in after.roots:
        if "<<<<<<<" in after.files.get(join(root, LOCK_FILE), ""):
            continue
        for address, new in after.read_entries(root).items():
            earlier = filter(None, (side.read_entries(root).get(address) for side in sides))
            same_release = [old for old in earlier if old.version == new.version]
            if any(_accepts_replacement(model.outside, old, new, after) for old in same_release):
                yield "a command accepted a replaced package", f"{address} in {root}"
            if _spreads_replacement(model.outside, sides[0], root, new, after, run):
                yield "a command accepted a package that another root contradicts", f"{address} in {root}"

        for platform in TEAM_PLATFORMS:
            if any(_find_failures(model, side, root, platform) for side in sides):
                continue
            for address in _find_failures(model, after, root, platform):
                if not _warns(run, address):
                    yield "a command broke `init` without a warning", f"{address} on {platform} in {root}"


def list_sides(before: Tree, after: Tree, read_stage) -> list[Tree]:
    """Put each side from Git's index in the place of the lock files that the command has resolved."""
    conflicts = (path for path in before.lock_files if "<<<<<<<" in before.files[path])
    resolved = [path for path in conflicts if before.files[path] != after.files[path]]
    if not resolved:
        return [before]
    stages = ({path: read_stage(f":{number}:{path}") + "\n" for path in resolved} for number in (2, 3))
    return [replace(before, files=before.files | files) for files in stages]


def _spreads_replacement(outside: Outside, before: Tree, root: str, new: LockEntry, after: Tree, run: Run) -> bool:
    own = before.read_entries(root).get(new.address)
    if own is not None and own.version == new.version:
        builds = (build for builds in outside.builds[new.address, new.version].values() for build in builds)
        accepted = {text for build in builds if set(build.hashes) & set(own.hashes) for text in build.hashes}
        new = replace(new, hashes=tuple(set(new.hashes) - accepted))
    for other_root in set(before.roots) - {root}:
        other = before.read_entries(other_root).get(new.address)
        if other is None or other.version != new.version or not _accepts_replacement(outside, other, new, after):
            continue
        # An `h1` may belong to a platform that a mirror lacks, so the promise asks only for a warning there.
        has_zh = any(text.startswith("zh:") for text in other.hashes)
        if has_zh or "cannot rule out" not in run.text:
            return True
    return False


def _accepts_replacement(outside: Outside, old: LockEntry, new: LockEntry, tree: Tree) -> bool:
    approvals = "".join(text for path, text in tree.files.items() if path.endswith("approvals.hcl"))
    for builds in outside.builds[new.address, new.version].values():
        # An approved build is a person's decision.
        unapproved = [build for build in builds if build.h1 not in approvals]
        was_locked = {build.h1 for build in unapproved if set(build.hashes) & set(old.hashes)}
        is_locked = {build.h1 for build in unapproved if set(build.hashes) & set(new.hashes)}
        if was_locked and is_locked - was_locked:
            return True
    return False


def _find_failures(model: ModelClient, tree: Tree, root: str, platform: str) -> set[str]:
    return model.find_mismatches(tree, root) | model.find_rejected(tree, root, platform)


def _warns(run: Run, address: str) -> bool:
    name = address.partition("/")[2]
    return any(name in text and _WARNING.search(text) for text in _PARAGRAPH.findall(run.text))
