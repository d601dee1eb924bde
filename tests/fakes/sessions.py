"""Sessions of the world in which every verdict occurs, before and after its audit."""

from __future__ import annotations

from pathlib import Path

from fakes.lock_files import every_verdict
from fakes.running import AUTO, SOURCES
from lockwarden.core.evidence.events import AuditEvent, AuditFinished, AuditPlanned, ProviderAudited
from lockwarden.core.review.decisions import Decision, HashKey
from lockwarden.core.review.review import Review
from lockwarden.core.values.clients import ClientSettings
from lockwarden.tui.state import files, session
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session

SETTINGS = ClientSettings()
EMPTY = Session(sources=SOURCES, platforms=AUTO)
EVENTS: tuple[AuditEvent, ...] = (
    AuditPlanned(releases=tuple((audit.address, audit.version) for audit in every_verdict().audits)),
    *(ProviderAudited(audit=audit) for audit in every_verdict().audits),
    AuditFinished(),
)


def begun() -> Session:
    """The lock file was read."""
    return session.start_review(EMPTY, every_verdict().lock_file(), SETTINGS)


def audited() -> Session:
    """Its audit has ended."""
    return heard(session.restart_audit(begun()), *EVENTS)


def heard(now: Session, *events: AuditEvent) -> Session:
    """The session, as that of a run's only file, after what an audit told; then the audit has ended."""
    path = Path("x.hcl")
    one = files.with_session(files.create_files((path,), now), path, now)
    return files.end_audit(files.apply_events(files.restart_audit(one), SETTINGS, events), Phase.FINISHED).session


def review_of(now: Session) -> Review:
    """The session's review, which it must have."""
    assert now.review is not None
    return now.review


def decided(now: Session, *choices: tuple[HashKey, Decision]) -> Session:
    """The session with decisions made in one step."""
    return session.apply_decisions(now, review_of(now).decisions.decide(choices))
