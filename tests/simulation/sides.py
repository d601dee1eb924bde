"""The commits that a merge or a push brings together. The simulation knows the target branch, which a hook does not."""

from dataclasses import dataclass

from simulation.files import Tree
from simulation.repository import ORIGIN_MAIN, Repository


@dataclass(frozen=True)
class Sides:
    action: str
    before: Tree
    after: Tree
    default_branch: Tree | None
    """The merge base with the default branch of `origin`."""
    merged: tuple[Tree, ...] = ()
    replaced: tuple[Tree, ...] = ()
    """The old tip of a force push."""

    @classmethod
    def of_merge(cls, repository: Repository) -> Sides:
        """HEAD is the merge commit."""
        before, after, main = map(repository.read_commit, ("HEAD^1", "HEAD", "HEAD^2"))
        return cls("a merge", before, after, _read_default_branch(repository), merged=(main,))

    @classmethod
    def of_push(cls, repository: Repository) -> Sides:
        """HEAD is about to be pushed."""
        old_tip = repository.find_pushed_tip()
        own_commits = _count_commits_since(repository, repository.main)
        before, merged, replaced = f"HEAD~{own_commits}", (), ()
        if old_tip and own_commits and not repository.contains("HEAD", old_tip):
            replaced = (repository.read_commit(old_tip),)
        elif old_tip:
            before = old_tip
        else:
            # In a fork, pre-commit's range includes the commits of upstream that the fork lacks.
            before = f"HEAD~{_count_commits_since(repository, '--remotes=origin')}"

        merge_base = repository.find_merge_base()
        if not repository.contains(before, merge_base):
            merged = (repository.read_commit(merge_base),)
        after, default_branch = repository.read_commit("HEAD"), _read_default_branch(repository)
        return cls("a push", repository.read_commit(before), after, default_branch, merged, replaced)

    @property
    def with_rules(self) -> tuple[Tree, ...]:
        return (self.before, *self.merged)

    @property
    def others(self) -> tuple[Tree, ...]:
        return (*self.merged, *self.replaced)


def _read_default_branch(repository: Repository) -> Tree | None:
    if not repository.has_remote:
        return None
    return repository.read_commit(repository.git("merge-base", "HEAD", ORIGIN_MAIN))


def _count_commits_since(repository: Repository, published: str) -> int:
    return int(repository.git("rev-list", "--count", "--first-parent", "HEAD", "--not", published))
