"""The state of all lock files in a run, and its pure transitions."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from types import MappingProxyType
from typing import Final
from unicodedata import normalize

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.evidence.events import AuditEvent, EarlierAudited, ProviderAudited
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.changes.other_versions import locked_in_run
from lockwarden.core.review.context import NOWHERE, Elsewhere, Standards
from lockwarden.core.review.decisions import Decisions
from lockwarden.core.review.drift import BothRegistries, Drift
from lockwarden.core.review.editing.propagation import followed, step_of
from lockwarden.core.review.editing.writing import LastWrite
from lockwarden.core.review.exit_codes import ExitCode, worst
from lockwarden.core.review.misplaced_hashes import with_other_providers
from lockwarden.core.review.review import Review
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.state import session as transitions
from lockwarden.tui.state.placeholders import Placeholder
from lockwarden.tui.state.ports import AuditGroup
from lockwarden.tui.state.progress import WAITING, Phase, Progress, fold_events, release_of
from lockwarden.tui.state.session import Session, status_of
from lockwarden.tui.state.shared_audits import judged_by, with_audit

DRIFTING: Final = "drifts"
"""The status filter value that selects files with drift."""
Read = tuple[LockFile, ClientSettings, Standards]
"""A lock file with its client settings and review context."""


class Files(Struct, frozen=True, kw_only=True, eq=False):
    """All lock files in the run. Compared by identity because a deep comparison would be slow."""

    sessions: Mapping[Path, Session] = MappingProxyType({})
    """Sessions by user-supplied path. Once all are loaded, files that may have changed come first."""
    current: Path = Path()
    """The file that is selected or open."""
    words: tuple[str, ...] = ()
    """Only files whose paths contain all of these terms are listed."""
    chosen: str = ""
    """A status or `DRIFTING` to filter by. The selected file stays listed even if its status changes."""
    changes_only: bool = False
    """Whether to list only changed files and unreadable files, which may have changed."""
    progress: Progress = Progress()
    """Overall progress, keyed by client settings and release."""
    drifts: Mapping[str, tuple[Drift, ...]] = MappingProxyType({})
    """Providers that other files lock differently, by path, most severe first."""
    apart: Mapping[str, int] = MappingProxyType({})
    """The number of providers locked differently than in most files, by path. Ignores platform-only differences."""
    both: Mapping[str, tuple[BothRegistries, ...]] = MappingProxyType({})
    """Providers locked from both default registries, by path."""
    in_run: Elsewhere = NOWHERE
    """The entries of providers that are locked at several versions across the files."""

    @property
    def several(self) -> bool:
        return len(self.sessions) > 1

    @property
    def session(self) -> Session:
        """The selected file's session, with its audit progress."""
        session = self.sessions[self.current]
        return replace(session, progress=self.progress_of(session))

    @property
    def listed(self) -> tuple[Path, ...]:
        """The paths that pass the filters, in display order."""
        return tuple(
            path
            for path, session in self.sessions.items()
            if (not self.changes_only or session.may_be_changed)
            and (not self.words or _has_all(self.words, _searched(str(path))))
            and (not self.chosen or path == self.current or self._is_chosen(session))
        )

    def _is_chosen(self, session: Session) -> bool:
        if self.chosen == DRIFTING:
            return session.review is not None and session.review.lock_file.path in self.apart
        return status_of(session, running=self.progress.running) == self.chosen

    @property
    def has_changes(self) -> bool:
        """Whether any file differs from the base revision, or is unreadable and so may differ."""
        return any(session.may_be_changed for session in self.sessions.values())

    def progress_of(self, session: Session) -> Progress:
        """Return the audit progress of one file."""
        review, run = session.review, self.progress
        if review is None:
            return Progress(phase=run.phase)
        jobs = {
            provider.address: (review.settings, provider.address, provider.entry.version)
            for provider in review.providers
        }
        states = {address: run.states[job] for address, job in jobs.items() if job in run.states}
        return replace(run, states=MappingProxyType(states), total=len(states))

    def both_of(self, session: Session) -> tuple[BothRegistries, ...]:
        """Return this file's providers that are locked from both default registries."""
        return () if session.review is None else self.both.get(session.review.lock_file.path, ())

    def drifts_of(self, session: Session) -> tuple[Drift, ...]:
        """Return this file's providers that another file locks differently."""
        return () if session.review is None else self.drifts.get(session.review.lock_file.path, ())

    @property
    def unwritten(self) -> tuple[Path, ...]:
        """The files with unsaved decisions."""
        return tuple(path for path, session in self.sessions.items() if session.unwritten)

    @property
    def exit_code(self) -> ExitCode:
        """The most severe exit code of any file. Unreadable files and internal errors rank highest."""
        return worst(session.exit_code for session in self.sessions.values())

    @property
    def groups(self) -> tuple[AuditGroup, ...]:
        """The files that lock at least one provider, grouped by client settings."""
        by_settings: defaultdict[ClientSettings, list[tuple[LockFile, Standards]]] = defaultdict(list)
        for review in reviews_of(self):
            if review.providers:
                by_settings[review.settings].append((review.lock_file, review.standards))
        return tuple(AuditGroup(settings=settings, files=tuple(files)) for settings, files in by_settings.items())


