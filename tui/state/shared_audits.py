"""Apply a release's audit to every lock file that locks it."""

from collections.abc import Mapping
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.events import EarlierAudited, ProviderAudited, ProviderPartlyAudited
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.evaluation.final_errors import add_final_errors, keep_final_errors
from lockwarden.core.review.review import Review
from lockwarden.core.values import ClientSettings
from lockwarden.tui.state.session import Session, get_release_platforms


def _filter_by_settings(
    sessions: Mapping[Path, Session], settings: ClientSettings
) -> list[tuple[Path, Session, Review]]:
    """Return the loaded files that use these client settings."""
    return [
        (path, session, session.review)
        for path, session in sessions.items()
        if session.review is not None and session.review.settings == settings
    ]


def with_earlier_audits(
    sessions: Mapping[Path, Session], settings: ClientSettings, event: EarlierAudited
) -> dict[Path, Session]:
    """Return updated sessions for the files that have providers left to audit. They are evaluated when audited."""
    updated = {}
    for path, session, review in _filter_by_settings(sessions, settings):
        if review.context.sides and any(provider.is_pending for provider in review.providers):
            # One run reports several groups of files. A later group must not erase the audits of an earlier one.
            review_context = review.context.with_audits((*review.context.change.audits, *event.audits))
            updated[path] = replace(session, review=replace(review, context=review_context))
    return updated


def with_audit(
    sessions: Mapping[Path, Session], settings: ClientSettings, event: ProviderAudited | ProviderPartlyAudited
) -> dict[Path, Session]:
    """Return updated sessions for the files that lock the release. Identical entries are evaluated once."""
    if isinstance(event, ProviderPartlyAudited) and event.is_progress:
        return {}
    audit = event.audit
    evaluator = BatchEvaluator(settings)
    updated = {}
    for path, session, review in _filter_by_settings(sessions, settings):
        if event.paths is not None and review.lock_file.path not in event.paths:
            continue
        entry = review.lock_file.entry(audit.address)
        if entry is None or entry.version != audit.version or entry in review.skipped:
            continue
        # An audit after a write covers only the hashes of the pending entries. It must not replace a fuller one.
        current = review.get_provider(audit.address)
        own_audit = audit
        if current.audit is not None:
            # A broken release is reported a second time, once a version that works has been found.
            if audit.alternatives is None or current.audit.alternatives == audit.alternatives:
                continue
            own_audit = replace(
                current.audit, alternatives=audit.alternatives, foreign_checksums=audit.foreign_checksums
            )
        platforms = get_release_platforms(session, review, own_audit)
        evaluated = evaluator.review(entry, own_audit, platforms=platforms, context=review.context)
        if isinstance(event, ProviderPartlyAudited):
            final = keep_final_errors(evaluated, audit)
            if not final.has_failed:
                continue
            evaluated = add_final_errors(current, final)
        providers = tuple(evaluated if provider.entry is entry else provider for provider in review.providers)
        updated[path] = replace(session, review=replace(review, providers=providers))
    return updated
