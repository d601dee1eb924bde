"""Sessions for the `every_verdict` lock file, before and after its audit."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from fakes.audit_runner import AUTO, SOURCES
from fakes.lock_files import every_verdict
from lockwarden.core.authentication.evidence.events import AuditEvent, AuditFinished, AuditPlanned, ProviderAudited
from lockwarden.core.commands.loading.state import LoadedState, Selection
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import LockFileError
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile, convert_lock_file_error, cross_reference
from lockwarden.tui.state import files, session
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.history import Write
from lockwarden.tui.state.ports import LoadResult
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.reloading import apply_load
from lockwarden.tui.state.session import Session

SETTINGS = ClientSettings()
EMPTY = Session(sources=SOURCES, platforms=AUTO)
EVENTS: tuple[AuditEvent, ...] = (
    AuditPlanned(releases=tuple((audit.address, audit.version) for audit in every_verdict().audits)),
    *(ProviderAudited(audit=audit) for audit in every_verdict().audits),
    AuditFinished(),
)


Loaded = tuple[LockFile, ClientSettings, ReviewContext] | LockFileError
PATH = Path("x.hcl")


def create_files(paths: Sequence[Path], current: Session = EMPTY) -> Files:
    return Files(sessions=dict.fromkeys(paths, current), current=paths[0], root_count=len(paths))


def load_files(state: Files, changed: Mapping[Path, Loaded]) -> Files:
    """Reload `state` as if these files had changed on disk and the others had not."""
    loaded, settings = {}, {}
    for path, old in state.sessions.items():
        if old.failed:
            loaded[path] = LoadedLockFile(path=str(path), lock_file=None, problems=old.load_problems)
        elif old.review is not None:
            changed = {path: (old.review.lock_file, old.review.settings, old.review.context), **changed}
    for path, result in changed.items():
        if isinstance(result, LockFileError):
            loaded[path] = LoadedLockFile(path=str(path), lock_file=None, problems=convert_lock_file_error(result))
            continue
        lock_file, settings[result[0].path], context = result
        context = context.with_run(EMPTY_CONTEXT.in_run)
        loaded[path] = LoadedLockFile(path=str(path), lock_file=lock_file, problems=(), context=context)
    ordered = tuple(loaded[path] for path in {**state.sessions, **changed} if path in loaded)
    result = LoadResult(state=LoadedState(selection=Selection(paths=()), files=cross_reference(ordered)))
    return apply_load(state, result, lambda lock_file: settings[lock_file.path])


def load_session(current: Session, lock_file: LockFile, context: ReviewContext = EMPTY_CONTEXT) -> Session:
    return load_files(create_files([PATH], current), {PATH: (lock_file, SETTINGS, context)}).sessions[PATH]


def write_session(current: Session, lock_file: LockFile) -> Session:
    """Return the session after its decisions were written as `lock_file`."""
    write = Write(name="the last write", files=(), reviews={PATH: require_review(current)})
    return files.record_write(create_files([PATH], load_session(current, lock_file)), write).sessions[PATH]


def unaudited_session() -> Session:
    return load_session(EMPTY, every_verdict().lock_file())


def audited() -> Session:
    return replay_audit(session.restart_audit(unaudited_session()), *EVENTS)


def replay_audit(current: Session, *events: AuditEvent) -> Session:
    """Apply audit events to a single-file session and finish the audit."""
    single_file = create_files([PATH], current)
    return files.end_audit(
        files.apply_events(files.restart_audit(single_file), SETTINGS, events), Phase.FINISHED
    ).session


def require_review(current: Session) -> Review:
    assert current.review is not None
    return current.review


def decide_in_session(current: Session, *choices: tuple[HashKey, Decision]) -> Session:
    """Apply the decisions as a single step."""
    return session.apply_decisions(current, require_review(current).decisions.decide(choices))