def begun(paths: Sequence[Path], session: Session) -> Files:
    """Return the initial state, before any file has been read."""
    return Files(sessions=MappingProxyType(dict.fromkeys(paths, session)), current=paths[0])


def with_session(files: Files, path: Path, session: Session) -> Files:
    return with_sessions(files, {path: session})


def with_sessions(files: Files, changed: Mapping[Path, Session]) -> Files:
    return replace(files, sessions=MappingProxyType({**files.sessions, **changed}))


def selected(files: Files, path: Path) -> Files:
    return replace(files, current=path)


def with_words(files: Files, text: str) -> Files:
    """List only files whose paths contain every word in `text`."""
    return _reselected(replace(files, words=tuple(_searched(text).split())))


def _searched(text: str) -> str:
    """Convert to lower-case NFC, since some file systems store names decomposed."""
    return normalize("NFC", text).lower()


def _has_all(words: Iterable[str], text: str) -> bool:
    return all(term in text for term in words)


def with_chosen(files: Files, chosen: str) -> Files:
    """Filter by a status, or clear the filter if it is already active."""
    updated = replace(files, chosen="" if chosen == files.chosen else chosen)
    matching = [path for path in updated.listed if not updated.chosen or updated._is_chosen(updated.sessions[path])]
    return updated if updated.current in matching or not matching else selected(updated, matching[0])


def with_changes_only(files: Files) -> Files:
    return _reselected(replace(files, changes_only=not files.changes_only))


def _reselected(files: Files) -> Files:
    """Select the first listed file if the current one is hidden."""
    listed = files.listed
    return files if files.current in listed or not listed else selected(files, listed[0])


def read(files: Files, found: Mapping[Path, Read | Placeholder]) -> Files:
    """Store newly loaded files, or the placeholders to show instead."""
    sessions = {}
    for path, result in found.items():
        before = files.sessions[path]
        if isinstance(result, Placeholder):
            sessions[path] = transitions.with_placeholder(before, result)
        else:
            lock_file, settings, review_context = result
            sessions[path] = transitions.opened(before, lock_file, settings, review_context)
    return with_sessions(files, sessions)


def restarted(
    files: Files, sources: tuple[SourceSpec, ...] | None = None, platforms: PlatformChoice | None = None
) -> Files:
    """Reset all files for a new audit, optionally with new sources or platforms."""
    fresh = {
        path: transitions.restarted(transitions.with_choice(session, sources, platforms))
        for path, session in files.sessions.items()
    }
    jobs = {
        (review.settings, provider.address, provider.entry.version): WAITING
        for review in reviews_of(files)
        for provider in review.providers
    }
    progress = Progress(phase=Phase.RUNNING, states=MappingProxyType(jobs), total=len(jobs))
    return replace(with_sessions(files, fresh), progress=progress)


