"""Load what a topic branch's pull request will be judged by, once its uncommitted rules are committed.

Until then, the rules on disk apply to the review and to a plain `check`. Both would pass what the job rejects.
"""

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.loading.state import LoadedState
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import ClientSettings
from lockwarden.core.values.errors import ApprovalsError, PolicyError
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.core.workspace.changes.uncommitted import HookInput, PendingCommit
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.model import BaseKind


def names_target(finder: ContextFinder) -> bool:
    """Return whether the user has named a base other than HEAD."""
    return finder.base not in {"", HEAD} and not finder.has_automatic_base


def add_target(
    commit: PendingCommit, state: LoadedState, finder: ContextFinder, settings_for: Callable[[LockFile], ClientSettings]
) -> PendingCommit:
    """Raises GitError."""
    base = finder.automatic_base
    is_topic_branch = base is not None and finder.has_automatic_base and base.kind is BaseKind.BRANCH
    if not (is_topic_branch or names_target(finder)) or commit.work is None or not commit.work.rules:
        return commit

    # The review has compared the configurations already, and the rules do not change that result.
    as_job = replace(finder, configurations=None)
    if base is not None and is_topic_branch:
        as_job = replace(as_job, automatic_base=replace(base, applies_rules=True))
    at_target = {}
    for file in state.files:
        if file.lock_file is None or file.is_deleted:
            continue
        if any(map(file.context.change.has_changed, file.lock_file.entries)):
            with suppress(ApprovalsError, PolicyError):  # `check` reports rules that it cannot read.
                loaded = replace(file, context=as_job.load_context(file.lock_file))
                at_target[Path(file.path)] = HookInput(loaded, settings_for(file.lock_file))
    return replace(commit, at_target=at_target)
