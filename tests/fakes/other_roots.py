"""A repository that has no other lock files and no history."""

from msgspec.structs import replace

from lockwarden.core.review.replacements.model import ReleaseEvidence
from lockwarden.core.review.review import Review


def without_other_roots(review: Review) -> Review:
    entries = review.lock_file.entries
    evidence = {entry.address: ReleaseEvidence.without_other_roots(entry, review.context) for entry in entries}
    return replace(review, evidence=evidence)


class EmptyRepository:
    def find_adding_commit(self, *_):
        return None

    def read_evidence(self, reviews, *_):
        return list(map(without_other_roots, reviews))
