"""The state of one lock file and its pure transitions."""

from collections.abc import Collection

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.requested_platforms import add_policy_platforms, resolve_platforms
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.decisions import Decisions
from lockwarden.core.review.editing.writing import (
    LastWrite,
    Undo,
    clear_written_decisions,
    find_unsaved_decisions,
    get_undo_target,
    restore_decisions,
)
from lockwarden.core.review.exit_codes import ExitCode, select_exit_code
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ClientSettings, Platform, ProviderAddress
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind, build_empty_placeholder
from lockwarden.tui.state.progress import Phase, Progress


class Session(Struct, frozen=True, kw_only=True):
    """A lock file's review, audit options and progress."""

    sources: tuple[SourceSpec, ...]
    platforms: PlatformChoice
    base: str = ""
    """The base revision, or an empty string for none."""
    review: Review | None = None
    progress: Progress = msgspec.field(default_factory=Progress)
    placeholder: Placeholder | None = None
    """Shown instead of the review, if set."""
    failure: LockwardenError | None = None
    """The error that aborted the last audit."""
    stale: bool = False
    """Whether the lock file has changed on disk since it was read."""
    last_write: LastWrite | None = None
    """None if nothing was written or the last write was reverted."""

    @property
    def changed(self) -> bool:
        """Whether the lock file differs from the base revision."""
        return self.review is not None and self.review.changed

    @property
    def may_be_changed(self) -> bool:
        """Whether the lock file differs from the base revision, or is unreadable and so may differ."""
        failed = self.placeholder is not None and self.placeholder.kind is PlaceholderKind.FAILED
        return self.changed or (bool(self.base) and failed)

    @property
    def has_conflict(self) -> bool:
        return self.placeholder is not None and self.placeholder.in_conflict

    @property
    def unwritten(self) -> bool:
        return count_unsaved_decisions(self) > 0

    @property
    def revertible_write(self) -> LastWrite | None:
        """The last write, if the loaded lock file still matches it."""
        last, review = self.last_write, self.review
        return last if last is not None and review is not None and last.matches(review.lock_file) else None

    @property
    def undo_target(self) -> Undo:
        return Undo.NOTHING if self.review is None else get_undo_target(self.review, self.last_write)

    @property
    def failed(self) -> bool:
        """Whether a placeholder is shown because there is no reliable review."""
        return self.placeholder is not None and not self.placeholder.harmless

    @property
    def exit_code(self) -> ExitCode:
        """The exit code for this file. After a failure, any remaining review is out of date and is ignored."""
        return select_exit_code(unusable=True) if self.review is None or self.failed else self.review.exit_code


def count_unsaved_decisions(session: Session) -> int:
    return 0 if session.review is None else len(find_unsaved_decisions(session.review))


def with_placeholder(session: Session, placeholder: Placeholder) -> Session:
    """Show a placeholder, keeping the review and its decisions."""
    return replace(session, placeholder=placeholder)


def with_choice(session: Session, sources: tuple[SourceSpec, ...] | None, platforms: PlatformChoice | None) -> Session:
    return replace(session, sources=sources or session.sources, platforms=platforms or session.platforms)


def start_review(
    session: Session, lock_file: LockFile, settings: ClientSettings, review_context: ReviewContext = EMPTY_CONTEXT
) -> Session:
    """Create an unaudited review of a loaded file, keeping decisions that still apply."""
    platforms = add_policy_platforms(session.platforms, [review_context]).requested
    review = Review.start(lock_file, settings=settings, platforms=platforms, context=review_context)
    placeholder = None if lock_file.providers else build_empty_placeholder(lock_file)
    return replace(session, review=review.with_decisions(_get_decisions(session)), placeholder=placeholder, stale=False)


