"""Roots can share a lock file through symlinks. A write to it must respect the policy of each of them."""

import os
from collections.abc import Iterable
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.trust.policy.model import combine_policies
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.layout.roots import format_path_from


def add_shared_policies(
    lock_file: LockFile, context: ReviewContext, finder: ContextFinder, selected: Iterable[str] = ()
) -> ReviewContext:
    """`selected` are the lock file's other names in this run. Raises InputError for an unusable policy."""
    path = Path(lock_file.path)
    names = set(selected)
    roots = finder.get_model().find_use(path).roots
    if len(roots) > 1:
        links = (root / LOCK_FILE_NAME for root in roots)
        names.update(format_path_from(path.parent, link) for link in links if os.path.lexists(link))
    names.discard(lock_file.path)
    if not names:
        return context

    layers = list(context.policy.layers)
    for name in sorted(names):
        layers += finder.load_rules(replace(lock_file, path=name)).policy.layers
    return context.with_policy(combine_policies(layers))
