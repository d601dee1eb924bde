"""Sessions for the `every_verdict` lock file, before and after its audit."""

from __future__ import annotations

from pathlib import Path

from fakes.audit_runner import AUTO, SOURCES
from fakes.lock_files import every_verdict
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


def unaudited_session() -> Session:
    return session.start_review(EMPTY, every_verdict().lock_file(), SETTINGS)


def audited() -> Session:
    return replay_audit(session.restart_audit(unaudited_session()), *EVENTS)


def replay_audit(current: Session, *events: AuditEvent) -> Session:
    """Apply audit events to a single-file session and finish the audit."""
    path = Path("x.hcl")
    single_file = files.with_session(files.create_files((path,), current), path, current)
    return files.end_audit(
        files.apply_events(files.restart_audit(single_file), SETTINGS, events), Phase.FINISHED
    ).session


def require_review(current: Session) -> Review:
    assert current.review is not None
    return current.review


def decide_in_session(current: Session, *choices: tuple[HashKey, Decision]) -> Session:
    """Apply the decisions as a single step."""
    return session.apply_decisions(current, require_review(current).decisions.decide(choices))
