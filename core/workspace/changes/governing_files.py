"""Decide whether a change edits the rules that govern a root: its policy, the approvals or the module lock."""

import os
from functools import cache, cached_property
from pathlib import Path

from lockwarden.core.terraform.configuration.parsing.names import may_define_root
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, SIGNATURE_FILES
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.disk_tree import DiskTree
from lockwarden.core.workspace.files.policy_files import list_policy_parts
from lockwarden.core.workspace.git.changes import ChangedPaths


class GoverningFiles:
    def __init__(self, changed: ChangedPaths, repository: Path, finder: ContextFinder) -> None:
        """If `repository` is a submodule, `changed` belongs to the outermost repository, whose rules apply too."""
        self._changed = changed
        self._repository = repository
        self._explicit_policy = finder.rules.explicit_policy
        self._tree = DiskTree(changed.repository.root, changed.repository.git.environ)
        self._has_policy_changed = cache(self._compare_policy)
        self._has_nearest_policy_changed = cache(self._compare_nearest_policy)

    def have_changed(self, directory: Path) -> bool:
        return self.has_module_lock_changed or self.have_rules_changed(directory)

    @cached_property
    def has_module_lock_changed(self) -> bool:
        return self._touches_at_top(MODULE_LOCK)

    @cached_property
    def directories_to_compare(self) -> list[Path]:
        """The directories in which the change adds, edits or deletes a policy, or to which it may move a root."""
        policies = (
            Path(path).parent for path in self._changed.found_by_suffix if path.endswith(f"/{POLICY_FILE_NAME}")
        )
        return sorted({*policies, *self.possibly_moved})

    @cached_property
    def possibly_moved(self) -> frozenset[Path]:
        """The directories that may have a root from elsewhere, and so another policy without any edit to one."""
        files = [Path(path) for path in self._changed.found_by_suffix if _belongs_to_root(path.rpartition("/")[2])]
        present = list(filter(os.path.lexists, files))
        deletes_files = len(present) < len(files)
        if not deletes_files:
            return frozenset()
        return frozenset(path.parent for path in present)

    def have_rules_changed(self, directory: Path) -> bool:
        """Return whether the change edits the directory's policy or the approvals."""
        if self._are_shared_rules_changed:
            return True
        return self._explicit_policy is None and self._has_nearest_policy_changed(directory)

    @cached_property
    def _are_shared_rules_changed(self) -> bool:
        outermost = self._changed.repository.root
        if any(map(self._touches_at_top, (APPROVALS_FILE, *SIGNATURE_FILES))):
            return True
        if self._explicit_policy is not None:
            return self._has_policy_changed(self._explicit_policy.path)
        is_submodule = self._repository != outermost
        return is_submodule and self._has_nearest_policy_changed(self._repository.parent)

    def _touches_at_top(self, name: str) -> bool:
        return any(self._changed.touches(top / name) for top in {self._changed.repository.root, self._repository})

    def _compare_nearest_policy(self, directory: Path) -> bool:
        """A policy that the change deletes was the nearest one too, so this needs the places and not the files."""
        for policy, _ in self._tree.list_policy_paths(f"{directory}/{LOCK_FILE_NAME}"):
            if os.path.lexists(policy) or str(policy) in self._changed.found:
                return self._has_policy_changed(policy)
        return False

    def _compare_policy(self, policy: Path) -> bool:
        """The keys and trusted roots that a policy names are part of it.

        A missing or invalid policy counts as changed, so that loading a root reports it.
        """
        if self._changed.touches(policy) or not os.path.exists(policy):  # noqa: PTH110 - pathlib may raise
            return True
        parts = list_policy_parts(self._tree, policy, policy.name)
        return parts.error is not None or any(map(self._changed.touches, parts.paths))


def _belongs_to_root(name: str) -> bool:
    return name == LOCK_FILE_NAME or may_define_root(name)
