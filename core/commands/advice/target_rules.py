"""Load the rules of the branch's likely targets, so that no hint asks for a pin or an approval that they have."""

from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.trust.policy.model import combine_policies
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.baseline.approvals import load_newer_approvals
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.baseline.policies import find_base_policies, label_nearest
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.policy_files import PolicyCache
from lockwarden.core.workspace.git.branches import list_long_lived_branches
from lockwarden.core.workspace.git.revisions import count_commits_since
from lockwarden.core.workspace.layout.roots import resolve_path


class TargetAdvisor:
    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder
        self._targets: dict[Path, list[Baseline]] = {}
        self._policies = PolicyCache()

    def advise(self, file: FileResult) -> FileResult:
        review = file.review
        if review is None or not review.needs_new_rule:
            return file
        policies, approvals = [], []
        with suppress(InputError):
            for target in self._list_targets(Path(review.lock_file.path)):
                tip = Baseline.at_commit(target.repository, target.tip)
                found = find_base_policies([tip], review.lock_file).found
                policy = combine_policies(self._policies.load(label_nearest(item, None)) for item in found)
                policies.append((target.base, policy))
                newer = load_newer_approvals(target, policy, review.context.now)
                approvals.append((target.base, newer))
        review = review.with_hint_facts(target_policies=tuple(policies), target_approvals=tuple(approvals))
        return replace(file, review=review)

    def _list_targets(self, lock_file: Path) -> list[Baseline]:
        """Return the long-lived branches that this one left last, and that have moved on since. Raises GitError."""
        repository = self._finder.repositories.find(lock_file)
        # A change controls the remote of a submodule.
        if repository is None or not resolve_path(self._finder.directory).is_relative_to(repository.root):
            return []
        if repository.root not in self._targets:
            distances = {
                tip: count_commits_since(repository.git, tip) for tip in list_long_lived_branches(repository.git)
            }
            nearest = [tip for tip, distance in distances.items() if distance == min(distances.values())]
            targets = (
                replace(Baseline.at_commit(repository, tip), merge_base=repository.find_merge_base(tip))
                for tip in nearest
            )
            self._targets[repository.root] = [target for target in targets if target.merge_base.id != target.tip.id]
        return self._targets[repository.root]