def after_events(files: Files, settings: ClientSettings, events: Iterable[AuditEvent]) -> Files:
    """Apply one group's audit events to every file that locks the audited release."""
    batch, sessions = tuple(events), dict(files.sessions)
    for event in batch:
        if isinstance(event, ProviderAudited):
            sessions |= with_audit(sessions, settings, event)
        elif isinstance(event, EarlierAudited):
            for path, session, review in judged_by(sessions, settings):
                sessions[path] = transitions.held_against(session, review.standards.with_audits(event.audits))
    progress = fold_events(files.progress, batch, lambda event: (settings, *release_of(event)))
    return replace(with_sessions(files, sessions), progress=progress)


def ended(files: Files, phase: Phase, failure: LockwardenError | None = None) -> Files:
    """Mark the audit as finished, failed or cancelled, keeping results so far."""
    end_session = partial(transitions.ended, phase=phase, failure=failure)
    sessions = {path: end_session(session) for path, session in files.sessions.items()}
    done = replace(with_sessions(files, sessions), progress=replace(files.progress, phase=phase))
    return _with_other_providers(done)


def _with_other_providers(files: Files) -> Files:
    """Annotate findings whose hashes belong to another audited provider."""
    loaded = {path: session for path, session in files.sessions.items() if session.review is not None}
    reviews = with_other_providers(reviews_of(files))
    changed = {
        path: replace(session, review=review)
        for (path, session), review in zip(loaded.items(), reviews, strict=True)
        if review is not session.review
    }
    return with_sessions(files, changed)


def decided(files: Files, path: Path, decisions: Decisions) -> tuple[Files, int]:
    """Apply decisions to one file and to all others with the same entry.

    Return the new state and the number of other files affected.
    """
    before = files.sessions[path]
    after = transitions.decided(before, decisions)
    if before.review is None or after.review is None:
        return files, 0
    step = step_of(before.review, after.review)
    others = {
        other: transitions.decided(session, propagated)
        for other, session in files.sessions.items()
        if other != path and session.review is not None
        if (propagated := followed(step, session.review)) is not None
    }
    return with_sessions(files, {path: after, **others}), len(others)


def noticed(files: Files, stale: Mapping[Path, bool]) -> Files:
    """Record whether each file has changed on disk since it was read."""
    changed = {path: replace(files.sessions[path], stale=is_stale) for path, is_stale in stale.items()}
    return with_sessions(files, changed)


def written(files: Files, path: Path, found: Read | Placeholder) -> Files:
    """Update a file after it was written and reloaded."""
    if isinstance(found, Placeholder):
        return read(files, {path: found})
    lock_file, settings, review_context = found
    run_context = review_context.with_run(files.in_run)
    after = with_session(files, path, transitions.written(files.sessions[path], lock_file, settings, run_context))
    return _with_other_providers(held_against_each_other(after))


def taken_back(files: Files, path: Path, last: LastWrite) -> Files:
    """Update a file after its last write was reverted."""
    return with_session(files, path, transitions.taken_back(files.sessions[path], last))


def held_against(files: Files, path: Path, standards: Standards) -> Files:
    """Re-evaluate one file with a new review context."""
    run_context = standards.with_run(files.in_run)
    return _with_other_providers(with_session(files, path, transitions.held_against(files.sessions[path], run_context)))


def held_against_each_other(files: Files) -> Files:
    """Add the versions locked by other files to each file's review context."""
    in_run = locked_in_run(review.lock_file for review in reviews_of(files))
    updated = {
        path: transitions.held_against(session, session.review.standards.with_run(in_run))
        for path, session in files.sessions.items()
        if session.review is not None and session.review.standards.in_run != in_run
    }
    return replace(with_sessions(files, updated), in_run=in_run)


def reviews_of(files: Files) -> Iterable[Review]:
    """Iterate over the reviews of the loaded files."""
    return (session.review for session in files.sessions.values() if session.review is not None)
