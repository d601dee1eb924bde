"""Use what the remote's default branch already has: entries that CI has accepted, and pins."""

import os
from contextlib import suppress
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.hook_range import read_hook_range
from lockwarden.core.git.changes import ChangedPaths
from lockwarden.core.git.history import find_remote_default_branch
from lockwarden.core.lockfile.model import LOCK_FILE_NAME, LockedProvider, LockFile
from lockwarden.core.policy.model import combine_policies
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.branch_advice import replace_pin_advice, rewrite_hints, suggest_update
from lockwarden.core.review.changes.model import BaseSide, EntryChange
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import GitError, InputError
from lockwarden.core.workspace.baseline.baselines import HEAD, Baseline
from lockwarden.core.workspace.baseline.lock_files import BaseLockFileCache
from lockwarden.core.workspace.baseline.policies import BaseFileCache, find_base_policies, find_nearest_policy
from lockwarden.core.workspace.change_effects import ChangeEffects
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.lock_files import LoadedLockFile
from lockwarden.core.workspace.roots import resolve_path


class DefaultBranch:
    """If there is no such branch or it cannot be read, the methods return their input."""

    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder
        self._baselines: dict[Path, Baseline | None] = {}
        self._lock_files = BaseLockFileCache()
        self._policies = BaseFileCache()

    def mark_inherited(self, file: LoadedLockFile) -> LoadedLockFile:
        """Mark the entries that the user's older rules must not block, because this branch's rules apply to them."""
        lock_file, context = file.lock_file, file.context
        if lock_file is None or not context.has_base:
            return file
        inherited = self._find_accepted_entries(lock_file, context) | self._find_entries_kept_by_merge(
            lock_file, context
        )
        if not inherited:
            return file
        return replace(file, context=replace(context, inherited=frozenset(inherited)))

    def _find_entries_kept_by_merge(self, lock_file: LockFile, context: ReviewContext) -> set[ProviderAddress]:
        """Return the user's committed entries, if a merge of this branch brings new rules that they may need."""
        ours, *merged = context.sides
        brings_rules = bool(merged) and context.proposed is not None
        is_relocated = bool(ours.renamed_from) or ours.is_relinked or ours.commit in context.commits_with_other_registry
        if not brings_rules or is_relocated or ours.lock_file is None:
            return set()
        tip = self._find_tip(lock_file)
        if any(side.commit != tip for side in merged):
            return set()
        return {entry.address for entry in lock_file.entries if _has_entry(ours.lock_file, entry)}

    def _find_accepted_entries(self, lock_file: LockFile, context: ReviewContext) -> set[ProviderAddress]:
        before = context.sides[0]
        accepted = self._read_accepted(lock_file, before)
        if accepted is None:
            return set()

        # Outside a merge, an entry that the change leaves alone still gets the checks that CI gives it.
        is_merging = len(context.sides) > 1 and self._has_same_registry(lock_file, context)
        is_edited = before.lock_file is None or before.lock_file.data != lock_file.data or bool(before.renamed_from)
        takes_whole_file = is_edited and accepted.data == lock_file.data
        inherited = set()
        for entry in lock_file.entries:
            if _has_entry(accepted, entry) and (is_merging or takes_whole_file or context.has_changed(entry)):
                inherited.add(entry.address)
        return inherited

    def _has_same_registry(self, lock_file: LockFile, context: ReviewContext) -> bool:
        """CI accepted this branch's entries only for the client and the registry that the root has there."""
        tip = self._find_tip(lock_file)
        if any(side.commit == tip for side in context.sides):
            return tip not in context.commits_with_other_registry
        return not context.commits_with_other_registry

    def _find_tip(self, lock_file: LockFile) -> str | None:
        with suppress(GitError):
            if baseline := self._open(Path(lock_file.path)):
                return baseline.tip.id
        return None

    def has_root(self, directory: Path) -> bool:
        """Return whether this branch has the root exactly as the working tree does."""
        with suppress(GitError):
            baseline = self._open(directory / LOCK_FILE_NAME)
            if baseline is not None and not self._reviews_own_commits(baseline):
                repository, commits = baseline.repository, [baseline.tip.id]
                change = ChangeEffects(self._finder, repository, commits, ChangedPaths(repository, commits))
                root = resolve_path(directory)
                return not change.affects_directory(root) and not change.paths.touches(root / LOCK_FILE_NAME)
        return False

    def advise_on_pins(self, file: FileResult) -> FileResult:
        """Replace each request for a pin that this branch has."""
        if file.review is None or not file.review.asks_for_pin:
            return file
        return replace(file, review=self._replace_pin_advice(file.review))

    def _replace_pin_advice(self, review: Review) -> Review:
        try:
            baseline = self._open(Path(review.lock_file.path))
            if baseline is None or self._is_merged(baseline):
                return review
            files = find_base_policies([baseline], review.lock_file).files
            policy = combine_policies(self._policies.load_policy(file, on_disk=None) for file in files)
        except InputError:
            return review

        advice = suggest_update(baseline.base)
        if any(provider.is_fix_refused for provider in review.providers):
            advice += ", and run `fix` again"
        rewrite = partial(replace_pin_advice, policy=policy, advice=advice)
        providers = tuple(rewrite_hints(provider, rewrite) for provider in review.providers)
        problems = tuple(replace(problem, hint=rewrite(problem.hint)) for problem in review.context.problems)
        return replace(review, providers=providers, context=replace(review.context, problems=problems))

    def _read_accepted(self, lock_file: LockFile, before: BaseSide) -> LockFile | None:
        with suppress(GitError):
            baseline = self._open(Path(lock_file.path))
            if baseline is None or self._reviews_own_commits(baseline):
                return None
            (side,) = self._lock_files.load_sides(baseline, lock_file, self._finder.second_reader)
            if side.is_relinked:
                return None
            if not side.renamed_from:
                return side.lock_file

            # The commit that moves a lock file is checked in full. Later merges bring edits to its old path.
            was_moved_earlier = before.lock_file is not None and not before.renamed_from
            if was_moved_earlier and _has_same_policy(baseline, Path(lock_file.path), side.renamed_from):
                return side.lock_file
        return None

    def _reviews_own_commits(self, baseline: Baseline) -> bool:
        """CI may run the hook with `--from-ref` after a push to this branch, which then cannot vouch for itself."""
        environ, repository = self._finder.environ, baseline.repository
        is_push = bool(environ.get("PRE_COMMIT_REMOTE_NAME"))
        if is_push or read_hook_range(environ) is None:
            return False
        return repository.find_merge_base(baseline.tip).id == repository.resolve_commit(HEAD).id

    def _is_merged(self, baseline: Baseline) -> bool:
        return baseline.repository.find_merge_base(baseline.tip).id == baseline.tip.id

    def _open(self, lock_file: Path) -> Baseline | None:
        """Return a baseline that reads only the branch's newest commit. Raises GitError."""
        repository = self._finder.find_repository(lock_file)
        # A change controls the remote of a submodule.
        if repository is None or not resolve_path(self._finder.directory).is_relative_to(repository.root):
            return None
        if repository.root not in self._baselines:
            baseline = None
            if tip := find_remote_default_branch(repository.git):
                baseline = Baseline.at_commit(repository, tip)
            self._baselines[repository.root] = baseline
        return self._baselines[repository.root]


def _has_entry(lock_file: LockFile, entry: LockedProvider) -> bool:
    return EntryChange.between(lock_file.entry(entry.address), entry) is None


def _has_same_policy(baseline: Baseline, path: Path, old_path: str) -> bool:
    """CI accepted a lock file's entries only under the policy of its old path. Raises GitError."""
    find_policy = partial(find_nearest_policy, baseline, baseline.tip)
    old_policy = find_policy(os.fsencode(old_path))
    return all(find_policy(alias) == old_policy for alias in baseline.repository.get_path_aliases(path))
