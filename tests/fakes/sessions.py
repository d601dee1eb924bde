"""Sessions for the `every_verdict` lock file, before and after its audit."""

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
    return session.start_review(EMPTY, every_verdict().lock_file(), SETTINGS)


def audited() -> Session:
    return heard(session.restart_audit(begun()), *EVENTS)


def heard(now: Session, *events: AuditEvent) -> Session:
    """Apply audit events to a single-file session and finish the audit."""
    path = Path("x.hcl")
    single_file = files.with_session(files.create_files((path,), now), path, now)
    return files.end_audit(
        files.apply_events(files.restart_audit(single_file), SETTINGS, events), Phase.FINISHED
    ).session


def review_of(now: Session) -> Review:
    assert now.review is not None
    return now.review


def decided(now: Session, *choices: tuple[HashKey, Decision]) -> Session:
    """Apply the decisions as a single step."""
    return session.apply_decisions(now, review_of(now).decisions.decide(choices))
