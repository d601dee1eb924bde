"""Builders for lock files with merge conflicts, and their resolutions."""

from collections.abc import Iterable

from fakes.other_roots import without_other_roots

from builders.audits import LINUX
from builders.reading import SECOND_READER
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.extras.conflicts.merge import MergeChoices
from lockwarden.core.extras.conflicts.resolution import Resolution, ResolvedFile, resolve_conflict
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.conflict_sides import ConflictedLockFile, parse_conflict
from lockwarden.core.values.clients import ClientSettings

PATH = "infra/.terraform.lock.hcl"


def conflict_markers(ours: str, theirs: str) -> str:
    """Wrap both sides in Git conflict markers."""
    return f"<<<<<<< HEAD\n{ours}=======\n{theirs}>>>>>>> topic\n"


def make_conflict(text: str) -> ConflictedLockFile:
    """Parse text that must contain a conflict."""
    conflict = parse_conflict(text.encode(), path=PATH, second_reader=SECOND_READER)
    assert conflict is not None
    return conflict


def review_conflict_sides(conflict: ConflictedLockFile, audits: Iterable[Audit]) -> tuple[Review, ...]:
    """Review each side with the audits for its provider versions."""
    by_release = {(audit.address, audit.version): audit for audit in audits}
    reviews = []
    for side in conflict.sides:
        review = Review.start(side.lock_file, settings=ClientSettings(), platforms=[LINUX])
        for entry in side.lock_file.providers:
            review = review.with_audit(by_release[entry.address, entry.version])
        reviews.append(without_other_roots(review))
    return tuple(reviews)


def make_resolution(text: str, *audits: Audit, choices: MergeChoices | None = None) -> Resolution:
    conflict = make_conflict(text)
    return resolve_conflict(conflict, review_conflict_sides(conflict, audits), choices or MergeChoices())


def make_resolved_file(text: str, *audits: Audit, choices: MergeChoices | None = None) -> ResolvedFile:
    """Resolve a conflict and render the result without reviewing it."""
    resolution = make_resolution(text, *audits, choices=choices)
    after = None if resolution.unresolved else resolution.render_lock_file(SECOND_READER)
    return ResolvedFile(resolution=resolution, after=after, review=None)
