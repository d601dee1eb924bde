"""The state of one lock file and its pure transitions."""

from collections.abc import Hashable
from pathlib import Path

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.release_scope.requested_platforms import add_policy_platforms, resolve_platforms
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.reports.model.file_results import build_file_result
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.editing.writing import find_unsaved_decisions
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes
from lockwarden.core.review.model.decisions import Decisions
from lockwarden.core.review.review import Review
from lockwarden.core.values import Platform, Severity
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.changes.edited_files import EditedFile, FileKind
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind
from lockwarden.tui.state.progress import Progress


class Session(Struct, frozen=True, kw_only=True):
    """One file or root under review, with its audit options and progress."""

    sources: tuple[SourceSpec, ...]
    platforms: PlatformChoice
    base: str = ""
    """The base revision, or an empty string for none."""
    uses_base_rules: bool = False
    """See `LoadResult.uses_base_rules`."""
    review: Review | None = None
    progress: Progress = msgspec.field(default_factory=Progress)
    """Only `Files.session` sets it."""
    placeholder: Placeholder | None = None
    """Shown instead of the review, if set."""
    failure: LockwardenError | None = None
    """The error that aborted the last audit."""
    load_problems: tuple[Problem, ...] = ()
    """The lock file's syntax errors and warnings."""
    planned_sources: Hashable = None
    """See `LoadResult.sources`."""
    unlocked_root: FileResult | None = None
    """Set if this is a root without a lock file."""
    is_possible_root: bool = False
    """Whether `unlocked_root` may be a module. Only the steps after the audit find such a directory."""
    edit: EditedFile | None = None
    """Set if this is a deleted lock file, or an edited policy, approvals file or module lock."""
    rule_problems: tuple[Problem, ...] = ()
    """The effects of the edit to this policy or approvals file."""
    is_comparing_rules: bool = False
    """Whether `rule_problems` still lacks the results of the roots under the new rules."""
    commit_problems: tuple[Problem, ...] = ()
    """Problems that affect only a commit, such as another version in Git's index."""
    module_problems: tuple[Problem, ...] = ()
    """The root's module calls that the module lock lacks."""
    merge_problem: Problem | None = None
    """Set if this is no file, but the row of a branch that Git cannot merge."""
    is_only_shown: bool = False
    """Whether `review` describes an uncommitted deletion, which `check` does not look at without a base."""
    is_unaffected: bool = False
    """Whether there is a base, and the change since then does not affect this root."""

    @property
    def is_root(self) -> bool:
        return self.merge_problem is None and (self.edit is None or self.edit.kind is FileKind.LOCK_FILE)

    @property
    def merge_result(self) -> FileResult | None:
        return None if self.merge_problem is None else FileResult.for_merge(self.merge_problem)

    @property
    def changed(self) -> bool:
        """Whether the lock file differs from the base revision."""
        return self.edit is not None or (self.review is not None and self.review.changed)

    @property
    def may_be_changed(self) -> bool:
        """Whether the lock file differs from the base revision, or is unreadable and so may differ."""
        failed = self.placeholder is not None and self.placeholder.kind is PlaceholderKind.UNREADABLE
        return self.changed or (bool(self.base) and failed)

    @property
    def has_conflict(self) -> bool:
        return self.placeholder is not None and self.placeholder.in_conflict

    @property
    def unwritten(self) -> bool:
        return count_unsaved_decisions(self) > 0

    @property
    def failed(self) -> bool:
        """Whether a placeholder is shown because there is no reliable review."""
        return self.placeholder is not None and not self.placeholder.harmless

    @property
    def is_loaded(self) -> bool:
        """False while the file is read for the first time, and after an error that stops the whole review."""
        kinds = {PlaceholderKind.LOADING, PlaceholderKind.FAILED}
        return self.placeholder is None or self.placeholder.kind not in kinds

    def get_lock_result(self, path: Path) -> FileResult | None:
        """Return the result that `check` has for the lock file, or None if it has none."""
        if self.failed:  # Any remaining review is out of date.
            return build_file_result(str(path), None, self.load_problems)
        if self.review is None or self.is_only_shown:
            return None
        return build_file_result(self.review.lock_file.path, self.review, self.load_problems)

    def get_exit_code(self, path: Path) -> ExitCode:
        if any(problem.severity is Severity.ERROR for problem in (*self.rule_problems, *self.module_problems)):
            return ExitCode.FINDINGS
        results = (self.get_lock_result(path), self.unlocked_root, self.merge_result)
        return combine_exit_codes(result.exit_code for result in results if result is not None)


def count_unsaved_decisions(session: Session) -> int:
    return 0 if session.review is None else len(find_unsaved_decisions(session.review))


def with_choice(session: Session, sources: tuple[SourceSpec, ...] | None, platforms: PlatformChoice | None) -> Session:
    return replace(session, sources=sources or session.sources, platforms=platforms or session.platforms)


def restart_audit(session: Session) -> Session:
    """Discard the results for a new audit, keeping the decisions."""
    review = session.review
    if review is None:
        return session
    platforms = add_policy_platforms(session.platforms, [review.context]).requested
    is_unaudited = all(provider.is_pending and not provider.has_failed for provider in review.providers)
    if not is_unaudited or platforms != review.platforms:
        fresh = Review.start(review.lock_file, settings=review.settings, platforms=platforms, context=review.context)
        fresh = fresh.skip({entry.address for entry in review.skipped})
        review = fresh.with_decisions(review.decisions)
    return replace(session, review=review, failure=None)


def apply_decisions(session: Session, decisions: Decisions) -> Session:
    review = session.review
    return session if review is None else replace(session, review=review.with_decisions(decisions))


def get_release_platforms(session: Session, review: Review, audit: Audit) -> frozenset[Platform]:
    """Return the platforms to lock for a release. If all are requested, the audit supplies the list."""
    return resolve_platforms(replace(session.platforms, requested=review.platforms), audit)
