"""The state of one lock file and its pure transitions."""

from __future__ import annotations

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.requested_platforms import policy_choice, wanted_platforms
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.context import NO_STANDARDS, Standards
from lockwarden.core.review.decisions import Decisions
from lockwarden.core.review.editing.writing import (
    LastWrite,
    Undo,
    after_going_back,
    after_writing,
    unwritten,
    what_undo_takes_back,
)
from lockwarden.core.review.exit_codes import ExitCode, code_for
from lockwarden.core.review.review import Review
from lockwarden.core.review.status import Answer
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind, empty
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
    def unwritten(self) -> bool:
        """Whether there are unsaved decisions."""
        return decisions_of(self) > 0

    @property
    def retractable(self) -> LastWrite | None:
        """The last write, if the loaded lock file still matches it."""
        last, review = self.last_write, self.review
        return last if last is not None and review is not None and last.is_in(review.lock_file) else None

    @property
    def undoes(self) -> Undo:
        return Undo.NOTHING if self.review is None else what_undo_takes_back(self.review, self.last_write)

    @property
    def failed(self) -> bool:
        """Whether a placeholder is shown because there is no reliable review."""
        return self.placeholder is not None and not self.placeholder.harmless

    @property
    def exit_code(self) -> ExitCode:
        """The exit code for this file. After a failure, any remaining review is out of date and is ignored."""
        return code_for(unusable=True) if self.review is None or self.failed else self.review.exit_code


def decisions_of(session: Session) -> int:
    return 0 if session.review is None else len(unwritten(session.review))


def status_of(session: Session, *, running: bool) -> Answer:
    """Return a file's status. `running` is true while the audit is in progress."""
    review, placeholder = session.review, session.placeholder
    if placeholder is not None and placeholder.kind is PlaceholderKind.FAILED:
        return Answer.UNREADABLE
    if review is None:
        return Answer.READING
    if not review.providers and not review.exit_code:
        return Answer.EMPTY
    return review.answer_while(running=running)


def with_placeholder(session: Session, placeholder: Placeholder) -> Session:
    """Show a placeholder, keeping the review and its decisions."""
    return replace(session, placeholder=placeholder)


def with_choice(session: Session, sources: tuple[SourceSpec, ...] | None, platforms: PlatformChoice | None) -> Session:
    """Replace the sources and platforms, if given."""
    return replace(session, sources=sources or session.sources, platforms=platforms or session.platforms)


def opened(
    session: Session, lock_file: LockFile, settings: ClientSettings, standards: Standards = NO_STANDARDS
) -> Session:
    """Create an unaudited review of a loaded file, keeping decisions that still apply."""
    platforms = policy_choice(session.platforms, [standards]).wanted
    review = Review.start(lock_file, settings=settings, platforms=platforms, standards=standards)
    placeholder = None if lock_file.providers else empty(lock_file)
    return replace(session, review=review.with_decisions(_decisions(session)), placeholder=placeholder, stale=False)


def restarted(session: Session) -> Session:
    """Discard earlier results for a new audit.

    An error placeholder remains until `start_review` is called with a reloaded file.
    """
    review = session.review
    if review is None:
        return session
    fresh = opened(session, review.lock_file, review.settings, review.standards)
    placeholder = session.placeholder if session.failed else fresh.placeholder
    running = Progress(phase=Phase.RUNNING)
    return replace(fresh, placeholder=placeholder, progress=running, failure=None, stale=session.stale)


def written(
    session: Session, lock_file: LockFile, settings: ClientSettings, standards: Standards = NO_STANDARDS
) -> Session:
    """Update the session after the lock file was written and reloaded.

    Audit results remain valid because they describe the sources. Only "keep" decisions are retained.
    """
    before = session.review
    merged_context = standards.with_audits_of(before.standards) if before is not None else standards
    after = decided(opened(session, lock_file, settings, merged_context), after_writing(_decisions(session)))
    for provider in before.providers if before is not None else ():
        entry = lock_file.entry(provider.address)
        if provider.audit is not None and entry is not None and entry.version == provider.audit.version:
            after = _with_audit(after, provider.audit)
    if before is None:
        return after
    return replace(after, last_write=LastWrite.of(before, lock_file))


def taken_back(session: Session, last: LastWrite) -> Session:
    """Restore the decisions of a reverted write as unsaved."""
    return replace(decided(session, after_going_back(last)), last_write=None)


def held_against(session: Session, standards: Standards) -> Session:
    """Re-evaluate the finished audits with a new review context."""
    review = session.review
    if review is None:
        return session
    updated = replace(session, review=review.with_standards(standards))
    # The review was evaluated with the shared platforms, but an audit may list more.
    for provider in review.providers if session.platforms.every else ():
        if provider.audit is not None:
            updated = _with_audit(updated, provider.audit)
    return updated


def ended(session: Session, phase: Phase, failure: LockwardenError | None = None) -> Session:
    """Record how the audit ended, keeping results so far."""
    return replace(session, progress=replace(session.progress, phase=phase), failure=failure)


def decided(session: Session, decisions: Decisions) -> Session:
    review = session.review
    return session if review is None else replace(session, review=review.with_decisions(decisions))


def _decisions(session: Session) -> Decisions:
    return Decisions() if session.review is None else session.review.decisions


def _with_audit(session: Session, audit: Audit) -> Session:
    review = session.review
    if review is None:
        return session
    evaluated = replace(review, platforms=platforms_for(session, review, audit)).with_audit(audit)
    return replace(session, review=replace(evaluated, platforms=review.platforms))


def platforms_for(session: Session, review: Review, audit: Audit) -> frozenset[Platform]:
    """Return the platforms to lock for a release. If all are requested, the audit supplies the list."""
    return wanted_platforms(replace(session.platforms, wanted=review.platforms), audit)
