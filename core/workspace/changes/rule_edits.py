"""Find the policies and approvals that a change edits, and compare them with their old versions. Needs no network."""

import os
from collections.abc import Hashable, Iterable, Iterator
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.review.model.rule_comparison import RuleComparison, RuleEdit, compare_approvals
from lockwarden.core.trust.policy.comparison.policies import compare_policies
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import ApprovalsError, GitError, PolicyError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.stored_rules import StoredRules


def compare_rule_files(lock_files: Iterable[str], finder: ContextFinder) -> RuleComparison | None:
    """Compare the rules of these lock files, which need not exist. Return None if the change edits none of them.

    Raises InputError if a new policy or the new approvals are invalid.
    """
    comparer = _FileComparer(finder)
    governed: dict[RuleEdit, set[str]] = {}
    in_use = set()
    for lock_file in sorted(lock_files, key=os.path.lexists, reverse=True):
        for edit in comparer.iter_edits(Path(lock_file)):
            # Real roots know best which policy a file replaces, because they can be followed through a move.
            if os.path.lexists(lock_file):
                in_use.add(edit.path)
            elif edit.path in in_use:
                continue
            governed.setdefault(edit, set()).add(lock_file)
    if not governed:
        return None
    edits = [replace(edit, lock_files=frozenset(paths)) for edit, paths in governed.items()]
    edits.sort(key=lambda edit: (not edit.is_policy, edit.path))
    return RuleComparison(base=finder.base, edits=tuple(edits))


class _FileComparer:
    """Compares each pair of files once, however many roots it governs."""

    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder
        self._known: dict[Hashable, RuleEdit | None] = {}

    def iter_edits(self, lock_file: Path) -> Iterator[RuleEdit]:
        try:
            new = self._finder.rules.read_new_rules(lock_file)
        except PolicyError:
            # A root reports its own invalid policy. One that governs no root must not fail an unrelated change.
            if os.path.lexists(lock_file) or not self._finder.rules.was_policy_unusable(lock_file, self._finder.base):
                raise
            return
        yield from filter(None, (self._find_policy_edit(lock_file, new), self._find_approvals_edit(lock_file, new)))

    def _find_policy_edit(self, lock_file: Path, new: StoredRules) -> RuleEdit | None:
        try:
            old = self._finder.rules.restore_old_policy(new, lock_file, self._finder.base)
        except (GitError, PolicyError) as error:
            path = self._format_path(self._finder.rules.locate_policy(lock_file))
            is_removed = new.policy_file is None
            return RuleEdit(is_policy=True, path=path, old_path=path, is_removed=is_removed, old_error=error.message)
        key = ("policy", old.policy_version, new.policy_version)
        if key not in self._known:
            self._known[key] = self._compare_policies(old, new)
        return self._known[key]

    def _compare_policies(self, old: StoredRules, new: StoredRules) -> RuleEdit | None:
        # A policy with the same text can still differ in the key files that it names.
        changes = compare_policies(old.policy, _keep_enclosing_bans(new.policy, old.policy))
        current = new.policy_file or old.policy_file
        if current is None or (old.policy_version == new.policy_version and not changes):
            return None
        old_path = ""
        if old.policy_file is not None:
            old_path = self._format_path(old.policy_file.path)
        is_left = new.policy_file is None and os.path.lexists(current.path)
        old_mistakes = {warning.subject for warning in old.policy.warnings}
        new_bans = {denial.rule for denial in new.policy.denials} & {change.new_rule for change in changes}
        return RuleEdit(
            is_policy=True,
            path=self._format_path(current.path),
            old_path=old_path,
            is_removed=new.policy_file is None and not is_left,
            is_left=is_left,
            warnings=tuple(warning for warning in new.policy.warnings if warning.subject not in old_mistakes),
            new_bans=frozenset(map(str, new_bans)),
            changes=changes,
            has_effect=old.policy.rules != new.policy.rules,
        )

    def _find_approvals_edit(self, lock_file: Path, new: StoredRules) -> RuleEdit | None:
        key = ("approvals", new.approvals.path)
        if key not in self._known:
            self._known[key] = self._compare_approvals(lock_file, new)
        return self._known[key]

    def _compare_approvals(self, lock_file: Path, new: StoredRules) -> RuleEdit | None:
        path, is_removed = self._format_path(new.approvals.path), new.approvals.file is None
        try:
            old = self._finder.rules.restore_old_approvals(new, lock_file, self._finder.base)
        except (ApprovalsError, GitError) as error:
            return RuleEdit(is_policy=False, path=path, old_path=path, is_removed=is_removed, old_error=error.message)
        if old.approvals.signed_version == new.approvals.signed_version:
            return None

        changes = tuple(compare_approvals(old.approvals.approvals, new.approvals.approvals))
        # Even a new comment breaks a signature.
        is_signed = old.approvals.signature is not None or new.approvals.signature is not None
        return RuleEdit(
            is_policy=False,
            path=path,
            old_path=path if old.approvals.file else "",
            is_removed=is_removed,
            changes=changes,
            has_effect=bool(changes) or is_signed,
        )

    def _format_path(self, path: Path) -> str:
        return os.path.relpath(path, os.path.realpath(self._finder.directory))


def _keep_enclosing_bans(new: Policy, old: Policy) -> Policy:
    """A new nested policy removes no ban of the policy above it, unless it may lift that ban."""
    if new.list_ignores(ProblemCode.DENIAL_NOT_APPLIED):
        return new
    kept = (ban for ban in new.enclosing_denials if ban in old.denials)
    return replace(new, denials=(*new.denials, *kept))
