"""Find the branches whose files a mainline has taken without their commits, by a squash or a rebase."""

import os
import posixpath
import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from functools import cache
from typing import Final, NamedTuple

from lockwarden.core.workspace.git.changed_paths import list_all_changes
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.topic_branches import FileChange

_OPERATION: Final = "find the merged branches"
_GLOB_CHARACTER: Final = re.compile(r"[*?[\\]")


class ProposedFiles(NamedTuple):
    fork_point: str
    changes: Sequence[FileChange]


def find_squashed(git: Git, by_tip: Mapping[str, ProposedFiles], mainline: str) -> set[str]:
    """Return the tips of which every file occurs in the mainline's commits since the fork. Raises GitError.

    The mainline may have changed such a file again. What it had before the fork proves nothing: that is a rollback.
    """
    if not by_tip:
        return set()
    fork_points = {files.fork_point for files in by_tip.values()}
    oldest = git.run("merge-base", "--octopus", mainline, *fork_points, operation=_OPERATION).stdout.decode().strip()
    names = {posixpath.basename(os.fsdecode(change.path)) for files in by_tip.values() for change in files.changes}
    patterns = sorted(_GLOB_CHARACTER.sub(r"\\\g<0>", name) for name in names)

    commits_by_file: defaultdict[tuple[str, str], set[str]] = defaultdict(set)
    for commit in list_all_changes(git, mainline, patterns, stop=oldest):
        for logged in commit.changes:
            commits_by_file[logged.path, logged.new_id].add(commit.id)

    @cache
    def list_commits_since(fork_point: str) -> frozenset[str]:
        listing = git.check_output("rev-list", mainline, f"^{fork_point}", "--", operation=_OPERATION)
        return frozenset(listing.decode().split())

    def was_squashed(files: ProposedFiles) -> bool:
        commits = [commits_by_file.get((os.fsdecode(change.path), change.new), set()) for change in files.changes]
        # Most branches are ruled out without another Git process.
        return all(commits) and not any(map(list_commits_since(files.fork_point).isdisjoint, commits))

    return {tip for tip, files in by_tip.items() if was_squashed(files)}
