"""Find the recorded constraints of a partly read root that came from its own files, and have been edited since.

The lock file does not say where a term came from. Every other term may belong to the unread part, and still applies.
"""

import os
from collections.abc import Set as AbstractSet
from contextlib import suppress
from pathlib import Path

from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.commands.repair_plans.versions.selection import collect_terms
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values.constraints import Operator, Term, VersionConstraints
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.baseline.committed_roots import CommittedRoots, find_on_disk
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.revisions import list_path_history


def find_replaced_terms(entry: LockedProvider, target: FixTarget, finder: ContextFinder) -> frozenset[Term]:
    if target.knows_all_constraints(entry.address):
        return frozenset()
    recorded = frozenset(VersionConstraints.parse(entry.constraints).terms)
    readable = frozenset(collect_terms(target.list_requirements(entry.address)))
    added, unexplained = readable - recorded, recorded - readable
    if not added or not unexplained:
        return frozenset()

    # 1. Git shows what the same files required when the lock file last changed.
    with suppress(GitError, ToolError):
        earlier = _read_earlier_terms(entry, target, finder)
        if earlier is not None and earlier <= recorded:
            return unexplained & earlier

    # 2. Without that history, as in a shallow clone, a bump is recognised by its operator.
    return frozenset(old for old in unexplained if _is_bumped(old, unexplained, added))


def _read_earlier_terms(entry: LockedProvider, target: FixTarget, finder: ContextFinder) -> set[Term] | None:
    """Return None if the lock file was never committed. Raises GitError or ToolError."""
    model, path = finder.get_model(), Path(target.lock_file.path)
    repository = finder.repositories.require(path)
    git_path = os.fsencode(os.path.relpath(model.files.resolve(path), repository.root))
    commits = list_path_history(repository.git, repository.resolve_commit("HEAD").id, [git_path], limit=1)
    if not commits:
        return None

    # A file that is no longer read may have become the unread part.
    still_read = {Path(item.path) for item in target.list_requirements(entry.address)}
    committed, terms = CommittedRoots(model, finder.environ), set()
    for root in target.roots:
        required = committed.read(root, target.client, repository, commits[0].id)
        earlier = required.group_by_provider(target.client).get(entry.address, ())
        terms.update(collect_terms(item for item in earlier if find_on_disk(Path(item.path), repository) in still_read))
    return terms


def _is_bumped(old: Term, unexplained: AbstractSet[Term], added: AbstractSet[Term]) -> bool:
    """Of two similar terms, either may be the unread part's. An exclusion is added to, and never bumped."""
    similar = [term for term in unexplained if _get_symbol(term) == _get_symbol(old)]
    has_successor = any(_get_symbol(term) == _get_symbol(old) for term in added)
    return has_successor and len(similar) == 1 and old.operator is not Operator.NOT_EQUAL


def _get_symbol(term: Term) -> str:
    if term.operator in {Operator.PATCHES, Operator.MINORS}:
        return "~>"
    return term.operator
