"""The results of all lock files, grouped by release and summarised. The review screen draws from this."""

from collections.abc import Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.recorded import RecordedEvidence
from lockwarden.core.reports.model.concerns import Attention, Concern, convert_problem
from lockwarden.core.reports.model.entry_summaries import EntrySummarizer, EntrySummary
from lockwarden.core.reports.model.grouping import ProviderNames, abbreviate_addresses
from lockwarden.core.reports.model.release_groups import (
    ReleaseGroup,
    ReleaseKey,
    RootEntry,
    group_entries,
    list_root_entries,
)
from lockwarden.core.reports.model.summary import Summary, list_root_concerns, summarize
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.hints import Action, suggests
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.placeholders import Placeholder, PlaceholderKind
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session, count_unsaved_decisions


class RootResult(Struct, frozen=True, kw_only=True, eq=False, dict=True):
    """The results of one lock file."""

    entries: Sequence[RootEntry] = ()
    concerns: tuple[Concern, ...] = ()
    """The problems that belong to none of the entries."""
    unread_modules: Concern | None = None
    """A note if some provider requirements were not read. A pass does not cover them."""
    is_reading: bool = False
    is_changed: bool = False
    unsaved: int = 0

    @cached_property
    def attention(self) -> Attention:
        statuses = [entry.summary.attention for entry in self.entries]
        statuses += (concern.attention for concern in self.concerns)
        return min(statuses, default=Attention.PENDING if self.is_reading else Attention.PASSED)


class Overview(Struct, frozen=True, kw_only=True, eq=False):
    roots: Mapping[Path, RootResult]
    groups: Sequence[ReleaseGroup]
    """Most urgent first."""
    paths: Mapping[str, Path]
    """The key in `roots` for the path of each entry."""
    names: ProviderNames
    summary: Summary
    is_stopped: bool
    """Whether the audit was cancelled or failed, so that pending entries will stay unchecked."""
    evidence: RecordedEvidence | None
    """The evidence bundle that is used in place of the sources, if any."""
    changed: int
    """The number of lock files that differ from the base revision."""
    partly_read: int
    """The number of roots with unread modules."""
    unsaved: int
    is_stale: bool
    """Whether any lock file has changed on disk since it was read."""

    def name_provider(self, address: ProviderAddress) -> str:
        """Return the shortest clear name. The ASCII form of a host name exposes look-alike letters."""
        suffix = f" ({address.hostname.ascii})" if address.hostname.international else ""
        return self.names.get(address, str(address)) + suffix


class _CachedRoot(NamedTuple):
    session: Session
    result: RootResult


class OverviewBuilder:
    """Summarises only the lock files whose results have changed since the last call."""

    def __init__(self) -> None:
        self._latest: tuple[Mapping[Path, Session], Phase, Overview] | None = None
        self._roots: dict[Path, _CachedRoot] = {}
        self._keys: dict[ReleaseKey, ReleaseKey] = {}
        self._summaries: dict[EntrySummary, EntrySummary] = {}

    def build(self, files: Files) -> Overview:
        latest, phase = self._latest, files.progress.phase
        if latest is None or latest[0] is not files.sessions or latest[1] is not phase:
            self._latest = latest = (files.sessions, phase, self._build(files))
        return latest[2]

    def _build(self, files: Files) -> Overview:
        summarizer = EntrySummarizer()
        roots = {path: self._get_root(path, session, summarizer) for path, session in files.sessions.items()}
        groups = group_entries(entry for root in roots.values() for entry in root.entries)
        root_concerns = [(str(path), concern) for path, root in roots.items() for concern in root.concerns]
        summary = summarize(groups, root_concerns)

        is_stopped = files.progress.phase in {Phase.CANCELLED, Phase.FAILED}
        if any(root.is_reading for root in roots.values()):
            summary = replace(summary, is_pending=True, attention=min(summary.attention, Attention.PENDING))
        elif is_stopped and summary.is_pending:
            summary = replace(summary, attention=min(summary.attention, Attention.INCOMPLETE))

        return Overview(
            roots=roots,
            groups=groups,
            paths={root.entries[0].path: path for path, root in roots.items() if root.entries},
            names=abbreviate_addresses({group.key.address for group in groups}),
            summary=summary,
            is_stopped=is_stopped,
            evidence=_find_evidence(groups),
            changed=sum(root.is_changed for root in roots.values()),
            partly_read=sum(root.unread_modules is not None for root in roots.values()),
            unsaved=sum(root.unsaved for root in roots.values()),
            is_stale=any(session.stale for session in files.sessions.values()),
        )

    def _get_root(self, path: Path, session: Session, summarizer: EntrySummarizer) -> RootResult:
        cached = self._roots.get(path)
        if cached is None or cached.session is not session:
            cached = self._roots[path] = _CachedRoot(session, self._summarize_root(session, cached, summarizer))
        return cached.result

    def _summarize_root(self, session: Session, cached: _CachedRoot | None, summarizer: EntrySummarizer) -> RootResult:
        review, placeholder = session.review, session.placeholder
        unsaved = count_unsaved_decisions(session)
        if placeholder is not None and placeholder.kind is PlaceholderKind.FAILED:
            return RootResult(concerns=(_describe_failure(placeholder),), unsaved=unsaved)
        if review is None or session.failed:
            return RootResult(is_reading=True, unsaved=unsaved)

        # A provider's review is replaced whenever its context changes in a way that affects it.
        known = () if cached is None else cached.result.entries
        known_ids = set(map(id, known))
        entries = [
            entry if id(entry) in known_ids else self._intern(entry)
            for entry in list_root_entries(review, known, summarizer)
        ]
        return RootResult(
            entries=entries,
            concerns=list_root_concerns(review),
            unread_modules=_describe_unread_modules(review),
            is_changed=review.changed,
            unsaved=unsaved,
        )

    def _intern(self, entry: RootEntry) -> RootEntry:
        """Share equal keys and summaries, so that grouping compares them by identity."""
        key = self._keys.setdefault(entry.key, entry.key)
        summary = self._summaries.setdefault(entry.summary, entry.summary)
        return replace(entry, key=key, summary=summary)


def _find_evidence(groups: Sequence[ReleaseGroup]) -> RecordedEvidence | None:
    providers = (group.variants[0].entries[0].provider for group in groups)
    audits = (provider.audit for provider in providers if provider is not None)
    return next((audit.recorded for audit in audits if audit is not None and audit.recorded is not None), None)


def _describe_unread_modules(review: Review) -> Concern | None:
    for problem in review.context.problems:
        if problem.code is ProblemCode.REQUIREMENTS_INCOMPLETE and problem.severity is Severity.NOTE:
            phrase = "some provider requirements could not be read"
            if suggests(problem.hint, Action.FETCH_MODULES):
                phrase = "modules not downloaded, so their constraints are unchecked"
            return replace(convert_problem(problem), phrase=phrase)
    return None


def _describe_failure(placeholder: Placeholder) -> Concern:
    message, hint = placeholder.rows[0] if placeholder.rows else (placeholder.title, "")
    return Concern(
        attention=Attention.FAILED,
        code=ProblemCode.LOCK_FILE_UNREADABLE,
        phrase=placeholder.phrase,
        sentence=message,
        hint=hint,
    )