def restart_audit(session: Session) -> Session:
    """Discard earlier results for a new audit.

    An error placeholder remains until `start_review` is called with a reloaded file.
    """
    review = session.review
    if review is None:
        return session
    platforms = add_policy_platforms(session.platforms, [review.context]).requested
    is_unaudited = all(provider.is_pending for provider in review.providers)
    fresh = session
    if not is_unaudited or platforms != review.platforms:
        fresh = start_review(session, review.lock_file, review.settings, review.context)
    placeholder = session.placeholder if session.failed else fresh.placeholder
    running = Progress(phase=Phase.RUNNING)
    return replace(fresh, placeholder=placeholder, progress=running, failure=None, stale=session.stale)


def apply_write(
    session: Session, lock_file: LockFile, settings: ClientSettings, review_context: ReviewContext = EMPTY_CONTEXT
) -> Session:
    """Update the session after the lock file was written and reloaded.

    Audit results remain valid because they describe the sources. Only "keep" decisions are retained.
    """
    before = session.review
    merged_context = review_context.with_audits_from(before.context) if before is not None else review_context
    after = apply_decisions(
        start_review(session, lock_file, settings, merged_context), clear_written_decisions(_get_decisions(session))
    )
    for provider in before.providers if before is not None else ():
        entry = lock_file.entry(provider.address)
        if provider.audit is not None and entry is not None and entry.version == provider.audit.version:
            after = _with_audit(after, provider.audit)
    if before is None:
        return after
    return replace(after, last_write=LastWrite.from_review(before, lock_file))


def apply_reload(
    session: Session,
    lock_file: LockFile,
    settings: ClientSettings,
    review_context: ReviewContext,
    recheck: Collection[ProviderAddress] = (),
) -> Session:
    """Update the session after another command changed the lock file. Only what needs a new audit becomes pending."""
    before = session.review
    if before is None or before.settings != settings:
        return start_review(session, lock_file, settings, review_context)
    after = start_review(session, lock_file, settings, review_context.with_audits_from(before.context))
    for provider in before.providers:
        entry = lock_file.entry(provider.address)
        if provider.audit is None or entry is None or entry.version != provider.entry.version:
            continue
        audited = _with_audit(after, provider.audit)
        if provider.address not in recheck and _confirms_additions(audited, provider):
            after = audited
    return replace(after, last_write=None)


def _confirms_additions(session: Session, before: ProviderReview) -> bool:
    """Return whether the earlier audit covers the added hashes. It may not have downloaded their packages."""
    rows = () if session.review is None else session.review.get_provider(before.address).rows
    known = before.entry.hash_set
    return all(row.verdict is Verdict.CONFIRMED for row in rows if row.locked and row.hash not in known)


def apply_revert(session: Session, last: LastWrite) -> Session:
    """Restore the decisions of a reverted write as unsaved."""
    return replace(apply_decisions(session, restore_decisions(last)), last_write=None)


def apply_context(session: Session, review_context: ReviewContext) -> Session:
    """Re-evaluate the finished audits with a new review context."""
    review = session.review
    if review is None:
        return session
    updated = replace(session, review=review.with_context(review_context))
    # The review was evaluated with the shared platforms, but an audit may list more.
    for provider in review.providers if session.platforms.all_platforms else ():
        if provider.audit is not None:
            updated = _with_audit(updated, provider.audit)
    return updated


def end_audit(session: Session, phase: Phase, failure: LockwardenError | None = None) -> Session:
    """Record how the audit ended, keeping results so far."""
    return replace(session, progress=replace(session.progress, phase=phase), failure=failure)


def apply_decisions(session: Session, decisions: Decisions) -> Session:
    review = session.review
    return session if review is None else replace(session, review=review.with_decisions(decisions))


def _get_decisions(session: Session) -> Decisions:
    return Decisions() if session.review is None else session.review.decisions


def _with_audit(session: Session, audit: Audit) -> Session:
    review = session.review
    if review is None:
        return session
    evaluated = replace(review, platforms=get_release_platforms(session, review, audit)).with_audit(audit)
    return replace(session, review=replace(evaluated, platforms=review.platforms))


def get_release_platforms(session: Session, review: Review, audit: Audit) -> frozenset[Platform]:
    """Return the platforms to lock for a release. If all are requested, the audit supplies the list."""
    return resolve_platforms(replace(session.platforms, requested=review.platforms), audit)
