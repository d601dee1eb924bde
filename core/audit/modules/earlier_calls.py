"""Find the module calls that a root already had at the merge base.

A branch that is behind may keep such a call, although the base has deleted its entry since: the merge takes the base's
edit of the call. A call that the branch adds would be left without an entry.
"""

import os
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.rules.acceptance import is_lockable
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.workspace.context_finder import ContextFinder


class _Call(NamedTuple):
    key: str
    entry_key: tuple[str, str]


class EarlierCalls:
    """Reads each root once, and only if asked. Blocks. Raises GitError."""

    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder
        self._by_root: dict[str, Collection[_Call]] = {}

    def includes(self, listed: ListedCall, listing: ModuleListing) -> bool:
        if listing.path not in self._by_root:
            self._by_root[listing.path] = self._read(listing)
        # A commit does not have the files of a remote module, so the call in the checkout stands for the nested ones.
        written = [listed] if listed.is_editable else _list_remote_parents(listed, listing)
        earlier = self._by_root[listing.path]
        return bool(written) and all(_Call(call.key, call.entry_key) in earlier for call in written)

    def _read(self, listing: ModuleListing) -> Collection[_Call]:
        from lockwarden.core.workspace.baseline.committed_roots import list_committed_calls
        from lockwarden.core.workspace.baseline.moved_roots import find_old_directory

        finder, directory = self._finder, Path(os.path.realpath(listing.path))
        baseline = finder.history.find_baselines(Path(listing.path, LOCK_FILE_NAME), finder.base)[-1]
        root = find_old_directory(directory, baseline) or directory
        placements = finder.get_model().list_placements(directory)
        calls = list_committed_calls(root, placements, baseline.repository, baseline.merge_base.id, finder.environ)
        return {_Call(listed.key, listed.entry_key) for listed in calls}


def _list_remote_parents(listed: ListedCall, listing: ModuleListing) -> list[ListedCall]:
    parents = (other for other in listing.calls if listed.key.startswith(f"{other.key}."))
    return [parent for parent in parents if parent.is_editable and is_lockable(parent)]
